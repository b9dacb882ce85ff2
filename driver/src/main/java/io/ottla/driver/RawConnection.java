package io.ottla.driver;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A socket that sends arbitrary bytes and parses HTTP/1.1 responses. Not thread-safe. */
public final class RawConnection implements AutoCloseable {
  private static final int MIN_CONNECT_TIMEOUT_MS = 5_000;
  private static final int BUFFER_BYTES = 16 * 1024;
  private static final int NO_CONTENT = 204;

  /** The idle time after which reading of a streamed body stops. */
  private static final int STREAM_IDLE_TIMEOUT_MS = 1_000;

  private final Socket socket;
  private final InputStream in;

  private RawConnection(Socket socket) throws IOException {
    this.socket = socket;
    this.in = new BufferedInputStream(socket.getInputStream(), BUFFER_BYTES);
  }

  /**
   * An HTTP response. Immutable.
   *
   * @param headers the headers, keyed by lower-case name
   * @param body the body; for a stream, the part that was read
   * @param closesConnection whether the response has {@code Connection: close}
   */
  @SuppressWarnings("ArrayRecordComponent")
  public record RawResponse(
      int status, Map<String, String> headers, byte[] body, boolean closesConnection) {
    /** Returns the media type of the body, without its parameters; empty if there is none. */
    public String mediaType() {
      return headers.getOrDefault("content-type", "").split(";", 2)[0].trim();
    }

    /** Returns the body as text. */
    public String text() {
      return new String(body, StandardCharsets.UTF_8);
    }

    @Override
    public String toString() {
      return status + " " + headers + " " + text();
    }
  }

  /**
   * Opens a connection.
   *
   * @param readTimeout the timeout of each socket read
   */
  public static RawConnection open(InetSocketAddress server, Duration readTimeout)
      throws IOException {
    Socket socket = new Socket();
    try {
      int timeoutMs = Math.toIntExact(readTimeout.toMillis());
      socket.connect(server, Math.max(MIN_CONNECT_TIMEOUT_MS, timeoutMs));
      socket.setTcpNoDelay(true);
      socket.setSoTimeout(timeoutMs);
      return new RawConnection(socket);
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  /** Writes the bytes to the socket verbatim. */
  public void send(byte[] bytes) throws IOException {
    socket.getOutputStream().write(bytes);
  }

  /** Half-closes the connection. Responses can still be read. */
  public void shutdownOutput() throws IOException {
    socket.shutdownOutput();
  }

  /**
   * Reads the next response, skipping interim (1xx) ones. Returns empty if the server closed the
   * connection instead.
   *
   * @throws IOException if the response is truncated or malformed
   */
  public Optional<RawResponse> read() throws IOException {
    String line = readLine();
    while (line != null && (line.isEmpty() || line.startsWith("HTTP/1.1 1"))) {
      // An interim response consists of only a status line and a blank line.
      line = readLine();
    }
    if (line == null) {
      return Optional.empty();
    }
    if (!line.matches("HTTP/1\\.1 [2-5]\\d\\d .*")) {
      throw new IOException("invalid status line: " + line);
    }
    int status = Integer.parseInt(line.substring(9, 12));
    Map<String, String> headers = new TreeMap<>();
    for (String header = readLine(); !"".equals(header); header = readLine()) {
      if (header == null) {
        throw new IOException("connection closed in the middle of the response headers");
      }
      int colon = header.indexOf(':');
      headers.put(
          header.substring(0, colon).toLowerCase(Locale.ROOT), header.substring(colon + 1).trim());
    }
    boolean closes = headers.getOrDefault("connection", "").equalsIgnoreCase("close");
    return Optional.of(new RawResponse(status, headers, readBody(status, headers), closes));
  }

  private byte[] readBody(int status, Map<String, String> headers) throws IOException {
    if (status == NO_CONTENT) {
      return new byte[0];
    }
    if (!headers.containsKey("content-length")) {
      return readStream();
    }
    int lengthBytes = Integer.parseInt(headers.get("content-length"));
    byte[] body = in.readNBytes(lengthBytes);
    if (body.length < lengthBytes) {
      throw new IOException("connection closed in the middle of the response");
    }
    return body;
  }

  /** Reads a chunked body until its last chunk, or until the connection is idle or closed. */
  private byte[] readStream() throws IOException {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    int readTimeoutMs = socket.getSoTimeout();
    socket.setSoTimeout(STREAM_IDLE_TIMEOUT_MS);
    try {
      for (String size = readLine(); size != null; size = readLine()) {
        body.write(in.readNBytes(Integer.parseInt(size, 16)));
        in.skipNBytes(2);
        if (size.equals("0")) {
          break;
        }
      }
    } catch (SocketTimeoutException e) {
      // Return what has arrived so far.
    }
    socket.setSoTimeout(readTimeoutMs);
    return body.toByteArray();
  }

  /** Returns the next line without its terminator, or null at the end of the stream. */
  private @Nullable String readLine() throws IOException {
    byte[] line = new byte[128];
    int length = 0;
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        if (length > 0) {
          throw new IOException("connection closed in the middle of a line");
        }
        return null;
      }
      if (length == line.length) {
        line = Arrays.copyOf(line, 2 * length);
      }
      line[length++] = (byte) next;
    }
    int end = length > 0 && line[length - 1] == '\r' ? length - 1 : length;
    return new String(line, 0, end, StandardCharsets.ISO_8859_1);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
