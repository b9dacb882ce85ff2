package io.ottla.http.wire.connection;

import java.time.Duration;

/**
 * Estimates the memory of a request's line and headers: their bytes, plus the objects that Jetty
 * allocates per header, which are far larger than a short line. Stateless.
 */
public final class HeadMemory {
  /** The size up to which a head reserves no memory, because the connection limit bounds it. */
  public static final int UNTRACKED_BYTES = 8 * 1024;

  /** How long a larger head waits for slower clients to be evicted. */
  public static final Duration TIMEOUT = Duration.ofSeconds(3);

  /** The heap overhead per header: its field, two strings and their arrays. */
  private static final int HEADER_OVERHEAD_BYTES = 128;

  private HeadMemory() {}

  /** Returns the heap that a head of this length and number of headers occupies. */
  public static long sizeBytes(long lengthBytes, int headers) {
    return lengthBytes + (long) HEADER_OVERHEAD_BYTES * headers;
  }
}
