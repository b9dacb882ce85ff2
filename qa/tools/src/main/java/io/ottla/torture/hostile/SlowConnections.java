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
 * Holds many nearly inactive connections: some idle, some sending one request byte per second, and
 * some reading one response byte per second. A background thread drives them and reopens those that
 * the server closes. Must be controlled from a single thread.
 */
public final class SlowConnections implements AutoCloseable {
  private static final long TICK_NANOS = 1_000_000_000;
  private static final int RECEIVE_BUFFER_BYTES = 4_096;

  /** The behavior of a connection. */
  public enum Kind {
    /** Sends nothing. */
    IDLE,
    /** Sends one byte per second of a header that never ends. */
    SENDS_SLOWLY,
    /** Requests many events and reads one byte per second. */
    READS_SLOWLY
  }

  private final InetSocketAddress server;
  private final byte[] fetchRequest;
  private final List<Connection> connections = new ArrayList<>();
  private final Map<Kind, Integer> closedCounts = new EnumMap<>(Kind.class);
  private final Thread thread = new Thread(this::runLoop, "slow-connections");
  private volatile boolean stopped;

  /** A connection that is reopened when the server closes it. */
  private final class Connection {
    private final Kind kind;
    private SocketChannel channel;
    private int sentBytes;

    private Connection(Kind kind) throws IOException {
      this.kind = kind;
      this.channel = open(kind);
    }

    /** Sends or reads one byte. */
    private void step() throws IOException {
      if (kind == Kind.SENDS_SLOWLY) {
        byte[] header =
            "GET /health/live HTTP/1.1\r\nHost: x\r\nA: ".getBytes(StandardCharsets.UTF_8);
        channel.write(
            ByteBuffer.wrap(
                new byte[] {sentBytes < header.length ? header[sentBytes++] : (byte) 'a'}));
      }
      if (channel.read(ByteBuffer.allocate(1)) < 0) {
        throw new IOException("the server has closed the connection");
      }
    }

    private void reconnect() throws IOException {
      closedCounts.merge(kind, 1, Integer::sum);
      channel.close();
      channel = open(kind);
      sentBytes = 0;
    }
  }

  private SlowConnections(InetSocketAddress server, String topic) {
    this.server = server;
    String target = "/events?topic=" + topic + "&partition=0&offset=0&max_bytes=16777216";
    this.fetchRequest =
        ("GET " + target + " HTTP/1.1\r\nHost: " + server.getHostString() + "\r\n\r\n")
            .getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Opens all connections and starts the background thread.
   *
   * @param topic a topic with more data than fits into a connection's buffers
   * @param counts the number of connections of each kind
   */
  public static SlowConnections open(
      InetSocketAddress server, String topic, Map<Kind, Integer> counts) throws IOException {
    SlowConnections pool = new SlowConnections(server, topic);
    try {
      for (Map.Entry<Kind, Integer> entry : counts.entrySet()) {
        for (int i = 0; i < entry.getValue(); i++) {
          pool.connections.add(pool.new Connection(entry.getKey()));
        }
      }
    } catch (IOException e) {
      pool.closeAll();
      throw e;
    }
    pool.thread.setDaemon(true);
    pool.thread.start();
    return pool;
  }

  private SocketChannel open(Kind kind) throws IOException {
    SocketChannel channel = SocketChannel.open();
    if (kind == Kind.READS_SLOWLY) {
      channel.setOption(StandardSocketOptions.SO_RCVBUF, RECEIVE_BUFFER_BYTES);
    }
    channel.connect(server);
    if (kind == Kind.READS_SLOWLY) {
      channel.write(ByteBuffer.wrap(fetchRequest));
    }
    channel.configureBlocking(false);
    return channel;
  }

  private void runLoop() {
    while (!stopped) {
      long nextNanos = System.nanoTime() + TICK_NANOS;
      for (Connection connection : connections) {
        try {
          connection.step();
        } catch (IOException e) {
          reconnect(connection);
        }
      }
      LockSupport.parkNanos(nextNanos - System.nanoTime());
    }
  }

  private static void reconnect(Connection connection) {
    try {
      connection.reconnect();
    } catch (IOException e) {
      // Retried on the next tick.
    }
  }

  /** Stops the background thread, waits for it to exit, and closes all connections. */
  @Override
  public void close() throws IOException {
    stopped = true;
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

  /** Returns how often the server closed a connection, by kind. Call only after {@link #close}. */
  public Map<Kind, Integer> closedCounts() {
    return Map.copyOf(closedCounts);
  }
}
