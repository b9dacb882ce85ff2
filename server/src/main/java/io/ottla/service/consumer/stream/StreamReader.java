package io.ottla.service.consumer.stream;

/**
 * The read progress of a stream's client, as observed on its connection. Used by the thread that
 * writes the stream.
 */
public interface StreamReader {
  /** A reader that treats all sent bytes as read. */
  StreamReader ALWAYS_CAUGHT_UP =
      new StreamReader() {
        @Override
        public long sentBytes() {
          return 0;
        }

        @Override
        public boolean hasRead(long bytes) {
          return true;
        }
      };

  /** Returns the total number of bytes sent to the client. */
  long sentBytes();

  /**
   * Returns whether the client is known to have read this many bytes, so that none of them remain
   * in an intermediate buffer.
   *
   * @param bytes an earlier value of {@link #sentBytes}
   */
  boolean hasRead(long bytes);
}
