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

  /** The source of the bytes. */
  @FunctionalInterface
  public interface CopySource {
    /** Reads as {@link DiskFile#read} does; returns 0 at or behind the end. */
    int read(ByteBuffer target, long positionBytes) throws IOException;
  }

  /**
   * Creates the target file and forces it; its name is not durable yet. If the source ends early,
   * the rest of the file becomes zeros. Readers find them like any other damage.
   *
   * @param lengthBytes the length of the new file
   * @param target the new file, which must not exist
   * @param abandoned returns whether to give up; asked before each chunk
   * @throws IOException also if the copy was abandoned
   */
  public static void copy(
      Disk disk, CopySource source, long lengthBytes, Path target, BooleanSupplier abandoned)
      throws IOException {
    ByteBuffer chunk = ByteBuffer.allocateDirect(CHUNK_BYTES);
    try (DiskFile out = disk.open(target, OpenMode.CREATE)) {
      for (long position = 0; position < lengthBytes; ) {
        if (abandoned.getAsBoolean()) {
          throw new IOException("copy abandoned: file=" + target);
        }
        chunk.clear().limit((int) Math.min(CHUNK_BYTES, lengthBytes - position));
        int count = source.read(chunk, position);
        if (count <= 0) {
          LOG.warn("source is short: file={} sizeBytes={}", target, position);
          out.write(ByteBuffer.allocate(1), lengthBytes - 1);
          break;
        }
        out.write(chunk.flip(), position);
        position += count;
      }
      out.force();
    }
  }
}
