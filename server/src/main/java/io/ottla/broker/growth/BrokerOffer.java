package io.ottla.broker.growth;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/** The files that a server with clusters offers to the new nodes. They do not change meanwhile. */
public interface BrokerOffer extends AutoCloseable {
  /** Returns all that the node of this number must have, each directory before what it holds. */
  List<OfferedFile> files(int node) throws IOException;

  /**
   * Reads a piece of a file.
   *
   * @param file the place in the list of {@link #files}, from 0
   * @return the number of bytes read, 0 at or behind the end
   */
  int read(int node, int file, ByteBuffer target, long positionBytes) throws IOException;

  /** Returns the CRC-32C of a whole file. */
  int checksum(int node, int file) throws IOException;

  @Override
  default void close() {}
}
