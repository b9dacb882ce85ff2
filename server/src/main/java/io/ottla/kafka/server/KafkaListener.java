package io.ottla.kafka.server;

import io.ottla.cluster.serving.listener.KafkaPorts;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.kafka.wire.PlaintextTransportLayer;
import io.ottla.kafka.wire.TlsTransportLayer;
import io.ottla.kafka.wire.TransportLayer;
import io.ottla.platform.net.Ipv6Loopback;
import io.ottla.security.tls.TlsIdentity;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts Kafka connections for one broker of one cluster. Closing the listener also closes its
 * connections, so that clients see the broker as down. Thread-safe.
 */
public final class KafkaListener implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(KafkaListener.class);

  /**
   * The kernel reduces this to its own maximum. Clients in the backlog are served in order, whereas
   * those beyond it compete with every flood at each retransmission.
   */
  private static final int BACKLOG = 65_535;

  /** Time that in-flight requests get to complete when the listener is closed. */
  private static final Duration SHUTDOWN_GRACE = Duration.ofSeconds(1);

  private static final long DRAIN_POLL_NANOS = Duration.ofMillis(5).toNanos();
  private static final long ACCEPT_BACKOFF_NANOS = Duration.ofMillis(100).toNanos();

  private final List<ServerSocketChannel> channels;
  private final int port;
  private final ListenerBroker broker;
  private final KafkaServerContext context;
  private final Set<KafkaConnection> connections = ConcurrentHashMap.newKeySet();
  private final Semaphore acceptorExits = new Semaphore(0);
  private volatile boolean closed;
  private volatile long shutdownNanos;

  private KafkaListener(
      List<ServerSocketChannel> channels,
      int port,
      ListenerBroker broker,
      KafkaServerContext context) {
    this.channels = List.copyOf(channels);
    this.port = port;
    this.broker = broker;
    this.context = context;
  }

  /** Starts to accept connections on the channels of {@link #bind}, and takes ownership of them. */
  static KafkaListener start(
      ListenerBroker broker, List<ServerSocketChannel> channels, KafkaServerContext context) {
    int port = channels.getFirst().socket().getLocalPort();
    KafkaListener listener = new KafkaListener(channels, port, broker, context);
    for (ServerSocketChannel channel : channels) {
      Thread.ofVirtual().name("kafka-port-" + port).start(() -> listener.runAcceptor(channel));
    }
    return listener;
  }

  /**
   * Binds a port, or an ephemeral one for 0. Connections wait in its backlog until they are
   * accepted.
   */
  static List<ServerSocketChannel> bind(String host, int port) throws IOException {
    if (port > KafkaPorts.MAX_PORT) {
      throw new IOException("the highest port is " + KafkaPorts.MAX_PORT);
    }
    ServerSocketChannel channel = ServerSocketChannel.open();
    try {
      channel.bind(new InetSocketAddress(host, port), BACKLOG);
      return Ipv6Loopback.bind(host, channel.socket().getLocalPort(), BACKLOG)
          .map(ipv6 -> List.of(channel, ipv6))
          .orElse(List.of(channel));
    } catch (IOException | RuntimeException e) {
      channel.close();
      throw e;
    }
  }

  /** Returns the bound port. */
  public int port() {
    return port;
  }

  /** Returns whether the listener has stopped accepting connections. */
  boolean isClosed() {
    return closed;
  }

  private void runAcceptor(ServerSocketChannel channel) {
    try {
      acceptLoop(channel);
    } finally {
      acceptorExits.release();
    }
  }

  private void acceptLoop(ServerSocketChannel channel) {
    while (!closed) {
      try {
        open(channel.accept());
      } catch (ClosedChannelException e) {
        return;
      } catch (IOException e) {
        LOG.warn("failed to accept connection, retrying: port={} reason={}", port, e.toString());
        LockSupport.parkNanos(ACCEPT_BACKOFF_NANOS);
      }
    }
  }

  /** May block for a slot among the connections, so that further clients wait in the backlog. */
  private void open(SocketChannel socket) throws IOException {
    try {
      socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
      socket.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
      socket.setOption(StandardSocketOptions.SO_SNDBUF, SendBuffer.USUAL_BYTES);
      var connection = new KafkaConnection(createTransport(socket), broker, context);
      connections.add(connection);
      if (!closed && context.connectionQuotas().tryRegister(connection)) {
        Thread.ofVirtual().name("kafka-client").start(() -> serve(connection));
        return;
      }
      connections.remove(connection);
    } catch (IOException e) {
      LOG.debug("client disconnected during connection setup: port={}", port, e);
    } catch (RuntimeException e) {
      LOG.error("failed to set up connection: port={}", port, e);
    }
    socket.close();
  }

  private void serve(KafkaConnection connection) {
    try {
      connection.run();
    } finally {
      connections.remove(connection);
      context.connectionQuotas().unregister(connection);
    }
  }

  private TransportLayer createTransport(SocketChannel socket) throws IOException {
    Optional<TlsIdentity> tls = context.config().tls();
    return tls.isEmpty()
        ? new PlaintextTransportLayer(socket)
        : new TlsTransportLayer(socket, tls.get().context(), tls.get().parameters());
  }

  /** Stops accepting connections and requests, without waiting for in-flight requests. */
  void initiateShutdown() {
    if (!closed) {
      shutdownNanos = System.nanoTime();
      closed = true;
    }
    try {
      for (ServerSocketChannel channel : channels) {
        channel.close();
      }
      connections.forEach(KafkaConnection::initiateShutdown); // frees a slot for a waiting acceptor
      // The port stays bound until a blocked accept has returned.
      acceptorExits.acquireUninterruptibly(channels.size());
      acceptorExits.release(channels.size());
    } catch (IOException e) {
      LOG.warn("failed to close listener: port={}", port, e);
    }
    connections.forEach(KafkaConnection::initiateShutdown);
  }

  /**
   * Closes the listener and all its connections, waiting up to one second for in-flight requests.
   * No thread is interrupted, because it might be reading a file.
   */
  @Override
  public void close() {
    initiateShutdown();
    while (!connections.isEmpty() && System.nanoTime() - shutdownNanos < SHUTDOWN_GRACE.toNanos()) {
      connections.forEach(KafkaConnection::initiateShutdown);
      LockSupport.parkNanos(DRAIN_POLL_NANOS);
    }
    connections.forEach(KafkaConnection::close);
  }
}
