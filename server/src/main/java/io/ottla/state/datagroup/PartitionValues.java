package io.ottla.state.datagroup;

import io.ottla.platform.memory.HeapLimit;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.producer.CorruptEntryException;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;

/**
 * The base of a {@link StateComponent} that has one immutable value for some of the partitions. A
 * value moves and is dropped with its partition. Modified only by the apply thread; any thread may
 * read it.
 *
 * <pre>{@code
 * (long topicId msb, lsb | int partition | value) for each partition that has one
 * }</pre>
 */
abstract class PartitionValues<V> {
  private static final int ID_BYTES = 2 * Long.BYTES + Integer.BYTES;

  final ConcurrentSkipListMap<PartitionId, V> values =
      new ConcurrentSkipListMap<>(
          Comparator.comparing(PartitionId::topicId).thenComparingInt(PartitionId::partition));

  /** Returns the number of bytes that {@link #write} writes. */
  abstract int sizeBytes(V value);

  abstract void write(V value, ByteBuffer out);

  /** Reads a value. May throw {@link BufferUnderflowException}. */
  abstract V read(ByteBuffer in) throws CorruptEntryException;

  /** Returns the heap usage of a value, including its entry in {@link #values}. */
  abstract long heapBytes(V value);

  final long heapBytes() {
    return values.values().stream().mapToLong(this::heapBytes).sum();
  }

  /** See {@link StateComponent#capture}. */
  public final Supplier<byte[]> capture() {
    Map<PartitionId, V> snapshot = new TreeMap<>(values);
    return () -> toBytes(snapshot);
  }

  private byte[] toBytes(Map<PartitionId, V> sorted) {
    ByteBuffer out =
        ByteBuffer.allocate(
            sorted.values().stream().mapToInt(value -> ID_BYTES + sizeBytes(value)).sum());
    sorted.forEach(
        (id, value) -> {
          DataEntryCodec.writePartitionId(id.topicId(), id.partition(), out);
          write(value, out);
        });
    return out.array();
  }

  /** See {@link StateComponent#restore}. */
  public final void restore(byte[] section) throws IOException {
    ByteBuffer in = ByteBuffer.wrap(section);
    try {
      while (in.hasRemaining()) {
        var id = new PartitionId(new UUID(in.getLong(), in.getLong()), in.getInt());
        V value = read(in);
        HeapLimit.charge(heapBytes(value));
        values.put(id, value);
      }
    } catch (BufferUnderflowException e) {
      throw new CorruptEntryException("truncated section of " + getClass().getSimpleName());
    }
  }

  /** See {@link StateComponent#split}. */
  public final byte[] split(int child, int groupCount, Set<PartitionId> moved) {
    Map<PartitionId, V> ofChild = new TreeMap<>(values);
    ofChild.keySet().retainAll(moved);
    values.keySet().removeAll(moved);
    return toBytes(ofChild);
  }

  /** See {@link StateComponent#dropPartition}. */
  public final void dropPartition(PartitionId partition) {
    values.remove(partition);
  }
}
