package io.ottla.http.relay;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.helidon.http.Header;
import io.ottla.broker.node.Nodes;
import io.ottla.http.head.RequestHead;
import io.ottla.peer.PeerConnection;
import java.io.BufferedInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.SocketTimeoutException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connection to the leading node for one client's connection. One owner, the client
 * connection's thread; any thread may close it.
 */
final class Upstream implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Upstream.class);

  private static final String EXPECT = "Expect";
  private static final long GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(700);
  private static final long QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final int node;
  private final PeerConnection connection;
  private final InputStream in;
  private final OutputStream out;
  private long usedNanos = System.nanoTime();
  private volatile boolean closed;

  /** When the node was first seen not to lead any more; 0 before. Used by one watching thread. */
  private long deposedNanos;

  private Upstream(int node, PeerConnection connection, ClientInfo client) throws IOException {
    this.node = node;
    this.connection = connection;
    this.in = new BufferedInputStream(connection.socket().getInputStream());
    this.out = connection.socket().getOutputStream();
    DataOutputStream preamble = new DataOutputStream(out);
    client.write(preamble);
    preamble.flush();
  }

  static Upstream open(Nodes nodes, int node, ClientInfo client) throws IOException {
    PeerConnection connection = nodes.open(node, Relay.SERVICE);
    try {
      return new Upstream(node, connection, client);
    } catch (IOException | RuntimeException e) {
      connection.close();
      throw e;
    }
  }

  /**
   * Returns whether the node has had a moment to answer since this was first asked, which is when
   * it had lost its lead.
   */
  boolean hasHadTime() {
    long now = System.nanoTime();
    if (deposedNanos == 0) {
      deposedNanos = now;
    }
    return now - deposedNanos > GRACE_NANOS;
  }

  int node() {
    return node;
  }

  InputStream in() {
    return in;
  }

  /**
   * Returns whether a request can be sent. A node that has ended shows it only to those who read.
   * The node sends nothing without a request.
   */
  boolean isAlive() throws IOException {
    if (closed || System.nanoTime() - usedNanos < QUIET_NANOS) {
      return !closed;
    }
    connection.socket().setSoTimeout(1);
    try {
      int unexpected = in.read();
      LOG.debug("the node has ended the connection: read={}", unexpected);
      return false;
    } catch (SocketTimeoutException e) {
      return !closed;
    } catch (IOException e) {
      return false;
    } finally {
      connection.socket().setSoTimeout(0);
    }
  }

  /** Sends the head of a request. Its body, if any, has to follow. */
  void sendHead(RequestHead head) throws IOException {
    usedNanos = System.nanoTime();
    StringBuilder text = new StringBuilder(512);
    text.append(head.method()).append(' ').append(head.target().path());
    if (!head.target().query().isEmpty()) {
      text.append('?').append(head.target().query());
    }
    text.append(head.isHttp10() ? " HTTP/1.0\r\n" : " HTTP/1.1\r\n");
    for (Header header : head.headers().all()) {
      if (!header.name().equalsIgnoreCase(EXPECT)) {
        for (String value : header.allValues()) {
          text.append(header.name()).append(": ").append(value).append("\r\n");
        }
      }
    }
    out.write(text.append("\r\n").toString().getBytes(ISO_8859_1));
  }

  void send(byte[] bytes, int length) throws IOException {
    out.write(bytes, 0, length);
  }

  /** Sends a chunk of a body whose length was not announced; the last one has no bytes. */
  void sendChunk(byte[] bytes, int length) throws IOException {
    out.write((Integer.toHexString(length) + "\r\n").getBytes(ISO_8859_1));
    out.write(bytes, 0, length);
    out.write('\r');
    out.write('\n');
  }

  void flush() throws IOException {
    out.flush();
  }

  void answered() {
    usedNanos = System.nanoTime();
  }

  @Override
  public void close() {
    closed = true;
    connection.close();
  }
}
