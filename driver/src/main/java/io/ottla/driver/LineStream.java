package io.ottla.driver;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import javax.net.ssl.SSLSocketFactory;

/**
 * Streams the response to a GET request line by line. Supports chunked, {@code Content-Length} and
 * close-delimited bodies. It uses a dedicated socket, so closing it disconnects immediately. Not
 * thread-safe, except for {@link #close}.
 */
public final class LineStream implements AutoCloseable {

  private final Socket socket;
  private final InputStream in;
  private final ByteArrayOutputStream line = new ByteArrayOutputStream();
  private final StringBuilder chunkHeader = new StringBuilder();
  private final int status;
  private final Map<String, String> headers = new TreeMap<>();
  private final boolean chunked;

  /** Bytes remaining in the current chunk or the body; -1 for a close-delimited body. */
  private long remainingBytes;

  private boolean lastChunkSeen;

  private LineStream(Socket socket) throws IOException {
    this.socket = socket;
    this.in = new BufferedInputStream(socket.getInputStream(), 65_536);
    this.status = parseStatus(readHeaderLine());
    String header = readHeaderLine();
    while (!header.isEmpty()) {
      int colon = header.indexOf(':');
      String name = header.substring(0, colon).toLowerCase(Locale.ROOT);
      headers.put(name, header.substring(colon + 1).strip());
      header = readHeaderLine();
    }
    this.chunked = headers.getOrDefault("transfer-encoding", "").contains("chunked");
    this.remainingBytes =
        chunked ? 0 : Long.parseLong(headers.getOrDefault("content-length", "-1"));
  }

  /**
   * Sends the request and reads the response headers.
   *
   * @param server the server URL, optionally with credentials
   * @param path the path, optionally with a query string
   */
  public static LineStream open(URI server, String path, Map<String, String> requestHeaders)
      throws IOException {
    return open(server, path, requestHeaders, DefaultTimeout.DURATION);
  }

  /** Sends the request, with the given timeout for connecting and for the response headers. */
  public static LineStream open(
      URI server, String path, Map<String, String> requestHeaders, Duration timeout)
      throws IOException {
    int timeoutMs = Math.toIntExact(timeout.toMillis());
    Socket socket =
        server.getScheme().equals("https")
            ? SSLSocketFactory.getDefault().createSocket()
            : new Socket();
    try {
      socket.setTcpNoDelay(true);
      socket.setSoTimeout(timeoutMs);
      socket.connect(new InetSocketAddress(server.getHost(), server.getPort()), timeoutMs);
      StringBuilder request =
          new StringBuilder("GET " + path + " HTTP/1.1\r\n" + UserInfo.headerLines(server));
      requestHeaders.forEach((name, value) -> request.append(name + ": " + value + "\r\n"));
      byte[] bytes = request.append("\r\n").toString().getBytes(StandardCharsets.US_ASCII);
      socket.getOutputStream().write(bytes);
      return new LineStream(socket);
    } catch (IOException | RuntimeException e) {
      socket.close();
      throw e;
    }
  }

  private static int parseStatus(String statusLine) throws IOException {
    if (!statusLine.startsWith("HTTP/1.1 ") || statusLine.length() < 12) {
      throw new IOException("not an HTTP/1.1 response: " + statusLine);
    }
    return Integer.parseInt(statusLine.substring(9, 12));
  }

  public int status() {
    return status;
  }

  /** Returns a response header. The name is case-insensitive. */
  public Optional<String> header(String name) {
    return Optional.ofNullable(headers.get(name.toLowerCase(Locale.ROOT)));
  }

  /**
   * Returns the next line without its LF, or empty at the end of the body.
   *
   * @throws EOFException if the connection closes before the end of the body
   * @throws SocketTimeoutException if nothing arrives within the timeout; the call may be retried
   */
  public Optional<String> readLine(Duration timeout) throws IOException {
    socket.setSoTimeout(Math.max(1, (int) timeout.toMillis()));
    while (true) {
      int next = readByte();
      if (next == '\n' || (next < 0 && line.size() > 0)) {
        String text = line.toString(StandardCharsets.UTF_8);
        line.reset();
        return Optional.of(text);
      }
      if (next < 0) {
        return Optional.empty();
      }
      line.write(next);
    }
  }

  /** Returns the body's next byte, or −1 at its end. */
  private int readByte() throws IOException {
    if (chunked && remainingBytes == 0 && !lastChunkSeen) {
      readChunkHeader();
    }
    if (lastChunkSeen || remainingBytes == 0) {
      return -1;
    }
    int next = in.read();
    if (next < 0 && remainingBytes > 0) {
      throw new EOFException("connection closed in the middle of the response");
    }
    if (remainingBytes > 0) {
      remainingBytes--;
    }
    return next;
  }

  /**
   * Reads the next chunk header. Partial input is kept in a field so that it survives a timeout.
   */
  private void readChunkHeader() throws IOException {
    while (true) {
      int next = in.read();
      if (next < 0) {
        throw new EOFException("connection closed in the middle of the response");
      }
      if (next != '\n') {
        chunkHeader.append((char) next);
        continue;
      }
      String sizeLine = chunkHeader.toString().strip();
      chunkHeader.setLength(0);
      if (!sizeLine.isEmpty()) {
        int extension = sizeLine.indexOf(';');
        remainingBytes =
            Long.parseLong(extension < 0 ? sizeLine : sizeLine.substring(0, extension), 16);
        lastChunkSeen = remainingBytes == 0;
        return;
      }
    }
  }

  private String readHeaderLine() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    int next = in.read();
    while (next != '\n') {
      if (next < 0) {
        throw new EOFException("connection closed in the middle of the response headers");
      }
      bytes.write(next);
      next = in.read();
    }
    return bytes.toString(StandardCharsets.ISO_8859_1).strip();
  }

  /** Closes the connection immediately. */
  @Override
  public void close() throws IOException {
    socket.close();
  }
}
