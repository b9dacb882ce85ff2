package io.ottla.kafka.server;

import io.ottla.kafka.handler.cluster.AutoTopicCreation;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.tls.TlsIdentity;
import io.ottla.service.Services;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Serves Kafka's clients. Each running broker of each cluster has a port of its own, which the
 * owner of this server opens and closes. Thread-safe.
 */
public final class KafkaServer implements AutoCloseable {
  private final Service service;
  private final Set<KafkaListener> listeners = ConcurrentHashMap.newKeySet();

  /**
   * The settings of a server.
   *
   * @param host the name or address on which all ports listen
   * @param httpUrl the address of the same server for HTTP, which clients are told that use the
   *     wrong port
   * @param connections the number of connections that are served at once; others are closed
   * @param entrance who may use the server
   * @param tls the certificates with which the server proves who it is; empty for ports without TLS
   * @param requests the memory that requests may hold
   * @param limits the times for which connections wait for their clients
   * @param audit gets to know who changes what
   */
  public record Config(
      String host,
      String httpUrl,
      AuthenticatorChain entrance,
      Optional<TlsIdentity> tls,
      int connections,
      MemoryPool requests,
      KafkaTimeouts limits,
      Audit audit) {
    /** Creates settings for a server that anybody may use, and that fit this process' heap. */
    public Config(String host, String httpUrl) {
      this(
          host,
          httpUrl,
          AuthenticatorChain.OPEN,
          Optional.empty(),
          MemoryBudget.ofThisProcess().connections(),
          new MemoryPool(MemoryBudget.ofThisProcess().requestBytes()),
          KafkaTimeouts.USUAL,
          Audit.NONE);
    }
  }

  /**
   * The times for which connections wait for their clients.
   *
   * @param idle the time for which a client may send nothing
   * @param request the time in which a request has to arrive
   * @param piece the time in which a client has to take a piece of an answer
   */
  public record KafkaTimeouts(Duration idle, Duration request, Duration piece) {
    /** The limits of a server for which nothing else was chosen. */
    public static final KafkaTimeouts USUAL =
        new KafkaTimeouts(Duration.ofMinutes(10), Duration.ofSeconds(60), Duration.ofSeconds(30));
  }

  private KafkaServer(Service service) {
    this.service = service;
  }

  /** Starts a server without ports. It answers by these use cases, and creates no topic unasked. */
  public static KafkaServer start(Config config, Services useCases) {
    return start(config, useCases, false);
  }

  /**
   * Starts a server without ports. It answers by these use cases.
   *
   * @param createsTopics whether topics are created when clients first want to use them
   */
  public static KafkaServer start(Config config, Services useCases, boolean createsTopics) {
    AutoTopicCreation firstUse =
        new AutoTopicCreation(
            createsTopics,
            (client, topic) ->
                config
                    .audit()
                    .add(
                        new Audit.AuditNote(
                            Optional.of(client.principal()),
                            client.address(),
                            ApiKeys.METADATA.name,
                            "created=" + topic,
                            Audit.AuditOutcome.DONE)));
    return start(config, useCases, ApiTable.ofThisServer(firstUse));
  }

  static KafkaServer start(Config config, Services useCases, ApiTable apis) {
    ConnectionQuotas watch =
        ConnectionQuotas.start(
            new ConnectionQuotas.ConnectionLimits(
                config.connections(),
                Math.max(1, config.connections() / 2),
                config.limits().idle(),
                config.limits().request(),
                config.limits().piece()));
    return new KafkaServer(new Service(config, apis, useCases, watch, new KafkaCounts()));
  }

  /**
   * Opens a port for a broker.
   *
   * @param seat the broker for which the port answers
   * @param port the port; 0 for any free port
   * @return the open port, which its owner closes when the broker ends
   * @throws IOException if the port is taken
   */
  public KafkaListener listen(ListenerBroker seat, int port) throws IOException {
    listeners.removeIf(KafkaListener::isClosed);
    KafkaListener listener =
        KafkaListener.open(seat, new InetSocketAddress(service.config().host(), port), service);
    listeners.add(listener);
    return listener;
  }

  /** The parts that all connections share. */
  Service service() {
    return service;
  }

  /** The counts of requests and connections. */
  public KafkaCounts counts() {
    return service.counts();
  }

  /** The number of open connections. */
  public int openConnections() {
    return service.watch().open();
  }

  /** Closes all ports. Requests that are under way are answered first, for at most a second. */
  @Override
  public void close() {
    listeners.forEach(KafkaListener::end);
    listeners.forEach(KafkaListener::close);
    service.watch().close();
  }
}
