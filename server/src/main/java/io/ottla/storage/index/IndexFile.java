package io.ottla.storage.index;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import java.util.UUID;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;

/**
 * An open index file: the sorted entries of the offsets {@code [baseOffset, nextOffset)} of a log.
 * An entry has a hash in its upper bits, and an offset relative to the base in the lower ones. The
 * key index has {@link IndexEntries}. The index of an id log, in which most lookups find nothing,
 * has {@linkplain #filteredEntry longer hashes} and a filter.
 *
 * <h2>On disk</h2>
 *
 * <pre>{@code
 * header | block | block | ... | BloomFilter, in version 2
 *
 * header    0  int   version
 *           4  long  baseOffset
 *          12  long  nextOffset
 *          20  int   entryCount
 *          24  long  logBytes
 *          32  16    the secret of the hash function
 *          48  16    logId           }
 *          64  long  endOffset       }
 *          72  int   leaderEpoch     }  see LogVersion
 *          76  long  erasureCount    }
 *          84  long  timeMs          }
 *          92  int   crc32c of the preceding bytes
 * block        up to 127 entries of 8 bytes; only the last block has fewer
 *              int   crc32c of the entries, plus the header's checksum and the block's number
 * }</pre>
 *
 * <h2>Threads</h2>
 *
 * A file never changes once it has its name. An instance has one user at a time.
 *
 * <h2>Failure</h2>
 *
 * Files are not fsynced. Every byte is verified before it is used, so a damaged or truncated file
 * causes a {@link CorruptFileException}, and never a missed offset.
 */
public final class IndexFile implements AutoCloseable {
  /** The maximum number of offsets that a file with a filter covers. */
  public static final long MAX_FILTERED_OFFSETS = 1 << 24;

  private static final long FILTERED_HASH_MASK = -MAX_FILTERED_OFFSETS;
  private static final int VERSION = 1;
  private static final int FILTERED_VERSION = 2;
  private static final int HEADER_BYTES = 96;
  private static final int BLOCK_ENTRIES = 127;
  private static final int BLOCK_BYTES = BLOCK_ENTRIES * Long.BYTES + Integer.BYTES;
  private static final int BLOCKS_PER_WRITE = 64;

  private final Source source;
  private final Header header;
  private final int headerChecksum;
  private final BloomFilter filter;
  private final ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES);
  private int loadedBlock = -1;

  /**
   * The state of a log just before it was read for a file. Immutable.
   *
   * <p>Two logs that have the same leader epoch at an offset have the same records up to it, apart
   * from removed ones. A file is therefore valid for as long as the log has {@code leaderEpoch}
   * before {@code endOffset}.
   *
   * @param logId identifies the partition, the indexed field and the history of the cluster
   * @param endOffset the last stable offset, which the file does not exceed
   * @param erasureCount how often keys had been erased from the log
   * @param timeMs the guarded time
   */
  public record LogVersion(
      UUID logId, long endOffset, int leaderEpoch, long erasureCount, long timeMs) {}

  /**
   * Describes a file. Immutable.
   *
   * @param logBytes the size of the batches that were read for it
   */
  public record Header(
      long baseOffset,
      long nextOffset,
      int entryCount,
      long logBytes,
      SipHash function,
      LogVersion version,
      boolean hasFilter) {
    /** Returns the size of the file. */
    public long sizeBytes() {
      return hasFilter ? filter(0).endBytes() : endOfEntries();
    }

    private BloomFilter filter(int salt) {
      return BloomFilter.after(endOfEntries(), entryCount, salt);
    }

    private long endOfEntries() {
      return HEADER_BYTES
          + (long) entryCount * Long.BYTES
          + (long) Math.ceilDiv(entryCount, BLOCK_ENTRIES) * Integer.BYTES;
    }
  }

  /** Thrown if a file is truncated, fails a checksum or has another version. */
  public static final class CorruptFileException extends IOException {
    private static final long serialVersionUID = 1;

    CorruptFileException(String message) {
      super(message);
    }
  }

  /** Supplies entries in ascending order. */
  @FunctionalInterface
  interface SortedEntries {
    /** Returns the next entry, or {@link Long#MAX_VALUE} after the last. */
    long next() throws IOException;
  }

  /** The bytes of a file. */
  private sealed interface Source extends Closeable {
    /** See {@link DiskFile#read}. */
    int read(ByteBuffer target, long positionBytes) throws IOException;
  }

  private record Opened(DiskFile file) implements Source {
    @Override
    public int read(ByteBuffer target, long positionBytes) throws IOException {
      return file.read(target, positionBytes);
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }

  private record Mapped(Arena arena, MemorySegment bytes) implements Source {
    @Override
    public int read(ByteBuffer target, long positionBytes) {
      int count = Math.clamp(bytes.byteSize() - positionBytes, 0, target.remaining());
      MemorySegment.copy(bytes, positionBytes, MemorySegment.ofBuffer(target), 0, count);
      return count;
    }

    @Override
    public void close() {
      arena.close();
    }
  }

  private IndexFile(Source source, Header header, int headerChecksum) {
    this.source = source;
    this.header = header;
    this.headerChecksum = headerChecksum;
    this.filter = header.filter(headerChecksum);
  }

  /** Opens a file and verifies its header. The caller must close it. */
  static IndexFile open(Disk disk, Path path) throws IOException {
    return open(new Opened(disk.open(path, Disk.OpenMode.READ)));
  }

  /** Like {@link #open}, but maps the file into memory, and keeps no file descriptor. */
  @SuppressWarnings("MustBeClosedChecker") // The result owns the arena.
  static IndexFile map(Disk disk, Path path) throws IOException {
    try (DiskFile file = disk.open(path, Disk.OpenMode.READ)) {
      Arena arena = Arena.ofShared();
      MemorySegment bytes = file.map(arena);
      IndexFile mapped = open(new Mapped(arena, bytes));
      if (bytes.byteSize() != mapped.header.sizeBytes()) {
        mapped.close();
        throw new CorruptFileException("wrong size");
      }
      return mapped;
    }
  }

  private static IndexFile open(Source source) throws IOException {
    try {
      ByteBuffer bytes = ByteBuffer.allocate(HEADER_BYTES);
      int checksum = readVerified(source, bytes, 0, 0);
      int version = bytes.getInt();
      if (version != VERSION && version != FILTERED_VERSION) {
        throw new CorruptFileException("unknown version");
      }
      return new IndexFile(source, decode(bytes, version == FILTERED_VERSION), checksum);
    } catch (IOException | RuntimeException e) {
      source.close();
      throw e;
    }
  }

  /** Returns the entry of a file with a filter, which keeps the upper 40 bits of a hash. */
  public static long filteredEntry(long hash, long relativeOffset) {
    return (hash & FILTERED_HASH_MASK) | Objects.checkIndex(relativeOffset, MAX_FILTERED_OFFSETS);
  }

  private static Header decode(ByteBuffer in, boolean hasFilter) {
    return new Header(
        in.getLong(),
        in.getLong(),
        in.getInt(),
        in.getLong(),
        new SipHash(in.getLong(), in.getLong()),
        new LogVersion(
            new UUID(in.getLong(), in.getLong()),
            in.getLong(),
            in.getInt(),
            in.getLong(),
            in.getLong()),
        hasFilter);
  }

  private static void encode(Header header, ByteBuffer out) {
    LogVersion version = header.version();
    out.putInt(header.hasFilter() ? FILTERED_VERSION : VERSION);
    out.putLong(header.baseOffset()).putLong(header.nextOffset());
    out.putInt(header.entryCount()).putLong(header.logBytes());
    out.putLong(header.function().secret0()).putLong(header.function().secret1());
    out.putLong(version.logId().getMostSignificantBits());
    out.putLong(version.logId().getLeastSignificantBits());
    out.putLong(version.endOffset()).putInt(version.leaderEpoch());
    out.putLong(version.erasureCount()).putLong(version.timeMs());
  }

  /** Creates a file, which must not exist, from the first {@code entryCount} sorted entries. */
  static void write(Disk disk, Path path, Header header, SortedEntries entries) throws IOException {
    ByteBuffer out = ByteBuffer.allocate(BLOCKS_PER_WRITE * BLOCK_BYTES);
    encode(header, out);
    int headerChecksum = checksum(out, 0, out.position());
    out.putInt(headerChecksum);
    try (DiskFile file = disk.open(path, Disk.OpenMode.CREATE)) {
      BloomFilter.Writer filter = header.filter(headerChecksum).new Writer(file);
      long positionBytes = 0;
      for (int first = 0; first < header.entryCount(); first += BLOCK_ENTRIES) {
        if (out.remaining() < BLOCK_BYTES) {
          file.write(out.flip(), positionBytes);
          positionBytes += out.limit();
          out.clear();
        }
        int blockStart = out.position();
        for (int i = first; i < Math.min(first + BLOCK_ENTRIES, header.entryCount()); i++) {
          long entry = entries.next();
          out.putLong(entry);
          if (header.hasFilter()) {
            filter.add(entry & FILTERED_HASH_MASK);
          }
        }
        out.putInt(
            checksum(out, blockStart, out.position()) + headerChecksum + first / BLOCK_ENTRIES);
      }
      file.write(out.flip(), positionBytes);
      if (header.hasFilter()) {
        filter.finish();
      }
    }
  }

  Header header() {
    return header;
  }

  /**
   * Reports the first or the last {@code limit} offsets of a hash in {@code [fromOffset,
   * toOffset)}, which must be within the file's range.
   */
  void find(
      int hash, long fromOffset, long toOffset, boolean newestFirst, int limit, LongConsumer found)
      throws IOException {
    long low = IndexEntries.entry(hash, fromOffset - header.baseOffset());
    long high = IndexEntries.entry(hash, toOffset - header.baseOffset());
    int index = newestFirst ? lowerBound(high) - 1 : lowerBound(low);
    for (int count = 0; count < limit && index >= 0 && index < header.entryCount(); count++) {
      long entry = entryAt(index);
      if (entry < low || entry >= high) {
        return;
      }
      found.accept(header.baseOffset() + IndexEntries.relativeOffset(entry));
      index += newestFirst ? -1 : 1;
    }
  }

  /** Reports the offsets that may have any of some hashes. The file must be mapped and filtered. */
  public void findFiltered(long[] hashes, LongConsumer found) throws IOException {
    MemorySegment bytes = ((Mapped) source).bytes();
    long[] shortened = new long[hashes.length];
    Arrays.setAll(shortened, i -> hashes[i] & FILTERED_HASH_MASK);
    try {
      for (long hash : filter.select(bytes, shortened)) {
        int index = lowerBound(hash);
        while (index < header.entryCount() && (entryAt(index) & FILTERED_HASH_MASK) == hash) {
          found.accept(header.baseOffset() + entryAt(index++) - hash);
        }
      }
    } catch (InternalError e) {
      throw new CorruptFileException("unreadable: " + e.getMessage());
    }
  }

  /** Returns the index of the first entry that is at least the given one. */
  private int lowerBound(long entry) throws IOException {
    int low = 0;
    int high = header.entryCount();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (entryAt(middle) < entry) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  long entryAt(int index) throws IOException {
    int number = index / BLOCK_ENTRIES;
    if (number != loadedBlock) {
      int entries = Math.min(BLOCK_ENTRIES, header.entryCount() - number * BLOCK_ENTRIES);
      loadedBlock = -1;
      block.clear().limit(entries * Long.BYTES + Integer.BYTES);
      readVerified(
          source, block, HEADER_BYTES + (long) number * BLOCK_BYTES, headerChecksum + number);
      loadedBlock = number;
    }
    return block.getLong(index % BLOCK_ENTRIES * Long.BYTES);
  }

  /** Fills and rewinds a buffer, and returns the checksum with which it ends. */
  private static int readVerified(Source source, ByteBuffer target, long positionBytes, int salt)
      throws IOException {
    int contentBytes = target.limit() - Integer.BYTES;
    if (source.read(target, positionBytes) < target.limit()
        || target.getInt(contentBytes) != checksum(target, 0, contentBytes) + salt) {
      throw new CorruptFileException("truncated or wrong checksum at position " + positionBytes);
    }
    return target.rewind().getInt(contentBytes);
  }

  private static int checksum(ByteBuffer buffer, int from, int to) {
    var crc = new CRC32C();
    crc.update(buffer.array(), buffer.arrayOffset() + from, to - from);
    return (int) crc.getValue();
  }

  @Override
  public void close() throws IOException {
    source.close();
  }
}
