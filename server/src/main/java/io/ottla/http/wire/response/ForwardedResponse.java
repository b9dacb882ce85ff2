package io.ottla.http.wire.response;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.socket.SocketWriterException;
import io.helidon.webserver.CloseConnectionException;
import io.ottla.http.wire.response.SlowClients.WatchedClient;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Locale;

/**
 * An answer of another node of this deployment, which is copied to the client as it comes. Such an
 * answer has a {@code Content-Length}, or ends with its connection. Used once, by the connection's
 * thread.
 */
public final class ForwardedResponse {
  private static final int LONGEST_HEAD_BYTES = 64 * 1024;
  private static final int PIECE_BYTES = 16 * 1024;
  private static final int NO_CONTENT = 204;
  private static final int STATUS_AT = 9;
  private static final String NODE = "\r\nOttla-Node: ";

  private final InputStream from;
  private byte[] head;
  private final int status;
  private final boolean isNotLeading;
  private boolean closes;
  private long bodyBytes = -1;

  /** Waits for the head of the answer, and reads it. */
  public ForwardedResponse(InputStream from) throws IOException {
    this.from = from;
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(512);
    int line = 0;
    boolean ended = false;
    while (!ended) {
      int next = from.read();
      if (next < 0) {
        throw new EOFException("the node ended the connection before its answer");
      }
      bytes.write(next);
      if (next == '\n') {
        ended = line == 0;
        line = 0;
      } else if (next != '\r') {
        line++;
      }
      if (bytes.size() > LONGEST_HEAD_BYTES) {
        throw new IOException("the head of a node's answer does not end");
      }
    }
    this.head = bytes.toByteArray();
    List<String> lines = new String(head, ISO_8859_1).lines().toList();
    this.status = Integer.parseInt(lines.getFirst(), STATUS_AT, STATUS_AT + 3, 10);
    boolean elsewhere = false;
    for (String header : lines) {
      String lower = header.toLowerCase(Locale.ROOT);
      if (lower.startsWith("content-length:")) {
        bodyBytes = Long.parseLong(lower.substring(15).trim());
      } else if (lower.startsWith("connection:")) {
        closes = lower.contains("close");
      }
      elsewhere |= lower.startsWith(NOT_LEADING_LOWER);
    }
    this.isNotLeading = elsewhere;
  }

  /** The header with which a node says that it has done nothing, as another one leads. */
  public static final String NOT_LEADING = "Ottla-Not-Leading";

  private static final String NOT_LEADING_LOWER = NOT_LEADING.toLowerCase(Locale.ROOT);

  /** Returns whether the node has done nothing, as another one leads the deployment. */
  public boolean isNotLeading() {
    return isNotLeading;
  }

  /** Tells the client the short way, by the header {@code Ottla-Node}. */
  public void nameNode(String url) {
    String text = new String(head, ISO_8859_1);
    if (!text.contains(NODE)) { // the request may have been passed on twice
      head = (text.stripTrailing() + NODE + url + "\r\n\r\n").getBytes(ISO_8859_1);
    }
  }

  /**
   * Copies the answer.
   *
   * @param isHead whether the request was a HEAD, whose answer has no body
   * @return whether both connections may have another request
   */
  public boolean copyTo(SlowClients slowClients, WatchedClient client, boolean isHead)
      throws IOException {
    long left = isHead || status == NO_CONTENT ? 0 : bodyBytes;
    long sent = 0;
    byte[] piece = new byte[PIECE_BYTES];
    int room = piece.length;
    try {
      // A short answer is sent at once.
      int length = 0;
      if (head.length < room) {
        System.arraycopy(head, 0, piece, 0, head.length);
        length = head.length;
      } else {
        sent += write(slowClients, client, head, head.length);
      }
      while (left != 0) {
        int most = left < 0 ? room - length : (int) Math.min(left, room - length);
        int read = from.read(piece, length, most);
        if (read < 0) {
          if (left > 0) {
            throw new EOFException("the answer ends too early");
          }
          break;
        }
        left = left < 0 ? left : left - read;
        length += read;
        if (left <= 0 || length == room) {
          sent += write(slowClients, client, piece, length);
          length = 0;
        }
      }
      if (length > 0) {
        sent += write(slowClients, client, piece, length);
      }
    } finally {
      client.answered(status, sent);
    }
    return !closes && left == 0;
  }

  private static int write(
      SlowClients slowClients, WatchedClient client, byte[] bytes, int length) {
    slowClients.writing(client);
    try {
      client.connection().dataWriter().writeNow(BufferData.create(bytes, 0, length));
      return length;
    } catch (UncheckedIOException | SocketWriterException e) {
      throw new CloseConnectionException("The client is gone.", e);
    } finally {
      slowClients.written(client);
    }
  }
}
