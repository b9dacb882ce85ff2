package io.ottla.state.datagroup;

import com.github.benmanes.caffeine.cache.Interner;
import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.HeapBytes;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.security.authorization.Owner;
import io.ottla.state.limit.LimitExceeded;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.limit.UsageCounter;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.producer.SequenceProgress;
import io.ottla.state.producer.SequenceWindow;
import io.ottla.state.transaction.TransactionResult;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;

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
 * #unregisteredLastUsedMs}, {@link #checkLimit}, {@link #wouldEvict} and {@link #find}. Changes to
 * a window are synchronized for that.
 */
public final class PartitionProducers {
  /** The footprint of an empty window and of the snapshot that it is restored from. */
  static final int WINDOW_HEAP_BYTES = 448;

  private static final Interner<ProducerKey> KEYS = Interner.newWeakInterner();

  private final Map<ProducerKey, SequenceWindow> windows = new ConcurrentHashMap<>();
  private final UsageCounter usage;

  /** An immutable snapshot of all windows, sorted by producer. */
  record Snapshot(
      @HeapBytes(WINDOW_HEAP_BYTES) SortedMap<ProducerKey, SequenceWindow.Snapshot> windows) {
    static final Snapshot EMPTY = new Snapshot(new TreeMap<>());
    static final BinaryCodec<Snapshot> CODEC =
        RecordCodecs.of(Snapshot.class, SequenceWindow.Snapshot.CODEC);
  }

  /**
   * Creates an instance from a snapshot.
   *
   * @param usage counts the HTTP producer state of the entire data group
   */
  PartitionProducers(Snapshot snapshot, UsageCounter usage) {
    this.usage = usage;
    snapshot
        .windows()
        .forEach(
            (producer, window) -> windows.put(KEYS.intern(producer), new SequenceWindow(window)));
    windows.values().forEach(window -> usage.add(window.ownerId(), window.chargedBytes()));
  }

  /**
   * Validates a batch's token, and updates the producer's last-used time.
   *
   * @param nowMs the append time of the entry
   * @return empty if the batch must be appended, otherwise the result to return instead
   */
  Optional<CommandResult> checkAppend(SequenceDedupToken token, long nowMs) {
    SequenceWindow window = windows.get(token.producer());
    if (window == null) {
      return token.before().equals(Mark.START)
          ? Optional.empty()
          : Optional.of(CommandResult.SEQUENCE_TOO_OLD);
    }
    window.touch(nowMs);
    SequenceProgress progress = window.find(token.sequence());
    if (progress != null) {
      return progress.mark().equals(token.before())
          ? Optional.empty()
          : Optional.of(new CommandResult.SequenceExists(progress));
    }
    return window.isEvicted(token.sequence()) || !token.before().equals(Mark.START)
        ? Optional.of(CommandResult.SEQUENCE_TOO_OLD)
        : Optional.empty();
  }

  /** Returns what the partition contains of a sequence, or empty if nothing is recorded. */
  synchronized Optional<SequenceProgress> find(ProducerKey producer, long sequence) {
    return Optional.ofNullable(windows.get(producer)).map(window -> window.find(sequence));
  }

  /**
   * Validates a token that covers an entire transaction. Has no side effects.
   *
   * @param checkRetry returns the result for a retry, given the commit number of the original
   */
  TransactionResult checkTransaction(
      SequenceDedupToken token, LongFunction<TransactionResult> checkRetry) {
    SequenceWindow window = windows.get(token.producer());
    SequenceProgress progress = window == null ? null : window.find(token.sequence());
    if (progress != null) {
      return progress.mark().equals(token.after())
          ? checkRetry.apply(progress.lastOffset())
          : TransactionResult.SEQUENCE_REUSED;
    }
    return window != null && window.isEvicted(token.sequence())
        ? TransactionResult.SEQUENCE_TOO_OLD
        : TransactionResult.DONE;
  }

  /** Records the append of a batch that passed {@link #checkAppend}. */
  synchronized void recordAppend(
      SequenceDedupToken token, long baseOffset, int count, long nowMs, StateLimits limits) {
    SequenceWindow window = windows.get(token.producer());
    long sizeBefore = 0;
    if (window == null) {
      window = new SequenceWindow(token.owner());
      windows.put(KEYS.intern(token.producer()), window);
    } else {
      sizeBefore = window.chargedBytes();
    }
    window.touch(nowMs);
    SequenceProgress previous = window.find(token.sequence());
    window.put(
        token.sequence(),
        previous == null
            ? new SequenceProgress(
                token.after(),
                baseOffset,
                baseOffset + count - 1,
                count,
                token.timestampMs(),
                token.partitioning().count())
            : previous.withBatch(token.after(), baseOffset, count));
    while (window.size() > SequenceWindow.MIN_SEQUENCES
        && !mayGrow(window.ownerId(), window.chargedBytes() - sizeBefore, limits)) {
      window.keepLast(Math.max(SequenceWindow.MIN_SEQUENCES, window.size() / 2));
    }
    usage.add(window.ownerId(), window.chargedBytes() - sizeBefore);
  }

  /**
   * Returns whether a window may grow beyond its reserved size. A third of the owner's share is
   * kept free for new producers.
   */
  private boolean mayGrow(String ownerId, long growthBytes, StateLimits limits) {
    return growthBytes <= 0
        || usage.check(limits, ownerId, growthBytes + usage.heldBy(ownerId) / 2).isEmpty();
  }

  /**
   * Checks that there is space for the token's producer. A producer that already has a window is
   * never rejected, because the window can evict its older sequences.
   */
  Optional<LimitExceeded> checkLimit(SequenceDedupToken token, StateLimits limits) {
    return windows.containsKey(token.producer())
        ? Optional.empty()
        : usage.check(limits, token.owner().id(), SequenceWindow.MIN_BYTES);
  }

  /** Removes all state of the given producers. */
  void remove(Collection<Long> producerIds) {
    for (ProducerKey producer : List.copyOf(windows.keySet())) {
      if (producerIds.contains(producer.producerId())) {
        release(Objects.requireNonNull(windows.remove(producer)));
      }
    }
  }

  /**
   * Removes the state of the unregistered producers that were last active before the given time.
   *
   * @param owner if present, only this owner's producers are removed
   */
  void expireUnregistered(long idleBeforeMs, Optional<Owner> owner) {
    for (Map.Entry<ProducerKey, SequenceWindow> entry : unregistered(owner).toList()) {
      if (entry.getValue().lastUsedMs() < idleBeforeMs) {
        windows.remove(entry.getKey());
        release(entry.getValue());
      }
    }
  }

  /** Returns the last-used time of each producer that {@link #expireUnregistered} could remove. */
  LongStream unregisteredLastUsedMs(Optional<Owner> owner) {
    return unregistered(owner).mapToLong(entry -> entry.getValue().lastUsedMs());
  }

  private Stream<Map.Entry<ProducerKey, SequenceWindow>> unregistered(Optional<Owner> owner) {
    return windows.entrySet().stream()
        .filter(entry -> !entry.getKey().isRegistered())
        .filter(entry -> owner.isEmpty() || owner.get().id().equals(entry.getValue().ownerId()));
  }

  /**
   * Evicts all but the latest {@code keepCount} sequences of each idle producer. Batches with older
   * sequence numbers are rejected afterwards.
   *
   * @param idleBeforeMs producers that were active at or after this time are not affected
   */
  synchronized void evictSequences(long idleBeforeMs, int keepCount) {
    for (SequenceWindow window : windows.values()) {
      if (window.lastUsedMs() < idleBeforeMs) {
        long sizeBefore = window.chargedBytes();
        window.keepLast(keepCount);
        usage.add(window.ownerId(), window.chargedBytes() - sizeBefore);
      }
    }
  }

  /**
   * Evicts the sequences that may have events at the offsets {@code [first, end)}, and the lower
   * ones. Their retries are rejected afterwards.
   */
  synchronized void evictSequencesAt(long first, long end) {
    for (SequenceWindow window : windows.values()) {
      long sizeBefore = window.chargedBytes();
      window.keepLast(window.countAboveSequencesAt(first, end));
      usage.add(window.ownerId(), window.chargedBytes() - sizeBefore);
    }
  }

  /** Returns whether {@link #evictSequences} would currently evict anything. */
  boolean wouldEvict(long idleBeforeMs, int keepCount) {
    return windows.values().stream()
        .anyMatch(window -> window.lastUsedMs() < idleBeforeMs && window.size() > keepCount);
  }

  /** Releases the charged memory when the partition is dropped. */
  void release() {
    windows.values().forEach(this::release);
  }

  private void release(SequenceWindow window) {
    usage.add(window.ownerId(), -window.chargedBytes());
  }

  /**
   * Merges each registered producer's last-used time into {@code latest}, keeping the maximum per
   * producer id.
   */
  void collectLastUsedMs(Map<Long, Long> latest) {
    windows.forEach((producer, window) -> {
      if (producer.isRegistered()) {
        latest.merge(producer.producerId(), window.lastUsedMs(), Math::max);
      }
    });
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
