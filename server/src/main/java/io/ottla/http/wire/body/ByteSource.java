package io.ottla.http.wire.body;

import io.ottla.http.problem.ProblemException;

/** A source of bytes that arrive over time. One owner at a time. */
@FunctionalInterface
interface ByteSource {
  /**
   * Reads the bytes that are there, at least one and at most {@code length}. Waits for the first
   * one.
   *
   * @return the number of bytes that were read; -1 at the end
   * @throws ProblemException if the bytes are not what was announced
   */
  int read(byte[] into, int from, int length) throws ProblemException;
}
