package io.ottla.storage.segment;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.storage.record.BatchFormat;
import io.ottla.storage.record.CorruptBatchException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An append-only file of record batches for offsets {@code [baseOffset, nextOffset)}, with its
 * offset and time indexes. Written bytes never change, except when corrupt batches are repaired.
 *
 * <h2>On disk</h2>
 *
 * <pre>{@code
 * 00000000000000001000.log          batch | batch | …
 * 00000000000000001000.index        offset index
 * 00000000000000001000.timeindex    time index
 * }</pre>
 *
 * <p>See {@link BatchFormat} and {@link IndexType} for the formats, and {@link SegmentNames} for
 * the file names of compacted segments. The indexes are searched in their files, so the heap of a
 * segment does not depend on its size. They are never fsynced.
 *
 * <p>An offloaded segment has no files, and is read from the bucket; see {@link SegmentObjects}.
 *
 * <h2>Invariants</h2>
 *
 * The first {@code sizeBytes} bytes of the file are complete batches, each starting at the offset
 * where the previous one ends. Compaction leaves offset gaps within batches, never between them.
 * Anything else is corruption, and is never returned to a reader. An index that does not match the
 * batches is rebuilt from them.
 *
 * <h2>Threads</h2>
 *
 * The data group's apply thread is the only appender. Any thread may read below the published size,
 * and may replace corrupt batches and index entries there. The checkpoint thread calls {@link
 * PendingFlush#flush} and {@link #delete}.
 *
 * <h2>Failure</h2>
 *
 * After a failed write or fsync, the tail of the file is in an unknown state, and the log must be
 * restored.
 */
public final class Segment {
  /** The footprint of a closed segment or another file of a log, without object names. */
  public static final int HEAP_BYTES = 400;

  /** The default number of log bytes between two index entries. */
  public static final int DEFAULT_INDEX_INTERVAL_BYTES = 4096;

  private static final Logger LOG = LoggerFactory.getLogger(Segment.class);

  private final SegmentFiles files;

  /** Null unless the segment is offloaded. */
  private final @Nullable RemoteSegmentReader remote;

  /** The index interval of this segment, also used when its indexes are rebuilt. */
  private final int indexIntervalBytes;

  private volatile State state;

  /** Null once the segment is closed. Apply thread only. */
  private @Nullable IndexWriter indexWriter;

  /**
   * Null until the files of a closed segment have been checked. Published after {@link #state}, and
   * read before it, so that no entry lies beyond the size that a reader sees.
   */
  private volatile @Nullable SegmentIndexes indexes;

  /** The result of a rebuild that met corrupt batches. It is reused until they are repaired. */
  private volatile @Nullable SegmentIndexes partialIndexes;

  /** The error that left the file's content in an unknown state, or null if there was none. */
  private volatile @Nullable IOException writeFailure;

  private volatile long flushedBytes;

  /**
   * The number of offset index entries at the last flush, or -1. Used by {@link
   * PendingFlush#flush}.
   */
  private int flushedOffsetEntries = -1;

  /**
   * The extent of the segment, and whether it is closed. Immutable, so that it is published
   * atomically.
   */
  private record State(SegmentSummary summary, long nextOffset, boolean closed) {}

  /** A read or lookup that uses the indexes. */
  @FunctionalInterface
  interface Lookup<T> {
    T apply(SegmentReader reader, SegmentIndexes indexes) throws IOException;
  }

  private Segment(
      SegmentFiles files,
      @Nullable RemoteSegmentReader remote,
      State state,
      int indexIntervalBytes) {
    this.files = files;
    this.remote = remote;
    this.state = state;
    this.indexIntervalBytes = indexIntervalBytes;
    this.flushedBytes = state.summary.sizeBytes();
  }

  /** Creates a new, empty segment and its file. */
  public static Segment create(
      Disk disk,
      Path directory,
      OpenFileCache openFiles,
      long baseOffset,
      int compactions,
      int indexIntervalBytes)
      throws IOException {
    SegmentSummary summary = new SegmentSummary(baseOffset, compactions, 0, 0, -1, 0);
    var files = new SegmentFiles(disk, directory, openFiles, summary);
    openFiles.open(disk, files.logPath(), Disk.OpenMode.CREATE).close();
    var segment =
        new Segment(files, null, new State(summary, baseOffset, false), indexIntervalBytes);
    segment.indexWriter = IndexWriter.create(files, baseOffset, indexIntervalBytes, false);
    segment.indexes = segment.indexWriter.indexes();
    segment.flushedBytes = -1;
    return segment;
  }

  /**
   * Returns a closed segment for an existing file, which must already be truncated to the size in
   * the summary. Does no I/O.
   */
  public static Segment open(
      Disk disk,
      Path directory,
      OpenFileCache openFiles,
      SegmentSummary summary,
      long nextOffset,
      int indexIntervalBytes) {
    return new Segment(
        new SegmentFiles(disk, directory, openFiles, summary),
        null,
        new State(summary, nextOffset, true),
        indexIntervalBytes);
  }

  /**
   * Returns an offloaded segment, which consists of the first {@code summary.sizeBytes()} bytes of
   * an object. Does no I/O.
   */
  public static Segment openRemote(
      Disk disk,
      Path directory,
      OpenFileCache openFiles,
      SegmentSummary summary,
      long nextOffset,
      RemoteSegment object) {
    return new Segment(
        new SegmentFiles(disk, directory, openFiles, summary),
        new RemoteSegmentReader(openFiles.remoteStore(), object),
        new State(summary, nextOffset, true),
        DEFAULT_INDEX_INTERVAL_BYTES);
  }

  public Path path() {
    return files.logPath();
  }

  private OpenFileCache.Handle handle() {
    if (isRemote()) {
      throw new IllegalStateException("the segment is offloaded");
    }
    return files.log();
  }

  /** Returns whether the segment is offloaded, and therefore has no files. */
  public boolean isRemote() {
    return remote != null;
  }

  /** Returns the segment's object, or empty unless it is offloaded. */
  public Optional<RemoteSegment> remoteObject() {
    return Optional.ofNullable(remote).map(RemoteSegmentReader::object);
  }

  /** Estimates the heap for this segment once it is closed. It is the same on all replicas. */
  public long heapBytes() {
    return remote == null
        ? HEAP_BYTES
        : HEAP_BYTES + remote.object().key().length() + remote.object().sha256().length();
  }

  /** Returns the bounds of the data currently visible to readers. */
  public SegmentVerifier.Bounds bounds() {
    State current = state;
    return new SegmentVerifier.Bounds(current.summary, current.nextOffset);
  }

  /** Runs an operation on the file of a local segment, keeping the file open until it returns. */
  public <T> T withFile(SegmentChecker.FileOperation<T> operation) throws IOException {
    DiskFile file = handle().acquire();
    try {
      return operation.apply(file);
    } finally {
      handle().release();
    }
  }

  public long baseOffset() {
    return state.summary.baseOffset();
  }

  public long nextOffset() {
    return state.nextOffset;
  }

  public SegmentSummary summary() {
    return state.summary;
  }

  /**
   * Writes a batch and then publishes it to readers. Its base offset and leader epoch must already
   * be set.
   */
  public void append(ByteBuffer batch, long appendTimeMs) throws IOException {
    append(batch, ByteBuffer.allocate(0), appendTimeMs);
  }

  /** Appends a batch that is in two parts, of which the first has at least its header. */
  public void append(ByteBuffer head, ByteBuffer rest, long appendTimeMs) throws IOException {
    int headBytes = head.remaining();
    int sizeBytes = headBytes + rest.remaining();
    State previous = state;
    SegmentSummary summary = previous.summary;
    long lastOffset = previous.nextOffset + head.getInt(BatchFormat.LAST_OFFSET_DELTA);
    long maxTimestampMs = head.getLong(BatchFormat.MAX_TIMESTAMP);
    DiskFile file = handle().acquire();
    try {
      file.write(head, summary.sizeBytes());
      if (rest.hasRemaining()) {
        file.write(rest, summary.sizeBytes() + headBytes);
      }
    } finally {
      handle().release();
    }
    indexWriter().append(lastOffset, maxTimestampMs, summary.sizeBytes(), sizeBytes);
    boolean isFirstBatch = summary.sizeBytes() == 0;
    state =
        new State(
            new SegmentSummary(
                summary.baseOffset(),
                summary.compactions(),
                summary.sizeBytes() + sizeBytes,
                isFirstBatch ? appendTimeMs : Math.max(appendTimeMs, summary.lastAppendTimeMs()),
                Math.max(maxTimestampMs, summary.maxTimestampMs()),
                isFirstBatch ? appendTimeMs : summary.firstAppendTimeMs()),
            lastOffset + 1,
            false);
    indexes = indexWriter().indexes();
  }

  /** Closes the segment for appending. */
  public void seal() throws IOException {
    SegmentIndexes stored = indexWriter().seal().store();
    state = new State(state.summary, state.nextOffset, true);
    indexes = indexWriter().isPartial() ? null : stored;
    indexWriter = null;
  }

  /**
   * Closes a compacted segment for appending, and assigns it the append times of the segments that
   * it replaces.
   */
  public void seal(long firstAppendTimeMs, long lastAppendTimeMs) throws IOException {
    seal();
    SegmentSummary summary = state.summary;
    state =
        new State(
            new SegmentSummary(
                summary.baseOffset(),
                summary.compactions(),
                summary.sizeBytes(),
                lastAppendTimeMs,
                summary.maxTimestampMs(),
                firstAppendTimeMs),
            state.nextOffset,
            true);
  }

  /**
   * Reads complete batches, starting with the first that ends at or after {@code offset}. Uses a
   * single file read if the batches are small.
   *
   * @param verifier the log's verifier, whose epochs must cover the offset
   * @param target supplies the buffer to read into
   * @return at most {@code maxBytes} of batches; the first batch is returned even if it is larger
   * @throws CorruptBatchException if the first batch, or one scanned to locate it, is corrupt
   * @throws BucketUnavailableException if the segment is offloaded and cannot be read now
   */
  public ByteBuffer read(long offset, int maxBytes, BatchVerifier verifier, ReadTarget target)
      throws IOException {
    return lookUp(
        verifier,
        target.waitsForDownload(),
        (reader, index) -> reader.read(index, offset, maxBytes, target));
  }

  /**
   * Reads the batches at the end of a closed segment.
   *
   * @param fromOffset batches that end before this offset are omitted
   * @return at most {@code maxBytes} of batches; the last batch is returned in any case
   */
  public ByteBuffer readTail(long fromOffset, int maxBytes, BatchVerifier verifier)
      throws IOException {
    return lookUp(
        verifier,
        true,
        (reader, index) -> reader.readTail(index, fromOffset, nextOffset(), maxBytes));
  }

  /** Runs a lookup, rebuilding local indexes if they do not match the batches. */
  <T> T lookUp(BatchVerifier verifier, boolean waitsForDownload, Lookup<T> lookup)
      throws IOException {
    if (remote != null) {
      return remote.run(this, verifier, waitsForDownload, lookup);
    }
    return withIndexes((file, current) -> lookup.apply(reader(file, verifier), current));
  }

  /** An operation on the open file of a local segment, with its indexes. */
  @FunctionalInterface
  interface IndexedOperation<T> {
    T apply(DiskFile file, SegmentIndexes indexes) throws IOException;
  }

  /** Runs an operation. If the indexes turn out to be corrupt, rebuilds them and repeats it. */
  <T> T withIndexes(IndexedOperation<T> operation) throws IOException {
    return withFile(file -> {
      try {
        return operation.apply(file, openIndexes(file));
      } catch (CorruptIndexException cause) {
        SegmentIndexes partial = partialIndexes;
        try {
          return operation.apply(file, partial != null ? partial : rebuildIndexes(file, cause));
        } catch (CorruptIndexException e) {
          partialIndexes = null;
          return operation.apply(file, SegmentIndexes.NONE);
        }
      }
    });
  }

  private SegmentIndexes openIndexes(DiskFile file) throws IOException {
    SegmentIndexes current = indexes;
    if (current == null) {
      current = new IndexLoader(files, file, bounds(), indexIntervalBytes).openClosed();
      indexes = current;
    }
    return current;
  }

  /**
   * Rebuilds the index files, and returns the indexes to repeat a lookup with. Reads continue
   * without indexes if the files cannot be written, as on a full disk.
   */
  private SegmentIndexes rebuildIndexes(DiskFile file, CorruptIndexException cause)
      throws IOException {
    State current = state;
    var indexed = new SegmentVerifier.Bounds(current.summary, current.nextOffset);
    try {
      IndexWriter writer = new IndexLoader(files, file, indexed, indexIntervalBytes).rebuild();
      SegmentIndexes rebuilt = (current.closed ? writer.seal() : writer.indexes()).store();
      if (writer.isPartial()) {
        partialIndexes = rebuilt;
      } else if (current.closed) {
        rebuilt.truncateFiles();
        indexes = rebuilt;
      }
      LOG.warn("rebuilt index: file={} reason={}", path(), cause.getMessage());
      return rebuilt.trusted();
    } catch (IOException e) {
      handle().ensureNotClosed();
      LOG.warn("cannot rebuild index: file={} reason={}", path(), e.toString());
      return SegmentIndexes.NONE;
    }
  }

  /** Returns a reader of the published part of the open file. */
  SegmentReader reader(DiskFile file, BatchVerifier verifier) {
    return new SegmentReader(file, path(), baseOffset(), state.summary.sizeBytes(), verifier);
  }

  /**
   * Overwrites corrupt bytes below the published size with intact batches. Any thread may call
   * this, and must then call {@link #flushRepairs}.
   */
  public void overwrite(ByteBuffer batches, long positionBytes) throws IOException {
    DiskFile file = handle().acquire();
    try {
      file.write(batches, positionBytes);
    } catch (IOException e) {
      writeFailure = e;
      throw e;
    } finally {
      handle().release();
    }
  }

  /**
   * Fsyncs the data written by {@link #overwrite}. Discards partial indexes, because they omit the
   * repaired batches.
   */
  public void flushRepairs() throws IOException {
    DiskFile file = handle().acquire();
    try {
      file.force();
    } catch (IOException e) {
      writeFailure = e;
      throw e;
    } finally {
      handle().release();
    }
    partialIndexes = null;
  }

  /**
   * Captures the state that {@link PendingFlush#flush} must make durable, or returns empty if there
   * is nothing to flush. Called by the apply thread.
   */
  public Optional<PendingFlush> pendingFlush() {
    long sizeBytes = state.summary.sizeBytes();
    return flushedBytes >= sizeBytes && writeFailure == null
        ? Optional.empty()
        : Optional.of(
            new PendingFlush(this, sizeBytes, indexWriter == null ? null : indexWriter.indexes()));
  }

  /**
   * A point-in-time state of a segment that is not yet durable.
   *
   * @param indexes those of the active segment, or null for a closed one, which has written its own
   */
  public record PendingFlush(Segment segment, long sizeBytes, @Nullable SegmentIndexes indexes) {
    /**
     * Fsyncs the log file, and writes the buffered index entries so that a restart finds them.
     * Called by the checkpoint thread or during a restore, never concurrently.
     */
    public void flush() throws IOException {
      segment.flushLog(sizeBytes);
      if (indexes != null && indexes.offsets().count() != segment.flushedOffsetEntries) {
        indexes.store();
        segment.flushedOffsetEntries = indexes.offsets().count();
      }
    }
  }

  /** Closes and deletes the segment's files. Reads in progress may finish; new reads fail. */
  public void delete() throws IOException {
    close();
    if (!isRemote()) { // Garbage collection deletes an object.
      files.delete();
    }
  }

  public void close() throws IOException {
    if (remote != null) {
      remote.close();
    } else {
      handle().close();
    }
  }

  /** Makes the segment appendable during a restore. Rebuilds its indexes if necessary. */
  public void reopenForAppend() throws IOException {
    indexWriter =
        withFile(file -> new IndexLoader(files, file, bounds(), indexIntervalBytes).openActive());
    state = new State(state.summary, state.nextOffset, false);
    indexes = indexWriter().indexes();
  }

  private IndexWriter indexWriter() {
    return Objects.requireNonNull(indexWriter, "the segment is closed");
  }

  private void flushLog(long upToBytes) throws IOException {
    if (writeFailure != null) {
      throw new IOException("an earlier write failed: file=" + path(), writeFailure);
    }
    if (upToBytes <= flushedBytes) {
      return;
    }
    DiskFile file = handle().acquire();
    try {
      file.force();
    } finally {
      handle().release();
    }
    flushedBytes = upToBytes;
  }
}
