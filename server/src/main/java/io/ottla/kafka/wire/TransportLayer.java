package io.ottla.kafka.wire;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.security.cert.X509Certificate;
import java.util.List;

/**
 * A blocking byte stream to one client, with or without TLS. One reader and one writer may use it
 * concurrently. Any thread may close it, which unblocks both.
 */
public interface TransportLayer extends Closeable {
  /** Maximum size of a single read, or of a single write from a heap buffer. */
  int MAX_TRANSFER_BYTES = 64 * 1024;

  /** Sets the size of the socket's send buffer, which the kernel may limit. */
  void setSendBufferBytes(int bytes) throws IOException;

  /** Blocks until data is available. Returns the number of bytes read, or -1 at end of stream. */
  int read(ByteBuffer target) throws IOException;

  /**
   * Writes from {@code count} buffers in order, starting at index {@code first}. Blocks until at
   * least some bytes have been written.
   *
   * @return the number of bytes written, by which the buffer positions have advanced
   */
  long write(ByteBuffer[] chunks, int first, int count) throws IOException;

  /**
   * Blocks until the TLS handshake, including any client certificate exchange, has completed. Does
   * nothing for plaintext.
   */
  void handshake() throws IOException;

  /** Half-closes the connection, signaling end of stream to the client. */
  void shutdownOutput() throws IOException;

  /** The address of the client. */
  InetSocketAddress remoteAddress();

  /** Returns the client's certificate chain, leaf first, or an empty list if it presented none. */
  List<X509Certificate> peerCertificates();
}
