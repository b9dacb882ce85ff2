package io.ottla.kafka.server;

import io.ottla.kafka.wire.TransportLayer;
import java.io.ByteArrayOutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.security.cert.X509Certificate;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;

/**
 * An in-memory transport that simulates a client which has sent the given chunks and then
 * half-closed the connection. A read never spans two chunks.
 */
final class InMemoryTransportLayer implements TransportLayer {
  private final Queue<ByteBuffer> input = new ArrayDeque<>();
  private final ByteArrayOutputStream output = new ByteArrayOutputStream();

  private final InetAddress address;

  InMemoryTransportLayer(byte[]... chunks) {
    this(InetAddress.getLoopbackAddress(), chunks);
  }

  InMemoryTransportLayer(InetAddress address, byte[]... chunks) {
    this.address = address;
    for (byte[] chunk : chunks) {
      input.add(ByteBuffer.wrap(chunk));
    }
  }

  /** Returns all bytes that the server has written. */
  byte[] writtenBytes() {
    return output.toByteArray();
  }

  @Override
  public int read(ByteBuffer target) {
    while (!input.isEmpty() && !input.peek().hasRemaining()) {
      input.remove();
    }
    if (input.isEmpty()) {
      return -1;
    }
    ByteBuffer next = input.element();
    int count = Math.min(target.remaining(), next.remaining());
    target.put(next.slice(next.position(), count));
    next.position(next.position() + count);
    return count;
  }

  @Override
  public long write(ByteBuffer[] sources, int offset, int count) {
    long written = 0;
    for (int i = offset; i < offset + count; i++) {
      byte[] bytes = new byte[sources[i].remaining()];
      sources[i].get(bytes);
      output.writeBytes(bytes);
      written += bytes.length;
    }
    return written;
  }

  @Override
  public void handshake() {}

  @Override
  public void shutdownOutput() {}

  @Override
  public void setSendBufferBytes(int bytes) {}

  @Override
  public InetSocketAddress remoteAddress() {
    return new InetSocketAddress(address, 1);
  }

  @Override
  public List<X509Certificate> peerCertificates() {
    return List.of();
  }

  @Override
  public void close() {}
}
