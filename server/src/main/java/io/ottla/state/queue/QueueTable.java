package io.ottla.state.queue;

import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueState.WorkResult;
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
 * The queues of one replica of a data group, and the events that their publishers have delayed.
 * Thread-safe; only the apply thread changes it.
 *
 * <pre>{@code
 * int count | count × (key | state) | int count | count × (key | runs)
 * key    long topicId msb, lsb | int partition | long source, which is 0 for delays
 * state  long next, failures in a row, accepted, failed, expired | 4 × runs
 * runs   int count | count × the components of a Run
 * }</pre>
 *
 * The table's time is that of the last entry, which never goes back.
 */
public final class QueueTable {
  /** The most runs of delayed events in a partition. */
  public static final int MOST_DELAYED_RUNS = 100_000;

  /** The heap memory of a run of delayed events. */
  public static final int RUN_BYTES = DeliveryRangeSet.RUN_BYTES;

  /** A delay may be longer by this part of it, so that neighbours share a run. */
  private static final int DELAY_PRECISION = 1000;

  private static final long GRACE_MS = 1000;
  private static final DeliveryRangeSet NO_DELAYS = new DeliveryRangeSet();
  private static final Comparator<QueueKey> ORDER =
      Comparator.comparing(QueueKey::topicId)
          .thenComparingInt(QueueKey::partition)
          .thenComparingLong(QueueKey::source);

  private final Map<QueueKey, QueueState> states = new HashMap<>();
  private final Map<QueueKey, DeliveryRangeSet> delays = new HashMap<>();
  private long nowMs;

  private long stateBytes;

  /** The name of a state: a partition, and the id under which one queue reads its topic. */
  public record QueueKey(UUID topicId, int partition, long source) {
    private QueueKey ofDelays() {
      return new QueueKey(topicId, partition, 0);
    }
  }

  /** The delay of the records {@code [first, end)} of a batch, counted from its first record. */
  public record Delay(int first, int end, long delayMs) {}

  /** Sets the clock to the time of an entry, and forgets the delays that are over. */
  public synchronized void advanceTo(long entryMs) {
    nowMs = entryMs;
    for (DeliveryRangeSet runs : delays.values()) {
      for (DeliveryRange run = runs.firstDue();
          run != null && run.dueMs() <= nowMs;
          run = runs.firstDue()) {
        runs.remove(run);
      }
    }
    delays.values().removeIf(runs -> runs.size() == 0);
  }

  /** Returns whether an entry of this time would free the memory of delays. */
  public synchronized boolean wantsEntry(long clockMs) {
    return delays.values().stream().anyMatch(runs -> runs.dueEvents(clockMs - GRACE_MS, 1) > 0);
  }

  /**
   * Applies a change to a partition with these offsets. Only work on a known state has a result.
   */
  public synchronized Optional<WorkResult> apply(
      QueueKey key, QueueCommand change, long startOffset, long endOffset) {
    Optional<WorkResult> result = Optional.empty();
    stateBytes -= heapBytes(key);
    switch (change) {
      case QueueCommand.Open(long offset, boolean isReset) -> {
        if (isReset || !states.containsKey(key)) {
          states.put(key, new QueueState(Math.clamp(offset, startOffset, endOffset)));
        }
      }
      case QueueCommand.Close _ -> states.remove(key);
      case QueueCommand.Work work ->
          result = look(key, work.rules(), nowMs, endOffset, state -> state.apply(work));
    }
    stateBytes += heapBytes(key);
    return result;
  }

  /** Asks a state as an entry of this time would find it. The question runs under the lock. */
  public synchronized <T> Optional<T> look(
      QueueKey key,
      QueueRules rules,
      long clockMs,
      long endOffset,
      Function<QueueState.Moment, T> question) {
    DeliveryRangeSet delayed = delays.getOrDefault(key.ofDelays(), NO_DELAYS);
    long thenMs = Math.max(nowMs, clockMs);
    return Optional.ofNullable(states.get(key))
        .map(state -> question.apply(state.new Moment(rules, thenMs, endOffset, delayed)));
  }

  /** Delays records of the batch that was just appended, for all present and future queues. */
  public synchronized void delay(UUID topicId, int partition, long baseOffset, Delay delay) {
    DeliveryRangeSet runs =
        delays.computeIfAbsent(new QueueKey(topicId, partition, 0), _ -> new DeliveryRangeSet());
    long stepMs = Math.max(1, delay.delayMs() / DELAY_PRECISION);
    long dueMs = Math.ceilDiv(nowMs + delay.delayMs(), stepMs) * stepMs;
    long first = baseOffset + delay.first();
    DeliveryRange before = runs.from(first - 1);
    if (before != null && before.dueMs() == dueMs) {
      runs.remove(before);
      first = before.first();
    }
    runs.add(DeliveryRange.idle(first, baseOffset + delay.end(), 0, dueMs));
  }

  /** Returns whether a partition may have so many more runs of delayed events. */
  public synchronized boolean hasRoomForDelays(UUID topicId, int partition, int runs) {
    DeliveryRangeSet present = delays.getOrDefault(new QueueKey(topicId, partition, 0), NO_DELAYS);
    return present.size() + runs <= MOST_DELAYED_RUNS;
  }

  /** Forgets the events that a partition has no more. */
  public synchronized void trim(UUID topicId, int partition, long startOffset) {
    QueueKey trimmed = new QueueKey(topicId, partition, 0);
    delays.getOrDefault(trimmed, NO_DELAYS).removeBelow(startOffset);
    for (QueueKey key : states.keySet()) {
      if (key.ofDelays().equals(trimmed)) {
        stateBytes -= heapBytes(key);
        states.get(key).trim(startOffset);
        stateBytes += heapBytes(key);
      }
    }
  }

  public synchronized void drop(UUID topicId, int partition) {
    trim(topicId, partition, QueueState.NEVER);
    states.keySet().removeIf(key -> key.topicId().equals(topicId) && key.partition() == partition);
  }

  /**
   * Takes the queues and the delays of some partitions out, and returns them as the bytes of a
   * table.
   */
  public synchronized byte[] handOver(Predicate<QueueKey> leaves) {
    QueueTable other = new QueueTable();
    for (QueueKey key : states.keySet().stream().filter(leaves).toList()) {
      stateBytes -= heapBytes(key);
      other.states.put(key, states.remove(key));
    }
    for (QueueKey key : delays.keySet().stream().filter(leaves).toList()) {
      other.delays.put(key, delays.remove(key));
    }
    return other.toBytes();
  }

  public synchronized Set<QueueKey> keys() {
    return Set.copyOf(states.keySet());
  }

  /** Returns about the heap memory of all runs. */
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

  /** Returns the same bytes on every replica; none if there are neither queues nor delays. */
  public synchronized byte[] toBytes() {
    return states.isEmpty() && delays.isEmpty() ? new byte[0] : bytesOf(this::writeTo);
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

  /** Fills a new table with the bytes of another one. */
  public synchronized void load(byte[] bytes) throws IOException {
    if (bytes.length == 0) {
      return;
    }
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));

    for (int left = in.readInt(); left > 0; left--) {
      states.put(readKey(in), QueueState.readFrom(in));
    }
    for (int left = in.readInt(); left > 0; left--) {
      delays.computeIfAbsent(readKey(in), _ -> new DeliveryRangeSet()).readFrom(in);
    }
    stateBytes = states.values().stream().mapToLong(QueueState::heapBytes).sum();
  }

  private static DataOutputStream writeKey(QueueKey key, DataOutputStream out) throws IOException {
    out.writeLong(key.topicId().getMostSignificantBits());
    out.writeLong(key.topicId().getLeastSignificantBits());
    out.writeInt(key.partition());
    out.writeLong(key.source());
    return out;
  }

  private static QueueKey readKey(DataInputStream in) throws IOException {
    return new QueueKey(new UUID(in.readLong(), in.readLong()), in.readInt(), in.readLong());
  }

  interface Encoding {
    void writeTo(DataOutputStream out) throws IOException;
  }

  static byte[] bytesOf(Encoding encoding) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try {
      encoding.writeTo(new DataOutputStream(bytes));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }
}
