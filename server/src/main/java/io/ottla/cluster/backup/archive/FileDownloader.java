package io.ottla.cluster.backup.archive;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;

/** Writes the start of an object into a new file. Implementations are thread-safe. */
@FunctionalInterface
public interface FileDownloader {
  /** Reads every object from its archive. */
  FileDownloader DIRECT =
      (archive, object, target) -> {
        try (InputStream in = archive.open(object)) {
          var _ = target.write(in);
        }
      };

  /**
   * Creates and fsyncs the file.
   *
   * @throws DamagedArchiveException if the object is missing, corrupt or shorter than the file
   */
  void download(ClusterArchive archive, ObjectRef object, Target target) throws IOException;

  /**
   * A file that does not exist yet. Immutable.
   *
   * @param sourceKey the object that is blamed if the content is too short
   * @param onBytes called with the size of each piece written
   */
  record Target(Disk disk, Path path, long sizeBytes, String sourceKey, LongConsumer onBytes) {
    private static final int BUFFER_BYTES = 256 * 1024;

    /** Reads the whole stream, so that its hash is checked, and returns the file's CRC-32C. */
    public long write(InputStream in) throws IOException {
      byte[] buffer = new byte[Math.clamp(sizeBytes, 1024, BUFFER_BYTES)];
      CRC32C checksum = new CRC32C();
      long positionBytes = 0;
      try (DiskFile out = disk.open(path, Disk.OpenMode.CREATE)) {
        for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
          int wanted = (int) Math.min(count, sizeBytes - positionBytes);
          if (wanted > 0) {
            out.write(ByteBuffer.wrap(buffer, 0, wanted), positionBytes);
            checksum.update(buffer, 0, wanted);
            positionBytes += wanted;
            onBytes.accept(wanted);
          }
        }
        if (positionBytes < sizeBytes) {
          throw new DamagedArchiveException(
              sourceKey, "references the incomplete file " + path.getFileName());
        }
        out.force();
      }
      return checksum.getValue();
    }
  }
}
