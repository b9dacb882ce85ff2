package io.ottla.http.wire.response;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.socket.SocketWriterException;
import io.helidon.webserver.CloseConnectionException;
import io.ottla.http.wire.response.SlowClientMonitor.MonitoredClient;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Locale;

/**
 * Another node's response to a forwarded request, copied to the client as it arrives. The response
 * either has a {@code Content-Length} or ends when its connection closes. Used once, by the
 * connection's thread.
 */
public final class ForwardedResponse {
  private static final int MAX_HEADER_BYTES = 64 * 1024;
  private static final int BUFFER_BYTES = 16 * 1024;
  private static final int NO_CONTENT = 204;
  private static final int STATUS_POSITION = 9;
  private static final String NODE_HEADER_PREFIX = "\r\nOttla-Node: ";

  private final InputStream in;
  private byte[] headerBytes;
  private final int status;
  private final boolean isNotLeader;
  private boolean closeConnection;
  private long contentLength = -1;

  /** Blocks until the status line and headers have been read. */
  public ForwardedResponse(InputStream in) throws IOException {
    this.in = in;
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(512);
    int lineLength = 0;
    boolean ended = false;
    while (!ended) {
      int next = in.read();
      if (next < 0) {
        throw new EOFException("upstream node closed the connection before responding");
      }
      bytes.write(next);
      if (next == '\n') {
        ended = lineLength == 0;
        lineLength = 0;
      } else if (next != '\r') {
        lineLength++;
      }
      if (bytes.size() > MAX_HEADER_BYTES) {
        throw new IOException("upstream response headers are too large");
      }
    }
    this.headerBytes = bytes.toByteArray();
    List<String> lines = new String(headerBytes, ISO_8859_1).lines().toList();
    this.status = Integer.parseInt(lines.getFirst(), STATUS_POSITION, STATUS_POSITION + 3, 10);
    boolean hasNotLeaderHeader = false;
    for (String header : lines) {
      String lower = header.toLowerCase(Locale.ROOT);
      if (lower.startsWith("content-length:")) {
        contentLength = Long.parseLong(lower.substring(15).trim());
      } else if (lower.startsWith("connection:")) {
        closeConnection = lower.contains("close");
      }
      hasNotLeaderHeader |= lower.startsWith(NOT_LEADER_LOWER_CASE);
    }
    this.isNotLeader = hasNotLeaderHeader;
  }

  /**
   * The response header by which a node reports that it is not the leader and did not process the
   * request.
   */
  public static final String NOT_LEADER_HEADER = "Ottla-Not-Leader";

  private static final String NOT_LEADER_LOWER_CASE = NOT_LEADER_HEADER.toLowerCase(Locale.ROOT);

  /** Returns whether the node left the request unprocessed because it is not the leader. */
  public boolean isNotLeader() {
    return isNotLeader;
  }

  /**
   * Adds the {@code Ottla-Node} header, so that the client can send later requests directly to that
   * node.
   */
  public void addNodeHeader(String url) {
    String text = new String(headerBytes, ISO_8859_1);
    if (!text.contains(NODE_HEADER_PREFIX)) { // keep a header that the upstream node has set
      headerBytes =
          (text.stripTrailing() + NODE_HEADER_PREFIX + url + "\r\n\r\n").getBytes(ISO_8859_1);
    }
  }

  /**
   * Copies the response to the client.
   *
   * @param isHead whether the request was a HEAD, whose response has no body
   * @return whether both connections can be kept alive
   */
  public boolean copyTo(SlowClientMonitor slowClients, MonitoredClient client, boolean isHead)
      throws IOException {
    long remaining = isHead || status == NO_CONTENT ? 0 : contentLength;
    long sentBytes = 0;
    byte[] buffer = new byte[BUFFER_BYTES];
    int capacity = buffer.length;
    try {
      // Buffer the headers, so that a short response needs only one write.
      int length = 0;
      if (headerBytes.length < capacity) {
        System.arraycopy(headerBytes, 0, buffer, 0, headerBytes.length);
        length = headerBytes.length;
      } else {
        sentBytes += write(slowClients, client, headerBytes, headerBytes.length);
      }
      while (remaining != 0) {
        int maxBytes =
            remaining < 0 ? capacity - length : (int) Math.min(remaining, capacity - length);
        int bytesRead = in.read(buffer, length, maxBytes);
        if (bytesRead < 0) {
          if (remaining > 0) {
            throw new EOFException("upstream response is truncated");
          }
          break;
        }
        remaining = remaining < 0 ? remaining : remaining - bytesRead;
        length += bytesRead;
        if (remaining <= 0 || length == capacity) {
          sentBytes += write(slowClients, client, buffer, length);
          length = 0;
        }
      }
      if (length > 0) {
        sentBytes += write(slowClients, client, buffer, length);
      }
    } finally {
      client.recordResponse(status, sentBytes);
    }
    return !closeConnection && remaining == 0;
  }

  private static int write(
      SlowClientMonitor slowClients, MonitoredClient client, byte[] bytes, int length) {
    slowClients.beginWrite(client);
    try {
      client.connection().dataWriter().writeNow(BufferData.create(bytes, 0, length));
      return length;
    } catch (UncheckedIOException | SocketWriterException e) {
      throw new CloseConnectionException("The client disconnected.", e);
    } finally {
      slowClients.endWrite(client);
    }
  }
}
