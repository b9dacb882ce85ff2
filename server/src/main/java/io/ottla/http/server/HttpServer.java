package io.ottla.http.server;

import io.ottla.cluster.node.membership.Nodes;
import io.ottla.http.proxy.RequestForwarder;
import io.ottla.http.security.AddressLimit;
import io.ottla.http.security.AuthenticationFilter;
import io.ottla.http.wire.body.BodyReader;
import io.ottla.http.wire.head.AllowedOrigins;
import io.ottla.http.wire.head.HostCheck;
import io.ottla.http.wire.response.SlowClientMonitor;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.tls.TlsIdentity;
import io.ottla.security.token.Tokens;
import io.ottla.service.Services;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP server. A {@link HttpListener} receives requests with Jetty, and a single {@link
 * Dispatcher} routes them. Thread-safe.
 */
public final class HttpServer {
  /** How long {@link #stop} waits for running handlers. */
  private static final Duration HANDLER_GRACE_PERIOD = Duration.ofSeconds(10);

  /**
   * How long {@link #stop} waits for clients that are still sending a request or reading a
   * response.
   */
  private static final Duration CLIENT_GRACE_PERIOD = Duration.ofMillis(500);

  /** How long {@link #stop} waits for its responses to unfinished heads to be written. */
  private static final Duration HEAD_REJECTION_PERIOD = Duration.ofSeconds(2);

  private static final Duration STOP_POLL_INTERVAL = Duration.ofMillis(5);

  private final HttpListener listener;
  final Dispatcher dispatcher;
  private final AuthenticationFilter authFilter;
  private final Security security;
  private final SlowClientMonitor slowClients;
  private volatile @Nullable RequestForwarder forwarder;

  /**
   * The server configuration.
   *
   * @param host the host name or address to bind
   * @param port the port, or 0 for an ephemeral port
   * @param maxConnections the maximum number of concurrent connections; further clients wait until
   *     one closes
   * @param memory the memory budget for requests and responses
   * @param onListenerFailure called if the listener can never accept a connection again
   * @param limits client quotas and timeouts
   * @param security authentication, TLS and origin settings
   * @param ingestPort a second port, or 0 for an ephemeral one, that serves only incoming webhooks.
   *     It shares all other settings and limits
   */
  public record Config(
      String host,
      int port,
      int maxConnections,
      MemoryBudget memory,
      Runnable onListenerFailure,
      ClientLimits limits,
      Security security,
      OptionalInt ingestPort) {
    /** Creates a configuration with a single port. */
    public Config(
        String host,
        int port,
        int maxConnections,
        MemoryBudget memory,
        Runnable onListenerFailure,
        ClientLimits limits,
        Security security) {
      this(
          host,
          port,
          maxConnections,
          memory,
          onListenerFailure,
          limits,
          security,
          OptionalInt.empty());
    }

    /** Validates the connection limit and the port. */
    public Config {
      if (maxConnections < 1) {
        throw new IllegalArgumentException("maxConnections=" + maxConnections);
      }
      if (port < 0 || port > 65_535) {
        throw new IllegalArgumentException("port must be between 0 and 65535, but was " + port);
      }
    }

    /** Returns a copy with the given port for incoming webhooks, or without one. */
    public Config withIngestPort(OptionalInt newPort) {
      return new Config(
          host, port, maxConnections, memory, onListenerFailure, limits, security, newPort);
    }
  }

  /**
   * The server's security settings.
   *
   * @param authenticators authenticates clients
   * @param tokens the tokens that administrators manage over HTTP; empty to disable the token
   *     routes
   * @param tls the server's certificate and key; empty for plain HTTP
   * @param origins the allowed host names and browser origins
   * @param auditLog receives administrative changes and denied requests
   */
  public record Security(
      AuthenticatorChain authenticators,
      Optional<Tokens> tokens,
      Optional<TlsIdentity> tls,
      AllowedOrigins origins,
      AuditLog auditLog) {
    /** Returns settings without authentication or TLS. Cross-origin requests are still rejected. */
    public static Security none(String host) {
      return new Security(
          AuthenticatorChain.OPEN,
          Optional.empty(),
          Optional.empty(),
          AllowedOrigins.of(host),
          new AuditLog());
    }

    /**
     * Returns warnings about files that were not reloaded and, unless the server listens only on
     * loopback, about missing TLS or authentication.
     */
    public List<String> warnings() {
      List<String> warnings = new ArrayList<>(authenticators.warnings());
      if (tls.filter(TlsIdentity::hasRejectedFiles).isPresent()) {
        warnings.add("the changed TLS certificates were not loaded: see the log");
      }
      if (origins.isRemotelyReachable() && tls.isEmpty()) {
        warnings.add("INSECURE: without TLS, anyone on the network can read and modify requests");
      }
      if (origins.isRemotelyReachable() && authenticators.isOpen()) {
        warnings.add("INSECURE: without authentication, anyone on the network has full access");
      }
      return warnings;
    }
  }

  /**
   * Quotas and timeouts for clients.
   *
   * @param maxStreams the maximum number of concurrent streams across all clients
   * @param connectionsPerAddress the limit on concurrent connections per address
   * @param streamsPerAddress the limit on concurrent streams per address
   * @param maxBodyBytes the maximum size of a buffered body after decompression
   * @param requestTimeout the time allowed for receiving a request
   * @param writeTimeout the time allowed for writing one chunk of a response
   * @param idleTimeout how long a connection or an upload may be idle
   */
  public record ClientLimits(
      int maxStreams,
      AddressLimit connectionsPerAddress,
      AddressLimit streamsPerAddress,
      int maxBodyBytes,
      Duration requestTimeout,
      Duration writeTimeout,
      Duration idleTimeout) {
    /** The default limits. */
    public static final ClientLimits DEFAULT =
        new ClientLimits(
            Integer.MAX_VALUE,
            AddressLimit.NONE,
            AddressLimit.NONE,
            BodyReader.MAX_BODY_BYTES,
            Duration.ofSeconds(60),
            Duration.ofSeconds(30),
            Duration.ofMinutes(5));
  }

  private HttpServer(
      HttpListener listener,
      Dispatcher dispatcher,
      AuthenticationFilter authFilter,
      Security security,
      SlowClientMonitor slowClients) {
    this.listener = listener;
    this.dispatcher = dispatcher;
    this.authFilter = authFilter;
    this.security = security;
    this.slowClients = slowClients;
  }

  /**
   * Binds the port and starts listening. Until {@link #serve} is called, all requests except those
   * to {@code /health} are rejected with 503.
   *
   * @throws java.io.UncheckedIOException if the port cannot be bound
   */
  public static HttpServer start(Config config) {
    return start(config, SlowClientMonitor.start(timeouts(config)));
  }

  static SlowClientMonitor.HttpTimeouts timeouts(Config config) {
    ClientLimits limits = config.limits();
    return new SlowClientMonitor.HttpTimeouts(
        limits.requestTimeout(),
        limits.writeTimeout(),
        limits.idleTimeout(),
        config.memory().responseBytes());
  }

  /** Sets the startup status that {@code /health/ready} reports until {@link #serve} is called. */
  public void setStartupStatus(String status) {
    dispatcher.setStartupStatus(status);
  }

  /** Completes startup and begins serving all routes with the given services. */
  public void serve(Services services) {
    services.readiness().watch(security.authenticators());
    dispatcher.router().setClusters(services::servedClusters);
    services.nodes().ifPresent(this::enableForwarding);
    dispatcher.serve(
        Routes.of(
            services,
            dispatcher.counts(),
            security.auditLog(),
            security.tokens(),
            security::warnings,
            security.authenticators()::consoleClient,
            url()));
  }

  /** Returns this server's base URL, built from the configured host and the bound port. */
  public String url() {
    String host = security.origins().listenerHost();
    return (security.tls().isPresent() ? "https://" : "http://")
        + (host.contains(":") ? "[" + host + "]" : host)
        + ":"
        + port();
  }

  /** Starts forwarding requests to other nodes and accepting the requests that they forward. */
  void enableForwarding(Nodes nodes) {
    RequestForwarder newForwarder = RequestForwarder.start(nodes, dispatcher.counts().forwarded());
    forwarder = newForwarder;
    dispatcher.router().setForwarder(newForwarder);

    nodes.transport().registerSocketService(RequestForwarder.SERVICE, listener::serveForwarded);
  }

  static HttpServer start(Config config, SlowClientMonitor slowClients) {
    MemoryPool requestPool = new MemoryPool(config.memory().requestBytes());
    AuthenticationFilter authFilter =
        AuthenticationFilter.start(config.security().authenticators());
    Dispatcher dispatcher =
        new Dispatcher(
            new HostCheck(config.security().origins()),
            authFilter,
            slowClients,
            requestPool,
            config.limits(),
            config.security().auditLog());
    config
        .security()
        .tls()
        .ifPresent(tls -> dispatcher.counts().registerCertificate("clients", tls::expiresAt));
    try {
      HttpListener listener = HttpListener.start(config, dispatcher);
      return new HttpServer(listener, dispatcher, authFilter, config.security(), slowClients);
    } catch (RuntimeException e) {
      authFilter.close();
      slowClients.close();
      throw e;
    }
  }

  /** Returns the bound port. */
  public int port() {
    return listener.port();
  }

  /** Returns the memory pool for requests, which is shared with other protocols. */
  public MemoryPool requestPool() {
    return dispatcher.requestPool();
  }

  /** Includes the expiry time of the inter-node certificate in {@code /metrics}. */
  public void registerPeerCertificate(Supplier<Instant> expiry) {
    dispatcher.counts().registerCertificate("peers", expiry);
  }

  /**
   * Shuts down gracefully, blocking until all connections are closed. New requests are rejected
   * with 503, even if their head is unfinished, and streams are ended. Slow clients get 500 ms to
   * finish sending or reading, and running handlers get 10 seconds. Late requests never reach a
   * service, so closing their connections does not interrupt a service call.
   */
  public void stop() {
    dispatcher.beginShutdown();
    long startNanos = System.nanoTime();
    while (dispatcher.inFlight() > 0
        && System.nanoTime() - startNanos < HANDLER_GRACE_PERIOD.toNanos()) {
      if (System.nanoTime() - startNanos > CLIENT_GRACE_PERIOD.toNanos()) {
        // Repeat on every iteration, because a client can stall at any time.
        slowClients.expireForShutdown(CLIENT_GRACE_PERIOD);
      }
      LockSupport.parkNanos(STOP_POLL_INTERVAL.toNanos());
    }
    rejectUnfinishedHeads();
    listener.close();
    authFilter.close();
    slowClients.close();
    RequestForwarder currentForwarder = forwarder;
    if (currentForwarder != null) {
      currentForwarder.close();
    }
  }

  /** Responds with 503 to the requests that have begun to arrive, but are not in flight yet. */
  private void rejectUnfinishedHeads() {
    long startNanos = System.nanoTime();
    while (slowClients.hasUnansweredHeads()
        && System.nanoTime() - startNanos < HEAD_REJECTION_PERIOD.toNanos()) {
      slowClients.expireHeadsForShutdown();
      LockSupport.parkNanos(STOP_POLL_INTERVAL.toNanos());
    }
  }
}
