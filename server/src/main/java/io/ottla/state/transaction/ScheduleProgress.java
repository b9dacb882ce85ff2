package io.ottla.state.transaction;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * How far each schedule of a cluster has published, by the schedule's id. Only data group {@link
 * #GROUP} has entries. Modified by the apply thread; any thread may read it.
 *
 * <h2>Invariant</h2>
 *
 * Each time of a schedule up to its <em>watermark</em> is covered by exactly one committed event,
 * and no later time by any. An event covers the times between two watermarks. Its transaction
 * commits only if the schedule still has the first, and the same journal entry sets the second,
 * which is higher. The outbox then appends the event exactly once.
 *
 * <p>This depends on no clock, leader, topic or partition. A watermark is removed only after its
 * schedule was deleted. That raises the epoch, and so rejects all transactions that were prepared
 * while the schedule existed.
 */
public final class ScheduleProgress {
  /** The data group that stores the progress, and coordinates the transactions of schedules. */
  public static final int GROUP = 1;

  private final NavigableMap<UUID, Progress> byId = new ConcurrentSkipListMap<>();
  private volatile long epoch;

  /**
   * The progress of one schedule. Immutable.
   *
   * @param watermarkMs the latest time that an event covers, in epoch milliseconds, or 0
   * @param lastEvent the latest event whose position was reported, also from a manual run
   */
  public record Progress(
      @JsonProperty("watermark_ms") long watermarkMs,
      @JsonProperty("last_event") Optional<PublishedEvent> lastEvent) {
    public static final Progress NONE = new Progress(0, Optional.empty());
  }

  /** A compare-and-set of a schedule's watermark. Immutable. */
  public record Advance(
      @JsonProperty("id") UUID id,
      @JsonProperty("from_ms") long fromMs,
      @JsonProperty("to_ms") long toMs) {}

  /**
   * What an event of a schedule stands for. Immutable.
   *
   * @param timeMs the latest of its times, in epoch milliseconds
   * @param missed the number of its other times
   */
  public record Occurrence(
      @JsonProperty("schedule_id") UUID scheduleId,
      @JsonProperty("time_ms") long timeMs,
      @JsonProperty("missed") long missed) {}

  /** An occurrence, and the position of its event. Immutable. */
  public record PublishedEvent(
      @JsonProperty("occurrence") Occurrence occurrence,
      @JsonProperty("topic") String topic,
      @JsonProperty("partition") int partition,
      @JsonProperty("offset") long offset) {}

  /** The state as stored in a checkpoint. */
  public record ProgressSnapshot(
      @JsonProperty("epoch") long epoch, @JsonProperty("by_id") Map<UUID, Progress> byId) {
    public static final ProgressSnapshot EMPTY = new ProgressSnapshot(0, Map.of());
  }

  /** Returns the number of removals. A transaction must read it before it reads the metadata. */
  public long epoch() {
    return epoch;
  }

  /** Returns the progress of a schedule, which is {@link Progress#NONE} before its first event. */
  public Progress get(UUID id) {
    return byId.getOrDefault(id, Progress.NONE);
  }

  /** Returns the ids of the schedules that have an entry. */
  public List<UUID> ids() {
    return List.copyOf(byId.keySet());
  }

  /** Returns whether the epoch and each watermark are those that a transaction has seen. */
  public boolean canAdvance(long seenEpoch, List<Advance> advances) {
    return seenEpoch == epoch
        && advances.stream().allMatch(each -> get(each.id()).watermarkMs() == each.fromMs());
  }

  /** Sets the watermarks. Requires {@link #canAdvance}. */
  public void advance(List<Advance> advances) {
    for (Advance advance : advances) {
      byId.put(advance.id(), new Progress(advance.toMs(), get(advance.id()).lastEvent()));
    }
  }

  /** Makes each event the last one of its schedule. */
  public void recordEvents(List<PublishedEvent> events) {
    for (PublishedEvent event : events) {
      UUID id = event.occurrence().scheduleId();
      byId.put(id, new Progress(get(id).watermarkMs(), Optional.of(event)));
    }
  }

  /** Removes the entries of deleted schedules. */
  public void remove(List<UUID> ids) {
    ids.forEach(byId::remove);
    epoch = epoch() + 1;
  }

  public ProgressSnapshot snapshot() {
    return new ProgressSnapshot(epoch, new TreeMap<>(byId));
  }

  public void restore(ProgressSnapshot snapshot) {
    epoch = snapshot.epoch();
    byId.putAll(snapshot.byId());
  }
}
