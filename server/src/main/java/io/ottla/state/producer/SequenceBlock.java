package io.ottla.state.producer;

import java.io.DataInputStream;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A block of sequences of one producer in one partition, the lowest first, with the progress of
 * each. {@link SequenceCodec} defines the bytes. Immutable. Blocks with the same bytes are equal,
 * so that the replicas of a process can share them.
 */
final class SequenceBlock {
  /**
   * The heap bytes of a block besides its content: the object, the array's header and the
   * references.
   */
  static final int OVERHEAD_BYTES = 64;

  /**
   * The most bytes of a block. The tail may have one sequence more than are remembered, before the
   * lowest is forgotten.
   */
  private static final int LARGEST_BLOCK_BYTES =
      (SequenceWindow.SEQUENCES + 1) * SequenceCodec.MOST_BYTES;

  private final byte[] bytes;
  private final int count;
  private final long lastSequence;

  /**
   * Creates a block that takes over these bytes.
   *
   * @param count the number of sequences in the bytes; 0 only for an empty tail
   */
  SequenceBlock(byte[] bytes, int count, long lastSequence) {
    this.bytes = bytes;
    this.count = count;
    this.lastSequence = lastSequence;
  }

  /** A sequence of a block, with its progress. Immutable. */
  record Item(long sequence, SequenceProgress progress) {}

  /** Returns a block of these items, which must be in order and not empty. */
  static SequenceBlock of(List<Item> items) {
    ByteBuffer out = ByteBuffer.allocate(items.size() * SequenceCodec.MOST_BYTES);
    SequenceCodec.DeltaBase before = SequenceCodec.DeltaBase.NOTHING;
    for (Item item : items) {
      SequenceCodec.write(before, item.sequence(), item.progress(), out);
      before = SequenceCodec.DeltaBase.of(item.sequence(), item.progress());
    }
    byte[] bytes = Arrays.copyOf(out.array(), out.position());
    return new SequenceBlock(bytes, items.size(), items.getLast().sequence());
  }

  /**
   * Returns the block without its lowest {@code skipped} sequences, which must be fewer than it
   * has.
   */
  SequenceBlock withoutFirst(int skipped) {
    if (skipped == 0) {
      return this;
    }
    List<Item> items = items(reader());
    return of(items.subList(skipped, items.size()));
  }

  /** Returns the items from the reader's position to the end of its run. */
  static List<Item> items(SequenceCodec.SequenceReader reader) {
    List<Item> items = new ArrayList<>();
    while (reader.next()) {
      items.add(new Item(reader.sequence(), reader.progress()));
    }
    return items;
  }

  /**
   * Adds an item to {@code items} in order, or replaces the item with the same sequence. Returns
   * the changed list.
   */
  static List<Item> with(Item item, List<Item> items) {
    int at = 0;
    while (at < items.size() && items.get(at).sequence() < item.sequence()) {
      at++;
    }
    if (at < items.size() && items.get(at).sequence() == item.sequence()) {
      items.set(at, item);
    } else {
      items.add(at, item);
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

  /** Returns the block's own bytes, which must not be changed. */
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
   * Reads a block of a checkpoint, whose sequences must grow strictly.
   *
   * @param below the sequence that all of the block must exceed
   */
  static SequenceBlock readFrom(DataInputStream in, long below) throws IOException {
    int count = in.readUnsignedShort();
    int sizeBytes = in.readInt();
    if (sizeBytes < 0 || sizeBytes > LARGEST_BLOCK_BYTES) {
      throw new CorruptEntryException("block of an impossible size: sizeBytes=" + sizeBytes);
    }
    byte[] bytes = new byte[sizeBytes];
    in.readFully(bytes);
    long last = below;
    SequenceCodec.SequenceReader reader = new SequenceCodec.SequenceReader(bytes, bytes.length);
    try {
      for (int i = 0; i < count; i++) {
        if (!reader.next() || reader.sequence() <= last) {
          throw new CorruptEntryException("window is not in order: sequence=" + last);
        }
        last = reader.sequence();
      }
    } catch (BufferUnderflowException e) {
      throw new CorruptEntryException("window is cut short: sequence=" + last, e);
    }
    if (!reader.isAtEnd()) {
      throw new CorruptEntryException("window with a tail: sequence=" + last);
    }
    return new SequenceBlock(bytes, count, last);
  }
}
