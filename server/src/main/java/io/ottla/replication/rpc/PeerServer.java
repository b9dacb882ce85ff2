package io.ottla.replication.rpc;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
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
 * A node's listener for its peers. All services share its port. Thread-safe; each connection has a
 * thread, which is a virtual one unless its service {@link PeerService#isBusy}.
 *
 * <p>Always true: nobody reaches a service without the handshake and a right hello, for which there
 * are {@link PeerConnection#HELLO_LIMIT} and {@link Hello#LIMIT_BYTES}.
 */
public final class PeerServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeerServer.class);

  /**
   * The most connections at once. Nodes need a few for each broker and group, and one for each
   * client that another node has. Of these, there are 20,000 at most.
   */
  private static final int MOST_CONNECTIONS = 24_000;

  private static final int BACKLOG = 512;
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final ServerSocket listening;
  private final Thread listener = Thread.ofVirtual().name("peer-listener").unstarted(this::accept);
  private final Optional<PeerTls> tls;
  private final Map<String, PeerService> services = new ConcurrentHashMap<>();
  private final Map<String, SocketService> socketServices = new ConcurrentHashMap<>();
  private final Set<Socket> open = ConcurrentHashMap.newKeySet();

  /** The service of each connection that has said hello. */
  private final Map<Socket, String> serving = new ConcurrentHashMap<>();

  private final RefusalLog refusals = new RefusalLog();
  private final LongAdder receivedBytes = new LongAdder();
  private final LongAdder sentBytes = new LongAdder();

  private PeerServer(ServerSocket listening, Optional<PeerTls> tls) {
    this.listening = listening;
    this.tls = tls;
  }

  /**
   * Starts to listen.
   *
   * @param address port 0 stands for any free port
   * @param tls this node's identity; empty in private networks without TLS
   */
  public static PeerServer start(InetSocketAddress address, Optional<PeerTls> tls)
      throws IOException {
    ServerSocket listening = new ServerSocket();
    try {
      listening.setReuseAddress(true);
      listening.bind(address, BACKLOG);
    } catch (IOException e) {
      listening.close();
      throw new IOException("cannot listen for peers on " + address + ": " + e.getMessage(), e);
    }
    PeerServer server = new PeerServer(listening, tls);
    server.listener.start();
    return server;
  }

  /** The address on which this node listens. */
  public InetSocketAddress address() {
    return (InetSocketAddress) listening.getLocalSocketAddress();
  }

  /** The bytes of all calls that peers have made, without those to a {@link SocketService}. */
  public long receivedBytes() {
    return receivedBytes.sum();
  }

  /** The bytes of the answers to these calls. */
  public long sentBytes() {
    return sentBytes.sum();
  }

  /** Offers a service under a name that no other service has. */
  public void serve(String name, PeerService service) {
    if (services.putIfAbsent(name, service) != null) {
      throw new IllegalStateException("there is a service " + name + " already");
    }
  }

  /** Offers a service that speaks a protocol of its own. */
  public void serveSockets(String name, SocketService service) {
    if (socketServices.putIfAbsent(name, service) != null) {
      throw new IllegalStateException("there is a service " + name + " already");
    }
  }

  /** Offers a service no longer. Connections to it go on until they end. */
  public void withdraw(String name) {
    services.remove(name);
    socketServices.remove(name);
  }

  /**
   * Offers a service no longer, and ends all connections to it. A request that arrives at this
   * moment may still be handled, but nobody gets its answer.
   */
  public void end(String name) {
    withdraw(name);
    serving.forEach(
        (plain, service) -> {
          if (service.equals(name)) {
            Sockets.close(plain);
          }
        });
  }

  private void accept() {
    while (!listening.isClosed()) {
      try {
        Socket plain = listening.accept();
        if (open.size() < MOST_CONNECTIONS) {
          open.add(plain);
          Thread.ofVirtual().name("peer").start(() -> serve(plain));
        } else {
          refusals.add(plain, new IOException("there are too many connections"));
          Sockets.close(plain);
        }
      } catch (IOException e) {
        if (!listening.isClosed()) {
          LOG.error("no connection of a peer can be accepted, again: {}", e.toString());
          LockSupport.parkNanos(PAUSE_NANOS);
        }
      }
    }
  }

  private void serve(Socket plain) {
    try {
      if (listening.isClosed()) {
        return;
      }
      Sockets.prepare(plain);
      greet(plain);
    } catch (EOFException | SocketException e) {
      LOG.debug("peer is gone: from={}", plain.getRemoteSocketAddress(), e);
    } catch (IOException e) {
      refusals.add(plain, e);
    } catch (RuntimeException | Error e) {
      LOG.error("connection of a peer failed: from={}", plain.getRemoteSocketAddress(), e);
    } finally {
      Sockets.close(plain);
      open.remove(plain);
      serving.remove(plain);
    }
  }

  private void greet(Socket plain) throws IOException {
    DataInputStream in;
    OutputStream out;
    Socket socket;
    @Nullable SocketService ofSockets;
    @Nullable PeerService service = null;
    try (Deadline _ = Deadline.start(plain, PeerConnection.HELLO_LIMIT)) {
      socket = tls.isEmpty() ? plain : tls.get().accepted(plain);
      in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
      out = socket.getOutputStream();
      Hello hello = Hello.of(Frame.read(in, Hello.LIMIT_BYTES));
      try {
        int protocol = hello.common();
        serving.put(plain, hello.service()); // before the look, so that end() finds it
        ofSockets = socketServices.get(hello.service());
        service = ofSockets == null ? service(hello.service()) : null;
        Hello.answer(protocol).write(out);
      } catch (IOException e) {
        Frame.refusal(String.valueOf(e.getMessage())).write(out);
        return;
      }
    }
    if (service == null) {
      Objects.requireNonNull(ofSockets).serve(socket);
    } else if (service.isBusy()) {
      answerOnOwnThread(service, in, out);
    } else {
      answerAll(service, in, out);
    }
  }

  private void answerOnOwnThread(PeerService service, DataInputStream in, OutputStream out)
      throws IOException {
    FutureTask<Void> answering =
        new FutureTask<>(
            () -> {
              answerAll(service, in, out);
              return null;
            });
    Thread.ofPlatform().daemon().name("busy-peer").start(answering);
    try {
      answering.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException ended) {
        throw ended;
      }
      throw new IllegalStateException("answering failed", e.getCause());
    } catch (InterruptedException e) {
      throw new IOException("interrupted", e);
    }
  }

  /** Answers one request after the other, until the connection ends. */
  private void answerAll(PeerService service, DataInputStream in, OutputStream out)
      throws IOException {
    try (PeerService.Answers answers = service.connected()) {
      while (true) {
        Frame request = Frame.read(in, service.longestRequestBytes());
        receivedBytes.add(request.bodyBytes());
        Frame answer = answer(answers, request);
        sentBytes.add(answer.bodyBytes());
        answer.write(out);
      }
    }
  }

  private PeerService service(String name) throws IOException {
    PeerService service = services.get(name);
    if (service == null) {
      throw new IOException("there is no " + name + " here");
    }
    return service;
  }

  private static Frame answer(PeerService.Answers answers, Frame request) {
    try {
      return answers.answer(request);
    } catch (IOException e) {
      return Frame.refusal(String.valueOf(e.getMessage()));
    } catch (RuntimeException e) {
      LOG.error("call of a peer failed: kind={}", request.kind(), e);
      return Frame.refusal("the call failed: " + e);
    }
  }

  /**
   * Ends all connections, and frees the port. Does not wait for calls that are being answered. A
   * request that arrives at this moment may still be handled, but nobody gets its answer.
   */
  @Override
  public void close() throws IOException {
    listening.close();
    open.forEach(Sockets::close);
    try {
      listener.join(); // the port is taken for as long as a thread is accepting on it
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
