package io.ottla.kafka.wire;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.security.cert.X509Certificate;
import java.util.List;

/**
 * The bytes between this server and one client, with or without TLS. One thread reads, and one
 * writes at a time. Any thread may close it, which ends both.
 */
public interface Wire extends Closeable {
  /** The most bytes that one call reads, or writes of a buffer on the heap. */
  int MOST_BYTES = 64 * 1024;

  /** Waits for bytes. Returns their number; -1 at the end. */
  int read(ByteBuffer into) throws IOException;

  /**
   * Waits until the client takes some bytes of these buffers, in their order.
   *
   * @return the number of bytes, by which the positions have moved
   */
  long write(ByteBuffer[] pieces, int first, int count) throws IOException;

  /**
   * Waits until the client has shown what it must show before its first request, such as its
   * certificate.
   */
  void shakeHands() throws IOException;

  /** Tells the client that nothing more will come. */
  void endOutput() throws IOException;

  /** The address of the client. */
  InetSocketAddress client();

  /** The certificates with which the client has connected, its own first; empty if it has none. */
  List<X509Certificate> certificates();
}
