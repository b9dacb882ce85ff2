package io.ottla.testkit;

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
 * A TCP proxy on the loopback interface that counts bytes, and cuts connections after a chosen
 * number of bytes. Its clients meet every way in which a network can fail. Thread-safe; two virtual
 * threads per connection.
 */
public final class CuttingProxy implements AutoCloseable {
  private static final int BUFFER_BYTES = 16 * 1024;
  private static final int BACKLOG = 200;

  private final ServerSocket listening;
  private final Cuts cuts;
  private final Set<Socket> open = ConcurrentHashMap.newKeySet();
  private final AtomicLong connections = new AtomicLong();
  private final Flow requests = new Flow();
  private final Flow answers = new Flow();
  private volatile InetSocketAddress target;

  /** The places at which connections are cut. Called from many threads. */
  public interface Cuts {
    /** A number of bytes that is never reached. */
    long NEVER = Long.MAX_VALUE;

    /** Returns the number of request bytes after which the next connection is cut. */
    long requestBytes();

    /** Returns the number of answer bytes after which the next connection is cut. */
    long answerBytes();

    /** Returns whether a cut is a reset; otherwise the stream just ends. */
    boolean abrupt();

    /** Returns a choice without any cuts. */
    static Cuts none() {
      return new Cuts() {
        @Override
        public long requestBytes() {
          return NEVER;
        }

        @Override
        public long answerBytes() {
          return NEVER;
        }

        @Override
        public boolean abrupt() {
          return false;
        }
      };
    }
  }

  /** The counts of one direction, over all connections. */
  private static final class Flow {
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong cuts = new AtomicLong();
    private final AtomicLong heads = new AtomicLong();
  }

  /** Finds the beginnings of answers in a stream, however the stream is divided. */
  private static final class Heads {
    private static final byte[] BEGINNING = "HTTP/1.1 ".getBytes(StandardCharsets.US_ASCII);
    private int matched;

    int count(byte[] bytes, int length) {
      int found = 0;
      for (int i = 0; i < length; i++) {
        // The first byte occurs only once in the pattern, so matches cannot overlap.
        matched = bytes[i] == BEGINNING[matched] ? matched + 1 : bytes[i] == BEGINNING[0] ? 1 : 0;
        if (matched == BEGINNING.length) {
          matched = 0;
          found++;
        }
      }
      return found;
    }
  }

  private CuttingProxy(ServerSocket listening, int targetPort, Cuts cuts) {
    this.listening = listening;
    this.target = new InetSocketAddress(InetAddress.getLoopbackAddress(), targetPort);
    this.cuts = cuts;
  }

  /** Opens a proxy on any free port, to the server at {@code target}. */
  public static CuttingProxy open(URI target, Cuts cuts) throws IOException {
    CuttingProxy proxy =
        open(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), target.getPort(), cuts);
    proxy.redirect(target);
    return proxy;
  }

  /**
   * Opens a proxy at a chosen address, to the server on {@code targetPort} of 127.0.0.1. Linux has
   * more addresses of the loopback interface, such as 127.0.0.2, so both ports may be the same.
   */
  public static CuttingProxy open(InetSocketAddress address, int targetPort, Cuts cuts)
      throws IOException {
    ServerSocket listening = new ServerSocket();
    listening.setReuseAddress(true);
    listening.bind(address, BACKLOG);
    CuttingProxy proxy = new CuttingProxy(listening, targetPort, cuts);
    Thread.ofVirtual().name("cutting-proxy").start(proxy::accept);
    return proxy;
  }

  /** The URL to which clients connect. */
  public URI url() {
    return URI.create("http://127.0.0.1:" + listening.getLocalPort());
  }

  /** Sends new connections to another server. */
  public void redirect(URI target) {
    this.target = new InetSocketAddress(target.getHost(), target.getPort());
  }

  /** The number of connections so far. */
  public long connections() {
    return connections.get();
  }

  /** The bytes of all requests, heads included. */
  public long requestBytes() {
    return requests.bytes.get();
  }

  /** The bytes of all answers, heads included. */
  public long answerBytes() {
    return answers.bytes.get();
  }

  /** The number of answers that have begun, which is the number of answered requests. */
  public long answers() {
    return answers.heads.get();
  }

  /** The number of cuts within requests. */
  public long requestCuts() {
    return requests.cuts.get();
  }

  /** The number of cuts within answers. */
  public long answerCuts() {
    return answers.cuts.get();
  }

  private void accept() {
    while (!listening.isClosed()) {
      try {
        Socket client = listening.accept();
        connections.incrementAndGet();
        Thread.ofVirtual().start(() -> connect(client));
      } catch (IOException e) {
        if (!listening.isClosed()) {
          throw new IllegalStateException("the proxy cannot accept connections", e);
        }
      }
    }
  }

  private void connect(Socket client) {
    open.add(client);
    Socket server = new Socket();
    try {
      client.setTcpNoDelay(true);
      server.setTcpNoDelay(true);
      server.connect(target);
      open.add(server);
      Thread back =
          Thread.ofVirtual().start(() -> pass(server, client, answers, cuts.answerBytes()));
      pass(client, server, requests, cuts.requestBytes());
      back.join();
    } catch (IOException e) {
      // The server is not there: the client learns it as it would without a proxy.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      close(client);
      close(server);
      open.remove(client);
      open.remove(server);
    }
  }

  /** Passes bytes on until the stream ends, or until exactly {@code limitBytes} have passed. */
  private void pass(Socket from, Socket to, Flow flow, long limitBytes) {
    byte[] buffer = new byte[BUFFER_BYTES];
    long leftBytes = limitBytes;
    Heads heads = new Heads();
    try {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      while (leftBytes > 0) {
        int read = in.read(buffer, 0, (int) Math.min(buffer.length, leftBytes));
        if (read < 0) {
          to.shutdownOutput();
          return;
        }
        out.write(buffer, 0, read);
        flow.bytes.addAndGet(read);
        flow.heads.addAndGet(heads.count(buffer, read));
        leftBytes -= read;
      }
      flow.cuts.incrementAndGet();
      if (cuts.abrupt()) {
        // Both are set first: once one socket is closed, the other direction may close the second.
        from.setSoLinger(true, 0);
        to.setSoLinger(true, 0);
      }
    } catch (IOException e) {
      // One side has gone, or the other direction has cut the connection.
    }
    close(from);
    close(to);
  }

  private static void close(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      // Nothing more is passed through this socket.
    }
  }

  @Override
  public void close() throws IOException {
    listening.close();
    open.forEach(socket -> close(socket));
  }
}
