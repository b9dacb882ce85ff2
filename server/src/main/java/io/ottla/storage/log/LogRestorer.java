package io.ottla.storage.log;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.storage.segment.BatchPosition;
import io.ottla.storage.segment.CorruptRange;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.storage.segment.RemoteSegment;
import io.ottla.storage.segment.Segment;
import io.ottla.storage.segment.SegmentNames;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Restores a log directory to a checkpoint. Truncates data written after the checkpoint, and
 * deletes the segments that it does not reference, whether newer, older or produced by a later
 * compaction. Reads only the unindexed tail of the active segment, and none of the closed segments.
 *
 * <p>A file that is missing or too short is padded with zeros, which are treated like any other
 * corruption. The rest of the log remains readable.
 *
 * <p>Single use; not thread-safe. Requires exclusive access to the directory.
 */
final class LogRestorer {
  private final Disk disk;
  private final Path directory;
  private final LogConfig config;
  private final OpenFileCache openFiles;
  private final List<CorruptRange> missingRanges = new ArrayList<>();

  LogRestorer(Disk disk, Path directory, LogConfig config, OpenFileCache openFiles) {
    this.disk = disk;
    this.directory = directory;
    this.config = config;
    this.openFiles = openFiles;
  }

  /** Deletes all segment files from the directory, creating the directory if necessary. */
  void clear() throws IOException {
    disk.createDirectories(directory);
    deleteFilesExcept(Set.of(), Set.of());
  }

  /**
   * Restores the checkpoint's segments and returns them in offset order. The last one is open for
   * appends.
   */
  List<Segment> restore(LogCheckpoint checkpoint) throws IOException {
    List<SegmentSummary> summaries = checkpoint.segments();
    Set<String> retainedStems = new HashSet<>();
    for (SegmentSummary summary : checkpoint.localSegments()) {
      retainedStems.add(SegmentNames.stem(summary.baseOffset(), summary.compactions()));
    }
    disk.createDirectories(directory);
    Set<String> retainedAbortIndexes = new HashSet<>();
    checkpoint.abortIndexes().forEach(index -> retainedAbortIndexes.add(index.fileName()));
    Map<String, Path> files = deleteFilesExcept(retainedStems, retainedAbortIndexes);
    List<Segment> segments = new ArrayList<>();
    for (int i = 0; i < summaries.size(); i++) {
      boolean active = i == summaries.size() - 1;
      long nextOffset = active ? checkpoint.endOffset() : summaries.get(i + 1).baseOffset();
      RemoteSegment object = checkpoint.remoteSegments().get(summaries.get(i).baseOffset());
      if (object != null) {
        segments.add(
            Segment.openRemote(disk, directory, openFiles, summaries.get(i), nextOffset, object));
      } else {
        truncateOrExtend(summaries.get(i), nextOffset, files);
        segments.add(openSegment(summaries.get(i), nextOffset, active));
      }
    }
    return segments;
  }

  /** Returns the ranges that {@link #restore} had to pad with zeros. */
  List<CorruptRange> missingRanges() {
    return missingRanges;
  }

  private Map<String, Path> deleteFilesExcept(
      Set<String> retainedStems, Set<String> retainedAbortIndexes) throws IOException {
    Map<String, Path> remainingFiles = new HashMap<>();
    for (Path path : disk.list(directory)) {
      String name = path.getFileName().toString();
      boolean isRetained =
          name.endsWith(SegmentNames.ABORT_INDEX_SUFFIX)
              ? retainedAbortIndexes.contains(name)
              : SegmentNames.stem(path)
                  .map(stem ->
                      retainedStems.contains(stem) && !name.endsWith(SegmentNames.PARTIAL_SUFFIX))
                  .orElse(true);
      if (isRetained) {
        remainingFiles.put(name, path);
      } else {
        disk.delete(path);
      }
    }
    return remainingFiles;
  }

  private void truncateOrExtend(SegmentSummary summary, long nextOffset, Map<String, Path> files)
      throws IOException {
    String name = SegmentNames.fileName(summary, SegmentNames.LOG_SUFFIX);
    Path path = directory.resolve(name);
    boolean exists = files.containsKey(name);
    long sizeBytes = exists ? disk.sizeBytes(path) : 0;
    if (exists && sizeBytes == summary.sizeBytes()) {
      return;
    }
    try (DiskFile file =
        disk.open(path, exists ? Disk.OpenMode.READ_WRITE : Disk.OpenMode.CREATE)) {
      if (sizeBytes > summary.sizeBytes()) {
        file.truncate(summary.sizeBytes());
      } else if (summary.sizeBytes() > 0) {
        file.write(ByteBuffer.allocate(1), summary.sizeBytes() - 1);
        missingRanges.add(missingRange(path, summary, sizeBytes, nextOffset));
      }
      if (sizeBytes < summary.sizeBytes()) {
        file.force();
      }
    }
    if (!exists) {
      disk.forceDirectory(directory);
    }
  }

  /**
   * Describes the missing tail of a file. The offset range starts at the segment's base offset,
   * because the first lost offset is not known yet.
   */
  private static CorruptRange missingRange(
      Path path, SegmentSummary summary, long sizeBytes, long nextOffset) {
    return new CorruptRange(
        path,
        new BatchPosition(summary.baseOffset(), summary.compactions(), sizeBytes),
        summary.sizeBytes() - sizeBytes,
        summary.baseOffset(),
        nextOffset,
        "the file has only %d of %d bytes".formatted(sizeBytes, summary.sizeBytes()));
  }

  private Segment openSegment(SegmentSummary summary, long nextOffset, boolean active)
      throws IOException {
    Segment segment =
        Segment.open(disk, directory, openFiles, summary, nextOffset, config.indexIntervalBytes());
    if (active) {
      segment.reopenForAppend();
    }
    return segment;
  }
}
