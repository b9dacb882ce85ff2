package io.ottla.broker.growth;

import io.ottla.disk.Disk;
import io.ottla.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/** Reads whole files for their checksums. Stateless. */
final class FileChecksum {
  private static final int CHUNK_BYTES = 256 * 1024;

  private FileChecksum() {}

  /**
   * Returns the CRC-32C of a file.
   *
   * @throws IOException also if the file has another size
   */
  static int of(Disk disk, Path path, long sizeBytes) throws IOException {
    CRC32C checksum = new CRC32C();
    ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);
    long position = 0;
    try (DiskFile file = disk.open(path, Disk.OpenMode.READ)) {
      for (int count = file.read(chunk, 0); count > 0; count = file.read(chunk.clear(), position)) {
        checksum.update(chunk.flip());
        position += count;
      }
    }
    if (position != sizeBytes) {
      throw new IOException(path + " has " + position + " bytes, and not " + sizeBytes);
    }
    return (int) checksum.getValue();
  }
}
