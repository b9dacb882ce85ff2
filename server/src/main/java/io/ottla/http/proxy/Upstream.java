package io.ottla.http.proxy;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.ottla.cluster.membership.PeerTransport;
import io.ottla.http.wire.head.RequestHead;
import io.ottla.replication.rpc.PeerConnection;
import java.io.BufferedInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.EnumSet;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpHeader;

/**
 * An HTTP/1.1 connection to another node that carries the forwarded requests of one client
 * connection. Used by the request that has acquired it; any thread may close it.
 */
final class Upstream implements AutoCloseable {
  /** The headers that describe the client's connection or framing, and not its request. */
  private static final Set<HttpHeader> STRIPPED_HEADERS =
      EnumSet.of(
          HttpHeader.HOST,
          HttpHeader.CONNECTION,
          HttpHeader.UPGRADE,
          HttpHeader.EXPECT,
          HttpHeader.CONTENT_LENGTH,
          HttpHeader.TRANSFER_ENCODING);

  private static final long GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(700);
  private static final long PROBE_AFTER_IDLE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final int node;
  private final PeerConnection connection;
  private final InputStream in;
  private final OutputStream out;
  private final AtomicBoolean inUse = new AtomicBoolean(true);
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

  /** Returns a new connection, which the caller has acquired. */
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

  /**
   * Sends the request line and headers. The caller must then send the body, if any.
   *
   * @param contentLength the size of the body, or -1 if it will be sent in chunks
   */
  void sendHeaders(RequestHead head, long contentLength) throws IOException {
    lastUsedNanos = System.nanoTime();
    StringBuilder text = new StringBuilder(512);
    text.append(head.method()).append(' ').append(head.target().path());
    if (!head.target().query().isEmpty()) {
      text.append('?').append(head.target().query());
    }
    text.append(" HTTP/1.1\r\nHost: ").append(head.host().isEmpty() ? "localhost" : head.host());
    text.append(
        contentLength < 0
            ? "\r\nTransfer-Encoding: chunked"
            : "\r\nContent-Length: " + contentLength);
    text.append("\r\n");
    for (HttpField header : head.headers().all()) {
      boolean isDecoded =
          target.body().isPresent() && header.getHeader() == HttpHeader.CONTENT_ENCODING;
      if (!isDecoded
          && !STRIPPED_HEADERS.contains(header.getHeader())
          && !header.is(ForwardingTarget.CONSUMER_HEADER)) {
        text.append(header.getName()).append(": ").append(header.getValue()).append("\r\n");
      }
    }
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

  /** Takes the connection for one request. Returns false if another request is using it. */
  boolean tryAcquire() {
    return inUse.compareAndSet(false, true);
  }

  boolean isIdle() {
    return !inUse.get();
  }

  /** Makes the connection available to the next request. */
  void release() {
    lastUsedNanos = System.nanoTime();
    inUse.set(false);
  }

  @Override
  public void close() {
    closed = true;
    connection.close();
  }
}
