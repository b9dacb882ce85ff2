package io.ottla.http.proxy;

import io.ottla.cluster.node.membership.PeerTransport;
import io.ottla.http.wire.body.StreamingRequestBody;
import io.ottla.http.wire.head.RequestHead;
import io.ottla.http.wire.response.ForwardedResponse;
import io.ottla.platform.http.OutboundConnection;
import io.ottla.platform.result.ServiceException;
import io.ottla.replication.rpc.PeerConnection;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.EnumSet;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import org.apache.hc.core5.http.ClassicHttpRequest;
import org.apache.hc.core5.http.HttpEntity;
import org.apache.hc.core5.http.io.entity.ByteArrayEntity;
import org.apache.hc.core5.http.io.entity.EntityTemplate;
import org.apache.hc.core5.http.message.BasicClassicHttpRequest;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpHeader;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An HTTP/1.1 connection to another node that carries the forwarded requests of one client
 * connection. Used by the request that has acquired it; any thread may close it.
 */
final class Upstream implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Upstream.class);

  /** The headers that describe the client's connection or framing, and not its request. */
  private static final Set<HttpHeader> STRIPPED_HEADERS =
      EnumSet.of(
          HttpHeader.HOST,
          HttpHeader.CONNECTION,
          HttpHeader.UPGRADE,
          HttpHeader.EXPECT,
          HttpHeader.CONTENT_LENGTH,
          HttpHeader.TRANSFER_ENCODING);

  private static final int BUFFER_BYTES = 16 * 1024;
  private static final long GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(700);

  /**
   * The grace period of a write while its node is reachable, because only that node can report the
   * outcome. It must end, because a node whose disk hangs is reachable too.
   */
  private static final long WRITE_GRACE_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final int node;
  private final PeerConnection connection;
  private final OutboundConnection http;
  private volatile boolean isSending;
  private volatile boolean isWrite;
  private volatile ForwardingTarget target =
      new ForwardingTarget(OptionalInt::empty, Optional.empty(), OptionalLong.empty());

  /**
   * When the node was first seen to be replaced or unreachable, or empty if it is neither. Accessed
   * only by the monitor thread.
   */
  private OptionalLong staleSinceNanos = OptionalLong.empty();

  Upstream(int node, PeerConnection connection, ClientInfo client) throws IOException {
    this.node = node;
    this.connection = connection;
    this.http = new OutboundConnection(connection.socket());
    DataOutputStream preamble = new DataOutputStream(connection.socket().getOutputStream());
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

  /** Sets the next request and its target. */
  void prepare(RequestHead head, ForwardingTarget newTarget) {
    isWrite = !head.method().equals("GET") && !head.isHead();
    target = newTarget;
  }

  /**
   * Returns whether the node has been replaced as the target of the latest request, or has been
   * unreachable without a successor, for longer than the grace period. Called only by the
   * forwarder's monitor thread.
   */
  boolean isStale(IntPredicate isReachable) {
    long now = System.nanoTime();
    OptionalInt responsible = target.node().get();
    boolean targetChanged =
        responsible.isPresent() ? responsible.getAsInt() != node : !isReachable.test(node);
    staleSinceNanos =
        targetChanged ? OptionalLong.of(staleSinceNanos.orElse(now)) : OptionalLong.empty();
    long staleNanos = now - staleSinceNanos.orElse(now);
    return staleNanos > GRACE_NANOS
        && (staleNanos > WRITE_GRACE_NANOS || !isWrite || !isReachable.test(node));
  }

  int node() {
    return node;
  }

  /**
   * Returns whether the connection is usable. A close by the peer is only detected by reading, so
   * the connection is probed. That is safe because the peer sends nothing between requests.
   */
  boolean isAlive() {
    return connection.isAlive();
  }

  /** Sends a request whose body has been read, and blocks for the headers of the response. */
  ForwardedResponse exchange(RequestHead head, byte[] body) throws IOException {
    ClassicHttpRequest request = requestOf(head, new ByteArrayEntity(body, null));
    http.send(request);
    return new ForwardedResponse(http, request);
  }

  /**
   * Sends a request from its body's reader thread, and blocks for the headers of the response. The
   * response to an upload begins long before its body ends.
   */
  ForwardedResponse exchange(RequestHead head, StreamingRequestBody body) throws IOException {
    ClassicHttpRequest request =
        requestOf(
            head, new EntityTemplate(body.contentLength(), null, null, out -> copy(body, out)));
    isSending = true;
    body.readAsync(() -> {
      try {
        http.send(request);
        isSending = false;
      } catch (IOException e) {
        LOG.debug("upstream node stopped accepting the request body", e);
      }
    });
    return new ForwardedResponse(http, request);
  }

  private void copy(StreamingRequestBody body, OutputStream out) throws IOException {
    byte[] buffer = new byte[BUFFER_BYTES];
    long copiedBytes = 0;
    try {
      for (int bytesRead = 0; bytesRead >= 0; bytesRead = body.read(buffer, 0, buffer.length)) {
        copiedBytes += bytesRead;
        if (copiedBytes == body.contentLength()) {
          // Find the end before the node can respond, or the client's connection would be closed.
          var _ = body.read(new byte[1], 0, 1);
        }
        out.write(buffer, 0, bytesRead);
        out.flush(); // The first pass sends only the headers.
      }
    } catch (ServiceException e) {
      // HttpCore would otherwise send the last chunk, and the node would see a complete body.
      close();
      throw new IOException("the client disconnected or sent a malformed body", e);
    } catch (RuntimeException | Error e) {
      close();
      throw e;
    }
  }

  private ClassicHttpRequest requestOf(RequestHead head, HttpEntity body) {
    String query = head.target().query().isEmpty() ? "" : "?" + head.target().query();
    var request =
        new BasicClassicHttpRequest(head.method(), null, null, head.target().path() + query);
    request.setEntity(body);
    request.addHeader("Host", head.host().isEmpty() ? "localhost" : head.host());
    if (body.getContentLength() < 0) {
      request.addHeader("Transfer-Encoding", "chunked");
    } else {
      request.addHeader("Content-Length", body.getContentLength());
    }
    for (HttpField header : head.headers().all()) {
      boolean isDecoded =
          target.body().isPresent() && header.getHeader() == HttpHeader.CONTENT_ENCODING;
      if (!isDecoded
          && !STRIPPED_HEADERS.contains(header.getHeader())
          && !header.is(ForwardingTarget.CONSUMER_HEADER)) {
        request.addHeader(header.getName(), header.getValue());
      }
    }
    target.consumerId().ifPresent(id -> request.addHeader(ForwardingTarget.CONSUMER_HEADER, id));
    return request;
  }

  /** Returns whether the whole of the latest request has been written. */
  boolean isRequestSent() {
    return !isSending;
  }

  @Override
  public void close() {
    connection.close();
  }
}
