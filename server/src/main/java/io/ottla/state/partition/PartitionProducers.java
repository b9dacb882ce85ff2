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
 * Remembers the sequences of one partition's HTTP producers, so that nothing is appended twice.
 *
 * <h2>Always true</h2>
 *
 * A batch with a claim is appended only if the partition's progress in the sequence is exactly the
 * claim's {@code before}. The partition then has nothing of the sequence, or the lines of the same
 * stream up to that point.
 *
 * <h2>Threads</h2>
 *
 * Only the group's apply thread changes an instance. Any thread may call {@link #lastUsedMs},
 * {@link #knows} and {@link #wouldForget}.
 */
public final class PartitionProducers {
  private final Map<ProducerKey, SequenceWindow> windows = new ConcurrentHashMap<>();
  private final ProducerMemory.StoreMemory memory;

  /** The number of bytes that all windows take of {@code memory}. */
  private long sizeBytes;

  /** All windows at one moment, in the order of their producers. Immutable. */
  record Snapshot(SortedMap<ProducerKey, SequenceWindow.Snapshot> windows) {
    static final Snapshot EMPTY = new Snapshot(new TreeMap<>());

    void writeTo(DataOutputStream out) throws IOException {
      out.writeInt(windows.size());
      for (Map.Entry<ProducerKey, SequenceWindow.Snapshot> window : windows.entrySet()) {
        ProducerKey producer = window.getKey();
        out.writeLong(producer.producerId());
        out.writeShort(producer.epoch());
        out.writeByte(0);
        window.getValue().writeTo(out);
      }
    }

    static Snapshot readFrom(DataInputStream in) throws IOException {
      SortedMap<ProducerKey, SequenceWindow.Snapshot> windows = new TreeMap<>();
      int count = in.readInt();
      for (int i = 0; i < count; i++) {
        ProducerKey producer = new ProducerKey(in.readLong(), in.readShort());
        if (in.readByte() != 0) {
          throw new CorruptEntryException("producer of an unknown kind: producer=" + producer);
        }
        windows.put(producer, SequenceWindow.Snapshot.readFrom(in));
      }
      return new Snapshot(windows);
    }
  }

  /** Creates an instance that remembers nothing. */
  PartitionProducers(ProducerMemory.StoreMemory memory) {
    this(Snapshot.EMPTY, memory);
  }

  /** Creates an instance from a snapshot. */
  PartitionProducers(Snapshot saved, ProducerMemory.StoreMemory memory) {
    this.memory = memory;
    saved
        .windows()
        .forEach(
            (producer, window) ->
                windows.put(memory.shared(producer), new SequenceWindow(window, memory)));
    resized();
  }

  /**
   * Returns the reason why a batch with this claim must not be appended, or null if it must be.
   *
   * @param nowMs the entry's time, at which the producer is in use
   */
  @Nullable CommandResult refusal(SequenceDedupToken claim, long nowMs) {
    SequenceWindow window = windows.get(claim.producer());
    if (window == null) {
      return claim.before().equals(Mark.START) ? null : CommandResult.SEQUENCE_TOO_OLD;
    }
    window.touch(nowMs);
    SequenceProgress progress = window.find(claim.sequence());
    if (progress != null) {
      return progress.mark().equals(claim.before()) ? null : new CommandResult.Known(progress);
    }
    return window.isForgotten(claim.sequence()) || !claim.before().equals(Mark.START)
        ? CommandResult.SEQUENCE_TOO_OLD
        : null;
  }

  /** Judges the claim of a whole transaction, and changes nothing. */
  TransactionResult judgeWhole(SequenceDedupToken claim) {
    SequenceWindow window = windows.get(claim.producer());
    SequenceProgress known = window == null ? null : window.find(claim.sequence());
    if (known != null) {
      return known.mark().equals(claim.after())
          ? TransactionResult.REPEATED
          : TransactionResult.SEQUENCE_REUSED;
    }
    return window != null && window.isForgotten(claim.sequence())
        ? TransactionResult.SEQUENCE_TOO_OLD
        : TransactionResult.DONE;
  }

  /** Records that a batch with this claim was appended. The claim had no {@link #refusal}. */
  void appended(SequenceDedupToken claim, long baseOffset, int count, long nowMs) {
    SequenceWindow window = windows.get(claim.producer());
    long sizeBefore = 0;
    if (window == null) {
      window = new SequenceWindow(memory);
      windows.put(memory.shared(claim.producer()), window);
    } else {
      sizeBefore = window.sizeBytes();
    }
    window.touch(nowMs);
    SequenceProgress before = window.find(claim.sequence());
    window.put(
        claim.sequence(),
        before == null
            ? new SequenceProgress(
                claim.after(), baseOffset, baseOffset + count - 1, count, claim.timestampMs())
            : before.plus(claim.after(), baseOffset, count));
    add(window.sizeBytes() - sizeBefore);
  }

  /** Returns whether the producer has appended here and is not forgotten. */
  boolean knows(ProducerKey producer) {
    return windows.containsKey(producer);
  }

  /** Forgets everything about these producers. */
  void forget(Collection<Long> producerIds) {
    if (windows.keySet().removeIf(producer -> producerIds.contains(producer.producerId()))) {
      resized();
    }
  }

  /**
   * Forgets all but the last {@code keep} sequences of each idle producer. Batches of older
   * sequences are refused from then on.
   *
   * @param usedBeforeMs producers that sent something at or after this time keep their sequences
   */
  void shorten(long usedBeforeMs, int keep) {
    for (SequenceWindow window : windows.values()) {
      if (window.lastUsedMs() < usedBeforeMs) {
        window.keepLast(keep);
      }
    }
    resized();
  }

  /** Returns whether {@link #shorten} would forget anything now. */
  boolean wouldForget(long usedBeforeMs, int keep) {
    return windows.values().stream()
        .anyMatch(window -> window.lastUsedMs() < usedBeforeMs && window.remembered() > keep);
  }

  /** Releases the memory of the partition, which is dropped. */
  void release() {
    add(-sizeBytes);
  }

  private void resized() {
    long size = 0;
    for (SequenceWindow window : windows.values()) {
      size += window.sizeBytes();
    }
    add(size - sizeBytes);
  }

  private void add(long bytes) {
    sizeBytes += bytes;
    memory.add(bytes);
  }

  /**
   * Merges the time at which each producer last sent something into {@code latest}, by producer id.
   */
  void lastUsedMs(Map<Long, Long> latest) {
    windows.forEach(
        (producer, window) -> latest.merge(producer.producerId(), window.lastUsedMs(), Math::max));
  }

  Snapshot snapshot() {
    if (windows.isEmpty()) {
      return Snapshot.EMPTY;
    }
    SortedMap<ProducerKey, SequenceWindow.Snapshot> all = new TreeMap<>();
    windows.forEach((producer, window) -> all.put(producer, window.snapshot()));
    return new Snapshot(all);
  }
}
