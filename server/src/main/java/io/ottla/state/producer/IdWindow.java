package io.ottla.state.producer;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.BinaryWriter;
import io.ottla.platform.codec.CorruptEntryException;
import io.ottla.state.metadata.TopicConfig;
import java.nio.ByteBuffer;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Recent ids on the heap, in append order and indexed by a hash table. It holds the receipts of
 * transactions, and at feature level 1 the event ids of a partition. Not thread-safe.
 *
 * <h2>Format in checkpoints and journal entries</h2>
 *
 * <pre>{@code
 * long evictedUpToMs | int count | count × id                                      big-endian
 * id   long idHash | long checksum | long timestampMs | long offset | long appendTimeMs
 *      the two highest bits of offset are the ordinal of the JobLoss
 * }</pre>
 *
 * <h2>Invariants</h2>
 *
 * Offsets are strictly increasing, and append times never decrease. Ids are stored in append-only
 * blocks, so a {@link Snapshot} can reference the blocks without copying them. {@link #markJobLoss}
 * replaces the blocks that it changes.
 */
public final class IdWindow {
  /**
   * An upper bound on the heap usage per id, including the amortized cost of block headers and the
   * hash table.
   */
  public static final int HEAP_BYTES_PER_ID = 50;

  /** How long ids are retained if memory allows: 24 hours. */
  public static final long MAX_AGE_MS = TopicConfig.MAX_HEAP_ID_WINDOW_MS;

  private static final int ID_BYTES = 5 * Long.BYTES;
  private static final int IDS_PER_BLOCK = 16;
  private static final int OFFSET_BITS = 62;

  private final List<byte[]> blocks = new ArrayList<>();

  /** A random multiplier that prevents hash flooding by client-chosen ids. */
  private final long hashMultiplier = ThreadLocalRandom.current().nextLong() | 1;

  /**
   * The index of the oldest retained id in the first block. The ids before it have been evicted.
   */
  private int firstIndex;

  private int size;
  private long evictedUpToMs;

  /**
   * A hash table with linear probing and a load factor of at most 3/4. A slot holds an id's index
   * plus 1, or 0 if it is empty.
   */
  private int[] table = new int[IDS_PER_BLOCK];

  /** How an event's job last left a queue without being handled. Ordinals are persisted. */
  public enum JobLoss {
    NONE,
    CANCELLED,
    /** A request has discarded the job, or its event was deleted. */
    DISCARDED_OR_EXPIRED,
    /** The event was given up because its only copy was damaged, whether or not it had a job. */
    EVENT_LOST;

    private static final List<JobLoss> BY_CODE = List.of(values());

    /** Returns the result of a further loss. That of an event changes nothing for a removed job. */
    public JobLoss followedBy(JobLoss later) {
      return later == EVENT_LOST && this != NONE ? this : later;
    }

    /** Returns an offset with this loss in its two highest bits. */
    public long packWith(long offset) {
      return offset | (long) BY_CODE.indexOf(this) << OFFSET_BITS;
    }

    /** Returns the loss in a result of {@link #packWith}. */
    public static JobLoss of(long packed) {
      return BY_CODE.get((int) (packed >>> OFFSET_BITS));
    }

    /** Returns the offset in a result of {@link #packWith}. */
    public static long offsetOf(long packed) {
      return packed & ((1L << OFFSET_BITS) - 1);
    }
  }

  /**
   * An event that was appended with an id; see {@link IdDedupToken.Fingerprint}.
   *
   * @param appendTimeMs the append time of the event's journal entry
   */
  public record IdEntry(
      long idHash,
      long checksum,
      long timestampMs,
      long offset,
      long appendTimeMs,
      JobLoss jobLoss) {
    public IdEntry withJobLoss(JobLoss loss) {
      return new IdEntry(idHash, checksum, timestampMs, offset, appendTimeMs, loss);
    }

    public IdEntry withAppendTime(long timeMs) {
      return new IdEntry(idHash, checksum, timestampMs, offset, timeMs, jobLoss);
    }

    private static IdEntry readAt(ByteBuffer in, int index) {
      int position = index * ID_BYTES;
      long offsetAndLoss = in.getLong(position + 24);
      return new IdEntry(
          in.getLong(position),
          in.getLong(position + 8),
          in.getLong(position + 16),
          JobLoss.offsetOf(offsetAndLoss),
          in.getLong(position + 32),
          JobLoss.of(offsetAndLoss));
    }

    private void writeTo(ByteBuffer out) {
      out.putLong(idHash)
          .putLong(checksum)
          .putLong(timestampMs)
          .putLong(jobLoss.packWith(offset))
          .putLong(appendTimeMs);
    }
  }

  /**
   * An immutable snapshot of a window, or a chunk of such a snapshot.
   *
   * @param evictedUpToMs the append time of the newest evicted id, or 0 if none was evicted
   */
  public record Snapshot(long evictedUpToMs, List<IdEntry> ids) {
    /** The maximum number of ids in a chunk. */
    public static final int IDS_PER_CHUNK = 4096;

    /** Hand-written, because it has an element for each event. It decodes a view, not a copy. */
    public static final BinaryCodec<Snapshot> CODEC =
        BinaryCodec.of(Snapshot.class, Snapshot::writeTo, Snapshot::readFrom);

    /**
     * Returns the ids with offsets below {@code endOffset}, in order, split into chunks that each
     * fit into a journal entry.
     */
    public List<Snapshot> chunksBelow(long endOffset) {
      int count = ids.size();
      while (count > 0 && ids.get(count - 1).offset() >= endOffset) {
        count--;
      }
      List<Snapshot> chunks = new ArrayList<>();
      for (int from = 0; from < count; from += IDS_PER_CHUNK) {
        chunks.add(
            new Snapshot(evictedUpToMs, ids.subList(from, Math.min(count, from + IDS_PER_CHUNK))));
      }
      return chunks;
    }

    private void writeTo(BinaryWriter out) {
      out.putLong(evictedUpToMs).putInt(ids.size());
      out.fill(ids.size() * ID_BYTES, target -> ids.forEach(id -> id.writeTo(target)));
    }

    private static Snapshot readFrom(ByteBuffer in) throws CorruptEntryException {
      long evictedUpToMs = in.getLong();
      int count = in.getInt();
      if (count < 0 || count > in.remaining() / ID_BYTES) {
        throw new CorruptEntryException("invalid event id count: count=" + count);
      }
      ByteBuffer ids = in.slice(in.position(), count * ID_BYTES);
      in.position(in.position() + ids.remaining());
      return new Snapshot(evictedUpToMs, listView(count, index -> IdEntry.readAt(ids, index)));
    }
  }

  /** Returns the number of ids. */
  public int size() {
    return size;
  }

  /** Returns the append time of the newest evicted id, or 0 if none was evicted. */
  public long evictedUpToMs() {
    return evictedUpToMs;
  }

  /** Records that ids appended at or before this time may have been evicted. */
  public void markEvictedUpTo(long appendTimeMs) {
    evictedUpToMs = Math.max(evictedUpToMs, appendTimeMs);
  }

  /** Returns an id by its index; 0 is the oldest. */
  public IdEntry get(int index) {
    return entryAt(blocks, firstIndex + Objects.checkIndex(index, size));
  }

  private static IdEntry entryAt(List<byte[]> blocks, int index) {
    return IdEntry.readAt(
        ByteBuffer.wrap(blocks.get(index / IDS_PER_BLOCK)), index % IDS_PER_BLOCK);
  }

  /** Returns the index of the first id at or after an offset, or the size if there is none. */
  public int indexFrom(long offset) {
    int low = 0;
    int high = size;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (get(middle).offset() < offset) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** Records what became of the jobs of the ids at the offsets {@code [first, end)}. */
  public void markJobLoss(long first, long end, JobLoss loss) {
    for (int index = indexFrom(first); index < size && get(index).offset() < end; index++) {
      JobLoss before = get(index).jobLoss();
      if (before.followedBy(loss) != before) {
        int position = firstIndex + index;
        byte[] block = blocks.get(position / IDS_PER_BLOCK).clone();
        get(index)
            .withJobLoss(loss)
            .writeTo(ByteBuffer.wrap(block).position(position % IDS_PER_BLOCK * ID_BYTES));
        blocks.set(position / IDS_PER_BLOCK, block);
      }
    }
  }

  /** Returns the newest entry with this id hash, or null if there is none. */
  public @Nullable IdEntry find(long idHash) {
    int slotValue = table[slotOf(idHash)];
    return slotValue == 0 ? null : get(slotValue - 1);
  }

  /** Returns the slot that holds this id, or the empty slot where it would be inserted. */
  private int slotOf(long idHash) {
    int slot = (int) Math.unsignedMultiplyHigh(idHash * hashMultiplier, table.length);
    while (table[slot] != 0 && get(table[slot] - 1).idHash() != idHash) {
      slot = slot + 1 == table.length ? 0 : slot + 1;
    }
    return slot;
  }

  /**
   * Appends an id. Ignored unless its offset is greater than that of the newest id. An append time
   * before that of the newest id, which a new leader's clock can cause, is raised to it.
   */
  public void add(IdEntry id) {
    IdEntry newest = size == 0 ? null : get(size - 1);
    if (newest == null) {
      append(id);
    } else if (id.offset() > newest.offset()) {
      append(id.withAppendTime(Math.max(id.appendTimeMs(), newest.appendTimeMs())));
    }
  }

  private void append(IdEntry id) {
    int indexInBlock = (firstIndex + size) % IDS_PER_BLOCK;
    if (indexInBlock == 0) {
      blocks.add(new byte[IDS_PER_BLOCK * ID_BYTES]);
    }
    id.writeTo(ByteBuffer.wrap(blocks.getLast()).position(indexInBlock * ID_BYTES));
    size++;
    table[slotOf(id.idHash())] = size;
    if (size > table.length / 4 * 3) {
      rebuildTable();
    }
  }

  /** Returns the number of ids that were appended at or after a time, in logarithmic time. */
  public int countSince(long appendTimeMs) {
    int low = 0;
    int high = size;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (get(middle).appendTimeMs() < appendTimeMs) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return size - low;
  }

  /** Evicts the ids that were appended before a time. */
  public void evictBefore(long appendTimeMs) {
    keepLast(countSince(appendTimeMs));
  }

  /**
   * Evicts all but the newest {@code count} ids. Any eviction rebuilds the hash table, in time
   * linear in the remaining ids.
   */
  public void keepLast(int count) {
    if (count < size) {
      markEvictedUpTo(get(size - count - 1).appendTimeMs());
      firstIndex += size - count;
      size = count;
      blocks.subList(0, firstIndex / IDS_PER_BLOCK).clear();
      firstIndex %= IDS_PER_BLOCK;
      rebuildTable();
    }
  }

  private void rebuildTable() {
    table = new int[Math.max(IDS_PER_BLOCK, 2 * size)];
    for (int index = 0; index < size; index++) {
      table[slotOf(get(index).idHash())] = index + 1;
    }
  }

  public Snapshot snapshot() {
    List<byte[]> sharedBlocks = List.copyOf(blocks);
    int first = firstIndex;
    return new Snapshot(
        evictedUpToMs, listView(size, index -> entryAt(sharedBlocks, first + index)));
  }

  private static List<IdEntry> listView(int count, IntFunction<IdEntry> element) {
    return new AbstractList<>() {
      @Override
      public IdEntry get(int index) {
        return element.apply(Objects.checkIndex(index, count));
      }

      @Override
      public int size() {
        return count;
      }
    };
  }
}
