package io.ottla.kafka.wire;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Tells clients that speak HTTP where this server does, too. They would otherwise see a connection
 * that ends without an answer. Stateless.
 */
public final class HttpRefusal {
  private static final int MOST_DROPPED_BYTES = 1 << 20;

  private HttpRefusal() {}

  /**
   * Answers a request whose first bytes were read.
   *
   * @param httpUrl the address at which this server speaks HTTP
   */
  public static void write(String httpUrl, Wire wire, ClientTimes times) throws IOException {
    byte[] body =
        """
        {"type":"about:blank","title":"Bad Request","status":400,"code":"kafka_port",\
        "detail":"This port is for Kafka's clients. HTTP is spoken at %s.","retriable":false}
        """
            .formatted(httpUrl)
            .getBytes(StandardCharsets.UTF_8);
    String head =
        "HTTP/1.1 400 Bad Request\r\nContent-Type: application/problem+json\r\nContent-Length: "
            + body.length
            + "\r\nConnection: close\r\n\r\n";
    ByteBuffer[] pieces = {
      ByteBuffer.wrap(head.getBytes(StandardCharsets.US_ASCII)), ByteBuffer.wrap(body)
    };
    times.pieceBegins();
    try {
      while (pieces[1].hasRemaining()) {
        wire.write(pieces, 0, pieces.length);
      }
      wire.endOutput();
      drop(wire);
    } finally {
      times.answerEnds();
    }
  }

  /**
   * Takes in the rest of the request. A connection that is closed with unread input is reset, and
   * its client may never see the answer (RFC 9112, 9.6).
   */
  private static void drop(Wire wire) throws IOException {
    ByteBuffer dropped = ByteBuffer.allocate(8 * 1024);
    int droppedBytes = 0;
    int count = wire.read(dropped);
    while (count >= 0 && droppedBytes < MOST_DROPPED_BYTES) {
      droppedBytes += count;
      count = wire.read(dropped.clear());
    }
  }
}
