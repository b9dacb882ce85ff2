package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The status of an erasure by key. Immutable.
 *
 * @param id the id that the server has assigned
 * @param topic the topic name
 * @param state {@code "running"}, {@code "completed"} or {@code "partial"}
 * @param requestedAt the time of the request
 * @param completedAt the time from which the erasure deadline counts; null while it is running
 * @param keyCount the number of distinct keys
 * @param erasedEvents the number of events that it has removed so far
 * @param cancelledJobs the number of unfinished jobs and dead letters that the request has
 *     cancelled
 * @param remainingOffsets the number of offsets that it has yet to examine; null if a leader does
 *     not respond
 * @param waiting up to ten partitions that make no progress at present
 * @param unmatchedKeys the positions in the request, from 0, of the keys that had no event; null
 *     while it is running, or if that is unknown
 * @param json the JSON returned by the server
 */
@Experimental
public record Erasure(
    String id,
    String topic,
    String state,
    Instant requestedAt,
    @Nullable Instant completedAt,
    int keyCount,
    long erasedEvents,
    long cancelledJobs,
    @Nullable Long remainingOffsets,
    List<WaitingPartition> waiting,
    @Nullable List<Integer> unmatchedKeys,
    String json) {

  /**
   * A partition in which an erasure makes no progress. It continues once the reason is gone.
   * Immutable.
   *
   * @param partition the partition number
   * @param reason for example {@code open_transaction}; see {@code docs/operations/erasure.md}
   */
  public record WaitingPartition(int partition, String reason) {}

  /** {@return whether no read returns the events any more} */
  public boolean isCompleted() {
    return state.equals("completed");
  }

  /** {@return whether it has ended, but keys remain in an encoding that it could not match} */
  public boolean isPartial() {
    return state.equals("partial");
  }

  static Erasure of(Fields fields) {
    return new Erasure(
        fields.text("id"),
        fields.text("topic"),
        fields.text("state"),
        fields.instant("requested_at"),
        fields.optionalInstant("completed_at"),
        fields.integer("key_count"),
        fields.number("erased_events"),
        fields.number("cancelled_jobs"),
        fields.optionalNumber("remaining_offsets"),
        fields.objects(
            "waiting",
            each -> new WaitingPartition(each.integer("partition"), each.text("reason"))),
        fields.has("unmatched_keys") ? fields.integers("unmatched_keys") : null,
        fields.json());
  }
}
