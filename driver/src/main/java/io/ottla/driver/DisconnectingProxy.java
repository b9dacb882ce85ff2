package io.ottla.driver;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A loopback TCP proxy that counts traffic and injects network failures by closing connections
 * after a chosen number of bytes. Thread-safe; uses two virtual threads per connection.
 */
public final class DisconnectingProxy implements AutoCloseable {
  private static final int BUFFER_BYTES = 16 * 1024;
  private static final int BACKLOG = 200;

  private final ServerSocket serverSocket;
  private final DisconnectPolicy policy;
  private final Set<Socket> openSockets = ConcurrentHashMap.newKeySet();
  private final AtomicLong connections = new AtomicLong();
  private final TrafficStats requests = new TrafficStats();
  private final TrafficStats responses = new TrafficStats();
  private volatile InetSocketAddress target;

  /** Decides when and how each connection is dropped. Implementations must be thread-safe. */
  public interface DisconnectPolicy {
    /** The byte limit that disables disconnects. */
    long NEVER = Long.MAX_VALUE;

    /** Returns the number of request bytes after which the next connection is dropped. */
    long requestBytes();

    /** Returns the number of response bytes after which the next connection is dropped. */
    long responseBytes();

    /** Returns true to drop the connection with a TCP reset, or false to close it normally. */
    boolean shouldReset();

    /** Returns a policy that never disconnects. */
    static DisconnectPolicy none() {
      return new DisconnectPolicy() {
        @Override
        public long requestBytes() {
          return NEVER;
        }

        @Override
        public long responseBytes() {
          return NEVER;
        }

        @Override
        public boolean shouldReset() {
          return false;
        }
      };
    }
  }

  /** Counters for one direction, summed over all connections. */
  private static final class TrafficStats {
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong disconnects = new AtomicLong();
    private final AtomicLong statusLines = new AtomicLong();
  }

  /** Counts HTTP status lines in a byte stream, including those split across reads. */
  private static final class StatusLineCounter {
    private static final byte[] PREFIX = "HTTP/1.1 ".getBytes(StandardCharsets.US_ASCII);
    private int matched;

    int count(byte[] bytes, int length) {
      int found = 0;
      for (int i = 0; i < length; i++) {
        // The first byte occurs only once in the pattern, so matches cannot overlap.
        matched = bytes[i] == PREFIX[matched] ? matched + 1 : bytes[i] == PREFIX[0] ? 1 : 0;
        if (matched == PREFIX.length) {
          matched = 0;
          found++;
        }
      }
      return found;
    }
  }

  private DisconnectingProxy(ServerSocket serverSocket, int targetPort, DisconnectPolicy policy) {
    this.serverSocket = serverSocket;
    this.target = new InetSocketAddress(InetAddress.getLoopbackAddress(), targetPort);
    this.policy = policy;
  }

  /** Starts a proxy for {@code target} on a free port. */
  public static DisconnectingProxy open(URI target, DisconnectPolicy policy) throws IOException {
    DisconnectingProxy proxy =
        open(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), target.getPort(), policy);
    proxy.redirect(target);
    return proxy;
  }

  /**
   * Starts a proxy at the given address for {@code targetPort} on 127.0.0.1. On Linux, the proxy
   * can use the same port on another loopback address, such as 127.0.0.2.
   */
  public static DisconnectingProxy open(
      InetSocketAddress address, int targetPort, DisconnectPolicy policy) throws IOException {
    ServerSocket serverSocket = new ServerSocket();
    serverSocket.setReuseAddress(true);
    serverSocket.bind(address, BACKLOG);
    DisconnectingProxy proxy = new DisconnectingProxy(serverSocket, targetPort, policy);
    Thread.ofVirtual().name("cutting-proxy").start(proxy::accept);
    return proxy;
  }

  /** Returns the URL to which clients connect. */
  public URI url() {
    return URI.create("http://127.0.0.1:" + serverSocket.getLocalPort());
  }

  /** Forwards new connections to a different server. */
  public void redirect(URI target) {
    this.target = new InetSocketAddress(target.getHost(), target.getPort());
  }

  /** Returns the number of connections accepted so far. */
  public long connections() {
    return connections.get();
  }

  /** Returns the request bytes forwarded, including headers. */
  public long requestBytes() {
    return requests.bytes.get();
  }

  /** Returns the response bytes forwarded, including headers. */
  public long responseBytes() {
    return responses.bytes.get();
  }

  /** Returns the number of HTTP responses forwarded, including partial ones. */
  public long responses() {
    return responses.statusLines.get();
  }

  /** Returns the number of disconnects injected during requests. */
  public long requestDisconnects() {
    return requests.disconnects.get();
  }

  /** Returns the number of disconnects injected during responses. */
  public long responseDisconnects() {
    return responses.disconnects.get();
  }

  private void accept() {
    while (!serverSocket.isClosed()) {
      try {
        Socket client = serverSocket.accept();
        connections.incrementAndGet();
        Thread.ofVirtual().start(() -> connect(client));
      } catch (IOException e) {
        if (!serverSocket.isClosed()) {
          throw new IllegalStateException("the proxy cannot accept connections", e);
        }
      }
    }
  }

  private void connect(Socket client) {
    openSockets.add(client);
    Socket server = new Socket();
    try {
      client.setTcpNoDelay(true);
      server.setTcpNoDelay(true);
      server.connect(target);
      openSockets.add(server);
      Thread responseThread =
          Thread.ofVirtual()
              .start(() -> forward(server, client, responses, policy.responseBytes()));
      forward(client, server, requests, policy.requestBytes());
      responseThread.join();
    } catch (IOException e) {
      // The server is down. The client sees a connection failure, as it would without the proxy.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      close(client);
      close(server);
      openSockets.remove(client);
      openSockets.remove(server);
    }
  }

  /** Copies bytes until the end of the stream, or disconnects after exactly {@code limitBytes}. */
  private void forward(Socket from, Socket to, TrafficStats stats, long limitBytes) {
    byte[] buffer = new byte[BUFFER_BYTES];
    long remainingBytes = limitBytes;
    StatusLineCounter counter = new StatusLineCounter();
    try {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      while (remainingBytes > 0) {
        int read = in.read(buffer, 0, (int) Math.min(buffer.length, remainingBytes));
        if (read < 0) {
          to.shutdownOutput();
          return;
        }
        out.write(buffer, 0, read);
        stats.bytes.addAndGet(read);
        stats.statusLines.addAndGet(counter.count(buffer, read));
        remainingBytes -= read;
      }
      stats.disconnects.incrementAndGet();
      if (policy.shouldReset()) {
        // Configure both sockets first: once one is closed, the other thread may close the second.
        from.setSoLinger(true, 0);
        to.setSoLinger(true, 0);
      }
    } catch (IOException e) {
      // A peer disconnected, or the thread for the other direction dropped the connection.
    }
    close(from);
    close(to);
  }

  private static void close(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      // Ignored: the socket is no longer used.
    }
  }

  @Override
  public void close() throws IOException {
    serverSocket.close();
    openSockets.forEach(socket -> close(socket));
  }
}
