package io.ottla.cluster.serving.append;

import io.ottla.platform.time.GuardedClock;
import io.ottla.state.producer.DedupToken;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.DecodedSize;
import io.ottla.storage.record.Delay;
import io.ottla.storage.record.DueTime;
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
  public sealed interface Payload {
    /** Returns the records that have a due time, in record order. */
    List<Delay> delays();
  }

  /**
   * Events that the accumulator encodes into a batch, possibly together with those of other
   * requests.
   *
   * @param compression the compression to use if the batch is large
   * @param events at least one event; the {@code partition} of each is ignored
   * @param timestampMs the default timestamp for events that have none
   */
  public record Events(Compression compression, List<Event> events, long timestampMs)
      implements Payload {
    /**
     * Returns these events with their delays converted to due times, which must be done before they
     * are appended. May block; see {@link GuardedClock#confirmedWallMs}.
     */
    public Events resolveDelays(GuardedClock clock) {
      for (int i = 0; i < events.size(); i++) {
        if (events.get(i).delayMs() > 0) {
          long nowMs = clock.confirmedWallMs();
          List<Event> resolved = events.stream().map(event -> event.resolveDelay(nowMs)).toList();
          return new Events(compression, resolved, timestampMs);
        }
      }
      return this;
    }

    /** Returns whether a batch of these events is certain to be within {@link DecodedSize}. */
    public boolean fitInBatch() {
      long headerCount = 0;
      for (int i = 0; i < events.size(); i++) {
        int count = events.get(i).headers().size();
        if (count > DecodedSize.MAX_HEADERS) {
          return false;
        }
        headerCount += count;
      }
      long recordsBytes = BatchBuilders.estimateSizeBytes(events);
      return recordsBytes <= DecodedSize.MAX_NEW_RECORDS_BYTES
          && DecodedSize.of(recordsBytes, events.size(), headerCount) <= DecodedSize.MAX_BYTES;
    }

    @Override
    public List<Delay> delays() {
      List<Delay> delays = new ArrayList<>();
      for (int i = 0; i < events.size(); i++) {
        if (events.get(i).delayMs() > 0) {
          throw new IllegalStateException("a delay was not converted to a due time");
        }
        long dueMs = DueTime.of(events.get(i).headers());
        if (dueMs >= 0) {
          Delay.addTo(delays, i, dueMs);
        }
      }
      return delays;
    }
  }

  /**
   * An encoded record batch that is appended as is.
   *
   * @param batch the batch, which must no longer be modified
   */
  public record PrebuiltBatch(ByteBuffer batch, List<Delay> delays) implements Payload {}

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

  /** Returns the payload's records that have a due time, in record order. */
  public List<Delay> delays() {
    return payload.delays();
  }

  /** Returns this append after {@link Events#resolveDelays}. */
  public PartitionAppend resolveDelays(GuardedClock clock) {
    return payload instanceof Events events
        ? new PartitionAppend(
            topicId, partition, events.resolveDelays(clock), condition, deadlineNanos)
        : this;
  }
}
