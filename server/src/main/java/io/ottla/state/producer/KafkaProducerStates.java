package io.ottla.state.producer;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.HeapBytes;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.platform.memory.HeapLimit;
import io.ottla.security.authorization.Owner;
import io.ottla.state.limit.LimitExceeded;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.limit.UsageCounter;
import io.ottla.state.metadata.OwnedProducerIds;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Tracks the sequence numbers of one partition's Kafka producers, to detect duplicate and missing
 * batches. See {@link KafkaProducerState} for the invariant.
 *
 * <p>Modified only by the group's apply thread. Any thread may read it; the list is guarded by
 * {@code this}.
 */
public final class KafkaProducerStates {
  /** The usage that one producer is charged for each partition. */
  public static final int BYTES_PER_PRODUCER = KafkaProducerState.HEAP_BYTES;

  /** Sorted by producer id. The entries of a map would add half to the size of a state. */
  private final ArrayList<KafkaProducerState> producers;

  private final UsageCounter usage;

  /** An immutable snapshot of all producer states, sorted by producer id. */
  public record Snapshot(
      @HeapBytes(2 * HeapLimit.MAP_ENTRY_BYTES) List<KafkaProducerState> producers) {
    public static final Snapshot EMPTY = new Snapshot(List.of());

    public static final BinaryCodec<Snapshot> CODEC =
        RecordCodecs.of(
            Snapshot.class,
            BinaryCodec.of(
                KafkaProducerState.class,
                KafkaProducerState::writeTo,
                KafkaProducerState::readFrom));

    public Snapshot {
      for (int i = 1; i < producers.size(); i++) {
        if (producers.get(i).producerId() <= producers.get(i - 1).producerId()) {
          throw new IllegalArgumentException("producer ids are not ascending: index=" + i);
        }
      }
    }
  }

  /** Creates an instance from a snapshot. */
  public KafkaProducerStates(Snapshot snapshot, UsageCounter usage) {
    this.usage = usage;
    this.producers = new ArrayList<>(snapshot.producers());
    producers.forEach(producer -> charge(producer, 1));
  }

  /**
   * Validates the epoch and sequence numbers of a batch. Has no side effects.
   *
   * @param isOldest whether this is the producer's oldest unacknowledged batch; see {@link
   *     DedupToken.OfBatch}
   * @param expired the producers whose state has expired in any partition of the group
   */
  public synchronized SequenceCheckResult checkSequence(
      BatchSequence batch, boolean isOldest, ProducerIdSet expired) {
    int index = indexOf(batch.producerId());
    if (index >= 0) {
      return producers.get(index).checkSequence(batch);
    }
    SequenceCheckResult result = KafkaProducerState.checkFirstBatch(batch);
    if (result instanceof SequenceCheckResult.Gap
        && expired.contains(OwnedProducerIds.serial(batch.producerId()))) {
      return new SequenceCheckResult.Expired(); // The batch may be a duplicate.
    }
    return isOldest ? new SequenceCheckResult.InOrder() : result;
  }

  /**
   * Records the append of a batch for which {@link #checkSequence} returned {@link
   * SequenceCheckResult.InOrder}.
   *
   * @param nowMs the append time of the batch's entry
   */
  public synchronized void recordAppend(
      BatchSequence batch, Owner owner, long baseOffset, long nowMs) {
    int index = indexOf(batch.producerId());
    if (index >= 0) {
      producers.set(index, producers.get(index).withBatch(batch, baseOffset, nowMs));
    } else {
      var added = KafkaProducerState.ofFirstBatch(owner.id(), batch, baseOffset, nowMs);
      producers.add(-index - 1, added);
      charge(added, 1);
    }
  }

  /** Returns the index of a producer, or {@code -(insertion point) - 1} if it is not tracked. */
  private int indexOf(long producerId) {
    int low = 0;
    int high = producers.size() - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      long middleId = producers.get(middle).producerId();
      if (middleId == producerId) {
        return middle;
      } else if (middleId < producerId) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return -low - 1;
  }

  /** Checks that there is space for a producer. One that already has state is never rejected. */
  public Optional<LimitExceeded> checkLimit(long producerId, Owner owner, StateLimits limits) {
    return contains(producerId)
        ? Optional.empty()
        : usage.check(limits, owner.id(), KafkaProducerState.HEAP_BYTES);
  }

  /** Removes a producer, if it is tracked. */
  public synchronized void remove(long producerId) {
    int index = indexOf(producerId);
    if (index >= 0) {
      charge(producers.remove(index), -1);
    }
  }

  /**
   * Removes the producers whose last append was before the given time, and returns their ids.
   *
   * @param owner if present, the producers of other owners are kept
   * @param hasOpenTransaction matches the ids of producers that are kept even if they are idle
   */
  public synchronized List<Long> expireIdle(
      long idleBeforeMs, Optional<Owner> owner, LongPredicate hasOpenTransaction) {
    Predicate<KafkaProducerState> isExpired =
        producer ->
            producer.lastUsedMs() < idleBeforeMs && canExpire(producer, owner, hasOpenTransaction);
    List<KafkaProducerState> expired = producers.stream().filter(isExpired).toList();
    if (producers.removeIf(isExpired)) {
      producers.trimToSize();
    }
    expired.forEach(producer -> charge(producer, -1));
    return expired.stream().map(KafkaProducerState::producerId).toList();
  }

  /**
   * Forgets that the records at the offsets {@code [first, end)} were appended. Removes the
   * producers whose last batch has such a record, and returns their ids.
   */
  public synchronized List<Long> forgetRecordsAt(long first, long end) {
    List<Long> removedIds = new ArrayList<>();
    for (KafkaProducerState producer : List.copyOf(producers)) {
      Optional<KafkaProducerState> rest = producer.withoutRecordsAt(first, end);
      if (rest.isPresent()) {
        producers.set(indexOf(producer.producerId()), rest.get());
      } else {
        remove(producer.producerId());
        removedIds.add(producer.producerId());
      }
    }
    return removedIds;
  }

  /** Returns the last append time of each producer that {@link #expireIdle} could remove. */
  public LongStream lastUsedMs(Optional<Owner> owner, LongPredicate hasOpenTransaction) {
    return snapshot().producers().stream()
        .filter(producer -> canExpire(producer, owner, hasOpenTransaction))
        .mapToLong(KafkaProducerState::lastUsedMs);
  }

  private static boolean canExpire(
      KafkaProducerState producer, Optional<Owner> owner, LongPredicate hasOpenTransaction) {
    return (owner.isEmpty() || owner.get().id().equals(producer.ownerId()))
        && !hasOpenTransaction.test(producer.producerId());
  }

  /** Returns whether the producer has appended to this partition and has not expired. */
  public synchronized boolean contains(long producerId) {
    return indexOf(producerId) >= 0;
  }

  /** Returns the ids of the tracked producers. Thread-safe. */
  public Stream<Long> ids() {
    return snapshot().producers().stream().map(KafkaProducerState::producerId);
  }

  /** The sequence number and append time of a producer's last record in the partition. */
  public record LastWrite(long producerId, short epoch, int sequence, long timeMs) {}

  /** Returns the last write of each tracked producer. Thread-safe. */
  public List<LastWrite> lastWrites() {
    return snapshot().producers().stream()
        .map(state ->
            new LastWrite(
                state.producerId(), state.epoch(), state.lastSequence(), state.lastUsedMs()))
        .toList();
  }

  /** Releases the charged memory when the partition is dropped. */
  public synchronized void release() {
    producers.forEach(producer -> charge(producer, -1));
  }

  /** Adds a state to its owner's usage if the sign is 1, or subtracts it if the sign is -1. */
  private void charge(KafkaProducerState producer, long sign) {
    usage.add(producer.ownerId(), sign * KafkaProducerState.HEAP_BYTES);
  }

  /** Returns a snapshot of all producer states. */
  public synchronized Snapshot snapshot() {
    return producers.isEmpty() ? Snapshot.EMPTY : new Snapshot(List.copyOf(producers));
  }
}
