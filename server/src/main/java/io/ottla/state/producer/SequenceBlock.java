package io.ottla.state.producer;

import io.ottla.platform.codec.CorruptEntryException;
import io.ottla.platform.codec.StandardCodecs;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * An ascending list of one producer's sequence numbers in one partition, each with its progress,
 * encoded by {@link SequenceCodec}. Blocks are compared by content, so that they can be interned
 * across the replicas in a process. Immutable.
 */
final class SequenceBlock {
  /** The heap overhead in addition to the content: the object, the array header and references. */
  static final int OVERHEAD_BYTES = 64;

  /**
   * The maximum encoded size. A window's tail can temporarily hold one sequence more than the
   * limit, before the lowest is evicted.
   */
  private static final int MAX_BLOCK_BYTES =
      (SequenceWindow.MAX_SEQUENCES + 1) * SequenceCodec.MAX_ITEM_BYTES;

  private final byte[] bytes;
  private final int count;
  private final long lastSequence;

  /**
   * Creates a block that takes ownership of the array.
   *
   * @param count the number of encoded sequences; 0 only for a window's empty tail
   */
  SequenceBlock(byte[] bytes, int count, long lastSequence) {
    this.bytes = bytes;
    this.count = count;
    this.lastSequence = lastSequence;
  }

  /** A sequence number and its progress. Immutable. */
  record Item(long sequence, SequenceProgress progress) {}

  /** Encodes a non-empty, sorted list of items. */
  static SequenceBlock of(List<Item> items) {
    ByteBuffer out = ByteBuffer.allocate(items.size() * SequenceCodec.MAX_ITEM_BYTES);
    SequenceCodec.DeltaBase base = SequenceCodec.DeltaBase.INITIAL;
    for (Item item : items) {
      SequenceCodec.write(base, item.sequence(), item.progress(), out);
      base = SequenceCodec.DeltaBase.of(item.sequence(), item.progress());
    }
    byte[] bytes = Arrays.copyOf(out.array(), out.position());
    return new SequenceBlock(bytes, items.size(), items.getLast().sequence());
  }

  /**
   * Returns this block without its lowest {@code skipCount} sequences. At least one must remain.
   */
  SequenceBlock withoutFirst(int skipCount) {
    if (skipCount == 0) {
      return this;
    }
    List<Item> items = readItems(reader());
    return of(items.subList(skipCount, items.size()));
  }

  /** Reads all remaining items into a mutable list. */
  static List<Item> readItems(SequenceCodec.SequenceReader reader) {
    List<Item> items = new ArrayList<>();
    while (reader.next()) {
      items.add(new Item(reader.sequence(), reader.progress()));
    }
    return items;
  }

  /**
   * Inserts an item into a sorted list in place, replacing any item with the same sequence number,
   * and returns the list.
   */
  static List<Item> upsert(Item item, List<Item> items) {
    int index = 0;
    while (index < items.size() && items.get(index).sequence() < item.sequence()) {
      index++;
    }
    if (index < items.size() && items.get(index).sequence() == item.sequence()) {
      items.set(index, item);
    } else {
      items.add(index, item);
    }
    return items;
  }

  int count() {
    return count;
  }

  long lastSequence() {
    return lastSequence;
  }

  int sizeBytes() {
    return bytes.length;
  }

  /** Returns the backing array, which must not be modified. */
  byte[] bytes() {
    return bytes;
  }

  SequenceCodec.SequenceReader reader() {
    return new SequenceCodec.SequenceReader(bytes, bytes.length);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof SequenceBlock that
        && count == that.count
        && Arrays.equals(bytes, that.bytes);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(bytes);
  }

  /**
   * Reads a block from a checkpoint, and verifies that its sequence numbers are strictly
   * increasing.
   *
   * @param previousSequence the exclusive lower bound for the block's sequence numbers
   */
  static SequenceBlock readFrom(ByteBuffer in, long previousSequence) throws CorruptEntryException {
    int count = Short.toUnsignedInt(in.getShort());
    byte[] bytes = StandardCodecs.readBytes(in);
    if (bytes.length > MAX_BLOCK_BYTES) {
      throw new CorruptEntryException("invalid sequence block size: sizeBytes=" + bytes.length);
    }
    long last = previousSequence;
    SequenceCodec.SequenceReader reader = new SequenceCodec.SequenceReader(bytes, bytes.length);
    try {
      for (int i = 0; i < count; i++) {
        if (!reader.next() || reader.sequence() <= last) {
          throw new CorruptEntryException("sequence block is out of order: sequence=" + last);
        }
        last = reader.sequence();
      }
    } catch (BufferUnderflowException e) {
      throw new CorruptEntryException("sequence block is truncated: sequence=" + last, e);
    }
    if (!reader.isAtEnd()) {
      throw new CorruptEntryException("sequence block has trailing bytes: sequence=" + last);
    }
    return new SequenceBlock(bytes, count, last);
  }
}
