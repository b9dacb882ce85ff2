package io.ottla.http.wire.response;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.helidon.http.DateTime;
import io.ottla.http.json.JsonBuffer;
import java.util.Map;

/** Encodes the status line and headers of a response (RFC 9112, 4 and 5). */
public final class ReplyHead {
  private static final int ESTIMATED_HEADER_BYTES = 320;
  private static final int NO_CONTENT = 204;
  private static final int NOT_MODIFIED = 304;
  private static final byte[] DATE = "Date: ".getBytes(US_ASCII);
  private static final byte[] NO_SNIFF = "X-Content-Type-Options: nosniff\r\n".getBytes(US_ASCII);
  private static final byte[] NO_STORE = "Cache-Control: no-store\r\n".getBytes(US_ASCII);

  /** Whether the connection stays open after the response. */
  public enum Persistence {
    /** The connection stays open, which is the default in HTTP/1.1. */
    KEEP_ALIVE(""),
    /** The connection stays open, which requires a header in HTTP/1.0. */
    EXPLICIT_KEEP_ALIVE("Connection: keep-alive\r\n"),
    /** The connection is closed. */
    CLOSE("Connection: close\r\n");

    private final String header;

    Persistence(String header) {
      this.header = header;
    }
  }

  private ReplyHead() {}

  /**
   * Encodes the status line and headers of a buffered response.
   *
   * @param extraCapacity the number of body bytes that the caller will append to the returned
   *     buffer
   */
  static JsonBuffer encode(Reply.Buffered reply, Persistence persistence, int extraCapacity) {
    int lengthBytes = reply.body().lengthBytes();
    JsonBuffer out = new JsonBuffer(ESTIMATED_HEADER_BYTES + extraCapacity);
    boolean hasContent = reply.status() != NO_CONTENT && reply.status() != NOT_MODIFIED;
    writeCommonHeaders(out, reply, hasContent);
    if (hasContent) {
      out.raw("Content-Length: ").number(lengthBytes).raw("\r\n");
    }
    return out.raw(persistence.header).raw("\r\n");
  }

  /**
   * Encodes the status line and headers of a streamed response, which always closes the connection.
   */
  static JsonBuffer encode(Reply.Streamed reply, boolean chunked) {
    JsonBuffer out = new JsonBuffer(ESTIMATED_HEADER_BYTES);
    writeCommonHeaders(out, reply, true);
    out.raw("X-Accel-Buffering: no\r\n"); // nginx must not buffer the stream
    out.raw(chunked ? "Transfer-Encoding: chunked\r\n" : "");
    return out.raw(Persistence.CLOSE.header).raw("\r\n");
  }

  private static void writeCommonHeaders(JsonBuffer out, Reply reply, boolean hasContent) {
    byte[] line = StatusLines.line(reply.status());
    out.raw(line, 0, line.length);
    byte[] date = DateTime.http1Bytes(); // includes the CRLF
    out.raw(DATE, 0, DATE.length).raw(date, 0, date.length);
    if (hasContent) {
      out.raw("Content-Type: ").raw(reply.contentType()).raw("\r\n");
    }
    // Disable MIME sniffing in browsers.
    out.raw(NO_SNIFF, 0, NO_SNIFF.length);
    if (!reply.headers().containsKey("Cache-Control")) {
      // An intermediate cache would otherwise keep returning the same events.
      out.raw(NO_STORE, 0, NO_STORE.length);
    }
    for (Map.Entry<String, String> header : reply.headers().entrySet()) {
      out.raw(header.getKey()).raw(": ").raw(header.getValue()).raw("\r\n");
    }
  }

  /** Precomputed status lines (RFC 9112, 4). */
  private static final class StatusLines {
    private static final int MIN_STATUS = 200;
    private static final byte[][] LINES = new byte[400][];

    static {
      for (int i = 0; i < LINES.length; i++) {
        int status = MIN_STATUS + i;
        LINES[i] = ("HTTP/1.1 " + status + " " + reasonPhrase(status) + "\r\n").getBytes(US_ASCII);
      }
    }

    private StatusLines() {}

    /** Returns the status line, including the CRLF, for a status from 200 to 599. */
    static byte[] line(int status) {
      return LINES[status - MIN_STATUS];
    }

    /**
     * Returns the reason phrase (RFC 9110, 15; RFC 6585; RFC 4918), or an empty string for any
     * other status.
     */
    private static String reasonPhrase(int status) {
      return switch (status) {
        case 200 -> "OK";
        case 201 -> "Created";
        case 202 -> "Accepted";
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
