package io.ottla.testkit;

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

/**
 * A connection over which any bytes are sent and answers in HTTP/1.1 are read. One owner at a time.
 */
public final class RawConnection implements AutoCloseable {
  private static final int CONNECT_MS = 5_000;
  private static final int BUFFER_BYTES = 16 * 1024;
  private static final int NO_CONTENT = 204;

  /** The silence after which no more of a stream is read. */
  private static final int STREAM_SILENCE_MS = 1_000;

  private final Socket socket;
  private final InputStream in;

  private RawConnection(Socket socket) throws IOException {
    this.socket = socket;
    this.in = new BufferedInputStream(socket.getInputStream(), BUFFER_BYTES);
  }

  /**
   * An answer. Immutable.
   *
   * @param headers the headers by their names in lower case
   * @param body the body; for a stream, the part that was read
   * @param isLast whether the connection has no further answer
   */
  @SuppressWarnings("ArrayRecordComponent")
  public record Answer(int status, Map<String, String> headers, byte[] body, boolean isLast) {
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
   * @param patience the longest wait for further bytes of an answer
   */
  public static RawConnection open(InetSocketAddress server, Duration patience) throws IOException {
    Socket socket = new Socket();
    try {
      socket.connect(server, CONNECT_MS);
      socket.setTcpNoDelay(true);
      socket.setSoTimeout(Math.toIntExact(patience.toMillis()));
      return new RawConnection(socket);
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  /** Sends bytes. */
  public void send(byte[] bytes) throws IOException {
    socket.getOutputStream().write(bytes);
  }

  /** Says that nothing more will be sent. Answers can still be read. */
  public void sendNoMore() throws IOException {
    socket.shutdownOutput();
  }

  /**
   * Reads the next final answer. Returns nothing if the server has closed the connection instead.
   *
   * @throws IOException if the connection ends within an answer, or if the bytes are no answer
   */
  public Optional<Answer> read() throws IOException {
    String line = readLine();
    while (line != null && (line.isEmpty() || line.startsWith("HTTP/1.1 1"))) {
      line = readLine(); // an answer before the final one has only this line and an empty one
    }
    if (line == null) {
      return Optional.empty();
    }
    if (!line.matches("HTTP/1\\.1 [2-5]\\d\\d .*")) {
      throw new IOException("no answer: " + line);
    }
    int status = Integer.parseInt(line.substring(9, 12));
    Map<String, String> headers = new TreeMap<>();
    for (String header = readLine(); !"".equals(header); header = readLine()) {
      if (header == null) {
        throw new IOException("the connection ends within the headers of an answer");
      }
      int colon = header.indexOf(':');
      headers.put(
          header.substring(0, colon).toLowerCase(Locale.ROOT), header.substring(colon + 1).trim());
    }
    boolean closes = headers.getOrDefault("connection", "").equalsIgnoreCase("close");
    return Optional.of(new Answer(status, headers, readBody(status, headers), closes));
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
      throw new IOException("the connection ends within an answer");
    }
    return body;
  }

  /** Reads the chunks of a stream until the server is silent or closes the connection. */
  private byte[] readStream() throws IOException {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    socket.setSoTimeout(STREAM_SILENCE_MS);
    try {
      for (String size = readLine(); size != null; size = readLine()) {
        body.write(in.readNBytes(Integer.parseInt(size, 16)));
        in.skipNBytes(2);
      }
    } catch (SocketTimeoutException e) {
      // The rest of the stream is not waited for.
    }
    return body.toByteArray();
  }

  /** Returns the next line without its end; null if the connection has ended before it. */
  private @Nullable String readLine() throws IOException {
    byte[] line = new byte[128];
    int length = 0;
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        if (length > 0) {
          throw new IOException("the connection ends within a line");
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
