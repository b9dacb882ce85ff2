package io.ottla.storage.segment;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.storage.record.BatchFormat;
import io.ottla.storage.record.CorruptBatchException;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;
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
 * <p>See {@link BatchFormat}, {@link OffsetIndex} and {@link TimeIndex} for the formats, and {@link
 * SegmentNames} for the file names of compacted segments. The indexes of the active segment are
 * kept in memory and written at checkpoints. Those of a closed segment are loaded on demand and
 * softly referenced.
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
 * and may replace corrupt batches there with intact copies. The checkpoint thread calls {@link
 * PendingFlush#flush} and {@link #delete}.
 *
 * <h2>Failure</h2>
 *
 * After a failed write or fsync, the tail of the file is in an unknown state, and the log must be
 * restored.
 */
public final class Segment {
  /** The footprint of a segment or another file of a log, without indexes and object names. */
  public static final int HEAP_BYTES = 400;

  private static final Logger LOG = LoggerFactory.getLogger(Segment.class);
  private static final AtomicReferenceFieldUpdater<Segment, @Nullable SegmentIndexes> INDEXES =
      AtomicReferenceFieldUpdater.newUpdater(Segment.class, SegmentIndexes.class, "indexes");

  private static final SoftReference<SegmentIndexes> NO_INDEXES = new SoftReference<>(null);

  private final Disk disk;
  private final Path directory;

  // Exactly one of these two is null.
  private final OpenFileCache.@Nullable Handle handle;
  private final @Nullable RemoteSegmentReader remote;

  /** The index interval of this segment, also used when its indexes are rebuilt. */
  private final int indexIntervalBytes;

  private volatile State state;

  /** The indexes pinned in memory, or null if the segment is closed and its indexes are on disk. */
  private volatile @Nullable SegmentIndexes indexes;

  private volatile SoftReference<SegmentIndexes> cachedIndexes = NO_INDEXES;

  /**
   * Indexes that a reader rebuilt while the segment was active, for the apply thread to adopt.
   * Ignored once the segment is closed, because they may not cover all of it.
   */
  private volatile @Nullable RebuiltIndexes pendingRebuild;

  /** The error that left the file's content in an unknown state, or null if there was none. */
  private volatile @Nullable IOException writeFailure;

  private volatile long flushedBytes;

  /** The number of offset index entries last written to disk, or -1 before the first write. */
  private int writtenOffsetEntries = -1;

  /**
   * The extent of the segment, and whether it is closed. Immutable, so that it is published
   * atomically.
   */
  private record State(SegmentSummary summary, long nextOffset, boolean closed) {}

  /** Rebuilt indexes, with the position and offset up to which they cover the segment. */
  private record RebuiltIndexes(SegmentIndexes indexes, long sizeBytes, long nextOffset) {}

  /** A read or lookup that uses the indexes. */
  @FunctionalInterface
  interface Lookup<T> {
    T apply(SegmentReader reader, SegmentIndexes indexes) throws IOException;
  }

  private Segment(
      Disk disk,
      Path directory,
      OpenFileCache.@Nullable Handle handle,
      @Nullable RemoteSegmentReader remote,
      State state,
      int indexIntervalBytes) {
    this.indexIntervalBytes = indexIntervalBytes;
    this.disk = disk;
    this.directory = directory;
    this.handle = handle;
    this.remote = remote;
    this.state = state;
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
    Path path = directory.resolve(SegmentNames.fileName(summary, SegmentNames.LOG_SUFFIX));
    disk.open(path, Disk.OpenMode.CREATE).close();
    Segment segment =
        new Segment(
            disk,
            directory,
            openFiles.newHandle(disk, path),
            null,
            new State(summary, baseOffset, false),
            indexIntervalBytes);
    segment.indexes = SegmentIndexes.empty(baseOffset);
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
    Path path = directory.resolve(SegmentNames.fileName(summary, SegmentNames.LOG_SUFFIX));
    return new Segment(
        disk,
        directory,
        openFiles.newHandle(disk, path),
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
    var remote = new RemoteSegmentReader(openFiles.remoteStore(), object);
    return new Segment(
        disk,
        directory,
        null,
        remote,
        new State(summary, nextOffset, true),
        OffsetIndex.DEFAULT_INTERVAL_BYTES);
  }

  public Path path() {
    return handle != null
        ? handle.path()
        : directory.resolve(SegmentNames.fileName(summary(), SegmentNames.LOG_SUFFIX));
  }

  private OpenFileCache.Handle handle() {
    return Objects.requireNonNull(handle, "the segment is offloaded");
  }

  /** Returns whether the segment is offloaded, and therefore has no files. */
  public boolean isRemote() {
    return remote != null;
  }

  /** Returns the segment's object, or empty unless it is offloaded. */
  public Optional<RemoteSegment> remoteObject() {
    return Optional.ofNullable(remote).map(RemoteSegmentReader::object);
  }

  /** Estimates the heap for this segment, including the indexes that are pinned in memory. */
  public long heapBytes() {
    SegmentIndexes pinned = indexes;
    return HEAP_BYTES
        + (pinned == null ? 0 : pinned.heapBytes())
        + remoteObject().map(object -> object.key().length() + object.sha256().length()).orElse(0);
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
  public void append(ByteBuffer batch, int sizeBytes, long appendTimeMs) throws IOException {
    State previous = state;
    SegmentSummary summary = previous.summary;
    long lastOffset = previous.nextOffset + batch.getInt(BatchFormat.LAST_OFFSET_DELTA);
    long maxTimestampMs = batch.getLong(BatchFormat.MAX_TIMESTAMP);
    adoptRebuiltIndexes();
    DiskFile file = handle().acquire();
    try {
      file.write(batch, summary.sizeBytes());
    } finally {
      handle().release();
    }
    activeIndexes()
        .append(lastOffset, maxTimestampMs, summary.sizeBytes(), sizeBytes, indexIntervalBytes);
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
  }

  /** Closes the segment for appending. */
  public void seal() throws IOException {
    adoptRebuiltIndexes();
    activeIndexes().seal();
    state = new State(state.summary, state.nextOffset, true);
    pendingRebuild = null;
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
    SegmentIndexes current = indexes();
    try {
      return withFile(file -> lookup.apply(reader(file, verifier), current));
    } catch (CorruptIndexException e) {
      SegmentIndexes rebuilt = rebuildIndexes(e);
      return withFile(file -> lookup.apply(reader(file, verifier), rebuilt));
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
   * Fsyncs the data written by {@link #overwrite}. Discards cached indexes, because they may omit
   * the repaired batches.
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
    cachedIndexes = NO_INDEXES;
  }

  /**
   * Captures the state that {@link PendingFlush#flush} must make durable, or returns empty if there
   * is nothing to flush. Called by the apply thread.
   */
  public Optional<PendingFlush> pendingFlush() {
    State current = state;
    SegmentIndexes inMemory = indexes;
    boolean flushed =
        flushedBytes >= current.summary.sizeBytes() && (inMemory == null || !current.closed);
    return flushed && writeFailure == null
        ? Optional.empty()
        : Optional.of(pendingFlush(current, inMemory));
  }

  private PendingFlush pendingFlush(State current, @Nullable SegmentIndexes inMemory) {
    int offsetEntries = inMemory == null ? 0 : inMemory.offsetIndex().count();
    int timeEntries = inMemory == null ? 0 : inMemory.timeIndex().count();
    return new PendingFlush(
        this, current.summary.sizeBytes(), current.closed, inMemory, offsetEntries, timeEntries);
  }

  /**
   * A point-in-time state of a segment that is not yet durable.
   *
   * @param indexes the indexes to write, or null if they are already on disk
   */
  public record PendingFlush(
      Segment segment,
      long sizeBytes,
      boolean closed,
      @Nullable SegmentIndexes indexes,
      int offsetEntries,
      int timeEntries) {
    /**
     * Fsyncs the log file and writes the indexes. Called by the checkpoint thread or during a
     * restore, never concurrently.
     */
    public void flush() throws IOException {
      segment.flushLog(sizeBytes);
      segment.writeIndexes(this);
    }
  }

  /** Closes and deletes the segment's files. Reads in progress may finish; new reads fail. */
  public void delete() throws IOException {
    close();
    if (isRemote()) {
      return; // Garbage collection deletes the object.
    }
    for (String suffix :
        new String[] {
          SegmentNames.OFFSET_INDEX_SUFFIX, SegmentNames.TIME_INDEX_SUFFIX, SegmentNames.LOG_SUFFIX
        }) {
      disk.delete(directory.resolve(SegmentNames.fileName(state.summary, suffix)));
    }
  }

  public void close() throws IOException {
    if (remote != null) {
      remote.close();
    } else {
      handle().close();
    }
  }

  /**
   * Makes the segment appendable during a restore. If the last entries of the on-disk indexes match
   * their batches, only the batch headers after them are scanned. Otherwise, the indexes are
   * rebuilt.
   *
   * @return true if the indexes were rebuilt and are complete, and should therefore be written
   */
  public boolean reopenForAppend() throws IOException {
    State current = state;
    Optional<SegmentIndexes> loaded =
        withFile(file -> SegmentIndexes.loadActive(disk, directory, indexScanner(file, bounds())));
    SegmentIndexes recovered = loaded.isPresent() ? loaded.get() : buildIndexes(current, false);
    indexes = recovered;
    state = new State(current.summary, current.nextOffset, false);
    return loaded.isEmpty() && !recovered.isPartial();
  }

  private IndexScanner indexScanner(DiskFile file, SegmentVerifier.Bounds scanBounds) {
    return new IndexScanner(file, path(), scanBounds, indexIntervalBytes);
  }

  /** Returns whether both indexes are empty. Valid after {@link #reopenForAppend}. */
  public boolean indexesAreEmpty() {
    return activeIndexes().offsetIndex().count() == 0 && activeIndexes().timeIndex().count() == 0;
  }

  /** Writes the rebuilt indexes to disk during a restore. */
  public void writeIndexes() throws IOException {
    writeIndexes(pendingFlush(state, activeIndexes()));
  }

  /**
   * Builds indexes from the batch headers. If the headers are inconsistent, indexes only the intact
   * batches.
   */
  private SegmentIndexes buildIndexes(State snapshot, boolean closed) throws IOException {
    SegmentVerifier.Bounds scanBounds =
        new SegmentVerifier.Bounds(snapshot.summary, snapshot.nextOffset);
    SegmentIndexes newIndexes =
        withFile(
            file -> {
              IndexScanner scanner = indexScanner(file, scanBounds);
              SegmentIndexes fromHeaders = SegmentIndexes.empty(snapshot.summary.baseOffset());
              return scanner.indexFrom(fromHeaders, 0, snapshot.summary.baseOffset())
                  ? fromHeaders
                  : scanner.indexIntactBatches();
            });
    if (closed) {
      newIndexes.seal();
    }
    return newIndexes;
  }

  /**
   * Rebuilds and returns the indexes after they were found to be missing or inconsistent with the
   * batches.
   */
  SegmentIndexes rebuildIndexes(CorruptIndexException cause) throws IOException {
    State current = state;
    SegmentIndexes newIndexes = buildIndexes(current, current.closed);
    if (!current.closed) {
      pendingRebuild =
          new RebuiltIndexes(newIndexes, current.summary.sizeBytes(), current.nextOffset);
      if (state.closed) {
        pendingRebuild = null;
      }
    } else if (newIndexes.isPartial()) {
      cachedIndexes = new SoftReference<>(newIndexes);
    } else {
      indexes = newIndexes;
    }
    LOG.warn("rebuilt index: file={} reason={}", path(), cause.getMessage());
    return newIndexes;
  }

  /**
   * Extends any indexes that a reader rebuilt to the end of the segment, and switches to them.
   * Called by the apply thread before it appends to or seals the segment.
   */
  private void adoptRebuiltIndexes() throws IOException {
    RebuiltIndexes rebuilt = pendingRebuild;
    if (rebuilt == null) {
      return;
    }
    pendingRebuild = null;
    boolean isComplete =
        withFile(
            file ->
                indexScanner(file, bounds())
                    .indexFrom(rebuilt.indexes, rebuilt.sizeBytes, rebuilt.nextOffset));
    if (isComplete) {
      indexes = rebuilt.indexes;
    }
  }

  /** Returns the indexes of an active segment, which are always in memory. */
  private SegmentIndexes activeIndexes() {
    return Objects.requireNonNull(indexes, "the segment is closed");
  }

  /**
   * Returns the indexes, loading or rebuilding them if necessary. Those of an active segment keep
   * growing.
   */
  SegmentIndexes indexes() throws IOException {
    RebuiltIndexes rebuilt = pendingRebuild;
    SegmentIndexes inMemory = rebuilt == null || state.closed ? indexes : rebuilt.indexes;
    if (inMemory == null) {
      inMemory = cachedIndexes.get();
    }
    if (inMemory != null) {
      return inMemory;
    }
    Optional<SegmentIndexes> loaded =
        withFile(file -> SegmentIndexes.loadClosed(disk, directory, indexScanner(file, bounds())));
    if (loaded.isEmpty()) {
      return rebuildIndexes(
          new CorruptIndexException("index is missing, out of order or truncated"));
    }
    cachedIndexes = new SoftReference<>(loaded.get());
    return loaded.get();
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

  private void writeIndexes(PendingFlush pending) throws IOException {
    SegmentIndexes inMemory = pending.indexes;
    if (inMemory == null) {
      return;
    }
    int entries = pending.offsetEntries;
    if (inMemory.isPartial()) {
      releaseIndexes(pending);
      return;
    }
    if (!pending.closed && entries == writtenOffsetEntries) {
      return;
    }
    inMemory.write(disk, directory, state.summary, entries, pending.timeEntries, pending.closed);
    writtenOffsetEntries = entries;
    releaseIndexes(pending);
  }

  /**
   * Demotes a closed segment's indexes to a soft reference, unless a reader has replaced them
   * concurrently. They are either on disk, or partial and therefore never written.
   */
  private void releaseIndexes(PendingFlush pending) {
    if (pending.closed && INDEXES.compareAndSet(this, pending.indexes, null)) {
      cachedIndexes = new SoftReference<>(pending.indexes);
    }
  }
}
