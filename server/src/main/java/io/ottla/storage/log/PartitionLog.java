package io.ottla.storage.log;

import io.ottla.platform.disk.Disk;
import io.ottla.storage.record.BatchFormat;
import io.ottla.storage.record.BatchPatch;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.segment.BatchVerifier;
import io.ottla.storage.segment.LeaderEpochCache;
import io.ottla.storage.segment.LogFile;
import io.ottla.storage.segment.OpenFiles;
import io.ottla.storage.segment.ReadResult;
import io.ottla.storage.segment.ReadTarget;
import io.ottla.storage.segment.Segment;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * One replica of a partition: its record batches, in segments. Holds the offsets {@code
 * [startOffset, endOffset)}.
 *
 * <h2>On disk</h2>
 *
 * A directory of {@link Segment}s; other files in it are left alone. Nothing is durable before
 * {@link LogCapture#force}. After a crash the files are cut back to the last checkpoint, and later
 * entries are applied again.
 *
 * <h2>Always true</h2>
 *
 * The bytes of the segments' {@code .log} files depend only on the calls of {@link #append}, {@link
 * #trimFront}, {@link #compact}, {@link #closeSegment} and {@link #configure}. Replicas that make
 * the same calls hold the same files. The last segment is the active one; every other is closed and
 * not empty. Each segment begins where the one before it ends. Trimmed and compacted files keep
 * their names until {@link LogCapture#removeDoomed}, since an older checkpoint still names them.
 *
 * <h2>Threads</h2>
 *
 * One writer, the group's apply thread, calls {@code append}, {@code trimFront}, {@code compact},
 * {@code configure} and {@code capture}. Any thread may call the getters and read. The end offset
 * is published after the bytes, and the start offset before anything is removed. A compacted
 * segment is published when it is whole. Readers of the segments that it replaces then look up the
 * segment again.
 *
 * <h2>Failure</h2>
 *
 * After a failed write nothing more is appended: only a restore may judge the tail. Damaged bytes
 * are never given to a reader; {@link LogRepair} repairs them.
 */
public final class PartitionLog implements AutoCloseable {
  private final Disk disk;
  private final Path directory;
  private final OpenFiles openFiles;
  private final LogRepair repair =
      new LogRepair(() -> this.segments, this::presentSegments, this::judge);
  private final LogTransactions transactions = new LogTransactions();
  private LogConfig config;
  private boolean failed;

  /** Counts created and removed names; changes above {@link #forcedNames} are not durable. */
  private long namesVersion;

  private volatile long forcedNames;
  private volatile List<Segment> segments;
  private volatile LeaderEpochCache epochs;
  private volatile long startOffset;
  private volatile long endOffset;

  /** Trimmed and compacted segments whose files still exist; guarded by itself. */
  private final List<Segment> doomed = new ArrayList<>();

  /**
   * Held while files are removed, and guards {@link #closed}. After {@link #close}, another log may
   * use the directory's name at once, and its files must not be removed.
   */
  private final Object removal = new Object();

  private boolean closed;

  private PartitionLog(
      Disk disk, Path directory, LogConfig config, OpenFiles openFiles, List<Segment> segments) {
    this.disk = disk;
    this.directory = directory;
    this.config = config;
    this.openFiles = openFiles;
    this.segments = List.copyOf(segments);
    this.epochs = new LeaderEpochCache(List.of());
  }

  /** Creates an empty log; existing segment files in the directory are removed. */
  public static PartitionLog create(
      Disk disk, Path directory, LogConfig config, OpenFiles openFiles) throws IOException {
    new LogRestorer(disk, directory, config, openFiles).clear();
    Segment first = Segment.create(disk, directory, openFiles, 0, 0, config.indexIntervalBytes());
    PartitionLog log = new PartitionLog(disk, directory, config, openFiles, List.of(first));
    log.namesVersion = 1;
    return log;
  }

  /**
   * Restores the log as it was when the checkpoint was captured. Bytes that its files have lost
   * since are damage: readers never get them, and they are repaired when there are copies.
   */
  public static PartitionLog restore(
      Disk disk, Path directory, LogConfig config, OpenFiles openFiles, LogCheckpoint checkpoint)
      throws IOException {
    LogRestorer restorer = new LogRestorer(disk, directory, config, openFiles);
    List<Segment> segments = restorer.restore(checkpoint);
    PartitionLog log = new PartitionLog(disk, directory, config, openFiles, segments);
    restorer.damage().forEach(log.repair::note);
    log.epochs = new LeaderEpochCache(checkpoint.epochs());
    log.startOffset = checkpoint.startOffset();
    log.endOffset = checkpoint.endOffset();
    log.transactions.restore(checkpoint.transactions());
    return log;
  }

  /**
   * Appends one batch. A new segment begins if the active one is full or old.
   *
   * @param batch its position and bytes are not changed
   * @param leaderEpoch at least {@link #latestEpoch}
   * @param appendTimeMs the leader's clock; the only time on which the log's files depend
   * @return the offset of the batch's first record
   */
  public long append(ByteBuffer batch, int leaderEpoch, long appendTimeMs) throws IOException {
    int sizeBytes = batch.remaining();
    BatchPatch.requireWhole(batch);
    requireUnfailed();
    long baseOffset = endOffset;
    LeaderEpochCache extended = epochs.withAppend(leaderEpoch, baseOffset);
    long nextOffset =
        baseOffset + batch.getInt(batch.position() + BatchFormat.LAST_OFFSET_DELTA) + 1;
    failed = true;
    if (isFull(segments.getLast().summary(), sizeBytes, nextOffset, appendTimeMs)) {
      roll();
    }
    ByteBuffer patched = BatchPatch.patched(batch, sizeBytes, baseOffset, leaderEpoch);
    epochs = extended;
    segments.getLast().append(patched, sizeBytes, appendTimeMs);
    failed = false;
    endOffset = nextOffset;
    return baseOffset;
  }

  /**
   * Moves the start forward. Segments that lie entirely below the new start leave the log, even the
   * active one. Does nothing if the new start is at or below the present one.
   *
   * @param newStartOffset at most {@link #endOffset}
   */
  public void trimFront(long newStartOffset) throws IOException {
    if (newStartOffset > endOffset) {
      throw new IllegalArgumentException(
          "behind the end: newStartOffset=%d endOffset=%d".formatted(newStartOffset, endOffset));
    }
    if (newStartOffset <= startOffset) {
      return;
    }
    startOffset = newStartOffset;
    epochs = epochs.trimmedTo(newStartOffset);
    transactions.forget(0, newStartOffset);
    if (newStartOffset == endOffset) {
      closeSegment();
    }
    List<Segment> remaining = segments;
    int first = 0;
    while (first < remaining.size() - 1 && remaining.get(first).nextOffset() <= newStartOffset) {
      first++;
    }
    if (first > 0) {
      synchronized (doomed) {
        doomed.addAll(remaining.subList(0, first));
      }
      segments = List.copyOf(remaining.subList(first, remaining.size()));
    }
  }

  /**
   * Rewrites a run of closed segments as one, which holds only the records that stay, at their
   * offsets. The result has new files; {@link LogCapture#removeDoomed} removes the old ones.
   *
   * @return false if there is no such run below the stable end, or if one file cannot hold the
   *     remaining records; the log is unchanged then
   * @throws CorruptBatchException if the run holds a damaged batch that cannot be repaired. This
   *     replica must then stop, since replicas with whole bytes have compacted the run
   */
  public boolean compact(Compaction compaction) throws IOException {
    requireUnfailed();
    List<Segment> current = segments;
    int first = indexOf(current, compaction.firstBaseOffset());
    int behind = indexOf(current, compaction.nextOffset());
    if (first < 0
        || behind <= first
        || compaction.nextOffset() > stableOffset()
        || compaction.nextOffset() - compaction.firstBaseOffset() > Integer.MAX_VALUE) {
      return false;
    }
    List<Segment> run = current.subList(first, behind);
    failed = true;
    Optional<Segment> compacted = rewrite(run, compaction);
    failed = false;
    if (compacted.isEmpty()) {
      return false;
    }
    List<Segment> shorter = new ArrayList<>(current);
    shorter.subList(first, behind).clear();
    shorter.add(first, compacted.get());
    segments = List.copyOf(shorter);
    transactions.forget(compaction.firstBaseOffset(), compaction.nextOffset());
    synchronized (doomed) {
      doomed.addAll(run);
    }
    return true;
  }

  private Optional<Segment> rewrite(List<Segment> run, Compaction compaction) throws IOException {
    SegmentSummary first = run.getFirst().summary();
    Segment target =
        Segment.create(
            disk,
            directory,
            openFiles,
            first.baseOffset(),
            first.compactions() + 1,
            config.indexIntervalBytes());
    namesVersion++;
    try {
      SegmentRewriter rewriter =
          new SegmentRewriter(target, compaction, repair, transactions.abortedBatches());
      if (!rewriter.rewrite(run)) {
        target.remove();
        return Optional.empty();
      }
    } catch (IOException | RuntimeException | Error e) {
      target.close();
      throw e;
    }
    long lastAppendTimeMs = first.lastAppendTimeMs();
    for (Segment segment : run) {
      lastAppendTimeMs = Math.max(lastAppendTimeMs, segment.summary().lastAppendTimeMs());
    }
    target.seal(first.firstAppendTimeMs(), lastAppendTimeMs);
    return Optional.of(target);
  }

  /**
   * Closes the active segment, unless it is empty. All records are then in files that never change.
   */
  public void closeSegment() throws IOException {
    if (segments.getLast().summary().sizeBytes() > 0) {
      roll();
    }
  }

  /** Replaces the configuration; existing files stay as they are. */
  public void configure(LogConfig newConfig) {
    config = newConfig;
  }

  /** The first offset that may be read. */
  public long startOffset() {
    return startOffset;
  }

  /** The offset that the next record gets. */
  public long endOffset() {
    return endOffset;
  }

  /** The stable end: the first offset of an open transaction, or else the end. It only grows. */
  public long stableOffset() {
    long end = endOffset; // first, as a transaction is opened before the end moves
    return Math.max(startOffset, Math.min(end, transactions.firstOpenOffset()));
  }

  public LogTransactions transactions() {
    return transactions;
  }

  /** The first offset of the active segment. Compaction leaves alone what is there or behind it. */
  public long activeOffset() {
    return segments.getLast().baseOffset();
  }

  /** The size of the segments' {@code .log} files in bytes. */
  public long sizeBytes() {
    long total = 0;
    for (Segment segment : segments) {
      total += segment.summary().sizeBytes();
    }
    return total;
  }

  /** The latest leader epoch that appended to this log; -1 if there is none. */
  public int latestEpoch() {
    return epochs.latestEpoch();
  }

  /** The finder and repairer of this log's damage. */
  public LogRepair repair() {
    return repair;
  }

  public Path directory() {
    return directory;
  }

  /** The segments in the order of their offsets; the last one is the active one. */
  public List<SegmentSummary> segments() {
    return segments.stream().map(Segment::summary).toList();
  }

  /**
   * Reads whole batches into new memory on the heap.
   *
   * @see LogReader#read
   */
  public ReadResult read(long offset, int maxBytes) throws IOException {
    return reader().read(offset, maxBytes, ReadTarget.HEAP);
  }

  /** The reader of this log's batches. */
  public LogReader reader() {
    return new LogReader(this);
  }

  /** The leader epochs of this log's records, as they are now. */
  public LeaderEpochCache epochs() {
    return epochs;
  }

  /** Reads the history before the start offset, since a trim moves the start first. */
  BatchVerifier judge() {
    LeaderEpochCache history = epochs;
    return new BatchVerifier(history, startOffset);
  }

  private List<Segment> presentSegments() {
    List<Segment> present = new ArrayList<>(segments);
    synchronized (doomed) {
      present.addAll(doomed);
    }
    return present;
  }

  /** The finder of times in this log. */
  public LogTimes times() {
    return new LogTimes(this);
  }

  /** Returns the segments as they are now; the last one is the active one. */
  List<Segment> currentSegments() {
    return segments;
  }

  /**
   * Captures the state that a checkpoint needs now. Another thread forces and removes the files.
   */
  public LogCapture capture() {
    List<SegmentSummary> summaries = new ArrayList<>();
    List<Segment.Unforced> unforced = new ArrayList<>();
    for (Segment segment : segments) {
      summaries.add(segment.summary());
      Optional<Segment.Unforced> part = segment.unforced();
      if (part.isPresent()) {
        unforced.add(part.get());
      }
    }
    List<Segment> removable;
    synchronized (doomed) {
      removable = List.copyOf(doomed);
    }
    LogCheckpoint checkpoint =
        new LogCheckpoint(
            startOffset, endOffset, summaries, epochs.epochs(), transactions.ranges());
    return new CapturedLog(this, disk, checkpoint, unforced, removable, namesVersion);
  }

  /** Closes the files; forces and removes nothing. Readers fail from now on. */
  @Override
  public void close() throws IOException {
    synchronized (removal) {
      closed = true;
    }
    for (Segment segment : segments) {
      segment.close();
    }
    List<Segment> left;
    synchronized (doomed) {
      left = List.copyOf(doomed);
    }
    for (Segment segment : left) {
      segment.close();
    }
  }

  boolean hasUnforcedNames(long version) {
    return version > forcedNames;
  }

  void namesForced(long version) {
    forcedNames = version;
  }

  void remove(List<Segment> trimmed) throws IOException {
    synchronized (removal) {
      if (closed) {
        return;
      }
      for (Segment segment : trimmed) {
        segment.remove();
      }
    }
    synchronized (doomed) {
      doomed.removeAll(trimmed);
    }
  }

  private boolean isFull(SegmentSummary active, int moreBytes, long nextOffset, long appendTimeMs) {
    if (active.sizeBytes() == 0) {
      return false;
    }
    long sizeBytes = active.sizeBytes() + moreBytes;
    return sizeBytes > config.segmentBytes()
        || sizeBytes > Integer.MAX_VALUE
        || nextOffset - active.baseOffset() > Integer.MAX_VALUE
        || appendTimeMs - active.firstAppendTimeMs() >= config.segmentMs();
  }

  private void roll() throws IOException {
    List<Segment> longer = new ArrayList<>(segments);
    longer.getLast().seal();
    longer.add(
        Segment.create(disk, directory, openFiles, endOffset, 0, config.indexIntervalBytes()));
    namesVersion++;
    segments = List.copyOf(longer);
  }

  /** Returns the index of the segment with this base offset; -1 if there is none. */
  private static int indexOf(List<Segment> segments, long baseOffset) {
    for (int i = 0; i < segments.size(); i++) {
      if (segments.get(i).baseOffset() == baseOffset) {
        return i;
      }
    }
    return -1;
  }

  private void requireUnfailed() throws IOException {
    if (failed) {
      throw new IOException("an earlier write failed: directory=" + directory);
    }
  }

  /** The result of {@link PartitionLog#capture}. */
  private record CapturedLog(
      PartitionLog log,
      Disk disk,
      LogCheckpoint checkpoint,
      List<Segment.Unforced> unforced,
      List<Segment> doomed,
      long namesVersion)
      implements LogCapture {
    @Override
    public void force() throws IOException {
      for (Segment.Unforced segment : unforced) {
        segment.force();
      }
      if (log.hasUnforcedNames(namesVersion)) {
        disk.forceDirectory(log.directory());
        disk.forceDirectory(log.directory().toAbsolutePath().getParent());
        log.namesForced(namesVersion);
      }
    }

    @Override
    public List<LogFile> files() {
      return checkpoint.files();
    }

    @Override
    public void removeDoomed() throws IOException {
      log.remove(doomed);
    }
  }
}
