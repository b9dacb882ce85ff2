package io.ottla.kafka.server;

import io.ottla.kafka.handler.cluster.AutoTopicCreation;
import io.ottla.kafka.handler.share.ShareSessions;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.tls.TlsIdentity;
import io.ottla.service.Services;
import io.ottla.service.monitoring.KafkaRequestMetrics;
import java.io.IOException;
import java.nio.channels.ServerSocketChannel;
import java.time.Duration;
import java.util.AbstractCollection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import org.apache.kafka.common.utils.internals.ImplicitLinkedHashMultiCollection;

/**
 * The Kafka protocol server. Each running broker of each cluster has its own listener, which the
 * server's owner opens and closes. Thread-safe.
 */
public final class KafkaServer implements AutoCloseable {
  final KafkaServerContext context;
  private final ShareSessions shareSessions;
  private final Set<KafkaListener> listeners = ConcurrentHashMap.newKeySet();

  /**
   * The server configuration.
   *
   * @param host the host name or address that all listeners bind to
   * @param httpUrl the URL of the HTTP API, reported to HTTP clients that connect to a Kafka port
   * @param authenticators authenticates clients
   * @param tls the server's TLS identity; empty for plaintext listeners
   * @param maxConnections maximum number of concurrent connections; additional ones are closed
   * @param requestMemory the memory pool for requests
   * @param timeouts the connection timeouts
   * @param auditLog receives administrative changes and denied requests
   */
  public record Config(
      String host,
      String httpUrl,
      AuthenticatorChain authenticators,
      Optional<TlsIdentity> tls,
      int maxConnections,
      MemoryPool requestMemory,
      Timeouts timeouts,
      AuditLog auditLog) {}

  /**
   * Timeouts after which a connection is closed.
   *
   * @param idle maximum time without a request
   * @param read maximum time to receive a request
   * @param write maximum time to write one chunk of a response
   */
  public record Timeouts(Duration idle, Duration read, Duration write) {
    /** The default timeouts. */
    public static final Timeouts DEFAULT =
        new Timeouts(Duration.ofMinutes(10), Duration.ofSeconds(60), Duration.ofSeconds(30));
  }

  private KafkaServer(KafkaServerContext context, ShareSessions shareSessions) {
    this.context = context;
    this.shareSessions = shareSessions;
  }

  /**
   * Starts a server with no listeners yet; see {@link #listen}.
   *
   * @param autoCreateTopics whether missing topics are created on first use
   */
  public static KafkaServer start(Config config, Services services, boolean autoCreateTopics) {
    var shareSessions = new ShareSessions();
    ApiTable apis = ApiTable.standard(new AutoTopicCreation(autoCreateTopics), shareSessions);
    return start(config, services, apis, shareSessions, services.kafkaMetrics());
  }

  static KafkaServer start(
      Config config,
      Services services,
      ApiTable apis,
      ShareSessions shareSessions,
      KafkaRequestMetrics metrics) {
    if (ImplicitLinkedHashMultiCollection.class.getSuperclass() != AbstractCollection.class) {
      throw new IllegalStateException(
          "the server's jar must precede kafka-clients on the class path");
    }
    ConnectionQuotas quotas =
        ConnectionQuotas.start(
            new ConnectionQuotas.ConnectionLimits(
                config.maxConnections(),
                Math.max(1, config.maxConnections() / 2),
                config.timeouts().idle(),
                config.timeouts().read(),
                config.timeouts().write()),
            metrics);
    return new KafkaServer(
        new KafkaServerContext(
            config, apis, services, quotas, new Semaphore(SendBuffer.MAX_LARGE_BUFFERS), metrics),
        shareSessions);
  }

  /**
   * Opens a listener for a broker.
   *
   * @param broker the broker that the listener serves
   * @param port the port to bind, or 0 for an ephemeral port
   * @return the listener, which the caller must close when the broker stops
   * @throws IOException if the port is in use
   */
  public KafkaListener listen(ListenerBroker broker, int port) throws IOException {
    List<ServerSocketChannel> channels = KafkaListener.bind(context.config().host(), port);
    listeners.removeIf(KafkaListener::isClosed);
    KafkaListener listener = KafkaListener.start(broker, channels, context);
    listeners.add(listener);
    return listener;
  }

  /** Begins a graceful shutdown. See {@link ShareSessions#drain}. */
  public void drainShareSessions(Duration timeout) {
    shareSessions.drain(timeout);
  }

  /** Closes all listeners, waiting up to one second for in-flight requests. */
  @Override
  public void close() {
    listeners.forEach(KafkaListener::initiateShutdown);
    listeners.forEach(KafkaListener::close);
    context.connectionQuotas().close();
  }
}
