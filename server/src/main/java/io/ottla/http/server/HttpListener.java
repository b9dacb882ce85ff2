package io.ottla.http.server;

import io.ottla.http.proxy.ForwardedEndPoint;
import io.ottla.http.wire.connection.ClientConnection;
import io.ottla.http.wire.response.ForwardedResponse;
import io.ottla.http.wire.response.SlowClientMonitor;
import io.ottla.platform.memory.ConnectionSlots;
import io.ottla.platform.net.Ipv6Loopback;
import io.ottla.security.tls.TlsIdentity;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.eclipse.jetty.alpn.server.ALPNServerConnectionFactory;
import org.eclipse.jetty.http.HttpCompliance;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.http.UriCompliance.Violation;
import org.eclipse.jetty.io.ArrayByteBufferPool;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.io.ssl.SslHandshakeListener;
import org.eclipse.jetty.server.AbstractConnectionFactory;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.DetectorConnectionFactory;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.server.SslConnectionFactory;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Configures and runs Jetty. Thread-safe.
 *
 * <p>One platform thread accepts connections, and another waits for them to become ready. Requests
 * are parsed and handled on virtual threads. If an accept fails, for example for lack of file
 * descriptors, Jetty logs that and tries again after a second.
 */
final class HttpListener implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(HttpListener.class);
  private static final String HTTP_1_1 = "http/1.1";

  /** Offered in the TLS handshake by {@code curl --http1.0}. */
  private static final String HTTP_1_0 = "http/1.0";

  private static final int BACKLOG = 4096;

  /**
   * The socket send buffer size. If unbounded, it grows to megabytes of data that a stream's client
   * may never read.
   */
  private static final int SEND_BUFFER_BYTES = 128 * 1024;

  /** The unused buffers that Jetty may keep, on the heap and again outside it. */
  private static final int MAX_POOLED_BYTES = 4 << 20;

  /** How long a connection over its address's limit stays open to receive the error. */
  private static final Duration REJECTION_TIMEOUT = Duration.ofSeconds(5);

  /**
   * Names in a path may contain any character. Jetty rejects some by default, because they become
   * ambiguous once a whole path is decoded, but {@link RouteTable} decodes each segment.
   */
  private static final UriCompliance ENCODED_NAMES =
      new UriCompliance(
          "ENCODED_NAMES",
          EnumSet.of(
              Violation.AMBIGUOUS_PATH_SEPARATOR,
              Violation.AMBIGUOUS_PATH_ENCODING,
              Violation.AMBIGUOUS_EMPTY_SEGMENT,
              Violation.SUSPICIOUS_PATH_CHARACTERS,
              Violation.ILLEGAL_PATH_CHARACTERS));

  private final HttpServer.Config config;
  private final Dispatcher dispatcher;
  private final OpenConnections connections;
  private final HttpConfiguration http = httpConfiguration();
  private final Server server = newServer();
  private final ServerConnector connector;
  private volatile int port;

  private HttpListener(HttpServer.Config config, Dispatcher dispatcher) {
    this.config = config;
    this.dispatcher = dispatcher;
    this.connections =
        OpenConnections.start(
            new ConnectionSlots(config.maxConnections(), dispatcher.slowClients().nanoTime()),
            config.limits().connectionsPerAddress());
    this.connector = new ClientConnector(connectionFactories());
  }

  /**
   * Binds the port and starts to pass requests to the dispatcher.
   *
   * @throws UncheckedIOException if the port cannot be bound
   */
  static HttpListener start(HttpServer.Config config, Dispatcher dispatcher) {
    HttpListener listener = new HttpListener(config, dispatcher);
    try {
      listener.start();
      return listener;
    } catch (Exception e) {
      listener.close();
      String ports =
          config.port()
              + (config.ingestPort().isPresent() ? " or " + config.ingestPort().getAsInt() : "");
      BindException failure =
          new BindException("cannot listen on port " + ports + " of " + config.host());
      failure.initCause(e);
      throw new UncheckedIOException(failure);
    }
  }

  private void start() throws Exception {
    bind(connector, config.port());
    ServerConnector ingest = null;
    if (config.ingestPort().isPresent()) {
      ingest = new ClientConnector(connectionFactories());
      ingest.setName(RequestAdapter.INGEST_CONNECTOR);
      bind(ingest, config.ingestPort().getAsInt());
    }
    server.addBean(new NetworkConnectionLimit(config.maxConnections(), server.getConnectors()));
    RequestAdapter adapter =
        new RequestAdapter(dispatcher, connections, config.security().tls().isPresent());
    server.setHandler(adapter);
    server.setErrorHandler(adapter::handleError);
    server.start();
    port = connector.getLocalPort();
    if (ingest != null) {
      LOG.info("listening for incoming webhooks: port={}", ingest.getLocalPort());
    }
  }

  private void bind(ServerConnector first, int requestedPort) throws IOException {
    first.setHost(config.host());
    first.setPort(requestedPort);
    first.setAcceptQueueSize(BACKLOG);
    server.addConnector(first);
    first.open();
    var ipv6 = Ipv6Loopback.bind(config.host(), first.getLocalPort(), BACKLOG);
    if (ipv6.isPresent()) {
      ServerConnector second = new ClientConnector(connectionFactories());
      second.setName(first.getName());
      server.addConnector(second);
      second.open(ipv6.get());
    }
  }

  private Server newServer() {
    return new Server(
        new Threads(),
        new ScheduledExecutorScheduler("http-timeouts", true),
        new ArrayByteBufferPool(
            0, -1, ForwardedResponse.MAX_HEADER_BYTES, -1, MAX_POOLED_BYTES, MAX_POOLED_BYTES));
  }

  private static HttpConfiguration httpConfiguration() {
    HttpConfiguration http = new HttpConfiguration();
    http.setHttpCompliance(HttpCompliance.STRICT);
    http.setUriCompliance(ENCODED_NAMES);
    http.setRequestHeaderSize(RequestAdapter.MAX_HEAD_BYTES);
    http.setMaxResponseHeaderSize(ForwardedResponse.MAX_HEADER_BYTES);
    http.setSendServerVersion(false);
    // The cache would occupy about 100 kB per connection.
    http.setHeaderCacheSize(0);
    // Otherwise, well-known values are respelled, and some are stored in events.
    http.setHeaderCacheCaseSensitive(true);
    return http;
  }

  private ConnectionFactory[] connectionFactories() {
    ConnectionFactory http1 = new Http1Connections(HTTP_1_1);
    TlsIdentity identity = config.security().tls().orElse(null);
    if (identity == null) {
      return new ConnectionFactory[] {http1};
    }
    ConnectionFactory http2 = new Http2Connections(http, dispatcher);
    var alpn = new ALPNServerConnectionFactory(http2.getProtocol(), HTTP_1_1, HTTP_1_0);
    alpn.setDefaultProtocol(HTTP_1_1);
    var tls = new SslConnectionFactory(sslContextFactory(identity), alpn.getProtocol());
    // It would reject a Host that the certificate does not cover, as proxies send.
    tls.setEnsureSecureRequestCustomizer(false);
    tls.addBean(new HandshakeListener());
    // A client without TLS falls through to the second factory, and gets an explanation.
    return new ConnectionFactory[] {
      new DetectorConnectionFactory(tls), http1, alpn, http2, new Http1Connections(HTTP_1_0)
    };
  }

  /** The identity reloads its certificates itself, because the Kafka listeners share it. */
  private static SslContextFactory.Server sslContextFactory(TlsIdentity identity) {
    SSLParameters parameters = identity.parameters();
    SslContextFactory.Server factory = new SslContextFactory.Server();
    factory.setSslContext(identity.context());
    factory.setIncludeProtocols(parameters.getProtocols());
    factory.setWantClientAuth(parameters.getWantClientAuth());
    return factory;
  }

  /** Returns the port that is or was bound. */
  int port() {
    return port;
  }

  /** Serves a connection forwarded by another node, blocking until it ends. */
  void serveForwarded(Socket socket) throws IOException {
    ForwardedEndPoint endPoint = ForwardedEndPoint.accept(socket, server.getScheduler());
    Connection connection = new Http1Connection(http, connector, endPoint, dispatcher);
    endPoint.setConnection(connection);
    dispatcher.counts().addConnections(1);
    try {
      endPoint.onOpen();
      connection.onOpen();
      endPoint.awaitClose();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      endPoint.close();
      connection.onClose(null);
      dispatcher.counts().addConnections(-1);
    }
  }

  /** Stops listening and closes all connections of clients. */
  @Override
  public void close() {
    try {
      server.stop();
      // A server that has not started does not close its ports.
      server.getBeans(ServerConnector.class).forEach(ServerConnector::close);
    } catch (Exception e) {
      LOG.warn("failed to stop the HTTP listener", e);
    }
    connections.close();
  }

  /**
   * Has platform threads only for the acceptors and selectors, which Jetty starts with the server.
   * Jetty would also use them for some requests, such as one that arrives with the end of its TLS
   * handshake, and a few handlers that wait would then block all others.
   */
  private final class Threads extends QueuedThreadPool {
    private final ThreadFactory virtualThreads = Thread.ofVirtual().name("http-request").factory();

    Threads() {
      super(12, 2);
      setName("http");
      setReservedThreads(0);
      setVirtualThreadsExecutor(this::startVirtualThread);
    }

    @Override
    public void execute(Runnable task) {
      if (server.isStarted()) {
        startVirtualThread(task);
      } else {
        super.execute(task);
      }
    }

    private void startVirtualThread(Runnable task) {
      virtualThreads.newThread(task).start();
    }
  }

  private final class Http1Connections extends AbstractConnectionFactory {
    Http1Connections(String protocol) {
      super(protocol);
    }

    @Override
    public Connection newConnection(Connector owner, EndPoint endPoint) {
      return configure(new Http1Connection(http, owner, endPoint, dispatcher), owner, endPoint);
    }
  }

  private final class ClientConnector extends ServerConnector {
    ClientConnector(ConnectionFactory... factories) {
      super(server, 1, 1, factories);
      setAcceptedSendBufferSize(SEND_BUFFER_BYTES);
      setIdleTimeout(config.limits().idleTimeout().toMillis());
    }

    @Override
    protected void configure(Socket socket) {
      super.configure(socket);
      try {
        socket.setKeepAlive(true);
      } catch (SocketException e) {
        HttpListener.LOG.debug("client disconnected before its socket was configured", e);
      }
    }

    @Override
    protected SocketChannelEndPoint newEndPoint(
        SocketChannel channel, ManagedSelector selector, SelectionKey key) throws IOException {
      SocketChannelEndPoint endPoint = new ClientEndPoint(channel, selector, key);
      endPoint.setIdleTimeout(getIdleTimeout());
      return endPoint;
    }

    @Override
    protected boolean handleAcceptFailure(Throwable cause) {
      boolean willRetry = super.handleAcceptFailure(cause);
      if (!willRetry && isRunning()) {
        HttpListener.LOG.error("listener stopped unexpectedly: port={}", port(), cause);
        config.onListenerFailure().run();
      }
      return willRetry;
    }
  }

  /** A client's socket, which counts against the limits from before its TLS handshake. */
  private final class ClientEndPoint extends SocketChannelEndPoint
      implements ClientConnection.Carrier {
    private final ClientConnection connection;
    private final AtomicBoolean counted = new AtomicBoolean();
    private final SlowClientMonitor.Receiver handshake = _ -> close();

    ClientEndPoint(SocketChannel channel, ManagedSelector selector, SelectionKey key)
        throws IOException {
      super(channel, selector, key, server.getScheduler());
      connection =
          new ClientConnection(this, (InetSocketAddress) channel.getRemoteAddress(), false);
    }

    @Override
    public ClientConnection clientConnection() {
      return connection;
    }

    @Override
    public void onOpen() {
      super.onOpen();
      if (!connections.tryAcquire(connection)) {
        close();
        return;
      }
      counted.set(true);
      dispatcher.counts().addConnections(1);
      boolean hasTls = config.security().tls().isPresent();
      if (connection.isOverQuota() && hasTls) {
        close(); // an error message is not worth a handshake
      } else if (connection.isOverQuota()) {
        getScheduler().schedule(this::close, REJECTION_TIMEOUT);
      } else if (hasTls) {
        dispatcher.slowClients().beginReceive(handshake, System.nanoTime());
      }
    }

    @Override
    public void onClose(@Nullable Throwable cause) {
      if (counted.getAndSet(false)) {
        dispatcher.slowClients().endReceive(handshake);
        connections.release(connection);
        dispatcher.counts().addConnections(-1);
        dispatcher.router().onConnectionClosed(connection);
      }
      super.onClose(cause);
    }
  }

  /** Stops the timeout of a finished handshake, and records the client's certificates. */
  private final class HandshakeListener implements SslHandshakeListener {
    @Override
    public void handshakeSucceeded(Event event) {
      var endPoint = (ClientEndPoint) ((EndPoint.Wrapper) event.getEndPoint()).unwrap();
      dispatcher.slowClients().endReceive(endPoint.handshake);
      endPoint.connection.setCertificates(certificates(event));
    }

    private static List<X509Certificate> certificates(Event event) {
      try {
        return Arrays.stream(event.getSSLEngine().getSession().getPeerCertificates())
            .map(X509Certificate.class::cast)
            .toList();
      } catch (SSLPeerUnverifiedException e) {
        return List.of();
      }
    }
  }
}
