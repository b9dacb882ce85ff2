package io.ottla.state.producer;

import io.ottla.state.producer.SequenceBlock.Item;
import io.ottla.state.producer.SequenceCodec.DeltaBase;
import io.ottla.state.producer.SequenceCodec.SequenceReader;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The latest sequences of one producer that one partition remembers, with the progress of each.
 *
 * <h2>The memory</h2>
 *
 * <pre>{@code
 * blocks  | closed block | … | closed block |  tail, open: grows at its end
 *    skipped ^ forgotten ones of the first block        lastSequence ^
 * }</pre>
 *
 * The end of a block depends on its sequences, and not on when they came. Replicas therefore build
 * equal blocks, and share them. About one sequence in 64 ends a block, once there is a later
 * sequence. Blocks never change, so a change creates a new block. The tail grows behind the part
 * that a snapshot shows. Its last sequence is overwritten in place whenever it changes.
 *
 * <h2>Always true</h2>
 *
 * The remembered sequences grow strictly, are at most {@link #SEQUENCES}, and are all above the
 * floor. A sequence that was appended is either remembered or not above the floor. All other
 * sequences were never appended here. What is remembered depends only on the calls, and not on
 * where blocks end.
 *
 * <h2>Threads</h2>
 *
 * The group's apply thread owns a window. Any thread may call {@link #lastUsedMs} and {@link
 * #remembered}. A {@link Snapshot} is immutable.
 */
public final class SequenceWindow {
  /** The most sequences that are remembered. */
  static final int SEQUENCES = 1024;

  /** The floor before any sequence was forgotten. */
  static final long NOTHING_FORGOTTEN = -1;

  /** The heap bytes of an empty window, including its place in a map. */
  static final int OVERHEAD_BYTES = 216;

  private static final long MIXER = 0x9e3779b97f4a7c15L; // 2^64 / golden ratio, odd
  private static final int ONE_OF_64 = 58;
  private static final SequenceBlock[] NO_BLOCKS = {};
  private static final byte[] NO_BYTES = {};

  private final ProducerMemory.StoreMemory memory;
  private SequenceBlock[] blocks = NO_BLOCKS;
  private int blocksBytes;

  /**
   * The bytes of the open tail. The last sequence is overwritten while a stream grows, unless a
   * snapshot shows it.
   */
  private byte[] tail = NO_BYTES;

  private int tailBytes;
  private int tailCount;

  /** The number of the tail's bytes that a snapshot may show. */
  private int shownBytes;

  /** The number of remembered sequences. */
  private int count;

  /**
   * The number of forgotten sequences in the first block, which is less than the block has. The
   * tail has no forgotten sequences.
   */
  private int skipped;

  /** The floor before the {@link #skipped} sequences were forgotten. */
  private long floorBelow = NOTHING_FORGOTTEN;

  /** The highest sequence that was ever here, or the floor if there is none. */
  private long lastSequence = NOTHING_FORGOTTEN;

  /**
   * The position of the tail's last sequence, if the tail has any. {@link #beforeLast} has the
   * values with which that sequence is compared.
   */
  private int lastPositionBytes;

  private DeltaBase beforeLast = DeltaBase.NOTHING;

  /** The offset with which the next sequence is compared, together with {@link #timestampMs}. */
  private long nextOffset;

  private long timestampMs;
  private volatile long lastUsedMs;

  /** A copy of {@link #count} for other threads. */
  private volatile int remembered;

  /**
   * The state of a window at one moment. Immutable, since nothing writes to {@code tail} below
   * {@code tailBytes}.
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  public record Snapshot(
      SequenceBlock[] blocks,
      int skipped,
      byte[] tail,
      int tailBytes,
      int tailCount,
      long floor,
      long lastUsedMs) {

    /**
     * Writes the snapshot in this format:
     *
     * <pre>{@code
     * long lastUsedMs | long floor | short blocks | blocks × block | block tail
     * block   short count | int sizeBytes | bytes                                big-endian
     * }</pre>
     */
    public void writeTo(DataOutputStream out) throws IOException {
      out.writeLong(lastUsedMs);
      out.writeLong(floor);
      out.writeShort(blocks.length);
      for (int i = 0; i < blocks.length; i++) {
        SequenceBlock block = i == 0 ? blocks[0].withoutFirst(skipped) : blocks[i];
        write(block.count(), block.bytes(), block.sizeBytes(), out);
      }
      write(tailCount, tail, tailBytes, out);
    }

    private static void write(int count, byte[] bytes, int sizeBytes, DataOutputStream out)
        throws IOException {
      out.writeShort(count);
      out.writeInt(sizeBytes);
      out.write(bytes, 0, sizeBytes);
    }

    public static Snapshot readFrom(DataInputStream in) throws IOException {
      long lastUsedMs = in.readLong();
      long floor = in.readLong();
      SequenceBlock[] blocks = new SequenceBlock[in.readUnsignedShort()];
      long below = floor;
      int count = 0;
      for (int i = 0; i < blocks.length; i++) {
        blocks[i] = SequenceBlock.readFrom(in, below);
        count += blocks[i].count();
        if (blocks[i].count() == 0) {
          throw new CorruptEntryException("window with an empty block: block=" + i);
        }
        below = blocks[i].lastSequence();
      }
      SequenceBlock tail = SequenceBlock.readFrom(in, below);
      count += tail.count();
      if (count > SEQUENCES) {
        throw new CorruptEntryException("window with an impossible count: count=" + count);
      }
      return new Snapshot(
          blocks, 0, tail.bytes(), tail.sizeBytes(), tail.count(), floor, lastUsedMs);
    }
  }

  /** Creates a window that remembers nothing. */
  public SequenceWindow(ProducerMemory.StoreMemory memory) {
    this.memory = memory;
  }

  /** Creates a window from a snapshot. */
  public SequenceWindow(Snapshot saved, ProducerMemory.StoreMemory memory) {
    this.memory = memory;
    SequenceBlock[] own = saved.blocks.clone();
    count = saved.tailCount - saved.skipped;
    floorBelow = saved.floor;
    lastSequence = saved.floor;
    for (int i = 0; i < own.length; i++) {
      own[i] = memory.shared(own[i]);
      count += own[i].count();
      lastSequence = own[i].lastSequence();
    }
    setBlocks(own);
    skipped = saved.skipped;
    tail = Arrays.copyOf(saved.tail, saved.tailBytes);
    tailBytes = saved.tailBytes;
    tailCount = saved.tailCount;
    SequenceReader reader = new SequenceReader(tail, tailBytes);
    DeltaBase before = DeltaBase.NOTHING;
    for (int i = 0; i < tailCount; i++) {
      int positionBytes = reader.positionBytes();
      reader.next();
      isLast(positionBytes, before, reader.sequence(), reader.progress());
      before = DeltaBase.of(reader.sequence(), reader.progress());
    }
    lastUsedMs = saved.lastUsedMs;
    remembered = count;
  }

  /** Returns the number of remembered sequences. */
  public int remembered() {
    return remembered;
  }

  /** Returns the time at which the producer's last batch came, according to the batch's entry. */
  public long lastUsedMs() {
    return lastUsedMs;
  }

  /** Records that a batch of the producer came at this time. */
  public void touch(long nowMs) {
    lastUsedMs = Math.max(lastUsedMs, nowMs);
  }

  /** Returns the heap bytes that the window takes if it shares nothing. */
  public long sizeBytes() {
    return (long) OVERHEAD_BYTES + tail.length + blocksBytes;
  }

  /**
   * Returns whether the sequence is not above the floor, so that nothing is known about it any
   * more.
   */
  public boolean isForgotten(long sequence) {
    return sequence <= lastSequence && sequence <= floor();
  }

  private long floor() {
    if (skipped == 0) {
      return floorBelow;
    }
    SequenceReader reader = blocks[0].reader();
    for (int i = 0; i < skipped; i++) {
      reader.next();
    }
    return reader.sequence();
  }

  /**
   * Returns the progress of the sequence, or null if the partition has none of it or has forgotten
   * it.
   */
  public @Nullable SequenceProgress find(long sequence) {
    if (sequence > lastSequence || isForgotten(sequence)) {
      return null;
    }
    int block = blockOf(sequence);
    SequenceReader reader =
        block < blocks.length ? blocks[block].reader() : new SequenceReader(tail, tailBytes);
    while (reader.next() && reader.sequence() <= sequence) {
      if (reader.sequence() == sequence) {
        return reader.progress();
      }
    }
    return null;
  }

  /** Records the progress of the sequence. This may forget the lowest sequence to make room. */
  public void put(long sequence, SequenceProgress progress) {
    if (isForgotten(sequence)) {
      throw new IllegalStateException("sequence " + sequence + " is forgotten, floor " + floor());
    }
    if (sequence > lastSequence) {
      append(sequence, progress);
    } else {
      change(new Item(sequence, progress));
    }
    if (count > SEQUENCES) {
      forgetLowest();
    }
    remembered = count;
  }

  /**
   * Forgets all but the last {@code keep} sequences. Changes nothing if there are no more than
   * these.
   */
  public void keepLast(int keep) {
    if (count <= keep) {
      return;
    }
    while (blocks.length > 0 && count - (blocks[0].count() - skipped) >= keep) {
      count -= blocks[0].count() - skipped;
      dropFirstBlock();
    }
    if (blocks.length > 0) {
      skipped += count - keep;
      count = keep;
      dropSkipped();
    } else {
      List<Item> items = SequenceBlock.items(new SequenceReader(tail, tailBytes));
      int forgotten = count - keep;
      floorBelow = forgotten == 0 ? floorBelow : items.get(forgotten - 1).sequence();
      rewriteTail(items.subList(forgotten, items.size()));
      tail = Arrays.copyOf(tail, tailBytes);
    }
    remembered = count;
  }

  /** Returns a snapshot of the window. */
  public Snapshot snapshot() {
    shownBytes = tailBytes;
    return new Snapshot(blocks, skipped, tail, tailBytes, tailCount, floor(), lastUsedMs);
  }

  private void append(long sequence, SequenceProgress progress) {
    if (tailCount > 0 && endsBlock(lastSequence)) {
      closeTail();
    }
    DeltaBase before =
        tailCount == 0 ? DeltaBase.NOTHING : new DeltaBase(lastSequence, nextOffset, timestampMs);
    tailCount++;
    count++;
    writeLast(tailBytes, before, sequence, progress);
  }

  /**
   * Writes the tail's last sequence at a position, and replaces everything from there on. See
   * {@link #tail}.
   */
  private void writeLast(
      int positionBytes, DeltaBase before, long sequence, SequenceProgress progress) {
    ByteBuffer written = ByteBuffer.allocate(SequenceCodec.MOST_BYTES);
    SequenceCodec.write(before, sequence, progress, written);
    int endBytes = positionBytes + written.position();
    if (endBytes > tail.length || positionBytes < shownBytes) {
      tail = Arrays.copyOf(tail, Math.max(endBytes, positionBytes + positionBytes / 4));
      shownBytes = 0;
    }
    written.flip().get(tail, positionBytes, endBytes - positionBytes);
    tailBytes = endBytes;
    isLast(positionBytes, before, sequence, progress);
  }

  private void isLast(
      int positionBytes, DeltaBase before, long sequence, SequenceProgress progress) {
    lastPositionBytes = positionBytes;
    beforeLast = before;
    lastSequence = sequence;
    nextOffset = progress.lastOffset() + 1;
    timestampMs = progress.timestampMs();
  }

  /**
   * Returns whether a block ends with this sequence, as about one in 64 does. A client may choose
   * its sequences so that none of them ends a block.
   */
  private static boolean endsBlock(long sequence) {
    return (sequence * MIXER) >>> ONE_OF_64 == 0;
  }

  private void closeTail() {
    SequenceBlock[] more = Arrays.copyOf(blocks, blocks.length + 1);
    more[blocks.length] =
        memory.shared(new SequenceBlock(Arrays.copyOf(tail, tailBytes), tailCount, lastSequence));
    setBlocks(more);
    emptyTail();
  }

  private void emptyTail() {
    tail = NO_BYTES;
    tailBytes = 0;
    tailCount = 0;
    shownBytes = 0;
  }

  /** Rewrites a block with one more sequence, or with a new progress of one of its sequences. */
  private void change(Item item) {
    int at = blockOf(item.sequence());
    if (at == 0 && skipped > 0) {
      dropSkipped();
    }
    if (at == blocks.length && item.sequence() == lastSequence && tailCount > 0) {
      writeLast(lastPositionBytes, beforeLast, item.sequence(), item.progress());
      return;
    }
    if (at == blocks.length) {
      rewriteTail(
          SequenceBlock.with(item, SequenceBlock.items(new SequenceReader(tail, tailBytes))));
      return;
    }
    List<Item> items = SequenceBlock.with(item, SequenceBlock.items(blocks[at].reader()));
    count += items.size() - blocks[at].count();
    List<SequenceBlock> changed = new ArrayList<>(Arrays.asList(blocks));
    changed.remove(at);
    changed.addAll(at, cut(items));
    setBlocks(changed.toArray(NO_BLOCKS));
  }

  private void rewriteTail(List<Item> items) {
    count -= tailCount;
    emptyTail();
    items.forEach(item -> append(item.sequence(), item.progress()));
  }

  private List<SequenceBlock> cut(List<Item> items) {
    List<SequenceBlock> cut = new ArrayList<>();
    int first = 0;
    for (int i = 0; i < items.size(); i++) {
      if (endsBlock(items.get(i).sequence()) || i + 1 == items.size()) {
        cut.add(memory.shared(SequenceBlock.of(items.subList(first, i + 1))));
        first = i + 1;
      }
    }
    return cut;
  }

  private void forgetLowest() {
    if (blocks.length == 0) {
      closeTail();
    }
    count--;
    skipped++;
    if (skipped == blocks[0].count()) {
      dropFirstBlock();
    }
  }

  private void dropFirstBlock() {
    floorBelow = blocks[0].lastSequence();
    skipped = 0;
    setBlocks(Arrays.copyOfRange(blocks, 1, blocks.length));
  }

  /** Rewrites the first block without its forgotten sequences. */
  private void dropSkipped() {
    if (skipped > 0) {
      SequenceBlock[] changed = blocks.clone();
      changed[0] = memory.shared(blocks[0].withoutFirst(skipped));
      floorBelow = floor();
      skipped = 0;
      setBlocks(changed);
    }
  }

  private void setBlocks(SequenceBlock[] changed) {
    blocks = changed;
    blocksBytes = 0;
    for (SequenceBlock block : changed) {
      blocksBytes += SequenceBlock.OVERHEAD_BYTES + block.sizeBytes();
    }
  }

  /**
   * Returns the index of the block where the sequence is or would be. The number of blocks stands
   * for the tail.
   */
  private int blockOf(long sequence) {
    int at = 0;
    while (at < blocks.length && blocks[at].lastSequence() < sequence) {
      at++;
    }
    return at;
  }
}
