package io.ottla.http.proxy;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.helidon.http.Header;
import io.ottla.cluster.membership.PeerTransport;
import io.ottla.http.wire.head.RequestHead;
import io.ottla.replication.rpc.PeerConnection;
import java.io.BufferedInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * A connection to another node that carries the forwarded requests of one client connection. Used
 * by that connection's thread; any thread may close it.
 */
final class Upstream implements AutoCloseable {

  private static final List<String> STRIPPED_HEADERS =
      List.of("Expect", ForwardingTarget.CONSUMER_HEADER);
  private static final List<String> BODY_HEADERS =
      List.of("Content-Length", "Content-Encoding", "Transfer-Encoding");
  private static final long GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(700);
  private static final long PROBE_AFTER_IDLE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final int node;
  private final PeerConnection connection;
  private final InputStream in;
  private final OutputStream out;
  private long lastUsedNanos = System.nanoTime();
  private volatile boolean closed;
  private volatile ForwardingTarget target =
      new ForwardingTarget(OptionalInt::empty, Optional.empty(), OptionalLong.empty());

  /**
   * When the target was first seen to resolve to a different node, or empty if it does not.
   * Accessed only by the monitor thread.
   */
  private OptionalLong staleSinceNanos = OptionalLong.empty();

  private Upstream(int node, PeerConnection connection, ClientInfo client) throws IOException {
    this.node = node;
    this.connection = connection;
    this.in = new BufferedInputStream(connection.socket().getInputStream());
    this.out = connection.socket().getOutputStream();
    DataOutputStream preamble = new DataOutputStream(out);
    client.write(preamble);
    preamble.flush();
  }

  static Upstream open(PeerTransport transport, int node, ClientInfo client) throws IOException {
    PeerConnection connection = transport.open(node, RequestForwarder.SERVICE);
    try {
      return new Upstream(node, connection, client);
    } catch (IOException | RuntimeException e) {
      connection.close();
      throw e;
    }
  }

  /** Sets the target of the next request. */
  void setTarget(ForwardingTarget newTarget) {
    target = newTarget;
  }

  /**
   * Returns whether a different node has been responsible for the latest request for longer than
   * the grace period. Called only by the forwarder's monitor thread.
   */
  boolean isStale() {
    long now = System.nanoTime();
    boolean targetChanged = target.node().get().orElse(node) != node;
    staleSinceNanos =
        targetChanged ? OptionalLong.of(staleSinceNanos.orElse(now)) : OptionalLong.empty();
    return now - staleSinceNanos.orElse(now) > GRACE_NANOS;
  }

  int node() {
    return node;
  }

  InputStream in() {
    return in;
  }

  /**
   * Returns whether the connection is usable. A close by the peer is only detected by reading, so
   * an idle connection is probed. That is safe because the peer sends nothing between requests.
   */
  boolean isAlive() {
    return !closed
        && (System.nanoTime() - lastUsedNanos < PROBE_AFTER_IDLE_NANOS || connection.isAlive());
  }

  /** Sends the request line and headers. The caller must then send the body, if any. */
  void sendHeaders(RequestHead head) throws IOException {
    lastUsedNanos = System.nanoTime();
    StringBuilder text = new StringBuilder(512);
    text.append(head.method()).append(' ').append(head.target().path());
    if (!head.target().query().isEmpty()) {
      text.append('?').append(head.target().query());
    }
    text.append(head.isHttp10() ? " HTTP/1.0\r\n" : " HTTP/1.1\r\n");
    for (Header header : head.headers().all()) {
      boolean isReplaced =
          target.body().isPresent()
              && BODY_HEADERS.stream().anyMatch(header.name()::equalsIgnoreCase);
      if (!isReplaced && STRIPPED_HEADERS.stream().noneMatch(header.name()::equalsIgnoreCase)) {
        for (String value : header.allValues()) {
          text.append(header.name()).append(": ").append(value).append("\r\n");
        }
      }
    }
    target
        .body()
        .filter(ByteBuffer::hasRemaining)
        .ifPresent(body -> text.append("Content-Length: ").append(body.remaining()).append("\r\n"));
    target
        .consumerId()
        .ifPresent(
            id -> text.append(ForwardingTarget.CONSUMER_HEADER + ": ").append(id).append("\r\n"));
    out.write(text.append("\r\n").toString().getBytes(ISO_8859_1));
  }

  void send(byte[] bytes, int length) throws IOException {
    out.write(bytes, 0, length);
  }

  /** Sends one chunk in chunked transfer encoding. A length of 0 ends the body. */
  void sendChunk(byte[] bytes, int length) throws IOException {
    out.write((Integer.toHexString(length) + "\r\n").getBytes(ISO_8859_1));
    out.write(bytes, 0, length);
    out.write('\r');
    out.write('\n');
  }

  void flush() throws IOException {
    out.flush();
  }

  void markUsed() {
    lastUsedNanos = System.nanoTime();
  }

  @Override
  public void close() {
    closed = true;
    connection.close();
  }
}
