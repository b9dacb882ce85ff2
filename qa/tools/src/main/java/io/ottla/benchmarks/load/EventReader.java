package io.ottla.benchmarks.load;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.function.BooleanSupplier;

/** A blocking HTTP connection for sequential GET requests. Not thread-safe. */
public final class EventReader implements AutoCloseable {
  private static final int BUFFER_BYTES = 262_144;

  private final Socket socket;
  private final InputStream in;
  private final String host;
  private final ResponseDecoder decoder = new ResponseDecoder();
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private long bodyBytes;

  private EventReader(Socket socket, String host) throws IOException {
    this.socket = socket;
    this.in = socket.getInputStream();
    this.host = host;
  }

  public static EventReader open(InetSocketAddress address, String host) throws IOException {
    Socket socket = new Socket();
    socket.setReceiveBufferSize(1 << 20);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout((int) LoadResult.RESPONSE_TIMEOUT.toMillis());
    socket.connect(address);
    return new EventReader(socket, host);
  }

  /**
   * Sends a GET request and passes the body to the sink until the response ends or {@code
   * shouldStop} returns true. After an early stop, the connection cannot be reused.
   *
   * @return the decoder, for access to the response headers
   */
  public ResponseDecoder get(
      String path, String accept, ResponseDecoder.Sink sink, BooleanSupplier shouldStop)
      throws IOException {
    String request =
        "GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\nAccept: " + accept + "\r\n\r\n";
    socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
    decoder.reset();
    while (!decoder.isComplete() && !shouldStop.getAsBoolean()) {
      int count = in.read(buffer);
      if (count < 0) {
        throw new EOFException("the server closed the connection before the response was complete");
      }
      decoder.feed(buffer, 0, count, (bytes, from, to) -> onBody(sink, bytes, from, to));
    }
    return decoder;
  }

  private void onBody(ResponseDecoder.Sink sink, byte[] bytes, int from, int to)
      throws IOException {
    if (decoder.status() != 200) {
      String body = new String(bytes, from, to - from, StandardCharsets.UTF_8);
      throw new IOException("unexpected status " + decoder.status() + ": " + body);
    }
    bodyBytes += to - from;
    sink.accept(bytes, from, to);
  }

  /** Returns the total number of response body bytes read so far. */
  public long bodyBytes() {
    return bodyBytes;
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
