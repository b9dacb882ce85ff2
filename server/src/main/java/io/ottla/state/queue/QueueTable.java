package io.ottla.state.queue;

import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueState.AckAndTakeResult;
import io.ottla.storage.record.Delay;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The queue states and producer-delayed events of one data group replica. Thread-safe; modified
 * only by the apply thread.
 *
 * <p>The table's clock is the append time of the last applied entry, which never decreases.
 *
 * <h2>Checkpoint format</h2>
 *
 * <pre>{@code
 * int count | count × (key | state) | int count | count × (key | delayed ranges)
 * key     long topicId msb, lsb | int partition | long sourceId (0 for delays)
 * state   long nextOffset, consecutiveFailures, accepted, failed, expired
 *         | ranges undelivered, leased, waiting, dead
 * ranges  int count | count × the components of a DeliveryRange
 * }</pre>
 */
public final class QueueTable {
  /** The maximum number of delayed ranges per partition. */
  public static final int MAX_DELAYED_RANGES = 100_000;

  /** The heap usage of one delayed range. */
  public static final int RANGE_BYTES = DeliveryRangeSet.RANGE_BYTES;

  private static final long GRACE_MS = 1000;
  private static final DeliveryRangeSet NO_DELAYS = new DeliveryRangeSet();
  private static final Comparator<QueueKey> ORDER =
      Comparator.comparing(QueueKey::topicId)
          .thenComparingInt(QueueKey::partition)
          .thenComparingLong(QueueKey::sourceId);

  private final Map<QueueKey, QueueState> states = new HashMap<>();
  private final Map<QueueKey, DeliveryRangeSet> delays = new HashMap<>();
  private long nowMs;

  private long stateBytes;

  /**
   * Identifies the state of one queue in one partition.
   *
   * @param sourceId the id of the queue's subscription to the topic
   */
  public record QueueKey(UUID topicId, int partition, long sourceId) {
    private QueueKey delaysKey() {
      return new QueueKey(topicId, partition, 0);
    }
  }

  /** Advances the clock to an entry's append time, and removes the delays that have elapsed. */
  public synchronized void advanceTo(long appendTimeMs) {
    nowMs = appendTimeMs;
    for (DeliveryRangeSet ranges : delays.values()) {
      for (DeliveryRange range = ranges.firstDue();
          range != null && range.dueMs() <= nowMs;
          range = ranges.firstDue()) {
        ranges.remove(range);
      }
    }
    delays.values().removeIf(ranges -> ranges.size() == 0);
  }

  /**
   * Returns whether any delay elapsed at least a grace period before {@code clockMs}, so that
   * applying an entry would free memory.
   */
  public synchronized boolean hasElapsedDelays(long clockMs) {
    return delays.values().stream().anyMatch(ranges -> ranges.countDue(clockMs - GRACE_MS, 1) > 0);
  }

  /**
   * Applies a command to a queue state.
   *
   * @param startOffset the partition's log start offset
   * @param endOffset the exclusive end of the deliverable offsets
   * @return the result of a {@link QueueCommand.AckAndTake}; empty for other commands, or if the
   *     queue is not open
   */
  public synchronized Optional<AckAndTakeResult> apply(
      QueueKey key, QueueCommand command, long startOffset, long endOffset) {
    Optional<AckAndTakeResult> result = Optional.empty();
    stateBytes -= heapBytes(key);
    switch (command) {
      case QueueCommand.Open(long offset, boolean isReset) -> {
        if (isReset || !states.containsKey(key)) {
          states.put(key, new QueueState(Math.clamp(offset, startOffset, endOffset)));
        }
      }
      case QueueCommand.Close _ -> states.remove(key);
      case QueueCommand.AckAndTake ackAndTake ->
          result =
              query(key, ackAndTake.rules(), nowMs, endOffset, state -> state.apply(ackAndTake));
    }
    stateBytes += heapBytes(key);
    return result;
  }

  /**
   * Runs a query against a queue's state as an entry appended at {@code clockMs} would see it. The
   * query runs while the table's lock is held.
   *
   * @return the query's result, or empty if the queue is not open in the partition
   */
  public synchronized <T> Optional<T> query(
      QueueKey key,
      QueueRules rules,
      long clockMs,
      long endOffset,
      Function<QueueState.View, T> query) {
    DeliveryRangeSet delayed = delays.getOrDefault(key.delaysKey(), NO_DELAYS);
    long queryTimeMs = Math.max(nowMs, clockMs);
    return Optional.ofNullable(states.get(key))
        .map(state -> query.apply(state.new View(rules, queryTimeMs, endOffset, delayed)));
  }

  /**
   * Delays the delivery of records in the batch that was just appended. Applies to all current and
   * future queues.
   */
  public synchronized void addDelay(UUID topicId, int partition, long baseOffset, Delay delay) {
    DeliveryRangeSet ranges =
        delays.computeIfAbsent(new QueueKey(topicId, partition, 0), _ -> new DeliveryRangeSet());
    long dueMs = delay.dueMs();
    long first = baseOffset + delay.first();
    DeliveryRange previous = ranges.ceiling(first - 1);
    if (previous != null && previous.dueMs() == dueMs) {
      ranges.remove(previous);
      first = previous.first();
    }
    ranges.add(DeliveryRange.unleased(first, baseOffset + delay.end(), 0, dueMs));
  }

  /** Returns whether the partition can hold the given number of additional delayed ranges. */
  public synchronized boolean hasCapacityForDelays(
      UUID topicId, int partition, int additionalRanges) {
    DeliveryRangeSet existing = delays.getOrDefault(new QueueKey(topicId, partition, 0), NO_DELAYS);
    return existing.size() + additionalRanges <= MAX_DELAYED_RANGES;
  }

  /** Receives the offsets and due times of scheduled events. */
  @FunctionalInterface
  public interface ScheduledVisitor {
    void visit(long offset, long dueMs);
  }

  /**
   * Visits the first event of each of a partition's delayed ranges, while the table's lock is held.
   */
  public synchronized void forEachScheduled(UUID topicId, int partition, ScheduledVisitor visitor) {
    delays
        .getOrDefault(new QueueKey(topicId, partition, 0), NO_DELAYS)
        .within(0, Long.MAX_VALUE)
        .forEach(range -> visitor.visit(range.first(), range.dueMs()));
  }

  /** Removes the state of the events below a partition's new log start offset. */
  public synchronized void trim(UUID topicId, int partition, long startOffset) {
    QueueKey partitionKey = new QueueKey(topicId, partition, 0);
    delays.getOrDefault(partitionKey, NO_DELAYS).removeBelow(startOffset);
    for (QueueKey key : states.keySet()) {
      if (key.delaysKey().equals(partitionKey)) {
        stateBytes -= heapBytes(key);
        states.get(key).trim(startOffset);
        stateBytes += heapBytes(key);
      }
    }
  }

  /** Removes all queue states and delays of a deleted partition. */
  public synchronized void drop(UUID topicId, int partition) {
    trim(topicId, partition, QueueState.NEVER);
    states.keySet().removeIf(key -> key.topicId().equals(topicId) && key.partition() == partition);
  }

  /**
   * Removes the matching queue states and delays, and returns them as a serialized table for a
   * child group.
   */
  public synchronized byte[] splitOff(Predicate<QueueKey> isTransferred) {
    QueueTable childTable = new QueueTable();
    for (QueueKey key : states.keySet().stream().filter(isTransferred).toList()) {
      stateBytes -= heapBytes(key);
      childTable.states.put(key, states.remove(key));
    }
    for (QueueKey key : delays.keySet().stream().filter(isTransferred).toList()) {
      childTable.delays.put(key, delays.remove(key));
    }
    return childTable.toBytes();
  }

  public synchronized Set<QueueKey> keys() {
    return Set.copyOf(states.keySet());
  }

  /** Returns the estimated heap usage of all ranges. */
  public synchronized long heapBytes() {
    return stateBytes
        + (delays.isEmpty()
            ? 0
            : delays.values().stream().mapToLong(DeliveryRangeSet::heapBytes).sum());
  }

  private long heapBytes(QueueKey key) {
    QueueState state = states.get(key);
    return state == null ? 0 : state.heapBytes();
  }

  /**
   * Serializes the table, identically on every replica. Returns an empty array if there are no
   * queues and no delays.
   */
  public synchronized byte[] toBytes() {
    return states.isEmpty() && delays.isEmpty() ? new byte[0] : encode(this::writeTo);
  }

  private void writeTo(DataOutputStream out) throws IOException {

    out.writeInt(states.size());
    for (QueueKey key : states.keySet().stream().sorted(ORDER).toList()) {
      states.get(key).writeTo(writeKey(key, out));
    }
    out.writeInt(delays.size());
    for (QueueKey key : delays.keySet().stream().sorted(ORDER).toList()) {
      delays.get(key).writeTo(writeKey(key, out));
    }
  }

  /** Loads the output of {@link #toBytes} into this table, which must be empty. */
  public synchronized void load(byte[] bytes) throws IOException {
    if (bytes.length == 0) {
      return;
    }
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));

    for (int remaining = in.readInt(); remaining > 0; remaining--) {
      states.put(readKey(in), QueueState.readFrom(in));
    }
    for (int remaining = in.readInt(); remaining > 0; remaining--) {
      delays.computeIfAbsent(readKey(in), _ -> new DeliveryRangeSet()).readFrom(in);
    }
    stateBytes = states.values().stream().mapToLong(QueueState::heapBytes).sum();
  }

  private static DataOutputStream writeKey(QueueKey key, DataOutputStream out) throws IOException {
    out.writeLong(key.topicId().getMostSignificantBits());
    out.writeLong(key.topicId().getLeastSignificantBits());
    out.writeInt(key.partition());
    out.writeLong(key.sourceId());
    return out;
  }

  private static QueueKey readKey(DataInputStream in) throws IOException {
    return new QueueKey(new UUID(in.readLong(), in.readLong()), in.readInt(), in.readLong());
  }

  interface Encoder {
    void writeTo(DataOutputStream out) throws IOException;
  }

  static byte[] encode(Encoder encoder) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try {
      encoder.writeTo(new DataOutputStream(bytes));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }
}
