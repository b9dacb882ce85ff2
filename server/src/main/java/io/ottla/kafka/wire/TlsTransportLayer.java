package io.ottla.kafka.wire;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocket;

/** A transport that is encrypted with TLS. */
public final class TlsTransportLayer implements TransportLayer {
  /** Maximum payload of a TLS record. */
  private static final int TLS_RECORD_BYTES = 16 * 1024;

  private final SocketChannel channel;
  private final InetSocketAddress remoteAddress;
  private final SSLSocket socket;

  /** Takes ownership of a connected channel, which must be in blocking mode. */
  public TlsTransportLayer(SocketChannel channel, SSLContext context, SSLParameters parameters)
      throws IOException {
    this.channel = channel;
    this.remoteAddress = (InetSocketAddress) channel.getRemoteAddress();
    this.socket = (SSLSocket) context.getSocketFactory().createSocket(channel.socket(), null, true);
    socket.setSSLParameters(parameters);
  }

  @Override
  public void handshake() throws IOException {
    socket.startHandshake();
  }

  @Override
  public int read(ByteBuffer target) throws IOException {
    int maxBytes = Math.min(MAX_TRANSFER_BYTES, target.remaining());
    int count =
        socket
            .getInputStream()
            .read(target.array(), target.arrayOffset() + target.position(), maxBytes);
    if (count > 0) {
      target.position(target.position() + count);
    }
    return count;
  }

  @Override
  public long write(ByteBuffer[] chunks, int first, int count) throws IOException {
    long written = 0;
    for (int i = first; i < first + count; i++) {
      if (chunks[i].hasRemaining()) {
        written += write(chunks[i]);
        break; // return early, so that the caller can record progress
      }
    }
    return written;
  }

  private int write(ByteBuffer chunk) throws IOException {
    byte[] bytes;
    int offset;
    int count;
    if (chunk.hasArray()) {
      bytes = chunk.array();
      offset = chunk.arrayOffset() + chunk.position();
      count = Math.min(chunk.remaining(), MAX_TRANSFER_BYTES);
      chunk.position(chunk.position() + count);
    } else {
      count = Math.min(chunk.remaining(), TLS_RECORD_BYTES);
      bytes = new byte[count];
      offset = 0;
      chunk.get(bytes);
    }
    socket.getOutputStream().write(bytes, offset, count);
    return count;
  }

  @Override
  public void setSendBufferBytes(int bytes) throws IOException {
    channel.setOption(StandardSocketOptions.SO_SNDBUF, bytes);
  }

  @Override
  public void shutdownOutput() throws IOException {
    socket.shutdownOutput();
  }

  @Override
  public InetSocketAddress remoteAddress() {
    return remoteAddress;
  }

  @Override
  public List<X509Certificate> peerCertificates() {
    try {
      return Arrays.stream(socket.getSession().getPeerCertificates())
          .filter(X509Certificate.class::isInstance)
          .map(X509Certificate.class::cast)
          .toList();
    } catch (SSLPeerUnverifiedException e) {
      return List.of(); // the client presented no certificate
    }
  }

  /**
   * Closes the underlying channel. Closing the TLS socket would block if the client is not reading.
   */
  @Override
  public void close() throws IOException {
    channel.close();
  }
}
