package io.ottla.state.partition;

import io.ottla.state.producer.CorruptEntryException;
import io.ottla.state.producer.ProducerMemory;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.producer.SequenceProgress;
import io.ottla.state.producer.SequenceWindow;
import io.ottla.state.transaction.TransactionResult;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Collection;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the sequence numbers of one partition's HTTP producers, to deduplicate retries.
 *
 * <h2>Invariant</h2>
 *
 * A batch with a dedup token is appended only if the partition's progress for that sequence number
 * equals the token's {@code before} mark. So either the partition has no events with that sequence
 * number, or it has exactly the preceding events of the same stream.
 *
 * <h2>Threads</h2>
 *
 * Modified only by the group's apply thread. Any thread may call {@link #collectLastUsedMs}, {@link
 * #contains} and {@link #wouldEvict}.
 */
public final class PartitionProducers {
  private final Map<ProducerKey, SequenceWindow> windows = new ConcurrentHashMap<>();
  private final ProducerMemory.Account memory;

  /** The total size of all windows, as charged to {@code memory}. */
  private long sizeBytes;

  /** An immutable snapshot of all windows, sorted by producer. */
  record Snapshot(SortedMap<ProducerKey, SequenceWindow.Snapshot> windows) {
    static final Snapshot EMPTY = new Snapshot(new TreeMap<>());

    void writeTo(DataOutputStream out) throws IOException {
      out.writeInt(windows.size());
      for (Map.Entry<ProducerKey, SequenceWindow.Snapshot> entry : windows.entrySet()) {
        ProducerKey producer = entry.getKey();
        out.writeLong(producer.producerId());
        out.writeShort(producer.epoch());
        out.writeByte(0);
        entry.getValue().writeTo(out);
      }
    }

    static Snapshot readFrom(DataInputStream in) throws IOException {
      SortedMap<ProducerKey, SequenceWindow.Snapshot> windows = new TreeMap<>();
      int count = in.readInt();
      for (int i = 0; i < count; i++) {
        ProducerKey producer = new ProducerKey(in.readLong(), in.readShort());
        if (in.readByte() != 0) {
          throw new CorruptEntryException("unknown producer kind: producer=" + producer);
        }
        windows.put(producer, SequenceWindow.Snapshot.readFrom(in));
      }
      return new Snapshot(windows);
    }
  }

  /** Creates an empty instance. */
  PartitionProducers(ProducerMemory.Account memory) {
    this(Snapshot.EMPTY, memory);
  }

  /** Creates an instance from a snapshot. */
  PartitionProducers(Snapshot snapshot, ProducerMemory.Account memory) {
    this.memory = memory;
    snapshot
        .windows()
        .forEach(
            (producer, window) ->
                windows.put(memory.intern(producer), new SequenceWindow(window, memory)));
    recomputeSize();
  }

  /**
   * Validates a batch's token, and updates the producer's last-used time.
   *
   * @param nowMs the append time of the entry
   * @return null if the batch must be appended, otherwise the result to return instead
   */
  @Nullable CommandResult checkAppend(SequenceDedupToken token, long nowMs) {
    SequenceWindow window = windows.get(token.producer());
    if (window == null) {
      return token.before().equals(Mark.START) ? null : CommandResult.SEQUENCE_TOO_OLD;
    }
    window.touch(nowMs);
    SequenceProgress progress = window.find(token.sequence());
    if (progress != null) {
      return progress.mark().equals(token.before())
          ? null
          : new CommandResult.SequenceExists(progress);
    }
    return window.isEvicted(token.sequence()) || !token.before().equals(Mark.START)
        ? CommandResult.SEQUENCE_TOO_OLD
        : null;
  }

  /** Validates a token that covers an entire transaction. Has no side effects. */
  TransactionResult checkTransaction(SequenceDedupToken token) {
    SequenceWindow window = windows.get(token.producer());
    SequenceProgress progress = window == null ? null : window.find(token.sequence());
    if (progress != null) {
      return progress.mark().equals(token.after())
          ? TransactionResult.DUPLICATE
          : TransactionResult.SEQUENCE_REUSED;
    }
    return window != null && window.isEvicted(token.sequence())
        ? TransactionResult.SEQUENCE_TOO_OLD
        : TransactionResult.DONE;
  }

  /** Records the append of a batch that passed {@link #checkAppend}. */
  void recordAppend(SequenceDedupToken token, long baseOffset, int count, long nowMs) {
    SequenceWindow window = windows.get(token.producer());
    long sizeBefore = 0;
    if (window == null) {
      window = new SequenceWindow(memory);
      windows.put(memory.intern(token.producer()), window);
    } else {
      sizeBefore = window.sizeBytes();
    }
    window.touch(nowMs);
    SequenceProgress previous = window.find(token.sequence());
    window.put(
        token.sequence(),
        previous == null
            ? new SequenceProgress(
                token.after(), baseOffset, baseOffset + count - 1, count, token.timestampMs())
            : previous.withBatch(token.after(), baseOffset, count));
    adjustSize(window.sizeBytes() - sizeBefore);
  }

  /** Returns whether the producer has appended to this partition and has not expired. */
  boolean contains(ProducerKey producer) {
    return windows.containsKey(producer);
  }

  /** Removes all state of the given producers. */
  void remove(Collection<Long> producerIds) {
    if (windows.keySet().removeIf(producer -> producerIds.contains(producer.producerId()))) {
      recomputeSize();
    }
  }

  /**
   * Evicts all but the latest {@code keepCount} sequences of each idle producer. Batches with older
   * sequence numbers are rejected afterwards.
   *
   * @param idleBeforeMs producers that were active at or after this time are not affected
   */
  void evictSequences(long idleBeforeMs, int keepCount) {
    for (SequenceWindow window : windows.values()) {
      if (window.lastUsedMs() < idleBeforeMs) {
        window.keepLast(keepCount);
      }
    }
    recomputeSize();
  }

  /** Returns whether {@link #evictSequences} would currently evict anything. */
  boolean wouldEvict(long idleBeforeMs, int keepCount) {
    return windows.values().stream()
        .anyMatch(window -> window.lastUsedMs() < idleBeforeMs && window.size() > keepCount);
  }

  /** Releases the charged memory when the partition is dropped. */
  void release() {
    adjustSize(-sizeBytes);
  }

  private void recomputeSize() {
    long size = 0;
    for (SequenceWindow window : windows.values()) {
      size += window.sizeBytes();
    }
    adjustSize(size - sizeBytes);
  }

  private void adjustSize(long deltaBytes) {
    sizeBytes += deltaBytes;
    memory.add(deltaBytes);
  }

  /**
   * Merges each producer's last-used time into {@code latest}, keeping the maximum per producer id.
   */
  void collectLastUsedMs(Map<Long, Long> latest) {
    windows.forEach(
        (producer, window) -> latest.merge(producer.producerId(), window.lastUsedMs(), Math::max));
  }

  Snapshot snapshot() {
    if (windows.isEmpty()) {
      return Snapshot.EMPTY;
    }
    SortedMap<ProducerKey, SequenceWindow.Snapshot> snapshots = new TreeMap<>();
    windows.forEach((producer, window) -> snapshots.put(producer, window.snapshot()));
    return new Snapshot(snapshots);
  }
}
