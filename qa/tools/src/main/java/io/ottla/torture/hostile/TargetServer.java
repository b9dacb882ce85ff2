package io.ottla.torture.hostile;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLSocketFactory;

/**
 * Gives hostile clients raw socket access to the server under test. Thread-safe.
 *
 * @param token the bearer token for requests
 * @param topic the hostile clients' topic, with events large enough to fill the buffers of a client
 *     that does not read
 * @param shouldStop returns true when clients must release their connections and stop
 */
record TargetServer(
    InetSocketAddress address,
    boolean usesTls,
    String token,
    String topic,
    ResponseTally responses,
    BooleanSupplier shouldStop) {
  private static final int CONNECT_TIMEOUT_MS = 5_000;
  private static final int READ_TIMEOUT_MS = 20_000;
  private static final int READ_BYTES = 4_096;

  /**
   * Opens a connection with a read timeout of 20 seconds. A TLS handshake begins with its first
   * use.
   */
  Socket connect() throws IOException {
    Socket socket = usesTls ? SSLSocketFactory.getDefault().createSocket() : new Socket();
    try {
      socket.connect(address, CONNECT_TIMEOUT_MS);
      socket.setSoTimeout(READ_TIMEOUT_MS);
      return socket;
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  /** Encodes the request line and headers, including the terminating empty line. */
  byte[] encodeHeaders(String method, String target, String... headers) {
    StringBuilder text = new StringBuilder(method).append(' ').append(target);
    text.append(" HTTP/1.1\r\nHost: ").append(address.getHostString());
    text.append(':').append(address.getPort()).append("\r\n");
    text.append("Authorization: Bearer ").append(token).append("\r\n");
    for (String header : headers) {
      text.append(header).append("\r\n");
    }
    return text.append("\r\n").toString().getBytes(StandardCharsets.ISO_8859_1);
  }

  /** Sends a request on a new connection. Records and returns the response, if any. */
  Optional<ResponseSummary> send(String abuse, byte[] headers, byte[] body) throws IOException {
    try (Socket socket = connect()) {
      try {
        socket.getOutputStream().write(headers);
        socket.getOutputStream().write(body);
      } catch (IOException e) {
        // The server may respond and close the connection before reading the entire request.
      }
      return readResponse(abuse, socket);
    }
  }

  /** Posts a JSON body on a new connection. Records and returns the response, if any. */
  Optional<ResponseSummary> post(String abuse, String target, byte[] body) throws IOException {
    return send(abuse, encodeHeaders("POST", target, "Content-Length: " + body.length), body);
  }

  /** Reads and records the start of a response. Returns empty if no bytes were received. */
  Optional<ResponseSummary> readResponse(String abuse, Socket socket) throws IOException {
    ByteArrayOutputStream received = new ByteArrayOutputStream();
    byte[] buffer = new byte[READ_BYTES];
    InputStream in = socket.getInputStream();
    try {
      while (received.size() < READ_BYTES && !hasOutcome(received)) {
        int count = in.read(buffer);
        if (count < 0) {
          break;
        }
        received.write(buffer, 0, count);
      }
    } catch (SocketTimeoutException e) {
      // Use the bytes received so far.
    } catch (IOException e) {
      if (received.size() == 0) {
        return Optional.empty();
      }
    }
    if (received.size() == 0) {
      return Optional.empty();
    }
    ResponseSummary response = ResponseSummary.parse(received.toString(StandardCharsets.UTF_8));
    responses.add(abuse, response);
    return Optional.of(response);
  }

  /**
   * Returns whether the headers are complete and, for an error response, the start of the body has
   * arrived.
   */
  private static boolean hasOutcome(ByteArrayOutputStream received) {
    String text = received.toString(StandardCharsets.ISO_8859_1);
    int headersEnd = text.indexOf("\r\n\r\n");
    return headersEnd >= 0 && (!text.contains("problem+json") || text.indexOf('}', headersEnd) > 0);
  }
}
