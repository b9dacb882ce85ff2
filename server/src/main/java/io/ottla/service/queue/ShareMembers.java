package io.ottla.service.queue;

import com.github.benmanes.caffeine.cache.Caffeine;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.memory.CacheBudget;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Owner;
import io.ottla.state.metadata.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the members of Kafka share groups in the coordinator's memory. Every member is assigned
 * all partitions, so this state is needed only for administration, not for delivery. An evicted
 * member simply rejoins. Thread-safe.
 */
public final class ShareMembers {
  private static final int MAX_CACHE_BYTES = CacheBudget.SHARE_MEMBERS.bytes();

  /** Estimated heap size of an entry with its key, without the text that the client chooses. */
  private static final int ENTRY_BYTES = 512;

  private static final int STRING_BYTES = 48;
  private static final int REFERENCE_BYTES = 8;

  /** A share group member, as of its last heartbeat. */
  public record ShareMember(String id, String clientId, String host, List<String> topics) {}

  /** Clients choose their member ids, so each owner has its own. */
  private record ShareMemberKey(UUID cluster, String queue, Owner owner, String id) {}

  private record SizedMember(ShareMember member, int heapBytes) {}

  private final Map<ShareMemberKey, SizedMember> members =
      Caffeine.newBuilder()
          .expireAfterWrite(Duration.ofSeconds(45))
          .maximumWeight(MAX_CACHE_BYTES)
          .<ShareMemberKey, SizedMember>weigher((_, sized) -> sized.heapBytes())
          .executor(Runnable::run)
          .build()
          .asMap();

  /** Shares the names of existing topics with the metadata, so that only the others take memory. */
  private static SizedMember sized(ServingCluster cluster, ShareMember member) {
    int bytes = ENTRY_BYTES + Character.BYTES * (member.id().length() + member.clientId().length());
    List<String> topics = new ArrayList<>(member.topics().size());
    for (String name : member.topics()) {
      Optional<String> shared = cluster.view().topic(name).map(Topic::name);
      topics.add(shared.orElse(name));
      bytes +=
          shared.isPresent() ? REFERENCE_BYTES : STRING_BYTES + Character.BYTES * name.length();
    }
    return new SizedMember(
        new ShareMember(member.id(), member.clientId(), member.host(), topics), bytes);
  }

  public Optional<ShareMember> find(ServingCluster cluster, String queue, Owner owner, String id) {
    return Optional.ofNullable(members.get(new ShareMemberKey(cluster.id(), queue, owner, id)))
        .map(SizedMember::member);
  }

  /** Records a member's heartbeat, or removes the member if {@code member} is null. */
  public void put(
      ServingCluster cluster, String queue, Owner owner, String id, @Nullable ShareMember member) {
    SizedMember sized = member == null ? null : sized(cluster, member);
    members.compute(new ShareMemberKey(cluster.id(), queue, owner, id), (_, _) -> sized);
  }

  public List<ShareMember> membersOf(ServedQueue queue) {
    return members.entrySet().stream()
        .filter(entry -> entry.getKey().cluster().equals(queue.cluster().id()))
        .filter(entry -> entry.getKey().queue().equals(queue.queue().name()))
        .map(entry -> entry.getValue().member())
        .toList();
  }

  /**
   * Returns the queue. Fails if it has members or is a webhook queue. Kafka likewise requires a
   * group to be empty before it is reset or deleted.
   */
  public ServedQueue requireNoMembers(ServedQueue queue) {
    if (!membersOf(queue).isEmpty()) {
      throw new ServiceException(ErrorCode.GROUP_ACTIVE, "the share group has active members");
    }
    return queue.requireNotWebhook();
  }
}
