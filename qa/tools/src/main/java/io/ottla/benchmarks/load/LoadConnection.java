package io.ottla.benchmarks.load;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;

/** A connection with at most one request in flight. One owner, the loop that drives it. */
public final class LoadConnection {
  private final SocketChannel channel;
  private final SelectionKey key;
  private final AnswerDecoder answer = new AnswerDecoder();
  private ByteBuffer request = ByteBuffer.allocate(0);
  private long sentNanos;

  private LoadConnection(SocketChannel channel, SelectionKey key) {
    this.channel = channel;
    this.key = key;
  }

  public static LoadConnection open(InetSocketAddress address, Selector selector)
      throws IOException {
    SocketChannel channel = SocketChannel.open(address);
    channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
    channel.configureBlocking(false);
    SelectionKey key = channel.register(selector, SelectionKey.OP_READ);
    LoadConnection connection = new LoadConnection(channel, key);
    key.attach(connection);
    return connection;
  }

  /**
   * Starts to send a request. Bytes that the socket does not take now are written when it is
   * writable.
   */
  public void send(ByteBuffer next) throws IOException {
    request = next;
    sentNanos = System.nanoTime();
    write();
  }

  public void write() throws IOException {
    channel.write(request);
    int interest =
        request.hasRemaining()
            ? SelectionKey.OP_READ | SelectionKey.OP_WRITE
            : SelectionKey.OP_READ;
    if (key.interestOps() != interest) {
      key.interestOps(interest);
    }
  }

  /** Reads the available bytes and returns whether the answer is complete. */
  public boolean read(byte[] buffer) throws IOException {
    while (true) {
      int count = channel.read(ByteBuffer.wrap(buffer));
      if (count < 0) {
        throw new IOException("the server closed a connection with a request in flight");
      }
      if (count == 0) {
        return false;
      }
      answer.feed(buffer, 0, count, (_, _, _) -> {});
      if (answer.isComplete()) {
        answer.reset();
        return true;
      }
    }
  }

  public int status() {
    return answer.status();
  }

  /** Returns the time at which the request in flight, or the last one, began to be sent. */
  long sentNanos() {
    return sentNanos;
  }

  public void close() throws IOException {
    channel.close();
  }
}
