package io.ottla.kafka.server;

import io.ottla.kafka.request.ListenerBroker;
import io.ottla.kafka.wire.PlainWire;
import io.ottla.kafka.wire.TlsWire;
import io.ottla.kafka.wire.Wire;
import io.ottla.security.tls.TlsIdentity;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A port at which Kafka's clients reach one broker of one cluster. Closing it closes their
 * connections, as if the broker's machine were off. Thread-safe.
 */
public final class KafkaListener implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(KafkaListener.class);
  private static final int BACKLOG = 1_024;

  /** The size of a socket's send buffer; without a bound it grows to megabytes. */
  private static final int SEND_BUFFER_BYTES = 128 * 1024;

  /** The time for requests that are under way when the port is closed. */
  private static final Duration GRACE = Duration.ofSeconds(1);

  private static final long PAUSE_NANOS = Duration.ofMillis(5).toNanos();
  private static final long AFTER_FAILURE_NANOS = Duration.ofMillis(100).toNanos();

  private final ServerSocketChannel channel;
  private final int port;
  private final ListenerBroker seat;
  private final Service service;
  private final Set<KafkaConnection> connections = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;
  private volatile long endedNanos;

  private KafkaListener(
      ServerSocketChannel channel, int port, ListenerBroker seat, Service service) {
    this.channel = channel;
    this.port = port;
    this.seat = seat;
    this.service = service;
  }

  static KafkaListener open(ListenerBroker seat, InetSocketAddress address, Service service)
      throws IOException {
    ServerSocketChannel channel = ServerSocketChannel.open();
    try {
      channel.bind(address, BACKLOG);
      int port = ((InetSocketAddress) channel.getLocalAddress()).getPort();
      KafkaListener listener = new KafkaListener(channel, port, seat, service);
      Thread.ofVirtual().name("kafka-port-" + port).start(listener::accept);
      return listener;
    } catch (IOException | RuntimeException e) {
      channel.close();
      throw e;
    }
  }

  /** The port on which this listener listens. */
  public int port() {
    return port;
  }

  /** Returns whether the port takes no more connections. */
  boolean isClosed() {
    return closed;
  }

  private void accept() {
    while (!closed) {
      try {
        SocketChannel accepted = channel.accept();
        Thread.ofVirtual().name("kafka-client").start(() -> serve(accepted));
      } catch (ClosedChannelException e) {
        return;
      } catch (IOException e) {
        LOG.warn("a connection was not accepted, trying again: port={} reason={}", port, e);
        LockSupport.parkNanos(AFTER_FAILURE_NANOS);
      }
    }
  }

  private void serve(SocketChannel accepted) {
    try (accepted) {
      accepted.setOption(StandardSocketOptions.TCP_NODELAY, true);
      accepted.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
      accepted.setOption(StandardSocketOptions.SO_SNDBUF, SEND_BUFFER_BYTES);
      KafkaConnection connection = new KafkaConnection(wire(accepted), seat, service);
      if (service.watch().enter(connection)) {
        try {
          connections.add(connection);
          if (!closed) {
            connection.run();
          }
        } finally {
          connections.remove(connection);
          service.watch().leave(connection);
        }
      }
    } catch (IOException e) {
      LOG.debug("a client was gone before it was served: port={}", port, e);
    }
  }

  private Wire wire(SocketChannel accepted) throws IOException {
    Optional<TlsIdentity> tls = service.config().tls();
    return tls.isEmpty()
        ? new PlainWire(accepted)
        : new TlsWire(accepted, tls.get().context(), tls.get().parameters());
  }

  /** Takes no more connections and requests. */
  void end() {
    if (!closed) {
      endedNanos = System.nanoTime();
      closed = true;
    }
    try {
      channel.close();
    } catch (IOException e) {
      LOG.warn("port not closed cleanly: port={}", port, e);
    }
    connections.forEach(KafkaConnection::end);
  }

  /**
   * Closes the port and all connections. Requests that are under way are answered, if this takes no
   * longer than a second. No thread is interrupted, as it may be reading a file.
   */
  @Override
  public void close() {
    end();
    while (!connections.isEmpty() && System.nanoTime() - endedNanos < GRACE.toNanos()) {
      connections.forEach(KafkaConnection::end);
      LockSupport.parkNanos(PAUSE_NANOS);
    }
    connections.forEach(KafkaConnection::close);
  }
}
