package io.ottla.replication.remote;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * A TCP proxy that injects network faults between a client and a server. It can close connections,
 * delay responses, and silently block either direction to simulate packet loss. Blocked data is
 * delivered once the direction is unblocked.
 *
 * <p>Thread-safe. Uses two virtual threads per connection.
 */
public final class FaultyProxy implements AutoCloseable {
  private final ServerSocket serverSocket;
  private final Supplier<InetSocketAddress> target;
  private final Set<Socket> openSockets = ConcurrentHashMap.newKeySet();
  private final AtomicInteger byteLimitDisconnects = new AtomicInteger();
  private volatile long maxConnectionBytes = Long.MAX_VALUE;
  final Direction requests = new Direction();
  final Direction responses = new Direction();

  /**
   * The fault settings for one direction of all connections. All fields are guarded by {@code
   * this}.
   */
  static final class Direction {
    private boolean blocked;
    private Duration firstDelay = Duration.ZERO;
    private Duration subsequentDelay = Duration.ZERO;

    private synchronized void setDelays(Duration first, Duration subsequent) {
      firstDelay = first;
      subsequentDelay = subsequent;
    }

    synchronized void setBlocked(boolean isBlocked) {
      blocked = isBlocked;
      notifyAll();
    }

    private synchronized void awaitDelivery(boolean isFirstChunk) throws InterruptedException {
      long dueNanos = System.nanoTime() + (isFirstChunk ? firstDelay : subsequentDelay).toNanos();
      while (dueNanos - System.nanoTime() > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, dueNanos - System.nanoTime());
      }
      while (blocked) {
        wait();
      }
    }
  }

  /**
   * Starts the proxy on an ephemeral loopback port.
   *
   * @param target supplies the server's current address for each new connection
   */
  public FaultyProxy(Supplier<InetSocketAddress> target) throws IOException {
    this.serverSocket = new ServerSocket(0, 100, InetAddress.getLoopbackAddress());
    this.target = target;
    Thread.ofVirtual().name("cable").start(this::acceptConnections);
  }

  public InetSocketAddress address() {
    return (InetSocketAddress) serverSocket.getLocalSocketAddress();
  }

  private void acceptConnections() {
    while (!serverSocket.isClosed()) {
      try {
        Socket client = serverSocket.accept();
        Thread.ofVirtual().start(() -> proxyConnection(client));
      } catch (IOException e) {
        // The proxy has been closed.
      }
    }
  }

  private void proxyConnection(Socket client) {
    Socket server = new Socket();
    try (client;
        server) {
      openSockets.add(client);
      openSockets.add(server);
      client.setTcpNoDelay(true);
      server.setTcpNoDelay(true);
      server.connect(target.get());
      Thread responseThread = Thread.ofVirtual().start(() -> forward(server, client, responses));
      forward(client, server, requests);
      responseThread.join();
    } catch (IOException e) {
      // The server is not listening.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      openSockets.remove(client);
      openSockets.remove(server);
    }
  }

  /** Closes each connection when it would exceed the given number of bytes in either direction. */
  void disconnectAfterBytes(long bytes) {
    maxConnectionBytes = bytes;
  }

  /** Returns the number of connections closed because of {@link #disconnectAfterBytes}. */
  int byteLimitDisconnects() {
    return byteLimitDisconnects.get();
  }

  private void forward(Socket from, Socket to, Direction direction) {
    try (from;
        to) {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      byte[] buffer = new byte[16 * 1024];
      long forwardedBytes = 0;
      for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
        direction.awaitDelivery(forwardedBytes == 0);
        forwardedBytes += read;
        if (forwardedBytes > maxConnectionBytes) {
          byteLimitDisconnects.incrementAndGet();
          return;
        }
        out.write(buffer, 0, read);
      }
    } catch (IOException e) {
      // One side has closed the connection.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Delays the first chunk of response data on each connection by {@code first}, and every other
   * chunk by {@code subsequent}.
   */
  public void delayResponses(Duration first, Duration subsequent) {
    responses.setDelays(first, subsequent);
  }

  void setBlocked(boolean isBlocked) {
    requests.setBlocked(isBlocked);
    responses.setBlocked(isBlocked);
  }

  /** Closes all open connections. New connections are still accepted. */
  void disconnectAll() {
    for (Socket socket : openSockets) {
      try {
        socket.close();
      } catch (IOException e) {
        // The socket is closed despite the exception.
      }
    }
  }

  @Override
  public void close() throws IOException {
    serverSocket.close();
    setBlocked(false);
    disconnectAll();
  }
}
