package io.ottla.kafka.wire;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.security.cert.X509Certificate;
import java.util.List;

/** A transport without TLS. Direct buffers are written without copying. */
public final class PlaintextTransportLayer implements TransportLayer {
  private final SocketChannel channel;
  private final InetSocketAddress remoteAddress;

  /** Takes ownership of a connected channel, which must be in blocking mode. */
  public PlaintextTransportLayer(SocketChannel channel) throws IOException {
    this.channel = channel;
    this.remoteAddress = (InetSocketAddress) channel.getRemoteAddress();
  }

  /**
   * Reads at most {@link #MAX_TRANSFER_BYTES}, because the JDK copies through a direct buffer of
   * the same size and caches that buffer.
   */
  @Override
  public int read(ByteBuffer target) throws IOException {
    int limit = target.limit();
    target.limit(Math.min(limit, target.position() + MAX_TRANSFER_BYTES));
    try {
      return channel.read(target);
    } finally {
      target.limit(limit);
    }
  }

  @Override
  public long write(ByteBuffer[] chunks, int first, int count) throws IOException {
    return channel.write(chunks, first, count);
  }

  @Override
  public void handshake() {
    // Plaintext connections have no handshake.
  }

  @Override
  public void setSendBufferBytes(int bytes) throws IOException {
    channel.setOption(StandardSocketOptions.SO_SNDBUF, bytes);
  }

  @Override
  public void shutdownOutput() throws IOException {
    channel.shutdownOutput();
  }

  @Override
  public InetSocketAddress remoteAddress() {
    return remoteAddress;
  }

  @Override
  public List<X509Certificate> peerCertificates() {
    return List.of();
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
