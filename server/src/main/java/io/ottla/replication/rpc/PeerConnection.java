package io.ottla.replication.rpc;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * A connection to one service on another node, which carries one call at a time. Not thread-safe,
 * except that any thread may close it.
 *
 * <h2>Failure</h2>
 *
 * If {@link #open} fails, no part of any request was sent. If {@link #call} throws a {@link
 * CallRejectedException}, the connection remains usable. Any other failure closes the connection,
 * and the remote node may or may not have executed the request.
 */
public final class PeerConnection implements AutoCloseable {
  /**
   * Timeout for the TLS handshake and hello exchange, on both client and server. They can take
   * seconds on a busy machine.
   */
  static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(20);

  /** Maximum response size for any service. */
  private static final int MAX_RESPONSE_BYTES = Frame.maxBodyBytes();

  /** Fits into any send buffer, so that the buffer's size need not be queried. */
  private static final int SMALL_REQUEST_BYTES = 2048;

  private final Socket rawSocket;
  private final Socket socket;
  private final String name;
  private final DataInputStream in;
  private final OutputStream out;

  private PeerConnection(Socket rawSocket, Socket socket, String name) throws IOException {
    this.rawSocket = rawSocket;
    this.socket = socket;
    this.name = name;
    this.in = new DataInputStream(new BufferedInputStream(Sockets.input(socket)));
    this.out = Sockets.output(socket);
  }

  /**
   * Connects to a service. Interrupting a thread that uses the connection closes it.
   *
   * @param tls this node's TLS configuration, or empty for plaintext on a private network
   * @param timeout the total timeout for connecting, the TLS handshake and the hello exchange
   */
  public static PeerConnection open(
      InetSocketAddress address, Optional<PeerTls> tls, String service, Duration timeout)
      throws IOException {
    return open(address, tls, service, timeout, () -> false);
  }

  /**
   * Connects to a service on a node that may be slow. The TCP connection must be established within
   * the timeout. The handshake may then take up to {@link #HANDSHAKE_TIMEOUT}, since starting over
   * would not be faster.
   *
   * @param keepWaiting polled after the timeout; true continues to wait. Must not block
   */
  public static PeerConnection open(
      InetSocketAddress address,
      Optional<PeerTls> tls,
      String service,
      Duration timeout,
      BooleanSupplier keepWaiting)
      throws IOException {
    return connect(SocketChannel.open().socket(), address, tls, service, timeout, keepWaiting);
  }

  /**
   * Like {@link #open}, but the interrupt of a platform thread does not close the connection, and
   * {@link #isAlive} must not be called.
   */
  static PeerConnection openUninterruptible(
      InetSocketAddress address,
      Optional<PeerTls> tls,
      String service,
      Duration timeout,
      BooleanSupplier keepWaiting)
      throws IOException {
    return connect(new Socket(), address, tls, service, timeout, keepWaiting);
  }

  private static PeerConnection connect(
      Socket rawSocket,
      InetSocketAddress address,
      Optional<PeerTls> tls,
      String service,
      Duration timeout,
      BooleanSupplier keepWaiting)
      throws IOException {
    String name = service + " at " + address;
    long startNanos = System.nanoTime();
    Deadline deadline =
        Deadline.start(
            rawSocket,
            timeout,
            () ->
                rawSocket.isConnected()
                    && System.nanoTime() - startNanos < HANDSHAKE_TIMEOUT.toNanos()
                    && keepWaiting.getAsBoolean());
    try (deadline) {
      // Resolve the host name for every connection, because its address may have changed.
      rawSocket.connect(new InetSocketAddress(address.getHostString(), address.getPort()));
      Sockets.configure(rawSocket);
      Socket socket =
          tls.isEmpty()
              ? rawSocket
              : tls.get().handshakeAsClient(rawSocket, address.getHostString());
      PeerConnection connection = new PeerConnection(rawSocket, socket, name);
      connection.exchange(Hello.forService(service).toFrame());
      tls.ifPresent(secured -> secured.onConnected(address, service));
      return connection;
    } catch (IOException e) {
      Sockets.closeQuietly(rawSocket);
      tls.ifPresent(secured -> secured.onConnectionFailed(address, e));
      throw deadline.isExpired() ? timeoutException("no connection to " + name, startNanos, e) : e;
    }
  }

  private static IOException timeoutException(String message, long startNanos, IOException cause) {
    Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
    IOException exception =
        new SocketTimeoutException(message + " within " + elapsed.toMillis() + " ms");
    exception.initCause(cause);
    return exception;
  }

  /**
   * Sends a request and blocks until the response arrives.
   *
   * @throws CallRejectedException if the node responds with an error
   * @throws SocketTimeoutException if the timeout expires
   */
  public Frame call(Frame request, Duration timeout) throws IOException {
    return call(request, timeout, () -> false);
  }

  /**
   * Sends a request and blocks until the response arrives, optionally waiting beyond the timeout
   * for a slow node.
   *
   * @param keepWaiting polled after the timeout; true continues to wait. Must not block
   * @throws CallRejectedException if the node responds with an error
   */
  public Frame call(Frame request, Duration timeout, BooleanSupplier keepWaiting)
      throws IOException {
    long startNanos = System.nanoTime();
    Deadline deadline = Deadline.start(rawSocket, timeout, keepWaiting);
    try (deadline) {
      return exchange(request);
    } catch (CallRejectedException e) {
      throw e;
    } catch (IOException e) {
      Sockets.closeQuietly(rawSocket);
      throw deadline.isExpired() ? timeoutException("no response from " + name, startNanos, e) : e;
    }
  }

  private Frame exchange(Frame request) throws IOException {
    send(request);
    Frame response = receive();
    checkResponse(request, response);
    return response;
  }

  /** Starts a deadline that closes this connection. */
  Deadline startDeadline(Duration timeout) {
    return Deadline.start(rawSocket, timeout);
  }

  /**
   * Returns whether an empty send buffer accepts the request without blocking. Leaves half of the
   * buffer for the overhead of TLS and the kernel.
   */
  boolean fitsSendBuffer(Frame request) throws IOException {
    return request.bodyBytes() <= SMALL_REQUEST_BYTES
        || request.bodyBytes() <= rawSocket.getSendBufferSize() / 2;
  }

  /** Writes a request. May run concurrently with {@link #receive}. */
  void send(Frame request) throws IOException {
    request.write(out);
  }

  Frame receive() throws IOException {
    return Frame.read(in, MAX_RESPONSE_BYTES);
  }

  /** Throws if the response is an error, or belongs to another kind of request. */
  static void checkResponse(Frame request, Frame response) throws IOException {
    if (response.kind() == Frame.ERROR_KIND) {
      throw new CallRejectedException(response.text());
    }
    if (response.kind() != request.kind()) {
      throw new IOException(
          "response kind " + response.kind() + " does not match request kind " + request.kind());
    }
  }

  /**
   * Returns the socket of a connection to a {@link SocketService}. Afterwards, only {@link #close}
   * may be called on this connection.
   */
  public Socket socket() {
    return socket;
  }

  /**
   * Returns whether the remote end is still open and has sent nothing since its last response. If
   * not, the connection must be closed. Never blocks, and must not be used during a call.
   */
  public boolean isAlive() {
    SocketChannel channel = rawSocket.getChannel();
    try {
      channel.configureBlocking(false);
      int bytesRead = channel.read(ByteBuffer.allocate(1));
      channel.configureBlocking(true);
      return bytesRead == 0;
    } catch (IOException e) {
      return false;
    }
  }

  public boolean isOpen() {
    return !rawSocket.isClosed();
  }

  /** Closes the connection and aborts any call in flight. Never blocks. */
  @Override
  public void close() {
    Sockets.closeQuietly(rawSocket);
  }
}
