package io.ottla.storage.log;

import io.ottla.platform.disk.Disk;
import io.ottla.storage.log.LogCheckpoint.AbortIndexSummary;
import io.ottla.storage.log.LogRepair.ScrubResult;
import io.ottla.storage.segment.BatchPosition;
import io.ottla.storage.segment.BatchVerifier;
import io.ottla.storage.segment.LeaderEpochCache;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.storage.segment.Segment;
import io.ottla.storage.segment.SegmentChecker;
import io.ottla.storage.segment.SegmentNames;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and repairs segment files that are not part of an open log: files copied from another
 * replica, or old files of this one. Stateless; the caller must have exclusive access to the files.
 */
public final class OfflineSegments {
  private static final Logger LOG = LoggerFactory.getLogger(OfflineSegments.class);

  private OfflineSegments() {}

  /**
   * Verifies every batch of a segment file, or every entry of an abort index, and repairs the
   * corrupt ones. The file must have the size recorded in the checkpoint.
   *
   * @param checkpoint the checkpoint that references the file
   * @return the scrub result; all counts are zero if the checkpoint does not reference the file
   */
  public static ScrubResult verifyAndRepair(
      Disk disk, Path file, LogCheckpoint checkpoint, RepairSource source) throws IOException {
    for (AbortIndexSummary summary : checkpoint.abortIndexes()) {
      if (file.endsWith(summary.fileName())) {
        try (AbortIndex index =
            AbortIndex.open(disk, file.getParent(), new OpenFileCache(1), summary)) {
          return index.scrub(source);
        }
      }
    }
    Optional<Segment> segment =
        openSegment(disk, file.getParent(), checkpoint, file.getFileName().toString());
    if (segment.isEmpty()) {
      return new ScrubResult(Optional.empty(), 0, 0, 0);
    }
    var segments = new SegmentList(List.of(segment.get()));
    LogRepair repair =
        new LogRepair(() -> segments, () -> segments, List::of, () -> verifierFor(checkpoint));
    repair.setSource(source);
    try {
      return repair.scrub(Optional.empty(), Long.MAX_VALUE);
    } finally {
      segment.get().close();
    }
  }

  /**
   * Returns a repair source backed by the checkpoint's segment files in a directory. Missing or
   * unreadable files yield no copy.
   */
  public static RepairSource asRepairSource(Disk disk, Path directory, LogCheckpoint checkpoint) {
    return (position, isValid) -> findBatch(disk, directory, checkpoint, position).filter(isValid);
  }

  /** Verifies the summarized entries of an abort index. Only reads, so its log may be open. */
  public static boolean isIntact(Disk disk, Path file, AbortIndexSummary summary)
      throws IOException {
    try (AbortIndex index = new AbortIndex(new OpenFileCache(1).newHandle(disk, file), summary)) {
      for (long positionBytes = 0; positionBytes < summary.sizeBytes(); ) {
        int intactBytes = index.entriesAt(positionBytes).map(ByteBuffer::remaining).orElse(0);
        if (intactBytes == 0) {
          return false;
        }
        positionBytes += intactBytes;
      }
      return true;
    }
  }

  private static Optional<ByteBuffer> findBatch(
      Disk disk, Path directory, LogCheckpoint checkpoint, BatchPosition position) {
    Optional<Segment> opened = Optional.empty();
    try {
      for (AbortIndexSummary summary : checkpoint.abortIndexes()) {
        if (position.isInAbortIndexOf(summary.baseOffset())) {
          try (AbortIndex index =
              new AbortIndex(
                  new OpenFileCache(1).newHandle(disk, directory.resolve(summary.fileName())),
                  summary)) {
            return index.entriesAt(position.positionBytes());
          }
        }
      }
      if (disk.exists(directory.resolve(position.fileName()))) {
        opened = openSegment(disk, directory, checkpoint, position.fileName());
      }
      if (opened.isEmpty()) {
        return Optional.empty();
      }
      Segment segment = opened.get();
      try {
        return new SegmentChecker(segment, () -> verifierFor(checkpoint))
            .batchAt(position.positionBytes());
      } finally {
        segment.close();
      }
    } catch (IOException e) {
      LOG.debug(
          "failed to read batch for repair: directory={} file={}",
          directory,
          position.fileName(),
          e);
      return Optional.empty();
    }
  }

  private static Optional<Segment> openSegment(
      Disk disk, Path directory, LogCheckpoint checkpoint, String fileName) {
    List<SegmentSummary> segments = checkpoint.segments();
    for (int i = 0; i < segments.size(); i++) {
      SegmentSummary summary = segments.get(i);
      boolean isLast = i == segments.size() - 1;
      long nextOffset = isLast ? checkpoint.endOffset() : segments.get(i + 1).baseOffset();
      if (SegmentNames.fileName(summary, SegmentNames.LOG_SUFFIX).equals(fileName)) {
        return Optional.of(
            Segment.open(
                disk,
                directory,
                new OpenFileCache(1),
                summary,
                nextOffset,
                LogConfig.DEFAULT_INDEX_INTERVAL_BYTES));
      }
    }
    return Optional.empty();
  }

  private static BatchVerifier verifierFor(LogCheckpoint checkpoint) {
    return new BatchVerifier(new LeaderEpochCache(checkpoint.epochs()), checkpoint.startOffset());
  }
}
