package io.ottla.http.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.ottla.testkit.HangTimeout;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** An HTTP/1.1 connection that sends without blocking its caller, and reads only when asked. */
final class AttackSocket implements AutoCloseable {
  /** The status of a request whose connection the server has closed. */
  static final int CLOSED = 0;

  private static final int RECEIVE_BUFFER_BYTES = 16 * 1024;
  private static final int KEPT_BODY_BYTES = 300;
  private static final Pattern CONTENT_LENGTH = Pattern.compile("(?i)content-length: (\\d+)");

  private final Socket socket = new Socket();

  /**
   * The start of a response.
   *
   * @param lengthBytes the size of the body, or {@link Long#MAX_VALUE} for a stream
   */
  record Response(int status, long lengthBytes, String bodyStart) {}

  AttackSocket(int port) throws IOException {
    socket.setReceiveBufferSize(RECEIVE_BUFFER_BYTES);
    socket.setSoTimeout(HangTimeout.MILLIS);
    socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
  }

  /** Starts to send the first bytes of a request, the given number of times. */
  void sendInBackground(byte[] request, int lengthBytes, int times) {
    Thread.startVirtualThread(() -> {
      try {
        for (int i = 0; i < times; i++) {
          socket.getOutputStream().write(request, 0, lengthBytes);
        }
      } catch (IOException e) {
        // The server may refuse a request by closing its connection.
      }
    });
  }

  /** Sends a request, and reads its response. Reads only the headers of a stream. */
  Response exchange(byte[] request) throws IOException {
    sendInBackground(request, request.length, 1);
    try {
      InputStream in = new BufferedInputStream(socket.getInputStream());
      String head = readHead(in);
      int status = Integer.parseInt(head.split(" ", 3)[1]);
      Matcher length = CONTENT_LENGTH.matcher(head);
      if (!length.find()) {
        return new Response(status, status == 204 ? 0 : Long.MAX_VALUE, "");
      }
      long lengthBytes = Long.parseLong(length.group(1));
      byte[] start = in.readNBytes((int) Math.min(lengthBytes, KEPT_BODY_BYTES));
      in.skipNBytes(lengthBytes - start.length);
      return new Response(status, lengthBytes, new String(start, ISO_8859_1));
    } catch (EOFException | SocketException e) {
      return new Response(CLOSED, 0, e.toString());
    }
  }

  private static String readHead(InputStream in) throws IOException {
    StringBuilder head = new StringBuilder();
    while (head.indexOf("\r\n\r\n", head.length() - 4) < 0) {
      int next = in.read();
      if (next < 0) {
        throw new EOFException();
      }
      head.append((char) next);
    }
    return head.toString();
  }

  @Override
  public void close() throws IOException {
    socket.setSoLinger(true, 0); // or the attacks would run out of local ports
    socket.close();
  }
}
