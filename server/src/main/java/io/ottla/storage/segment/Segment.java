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
 * One append-only file of record batches, with offsets {@code [baseOffset, nextOffset)}, and its
 * two indexes. Written bytes never change, except when damaged batches are repaired.
 *
 * <h2>On disk</h2>
 *
 * <pre>{@code
 * 00000000000000001000.log          batch | batch | …          {@link BatchFormat} draws them
 * 00000000000000001000.index        {@link OffsetIndex}
 * 00000000000000001000.timeindex    {@link TimeIndex}
 * }</pre>
 *
 * {@link SegmentNames} gives the names of a compacted segment. The indexes are kept in memory while
 * the segment is written, and checkpoints write them to disk. A closed segment's indexes are read
 * when they are needed, and the garbage collector may discard them.
 *
 * <h2>Always true</h2>
 *
 * The file's first {@code sizeBytes} are whole batches. Each begins at the offset where the one
 * before it ends. Offsets removed by compaction are missing within batches, never between them. Any
 * other bytes are damage, which is never given to a reader. An index that does not fit the batches
 * is rebuilt from them.
 *
 * <h2>Threads</h2>
 *
 * One writer, the group's apply thread. Any thread reads below the published size, and may replace
 * damaged batches there with whole ones. {@link Unforced#force} and {@link #remove} belong to the
 * checkpoint thread.
 *
 * <h2>Failure</h2>
 *
 * After a failed write or force the file's tail is unknown: the log must be restored.
 */
public final class Segment {
  private static final Logger LOG = LoggerFactory.getLogger(Segment.class);
  private static final AtomicReferenceFieldUpdater<Segment, @Nullable SegmentIndexes> INDEXES =
      AtomicReferenceFieldUpdater.newUpdater(Segment.class, SegmentIndexes.class, "indexes");

  private final Disk disk;
  private final Path directory;
  private final OpenFiles.FileSlot file;

  /** The interval of this segment's indexes, rebuilt ones included. */
  private final int indexIntervalBytes;

  private volatile SegmentEnd extent;

  /** The indexes in memory; null while a closed segment's indexes are on disk. */
  private volatile @Nullable SegmentIndexes indexes;

  private volatile SoftReference<SegmentIndexes> loadedIndexes = new SoftReference<>(null);

  /**
   * Indexes that a reader of an open segment had to rebuild, for the apply thread to continue with.
   * Not used once the segment is closed, since they may end before it does.
   */
  private volatile @Nullable Rebuilt rebuilt;

  /** The failure that left the file's content unknown; null while all writes have succeeded. */
  private volatile @Nullable IOException doubt;

  private volatile long forcedBytes;

  /** The number of offset entries that were written last; -1 before the first write. */
  private int writtenOffsetEntries = -1;

  /** The end and the state of the segment. Immutable; published as a whole. */
  private record SegmentEnd(SegmentSummary summary, long nextOffset, boolean closed) {}

  /** Indexes that end at a position. */
  private record Rebuilt(SegmentIndexes indexes, long sizeBytes, long nextOffset) {}

  private Segment(
      Disk disk,
      Path directory,
      OpenFiles.FileSlot file,
      SegmentEnd extent,
      int indexIntervalBytes) {
    this.indexIntervalBytes = indexIntervalBytes;
    this.disk = disk;
    this.directory = directory;
    this.file = file;
    this.extent = extent;
    this.forcedBytes = extent.summary.sizeBytes();
  }

  /** Creates a new, empty segment and its file. */
  public static Segment create(
      Disk disk,
      Path directory,
      OpenFiles openFiles,
      long baseOffset,
      int compactions,
      int indexIntervalBytes)
      throws IOException {
    SegmentSummary summary = new SegmentSummary(baseOffset, compactions, 0, 0, -1, 0);
    Path path = directory.resolve(SegmentNames.name(summary, SegmentNames.LOG));
    disk.open(path, Disk.OpenMode.CREATE).close();
    Segment segment =
        new Segment(
            disk,
            directory,
            openFiles.slot(disk, path),
            new SegmentEnd(summary, baseOffset, false),
            indexIntervalBytes);
    segment.indexes = SegmentIndexes.empty(baseOffset);
    segment.forcedBytes = -1;
    return segment;
  }

  /** Returns the segment of an existing file, which is already cut to the summary's size. */
  public static Segment open(
      Disk disk,
      Path directory,
      OpenFiles openFiles,
      SegmentSummary summary,
      long nextOffset,
      int indexIntervalBytes) {
    Path path = directory.resolve(SegmentNames.name(summary, SegmentNames.LOG));
    return new Segment(
        disk,
        directory,
        openFiles.slot(disk, path),
        new SegmentEnd(summary, nextOffset, true),
        indexIntervalBytes);
  }

  Path path() {
    return file.path();
  }

  /** The part of the segment that is published now. */
  public SegmentVerifier.SurveyBounds bounds() {
    SegmentEnd now = extent;
    return new SegmentVerifier.SurveyBounds(now.summary, now.nextOffset);
  }

  /** Runs an operation on the open file. */
  public <T> T using(SegmentCheck.Use<T> use) throws IOException {
    DiskFile open = file.acquire();
    try {
      return use.with(open);
    } finally {
      file.release();
    }
  }

  public long baseOffset() {
    return extent.summary.baseOffset();
  }

  public long nextOffset() {
    return extent.nextOffset;
  }

  public SegmentSummary summary() {
    return extent.summary;
  }

  /** Writes a batch whose base offset and epoch are set, then publishes it. */
  public void append(ByteBuffer batch, int sizeBytes, long appendTimeMs) throws IOException {
    SegmentEnd before = extent;
    SegmentSummary summary = before.summary;
    long lastOffset = before.nextOffset + batch.getInt(BatchFormat.LAST_OFFSET_DELTA);
    long maxTimestampMs = batch.getLong(BatchFormat.MAX_TIMESTAMP);
    adoptRebuilt();
    DiskFile open = file.acquire();
    try {
      open.write(batch, summary.sizeBytes());
    } finally {
      file.release();
    }
    held().append(lastOffset, maxTimestampMs, summary.sizeBytes(), sizeBytes, indexIntervalBytes);
    boolean first = summary.sizeBytes() == 0;
    extent =
        new SegmentEnd(
            new SegmentSummary(
                summary.baseOffset(),
                summary.compactions(),
                summary.sizeBytes() + sizeBytes,
                first ? appendTimeMs : Math.max(appendTimeMs, summary.lastAppendTimeMs()),
                Math.max(maxTimestampMs, summary.maxTimestampMs()),
                first ? appendTimeMs : summary.firstAppendTimeMs()),
            lastOffset + 1,
            false);
  }

  /** Closes the segment for appending. */
  public void seal() throws IOException {
    adoptRebuilt();
    held().close();
    extent = new SegmentEnd(extent.summary, extent.nextOffset, true);
    rebuilt = null;
  }

  /** Closes a segment that replaces others for appending, and gives it their append times. */
  public void seal(long firstAppendTimeMs, long lastAppendTimeMs) throws IOException {
    seal();
    SegmentSummary summary = extent.summary;
    extent =
        new SegmentEnd(
            new SegmentSummary(
                summary.baseOffset(),
                summary.compactions(),
                summary.sizeBytes(),
                lastAppendTimeMs,
                summary.maxTimestampMs(),
                firstAppendTimeMs),
            extent.nextOffset,
            true);
  }

  /**
   * Returns whole batches from the first one that reaches {@code offset}, with one read of the file
   * if possible.
   *
   * @param judge the log's judge; it knows the epoch of the offset
   * @param target the memory for the batches
   * @return at most {@code maxBytes}, but at least one batch
   * @throws CorruptBatchException if this batch is damaged, or a batch on the way to it
   */
  public ByteBuffer read(long offset, int maxBytes, BatchVerifier judge, ReadTarget target)
      throws IOException {
    SegmentIndexes current = indexes();
    try {
      return using(open -> reader(open, judge).read(current, offset, maxBytes, target));
    } catch (WrongIndexException e) {
      SegmentIndexes rebuilt = rebuildAfter(e);
      return using(open -> reader(open, judge).read(rebuilt, offset, maxBytes, target));
    }
  }

  /** Returns a reader of the published part of the open file. */
  SegmentReader reader(DiskFile open, BatchVerifier judge) {
    return new SegmentReader(open, file.path(), baseOffset(), extent.summary.sizeBytes(), judge);
  }

  /**
   * Overwrites damaged bytes with whole batches, below the published size. Any thread may call
   * this; {@link #forceOverwritten} must follow.
   */
  public void overwrite(ByteBuffer whole, long positionBytes) throws IOException {
    DiskFile open = file.acquire();
    try {
      open.write(whole, positionBytes);
    } catch (IOException e) {
      doubt = e;
      throw e;
    } finally {
      file.release();
    }
  }

  /**
   * Makes the bytes of {@link #overwrite} durable. Discards loaded indexes, since they may lack the
   * repaired batches.
   */
  public void forceOverwritten() throws IOException {
    DiskFile open = file.acquire();
    try {
      open.force();
    } catch (IOException e) {
      doubt = e;
      throw e;
    } finally {
      file.release();
    }
    loadedIndexes = new SoftReference<>(null);
  }

  /**
   * Returns the state that {@link Unforced#force} has to make durable; empty if there is none.
   * Called by the apply thread.
   */
  public Optional<Unforced> unforced() {
    SegmentEnd now = extent;
    SegmentIndexes held = indexes;
    boolean forced = forcedBytes >= now.summary.sizeBytes() && (held == null || !now.closed);
    return forced && doubt == null ? Optional.empty() : Optional.of(unforced(now, held));
  }

  private Unforced unforced(SegmentEnd now, @Nullable SegmentIndexes held) {
    int offsetEntries = held == null ? 0 : held.offsets().count();
    int timeEntries = held == null ? 0 : held.times().count();
    return new Unforced(
        this, now.summary.sizeBytes(), now.closed, held, offsetEntries, timeEntries);
  }

  /**
   * The state of a segment at one moment, not yet durable.
   *
   * @param indexes null if they are on disk
   */
  public record Unforced(
      Segment segment,
      long sizeBytes,
      boolean closed,
      @Nullable SegmentIndexes indexes,
      int offsetEntries,
      int timeEntries) {
    /**
     * Forces the log file and writes the indexes. Called by the checkpoint thread or by a restore,
     * one at a time.
     */
    public void force() throws IOException {
      segment.forceLog(sizeBytes);
      segment.writeIndexes(this);
    }
  }

  /** Deletes the files. Open readers may finish; new ones fail. */
  public void remove() throws IOException {
    close();
    for (String suffix :
        new String[] {SegmentNames.OFFSET_INDEX, SegmentNames.TIME_INDEX, SegmentNames.LOG}) {
      disk.delete(directory.resolve(SegmentNames.name(extent.summary, suffix)));
    }
  }

  public void close() throws IOException {
    file.close();
  }

  /**
   * Opens the segment for appending, during a restore. The indexes on disk are trusted up to the
   * last entry that leads to its batch. Headers behind that entry are read. Indexes that cannot be
   * trusted are rebuilt.
   *
   * @return whether the indexes were rebuilt and are complete, so that they should be written
   */
  public boolean reopen() throws IOException {
    SegmentEnd now = extent;
    Optional<SegmentIndexes> trusted =
        using(open -> SegmentIndexes.loadTail(disk, directory, tail(open, bounds())));
    SegmentIndexes found = trusted.isPresent() ? trusted.get() : scan(now, false);
    indexes = found;
    extent = new SegmentEnd(now.summary, now.nextOffset, false);
    return trusted.isEmpty() && !found.isPartial();
  }

  private IndexTail tail(DiskFile open, SegmentVerifier.SurveyBounds within) {
    return new IndexTail(open, file.path(), within, indexIntervalBytes);
  }

  /** Returns whether neither index has an entry; valid after {@link #reopen}. */
  public boolean indexesAreEmpty() {
    return held().offsets().count() == 0 && held().times().count() == 0;
  }

  /** Writes rebuilt indexes, during a restore. */
  public void writeIndexes() throws IOException {
    writeIndexes(unforced(extent, held()));
  }

  /**
   * Builds indexes from the batches: by their headers or, if the headers do not fit, from whole
   * batches only.
   */
  private SegmentIndexes scan(SegmentEnd of, boolean closed) throws IOException {
    SegmentVerifier.SurveyBounds within =
        new SegmentVerifier.SurveyBounds(of.summary, of.nextOffset);
    SegmentIndexes made =
        using(
            open -> {
              IndexTail all = tail(open, within);
              SegmentIndexes empty = SegmentIndexes.empty(of.summary.baseOffset());
              return all.walk(empty, 0, of.summary.baseOffset()) ? empty : all.survey();
            });
    if (closed) {
      made.close();
    }
    return made;
  }

  /** Returns indexes that are built anew, since an entry did not lead to its batch. */
  SegmentIndexes rebuildAfter(WrongIndexException wrong) throws IOException {
    SegmentEnd now = extent;
    SegmentIndexes made = scan(now, now.closed);
    if (!now.closed) {
      rebuilt = new Rebuilt(made, now.summary.sizeBytes(), now.nextOffset);
      if (extent.closed) {
        rebuilt = null;
      }
    } else if (made.isPartial()) {
      loadedIndexes = new SoftReference<>(made);
    } else {
      indexes = made;
    }
    LOG.warn("rebuilt index: file={} reason={}", file.path(), wrong.getMessage());
    return made;
  }

  /**
   * Continues with indexes that a reader had to rebuild. Called by the apply thread before it
   * appends or closes the segment.
   */
  private void adoptRebuilt() throws IOException {
    Rebuilt found = rebuilt;
    if (found == null) {
      return;
    }
    rebuilt = null;
    boolean isComplete =
        using(open -> tail(open, bounds()).walk(found.indexes, found.sizeBytes, found.nextOffset));
    if (isComplete) {
      indexes = found.indexes;
    }
  }

  /** The indexes of an open segment, which are always in memory. */
  private SegmentIndexes held() {
    return Objects.requireNonNull(indexes, "the segment is closed");
  }

  /** Returns the indexes, as far as they are known; those of an open segment grow. */
  SegmentIndexes indexes() throws IOException {
    Rebuilt better = rebuilt;
    SegmentIndexes held = better == null || extent.closed ? indexes : better.indexes;
    if (held == null) {
      held = loadedIndexes.get();
    }
    if (held != null) {
      return held;
    }
    Optional<SegmentIndexes> loaded =
        using(open -> SegmentIndexes.load(disk, directory, tail(open, bounds())));
    if (loaded.isEmpty()) {
      return rebuildAfter(new WrongIndexException("missing, out of order or cut"));
    }
    loadedIndexes = new SoftReference<>(loaded.get());
    return loaded.get();
  }

  private void forceLog(long upToBytes) throws IOException {
    if (doubt != null) {
      throw new IOException("an earlier write failed: file=" + file.path(), doubt);
    }
    if (upToBytes <= forcedBytes) {
      return;
    }
    DiskFile open = file.acquire();
    try {
      open.force();
    } finally {
      file.release();
    }
    forcedBytes = upToBytes;
  }

  private void writeIndexes(Unforced unforced) throws IOException {
    SegmentIndexes held = unforced.indexes;
    if (held == null) {
      return;
    }
    int entries = unforced.offsetEntries;
    if (held.isPartial()) {
      letGo(unforced);
      return;
    }
    if (!unforced.closed && entries == writtenOffsetEntries) {
      return;
    }
    held.write(disk, directory, extent.summary, entries, unforced.timeEntries, unforced.closed);
    writtenOffsetEntries = entries;
    letGo(unforced);
  }

  /**
   * Releases a closed segment's indexes, unless a reader has replaced them meanwhile. They are on
   * disk, or they lack damaged batches and are never written.
   */
  private void letGo(Unforced unforced) {
    if (unforced.closed && INDEXES.compareAndSet(this, unforced.indexes, null)) {
      loadedIndexes = new SoftReference<>(unforced.indexes);
    }
  }
}
