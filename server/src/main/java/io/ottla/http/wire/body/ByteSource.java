package io.ottla.http.wire.body;

import io.ottla.platform.result.ServiceException;

/** A blocking source of bytes. Implementations are not thread-safe. */
@FunctionalInterface
interface ByteSource {
  /**
   * Reads up to {@code length} bytes, blocking until at least one is available.
   *
   * @return the number of bytes read, or -1 at the end of the input
   * @throws ServiceException if the input does not match its declared length or encoding
   */
  int read(byte[] buffer, int from, int length);
}
