package io.ottla.replication.rpc;

import io.ottla.platform.concurrent.LogThrottle;
import io.ottla.platform.memory.MemoryBudget;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts connections from other nodes and dispatches them to services, which all share one port.
 * Thread-safe. Each connection is served by a virtual thread, or by a platform thread if {@link
 * PeerService#usesPlatformThreads} is true.
 *
 * <p>Invariant: a connection reaches a service only after the handshake and a valid hello, which
 * are bounded by {@link PeerConnection#HANDSHAKE_TIMEOUT} and {@link Hello#MAX_BODY_BYTES}. Until
 * then, it is one of the few {@link PendingHandshakes}.
 */
public final class PeerServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeerServer.class);

  /**
   * Maximum number of concurrent connections. Peers need a few per broker and group, plus one for
   * each of their clients, of which there are at most 20,000.
   */
  private static final int MAX_CONNECTIONS = 24_000;

  private static final int BACKLOG = 512;
  private static final long ACCEPT_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long HANDSHAKE_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  private final ServerSocket serverSocket;
  private final Thread acceptorThread =
      Thread.ofVirtual().name("peer-listener").unstarted(this::acceptLoop);
  private final Optional<PeerTls> tls;
  private final Map<String, PeerService> services = new ConcurrentHashMap<>();
  private final Map<String, SocketService> socketServices = new ConcurrentHashMap<>();
  private final Set<Socket> openSockets = ConcurrentHashMap.newKeySet();

  /** The service name of each connection that has sent its hello. */
  private final Map<Socket, String> serviceBySocket = new ConcurrentHashMap<>();

  private final PendingHandshakes handshakes;
  private final LogThrottle rejectionLog = new LogThrottle(1);
  private final LongAdder receivedBytes = new LongAdder();
  private final Map<String, LongAdder> requestCounts = new ConcurrentHashMap<>();
  private final LongAdder sentBytes = new LongAdder();

  private PeerServer(ServerSocket serverSocket, Optional<PeerTls> tls, int maxHandshakes) {
    this.serverSocket = serverSocket;
    this.handshakes = new PendingHandshakes(maxHandshakes, System::nanoTime);
    this.tls = tls;
  }

  /**
   * Binds the port and starts accepting connections.
   *
   * @param address the address to bind; port 0 selects an ephemeral port
   * @param tls this node's TLS configuration, or empty for plaintext on a private network
   */
  public static PeerServer start(InetSocketAddress address, Optional<PeerTls> tls)
      throws IOException {
    return start(address, tls, MemoryBudget.ofThisProcess().peerHandshakes());
  }

  static PeerServer start(InetSocketAddress address, Optional<PeerTls> tls, int maxHandshakes)
      throws IOException {
    ServerSocket serverSocket = new ServerSocket();
    try {
      serverSocket.setReuseAddress(true);
      serverSocket.bind(address, BACKLOG);
    } catch (IOException e) {
      serverSocket.close();
      throw new IOException("cannot listen for peers on " + address + ": " + e.getMessage(), e);
    }
    PeerServer server = new PeerServer(serverSocket, tls, maxHandshakes);
    server.acceptorThread.start();
    return server;
  }

  /** Returns the bound address. */
  public InetSocketAddress address() {
    return (InetSocketAddress) serverSocket.getLocalSocketAddress();
  }

  /**
   * Returns the total size of the request bodies received, excluding {@link SocketService} traffic.
   */
  public long receivedBytes() {
    return receivedBytes.sum();
  }

  /**
   * Returns the total size of the response bodies sent, excluding {@link SocketService} traffic.
   */
  public long sentBytes() {
    return sentBytes.sum();
  }

  /**
   * Returns the number of requests received, excluding heartbeats, by {@link
   * PeerService#requestType}. It is constant on an idle node.
   */
  public Map<String, Long> requestCounts() {
    Map<String, Long> counts = new TreeMap<>();
    requestCounts.forEach((type, count) -> counts.put(type, count.sum()));
    return counts;
  }

  /**
   * Registers a service.
   *
   * @throws IllegalStateException if the name is already registered
   */
  public void register(String name, PeerService service) {
    if (services.putIfAbsent(name, service) != null) {
      throw new IllegalStateException("service " + name + " is already registered");
    }
  }

  /**
   * Registers a service that uses a custom protocol.
   *
   * @throws IllegalStateException if the name is already registered
   */
  public void registerSocketService(String name, SocketService service) {
    if (socketServices.putIfAbsent(name, service) != null) {
      throw new IllegalStateException("service " + name + " is already registered");
    }
  }

  /** Unregisters a service. Existing connections continue to be served. */
  public void unregister(String name) {
    services.remove(name);
    socketServices.remove(name);
  }

  /**
   * Unregisters a service and closes its connections. A concurrent request may still be handled,
   * but its response is not delivered.
   */
  public void unregisterAndDisconnect(String name) {
    unregister(name);
    serviceBySocket.forEach((rawSocket, service) -> {
      if (service.equals(name)) {
        Sockets.closeQuietly(rawSocket);
      }
    });
  }

  private void acceptLoop() {
    while (!serverSocket.isClosed()) {
      try {
        Socket rawSocket = serverSocket.accept();
        if (openSockets.size() < MAX_CONNECTIONS) {
          openSockets.add(rawSocket);
          while (!handshakes.tryBegin(rawSocket)) {
            LockSupport.parkNanos(HANDSHAKE_RETRY_NANOS); // further clients wait in the backlog
          }
          Thread.ofVirtual().name("peer").start(() -> handleConnection(rawSocket));
        } else {
          warnRejected(rawSocket, new IOException("too many connections"));
          Sockets.closeQuietly(rawSocket);
        }
      } catch (IOException e) {
        if (!serverSocket.isClosed()) {
          LOG.error("failed to accept peer connection, retrying: error={}", e.toString());
          LockSupport.parkNanos(ACCEPT_BACKOFF_NANOS);
        }
      }
    }
  }

  private void handleConnection(Socket rawSocket) {
    try {
      if (serverSocket.isClosed()) {
        return;
      }
      Sockets.configure(rawSocket);
      handshakeAndServe(rawSocket);
    } catch (EOFException | SocketException e) {
      LOG.debug("peer disconnected: from={}", rawSocket.getRemoteSocketAddress(), e);
    } catch (IOException e) {
      warnRejected(rawSocket, e);
    } catch (RuntimeException | Error e) {
      LOG.error("peer connection failed: from={}", rawSocket.getRemoteSocketAddress(), e);
    } finally {
      Sockets.closeQuietly(rawSocket);
      openSockets.remove(rawSocket);
      handshakes.onClose(rawSocket, serviceBySocket.remove(rawSocket) != null);
    }
  }

  /** A rejected peer reconnects many times per second. */
  private void warnRejected(Socket peer, IOException e) {
    if (rejectionLog.tryAcquire(List.of(peer.getInetAddress(), e.getClass()))) {
      LOG.warn("peer connection rejected: from={} reason={}", peer.getInetAddress(), e.toString());
    }
  }

  private void handshakeAndServe(Socket rawSocket) throws IOException {
    DataInputStream in;
    OutputStream out;
    Socket socket;
    @Nullable SocketService socketService;
    @Nullable PeerService service = null;
    try (Deadline _ = Deadline.start(rawSocket, PeerConnection.HANDSHAKE_TIMEOUT)) {
      socket = tls.isEmpty() ? rawSocket : tls.get().handshakeAsServer(rawSocket);
      in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
      out = socket.getOutputStream();
      Hello hello = Hello.parse(Frame.read(in, Hello.MAX_BODY_BYTES));
      try {
        int version = hello.negotiateVersion();
        if (!handshakes.tryFinish(rawSocket)) {
          return;
        }
        // Before the lookup, so that a concurrent disconnect finds the socket.
        serviceBySocket.put(rawSocket, hello.service());
        socketService = socketServices.get(hello.service());
        service = socketService == null ? requireService(hello.service()) : null;
        Hello.response(version).write(out);
      } catch (IOException e) {
        Frame.error(String.valueOf(e.getMessage())).write(out);
        return;
      }
    }
    if (service == null) {
      Objects.requireNonNull(socketService).serve(socket);
    } else if (service.usesPlatformThreads()) {
      serveOnPlatformThread(service, rawSocket, in, out);
    } else {
      serveRequests(service, rawSocket, in, out);
    }
  }

  private void serveOnPlatformThread(
      PeerService service, Socket rawSocket, DataInputStream in, OutputStream out)
      throws IOException {
    FutureTask<Void> task =
        new FutureTask<>(() -> {
          serveRequests(service, rawSocket, in, out);
          return null;
        });
    Thread.ofPlatform().daemon().name("peer-handler").start(task);
    try {
      task.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException cause) {
        throw cause;
      }
      throw new IllegalStateException("request handling failed", e.getCause());
    } catch (InterruptedException e) {
      throw new IOException("interrupted", e);
    }
  }

  /** Handles requests sequentially until the connection closes. */
  private void serveRequests(
      PeerService service, Socket rawSocket, DataInputStream in, OutputStream out)
      throws IOException {
    try (PeerService.ConnectionHandler handler = service.newHandler()) {
      int maxRequestBytes = service.maxRequestBytes();
      CompletableFuture<Void> responded = CompletableFuture.completedFuture(null);
      while (true) {
        Frame request;
        try {
          request = Frame.read(in, maxRequestBytes);
        } catch (Frame.TooLargeException e) {
          responded.join();
          // Closing the connection would hide the reason from a caller that is still writing.
          Frame.error(String.valueOf(e.getMessage())).write(out);
          in.skipNBytes(e.bodyBytes);
          continue;
        }
        receivedBytes.add(request.bodyBytes());
        responded.join();
        responded =
            handleRequest(service, handler, request)
                .thenAccept(response -> respond(response, rawSocket, out));
      }
    }
  }

  /** Writes a response. A failure closes the socket, which ends the connection's thread. */
  private void respond(Frame response, Socket rawSocket, OutputStream out) {
    try {
      sentBytes.add(response.bodyBytes());
      response.write(out);
    } catch (IOException | RuntimeException | Error e) {
      Sockets.closeQuietly(rawSocket);
      LOG.debug("failed to respond to peer: from={}", rawSocket.getRemoteSocketAddress(), e);
    }
  }

  Optional<PeerService> findService(String name) {
    return Optional.ofNullable(services.get(name));
  }

  private PeerService requireService(String name) throws IOException {
    PeerService service = services.get(name);
    if (service == null) {
      throw new IOException("service " + name + " is not available on this node");
    }
    return service;
  }

  private CompletableFuture<Frame> handleRequest(
      PeerService service, PeerService.ConnectionHandler handler, Frame request) {
    try {
      if (!(service instanceof HeartbeatService)) {
        requestCounts
            .computeIfAbsent(service.requestType(request), _ -> new LongAdder())
            .increment();
      }
      return handler.handleAsync(request).exceptionally(failure -> errorResponse(request, failure));
    } catch (IOException | RuntimeException e) {
      return CompletableFuture.completedFuture(errorResponse(request, e));
    }
  }

  private static Frame errorResponse(Frame request, Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    if (cause instanceof IOException) {
      return Frame.error(String.valueOf(cause.getMessage()));
    }
    LOG.error("failed to handle peer request: kind={}", request.kind(), cause);
    return Frame.error("the call failed: " + cause);
  }

  /**
   * Closes all connections and releases the port, without waiting for calls in progress. A
   * concurrent request may still be handled, but its response is not delivered.
   */
  @Override
  public void close() throws IOException {
    serverSocket.close();
    openSockets.forEach(Sockets::closeQuietly);
    try {
      acceptorThread.join(); // The port stays bound while a thread is blocked in accept().
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
