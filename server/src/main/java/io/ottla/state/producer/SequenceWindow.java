package io.ottla.state.producer;

import com.github.benmanes.caffeine.cache.Interner;
import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.BinaryWriter;
import io.ottla.platform.codec.CorruptEntryException;
import io.ottla.platform.codec.StandardCodecs;
import io.ottla.platform.memory.HeapLimit;
import io.ottla.security.authorization.Owner;
import io.ottla.state.producer.SequenceBlock.Item;
import io.ottla.state.producer.SequenceCodec.DeltaBase;
import io.ottla.state.producer.SequenceCodec.SequenceReader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A sliding window over the latest sequence numbers of one HTTP producer in one partition, with the
 * progress of each. The <em>floor</em> is the highest sequence number that has been evicted.
 *
 * <h2>Memory layout</h2>
 *
 * <pre>{@code
 * | closed block | … | closed block | open tail |
 *   ^ may start with evicted sequences        ^ lastSequence
 * }</pre>
 *
 * Block boundaries depend on the sequence numbers, not on when they arrive, so replicas build equal
 * blocks and can intern them. About one sequence number in 64 is a boundary, and its block is
 * closed when a higher one arrives. Closed blocks are copy-on-write. The tail is appended to in
 * place. Its last item is also updated in place, unless a snapshot references it.
 *
 * <h2>Invariants</h2>
 *
 * The window holds at most {@link #MAX_SEQUENCES} sequence numbers, strictly increasing and all
 * above the floor. A sequence number above the floor has been appended to the partition if and only
 * if it is in the window. The contents depend only on the calls made, not on block boundaries.
 *
 * <h2>Threads</h2>
 *
 * Confined to the group's apply thread, except that any thread may call {@link #lastUsedMs} and
 * {@link #size}. A {@link Snapshot} is immutable.
 */
public final class SequenceWindow {
  /** The maximum number of sequences in a window. */
  static final int MAX_SEQUENCES = 1024;

  /** The number of latest sequences that are never evicted to free memory. */
  public static final int MIN_SEQUENCES = 16;

  /** The heap that is reserved for a window of up to {@link #MIN_SEQUENCES} sequences. */
  public static final int MIN_BYTES = 512;

  /** The initial floor, before anything has been evicted. */
  static final long NO_SEQUENCE = -1;

  /** The heap usage of an empty window, including its map entry. */
  static final int OVERHEAD_BYTES = 216;

  /** The assumed size of an item in the first block, about twice the typical size. */
  private static final int ITEM_BYTES = 32;

  private static final long HASH_MULTIPLIER = 0x9e3779b97f4a7c15L; // 2^64 / golden ratio, odd
  private static final int BOUNDARY_HASH_SHIFT = 58;
  private static final SequenceBlock[] NO_BLOCKS = {};
  private static final byte[] NO_BYTES = {};

  /** Lets the replicas in this process share their closed blocks. */
  private static final Interner<SequenceBlock> BLOCKS = Interner.newWeakInterner();

  private final String ownerId;
  private SequenceBlock[] blocks = NO_BLOCKS;
  private int blocksBytes;

  /**
   * The encoded items of the open tail. The last item is overwritten as a streaming request
   * progresses; the array is copied first if a snapshot references that item.
   */
  private byte[] tail = NO_BYTES;

  private int tailBytes;
  private int tailCount;

  /**
   * The length of the tail prefix that a snapshot may reference, and that must not be overwritten.
   */
  private int sharedTailBytes;

  /** The number of sequences in the window. */
  private int count;

  /**
   * The number of evicted sequences still stored at the start of the first block; always less than
   * the block's count. The tail never contains evicted sequences.
   */
  private int evictedPrefix;

  /** The floor, not counting the {@link #evictedPrefix}. */
  private long baseFloor = NO_SEQUENCE;

  /** The highest sequence number ever added, which equals the floor if the window is empty. */
  private long lastSequence = NO_SEQUENCE;

  /**
   * The byte position of the tail's last item, if any. That item is encoded relative to {@link
   * #lastDeltaBase}.
   */
  private int lastPositionBytes;

  private DeltaBase lastDeltaBase = DeltaBase.INITIAL;

  /** Together with the next two fields, part of the delta base for the next item. */
  private long nextOffset;

  private long timestampMs;
  private int partitionCount;
  private volatile long lastUsedMs;

  /** A copy of {@link #count} for other threads. */
  private volatile int publishedCount;

  /**
   * A snapshot of a window. Effectively immutable, because the first {@code tailBytes} of {@code
   * tail} are never overwritten.
   */
  @SuppressWarnings("ArrayRecordComponent") // equals() is never used
  public record Snapshot(
      String ownerId,
      SequenceBlock[] blocks,
      int evictedPrefix,
      byte[] tail,
      int tailBytes,
      int tailCount,
      long floor,
      long lastUsedMs) {
    /** Hand-written, because the blocks are packed. */
    public static final BinaryCodec<Snapshot> CODEC =
        BinaryCodec.of(Snapshot.class, Snapshot::writeTo, Snapshot::readFrom);

    /**
     * Writes the snapshot in this format:
     *
     * <pre>{@code
     * UTF owner | long lastUsedMs | long floor | short blocks | blocks × block | block tail
     * block   short count | int sizeBytes | bytes                                big-endian
     * }</pre>
     */
    private void writeTo(BinaryWriter out) {
      out.putString(ownerId);
      out.putLong(lastUsedMs);
      out.putLong(floor);
      out.putShort(blocks.length);
      for (int i = 0; i < blocks.length; i++) {
        SequenceBlock block = i == 0 ? blocks[0].withoutFirst(evictedPrefix) : blocks[i];
        out.putShort(block.count()).putBytes(ByteBuffer.wrap(block.bytes()));
      }
      out.putShort(tailCount).putBytes(ByteBuffer.wrap(tail, 0, tailBytes));
    }

    private static Snapshot readFrom(ByteBuffer in) throws CorruptEntryException {
      String ownerId = StandardCodecs.readString(in).intern();
      long lastUsedMs = in.getLong();
      long floor = in.getLong();
      SequenceBlock[] blocks = new SequenceBlock[Short.toUnsignedInt(in.getShort())];
      HeapLimit.charge((long) blocks.length * HeapLimit.LIST_ELEMENT_BYTES);
      long previousSequence = floor;
      int count = 0;
      for (int i = 0; i < blocks.length; i++) {
        blocks[i] = SequenceBlock.readFrom(in, previousSequence);
        count += blocks[i].count();
        if (blocks[i].count() == 0) {
          throw new CorruptEntryException("sequence window has an empty block: block=" + i);
        }
        previousSequence = blocks[i].lastSequence();
      }
      SequenceBlock tail = SequenceBlock.readFrom(in, previousSequence);
      count += tail.count();
      if (count > MAX_SEQUENCES) {
        throw new CorruptEntryException("sequence window is too large: count=" + count);
      }
      return new Snapshot(
          ownerId, blocks, 0, tail.bytes(), tail.sizeBytes(), tail.count(), floor, lastUsedMs);
    }
  }

  /** Creates an empty window. */
  public SequenceWindow(Owner owner) {
    this.ownerId = owner.id();
  }

  /** Creates a window from a snapshot. */
  public SequenceWindow(Snapshot snapshot) {
    this.ownerId = snapshot.ownerId;
    SequenceBlock[] interned = snapshot.blocks.clone();
    count = snapshot.tailCount - snapshot.evictedPrefix;
    baseFloor = snapshot.floor;
    lastSequence = snapshot.floor;
    for (int i = 0; i < interned.length; i++) {
      interned[i] = BLOCKS.intern(interned[i]);
      count += interned[i].count();
      lastSequence = interned[i].lastSequence();
    }
    setBlocks(interned);
    evictedPrefix = snapshot.evictedPrefix;
    tail = Arrays.copyOf(snapshot.tail, snapshot.tailBytes);
    tailBytes = snapshot.tailBytes;
    tailCount = snapshot.tailCount;
    SequenceReader reader = new SequenceReader(tail, tailBytes);
    DeltaBase base = DeltaBase.INITIAL;
    for (int i = 0; i < tailCount; i++) {
      int positionBytes = reader.positionBytes();
      reader.next();
      setLastItem(positionBytes, base, reader.sequence(), reader.progress());
      base = DeltaBase.of(reader.sequence(), reader.progress());
    }
    lastUsedMs = snapshot.lastUsedMs;
    publishedCount = count;
  }

  /** Returns the id of the owner to which the window is attributed. */
  public String ownerId() {
    return ownerId;
  }

  /** Returns the number of sequences in the window. */
  public int size() {
    return publishedCount;
  }

  /** Returns the append time of the last entry that contained a batch from this producer. */
  public long lastUsedMs() {
    return lastUsedMs;
  }

  /** Records that the producer was active at the given time. */
  public void touch(long nowMs) {
    lastUsedMs = Math.max(lastUsedMs, nowMs);
  }

  /**
   * Returns the estimated heap usage, ignoring the savings from interning. It is the same on all
   * replicas. The first block is therefore estimated by its item count: whether it still stores
   * evicted sequences depends on when the replica was restored.
   */
  public long sizeBytes() {
    long bytes = (long) OVERHEAD_BYTES + tailBytes + blocksBytes;
    if (blocks.length > 0) {
      bytes += (long) ITEM_BYTES * (blocks[0].count() - evictedPrefix) - blocks[0].sizeBytes();
    }
    return bytes;
  }

  /** Returns the usage that counts against the limit, including the reserved space. */
  public long chargedBytes() {
    return count <= MIN_SEQUENCES ? MIN_BYTES : Math.max(MIN_BYTES, sizeBytes());
  }

  /**
   * Returns whether the sequence number is at or below the floor, so that its outcome can no longer
   * be determined.
   */
  public boolean isEvicted(long sequence) {
    return sequence <= lastSequence && sequence <= floor();
  }

  private long floor() {
    if (evictedPrefix == 0) {
      return baseFloor;
    }
    SequenceReader reader = blocks[0].reader();
    for (int i = 0; i < evictedPrefix; i++) {
      reader.next();
    }
    return reader.sequence();
  }

  /** Returns the progress of a sequence, or null if it was never appended or has been evicted. */
  public @Nullable SequenceProgress find(long sequence) {
    if (sequence > lastSequence || isEvicted(sequence)) {
      return null;
    }
    SequenceReader reader = readerOf(blockIndexOf(sequence));
    while (reader.next() && reader.sequence() <= sequence) {
      if (reader.sequence() == sequence) {
        return reader.progress();
      }
    }
    return null;
  }

  /**
   * Sets the progress of a sequence, and evicts the lowest sequence if the window overflows.
   *
   * @throws IllegalStateException if the sequence has already been evicted
   */
  public void put(long sequence, SequenceProgress progress) {
    if (isEvicted(sequence)) {
      throw new IllegalStateException(
          "sequence has been evicted: sequence=" + sequence + " floor=" + floor());
    }
    if (sequence > lastSequence) {
      append(sequence, progress);
    } else {
      upsert(new Item(sequence, progress));
    }
    if (count > MAX_SEQUENCES) {
      evictLowest();
    }
    publishedCount = count;
  }

  /**
   * Returns the number of sequences that are higher than all which may have events at the offsets
   * {@code [first, end)}.
   */
  public int countAboveSequencesAt(long first, long end) {
    int countAbove = 0;
    for (int index = 0; index <= blocks.length; index++) {
      SequenceReader reader = readerOf(index);
      while (reader.next()) {
        SequenceProgress progress = reader.progress();
        boolean overlaps = progress.firstOffset() < end && first <= progress.lastOffset();
        countAbove = overlaps ? 0 : countAbove + 1;
      }
    }
    return Math.min(countAbove, count);
  }

  /** Returns a reader of a block, or of the tail if the index is the number of blocks. */
  private SequenceReader readerOf(int index) {
    return index < blocks.length ? blocks[index].reader() : new SequenceReader(tail, tailBytes);
  }

  /** Evicts all but the highest {@code keepCount} sequences. */
  public void keepLast(int keepCount) {
    if (count <= keepCount) {
      return;
    }
    while (blocks.length > 0 && count - (blocks[0].count() - evictedPrefix) >= keepCount) {
      count -= blocks[0].count() - evictedPrefix;
      dropFirstBlock();
    }
    if (blocks.length > 0) {
      evictedPrefix += count - keepCount;
      count = keepCount;
      dropEvictedPrefix();
    } else {
      List<Item> items = SequenceBlock.readItems(new SequenceReader(tail, tailBytes));
      int evictCount = count - keepCount;
      baseFloor = evictCount == 0 ? baseFloor : items.get(evictCount - 1).sequence();
      rewriteTail(items.subList(evictCount, items.size()));
      tail = Arrays.copyOf(tail, tailBytes);
    }
    publishedCount = count;
  }

  /** Returns a snapshot of the window. */
  public Snapshot snapshot() {
    sharedTailBytes = tailBytes;
    return new Snapshot(
        ownerId, blocks, evictedPrefix, tail, tailBytes, tailCount, floor(), lastUsedMs);
  }

  private void append(long sequence, SequenceProgress progress) {
    if (tailCount > 0 && endsBlock(lastSequence)) {
      closeTail();
    }
    DeltaBase base =
        tailCount == 0
            ? DeltaBase.INITIAL
            : new DeltaBase(lastSequence, nextOffset, timestampMs, partitionCount);
    tailCount++;
    count++;
    writeLast(tailBytes, base, sequence, progress);
  }

  /**
   * Writes the tail's last item at a position, discarding anything after it. Copies the array if it
   * is too small or a snapshot references that position.
   */
  private void writeLast(
      int positionBytes, DeltaBase base, long sequence, SequenceProgress progress) {
    ByteBuffer encoded = ByteBuffer.allocate(SequenceCodec.MAX_ITEM_BYTES);
    SequenceCodec.write(base, sequence, progress, encoded);
    int endBytes = positionBytes + encoded.position();
    if (endBytes > tail.length || positionBytes < sharedTailBytes) {
      tail = Arrays.copyOf(tail, Math.max(endBytes, positionBytes + positionBytes / 4));
      sharedTailBytes = 0;
    }
    encoded.flip().get(tail, positionBytes, endBytes - positionBytes);
    tailBytes = endBytes;
    setLastItem(positionBytes, base, sequence, progress);
  }

  private void setLastItem(
      int positionBytes, DeltaBase base, long sequence, SequenceProgress progress) {
    lastPositionBytes = positionBytes;
    lastDeltaBase = base;
    lastSequence = sequence;
    nextOffset = progress.lastOffset() + 1;
    timestampMs = progress.timestampMs();
    partitionCount = progress.partitionCount();
  }

  /**
   * Returns whether the sequence number is a block boundary, which holds for about one in 64. A
   * client can choose numbers that are never boundaries, so this does not bound the block size.
   */
  private static boolean endsBlock(long sequence) {
    return (sequence * HASH_MULTIPLIER) >>> BOUNDARY_HASH_SHIFT == 0;
  }

  private void closeTail() {
    SequenceBlock[] newBlocks = Arrays.copyOf(blocks, blocks.length + 1);
    newBlocks[blocks.length] =
        BLOCKS.intern(new SequenceBlock(Arrays.copyOf(tail, tailBytes), tailCount, lastSequence));
    setBlocks(newBlocks);
    clearTail();
  }

  private void clearTail() {
    tail = NO_BYTES;
    tailBytes = 0;
    tailCount = 0;
    sharedTailBytes = 0;
  }

  /**
   * Inserts or updates an item at or below {@link #lastSequence}, by rewriting its block or the
   * tail.
   */
  private void upsert(Item item) {
    int index = blockIndexOf(item.sequence());
    if (index == 0 && evictedPrefix > 0) {
      dropEvictedPrefix();
    }
    if (index == blocks.length && item.sequence() == lastSequence && tailCount > 0) {
      writeLast(lastPositionBytes, lastDeltaBase, item.sequence(), item.progress());
      return;
    }
    if (index == blocks.length) {
      rewriteTail(
          SequenceBlock.upsert(item, SequenceBlock.readItems(new SequenceReader(tail, tailBytes))));
      return;
    }
    List<Item> items = SequenceBlock.upsert(item, SequenceBlock.readItems(blocks[index].reader()));
    count += items.size() - blocks[index].count();
    List<SequenceBlock> newBlocks = new ArrayList<>(Arrays.asList(blocks));
    newBlocks.remove(index);
    newBlocks.addAll(index, splitIntoBlocks(items));
    setBlocks(newBlocks.toArray(NO_BLOCKS));
  }

  private void rewriteTail(List<Item> items) {
    count -= tailCount;
    clearTail();
    items.forEach(item -> append(item.sequence(), item.progress()));
  }

  private List<SequenceBlock> splitIntoBlocks(List<Item> items) {
    List<SequenceBlock> result = new ArrayList<>();
    int first = 0;
    for (int i = 0; i < items.size(); i++) {
      if (endsBlock(items.get(i).sequence()) || i + 1 == items.size()) {
        result.add(BLOCKS.intern(SequenceBlock.of(items.subList(first, i + 1))));
        first = i + 1;
      }
    }
    return result;
  }

  private void evictLowest() {
    if (blocks.length == 0) {
      closeTail();
    }
    count--;
    evictedPrefix++;
    if (evictedPrefix == blocks[0].count()) {
      dropFirstBlock();
    }
  }

  private void dropFirstBlock() {
    baseFloor = blocks[0].lastSequence();
    evictedPrefix = 0;
    setBlocks(Arrays.copyOfRange(blocks, 1, blocks.length));
  }

  /** Rewrites the first block without its evicted sequences. */
  private void dropEvictedPrefix() {
    if (evictedPrefix > 0) {
      SequenceBlock[] newBlocks = blocks.clone();
      newBlocks[0] = BLOCKS.intern(blocks[0].withoutFirst(evictedPrefix));
      baseFloor = floor();
      evictedPrefix = 0;
      setBlocks(newBlocks);
    }
  }

  private void setBlocks(SequenceBlock[] newBlocks) {
    blocks = newBlocks;
    blocksBytes = 0;
    for (SequenceBlock block : newBlocks) {
      blocksBytes += SequenceBlock.OVERHEAD_BYTES + block.sizeBytes();
    }
  }

  /**
   * Returns the index of the block in which the sequence belongs, or {@code blocks.length} for the
   * tail.
   */
  private int blockIndexOf(long sequence) {
    int index = 0;
    while (index < blocks.length && blocks[index].lastSequence() < sequence) {
      index++;
    }
    return index;
  }
}
