package io.ottla.replication.rpc;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * A connection to one service of another node, with one call at a time. One owner at a time; any
 * thread may close it.
 *
 * <h2>Failure</h2>
 *
 * If {@link #open} fails, no byte of any call was sent. If {@link #call} fails with a {@link
 * CallRefusedException}, the connection goes on. After any other failure it is closed, and the
 * other node may or may not have done what was asked.
 */
public final class PeerConnection implements AutoCloseable {
  /** The longest time for a handshake and a hello, at both ends. A busy machine needs seconds. */
  static final Duration HELLO_LIMIT = Duration.ofSeconds(20);

  /** The longest answer of any service. */
  private static final int ANSWER_LIMIT_BYTES = 8 * 1024 * 1024;

  private final Socket plain;
  private final Socket socket;
  private final String name;
  private final DataInputStream in;
  private final OutputStream out;

  private PeerConnection(Socket plain, Socket socket, String name) throws IOException {
    this.plain = plain;
    this.socket = socket;
    this.name = name;
    this.in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    this.out = socket.getOutputStream();
  }

  /**
   * Connects to a service.
   *
   * @param tls this node's identity; empty in private networks without TLS
   * @param limit the time for everything up to the other node's hello
   */
  public static PeerConnection open(
      InetSocketAddress address, Optional<PeerTls> tls, String service, Duration limit)
      throws IOException {
    return open(address, tls, service, limit, () -> false);
  }

  /**
   * Connects to a service of a node that may be slow. Its machine must accept the connection within
   * the limit. The handshake may then take up to {@link #HELLO_LIMIT}, as a new one would not be
   * quicker.
   *
   * @param isWanted says, once the limit is over, whether to go on waiting; must not block
   */
  public static PeerConnection open(
      InetSocketAddress address,
      Optional<PeerTls> tls,
      String service,
      Duration limit,
      BooleanSupplier isWanted)
      throws IOException {
    Socket plain = new Socket();
    String name = service + " at " + address;
    long begunNanos = System.nanoTime();
    Deadline deadline =
        Deadline.start(
            plain,
            limit,
            () ->
                plain.isConnected()
                    && System.nanoTime() - begunNanos < HELLO_LIMIT.toNanos()
                    && isWanted.getAsBoolean());
    try (deadline) {
      // An address is looked up at each connection, because it may have changed.
      plain.connect(new InetSocketAddress(address.getHostString(), address.getPort()));
      Sockets.prepare(plain);
      Socket socket = tls.isEmpty() ? plain : tls.get().connected(plain, address.getHostString());
      PeerConnection connection = new PeerConnection(plain, socket, name);
      connection.exchange(Hello.to(service).toFrame());
      return connection;
    } catch (IOException e) {
      Sockets.close(plain);
      throw deadline.isOver() ? late("no connection to " + name, begunNanos, e) : e;
    }
  }

  private static IOException late(String what, long begunNanos, IOException cause) {
    Duration waited = Duration.ofNanos(System.nanoTime() - begunNanos);
    IOException late = new SocketTimeoutException(what + " within " + waited.toMillis() + " ms");
    late.initCause(cause);
    return late;
  }

  /**
   * Sends a request and waits for its answer.
   *
   * @throws CallRefusedException if the other node answers that it will not
   */
  public Frame call(Frame request, Duration limit) throws IOException {
    return call(request, limit, () -> false);
  }

  /**
   * Sends a request to a node that may be slow, and waits for its answer.
   *
   * @param isWanted says, once the limit is over, whether to go on waiting; must not block
   * @throws CallRefusedException if the other node answers that it will not
   */
  public Frame call(Frame request, Duration limit, BooleanSupplier isWanted) throws IOException {
    long begunNanos = System.nanoTime();
    Deadline deadline = Deadline.start(plain, limit, isWanted);
    try (deadline) {
      return exchange(request);
    } catch (CallRefusedException e) {
      throw e;
    } catch (IOException e) {
      Sockets.close(plain);
      throw deadline.isOver() ? late("no answer of " + name, begunNanos, e) : e;
    }
  }

  private Frame exchange(Frame request) throws IOException {
    request.write(out);
    Frame answer = Frame.read(in, ANSWER_LIMIT_BYTES);
    if (answer.kind() == Frame.REFUSAL) {
      throw new CallRefusedException(answer.text());
    }
    if (answer.kind() != request.kind()) {
      throw new IOException("answer of kind " + answer.kind() + " to a " + request.kind());
    }
    return answer;
  }

  /**
   * Returns the socket of a connection to a {@link SocketService}. Nothing else may be called on
   * the connection then, except {@link #close}.
   */
  public Socket socket() {
    return socket;
  }

  /**
   * Returns whether the other node still has the connection. Call it only between calls; it takes a
   * millisecond.
   */
  public boolean isAlive() {
    try {
      socket.setSoTimeout(1);
      try {
        var _ = in.read();
        return false;
      } catch (SocketTimeoutException e) {
        socket.setSoTimeout(0);
        return true;
      }
    } catch (IOException e) {
      return false;
    }
  }

  public boolean isOpen() {
    return !plain.isClosed();
  }

  /** Ends a call that is under way, too. Never blocks. */
  @Override
  public void close() {
    Sockets.close(plain);
  }
}
