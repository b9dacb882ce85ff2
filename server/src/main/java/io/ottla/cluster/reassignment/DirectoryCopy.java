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
 * Makes a directory equal to a list of offered files. It fetches only the pieces that differ, so a
 * later pass is short, and one after a crash goes on. One owner at a time.
 */
final class DirectoryCopy {
  private final Disk disk;
  private final Path directory;

  /** The files that earlier passes have copied and forced. */
  private final Set<TransferFile> copied = new HashSet<>();

  /** Told of each piece. It may wait, and ends the copy by an exception. */
  interface CopyProgress {
    void at(long doneBytes, long totalBytes, int fetchedBytes) throws IOException;
  }

  DirectoryCopy(Disk disk, Path directory) {
    this.disk = disk;
    this.directory = directory;
  }

  /**
   * Makes one pass. All that it has written is durable when it returns.
   *
   * @param isFinal whether the offered files stand still. Otherwise a file that changes is left for
   *     the next pass
   * @return the number of bytes that it fetched
   */
  long pass(TransferSource offer, int list, boolean isFinal, CopyProgress progress)
      throws IOException {
    List<TransferFile> files = offer.files(list);
    Map<Path, Boolean> areDirectories = new HashMap<>();
    for (TransferFile file : files) {
      areDirectories.put(directory.resolve(file.path()), file.isDirectory());
      for (Path above = file.path().getParent(); above != null; above = above.getParent()) {
        areDirectories.put(directory.resolve(above), true);
      }
    }
    disk.createDirectories(directory);
    copied.retainAll(new HashSet<>(files));
    removeOthers(directory, areDirectories);
    CopyPass pass =
        new CopyPass(
            offer,
            list,
            progress,
            files.stream().mapToLong(file -> Math.max(0, file.sizeBytes())).sum());
    for (int number = 0; number < files.size(); number++) {
      TransferFile file = files.get(number);
      if (file.isDirectory()) {
        disk.createDirectories(directory.resolve(file.path()));
      } else if (file.stamp() != 0 && copied.contains(file)) {
        pass.doneBytes += file.sizeBytes();
      } else if (pass.copy(number, file, isFinal)) {
        copied.add(file);
      } else if (isFinal) {
        throw new IOException("a file has arrived damaged: " + file.path());
      }
    }
    forceDirectories(directory);
    return pass.fetchedBytes;
  }

  private final class CopyPass {
    private final TransferSource offer;
    private final int list;
    private final CopyProgress progress;
    private final long totalBytes;
    private final ByteBuffer piece = ByteBuffer.allocate(TransferSource.PIECE_BYTES);
    private long doneBytes;
    private long fetchedBytes;

    CopyPass(TransferSource offer, int list, CopyProgress progress, long totalBytes) {
      this.offer = offer;
      this.list = list;
      this.progress = progress;
      this.totalBytes = totalBytes;
    }

    /**
     * Returns whether all pieces are whole. Before the final pass, a new piece needs only one call,
     * as its frame has a checksum.
     */
    boolean copy(int number, TransferFile file, boolean isFinal) throws IOException {
      Path target = directory.resolve(file.path());
      boolean isEqual = true;
      try (DiskFile own =
          disk.open(
              target, disk.exists(target) ? Disk.OpenMode.READ_WRITE : Disk.OpenMode.CREATE)) {
        if (own.sizeBytes() > file.sizeBytes()) {
          own.truncate(file.sizeBytes());
        }
        for (long at = 0; at < file.sizeBytes() && isEqual; at += piece.capacity()) {
          int length = (int) Math.min(piece.capacity(), file.sizeBytes() - at);
          boolean compares = isFinal || at < own.sizeBytes();
          int wanted = compares ? offer.checksum(list, number, at, length) : 0;
          int fetched = 0;
          if (!compares || !has(own, at, length, wanted)) {
            fetched = offer.read(list, number, piece.clear().limit(length), at);
            own.write(piece.flip(), at);
            isEqual = compares ? has(own, at, length, wanted) : fetched == length;
          }
          doneBytes += length;
          fetchedBytes += fetched;
          progress.at(doneBytes, totalBytes, fetched);
        }
        own.force();
      }
      return isEqual;
    }

    private boolean has(DiskFile own, long at, int length, int wanted) throws IOException {
      return own.read(piece.clear().limit(length), at) == length
          && checksum(piece.flip()) == wanted;
    }
  }

  static int checksum(ByteBuffer bytes) {
    CRC32C checksum = new CRC32C();
    checksum.update(bytes);
    return (int) checksum.getValue();
  }

  private void removeOthers(Path below, Map<Path, Boolean> areDirectories) throws IOException {
    for (Path child : disk.list(below)) {
      boolean isDirectory = TransferManifest.isDirectory(disk, child);
      if (!Objects.equals(areDirectories.get(child), isDirectory)) {
        disk.deleteTree(child);
      } else if (isDirectory) {
        removeOthers(child, areDirectories);
      }
    }
  }

  private void forceDirectories(Path below) throws IOException {
    for (Path child : disk.list(below)) {
      if (TransferManifest.isDirectory(disk, child)) {
        forceDirectories(child);
      }
    }
    disk.forceDirectory(below);
  }
}
