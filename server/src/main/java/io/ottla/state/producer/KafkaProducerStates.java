package io.ottla.state.producer;

import io.ottla.platform.memory.HeapLimit;
import io.ottla.security.authorization.Owner;
import io.ottla.state.limit.LimitExceeded;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.limit.UsageCounter;
import io.ottla.state.metadata.OwnedProducerIds;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongPredicate;
import java.util.stream.Stream;

/**
 * Tracks the sequence numbers of one partition's Kafka producers, to detect duplicate and missing
 * batches. See {@link KafkaProducerState} for the invariant.
 *
 * <p>Modified only by the group's apply thread. Any thread may call {@link #contains} and {@link
 * #hasIdle}.
 */
public final class KafkaProducerStates {
  /** The usage that one producer is charged for each partition. */
  public static final int BYTES_PER_PRODUCER = KafkaProducerState.HEAP_BYTES;

  private final Map<Long, KafkaProducerState> producers = new ConcurrentHashMap<>();
  private final UsageCounter usage;

  /** An immutable snapshot of all producer states, by producer id. */
  public record Snapshot(SortedMap<Long, KafkaProducerState> producers) {
    public static final Snapshot EMPTY = new Snapshot(new TreeMap<>());

    public boolean isEmpty() {
      return producers.isEmpty();
    }

    /**
     * Writes {@code int count | count × (long producerId | KafkaProducerState)}, sorted by producer
     * id.
     */
    public void writeTo(DataOutputStream out) throws IOException {
      out.writeInt(producers.size());
      for (Map.Entry<Long, KafkaProducerState> entry : producers.entrySet()) {
        out.writeLong(entry.getKey());
        entry.getValue().writeTo(out);
      }
    }

    /** Deserializes the output of {@link #writeTo}. */
    public static Snapshot readFrom(DataInputStream in) throws IOException {
      SortedMap<Long, KafkaProducerState> producers = new TreeMap<>();
      int count = HeapLimit.readCount(in, 2 * HeapLimit.MAP_ENTRY_BYTES);
      for (int i = 0; i < count; i++) {
        long producerId = in.readLong();
        producers.put(producerId, KafkaProducerState.readFrom(producerId, in));
      }
      return new Snapshot(producers);
    }
  }

  /** Creates an instance from a snapshot. */
  public KafkaProducerStates(Snapshot snapshot, UsageCounter usage) {
    this.usage = usage;
    producers.putAll(snapshot.producers());
    producers.values().forEach(producer -> charge(producer, 1));
  }

  /**
   * Validates the epoch and sequence numbers of a batch. Has no side effects.
   *
   * @param isOldest whether this is the producer's oldest unacknowledged batch; see {@link
   *     DedupToken.OfBatch}
   * @param expired the producers whose state has expired in any partition of the group
   */
  public SequenceCheckResult checkSequence(
      BatchSequence batch, boolean isOldest, ProducerIdSet expired) {
    KafkaProducerState producer = producers.get(batch.producerId());
    if (producer != null) {
      return producer.checkSequence(batch);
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
  public void recordAppend(BatchSequence batch, Owner owner, long baseOffset, long nowMs) {
    KafkaProducerState before = producers.get(batch.producerId());
    KafkaProducerState after =
        before == null
            ? KafkaProducerState.ofFirstBatch(owner.id().intern(), batch, baseOffset, nowMs)
            : before.withBatch(batch, baseOffset, nowMs);
    producers.put(batch.producerId(), after);
    if (before == null) {
      charge(after, 1);
    }
  }

  /** Checks that there is space for a producer. One that already has state is never rejected. */
  public Optional<LimitExceeded> checkLimit(long producerId, Owner owner, StateLimits limits) {
    return contains(producerId)
        ? Optional.empty()
        : usage.check(limits, owner.id(), KafkaProducerState.HEAP_BYTES);
  }

  /** Removes a producer, if it is tracked. */
  public void remove(long producerId) {
    KafkaProducerState removed = producers.remove(producerId);
    if (removed != null) {
      charge(removed, -1);
    }
  }

  /**
   * Removes the producers whose last append was before the given time, and returns their ids.
   *
   * @param owner if present, the producers of other owners are kept
   * @param hasOpenTransaction matches the ids of producers that are kept even if they are idle
   */
  public List<Long> expireIdle(
      long idleBeforeMs, Optional<Owner> owner, LongPredicate hasOpenTransaction) {
    List<Long> expired = new ArrayList<>();
    producers.forEach(
        (id, producer) -> {
          if (isIdle(producer, idleBeforeMs, owner) && !hasOpenTransaction.test(id)) {
            expired.add(id);
            charge(producer, -1);
          }
        });
    expired.forEach(producers::remove);
    return expired;
  }

  /** Returns whether any producer is idle, as defined by {@link #expireIdle}. */
  public boolean hasIdle(long idleBeforeMs, Optional<Owner> owner) {
    return producers.values().stream().anyMatch(producer -> isIdle(producer, idleBeforeMs, owner));
  }

  private static boolean isIdle(
      KafkaProducerState producer, long idleBeforeMs, Optional<Owner> owner) {
    return producer.lastUsedMs() < idleBeforeMs
        && (owner.isEmpty() || owner.get().id().equals(producer.ownerId()));
  }

  /** Returns whether the producer has appended to this partition and has not expired. */
  public boolean contains(long producerId) {
    return producers.containsKey(producerId);
  }

  /** Returns the ids of the tracked producers. Thread-safe. */
  public Stream<Long> ids() {
    return producers.keySet().stream();
  }

  /** The sequence number and append time of a producer's last record in the partition. */
  public record LastWrite(long producerId, short epoch, int sequence, long timeMs) {}

  /** Returns the last write of each tracked producer. Thread-safe. */
  public List<LastWrite> lastWrites() {
    List<LastWrite> writes = new ArrayList<>();
    producers.forEach(
        (id, state) ->
            writes.add(new LastWrite(id, state.epoch(), state.lastSequence(), state.lastUsedMs())));
    return writes;
  }

  /** Releases the charged memory when the partition is dropped. */
  public void release() {
    producers.values().forEach(producer -> charge(producer, -1));
  }

  /** Adds a state to its owner's usage if the sign is 1, or subtracts it if the sign is -1. */
  private void charge(KafkaProducerState producer, long sign) {
    usage.add(producer.ownerId(), sign * KafkaProducerState.HEAP_BYTES);
  }

  /** Returns a snapshot of all producer states. */
  public Snapshot snapshot() {
    return producers.isEmpty() ? Snapshot.EMPTY : new Snapshot(new TreeMap<>(producers));
  }
}
