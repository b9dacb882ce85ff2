package io.ottla.benchmarks.load;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;

/**
 * A server-sent events stream with its own consumer. Confined to the thread of its selector loop.
 *
 * <p>Scans raw bytes without creating strings, because one thread reads many streams and must use
 * less CPU than the server under test.
 */
public final class Subscriber {
  private final SocketChannel channel;
  private final ResponseDecoder decoder = new ResponseDecoder();
  private final EventScanner scanner;
  private long bodyBytes;

  private Subscriber(SocketChannel channel, EventScanner scanner) {
    this.channel = channel;
    this.scanner = scanner;
  }

  /**
   * Opens the stream and registers it with the selector. The subscriber is the attachment of its
   * selection key.
   */
  public static Subscriber open(
      InetSocketAddress address, Selector selector, String host, String path, EventScanner scanner)
      throws IOException {
    SocketChannel channel = SocketChannel.open(address);
    channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
    String request =
        "GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\nAccept: text/event-stream\r\n\r\n";
    channel.write(ByteBuffer.wrap(request.getBytes(StandardCharsets.US_ASCII)));
    channel.configureBlocking(false);
    Subscriber subscriber = new Subscriber(channel, scanner);
    channel.register(selector, SelectionKey.OP_READ, subscriber);
    return subscriber;
  }

  /**
   * Reads and scans at most one buffer of available bytes.
   *
   * @throws EOFException if the server has ended the stream
   */
  public void read(byte[] buffer) throws IOException {
    int count = channel.read(ByteBuffer.wrap(buffer));
    if (count < 0) {
      throw new EOFException("the server ended a stream");
    }
    decoder.feed(buffer, 0, count, this::onBody);
    if (decoder.isComplete()) {
      throw new EOFException("the server ended a stream");
    }
  }

  private void onBody(byte[] bytes, int from, int to) throws IOException {
    if (decoder.status() != 200) {
      String body = new String(bytes, from, to - from, StandardCharsets.UTF_8);
      throw new IOException("stream request failed with status " + decoder.status() + ": " + body);
    }
    bodyBytes += to - from;
    scanner.scan(bytes, from, to);
  }

  /** Returns whether the first bytes of the response body have arrived. */
  public boolean hasStarted() {
    return bodyBytes > 0;
  }

  public long events() {
    return scanner.events();
  }

  public void close() throws IOException {
    channel.close();
  }
}
