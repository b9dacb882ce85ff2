package io.ottla.http.server;

import io.helidon.common.buffers.BufferData;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.WebServer;
import io.helidon.webserver.WebServerConfig;
import io.helidon.webserver.spi.ServerConnection;
import io.helidon.webserver.spi.ServerConnectionSelector;
import io.ottla.cluster.membership.Nodes;
import io.ottla.http.handler.audit.AuditEntry;
import io.ottla.http.handler.metrics.KafkaStats;
import io.ottla.http.proxy.ForwardedConnection;
import io.ottla.http.proxy.RequestForwarder;
import io.ottla.http.security.AddressLimit;
import io.ottla.http.security.AddressQuotas;
import io.ottla.http.security.AuthenticationFilter;
import io.ottla.http.security.tls.Handshakes;
import io.ottla.http.wire.body.BodyReader;
import io.ottla.http.wire.body.CountedInput;
import io.ottla.http.wire.head.AllowedOrigins;
import io.ottla.http.wire.head.HostCheck;
import io.ottla.http.wire.response.SlowClients;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.tls.TlsIdentity;
import io.ottla.security.token.Tokens;
import io.ottla.service.Services;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP server. Helidon's web server accepts connections and runs each as an {@link
 * HttpConnection}. All requests go to one {@link Dispatcher}, which has the routes. Thread-safe.
 */
public final class HttpServer {
  /** The time for which the server tries to get a lost port back. */
  private static final Duration DEAF_AFTER = Duration.ofSeconds(30);

  /** The longest time that {@link #stop} waits for use cases. */
  private static final Duration STOP_GRACE = Duration.ofSeconds(10);

  /** The time that {@link #stop} gives to clients that have not sent, or not taken, everything. */
  private static final Duration CLIENTS_GRACE = Duration.ofMillis(500);

  /** The longest pause between two looks for idle connections. */
  private static final Duration IDLE_CHECK = Duration.ofSeconds(30);

  private static final int BACKLOG = 4096;

  /**
   * The size of a socket's send buffer. Without a bound it grows to megabytes, which a stream's
   * reader may never see.
   */
  private static final int SEND_BUFFER_BYTES = 128 * 1024;

  private final Listener listener;
  private final Dispatcher dispatcher;
  private final AuthenticationFilter admission;
  private final Optional<Handshakes> handshakes;
  private final Security security;
  private final SlowClients slowClients;
  private final AddressQuotas ofOthers = connections(AddressLimit.NONE);
  private volatile @Nullable RequestForwarder relay;

  /**
   * The settings of a server.
   *
   * @param host the name or address on which the server listens
   * @param port the port; 0 for any free port
   * @param maxConnections the number of connections that are served at once; others wait until some
   *     are closed
   * @param memory the memory that requests and answers may hold
   * @param onDeaf called if the server cannot listen on its port any more, whatever it tries
   * @param limits the limits of each client
   * @param security who may reach the server, and how
   */
  public record Config(
      String host,
      int port,
      int maxConnections,
      MemoryBudget memory,
      Runnable onDeaf,
      ClientLimits limits,
      Security security) {
    /**
     * Creates settings that fit the heap of this process. They ignore how many files the process
     * may open.
     */
    public Config(String host, int port) {
      this(host, port, MemoryBudget.ofThisProcess());
    }

    private Config(String host, int port, MemoryBudget memory) {
      this(
          host,
          port,
          memory.connections(),
          memory,
          () -> {},
          ClientLimits.USUAL,
          Security.none(host));
    }

    /** Checks the values. */
    public Config {
      if (maxConnections < 1) {
        throw new IllegalArgumentException("maxConnections=" + maxConnections);
      }
      if (port < 0 || port > 65_535) {
        throw new IllegalArgumentException("port must be from 0 to 65535, not " + port);
      }
    }

    /** Returns the same settings with this protection. */
    public Config securedBy(Security other) {
      return new Config(host, port, maxConnections, memory, onDeaf, limits, other);
    }
  }

  /**
   * The protection of a server against strangers.
   *
   * @param entrance who may use the server
   * @param tokens the tokens that administrators manage over HTTP; empty if there are none
   * @param tls the certificates with which the server proves who it is; empty for plain HTTP
   * @param sites the names of the server, and the web pages that may use it
   */
  public record Security(
      AuthenticatorChain entrance,
      Optional<Tokens> tokens,
      Optional<TlsIdentity> tls,
      AllowedOrigins sites) {
    /** Returns no protection but against web pages of other sites. */
    public static Security none(String host) {
      return new Security(
          AuthenticatorChain.OPEN, Optional.empty(), Optional.empty(), AllowedOrigins.of(host));
    }

    /**
     * Returns what strangers on other machines can do, in a sentence each. Returns nothing if the
     * server is protected, or if no other machine can reach it.
     */
    public List<String> warnings() {
      List<String> warnings = new ArrayList<>();
      if (sites.isRemote() && tls.isEmpty()) {
        warnings.add("INSECURE: without TLS, others on the network can read and change requests");
      }
      if (sites.isRemote() && entrance.isOpen()) {
        warnings.add("INSECURE: without authentication, everybody on the network may do anything");
      }
      return warnings;
    }
  }

  /**
   * The limits of each client.
   *
   * @param streams the number of streams that are served at once
   * @param addressConnections the connections that one address may have at once
   * @param addressStreams the streams that one address may have at once
   * @param bodyBytes the size of the largest body that is read whole, decoded
   * @param request the time in which a request has to arrive
   * @param reader the time in which a piece of an answer has to be taken
   * @param idle the time for which a connection may have no request, or an upload may be silent
   */
  public record ClientLimits(
      int streams,
      AddressLimit addressConnections,
      AddressLimit addressStreams,
      int bodyBytes,
      Duration request,
      Duration reader,
      Duration idle) {
    /** The limits of a server for which nothing else was chosen. */
    public static final ClientLimits USUAL =
        new ClientLimits(
            Integer.MAX_VALUE,
            AddressLimit.NONE,
            AddressLimit.NONE,
            BodyReader.MAX_BODY_BYTES,
            Duration.ofSeconds(60),
            Duration.ofSeconds(30),
            Duration.ofMinutes(5));

    private Duration idleCheck() {
      Duration quarter = idle.dividedBy(4);
      return quarter.compareTo(IDLE_CHECK) < 0 ? quarter : IDLE_CHECK;
    }
  }

  private HttpServer(
      Listener listener,
      Dispatcher dispatcher,
      AuthenticationFilter admission,
      Optional<Handshakes> handshakes,
      Security security,
      SlowClients slowClients) {
    this.listener = listener;
    this.dispatcher = dispatcher;
    this.admission = admission;
    this.handshakes = handshakes;
    this.security = security;
    this.slowClients = slowClients;
  }

  /**
   * Starts to listen. Until {@link #serve} is called, all requests but those to {@code /health} are
   * refused, as the server is starting. Throws {@link java.io.UncheckedIOException} if the port is
   * taken.
   */
  public static HttpServer start(Config config) {
    return start(config, SlowClients.start(patience(config)));
  }

  private static SlowClients.HttpTimeouts patience(Config config) {
    ClientLimits limits = config.limits();
    return new SlowClients.HttpTimeouts(
        limits.request(), limits.reader(), limits.idle(), config.memory().responseBytes());
  }

  /** Says what the server waits for. {@code /health/ready} tells it until {@link #serve}. */
  public void waitsFor(String what) {
    dispatcher.waitsFor(what);
  }

  /** Answers requests with these use cases from now on. */
  public void serve(Services useCases) {
    dispatcher.role().watch(useCases::servedClusters);
    useCases.nodes().ifPresent(this::serveWith);
    dispatcher.serve(
        Routes.of(
            useCases,
            dispatcher.counts(),
            dispatcher.audited(),
            security.tokens(),
            security.warnings(),
            url()));
  }

  /** The address of this server, as the settings name it. */
  public String url() {
    String host = security.sites().listenerHost();
    return (security.tls().isPresent() ? "https://" : "http://")
        + (host.contains(":") ? "[" + host + "]" : host)
        + ":"
        + port();
  }

  /** Shares the work with the other nodes: the one that leads answers all requests. */
  void serveWith(Nodes nodes) {
    RequestForwarder made =
        RequestForwarder.start(nodes, slowClients, dispatcher.counts().passed());
    relay = made;
    dispatcher.role().passOnBy(made);

    nodes.transport().serve(RequestForwarder.SERVICE, this::servePassed);
  }

  /**
   * Answers the requests of a client that is connected to another node. That node keeps the
   * client's address within its share.
   */
  private void servePassed(Socket socket) throws IOException {
    CountedInput input =
        new CountedInput(ForwardedConnection.accept(socket), dispatcher.requests(), true);
    try {
      new HttpConnection(input, dispatcher, slowClients, ofOthers).run();
    } catch (CloseConnectionException e) {
      // The client is gone, or the node that it is connected to.
    }
  }

  static HttpServer start(Config config, RouteTable routes) {
    return start(config, routes, patience(config));
  }

  static HttpServer start(Config config, RouteTable routes, SlowClients.HttpTimeouts patience) {
    return start(config, routes, SlowClients.start(patience));
  }

  static HttpServer start(Config config, RouteTable routes, SlowClients slowClients) {
    HttpServer server = start(config, slowClients);
    server.dispatcher.serve(routes);
    return server;
  }

  private static HttpServer start(Config config, SlowClients slowClients) {
    MemoryPool requests = new MemoryPool(config.memory().requestBytes());
    AuthenticationFilter admission = AuthenticationFilter.start(config.security().entrance());
    ClientLimits limits = config.limits();
    AddressQuotas addresses = connections(limits.addressConnections());
    Optional<Handshakes> handshakes =
        config.security().tls().map(_ -> Handshakes.start(addresses, limits.request()));
    Dispatcher dispatcher =
        new Dispatcher(
            new HostCheck(config.security().sites()),
            admission,
            slowClients,
            requests,
            limits.bodyBytes(),
            new OpenStreams(limits.streams(), limits.addressStreams()));
    config
        .security()
        .tls()
        .ifPresent(tls -> dispatcher.counts().showCertificate("clients", tls::expiresAt));
    try {
      Listener listener =
          Listener.start(
              config.host(),
              config.port(),
              port ->
                  build(
                      config,
                      port,
                      new HttpSelector(
                          dispatcher, slowClients, dispatcher.requests(), addresses, handshakes)),
              DEAF_AFTER,
              config.onDeaf(),
              () -> dispatcher.counts().connections() > 0);
      return new HttpServer(
          listener, dispatcher, admission, handshakes, config.security(), slowClients);
    } catch (RuntimeException e) {
      handshakes.ifPresent(Handshakes::close);
      admission.close();
      slowClients.close();
      throw e;
    }
  }

  private static AddressQuotas connections(AddressLimit limit) {
    return new AddressQuotas("too_many_connections", "connections", limit);
  }

  private static WebServer build(Config config, int port, HttpSelector connections) {
    WebServerConfig.Builder builder = WebServer.builder();
    connections
        .handshakes()
        .flatMap(handshakes -> config.security().tls().map(tls -> handshakes.guard(tls)))
        .ifPresent(builder::tls);
    return builder
        .host(config.host())
        .port(port)
        // The main program takes care of the end of the process.
        .shutdownHook(false)
        .featuresDiscoverServices(false)
        .protocolsDiscoverServices(false)
        .backlog(BACKLOG)
        .maxTcpConnections(config.maxConnections())
        // With NIO, a connection has a second buffer of 8 KiB, and is no faster.
        .useNio(false)
        .connectionOptions(
            options ->
                options
                    .tcpNoDelay(true)
                    .socketKeepAlive(true)
                    .socketSendBufferSize(SEND_BUFFER_BYTES))
        .idleConnectionTimeout(config.limits().idle())
        .idleConnectionPeriod(config.limits().idleCheck())
        // The thread that makes an answer also writes it: a queue would only add a hop.
        .writeQueueLength(0)
        .shutdownGracePeriod(Duration.ofMillis(200))
        .addConnectionSelector(connections)
        .build();
  }

  /** The port on which the server listens. */
  public int port() {
    return listener.port();
  }

  /** The memory that requests may hold, together with those of other protocols. */
  public MemoryPool requests() {
    return dispatcher.requests();
  }

  /** Shows the counts of Kafka's clients among the metrics. */
  public void showKafka(Supplier<KafkaStats> numbers) {
    dispatcher.counts().showKafka(numbers);
  }

  /** Shows among the metrics when the certificate for the other nodes ends. */
  public void showPeerCertificate(Supplier<Instant> until) {
    dispatcher.counts().showCertificate("peers", until);
  }

  /** Adds a change or a refusal of another protocol to the audit log. */
  public void audit(AuditEntry entry) {
    dispatcher.audit().write(entry);
  }

  /** The number of requests that are being answered, streams included. */
  public int requestsUnderWay() {
    return dispatcher.inFlight();
  }

  /** The number of bytes that requests hold, beside those that every connection may hold. */
  long bodiesBytes() {
    return dispatcher.bodiesBytes();
  }

  /**
   * Refuses new requests with 503 and ends streams. Clients get a short time to send and take what
   * is missing, and use cases get a longer one. Then every connection is closed. A request that
   * comes too late never reaches a use case, so that no use case is interrupted by the closing.
   */
  public void stop() {
    dispatcher.refuseFromNowOn();
    long beganNanos = System.nanoTime();
    while (dispatcher.inFlight() > 0 && System.nanoTime() - beganNanos < STOP_GRACE.toNanos()) {
      if (System.nanoTime() - beganNanos > CLIENTS_GRACE.toNanos()) {
        slowClients.hurry(CLIENTS_GRACE); // again and again, as clients may stall at any time
      }
      LockSupport.parkNanos(Duration.ofMillis(5).toNanos());
    }
    listener.close();
    handshakes.ifPresent(Handshakes::close);
    admission.close();
    slowClients.close();
    RequestForwarder made = relay;
    if (made != null) {
      made.close();
    }
  }

  /** Tells Helidon that every connection is an {@link HttpConnection}. Immutable. */
  private record HttpSelector(
      Dispatcher dispatcher,
      SlowClients slowClients,
      MemoryPool requests,
      AddressQuotas addresses,
      Optional<Handshakes> handshakes)
      implements ServerConnectionSelector {
    @Override
    public int bytesToIdentifyConnection() {
      return 0;
    }

    @Override
    public Support supports(BufferData data) {
      return Support.SUPPORTED;
    }

    @Override
    public Set<String> supportedApplicationProtocols() {
      return Set.of("http/1.1", "http/1.0");
    }

    @Override
    public ServerConnection connection(ConnectionContext context) {
      handshakes.ifPresent(Handshakes::completed);
      return new HttpConnection(
          new CountedInput(context, requests), dispatcher, slowClients, addresses);
    }
  }
}
