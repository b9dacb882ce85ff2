package io.ottla.cluster.reassignment;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.zip.CRC32C;

/**
 * Synchronizes a local directory with a manifest of a {@link TransferSource}. Only chunks that
 * differ are fetched, so later passes are short and a copy resumes after a crash. Not thread-safe.
 */
final class DirectoryCopy {
  private final Disk disk;
  private final Path directory;

  /** The files that earlier passes have copied and fsynced. */
  private final Set<TransferFile> copied = new HashSet<>();

  /** Called after each chunk. May block to throttle the copy, or throw to abort it. */
  interface ProgressListener {
    void onChunk(long doneBytes, long totalBytes, int fetchedBytes) throws IOException;
  }

  DirectoryCopy(Disk disk, Path directory) {
    this.disk = disk;
    this.directory = directory;
  }

  /**
   * Runs one copy pass. Everything that it wrote is durable when it returns.
   *
   * @param isFinal whether the source files no longer change. If false, a file that changes is left
   *     for the next pass
   * @return the number of bytes fetched
   */
  long runPass(TransferSource source, int manifestId, boolean isFinal, ProgressListener progress)
      throws IOException {
    List<TransferFile> files = source.files(manifestId);
    Map<Path, Boolean> isDirectoryByPath = new HashMap<>();
    for (TransferFile file : files) {
      isDirectoryByPath.put(directory.resolve(file.path()), file.isDirectory());
      for (Path parent = file.path().getParent(); parent != null; parent = parent.getParent()) {
        isDirectoryByPath.put(directory.resolve(parent), true);
      }
    }
    disk.createDirectories(directory);
    copied.retainAll(new HashSet<>(files));
    deleteUnlisted(directory, isDirectoryByPath);
    CopyPass pass =
        new CopyPass(
            source,
            manifestId,
            progress,
            files.stream().mapToLong(file -> Math.max(0, file.sizeBytes())).sum());
    for (int fileIndex = 0; fileIndex < files.size(); fileIndex++) {
      TransferFile file = files.get(fileIndex);
      if (file.isDirectory()) {
        disk.createDirectories(directory.resolve(file.path()));
      } else if (file.version() != 0 && copied.contains(file)) {
        pass.doneBytes += file.sizeBytes();
      } else if (pass.copy(fileIndex, file, isFinal)) {
        copied.add(file);
      } else if (isFinal) {
        throw new IOException("checksum mismatch in copied file: " + file.path());
      }
    }
    forceDirectories(directory);
    return pass.fetchedBytes;
  }

  private final class CopyPass {
    private final TransferSource source;
    private final int manifestId;
    private final ProgressListener progress;
    private final long totalBytes;
    private final ByteBuffer chunk = ByteBuffer.allocate(TransferSource.CHUNK_BYTES);
    private long doneBytes;
    private long fetchedBytes;

    CopyPass(TransferSource source, int manifestId, ProgressListener progress, long totalBytes) {
      this.source = source;
      this.manifestId = manifestId;
      this.progress = progress;
      this.totalBytes = totalBytes;
    }

    /**
     * Copies one file, and returns whether all chunks are intact. Before the final pass, a new
     * chunk is fetched without a separate checksum request, because its frame is already
     * checksummed.
     */
    boolean copy(int fileIndex, TransferFile file, boolean isFinal) throws IOException {
      Path target = directory.resolve(file.path());
      boolean isIntact = true;
      try (DiskFile localFile =
          disk.open(
              target, disk.exists(target) ? Disk.OpenMode.READ_WRITE : Disk.OpenMode.CREATE)) {
        if (localFile.sizeBytes() > file.sizeBytes()) {
          localFile.truncate(file.sizeBytes());
        }
        for (long position = 0;
            position < file.sizeBytes() && isIntact;
            position += chunk.capacity()) {
          int length = (int) Math.min(chunk.capacity(), file.sizeBytes() - position);
          boolean verify = isFinal || position < localFile.sizeBytes();
          int expectedCrc = verify ? source.checksum(manifestId, fileIndex, position, length) : 0;
          int fetched = 0;
          if (!verify || !matchesChecksum(localFile, position, length, expectedCrc)) {
            fetched = source.read(manifestId, fileIndex, chunk.clear().limit(length), position);
            localFile.write(chunk.flip(), position);
            isIntact =
                verify
                    ? matchesChecksum(localFile, position, length, expectedCrc)
                    : fetched == length;
          }
          doneBytes += length;
          fetchedBytes += fetched;
          progress.onChunk(doneBytes, totalBytes, fetched);
        }
        localFile.force();
      }
      return isIntact;
    }

    private boolean matchesChecksum(DiskFile localFile, long position, int length, int expectedCrc)
        throws IOException {
      return localFile.read(chunk.clear().limit(length), position) == length
          && checksum(chunk.flip()) == expectedCrc;
    }
  }

  static int checksum(ByteBuffer bytes) {
    CRC32C checksum = new CRC32C();
    checksum.update(bytes);
    return (int) checksum.getValue();
  }

  private void deleteUnlisted(Path parent, Map<Path, Boolean> isDirectoryByPath)
      throws IOException {
    for (Path child : disk.list(parent)) {
      boolean isDirectory = TransferManifest.isDirectory(disk, child);
      if (!Objects.equals(isDirectoryByPath.get(child), isDirectory)) {
        disk.deleteTree(child);
      } else if (isDirectory) {
        deleteUnlisted(child, isDirectoryByPath);
      }
    }
  }

  private void forceDirectories(Path parent) throws IOException {
    for (Path child : disk.list(parent)) {
      if (TransferManifest.isDirectory(disk, child)) {
        forceDirectories(child);
      }
    }
    disk.forceDirectory(parent);
  }
}
