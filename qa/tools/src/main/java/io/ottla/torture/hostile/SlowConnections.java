package io.ottla.torture.hostile;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;

/**
 * Many connections that use almost nothing. Some are idle, some send a byte of their request each
 * second, and some take a byte of their answer each second. A thread of its own opens a connection
 * again when the server has closed it. One owner.
 */
public final class SlowConnections implements AutoCloseable {
  private static final long PASS_NANOS = 1_000_000_000;
  private static final int RECEIVE_BYTES = 4_096;

  /** What a connection does. */
  public enum Kind {
    /** Sends nothing. */
    IDLE,
    /** Sends a byte of an endless head each second. */
    SENDS_SLOWLY,
    /** Asks for many events, and takes a byte each second. */
    READS_SLOWLY
  }

  private final InetSocketAddress server;
  private final byte[] question;
  private final List<Connection> connections = new ArrayList<>();
  private final Map<Kind, Integer> closed = new EnumMap<>(Kind.class);
  private final Thread thread = new Thread(this::repeat, "slow-connections");
  private volatile boolean over;

  /** A connection, which is replaced after the server has closed it. */
  private final class Connection {
    private final Kind kind;
    private SocketChannel channel;
    private int sent;

    private Connection(Kind kind) throws IOException {
      this.kind = kind;
      this.channel = open(kind);
    }

    /** Sends or takes a byte. */
    private void step() throws IOException {
      if (kind == Kind.SENDS_SLOWLY) {
        byte[] head =
            "GET /health/live HTTP/1.1\r\nHost: x\r\nA: ".getBytes(StandardCharsets.UTF_8);
        channel.write(ByteBuffer.wrap(new byte[] {sent < head.length ? head[sent++] : (byte) 'a'}));
      }
      if (channel.read(ByteBuffer.allocate(1)) < 0) {
        throw new IOException("the server has closed the connection");
      }
    }

    private void replace() throws IOException {
      closed.merge(kind, 1, Integer::sum);
      channel.close();
      channel = open(kind);
      sent = 0;
    }
  }

  private SlowConnections(InetSocketAddress server, String topic) {
    this.server = server;
    String target = "/events?topic=" + topic + "&partition=0&offset=0&max_bytes=16777216";
    this.question =
        ("GET " + target + " HTTP/1.1\r\nHost: " + server.getHostString() + "\r\n\r\n")
            .getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Opens all connections.
   *
   * @param topic a topic with more events than fit into the buffers of a connection
   * @param counts the number of connections of each kind
   */
  public static SlowConnections open(
      InetSocketAddress server, String topic, Map<Kind, Integer> counts) throws IOException {
    SlowConnections slow = new SlowConnections(server, topic);
    try {
      for (Map.Entry<Kind, Integer> each : counts.entrySet()) {
        for (int i = 0; i < each.getValue(); i++) {
          slow.connections.add(slow.new Connection(each.getKey()));
        }
      }
    } catch (IOException e) {
      slow.closeAll();
      throw e;
    }
    slow.thread.setDaemon(true);
    slow.thread.start();
    return slow;
  }

  private SocketChannel open(Kind kind) throws IOException {
    SocketChannel channel = SocketChannel.open();
    if (kind == Kind.READS_SLOWLY) {
      channel.setOption(StandardSocketOptions.SO_RCVBUF, RECEIVE_BYTES);
    }
    channel.connect(server);
    if (kind == Kind.READS_SLOWLY) {
      channel.write(ByteBuffer.wrap(question));
    }
    channel.configureBlocking(false);
    return channel;
  }

  private void repeat() {
    while (!over) {
      long nextNanos = System.nanoTime() + PASS_NANOS;
      for (Connection connection : connections) {
        try {
          connection.step();
        } catch (IOException e) {
          replace(connection);
        }
      }
      LockSupport.parkNanos(nextNanos - System.nanoTime());
    }
  }

  private static void replace(Connection connection) {
    try {
      connection.replace();
    } catch (IOException e) {
      // The next pass tries it again.
    }
  }

  /** Closes all connections. Returns when the thread has ended. */
  @Override
  public void close() throws IOException {
    over = true;
    LockSupport.unpark(thread);
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    closeAll();
  }

  private void closeAll() throws IOException {
    for (Connection connection : connections) {
      connection.channel.close();
    }
  }

  /** Returns how often the server has closed a connection of each kind. Called after the end. */
  public Map<Kind, Integer> closed() {
    return Map.copyOf(closed);
  }
}
