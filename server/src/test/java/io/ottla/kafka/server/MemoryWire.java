package io.ottla.kafka.server;

import io.ottla.kafka.wire.Wire;
import java.io.ByteArrayOutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.security.cert.X509Certificate;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;

/** A client that has sent everything already, in pieces, and has closed its half. */
final class MemoryWire implements Wire {
  private final Queue<ByteBuffer> input = new ArrayDeque<>();
  private final ByteArrayOutputStream output = new ByteArrayOutputStream();

  MemoryWire(byte[]... pieces) {
    for (byte[] piece : pieces) {
      input.add(ByteBuffer.wrap(piece));
    }
  }

  /** What the server has answered. */
  byte[] answered() {
    return output.toByteArray();
  }

  @Override
  public int read(ByteBuffer into) {
    while (!input.isEmpty() && !input.peek().hasRemaining()) {
      input.remove();
    }
    if (input.isEmpty()) {
      return -1;
    }
    ByteBuffer next = input.element();
    int count = Math.min(into.remaining(), next.remaining());
    into.put(next.slice(next.position(), count));
    next.position(next.position() + count);
    return count;
  }

  @Override
  public long write(ByteBuffer[] pieces, int first, int count) {
    long written = 0;
    for (int i = first; i < first + count; i++) {
      byte[] bytes = new byte[pieces[i].remaining()];
      pieces[i].get(bytes);
      output.writeBytes(bytes);
      written += bytes.length;
    }
    return written;
  }

  @Override
  public void shakeHands() {}

  @Override
  public void endOutput() {}

  @Override
  public InetSocketAddress client() {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
  }

  @Override
  public List<X509Certificate> certificates() {
    return List.of();
  }

  @Override
  public void close() {}
}
