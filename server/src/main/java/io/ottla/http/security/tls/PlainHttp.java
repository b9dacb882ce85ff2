package io.ottla.http.security.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ottla.http.json.JsonBuffer;
import io.ottla.http.problem.Problem;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import javax.net.ssl.SSLException;

/**
 * Tells clients that speak plain HTTP that this port speaks TLS. They would otherwise see a
 * connection that ends without an answer. Stateless.
 */
final class PlainHttp {
  private static final int MOST_DROPPED_BYTES = 1 << 20;
  private static final Problem REFUSAL =
      Problem.of(400, "tls_required", "This port speaks TLS: write https:// in place of http://.");

  private PlainHttp() {}

  /**
   * Waits for the first byte of a connection. Returns this byte, which belongs to the handshake.
   *
   * @throws IOException if the client is gone, or has been told that it must speak TLS
   */
  static InputStream refuseOn(Socket accepted) throws IOException {
    int first = accepted.getInputStream().read();
    if (first < 'A' || first > 'Z') { // a handshake begins with the byte 22 (RFC 8446, 5.1)
      return new ByteArrayInputStream(first < 0 ? new byte[0] : new byte[] {(byte) first});
    }
    JsonBuffer body = REFUSAL.toJson().raw('\n');
    String head =
        "HTTP/1.1 400 Bad Request\r\nContent-Type: application/problem+json\r\nContent-Length: "
            + body.lengthBytes()
            + "\r\nConnection: close\r\n\r\n";
    OutputStream out = accepted.getOutputStream();
    out.write(head.getBytes(US_ASCII));
    out.write(body.array(), 0, body.lengthBytes());
    accepted.shutdownOutput();
    drop(accepted.getInputStream());
    throw new SSLException("the client speaks plain HTTP");
  }

  /**
   * Takes in the rest of a request. A connection that is closed with unread input is reset, and its
   * client may never see the answer (RFC 9112, 9.6).
   */
  private static void drop(InputStream in) throws IOException {
    byte[] dropped = new byte[8_192];
    long droppedBytes = 0;
    int count = in.read(dropped);
    while (count >= 0 && droppedBytes < MOST_DROPPED_BYTES) {
      droppedBytes += count;
      count = in.read(dropped);
    }
  }
}
