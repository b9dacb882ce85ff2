package io.ottla.http.wire.response;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.helidon.http.DateTime;
import io.ottla.http.json.JsonBuffer;
import java.util.Map;

/** Writes the first line and the headers of an answer (RFC 9112, 4 and 5). */
public final class ReplyHead {
  private static final int BYTES_AROUND = 320;
  private static final int NO_CONTENT = 204;
  private static final int NOT_MODIFIED = 304;
  private static final byte[] DATE = "Date: ".getBytes(US_ASCII);
  private static final byte[] NO_SNIFF = "X-Content-Type-Options: nosniff\r\n".getBytes(US_ASCII);
  private static final byte[] NO_STORE = "Cache-Control: no-store\r\n".getBytes(US_ASCII);

  /** The state of the connection after the answer. */
  public enum Persistence {
    /** Another request may follow, as is usual in HTTP/1.1. */
    STAYS(""),
    /** Another request may follow, which an HTTP/1.0 client has to be told. */
    STAYS_AS_ASKED("Connection: keep-alive\r\n"),
    /** No other request may follow. */
    CLOSES("Connection: close\r\n");

    private final String header;

    Persistence(String header) {
      this.header = header;
    }
  }

  private ReplyHead() {}

  /**
   * Returns the head of a whole answer.
   *
   * @param roomBytes the number of bytes that will be written behind the head
   */
  static JsonBuffer of(Reply.Whole reply, Persistence connection, int roomBytes) {
    int lengthBytes = reply.body().lengthBytes();
    JsonBuffer out = new JsonBuffer(BYTES_AROUND + roomBytes);
    boolean hasContent = reply.status() != NO_CONTENT && reply.status() != NOT_MODIFIED;
    begin(out, reply, hasContent);
    if (hasContent) {
      out.raw("Content-Length: ").number(lengthBytes).raw("\r\n");
    }
    return out.raw(connection.header).raw("\r\n");
  }

  /** Returns the head of an answer that ends with its connection. */
  static JsonBuffer of(Reply.Streamed reply, boolean chunked) {
    JsonBuffer out = new JsonBuffer(BYTES_AROUND);
    begin(out, reply, true);
    out.raw("X-Accel-Buffering: no\r\n"); // nginx must not buffer the stream
    out.raw(chunked ? "Transfer-Encoding: chunked\r\n" : "");
    return out.raw(Persistence.CLOSES.header).raw("\r\n");
  }

  private static void begin(JsonBuffer out, Reply reply, boolean hasContent) {
    byte[] line = Statuses.line(reply.status());
    out.raw(line, 0, line.length);
    byte[] date = DateTime.http1Bytes(); // includes the end of the line
    out.raw(DATE, 0, DATE.length).raw(date, 0, date.length);
    if (hasContent) {
      out.raw("Content-Type: ").raw(reply.contentType()).raw("\r\n");
    }
    // A browser must not guess another type than the one that is declared.
    out.raw(NO_SNIFF, 0, NO_SNIFF.length);
    if (!reply.headers().containsKey("Cache-Control")) {
      // A cache in between would return the same events again and again.
      out.raw(NO_STORE, 0, NO_STORE.length);
    }
    for (Map.Entry<String, String> header : reply.headers().entrySet()) {
      out.raw(header.getKey()).raw(": ").raw(header.getValue()).raw("\r\n");
    }
  }

  /** The first lines of answers (RFC 9112, 4), by their status. */
  private static final class Statuses {
    private static final int LOWEST = 200;
    private static final byte[][] LINES = new byte[400][];

    static {
      for (int i = 0; i < LINES.length; i++) {
        int status = LOWEST + i;
        LINES[i] = ("HTTP/1.1 " + status + " " + phrase(status) + "\r\n").getBytes(US_ASCII);
      }
    }

    private Statuses() {}

    /** Returns the line of a status from 200 to 599, with its end. */
    static byte[] line(int status) {
      return LINES[status - LOWEST];
    }

    /**
     * Returns the words of RFC 9110, 15, of RFC 6585 and of RFC 4918. They are empty for a status
     * that is never used.
     */
    private static String phrase(int status) {
      return switch (status) {
        case 200 -> "OK";
        case 201 -> "Created";
        case 204 -> "No Content";
        case 207 -> "Multi-Status";
        case 304 -> "Not Modified";
        case 400 -> "Bad Request";
        case 401 -> "Unauthorized";
        case 403 -> "Forbidden";
        case 404 -> "Not Found";
        case 405 -> "Method Not Allowed";
        case 406 -> "Not Acceptable";
        case 408 -> "Request Timeout";
        case 409 -> "Conflict";
        case 410 -> "Gone";
        case 413 -> "Content Too Large";
        case 414 -> "URI Too Long";
        case 415 -> "Unsupported Media Type";
        case 422 -> "Unprocessable Content";
        case 429 -> "Too Many Requests";
        case 431 -> "Request Header Fields Too Large";
        case 500 -> "Internal Server Error";
        case 501 -> "Not Implemented";
        case 503 -> "Service Unavailable";
        case 505 -> "HTTP Version Not Supported";
        case 507 -> "Insufficient Storage";
        default -> "";
      };
    }
  }
}
