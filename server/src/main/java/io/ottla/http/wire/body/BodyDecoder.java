package io.ottla.http.wire.body;

/** Decodes a body as it arrives. One owner at a time. */
interface BodyDecoder extends ByteSource, AutoCloseable {
  @Override
  void close();
}
