package io.ottla.replication.copy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32;

/**
 * Files that another node can copy. A source has one or more file lists, each identified by a
 * number.
 */
public interface TransferSource extends AutoCloseable {
  /** Maximum number of bytes that one read or checksum covers. */
  int CHUNK_BYTES = 1024 * 1024;

  /** Returns the entries of a file list. A directory precedes its contents. */
  List<TransferFile> files(int fileListId) throws IOException;

  /**
   * Reads a chunk of a file.
   *
   * @param fileIndex zero-based index in the result of {@link #files}
   * @return the number of bytes read, which may be fewer than requested; 0 at or past the end of
   *     the file
   */
  int read(int fileListId, int fileIndex, ByteBuffer target, long positionBytes) throws IOException;

  /** Returns the CRC-32 of a chunk of a file. */
  default int checksum(int fileListId, int fileIndex, long positionBytes, int lengthBytes)
      throws IOException {
    ByteBuffer chunk = ByteBuffer.allocate(lengthBytes);
    read(fileListId, fileIndex, chunk, positionBytes);
    return checksum(chunk.flip());
  }

  /**
   * Consumes the remaining bytes of a buffer and returns their CRC-32. The polynomial must differ
   * from the CRC-32C that files contain: a record that ends in its own big-endian CRC-32C has only
   * 65,536 possible values of that checksum.
   */
  static int checksum(ByteBuffer bytes) {
    CRC32 checksum = new CRC32();
    checksum.update(bytes);
    return (int) checksum.getValue();
  }

  @Override
  default void close() {}
}
