package io.ottla.http.wire.body;

import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;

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
   * @throws ProblemException with status 413 if the limit is exceeded
   */
  void recordDecoded(int bytes) throws ProblemException {
    decodedBytes += bytes;
    if (decodedBytes > BASE_ALLOWANCE_BYTES + MAX_RATIO * encodedBytes) {
      throw new ProblemException(
          Problem.of(
              413,
              "body_too_large",
              "The body decompresses to more than " + MAX_RATIO + " times its size."));
    }
  }

  long decodedBytes() {
    return decodedBytes;
  }
}
