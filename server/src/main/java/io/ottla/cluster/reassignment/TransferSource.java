package io.ottla.cluster.reassignment;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Files that another node can copy. A source has one or more manifests (file lists), each
 * identified by a number.
 */
public interface TransferSource extends AutoCloseable {
  /** Maximum number of bytes that one read or checksum covers. */
  int CHUNK_BYTES = 1024 * 1024;

  /** Returns the entries of a manifest. A directory precedes its contents. */
  List<TransferFile> files(int manifestId) throws IOException;

  /**
   * Reads a chunk of a file.
   *
   * @param fileIndex zero-based index in the result of {@link #files}
   * @return the number of bytes read; 0 at or past the end of the file
   */
  int read(int manifestId, int fileIndex, ByteBuffer target, long positionBytes) throws IOException;

  /** Returns the CRC-32C of a chunk of a file. */
  default int checksum(int manifestId, int fileIndex, long positionBytes, int lengthBytes)
      throws IOException {
    ByteBuffer chunk = ByteBuffer.allocate(lengthBytes);
    read(manifestId, fileIndex, chunk, positionBytes);
    return DirectoryCopy.checksum(chunk.flip());
  }

  @Override
  default void close() {}
}
