package io.ottla.state.group;

import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.TopicPartition;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A heartbeat of a member of Kafka's consumer protocol, which is all that such a member sends.
 * Immutable.
 *
 * @param epoch the newest generation that the member knows, or {@link #JOINS}, {@link #LEAVES} or
 *     {@link #GOES_AWAY}
 * @param topics the topics that it reads; empty if they have not changed
 * @param pattern the pattern of more topics that it reads, or {@code ""} for none; empty if it has
 *     not changed
 * @param matches what the member's pattern stands for now
 * @param owned the partitions that it has now; empty if they have not changed
 */
public record ConsumerRequest(
    String group,
    String memberId,
    int epoch,
    ConsumerMetadata metadata,
    Optional<List<String>> topics,
    Optional<String> pattern,
    Matches matches,
    Optional<Set<TopicPartition>> owned) {
  /** The epoch of a member that joins and owns nothing. */
  public static final int JOINS = 0;

  /** The epoch of a member that leaves. */
  public static final int LEAVES = -1;

  /** The epoch of a static member that will come back within its session. */
  public static final int GOES_AWAY = -2;

  /** A pattern, and the topics that match it and that the member may read. */
  public record Matches(String pattern, List<String> topics) {
    /** The matches of a member without a pattern. */
    public static final Matches NONE = new Matches("", List.of());
  }

  /** Creates a heartbeat that says nothing of a pattern. */
  ConsumerRequest(
      String group,
      String memberId,
      int epoch,
      ConsumerMetadata metadata,
      Optional<List<String>> topics,
      Optional<Set<TopicPartition>> owned) {
    this(group, memberId, epoch, metadata, topics, Optional.empty(), Matches.NONE, owned);
  }

  /** Returns the member's pattern after this heartbeat; {@code ""} if it has none. */
  public String patternIn(Group recorded) {
    return pattern
        .or(() -> recorded.member(memberId).map(member -> ConsumerMetadata.of(member).pattern()))
        .orElse("");
  }

  public ConsumerRequest with(Matches found) {
    return new ConsumerRequest(group, memberId, epoch, metadata, topics, pattern, found, owned);
  }
}
