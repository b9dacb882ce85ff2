package io.ottla.storage.log;

import io.ottla.platform.codec.HeapBytes;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.FileLinker;
import io.ottla.platform.memory.HeapLimit;
import io.ottla.storage.segment.LeaderEpochCache.EpochStart;
import io.ottla.storage.segment.LogFile;
import io.ottla.storage.segment.RemoteSegment;
import io.ottla.storage.segment.Segment;
import io.ottla.storage.segment.SegmentNames;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The state of a log at a point in time, sufficient to truncate its files back to that point.
 * Immutable.
 *
 * <p>It is stored in a data group's checkpoint, in the format that {@link RecordCodecs} derives.
 *
 * @param startOffset the first readable offset
 * @param endOffset the offset of the next record to be appended
 * @param segments at least one segment, in offset order; the last is the active segment
 * @param epochs the leader epochs of the log's records, in ascending order
 * @param openTransactions the transactions that have not ended
 * @param abortIndexes the files that list the aborted transactions, in offset order
 * @param remoteSegments the objects of the offloaded segments, by base offset
 * @param appendTimes when the offsets were appended, in ascending order
 */
public record LogCheckpoint(
    long startOffset,
    long endOffset,
    @HeapBytes(Segment.HEAP_BYTES) List<SegmentSummary> segments,
    List<EpochStart> epochs,
    @HeapBytes(HeapLimit.MAP_ENTRY_BYTES) List<TransactionRange> openTransactions,
    @HeapBytes(Segment.HEAP_BYTES) List<AbortIndexSummary> abortIndexes,
    Map<Long, RemoteSegment> remoteSegments,
    List<AppendTimes.Mark> appendTimes) {

  /**
   * The size of an abort index, and the offsets {@code [firstOffset, endOffset)} that its
   * transactions span.
   *
   * @param baseOffset the base offset of the segment that was active when they aborted
   */
  public record AbortIndexSummary(
      long baseOffset, long sizeBytes, long firstOffset, long endOffset) {
    static AbortIndexSummary emptyAt(long baseOffset) {
      return new AbortIndexSummary(baseOffset, 0, Long.MAX_VALUE, 0);
    }

    /** Returns the name of the file within its partition directory. */
    public String fileName() {
      return SegmentNames.stem(baseOffset, 0) + SegmentNames.ABORT_INDEX_SUFFIX;
    }

    boolean overlaps(long fromOffset, long toOffset) {
      return firstOffset < toOffset && fromOffset < endOffset;
    }
  }

  public LogCheckpoint(
      long startOffset, long endOffset, List<SegmentSummary> segments, List<EpochStart> epochs) {
    this(startOffset, endOffset, segments, epochs, List.of(), List.of(), Map.of(), List.of());
  }

  public LogCheckpoint {
    segments = List.copyOf(segments);
    epochs = List.copyOf(epochs);
    if (segments.isEmpty() || startOffset < 0 || endOffset < startOffset) {
      throw new IllegalArgumentException(
          "invalid log checkpoint: startOffset=%d endOffset=%d segments=%d"
              .formatted(startOffset, endOffset, segments.size()));
    }
    if (openTransactions.stream().anyMatch(range -> range.endOffset() != TransactionRange.OPEN)) {
      throw new IllegalArgumentException("an open transaction has an end offset");
    }
  }

  /** Returns the checkpoint of an empty log that starts at the given offset. */
  public static LogCheckpoint emptyAt(long firstOffset) {
    SegmentSummary active = new SegmentSummary(firstOffset, 0, 0, 0, -1, 0);
    return new LogCheckpoint(firstOffset, firstOffset, List.of(active), List.of());
  }

  /**
   * Returns the checkpoint of the same log after all offloaded segments have been downloaded to
   * their files.
   */
  public LogCheckpoint withoutRemoteSegments() {
    return new LogCheckpoint(
        startOffset,
        endOffset,
        segments,
        epochs,
        openTransactions,
        abortIndexes,
        Map.of(),
        appendTimes);
  }

  /** Returns the segments that have files, in offset order. The last is the active segment. */
  public List<SegmentSummary> localSegments() {
    return segments.stream()
        .filter(segment -> !remoteSegments.containsKey(segment.baseOffset()))
        .toList();
  }

  /**
   * Returns whether a directory contains the file of every local segment, with at least the
   * recorded size. Does not read the files.
   */
  public boolean hasAllFilesIn(Disk disk, Path directory) throws IOException {
    for (SegmentSummary segment : localSegments()) {
      Path file = directory.resolve(SegmentNames.fileName(segment, SegmentNames.LOG_SUFFIX));
      if (!disk.exists(file) || disk.sizeBytes(file) < segment.sizeBytes()) {
        return false;
      }
    }
    return true;
  }

  /**
   * Hard-links the closed segments into another directory and creates an empty active segment
   * there, so that the log can be restored from either directory.
   *
   * @return the files that this checkpoint references
   * @throws IllegalStateException if the active segment is not empty
   */
  public List<LogFile> linkInto(Disk disk, FileLinker linker, Path directory, Path targetDirectory)
      throws IOException {
    if (segments.getLast().sizeBytes() > 0) {
      throw new IllegalStateException(
          "cannot hard-link a log whose active segment is not empty: " + directory);
    }
    List<SegmentSummary> local = localSegments();
    for (SegmentSummary segment : local.subList(0, local.size() - 1)) {
      for (String suffix :
          List.of(
              SegmentNames.LOG_SUFFIX,
              SegmentNames.OFFSET_INDEX_SUFFIX,
              SegmentNames.TIME_INDEX_SUFFIX)) {
        String name = SegmentNames.fileName(segment, suffix);
        if (suffix.equals(SegmentNames.LOG_SUFFIX) || disk.exists(directory.resolve(name))) {
          linker.link(directory.resolve(name), targetDirectory.resolve(name));
        }
      }
    }
    disk.open(
            targetDirectory.resolve(
                SegmentNames.fileName(segments.getLast(), SegmentNames.LOG_SUFFIX)),
            Disk.OpenMode.CREATE)
        .close();
    for (AbortIndexSummary index : abortIndexes) {
      Path source = directory.resolve(index.fileName());
      Path target = targetDirectory.resolve(index.fileName());
      if (index.baseOffset() == segments.getLast().baseOffset()) {
        // Still appended to, so it must not be shared. It is small, because its segment is empty.
        disk.writeDurably(target, disk.readAll(source));
      } else {
        linker.link(source, target);
      }
    }
    return files();
  }

  /**
   * Returns the files that this checkpoint references. Indexes that can be rebuilt are excluded.
   */
  public List<LogFile> files() {
    List<LogFile> files = new ArrayList<>();
    for (SegmentSummary segment : localSegments()) {
      files.add(
          new LogFile(
              Path.of(SegmentNames.fileName(segment, SegmentNames.LOG_SUFFIX)),
              segment.sizeBytes()));
    }
    for (AbortIndexSummary index : abortIndexes) {
      files.add(new LogFile(Path.of(index.fileName()), index.sizeBytes()));
    }
    return files;
  }
}
