package io.ottla.state.datagroup;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.state.partition.PartitionId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;

/**
 * The base of a {@link StateComponent} that has one immutable value for some of the partitions. A
 * value moves and is dropped with its partition. Modified only by the apply thread; any thread may
 * read it.
 */
abstract class PartitionValues<V> {
  final ConcurrentSkipListMap<PartitionId, V> values = new ConcurrentSkipListMap<>();

  private final BinaryCodec<Map<PartitionId, V>> codec;

  /** Creates an empty component, whose section has the given format. */
  PartitionValues(BinaryCodec<Map<PartitionId, V>> codec) {
    this.codec = codec;
  }

  /** Returns the heap usage of a value, including its entry in {@link #values}. */
  abstract long heapBytes(V value);

  final long heapBytes() {
    return values.values().stream().mapToLong(this::heapBytes).sum();
  }

  /** See {@link StateComponent#capture}. */
  public final Supplier<byte[]> capture() {
    Map<PartitionId, V> snapshot = new TreeMap<>(values);
    return () -> codec.encode(snapshot);
  }

  /** See {@link StateComponent#restore}. */
  public final void restore(byte[] section) throws IOException {
    if (section.length > 0) {
      values.putAll(codec.decode(ByteBuffer.wrap(section)));
    }
  }

  /** See {@link StateComponent#split}. */
  public final byte[] split(int child, int groupCount, Set<PartitionId> moved) {
    Map<PartitionId, V> ofChild = new TreeMap<>(values);
    ofChild.keySet().retainAll(moved);
    values.keySet().removeAll(moved);
    return codec.encode(ofChild);
  }

  /** See {@link StateComponent#dropPartition}. */
  public final void dropPartition(PartitionId partition) {
    values.remove(partition);
  }
}
