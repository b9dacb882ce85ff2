package io.ottla.kafka.wire;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.security.cert.X509Certificate;
import java.util.List;

/** A wire without TLS. Bytes of direct buffers are not copied. */
public final class PlainWire implements Wire {
  private final SocketChannel channel;
  private final InetSocketAddress client;

  /** Creates a wire over a connected channel in blocking mode, which it owns. */
  public PlainWire(SocketChannel channel) throws IOException {
    this.channel = channel;
    this.client = (InetSocketAddress) channel.getRemoteAddress();
  }

  /**
   * Reads no more than {@link #MOST_BYTES}, as Java copies the bytes through a direct buffer of
   * this size, which it keeps.
   */
  @Override
  public int read(ByteBuffer into) throws IOException {
    int limit = into.limit();
    into.limit(Math.min(limit, into.position() + MOST_BYTES));
    try {
      return channel.read(into);
    } finally {
      into.limit(limit);
    }
  }

  @Override
  public long write(ByteBuffer[] pieces, int first, int count) throws IOException {
    return channel.write(pieces, first, count);
  }

  @Override
  public void shakeHands() {
    // Without TLS, there is nothing to show.
  }

  @Override
  public void endOutput() throws IOException {
    channel.shutdownOutput();
  }

  @Override
  public InetSocketAddress client() {
    return client;
  }

  @Override
  public List<X509Certificate> certificates() {
    return List.of();
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
