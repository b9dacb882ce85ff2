package io.ottla.storage.segment;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * The files of one segment. Their paths are computed for each use, because a process may have a
 * hundred thousand segments. Thread-safe.
 */
final class SegmentFiles {
  private final Disk disk;
  private final Path directory;
  private final long baseOffset;
  private final int compactions;
  private final OpenFileCache openFiles;
  private final OpenFileCache.Handle log;

  SegmentFiles(Disk disk, Path directory, OpenFileCache openFiles, SegmentSummary segment) {
    this.disk = disk;
    this.directory = directory;
    this.baseOffset = segment.baseOffset();
    this.compactions = segment.compactions();
    this.openFiles = openFiles;
    this.log = openFiles.newHandle(disk, this::logPath);
  }

  Path logPath() {
    return path(SegmentNames.LOG_SUFFIX);
  }

  private Path path(String suffix) {
    return directory.resolve(SegmentNames.stem(baseOffset, compactions) + suffix);
  }

  OpenFileCache.Handle log() {
    return log;
  }

  /**
   * Returns the file of an index.
   *
   * @param isPartial whether the index omits corrupt batches. It then has another name, so that it
   *     is never loaded
   */
  IndexFile index(IndexType type, boolean isPartial) {
    return new IndexFile(type, isPartial);
  }

  /** Deletes the files. The log file must be closed. */
  void delete() throws IOException {
    for (IndexType type : IndexType.values()) {
      disk.delete(index(type, false).path());
      disk.delete(index(type, true).path());
    }
    disk.delete(logPath());
  }

  /** An operation that writes to an open file. */
  @FunctionalInterface
  interface FileChange {
    void apply(DiskFile file) throws IOException;
  }

  /** The file of one index, which is opened for each access. Thread-safe. */
  final class IndexFile {
    private final IndexType type;
    private final boolean isPartial;

    private IndexFile(IndexType type, boolean isPartial) {
      this.type = type;
      this.isPartial = isPartial;
    }

    private Path path() {
      return SegmentFiles.this.path(
          isPartial ? type.suffix() + SegmentNames.PARTIAL_SUFFIX : type.suffix());
    }

    /**
     * Opens the file for reading. The caller closes it.
     *
     * @throws CorruptIndexException if the file does not exist
     */
    DiskFile open() throws IOException {
      try {
        return openFiles.open(disk, path(), Disk.OpenMode.READ);
      } catch (NoSuchFileException e) {
        throw new CorruptIndexException("the index is missing");
      }
    }

    /**
     * Changes the file, which is created if necessary.
     *
     * @throws java.nio.channels.ClosedChannelException if the segment is closed, because its name
     *     may then belong to a segment of another log
     */
    void write(FileChange change) throws IOException {
      log.ensureNotClosed();
      try (DiskFile file = openOrCreate()) {
        log.ensureNotClosed();
        change.apply(file);
      }
    }

    private DiskFile openOrCreate() throws IOException {
      Path path = path();
      try {
        return openFiles.open(disk, path, Disk.OpenMode.READ_WRITE);
      } catch (NoSuchFileException missing) {
        try {
          return openFiles.open(disk, path, Disk.OpenMode.CREATE);
        } catch (FileAlreadyExistsException createdConcurrently) {
          return openFiles.open(disk, path, Disk.OpenMode.READ_WRITE);
        }
      }
    }
  }
}
