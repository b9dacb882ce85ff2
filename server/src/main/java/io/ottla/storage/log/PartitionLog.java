package io.ottla.storage.log;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.memory.HeapLimit;
import io.ottla.storage.record.BatchFormat;
import io.ottla.storage.record.BatchPatch;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.segment.BatchVerifier;
import io.ottla.storage.segment.LeaderEpochCache;
import io.ottla.storage.segment.LogFile;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.storage.segment.ReadResult;
import io.ottla.storage.segment.ReadTarget;
import io.ottla.storage.segment.RemoteSegment;
import io.ottla.storage.segment.Segment;
import io.ottla.storage.segment.SegmentNames;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The log of one partition replica: a sequence of segments that hold the record batches for offsets
 * {@code [startOffset, endOffset)}.
 *
 * <h2>On disk</h2>
 *
 * A directory of {@link Segment}s and {@link AbortIndex} files; other files in it are ignored.
 * Nothing is durable until {@link LogCapture#flush}. After a crash, the files are truncated to the
 * last checkpoint, and later journal entries are replayed.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>The content of the {@code .log} files depends only on the calls to {@link #append}, {@link
 *       #advanceLogStartOffset}, {@link #compact}, {@link SegmentEraser}, {@link LogTiering},
 *       {@link #rollIfNotEmpty} and {@link #updateConfig}. Replicas that make the same calls have
 *       identical files.
 *   <li>The last segment is the active segment. All others are closed and non-empty.
 *   <li>Each segment starts at the offset where the previous one ends.
 *   <li>The files of trimmed, compacted and offloaded segments stay in place until {@link
 *       LogCapture.ObsoleteFiles#delete}, because an older checkpoint still references them.
 * </ul>
 *
 * <h2>Threads</h2>
 *
 * A single writer, the data group's apply thread, modifies the log and calls {@link #capture}. Any
 * thread may read and call the accessors. The end offset is published after the data is written,
 * and the start offset before anything is removed. A compacted segment is published once it is
 * complete; readers of the segments that it replaces then repeat their lookup.
 *
 * <h2>Failure</h2>
 *
 * After a failed write, all further appends fail, because only a restore can bring the tail to a
 * known state. Corrupt data is never returned to a reader; {@link LogRepair} repairs it.
 */
public final class PartitionLog implements AutoCloseable {
  private final Disk disk;
  private final Path directory;
  private final OpenFileCache openFiles;
  private final LogTransactions transactions;
  private final LogRepair repair;
  private final SegmentEraser eraser = new SegmentEraser(this);
  private LogConfig config;
  private boolean failed;

  /**
   * Incremented whenever a file is created. The directory needs an fsync while this exceeds {@link
   * #flushedDirectoryVersion}.
   */
  private long directoryVersion;

  private volatile long flushedDirectoryVersion;
  private volatile SegmentList segments;
  private volatile LeaderEpochCache epochs;
  private volatile AppendTimes appendTimes = new AppendTimes(List.of());
  private volatile long startOffset;
  private volatile long endOffset;

  /**
   * Trimmed and compacted segments whose files have not been deleted yet. Guarded by its own
   * monitor.
   */
  private final List<Segment> obsoleteSegments = new ArrayList<>();

  /**
   * Guards {@link #closed}, and is held while files are deleted. After {@link #close}, another log
   * may immediately reuse the directory, and its files must not be deleted.
   */
  private final Object deletionLock = new Object();

  private boolean closed;

  private PartitionLog(
      Disk disk,
      Path directory,
      LogConfig config,
      OpenFileCache openFiles,
      List<Segment> segments) {
    this.disk = disk;
    this.directory = directory;
    this.config = config;
    this.openFiles = openFiles;
    this.transactions = new LogTransactions(disk, directory, openFiles);
    this.repair =
        new LogRepair(
            () -> this.segments,
            this::segmentsOnDisk,
            transactions::indexesOnDisk,
            this::batchVerifier);
    this.segments = new SegmentList(segments);
    this.epochs = new LeaderEpochCache(List.of());
  }

  /** Creates an empty log, deleting any existing segment files in the directory. */
  public static PartitionLog create(
      Disk disk, Path directory, LogConfig config, OpenFileCache openFiles) throws IOException {
    new LogRestorer(disk, directory, config, openFiles).clear();
    Segment first = Segment.create(disk, directory, openFiles, 0, 0, config.indexIntervalBytes());
    PartitionLog log = new PartitionLog(disk, directory, config, openFiles, List.of(first));
    log.directoryVersion = 1;
    return log;
  }

  /**
   * Restores a log to the state in a checkpoint. Data missing from its files is treated as corrupt:
   * it is never returned to readers, and is repaired once another replica supplies a copy.
   */
  public static PartitionLog restore(
      Disk disk,
      Path directory,
      LogConfig config,
      OpenFileCache openFiles,
      LogCheckpoint checkpoint)
      throws IOException {
    LogRestorer restorer = new LogRestorer(disk, directory, config, openFiles);
    List<Segment> segments = restorer.restore(checkpoint);
    PartitionLog log = new PartitionLog(disk, directory, config, openFiles, segments);
    restorer.missingRanges().forEach(log.repair::recordCorruption);
    log.epochs = new LeaderEpochCache(checkpoint.epochs());
    log.appendTimes = new AppendTimes(checkpoint.appendTimes());
    log.startOffset = checkpoint.startOffset();
    log.endOffset = checkpoint.endOffset();
    log.transactions.restore(checkpoint);
    return log;
  }

  /**
   * Appends one batch, first rolling the active segment if it has reached its size or age limit.
   *
   * @param batch exactly one batch; its position and content are not modified
   * @param leaderEpoch must be at least {@link #latestEpoch}
   * @param appendTimeMs the time assigned by the leader; the log's files depend on no other clock
   * @return the base offset assigned to the batch
   */
  public long append(ByteBuffer batch, int leaderEpoch, long appendTimeMs) throws IOException {
    return append(batch, leaderEpoch, appendTimeMs, config);
  }

  /** Appends one batch, with other limits for the active segment than those of {@link #config}. */
  public long append(ByteBuffer batch, int leaderEpoch, long appendTimeMs, LogConfig limits)
      throws IOException {
    int sizeBytes = batch.remaining();
    BatchPatch.requireSingleBatch(batch);
    ensureNotFailed();
    long baseOffset = endOffset;
    LeaderEpochCache updatedEpochs = epochs.withAppend(leaderEpoch, baseOffset);
    long nextOffset = nextOffsetAfter(batch);
    failed = true;
    if (needsRoll(batch, appendTimeMs, limits)) {
      rollIfNotEmpty();
    }
    int headBytes = Math.min(sizeBytes, BatchPatch.MAX_COPY_BYTES);
    ByteBuffer head = BatchPatch.withOffsetAndEpoch(batch, headBytes, baseOffset, leaderEpoch);
    ByteBuffer rest = batch.slice(batch.position() + headBytes, sizeBytes - headBytes);
    epochs = updatedEpochs;
    segments.getLast().append(head, rest, appendTimeMs);
    appendTimes.add(nextOffset, appendTimeMs);
    failed = false;
    endOffset = nextOffset;
    return baseOffset;
  }

  /**
   * Returns whether a batch would close the active segment, because that has reached one of the
   * given limits.
   */
  public boolean needsRoll(ByteBuffer batch, long appendTimeMs, LogConfig limits) {
    SegmentSummary active = segments.getLast().summary();
    long sizeBytes = active.sizeBytes() + batch.remaining();
    if (active.sizeBytes() == 0) {
      return false;
    }
    return sizeBytes > limits.segmentBytes()
        || sizeBytes > Integer.MAX_VALUE
        || nextOffsetAfter(batch) - active.baseOffset() > Integer.MAX_VALUE
        || appendTimeMs - active.firstAppendTimeMs() >= limits.segmentMs();
  }

  private long nextOffsetAfter(ByteBuffer batch) {
    return endOffset + batch.getInt(batch.position() + BatchFormat.LAST_OFFSET_DELTA) + 1;
  }

  /** Commits or aborts the producer's open transaction, if it has one in this log. */
  public void endTransaction(long producerId, boolean commit) throws IOException {
    ensureNotFailed();
    int indexCount = transactions.indexes().size();
    failed = true;
    transactions.end(producerId, commit, activeSegmentBaseOffset(), endOffset);
    failed = false;
    directoryVersion += transactions.indexes().size() - indexCount;
  }

  /**
   * Advances the log start offset, and removes the segments that lie entirely below it, including
   * the active one. Does nothing unless the new start offset is greater than the current one.
   *
   * @param newStartOffset must be at most {@link #endOffset}
   */
  public void advanceLogStartOffset(long newStartOffset) throws IOException {
    if (newStartOffset > endOffset) {
      throw new IllegalArgumentException(
          "start offset is past the end of the log: newStartOffset=%d endOffset=%d"
              .formatted(newStartOffset, endOffset));
    }
    if (newStartOffset <= startOffset) {
      return;
    }
    startOffset = newStartOffset;
    epochs = epochs.trimmedTo(newStartOffset);
    if (newStartOffset == endOffset) {
      rollIfNotEmpty();
    }
    List<Segment> current = segments;
    int firstRetained = 0;
    while (firstRetained < current.size() - 1
        && current.get(firstRetained).nextOffset() <= newStartOffset) {
      firstRetained++;
    }
    if (firstRetained > 0) {
      synchronized (obsoleteSegments) {
        obsoleteSegments.addAll(current.subList(0, firstRetained));
      }
      segments = new SegmentList(current.subList(firstRetained, current.size()));
      transactions.removeUnusedIndexes(segments);
      eraser.release(current.subList(0, firstRetained));
    }
  }

  /**
   * Rewrites consecutive closed segments as one segment that contains only the retained records, at
   * their original offsets. The result is written to new files; {@link LogCapture#obsoleteFiles}
   * then lists the old ones.
   *
   * @return false, leaving the log unchanged, if there are no such local segments below the last
   *     stable offset, or if the retained records do not fit in one segment
   * @throws CorruptBatchException if a source batch is corrupt and cannot be repaired. This replica
   *     must then stop, because replicas with intact data have applied the compaction
   */
  public boolean compact(Compaction compaction) throws IOException {
    ensureNotFailed();
    SegmentList current = segments;
    int fromIndex = current.indexOfBaseOffset(compaction.firstBaseOffset());
    int toIndex = current.indexOfBaseOffset(compaction.nextOffset());
    if (fromIndex < 0
        || toIndex <= fromIndex
        || compaction.nextOffset() > lastStableOffset()
        || compaction.nextOffset() - compaction.firstBaseOffset() > Integer.MAX_VALUE) {
      return false;
    }
    List<Segment> sources = current.subList(fromIndex, toIndex);
    if (sources.stream().anyMatch(Segment::isRemote)) {
      return false;
    }
    eraser.release(sources);
    failed = true;
    Optional<Segment> compacted = rewrite(sources, compaction);
    failed = false;
    if (compacted.isEmpty()) {
      return false;
    }
    replace(fromIndex, toIndex, compacted.get());
    return true;
  }

  /** Replaces the closed segments at {@code [fromIndex, toIndex)} with other closed segments. */
  void replace(int fromIndex, int toIndex, Segment... replacements) throws IOException {
    List<Segment> current = segments;
    List<Segment> updated = new ArrayList<>(current);
    updated.subList(fromIndex, toIndex).clear();
    updated.addAll(fromIndex, List.of(replacements));
    segments = new SegmentList(updated);
    transactions.removeUnusedIndexes(segments);
    synchronized (obsoleteSegments) {
      obsoleteSegments.addAll(current.subList(fromIndex, toIndex));
    }
    eraser.release(current.subList(fromIndex, toIndex));
  }

  /** Creates the file of an empty segment, without adding the segment to the log. */
  Segment createSegment(long baseOffset, int compactions) throws IOException {
    directoryVersion++;
    return Segment.create(
        disk, directory, openFiles, baseOffset, compactions, config.indexIntervalBytes());
  }

  /** Returns an offloaded segment, without adding it to the log. */
  Segment openRemote(SegmentSummary summary, long nextOffset, RemoteSegment object) {
    return Segment.openRemote(disk, directory, openFiles, summary, nextOffset, object);
  }

  private Optional<Segment> rewrite(List<Segment> sources, Compaction compaction)
      throws IOException {
    SegmentSummary first = sources.getFirst().summary();
    int rewrites = SegmentNames.rewritesAfter(sources.stream().map(Segment::summary).toList());
    Segment target = createSegment(first.baseOffset(), rewrites);
    try {
      SegmentRewriter rewriter =
          new SegmentRewriter(target, compaction, repair, transactions.indexes());
      if (!rewriter.rewrite(sources)) {
        target.delete();
        return Optional.empty();
      }
    } catch (IOException | RuntimeException | Error e) {
      target.close();
      throw e;
    }
    long lastAppendTimeMs = first.lastAppendTimeMs();
    for (Segment segment : sources) {
      lastAppendTimeMs = Math.max(lastAppendTimeMs, segment.summary().lastAppendTimeMs());
    }
    target.seal(first.firstAppendTimeMs(), lastAppendTimeMs);
    return Optional.of(target);
  }

  /** Rolls the active segment unless it is empty, so that all records are in immutable files. */
  public void rollIfNotEmpty() throws IOException {
    if (segments.getLast().summary().sizeBytes() > 0) {
      List<Segment> updated = new ArrayList<>(segments);
      updated.getLast().seal();
      updated.add(createSegment(endOffset, 0));
      segments = new SegmentList(updated);
    }
  }

  /** Returns the configuration. Apply thread only. */
  public LogConfig config() {
    return config;
  }

  /** Replaces the configuration. Existing files are not affected. */
  public void updateConfig(LogConfig newConfig) {
    config = newConfig;
  }

  /** Returns the log start offset, which is the first readable offset. */
  public long startOffset() {
    return startOffset;
  }

  /** Returns the log end offset, which is the offset of the next record to be appended. */
  public long endOffset() {
    return endOffset;
  }

  /**
   * Returns the last stable offset (LSO): the first offset of the earliest open transaction, or the
   * end offset if none is open. It never decreases.
   */
  public long lastStableOffset() {
    // Read this first, because a transaction is opened before the end offset advances.
    long end = endOffset;
    return Math.max(startOffset, Math.min(end, transactions.firstOpenOffset()));
  }

  public LogTransactions transactions() {
    return transactions;
  }

  /** Returns the base offset of the active segment. Records at or after it are not compacted. */
  public long activeSegmentBaseOffset() {
    return segments.getLast().baseOffset();
  }

  /** Returns the total size of the batches in all segments, including offloaded ones. */
  public long sizeBytes() {
    return segments.sizeBytesFrom(0);
  }

  /**
   * Returns the size of the segment files that are no longer part of the log, but have not been
   * deleted yet.
   */
  public long obsoleteBytes() {
    synchronized (obsoleteSegments) {
      return obsoleteSegments.stream()
          .filter(segment -> !segment.isRemote())
          .mapToLong(segment -> segment.summary().sizeBytes())
          .sum();
    }
  }

  /** Returns the latest leader epoch in this log, or -1 if nothing has been appended. */
  public int latestEpoch() {
    return epochs.latestEpoch();
  }

  /** Returns the component that detects and repairs corruption in this log. */
  public LogRepair repair() {
    return repair;
  }

  /** Returns the component that removes erased records from the files. */
  public SegmentEraser eraser() {
    return eraser;
  }

  /** Returns the component that offloads and recalls segments. */
  public LogTiering tiering() {
    return new LogTiering(this);
  }

  public Path directory() {
    return directory;
  }

  /** Returns the summaries of all segments in offset order. The last is the active segment. */
  public List<SegmentSummary> segments() {
    return segments.stream().map(Segment::summary).toList();
  }

  /**
   * Returns the summaries of the segments that hold the offsets {@code [firstOffset, lastOffset]}.
   * An offset outside the log selects the nearest segment.
   */
  public List<SegmentSummary> segments(long firstOffset, long lastOffset) {
    SegmentList current = segments;
    return current
        .subList(current.floorIndex(firstOffset), current.floorIndex(lastOffset) + 1)
        .stream()
        .map(Segment::summary)
        .toList();
  }

  /**
   * Reads complete batches into a new heap buffer.
   *
   * @see LogReader#read
   */
  public ReadResult read(long offset, int maxBytes) throws IOException {
    return reader().read(offset, maxBytes, ReadTarget.HEAP);
  }

  /** Returns a thread-safe reader for this log. */
  public LogReader reader() {
    return new LogReader(this);
  }

  /** Returns an immutable snapshot of this log's leader epochs. */
  public LeaderEpochCache epochs() {
    return epochs;
  }

  /**
   * Returns a verifier for the current state. Reads the epochs before the start offset, because
   * {@link #advanceLogStartOffset} updates them in the opposite order.
   */
  BatchVerifier batchVerifier() {
    LeaderEpochCache currentEpochs = epochs;
    return new BatchVerifier(currentEpochs, startOffset);
  }

  Disk disk() {
    return disk;
  }

  List<Segment> segmentsOnDisk() {
    List<Segment> onDisk = new ArrayList<>(segments);
    synchronized (obsoleteSegments) {
      onDisk.addAll(obsoleteSegments);
    }
    return onDisk;
  }

  /**
   * Estimates the heap for the closed segments and the abort indexes. It is the same on all
   * replicas, and takes constant time.
   */
  public long historyBytes() {
    return segments.closedHeapBytes() + (long) transactions.indexes().size() * Segment.HEAP_BYTES;
  }

  /** Estimates the heap for what can grow besides {@link #historyBytes}. Apply thread only. */
  public long heapBytes() {
    int otherFiles =
        segmentsOnDisk().size() - (segments.size() - 1) + transactions.obsoleteIndexes().size();
    return (long) otherFiles * Segment.HEAP_BYTES
        + (long) transactions.open().size() * HeapLimit.MAP_ENTRY_BYTES
        + (long) epochs.epochs().size() * HeapLimit.LIST_ELEMENT_BYTES
        + appendTimes.heapBytes();
  }

  public AppendTimes appendTimes() {
    return appendTimes;
  }

  /** Returns the timestamp lookups for this log. */
  public LogTimestamps timestamps() {
    return new LogTimestamps(this);
  }

  /** Returns a snapshot of the segment list. The last is the active segment. */
  SegmentList currentSegments() {
    return segments;
  }

  /**
   * Captures the current state for a checkpoint. Does no I/O: the checkpoint thread uses the result
   * to fsync and delete files.
   */
  public LogCapture capture() {
    List<SegmentSummary> summaries = new ArrayList<>();
    Map<Long, RemoteSegment> remoteSegments = new HashMap<>();
    List<Segment.PendingFlush> pendingFlushes = new ArrayList<>();
    for (Segment segment : segments) {
      summaries.add(segment.summary());
      segment.remoteObject().ifPresent(object -> remoteSegments.put(segment.baseOffset(), object));
      Optional<Segment.PendingFlush> pendingFlush = segment.pendingFlush();
      if (pendingFlush.isPresent()) {
        pendingFlushes.add(pendingFlush.get());
      }
    }
    List<Segment> obsolete;
    synchronized (obsoleteSegments) {
      obsolete = List.copyOf(obsoleteSegments);
    }
    LogCheckpoint checkpoint =
        new LogCheckpoint(
            startOffset,
            endOffset,
            summaries,
            epochs.epochs(),
            transactions.open(),
            transactions.indexes().stream().map(AbortIndex::summary).toList(),
            remoteSegments,
            appendTimes.marks());
    return new CapturedLog(
        this,
        checkpoint,
        pendingFlushes,
        transactions.indexes(),
        obsolete,
        transactions.obsoleteIndexes(),
        directoryVersion);
  }

  /** Closes all files without fsyncing or deleting anything. Subsequent reads fail. */
  @Override
  public void close() throws IOException {
    synchronized (deletionLock) {
      closed = true;
    }
    eraser.close();
    for (AbortIndex index : transactions.indexesOnDisk()) {
      index.close();
    }
    for (Segment segment : segments) {
      segment.close();
    }
    List<Segment> obsolete;
    synchronized (obsoleteSegments) {
      obsolete = List.copyOf(obsoleteSegments);
    }
    for (Segment segment : obsolete) {
      segment.close();
    }
  }

  boolean needsDirectoryFlush(long version) {
    return version > flushedDirectoryVersion;
  }

  void markDirectoryFlushed(long version) {
    flushedDirectoryVersion = version;
  }

  void deleteFiles(List<Segment> obsolete, List<AbortIndex> obsoleteIndexes) throws IOException {
    synchronized (deletionLock) {
      if (closed) {
        return;
      }
      for (Segment segment : obsolete) {
        segment.delete();
      }
      transactions.delete(obsoleteIndexes);
    }
    synchronized (obsoleteSegments) {
      obsoleteSegments.removeAll(Set.copyOf(obsolete));
    }
  }

  private void ensureNotFailed() throws IOException {
    if (failed) {
      throw new IOException(
          "log is not writable after an earlier write failure: directory=" + directory);
    }
  }

  /** The result of {@link PartitionLog#capture}. */
  private record CapturedLog(
      PartitionLog log,
      LogCheckpoint checkpoint,
      List<Segment.PendingFlush> pendingFlushes,
      List<AbortIndex> abortIndexes,
      List<Segment> obsoleteSegments,
      List<AbortIndex> obsoleteIndexes,
      long directoryVersion)
      implements LogCapture {
    @Override
    public void flush() throws IOException {
      for (Segment.PendingFlush pendingFlush : pendingFlushes) {
        pendingFlush.flush();
      }
      for (AbortIndex index : abortIndexes) {
        index.flush();
      }
      if (log.needsDirectoryFlush(directoryVersion)) {
        log.disk.forceDirectory(log.directory());
        log.disk.forceDirectory(log.directory().toAbsolutePath().getParent());
        log.markDirectoryFlushed(directoryVersion);
      }
    }

    @Override
    public List<LogFile> files() {
      return checkpoint.files();
    }

    @Override
    public Optional<ObsoleteFiles> obsoleteFiles() {
      return obsoleteSegments.isEmpty() && obsoleteIndexes.isEmpty()
          ? Optional.empty()
          : Optional.of(new ObsoleteLogFiles(log, obsoleteSegments, obsoleteIndexes));
    }
  }

  private record ObsoleteLogFiles(
      PartitionLog log, List<Segment> segments, List<AbortIndex> indexes)
      implements LogCapture.ObsoleteFiles {
    @Override
    public void delete() throws IOException {
      log.deleteFiles(segments, indexes);
    }
  }
}
