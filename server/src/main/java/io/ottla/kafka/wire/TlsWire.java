package io.ottla.kafka.wire;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocket;

/** A wire with TLS. */
public final class TlsWire implements Wire {
  /** The size of a record of TLS. */
  private static final int RECORD_BYTES = 16 * 1024;

  private final SocketChannel channel;
  private final InetSocketAddress client;
  private final SSLSocket socket;

  /** Creates a wire over a connected channel in blocking mode, which it owns. */
  public TlsWire(SocketChannel channel, SSLContext context, SSLParameters parameters)
      throws IOException {
    this.channel = channel;
    this.client = (InetSocketAddress) channel.getRemoteAddress();
    this.socket = (SSLSocket) context.getSocketFactory().createSocket(channel.socket(), null, true);
    socket.setSSLParameters(parameters);
  }

  @Override
  public void shakeHands() throws IOException {
    socket.startHandshake();
  }

  @Override
  public int read(ByteBuffer into) throws IOException {
    int most = Math.min(MOST_BYTES, into.remaining());
    int count =
        socket.getInputStream().read(into.array(), into.arrayOffset() + into.position(), most);
    if (count > 0) {
      into.position(into.position() + count);
    }
    return count;
  }

  @Override
  public long write(ByteBuffer[] pieces, int first, int count) throws IOException {
    long written = 0;
    for (int i = first; i < first + count; i++) {
      if (pieces[i].hasRemaining()) {
        written += write(pieces[i]);
        break; // so that the caller learns early that the client takes something
      }
    }
    return written;
  }

  private int write(ByteBuffer piece) throws IOException {
    byte[] bytes;
    int offset;
    int count;
    if (piece.hasArray()) {
      bytes = piece.array();
      offset = piece.arrayOffset() + piece.position();
      count = Math.min(piece.remaining(), MOST_BYTES);
      piece.position(piece.position() + count);
    } else {
      count = Math.min(piece.remaining(), RECORD_BYTES);
      bytes = new byte[count];
      offset = 0;
      piece.get(bytes);
    }
    socket.getOutputStream().write(bytes, offset, count);
    return count;
  }

  @Override
  public void endOutput() throws IOException {
    socket.shutdownOutput();
  }

  @Override
  public InetSocketAddress client() {
    return client;
  }

  @Override
  public List<X509Certificate> certificates() {
    try {
      return Arrays.stream(socket.getSession().getPeerCertificates())
          .filter(X509Certificate.class::isInstance)
          .map(X509Certificate.class::cast)
          .toList();
    } catch (SSLPeerUnverifiedException e) {
      return List.of(); // the client has shown none
    }
  }

  /** Closes the channel. Closing the socket would wait for a client that takes nothing. */
  @Override
  public void close() throws IOException {
    channel.close();
  }
}
