package io.ottla.http.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.ottla.security.tls.CertificateAuthority;
import io.ottla.security.tls.Pem;
import io.ottla.testkit.HangTimeout;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;

/** An HTTP/2 test client that writes arbitrary frames (RFC 9113), and ignores flow control. */
final class RawHttp2 implements AutoCloseable {
  static final int DATA = 0;
  static final int HEADERS = 1;
  static final int RST_STREAM = 3;
  static final int SETTINGS = 4;
  static final int GOAWAY = 7;
  static final int WINDOW_UPDATE = 8;
  static final int CONTINUATION = 9;

  static final int END_STREAM = 1;
  static final int END_HEADERS = 4;

  static final int REFUSED_STREAM = 7;
  static final int CANCEL = 8;
  static final int ENHANCE_YOUR_CALM = 11;

  private final SSLSocket socket;
  private final DataInputStream in;

  /** A received frame. */
  record Frame(int type, int stream, ByteBuffer payload) {
    int errorCode() {
      return payload.getInt(type == GOAWAY ? Integer.BYTES : 0);
    }

    String text() {
      return ISO_8859_1.decode(payload.duplicate()).toString();
    }
  }

  RawHttp2(SSLContext context, int port) throws IOException {
    socket = (SSLSocket) context.getSocketFactory().createSocket();
    socket.setReceiveBufferSize(64 * 1024); // or it grows, and the server never has to wait
    socket.connect(new InetSocketAddress("localhost", port));
    socket.setSoTimeout(HangTimeout.MILLIS);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setApplicationProtocols(new String[] {"h2"});
    socket.setSSLParameters(parameters);
    in = new DataInputStream(socket.getInputStream());
    send("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(ISO_8859_1));
    send(frame(SETTINGS, 0, 0, new byte[0]));
  }

  /** Returns a client context that trusts the authority. */
  static SSLContext trusting(CertificateAuthority authority)
      throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    store.setCertificateEntry("ca", Pem.readCertificates(authority.certificate()).getFirst());
    TrustManagerFactory trust =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    return context;
  }

  static byte[] frame(int type, int flags, int stream, byte[] payload) {
    return ByteBuffer.allocate(9 + payload.length)
        .putInt(payload.length << 8 | type)
        .put((byte) flags)
        .putInt(stream)
        .put(payload)
        .array();
  }

  /** Encodes names and values of less than 127 bytes as literals (RFC 7541, 6.2.2). */
  static byte[] headerBlock(String... namesAndValues) {
    ByteArrayOutputStream block = new ByteArrayOutputStream();
    for (int i = 0; i < namesAndValues.length; i++) {
      if (i % 2 == 0) {
        block.write(0);
      }
      block.write(namesAndValues[i].length());
      block.writeBytes(namesAndValues[i].getBytes(ISO_8859_1));
    }
    return block.toByteArray();
  }

  static byte[] request(int stream, String method, String path, int flags) {
    byte[] block =
        headerBlock(
            ":method", method, ":scheme", "https", ":authority", "localhost", ":path", path);
    return frame(HEADERS, flags, stream, block);
  }

  static byte[] get(int stream, String path) {
    return request(stream, "GET", path, END_HEADERS | END_STREAM);
  }

  static byte[] windowUpdate(int stream, int bytes) {
    return frame(
        WINDOW_UPDATE, 0, stream, ByteBuffer.allocate(Integer.BYTES).putInt(bytes).array());
  }

  static byte[] cancel(int stream) {
    return frame(RST_STREAM, 0, stream, ByteBuffer.allocate(Integer.BYTES).putInt(CANCEL).array());
  }

  /** Returns false if the server has closed the connection. */
  boolean send(byte[] bytes) {
    try {
      socket.getOutputStream().write(bytes);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** Skips frames until one matches. */
  Frame read(Predicate<Frame> condition) throws IOException {
    while (true) {
      int lengthAndType = in.readInt();
      in.readByte();
      int stream = in.readInt();
      Frame frame =
          new Frame(
              lengthAndType & 0xff, stream, ByteBuffer.wrap(in.readNBytes(lengthAndType >>> 8)));
      if (condition.test(frame)) {
        return frame;
      }
    }
  }

  Frame read(int type, int stream) throws IOException {
    return read(frame -> frame.type() == type && frame.stream() == stream);
  }

  /**
   * Returns the frames that arrive until the server closes or resets the connection.
   *
   * @throws SocketTimeoutException if the connection stays open
   */
  List<Frame> readUntilClosed() throws IOException {
    List<Frame> frames = new ArrayList<>();
    try {
      while (true) {
        frames.add(read(_ -> true));
      }
    } catch (EOFException | SocketException e) {
      return frames;
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
