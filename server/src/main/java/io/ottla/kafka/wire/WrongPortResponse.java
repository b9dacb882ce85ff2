package io.ottla.kafka.wire;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Sends an HTTP error with the server's HTTP address to a client that used a Kafka port by mistake.
 * Otherwise the client would only see its connection close. Stateless.
 */
public final class WrongPortResponse {
  private static final int MAX_DRAIN_BYTES = 1 << 20;

  private WrongPortResponse() {}

  /**
   * Responds to an HTTP request whose first bytes have already been read.
   *
   * @param httpUrl the URL of this server's HTTP API
   */
  public static void write(String httpUrl, TransportLayer transport, ConnectionTimers timers)
      throws IOException {
    byte[] body =
        """
        {"type":"about:blank","title":"Bad Request","status":400,"code":"kafka_port",\
        "detail":"This port is for Kafka clients. Send HTTP requests to %s.","retriable":false}
        """
            .formatted(httpUrl)
            .getBytes(StandardCharsets.UTF_8);
    String headers =
        "HTTP/1.1 400 Bad Request\r\nContent-Type: application/problem+json\r\nContent-Length: "
            + body.length
            + "\r\nConnection: close\r\n\r\n";
    ByteBuffer[] chunks = {
      ByteBuffer.wrap(headers.getBytes(StandardCharsets.US_ASCII)), ByteBuffer.wrap(body)
    };
    timers.onChunkStart();
    try {
      while (chunks[1].hasRemaining()) {
        transport.write(chunks, 0, chunks.length);
      }
      transport.shutdownOutput();
      drain(transport);
    } finally {
      timers.onResponseEnd();
    }
  }

  /**
   * Discards the rest of the request. Closing a connection with unread input resets it, and the
   * client might never see the response (RFC 9112, section 9.6).
   */
  private static void drain(TransportLayer transport) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(8 * 1024);
    int drainedBytes = 0;
    int count = transport.read(buffer);
    while (count >= 0 && drainedBytes < MAX_DRAIN_BYTES) {
      drainedBytes += count;
      count = transport.read(buffer.clear());
    }
  }
}
