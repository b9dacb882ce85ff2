package io.ottla.replication.api;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.Disk.OpenMode;
import io.ottla.platform.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Copies a replica's file to another replica. Stateless. */
public final class FileCopy {
  private static final Logger LOG = LoggerFactory.getLogger(FileCopy.class);
  private static final int CHUNK_BYTES = 256 * 1024;

  private FileCopy() {}

  /** Provides the bytes to copy. */
  @FunctionalInterface
  public interface CopySource {
    /**
     * Reads like {@link DiskFile#read}. Returns the number of bytes read, or 0 at or past the end
     * of the file.
     */
    int read(ByteBuffer target, long positionBytes) throws IOException;
  }

  /**
   * Copies the source into a new file and fsyncs the file, but not its directory. If the source is
   * too short, the file is padded with zeros, which readers detect as corruption.
   *
   * @param lengthBytes the length of the new file
   * @param target the file to create, which must not exist
   * @param isCancelled polled before each chunk; true cancels the copy
   * @throws IOException if I/O fails or the copy is cancelled
   */
  public static void copy(
      Disk disk, CopySource source, long lengthBytes, Path target, BooleanSupplier isCancelled)
      throws IOException {
    ByteBuffer chunk = ByteBuffer.allocateDirect(CHUNK_BYTES);
    try (DiskFile out = disk.open(target, OpenMode.CREATE)) {
      for (long position = 0; position < lengthBytes; ) {
        if (isCancelled.getAsBoolean()) {
          throw new IOException("copy cancelled: file=" + target);
        }
        chunk.clear().limit((int) Math.min(CHUNK_BYTES, lengthBytes - position));
        int bytesRead = source.read(chunk, position);
        if (bytesRead <= 0) {
          LOG.warn("copy source is shorter than expected: file={} sizeBytes={}", target, position);
          out.write(ByteBuffer.allocate(1), lengthBytes - 1);
          break;
        }
        out.write(chunk.flip(), position);
        position += bytesRead;
      }
      out.force();
    }
  }
}
