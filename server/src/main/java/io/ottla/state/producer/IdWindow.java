package io.ottla.state.producer;

import java.nio.ByteBuffer;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The ids that one partition remembers, oldest first, with a hash table to find them. One owner at
 * a time.
 *
 * <h2>The bytes, in checkpoints, entries and backups</h2>
 *
 * <pre>{@code
 * long forgottenMs | int count | count × id                                        big-endian
 * id   long idHash | long checksum | long timestampMs | long offset | long appendTimeMs
 * }</pre>
 *
 * <h2>Always true</h2>
 *
 * Offsets grow from one id to the next. An id's bytes in a chunk never change, so a {@link
 * Snapshot} shares the chunks.
 */
public final class IdWindow {
  /** The heap memory of one id at most, with its part of a chunk's header and of the table. */
  public static final int HEAP_BYTES_PER_ID = 50;

  private static final int ID_BYTES = 5 * Long.BYTES;
  private static final int CHUNK_IDS = 16;

  private final List<byte[]> chunks = new ArrayList<>();

  /** A secret factor, so that nobody can choose ids that crowd one place of the table. */
  private final long factor = ThreadLocalRandom.current().nextLong() | 1;

  /** The number of forgotten ids at the start of the first chunk. */
  private int skipped;

  private int size;
  private long forgottenMs;

  /** A table with linear probing, at most 3/4 full. A slot has 0, or an id's index plus 1. */
  private int[] table = new int[CHUNK_IDS];

  /**
   * An event that was appended with an id; see {@link IdDedupToken.Fingerprint}.
   *
   * @param appendTimeMs the time of the event's entry
   */
  public record Remembered(
      long idHash, long checksum, long timestampMs, long offset, long appendTimeMs) {
    private static Remembered at(ByteBuffer in, int index) {
      int at = index * ID_BYTES;
      return new Remembered(
          in.getLong(at),
          in.getLong(at + 8),
          in.getLong(at + 16),
          in.getLong(at + 24),
          in.getLong(at + 32));
    }

    private void writeTo(ByteBuffer out) {
      out.putLong(idHash)
          .putLong(checksum)
          .putLong(timestampMs)
          .putLong(offset)
          .putLong(appendTimeMs);
    }
  }

  /**
   * A window at one moment, or a piece of it. Immutable.
   *
   * @param forgottenMs the append time of the newest id that was forgotten; 0 if there is none
   */
  public record Snapshot(long forgottenMs, List<Remembered> ids) {
    private static final int PIECE_IDS = 4096;

    /** Returns the ids below this offset in their order, in pieces that fit into an entry. */
    public List<Snapshot> piecesBelow(long endOffset) {
      int count = ids.size();
      while (count > 0 && ids.get(count - 1).offset() >= endOffset) {
        count--;
      }
      List<Snapshot> pieces = new ArrayList<>();
      for (int from = 0; from < count; from += PIECE_IDS) {
        pieces.add(new Snapshot(forgottenMs, ids.subList(from, Math.min(count, from + PIECE_IDS))));
      }
      return pieces;
    }

    public int sizeBytes() {
      return Long.BYTES + Integer.BYTES + ids.size() * ID_BYTES;
    }

    public byte[] toBytes() {
      ByteBuffer out = ByteBuffer.allocate(sizeBytes());
      out.putLong(forgottenMs).putInt(ids.size());
      ids.forEach(id -> id.writeTo(out));
      return out.array();
    }

    /** Reads a snapshot that keeps pointing into the bytes, and moves the buffer behind it. */
    public static Snapshot readFrom(ByteBuffer in) throws CorruptEntryException {
      if (in.remaining() < Long.BYTES + Integer.BYTES) {
        throw new CorruptEntryException("ids are cut short: bytes=" + in.remaining());
      }
      long forgottenMs = in.getLong();
      int count = in.getInt();
      if (count < 0 || count > in.remaining() / ID_BYTES) {
        throw new CorruptEntryException("ids with an impossible count: count=" + count);
      }
      ByteBuffer ids = in.slice(in.position(), count * ID_BYTES);
      in.position(in.position() + ids.remaining());
      return new Snapshot(forgottenMs, view(count, index -> Remembered.at(ids, index)));
    }
  }

  /** Returns the number of ids. */
  public int size() {
    return size;
  }

  /** Returns the append time of the newest id that was forgotten; 0 if there is none. */
  public long forgottenMs() {
    return forgottenMs;
  }

  /** Notes that ids up to this append time may be missing. */
  public void forgotUpTo(long appendTimeMs) {
    forgottenMs = Math.max(forgottenMs, appendTimeMs);
  }

  /** Returns an id by its index; 0 is the oldest. */
  public Remembered get(int index) {
    return in(chunks, skipped + Objects.checkIndex(index, size));
  }

  private static Remembered in(List<byte[]> chunks, int place) {
    return Remembered.at(ByteBuffer.wrap(chunks.get(place / CHUNK_IDS)), place % CHUNK_IDS);
  }

  /** Returns the event with this id, or null. */
  public @Nullable Remembered find(long idHash) {
    int found = table[slotOf(idHash)];
    return found == 0 ? null : get(found - 1);
  }

  /** Returns the slot that has this id, or the free one that would get it. */
  private int slotOf(long idHash) {
    int slot = (int) Math.unsignedMultiplyHigh(idHash * factor, table.length);
    while (table[slot] != 0 && get(table[slot] - 1).idHash() != idHash) {
      slot = slot + 1 == table.length ? 0 : slot + 1;
    }
    return slot;
  }

  /** Adds an id, unless the window has reached its offset already. */
  public void add(Remembered id) {
    if (size > 0 && id.offset() <= get(size - 1).offset()) {
      return;
    }
    int inChunk = (skipped + size) % CHUNK_IDS;
    if (inChunk == 0) {
      chunks.add(new byte[CHUNK_IDS * ID_BYTES]);
    }
    id.writeTo(ByteBuffer.wrap(chunks.getLast()).position(inChunk * ID_BYTES));
    size++;
    table[slotOf(id.idHash())] = size;
    if (size > table.length / 4 * 3) {
      rebuildTable();
    }
  }

  /** Forgets the oldest ids, as far as they were appended before this time. */
  public void forgetBefore(long appendTimeMs) {
    int old = 0;
    while (old < size && get(old).appendTimeMs() < appendTimeMs) {
      old++;
    }
    keepLast(size - old);
  }

  /** Forgets all but the newest ids. If any is forgotten, this takes time for each that stays. */
  public void keepLast(int count) {
    if (count < size) {
      forgotUpTo(get(size - count - 1).appendTimeMs());
      skipped += size - count;
      size = count;
      chunks.subList(0, skipped / CHUNK_IDS).clear();
      skipped %= CHUNK_IDS;
      rebuildTable();
    }
  }

  private void rebuildTable() {
    table = new int[Math.max(CHUNK_IDS, 2 * size)];
    for (int index = 0; index < size; index++) {
      table[slotOf(get(index).idHash())] = index + 1;
    }
  }

  public Snapshot snapshot() {
    List<byte[]> shared = List.copyOf(chunks);
    int first = skipped;
    return new Snapshot(forgottenMs, view(size, index -> in(shared, first + index)));
  }

  private static List<Remembered> view(int count, IntFunction<Remembered> element) {
    return new AbstractList<>() {
      @Override
      public Remembered get(int index) {
        return element.apply(Objects.checkIndex(index, count));
      }

      @Override
      public int size() {
        return count;
      }
    };
  }
}
