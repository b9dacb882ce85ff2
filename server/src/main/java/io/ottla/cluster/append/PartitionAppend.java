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
 * The events of a request for one partition. They are appended together and in order, or not at
 * all. Immutable.
 *
 * @param condition the condition under which the share is appended
 * @param deadlineNanos the {@link System#nanoTime} until which the caller waits
 */
public record PartitionAppend(
    UUID topicId, int partition, Payload payload, Condition condition, long deadlineNanos) {

  /** The events of a share. Immutable. */
  public sealed interface Payload {}

  /**
   * Events that become a batch here, perhaps together with others.
   *
   * @param compression the compression of a large share
   * @param events at least one event; their own {@code partition} is ignored
   * @param timestampMs the time of events without a time of their own
   */
  public record Events(Compression compression, List<Event> events, long timestampMs)
      implements Payload {}

  /**
   * A whole record batch, which is appended as it is.
   *
   * @param batch the batch's bytes, which nobody changes any more
   */
  public record Finished(ByteBuffer batch) implements Payload {}

  /** Creates a share of events. */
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

  /** The condition under which a share is appended. Immutable. */
  public sealed interface Condition {
    /** No condition. */
    record None() implements Condition {}

    /** The leader's term must be this one. */
    record Term(long term) implements Condition {}

    /** The partition's state must match the claim, so that the share is not appended twice. */
    record Claimed(DedupToken claim) implements Condition {}
  }

  /** Returns the claim by which a retry is recognized; empty if there is none. */
  public Optional<DedupToken> claim() {
    return condition instanceof Condition.Claimed(DedupToken claim)
        ? Optional.of(claim)
        : Optional.empty();
  }

  /** Returns the delays of the events. Neighbours with the same delay have one together. */
  public List<Delay> delays() {
    return payload instanceof Events given ? delaysOf(given.events()) : List.of();
  }

  public static List<Delay> delaysOf(List<Event> events) {
    List<Delay> delays = new ArrayList<>();
    for (int i = 0; i < events.size(); i++) {
      long delayMs = events.get(i).delayMs();
      if (delayMs > 0) {
        boolean goesOn = i > 0 && events.get(i - 1).delayMs() == delayMs;
        delays.add(new Delay(goesOn ? delays.removeLast().first() : i, i + 1, delayMs));
      }
    }
    return delays;
  }
}
