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
 * Sends an explanatory error to clients that use plain HTTP on a TLS port. Their connection would
 * otherwise be closed without a response.
 */
final class PlainHttp {
  private static final int MAX_DRAINED_BYTES = 1 << 20;
  private static final Problem TLS_REQUIRED =
      Problem.of(400, "tls_required", "This port requires TLS. Use https:// instead of http://.");

  private PlainHttp() {}

  /**
   * Blocks for the first byte of a connection, and rejects the client if it looks like the start of
   * an HTTP method.
   *
   * @return the consumed byte, to be replayed to the TLS handshake
   * @throws IOException if the connection failed or the client was rejected
   */
  static InputStream rejectIfPlaintext(Socket socket) throws IOException {
    int firstByte = socket.getInputStream().read();
    if (firstByte < 'A' || firstByte > 'Z') { // a handshake starts with byte 22 (RFC 8446, 5.1)
      return new ByteArrayInputStream(firstByte < 0 ? new byte[0] : new byte[] {(byte) firstByte});
    }
    JsonBuffer body = TLS_REQUIRED.toJson().raw('\n');
    String headers =
        "HTTP/1.1 400 Bad Request\r\nContent-Type: application/problem+json\r\nContent-Length: "
            + body.lengthBytes()
            + "\r\nConnection: close\r\n\r\n";
    OutputStream out = socket.getOutputStream();
    out.write(headers.getBytes(US_ASCII));
    out.write(body.array(), 0, body.lengthBytes());
    socket.shutdownOutput();
    drain(socket.getInputStream());
    throw new SSLException("client sent plain HTTP to a TLS port");
  }

  /**
   * Reads and discards the rest of the request. Closing a socket with unread input resets the
   * connection, and the client may never see the response (RFC 9112, 9.6).
   */
  private static void drain(InputStream in) throws IOException {
    byte[] buffer = new byte[8_192];
    long drainedBytes = 0;
    int count = in.read(buffer);
    while (count >= 0 && drainedBytes < MAX_DRAINED_BYTES) {
      drainedBytes += count;
      count = in.read(buffer);
    }
  }
}
