package io.ottla.service.consumer.stream;

/**
 * The reader of a stream, as far as the connection shows. Used by the thread that writes the
 * stream.
 */
public interface StreamReader {
  /** A reader that has read everything it was sent. */
  StreamReader PROMPT =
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

  /** Returns the number of bytes that the reader was sent so far. */
  long sentBytes();

  /**
   * Returns whether the reader has certainly read that many bytes. None of them then wait in a
   * buffer on the way.
   *
   * @param bytes an earlier value of {@link #sentBytes}
   */
  boolean hasRead(long bytes);
}
