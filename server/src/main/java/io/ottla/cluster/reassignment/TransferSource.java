package io.ottla.cluster.reassignment;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/** Files that another node may copy. An offer has several lists of files, each with a number. */
public interface TransferSource extends AutoCloseable {
  /** The most bytes of one read, and the bytes that a checksum covers. */
  int PIECE_BYTES = 1024 * 1024;

  /** Returns the files of a list, each directory before what it holds. */
  List<TransferFile> files(int list) throws IOException;

  /**
   * Reads a piece of a file.
   *
   * @param file the place in the list of {@link #files}, from 0
   * @return the number of bytes read, 0 at or behind the end
   */
  int read(int list, int file, ByteBuffer target, long positionBytes) throws IOException;

  /** Returns the CRC-32C of a piece of a file. */
  default int checksum(int list, int file, long positionBytes, int lengthBytes) throws IOException {
    ByteBuffer piece = ByteBuffer.allocate(lengthBytes);
    read(list, file, piece, positionBytes);
    return DirectoryCopy.checksum(piece.flip());
  }

  @Override
  default void close() {}
}
