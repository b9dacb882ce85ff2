package io.ottla.benchmarks.load;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;

/**
 * A non-blocking HTTP connection with at most one request in flight. Confined to the thread of its
 * selector loop.
 */
public final class LoadConnection {
  private final SocketChannel channel;
  private final SelectionKey key;
  private final ResponseDecoder decoder = new ResponseDecoder();
  private ByteBuffer request = ByteBuffer.allocate(0);
  private long sentNanos;

  private LoadConnection(SocketChannel channel, SelectionKey key) {
    this.channel = channel;
    this.key = key;
  }

  /**
   * Connects and registers with the selector. The connection is the attachment of its selection
   * key.
   */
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
   * Starts sending a request. If it does not fit into the socket buffer, the caller must call
   * {@link #write} when the channel becomes writable.
   */
  public void send(ByteBuffer nextRequest) throws IOException {
    request = nextRequest;
    sentNanos = System.nanoTime();
    write();
  }

  /** Writes as much of the current request as possible without blocking. */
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

  /**
   * Reads the available bytes, discarding the body, and returns whether the response is complete.
   */
  public boolean read(byte[] buffer) throws IOException {
    while (true) {
      int count = channel.read(ByteBuffer.wrap(buffer));
      if (count < 0) {
        throw new IOException("the server closed a connection with a request in flight");
      }
      if (count == 0) {
        return false;
      }
      decoder.feed(buffer, 0, count, (_, _, _) -> {});
      if (decoder.isComplete()) {
        decoder.reset();
        return true;
      }
    }
  }

  /** Returns the HTTP status of the latest response. */
  public int status() {
    return decoder.status();
  }

  /** Returns the {@link System#nanoTime} at which sending of the latest request started. */
  long sentNanos() {
    return sentNanos;
  }

  public void close() throws IOException {
    channel.close();
  }
}
