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
 * The connection to the leading node for one client's connection. One owner, the client
 * connection's thread; any thread may close it.
 */
final class Upstream implements AutoCloseable {

  private static final List<String> OWN_HEADERS = List.of("Expect", ForwardingTarget.CONSUMER);
  private static final List<String> BODY_HEADERS =
      List.of("Content-Length", "Content-Encoding", "Transfer-Encoding");
  private static final long GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(700);
  private static final long QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final int node;
  private final PeerConnection connection;
  private final InputStream in;
  private final OutputStream out;
  private long usedNanos = System.nanoTime();
  private volatile boolean closed;
  private volatile ForwardingTarget passage =
      new ForwardingTarget(OptionalInt::empty, Optional.empty(), OptionalLong.empty());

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

  static Upstream open(PeerTransport transport, int node, ClientInfo client) throws IOException {
    PeerConnection connection = transport.open(node, RequestForwarder.SERVICE);
    try {
      return new Upstream(node, connection, client);
    } catch (IOException | RuntimeException e) {
      connection.close();
      throw e;
    }
  }

  /** Says which request comes next. */
  void carry(ForwardingTarget next) {
    passage = next;
  }

  /**
   * Returns whether another node has had to answer the last request for a while. Only the relay's
   * watch calls it.
   */
  boolean hasHadTime() {
    long now = System.nanoTime();
    boolean isDeposed = passage.node().get().orElse(node) != node;
    deposedNanos = !isDeposed ? 0 : deposedNanos == 0 ? now : deposedNanos;
    return isDeposed && now - deposedNanos > GRACE_NANOS;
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
  boolean isAlive() {
    return !closed && (System.nanoTime() - usedNanos < QUIET_NANOS || connection.isAlive());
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
      boolean isReplaced =
          passage.body().isPresent()
              && BODY_HEADERS.stream().anyMatch(header.name()::equalsIgnoreCase);
      if (!isReplaced && OWN_HEADERS.stream().noneMatch(header.name()::equalsIgnoreCase)) {
        for (String value : header.allValues()) {
          text.append(header.name()).append(": ").append(value).append("\r\n");
        }
      }
    }
    passage
        .body()
        .filter(ByteBuffer::hasRemaining)
        .ifPresent(body -> text.append("Content-Length: ").append(body.remaining()).append("\r\n"));
    passage
        .consumer()
        .ifPresent(id -> text.append(ForwardingTarget.CONSUMER + ": ").append(id).append("\r\n"));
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
