package io.ottla.http.wire.body;

import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;

/**
 * A limit on how much a body may grow when it is decoded. A codec reaches a ratio of a thousand to
 * one and more; events do not. One owner at a time.
 */
final class DecompressionLimit {
  private static final long FREE_DECODED_BYTES = 64L * 1024 * 1024;
  private static final int MAX_RATIO = 250;

  private long encodedBytes;
  private long decodedBytes;

  /** Counts encoded bytes that have arrived. */
  void encoded(int bytes) {
    encodedBytes += bytes;
  }

  /** Counts decoded bytes. Refuses the body if it has grown beyond the limit. */
  void decoded(int bytes) throws ProblemException {
    decodedBytes += bytes;
    if (decodedBytes > FREE_DECODED_BYTES + MAX_RATIO * encodedBytes) {
      throw new ProblemException(
          Problem.of(
              413,
              "body_too_large",
              "The body decodes to more than " + MAX_RATIO + " times its size."));
    }
  }

  long decodedBytes() {
    return decodedBytes;
  }
}
