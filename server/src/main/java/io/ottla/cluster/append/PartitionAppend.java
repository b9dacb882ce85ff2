package io.ottla.cluster.append;

import io.ottla.state.producer.DedupToken;
import io.ottla.state.queue.QueueTable.Delay;
import io.ottla.storage.record.Compression;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The events of one request for one partition. They are appended atomically and in order.
 * Immutable.
 *
 * @param condition the precondition for the append
 * @param deadlineNanos the caller's deadline on the {@link System#nanoTime} scale
 */
public record PartitionAppend(
    UUID topicId, int partition, Payload payload, Condition condition, long deadlineNanos) {

  /** The data to append. Immutable. */
  public sealed interface Payload {}

  /**
   * Events that the accumulator encodes into a batch, possibly together with those of other
   * requests.
   *
   * @param compression the compression to use if the batch is large
   * @param events at least one event; the {@code partition} of each is ignored
   * @param timestampMs the default timestamp for events that have none
   */
  public record Events(Compression compression, List<Event> events, long timestampMs)
      implements Payload {}

  /**
   * An encoded record batch that is appended as is.
   *
   * @param batch the batch, which must no longer be modified
   */
  public record PrebuiltBatch(ByteBuffer batch) implements Payload {}

  /** Creates an append with an {@link Events} payload. */
  public PartitionAppend(
      UUID topicId,
      int partition,
      Compression compression,
      List<Event> events,
      long timestampMs,
      Condition condition,
      long deadlineNanos) {
    this(
        topicId, partition, new Events(compression, events, timestampMs), condition, deadlineNanos);
  }

  /** A precondition for an append. Immutable. */
  public sealed interface Condition {
    /** No condition. */
    record None() implements Condition {}

    /** Requires the leader to be in the given term. */
    record Term(long term) implements Condition {}

    /**
     * Requires the dedup token to pass the partition's duplicate check, which makes retries safe.
     */
    record Deduplicated(DedupToken dedupToken) implements Condition {}
  }

  /** Returns the token that identifies retries of this append, or empty if there is none. */
  public Optional<DedupToken> dedupToken() {
    return condition instanceof Condition.Deduplicated(DedupToken dedupToken)
        ? Optional.of(dedupToken)
        : Optional.empty();
  }

  /** Returns the delivery delays of the payload; see {@link #delaysOf}. */
  public List<Delay> delays() {
    return payload instanceof Events eventPayload ? delaysOf(eventPayload) : List.of();
  }

  /**
   * Returns the index ranges of the delayed events, merging adjacent events with the same delay.
   */
  public static List<Delay> delaysOf(Events payload) {
    List<Event> events = payload.events();
    List<Delay> delays = new ArrayList<>();
    for (int i = 0; i < events.size(); i++) {
      long delayMs = events.get(i).delayMs();
      if (delayMs > 0) {
        boolean extendsPrevious = i > 0 && events.get(i - 1).delayMs() == delayMs;
        delays.add(
            new Delay(
                extendsPrevious ? delays.removeLast().first() : i,
                i + 1,
                payload.timestampMs() + delayMs));
      }
    }
    return delays;
  }
}
