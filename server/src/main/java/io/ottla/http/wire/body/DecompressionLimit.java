package io.ottla.http.wire.body;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;

/**
 * Limits a body's compression ratio, to guard against decompression bombs. Crafted input can exceed
 * 1000:1, which real events do not approach. Not thread-safe.
 */
final class DecompressionLimit {
  private static final long BASE_ALLOWANCE_BYTES = 64L * 1024 * 1024;
  private static final int MAX_RATIO = 250;

  private long encodedBytes;
  private long decodedBytes;

  /** Records compressed bytes received. */
  void recordEncoded(int bytes) {
    encodedBytes += bytes;
  }

  /**
   * Records decompressed bytes.
   *
   * @throws ServiceException with status 413 if the limit is exceeded
   */
  void recordDecoded(int bytes) {
    decodedBytes += bytes;
    if (decodedBytes > BASE_ALLOWANCE_BYTES + MAX_RATIO * encodedBytes) {
      throw new ServiceException(
          ErrorCode.BODY_TOO_LARGE,
          "The body decompresses to more than " + MAX_RATIO + " times its size.");
    }
  }

  long decodedBytes() {
    return decodedBytes;
  }
}
