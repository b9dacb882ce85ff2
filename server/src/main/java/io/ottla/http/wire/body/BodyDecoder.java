package io.ottla.http.wire.body;

/** Decompresses a request body incrementally. Implementations are not thread-safe. */
interface BodyDecoder extends ByteSource, AutoCloseable {
  @Override
  void close();
}
