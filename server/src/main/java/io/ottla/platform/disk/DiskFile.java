package io.ottla.platform.disk;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;

/**
 * An open file with positional I/O. Reads may run concurrently with a single writer. Positions are
 * zero-based byte counts.
 */
public interface DiskFile extends AutoCloseable {
  /**
   * Reads from {@code positionBytes} until {@code target} is full or the file ends.
   *
   * @return the number of bytes read, which is 0 at or past the end of the file
   */
  int read(ByteBuffer target, long positionBytes) throws IOException;

  /**
   * Returns a read-only view of a file that no longer changes. It stays valid until the arena is
   * closed, even if this file is closed first. An access throws {@link InternalError} if the disk
   * fails.
   */
  default MemorySegment map(Arena arena) throws IOException {
    MemorySegment copy = arena.allocate(sizeBytes(), Long.BYTES);
    read(copy.asByteBuffer(), 0);
    return copy.asReadOnly();
  }

  /** Writes all of {@code source} at {@code positionBytes}. */
  void write(ByteBuffer source, long positionBytes) throws IOException;

  /** Returns the current file size. */
  long sizeBytes() throws IOException;

  /** Truncates the file to {@code sizeBytes}, which must not exceed its current size. */
  void truncate(long sizeBytes) throws IOException;

  /**
   * Fsyncs the file's contents and size. Must not be retried after a failure, because the contents
   * on disk are then unknown.
   */
  void force() throws IOException;

  @Override
  void close() throws IOException;
}
