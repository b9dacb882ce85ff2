package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.platform.time.ClockReading;
import io.ottla.storage.record.KeyDigests;
import io.ottla.storage.record.StoredRecord;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * A request to erase the events of some keys from a topic. It is kept after its completion, so that
 * a restore to an earlier point can repeat it. Immutable.
 *
 * @param topic the name of the topic
 * @param bound covers no events once it is complete
 * @param requestedAtMs the wall-clock time of the request
 * @param completedAtMs the wall-clock time of the completion; empty while it is running
 * @param changedAtMs the guarded time at which it began to run or, later, was completed
 * @param erasedEvents 0 while it is running, because the data groups count them
 */
public record Erasure(
    @JsonProperty("id") UUID id,
    @JsonProperty("topic_id") UUID topicId,
    @JsonProperty("topic") String topic,
    @JsonProperty("keys") KeyDigests keys,
    @JsonProperty("bound") ErasureBound bound,
    @JsonProperty("requested_at_ms") long requestedAtMs,
    @JsonProperty("completed_at_ms") Optional<Long> completedAtMs,
    @JsonProperty("changed_at_ms") long changedAtMs,
    @JsonProperty("erased_events") long erasedEvents,
    @JsonProperty("cancelled_jobs") long cancelledJobs) {
  /** The maximum number of keys of one erasure. */
  public static final int MAX_KEYS = 10_000;

  /** For how long a complete erasure is kept at least. */
  public static final Duration MIN_RETENTION = Duration.ofDays(3);

  /** The footprint of this record in a view, without its name and digests. */
  private static final int HEAP_BYTES = 400;

  /** The footprint of an end offset, and of the progress in a partition. */
  private static final int PARTITION_HEAP_BYTES = 128;

  public boolean isRunning() {
    return completedAtMs.isEmpty();
  }

  /**
   * Returns whether this erasure is running, and will remove a record of its topic. Always false
   * for one that a restore repeats, because that has no end offsets.
   */
  public boolean covers(int partition, StoredRecord record) {
    List<Long> endOffsets = bound.endOffsets();
    return partition < endOffsets.size()
        && record.offset() < endOffsets.get(partition)
        && keys.matches(record.key());
  }

  /** Returns an erasure of the same keys that begins to run again, in a restored topic. */
  public Erasure repeatedIn(Topic restored, ErasureBound restoredBound, long guardedMs) {
    return new Erasure(
        id,
        restored.id(),
        restored.name(),
        keys,
        restoredBound,
        requestedAtMs,
        Optional.empty(),
        guardedMs,
        0,
        cancelledJobs);
  }

  Erasure completed(long events, ClockReading now) {
    return new Erasure(
        id,
        topicId,
        topic,
        keys,
        ErasureBound.NONE,
        requestedAtMs,
        Optional.of(now.wallMs()),
        now.guardedMs(),
        events,
        cancelledJobs);
  }

  /** Returns what this erasure counts as in {@link StateKind#ERASURES}. */
  long heapBytes() {
    return HEAP_BYTES
        + topic.length()
        + (long) keys.size() * KeyDigests.DIGEST_BYTES
        + (long) bound.endOffsets().size() * PARTITION_HEAP_BYTES;
  }
}
