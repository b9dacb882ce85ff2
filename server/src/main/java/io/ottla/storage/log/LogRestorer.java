package io.ottla.storage.log;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.storage.segment.BatchPosition;
import io.ottla.storage.segment.DamagedRange;
import io.ottla.storage.segment.OpenFiles;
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
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Restores a log's directory to a checkpoint. Bytes behind the checkpoint are cut off. Segments
 * that the checkpoint does not name are removed, whether younger, older or compacted since. Of the
 * active segment, only the part behind its index is read; the others are not read. Has one owner
 * and is used once; nobody else uses the directory.
 *
 * <p>A file that is missing or too short is filled up with zeros, which are damage like any other.
 * The rest of the log stays readable.
 */
final class LogRestorer {
  private final Disk disk;
  private final Path directory;
  private final LogConfig config;
  private final OpenFiles openFiles;
  private final List<DamagedRange> damage = new ArrayList<>();

  LogRestorer(Disk disk, Path directory, LogConfig config, OpenFiles openFiles) {
    this.disk = disk;
    this.directory = directory;
    this.config = config;
    this.openFiles = openFiles;
  }

  /**
   * Removes every segment's files from the directory, and creates the directory if it is missing.
   */
  void clear() throws IOException {
    disk.createDirectories(directory);
    removeOthers(Set.of());
  }

  /** Restores the segments of the checkpoint, in order; the last one may be appended to. */
  List<Segment> restore(LogCheckpoint checkpoint) throws IOException {
    List<SegmentSummary> summaries = checkpoint.segments();
    Set<String> wanted = new HashSet<>();
    for (SegmentSummary summary : summaries) {
      wanted.add(SegmentNames.stem(summary.baseOffset(), summary.compactions()));
    }
    disk.createDirectories(directory);
    Map<String, Path> files = removeOthers(wanted);
    List<Segment> segments = new ArrayList<>();
    for (int i = 0; i < summaries.size(); i++) {
      boolean active = i == summaries.size() - 1;
      long nextOffset = active ? checkpoint.endOffset() : summaries.get(i + 1).baseOffset();
      setSize(summaries.get(i), nextOffset, files);
      segments.add(open(summaries.get(i), nextOffset, active, files));
    }
    return segments;
  }

  /** The missing parts of files; valid after {@link #restore}. */
  List<DamagedRange> damage() {
    return damage;
  }

  private Map<String, Path> removeOthers(Set<String> wanted) throws IOException {
    Map<String, Path> kept = new HashMap<>();
    for (Path path : disk.list(directory)) {
      Optional<String> stem = SegmentNames.stem(path);
      if (stem.isEmpty() || wanted.contains(stem.get())) {
        kept.put(path.getFileName().toString(), path);
      } else {
        disk.delete(path);
      }
    }
    return kept;
  }

  private void setSize(SegmentSummary summary, long nextOffset, Map<String, Path> files)
      throws IOException {
    String name = SegmentNames.name(summary, SegmentNames.LOG);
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
        damage.add(missing(path, summary, sizeBytes, nextOffset));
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
   * Describes the missing end of a file. The range starts at the segment's base offset, since the
   * first damaged offset is not known yet.
   */
  private static DamagedRange missing(
      Path path, SegmentSummary summary, long sizeBytes, long nextOffset) {
    return new DamagedRange(
        path,
        new BatchPosition(summary.baseOffset(), summary.compactions(), sizeBytes),
        summary.sizeBytes() - sizeBytes,
        summary.baseOffset(),
        nextOffset,
        "the file has only %d of %d bytes".formatted(sizeBytes, summary.sizeBytes()));
  }

  private Segment open(
      SegmentSummary summary, long nextOffset, boolean active, Map<String, Path> files)
      throws IOException {
    Segment segment =
        Segment.open(disk, directory, openFiles, summary, nextOffset, config.indexIntervalBytes());
    if (!active) {
      return segment;
    }
    Path offsetIndex = files.get(SegmentNames.name(summary, SegmentNames.OFFSET_INDEX));
    Path timeIndex = files.get(SegmentNames.name(summary, SegmentNames.TIME_INDEX));
    boolean isNew = segment.reopen();
    if (isNew && (!segment.indexesAreEmpty() || !isEmpty(offsetIndex) || !isEmpty(timeIndex))) {
      segment.writeIndexes();
    }
    return segment;
  }

  private boolean isEmpty(@Nullable Path index) throws IOException {
    return index != null && disk.sizeBytes(index) == 0;
  }
}
