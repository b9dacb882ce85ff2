package io.ottla.storage.log;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.storage.log.LogCheckpoint.AbortIndexSummary;
import io.ottla.storage.log.LogRepair.ScrubResult;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.segment.BatchPosition;
import io.ottla.storage.segment.CorruptRange;
import io.ottla.storage.segment.OpenFileCache;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An append-only file of the transactions that aborted while one segment was active. It corresponds
 * to Kafka's transaction index, but cannot be rebuilt from the log, which has no transaction
 * markers. It is therefore checksummed, copied in a rebuild and repaired like a segment.
 *
 * <h2>On disk</h2>
 *
 * <pre>{@code
 * 00000000000000001000.abortindex      entry | entry | …
 *
 * 0                 8                  16               24                      32
 * | long producerId | long firstOffset | long endOffset | long lastStableOffset | int crc32c |
 * }</pre>
 *
 * <p>The last stable offset is the one after the abort. The checksum covers the segment's base
 * offset, the entry's position and its first 32 bytes.
 *
 * <h2>Invariants</h2>
 *
 * End offsets never decrease, and no transaction begins below the last stable offset of an earlier
 * entry. The file is identical on all replicas.
 *
 * <h2>Threads</h2>
 *
 * The apply thread appends, and the checkpoint thread flushes. Any thread may read and repair.
 *
 * <h2>Failure</h2>
 *
 * A lookup that needs a corrupt entry fails unless another replica has a copy, so aborted records
 * are never mistaken for committed ones. After a failed repair write, the next flush fails.
 */
final class AbortIndex implements AutoCloseable {
  static final int ENTRY_BYTES = 36;

  private static final Logger LOG = LoggerFactory.getLogger(AbortIndex.class);
  private static final int FIRST_OFFSET = 8;
  private static final int END_OFFSET = 16;
  private static final int LAST_STABLE_OFFSET = 24;
  private static final int CRC = 32;
  private static final int CHUNK_BYTES = 128 * ENTRY_BYTES;
  private static final String CHECKSUM_MISMATCH = "an abort index entry fails its checksum";

  private final OpenFileCache.Handle handle;
  private volatile AbortIndexSummary summary;
  private volatile long flushedBytes;
  private volatile @Nullable IOException writeFailure;

  /** Limits the warnings about a file that cannot be repaired to one. */
  private volatile boolean corruptionLogged;

  private volatile boolean needsRepair;

  /** Uses an existing file as it is. */
  AbortIndex(OpenFileCache.Handle handle, AbortIndexSummary summary) {
    this.handle = handle;
    this.summary = summary;
    this.flushedBytes = summary.sizeBytes();
  }

  /**
   * Opens or creates the file, and truncates it to the size in the summary. Missing entries are
   * padded with zeros, which are treated like any other corruption.
   */
  static AbortIndex open(
      Disk disk, Path directory, OpenFileCache openFiles, AbortIndexSummary summary)
      throws IOException {
    Path path = directory.resolve(summary.fileName());
    boolean exists = disk.exists(path);
    try (DiskFile file =
        disk.open(path, exists ? Disk.OpenMode.READ_WRITE : Disk.OpenMode.CREATE)) {
      if (file.sizeBytes() > summary.sizeBytes()) {
        file.truncate(summary.sizeBytes());
      } else if (file.sizeBytes() < summary.sizeBytes()) {
        file.write(ByteBuffer.allocate(1), summary.sizeBytes() - 1);
        file.force();
        disk.forceDirectory(directory);
      }
    }
    return new AbortIndex(openFiles.newHandle(disk, path), summary);
  }

  AbortIndexSummary summary() {
    return summary;
  }

  void append(TransactionRange aborted, long lastStableOffset) throws IOException {
    AbortIndexSummary before = summary;
    ByteBuffer entry =
        ByteBuffer.allocate(ENTRY_BYTES)
            .putLong(aborted.producerId())
            .putLong(aborted.firstOffset())
            .putLong(aborted.endOffset())
            .putLong(lastStableOffset);
    entry.putInt(checksum(entry, 0, before.sizeBytes()));
    write(entry.flip(), before.sizeBytes());
    summary =
        new AbortIndexSummary(
            before.baseOffset(),
            before.sizeBytes() + ENTRY_BYTES,
            Math.min(before.firstOffset(), aborted.firstOffset()),
            aborted.endOffset());
  }

  /**
   * Adds the aborted transactions that overlap {@code [fromOffset, toOffset)} to a collection.
   *
   * @throws CorruptBatchException if a required entry is corrupt and the source has no copy
   */
  void collect(
      long fromOffset, long toOffset, RepairSource source, Collection<TransactionRange> into)
      throws IOException {
    AbortIndexSummary current = summary;
    if (!current.overlaps(fromOffset, toOffset)) {
      return;
    }
    long position = findFirstEndingAfter(fromOffset, current.sizeBytes(), source);
    while (position < current.sizeBytes()) {
      ByteBuffer entries = readWithRepair(position, CHUNK_BYTES, source);
      for (int at = 0; at < entries.limit(); at += ENTRY_BYTES) {
        long firstOffset = entries.getLong(at + FIRST_OFFSET);
        if (firstOffset < toOffset) {
          into.add(
              new TransactionRange(
                  entries.getLong(at), firstOffset, entries.getLong(at + END_OFFSET)));
        }
        if (entries.getLong(at + LAST_STABLE_OFFSET) >= toOffset) {
          return;
        }
      }
      position += entries.limit();
    }
  }

  /** Returns the position of the first entry whose end offset is greater than the given offset. */
  private long findFirstEndingAfter(long offset, long sizeBytes, RepairSource source)
      throws IOException {
    long low = 0;
    long high = sizeBytes / ENTRY_BYTES;
    while (low < high) {
      long middle = (low + high) >>> 1;
      if (readWithRepair(middle * ENTRY_BYTES, ENTRY_BYTES, source).getLong(END_OFFSET) > offset) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low * ENTRY_BYTES;
  }

  /** Returns one or more intact entries from a position, for the repair of another replica. */
  Optional<ByteBuffer> entriesAt(long position) throws IOException {
    return Optional.of(readIntact(position, CHUNK_BYTES)).filter(ByteBuffer::hasRemaining);
  }

  /** Returns the range from the first corrupt entry to the end of the file, if there is one. */
  Optional<CorruptRange> findCorruption() throws IOException {
    AbortIndexSummary current = summary;
    long position = 0;
    while (position < current.sizeBytes()) {
      int intactBytes = readIntact(position, CHUNK_BYTES).limit();
      if (intactBytes == 0) {
        needsRepair = true;
        return Optional.of(
            new CorruptRange(
                handle.path(),
                BatchPosition.inAbortIndex(current.baseOffset(), position),
                current.sizeBytes() - position,
                current.firstOffset(),
                current.endOffset(),
                CHECKSUM_MISMATCH));
      }
      position += intactBytes;
    }
    return Optional.empty();
  }

  /** Returns whether a check or a scrub has found corruption that no scrub has repaired yet. */
  boolean needsRepair() {
    return needsRepair;
  }

  /** Verifies all entries and repairs the corrupt ones. The file counts as one corrupt range. */
  ScrubResult scrub(RepairSource source) throws IOException {
    long sizeBytes = summary.sizeBytes();
    boolean wasCorrupt = false;
    boolean isIntact = true;
    long position = 0;
    while (position < sizeBytes) {
      int intactBytes = readIntact(position, CHUNK_BYTES).limit();
      if (intactBytes == 0) {
        wasCorrupt = true;
        intactBytes = repair(position, source).map(ByteBuffer::limit).orElse(0);
        isIntact &= intactBytes > 0;
      }
      position += intactBytes > 0 ? intactBytes : CHUNK_BYTES;
    }
    needsRepair = !isIntact;
    return new ScrubResult(
        Optional.empty(), sizeBytes, wasCorrupt ? 1 : 0, wasCorrupt && isIntact ? 1 : 0);
  }

  /** Returns at least one entry. */
  private ByteBuffer readWithRepair(long position, int maxBytes, RepairSource source)
      throws IOException {
    ByteBuffer entries = readIntact(position, maxBytes);
    if (entries.hasRemaining()) {
      return entries;
    }
    return repair(position, source)
        .orElseThrow(() ->
            new CorruptBatchException(CHECKSUM_MISMATCH).withLocation(handle.path(), position));
  }

  /** Overwrites the entries at a position with another replica's, and returns them. */
  private Optional<ByteBuffer> repair(long position, RepairSource source) throws IOException {
    if (!corruptionLogged) {
      corruptionLogged = true;
      LOG.warn("corrupt abort index: file={} positionBytes={}", handle.path(), position);
    }
    Optional<ByteBuffer> copy =
        source
            .find(
                BatchPosition.inAbortIndex(summary.baseOffset(), position),
                bytes -> intactPrefix(bytes, position).hasRemaining())
            .map(bytes -> intactPrefix(bytes, position));
    if (copy.isPresent()) {
      write(copy.get().duplicate(), position);
      force();
      corruptionLogged = false;
      LOG.info("repaired abort index: file={} positionBytes={}", handle.path(), position);
    }
    return copy;
  }

  private ByteBuffer readIntact(long position, int maxBytes) throws IOException {
    ByteBuffer entries = ByteBuffer.allocate(maxBytes);
    DiskFile file = handle.acquire();
    try {
      file.read(entries, position);
    } finally {
      handle.release();
    }
    return intactPrefix(entries.flip(), position);
  }

  /** Returns the leading entries that pass their checksum, and that this replica has appended. */
  private ByteBuffer intactPrefix(ByteBuffer bytes, long position) {
    ByteBuffer entries = bytes.slice();
    long maxBytes = Math.min(entries.limit(), summary.sizeBytes() - position);
    int at = 0;
    while (at + ENTRY_BYTES <= maxBytes
        && entries.getInt(at + CRC) == checksum(entries, at, position + at)) {
      at += ENTRY_BYTES;
    }
    return entries.limit(at);
  }

  private int checksum(ByteBuffer entries, int at, long position) {
    CRC32C crc = new CRC32C();
    crc.update(
        ByteBuffer.allocate(2 * Long.BYTES).putLong(summary.baseOffset()).putLong(position).flip());
    crc.update(entries.slice(at, CRC));
    return (int) crc.getValue();
  }

  private void write(ByteBuffer entries, long position) throws IOException {
    DiskFile file = handle.acquire();
    try {
      file.write(entries, position);
    } catch (IOException e) {
      writeFailure = e;
      throw e;
    } finally {
      handle.release();
    }
  }

  private void force() throws IOException {
    DiskFile file = handle.acquire();
    try {
      file.force();
    } catch (IOException e) {
      writeFailure = e;
      throw e;
    } finally {
      handle.release();
    }
  }

  /** Makes the appended entries durable. */
  void flush() throws IOException {
    long sizeBytes = summary.sizeBytes();
    if (writeFailure == null && flushedBytes < sizeBytes) {
      force();
      flushedBytes = sizeBytes;
    }
    if (writeFailure != null) {
      throw new IOException("an earlier write failed: file=" + handle.path(), writeFailure);
    }
  }

  @Override
  public void close() throws IOException {
    handle.close();
  }
}
