package io.ottla.http.reply;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.helidon.http.DateTime;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.problem.Statuses;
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
}
