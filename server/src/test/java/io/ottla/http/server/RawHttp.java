package io.ottla.http.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.ottla.testkit.HangTimeout;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** An HTTP test client that writes arbitrary bytes to a socket. */
final class RawHttp implements AutoCloseable {

  private static final int IDLE_TIMEOUT_MS = 80;

  private final Socket socket;

  /** Whether the last request was HEAD, whose response has a Content-Length but no body. */
  private boolean isHeadRequest;

  /**
   * Whether to wait for the close after {@code Connection: close}. Off by default, because endless
   * streams also send that header.
   */
  private boolean awaitsClose;

  /** The received responses in order, and whether the server then closed the connection. */
  record Exchange(List<Response> responses, boolean closed) {
    Response only() {
      if (responses.size() != 1) {
        throw new AssertionError("expected exactly one response: " + responses);
      }
      return responses.getFirst();
    }
  }

  /**
   * A parsed response.
   *
   * @param head the status line and headers
   * @param body the body without its trailing line feed
   */
  record Response(int status, String head, String body) {
    Response {
      body = body.endsWith("\n") ? body.substring(0, body.length() - 1) : body;
    }

    String header(String name) {
      for (String line : head.split("\r\n", -1)) {
        if (line.toLowerCase(Locale.ROOT).startsWith(name.toLowerCase(Locale.ROOT) + ":")) {
          return line.substring(name.length() + 1).trim();
        }
      }
      return null;
    }
  }

  RawHttp(int port) throws IOException {
    this(new Socket(InetAddress.getLoopbackAddress(), port));
  }

  RawHttp(Socket connected) throws IOException {
    socket = connected;
    socket.setSoTimeout(HangTimeout.MILLIS);
  }

  /**
   * Sends a request and reads until the server closes the connection, or has responded and is idle.
   */
  static Exchange exchange(int port, String request) throws IOException {
    try (RawHttp http = new RawHttp(port)) {
      http.send(request);
      return http.readUntilIdle();
    }
  }

  /**
   * Like {@link #exchange}, but waits for the close if the response has {@code Connection: close}.
   */
  static Exchange exchangeHonoringClose(int port, String request) throws IOException {
    try (RawHttp http = new RawHttp(port)) {
      http.awaitsClose = true;
      return http.send(request).readUntilIdle();
    }
  }

  /** Sends a request and reads until the server closes the connection. */
  static Exchange exchangeUntilClosed(int port, String request) throws IOException {
    try (RawHttp http = new RawHttp(port)) {
      http.send(request);
      return http.readUntilClosed();
    }
  }

  RawHttp send(String request) throws IOException {
    isHeadRequest = request.startsWith("HEAD ");
    return send(request.getBytes(ISO_8859_1));
  }

  RawHttp send(byte[] bytes) throws IOException {
    try {
      socket.setSoTimeout(HangTimeout.MILLIS); // an earlier response has left the idle timeout
      socket.getOutputStream().write(bytes);
      socket.getOutputStream().flush();
    } catch (IOException e) {
      // The server may already have closed the connection. The caller still reads its response.
      return this;
    }
    return this;
  }

  /** Half-closes the connection. Responses can still be read. */
  void shutdownOutput() throws IOException {
    socket.shutdownOutput();
  }

  /** Returns whether bytes can be read without blocking. */
  boolean hasUnreadBytes() throws IOException {
    return socket.getInputStream().available() > 0;
  }

  /** Reads until the server closes the connection, or has responded and is briefly idle. */
  Exchange readUntilIdle() throws IOException {
    return readResponses(1);
  }

  /** Reads until the server closes the connection or {@link HangTimeout} passes without data. */
  Exchange readUntilClosed() throws IOException {
    return readResponses(Integer.MAX_VALUE);
  }

  /**
   * Reads until the server closes the connection, or has sent {@code count} responses and is
   * briefly idle.
   */
  Exchange readResponses(int count) throws IOException {
    ByteArrayOutputStream received = new ByteArrayOutputStream();
    boolean closed = false;
    InputStream in = socket.getInputStream();
    byte[] buffer = new byte[65536];
    try {
      while (!closed) {
        int length = in.read(buffer);
        closed = length < 0;
        if (!closed) {
          received.write(buffer, 0, length);
        }
        // Each check copies all received bytes, so check only when no more are available.
        if (!closed && in.available() == 0) {
          String text = received.toString(ISO_8859_1);
          boolean closeExpected = awaitsClose && text.contains("\r\nConnection: close\r\n");
          boolean complete = countCompleteResponses(text) >= count && !closeExpected;
          socket.setSoTimeout(complete ? IDLE_TIMEOUT_MS : HangTimeout.MILLIS);
        }
      }
    } catch (SocketTimeoutException e) {
      closed = false;
    } catch (IOException e) {
      closed = true;
    }
    return new Exchange(parse(received.toString(ISO_8859_1)), closed);
  }

  private int countCompleteResponses(String received) {
    int count = 0;
    int from = 0;
    while (received.startsWith("HTTP/1.1 ", from)) {
      int end = received.indexOf("\r\n\r\n", from);
      if (end < 0) {
        break;
      }
      Response response = new Response(status(received, from), received.substring(from, end), "");
      String length = response.header("Content-Length");
      from = end + 4 + (length == null || isHeadRequest ? 0 : Integer.parseInt(length));
      if (from <= received.length() && response.status() != 100) {
        count++;
      }
    }
    return count;
  }

  private static int status(String received, int from) {
    return Integer.parseInt(received.substring(from + 9, from + 12));
  }

  private static List<Response> parse(String text) {
    List<Response> responses = new ArrayList<>();
    int from = 0;
    while (from < text.length()) {
      int end = text.indexOf("\r\n\r\n", from);
      if (end < 0) {
        throw new AssertionError("incomplete response headers: " + text.substring(from));
      }
      String head = text.substring(from, end);
      int status = status(text, from);
      Response response = new Response(status, head, "");
      String length = response.header("Content-Length");
      boolean closeDelimited = length == null && status == 200;
      int lengthBytes = length == null ? 0 : Integer.parseInt(length);
      int bodyEnd = closeDelimited ? text.length() : Math.min(text.length(), end + 4 + lengthBytes);
      if (status != 100) {
        responses.add(new Response(status, head, text.substring(end + 4, bodyEnd)));
      }
      from = bodyEnd;
    }
    return responses;
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
