package io.ottla.state.producer;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The sequences of the Kafka producers that have sent to one partition, so that no batch is
 * appended twice and none is left out. {@link KafkaProducerState} states what is always true.
 *
 * <p>Only the group's apply thread changes an instance. Any thread may call {@link #knows} and
 * {@link #hasIdle}.
 */
public final class KafkaProducerStates {
  private final Map<Long, KafkaProducerState> producers = new ConcurrentHashMap<>();
  private final ProducerMemory.StoreMemory memory;

  /** The number of bytes that all producers take of {@code memory}. */
  private long sizeBytes;

  /** All producers at one moment, by their ids. Immutable. */
  public record Snapshot(SortedMap<Long, KafkaProducerState> producers) {
    /** The snapshot without producers. */
    public static final Snapshot EMPTY = new Snapshot(new TreeMap<>());

    /** Returns whether there is no producer. */
    public boolean isEmpty() {
      return producers.isEmpty();
    }

    /** Writes {@code int count | count × (long producerId | KafkaProducerState)}, sorted. */
    public void writeTo(DataOutputStream out) throws IOException {
      out.writeInt(producers.size());
      for (Map.Entry<Long, KafkaProducerState> producer : producers.entrySet()) {
        out.writeLong(producer.getKey());
        producer.getValue().writeTo(out);
      }
    }

    /** Reads what {@link #writeTo} wrote. */
    public static Snapshot readFrom(DataInputStream in) throws IOException {
      SortedMap<Long, KafkaProducerState> producers = new TreeMap<>();
      int count = in.readInt();
      for (int i = 0; i < count; i++) {
        long producerId = in.readLong();
        producers.put(producerId, KafkaProducerState.readFrom(producerId, in));
      }
      return new Snapshot(producers);
    }
  }

  /** Creates an instance from a snapshot. */
  public KafkaProducerStates(Snapshot saved, ProducerMemory.StoreMemory memory) {
    this.memory = memory;
    producers.putAll(saved.producers());
    producers.values().forEach(producer -> add(producer.sizeBytes()));
  }

  /**
   * Returns what is to be done with a batch.
   *
   * @param isOldest see {@link DedupToken.OfBatch}
   * @param forgotten the producers that the group's partitions have forgotten
   */
  public SequenceCheckResult judge(
      BatchSequence batch, boolean isOldest, ExpiredProducers forgotten) {
    KafkaProducerState producer = producers.get(batch.producerId());
    if (producer != null) {
      return producer.judge(batch);
    }
    SequenceCheckResult verdict = KafkaProducerState.judgeFirst(batch);
    if (verdict instanceof SequenceCheckResult.Gap && forgotten.contains(batch.producerId())) {
      return new SequenceCheckResult.Forgotten(); // the partition may have this batch
    }
    return isOldest ? new SequenceCheckResult.Next() : verdict;
  }

  /**
   * Records that a batch was appended, for which {@link #judge} said {@link
   * SequenceCheckResult.Next}.
   *
   * @param nowMs the time of the batch's entry
   */
  public void appended(BatchSequence batch, long baseOffset, long nowMs) {
    KafkaProducerState before = producers.get(batch.producerId());
    KafkaProducerState after =
        before == null
            ? KafkaProducerState.begin(batch, baseOffset, nowMs)
            : before.plus(batch, baseOffset, nowMs);
    producers.put(batch.producerId(), after);
    add(after.sizeBytes() - sizeBytes(before));
  }

  private static int sizeBytes(@Nullable KafkaProducerState producer) {
    return producer == null ? 0 : producer.sizeBytes();
  }

  /** Forgets the producers that have sent nothing since this time, and returns their ids. */
  public List<Long> forgetIdle(long idleBeforeMs) {
    List<Long> forgotten = new ArrayList<>();
    producers.forEach(
        (id, producer) -> {
          if (producer.lastUsedMs() < idleBeforeMs) {
            forgotten.add(id);
            add(-producer.sizeBytes());
          }
        });
    producers.keySet().removeAll(forgotten);
    return forgotten;
  }

  /** Returns whether {@link #forgetIdle} would forget a producer now. */
  public boolean hasIdle(long idleBeforeMs) {
    return producers.values().stream().anyMatch(producer -> producer.lastUsedMs() < idleBeforeMs);
  }

  /** Returns whether the producer has appended here and is not forgotten. */
  public boolean knows(long producerId) {
    return producers.containsKey(producerId);
  }

  /** Returns the ids of the remembered producers. Any thread may call this. */
  public Stream<Long> ids() {
    return producers.keySet().stream();
  }

  /** A producer's last record in the partition, and the entry time of it. */
  public record LastWrite(long producerId, short epoch, int sequence, long timeMs) {}

  /** Returns the last write of each remembered producer. Any thread may call this. */
  public List<LastWrite> lastWrites() {
    List<LastWrite> writes = new ArrayList<>();
    producers.forEach(
        (id, one) ->
            writes.add(new LastWrite(id, one.epoch(), one.lastSequence(), one.lastUsedMs())));
    return writes;
  }

  /** Releases the memory of the partition, which is dropped. */
  public void release() {
    add(-sizeBytes);
  }

  private void add(long bytes) {
    sizeBytes += bytes;
    memory.add(bytes);
  }

  /** Returns all producers as they are now. */
  public Snapshot snapshot() {
    return producers.isEmpty() ? Snapshot.EMPTY : new Snapshot(new TreeMap<>(producers));
  }
}
