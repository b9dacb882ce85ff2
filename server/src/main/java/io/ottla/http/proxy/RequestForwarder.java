package io.ottla.http.proxy;

import io.ottla.cluster.api.LeaderCallException;
import io.ottla.cluster.node.membership.ControllerQuorum;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.http.wire.body.StreamingRequestBody;
import io.ottla.http.wire.connection.ClientConnection;
import io.ottla.http.wire.connection.MonitoredClient;
import io.ottla.http.wire.head.RequestHead;
import io.ottla.http.wire.response.ForwardedResponse;
import io.ottla.http.wire.response.ReplyWriter;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards requests to the node responsible for them and copies the responses back. Administrative
 * requests go to the controller, and consumer requests go to the group coordinator's node.
 * Thread-safe.
 *
 * <p>Invariant: a request is resent only if it is read-only or the first node reports that it did
 * not process it. Otherwise the client receives an error stating that the outcome is unknown.
 */
public final class RequestForwarder implements AutoCloseable {
  /** The name of the inter-node service that accepts forwarded connections. */
  public static final String SERVICE = "http";

  /** The most heap that a connection to another node occupies, with TLS and large headers. */
  public static final int UPSTREAM_BYTES = 200 * 1024;

  /** The unused upstream connections of all clients together, which reserve no memory. */
  public static final int MAX_IDLE_UPSTREAMS = 64;

  private static final Logger LOG = LoggerFactory.getLogger(RequestForwarder.class);

  /** The maximum time to wait for a target node. Long enough to cover an election. */
  private static final long LEADER_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final long RETRY_BACKOFF_MS = 20;
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);
  private static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(2);

  /**
   * Bodies up to this size are buffered until the response arrives, so that they can be resent.
   * They reserve no memory, because the connection limit bounds their total.
   */
  private static final int MAX_BUFFERED_BODY_BYTES = 8 * 1024;

  private final Nodes nodes;
  private final ForwardedRequestCounter counts;
  private final Map<ClientConnection, Set<Upstream>> upstreams = new ConcurrentHashMap<>();

  /** The unused connections and their clients, least recently used first. Guarded by itself. */
  private final SequencedMap<Upstream, ClientConnection> idle = new LinkedHashMap<>();

  private final RecurringTask monitor =
      RecurringTask.onDemand("forwarder-monitor", CHECK_INTERVAL, this::closeStaleUpstreams);

  private RequestForwarder(Nodes nodes, ForwardedRequestCounter counts) {
    this.nodes = nodes;
    this.counts = counts;
  }

  /** Creates a forwarder and starts the thread that closes stale upstream connections. */
  public static RequestForwarder start(Nodes nodes, ForwardedRequestCounter counts) {
    RequestForwarder forwarder = new RequestForwarder(nodes, counts);
    forwarder.monitor.start(Thread.ofPlatform().daemon());
    return forwarder;
  }

  /**
   * Closes connections to nodes that lost leadership or are silent. Such a node gets a grace period
   * to respond, but may be partitioned and never do so.
   */
  private Duration closeStaleUpstreams() {
    upstreams.values().stream()
        .flatMap(Set::stream)
        .filter(upstream -> upstream.isStale(nodes.members()::isReachable))
        .forEach(Upstream::close);
    return RecurringTask.repeatIf(!upstreams.isEmpty());
  }

  /** Returns a target that resolves to the current controller. */
  public ForwardingTarget controllerTarget() {
    return new ForwardingTarget(
        nodes.quorum()::controllerId, Optional.empty(), OptionalLong.empty());
  }

  /**
   * Returns whether this node is the controller according to its local state, which may be stale.
   */
  public boolean isController() {
    return nodes.quorum().isController();
  }

  /**
   * Returns whether a quorum confirms that this node was the controller at the time of the call.
   * Blocks for up to two seconds.
   */
  public boolean confirmLeadership() throws InterruptedException {
    return nodes.quorum().confirmLeadership(CONFIRMATION_TIMEOUT);
  }

  /** Returns the retriable error for a request that no leader is available to handle. */
  public static ServiceError noLeader() {
    return noLeader("a leader election is in progress, or the leader is unreachable");
  }

  private static ServiceError noLeader(String reason) {
    return ServiceError.of(
            ErrorCode.NO_LEADER, "No node can handle this request right now: " + reason + ".")
        .retrySoon();
  }

  /**
   * Forwards a request and copies the response to the client. Blocks until the response ends.
   *
   * @throws ServiceException if no node responded, in which case nothing was written to the client
   */
  public void forward(
      RequestHead head,
      StreamingRequestBody body,
      ForwardingTarget target,
      MonitoredClient client,
      ReplyWriter writer)
      throws InterruptedException {
    byte @Nullable [] bufferedBody =
        target.body().isPresent()
            ? Arrays.copyOf(target.body().get().array(), target.body().get().limit())
            : tryBufferBody(body);
    long startNanos = System.nanoTime();
    AtomicReference<@Nullable Upstream> current = new AtomicReference<>();
    if (bufferedBody != null) {
      client.onDisconnect(() -> closeIfPresent(current.getAndSet(null)));
    }
    while (true) {
      Upstream upstream = connect(client, target.node(), startNanos);
      upstream.prepare(head, target);
      current.set(upstream);
      boolean sent = false;
      boolean isReusable = false;
      try {
        if (upstream.isAlive()) {
          sent = true;
          Optional<ForwardedResponse> response = exchange(head, body, bufferedBody, upstream);
          if (response.isPresent()) {
            counts.recordResponse(startNanos);
            nodes.members().urlOf(upstream.node()).ifPresent(response.get()::addNodeHeader);
            if (!body.isComplete()) {
              writer.closeAfterResponse();
            }
            isReusable =
                response.get().copyTo(writer)
                    && body.isComplete()
                    && upstream.isRequestSent()
                    && current.getAndSet(null) != null;
            return;
          }
        }
        backOffOrFail(startNanos);
      } catch (IOException e) {
        upstream.close();
        LOG.debug("forwarded request received no response: node={}", upstream.node(), e);
        boolean canRetry = bufferedBody != null && (!sent || isReadOnly(head));
        if (!canRetry || !awaitTargetChange(target.node(), upstream.node(), startNanos)) {
          counts.recordFailure();
          throw outcomeUnknown(client, sent);
        }
      } finally {
        release(client.connection(), upstream, isReusable);
      }
    }
  }

  /**
   * Returns whether a request is read-only and thus safe to resend.
   *
   * <p>A consumer poll is not: it creates a member, or supersedes the member's previous poll and
   * advances its position, and an abandoned attempt may still do so later. Server-sent event
   * streams are resent regardless, because browsers do not reconnect after an error.
   */
  private static boolean isReadOnly(RequestHead head) {
    boolean mayBePoll =
        head.target().path().equals("/events")
            && !("&" + head.target().query()).contains("&partition=")
            && !head.headers().list("Accept").contains("text/event-stream");
    return (head.method().equals("GET") && !mayBePoll) || head.isHead();
  }

  /** Waits until the target resolves to a different node. Returns false on timeout. */
  private static boolean awaitTargetChange(
      Supplier<OptionalInt> node, int previousNode, long startNanos) throws InterruptedException {
    while (hasTimeLeft(startNanos)) {
      OptionalInt currentNode = node.get();
      if (currentNode.isPresent() && currentNode.getAsInt() != previousNode) {
        return true;
      }
      TimeUnit.MILLISECONDS.sleep(RETRY_BACKOFF_MS);
    }
    return false;
  }

  private static void closeIfPresent(@Nullable Upstream upstream) {
    if (upstream != null) {
      upstream.close();
    }
  }

  /**
   * Sends a request and reads the response headers. Returns empty if the node did not process the
   * request and it can be resent.
   */
  private static Optional<ForwardedResponse> exchange(
      RequestHead head,
      StreamingRequestBody body,
      byte @Nullable [] bufferedBody,
      Upstream upstream)
      throws IOException {
    ForwardedResponse response =
        bufferedBody == null
            ? upstream.exchange(head, body)
            : upstream.exchange(head, bufferedBody);
    return response.isNotLeader() && bufferedBody != null
        ? Optional.empty()
        : Optional.of(response);
  }

  private static ServiceException outcomeUnknown(MonitoredClient client, boolean sent) {
    ServiceError error =
        ServiceError.of(
            ErrorCode.NOT_COMMITTED,
            "The request was forwarded to another node, which did not respond. Its outcome is"
                + " unknown.");
    if (!client.isProduce()) {
      return error.exception();
    }
    return (sent ? error.possiblyAppended() : error.notAppended()).exception();
  }

  private static boolean hasTimeLeft(long startNanos) {
    return System.nanoTime() - startNanos < LEADER_TIMEOUT_NANOS;
  }

  /** Returns whether an unread body is received completely before it is forwarded. */
  public static boolean buffersBody(StreamingRequestBody body) {
    return body.contentLength() >= 0 && body.contentLength() <= MAX_BUFFERED_BODY_BYTES;
  }

  /** Reads and returns the body if it is small, or returns null if it must be streamed. */
  private static byte @Nullable [] tryBufferBody(StreamingRequestBody body) {
    if (!buffersBody(body)) {
      return null;
    }
    // The extra byte is room for the read that finds the end.
    byte[] buffer = new byte[(int) body.contentLength() + 1];
    int length = 0;
    while (!body.isComplete()) {
      length += Math.max(0, body.read(buffer, length, buffer.length - length));
    }
    return Arrays.copyOf(buffer, length);
  }

  /** Returns a connection to the target node, waiting for one to become available if necessary. */
  private Upstream connect(MonitoredClient client, Supplier<OptionalInt> node, long startNanos)
      throws InterruptedException {
    while (true) {
      OptionalInt targetNode = node.get();
      try { // The target may now be this node, which is contacted like any other.
        if (targetNode.isPresent()) {
          return acquire(client.connection(), targetNode.getAsInt());
        }
      } catch (IOException e) {
        LOG.debug("cannot connect to node: node={}", targetNode, e);
        if (!hasTimeLeft(startNanos) && nodes.quorum().controllerId().isPresent()) {
          counts.recordFailure();
          String cause = LeaderCallException.describe(e);
          throw noLeader("cannot connect to node " + targetNode.orElseThrow() + ": " + cause)
              .exception();
        }
      }
      backOffOrFail(startNanos);
    }
  }

  /** Returns an unused connection to a node, or opens one. HTTP/2 requests run concurrently. */
  private Upstream acquire(ClientConnection connection, int node) throws IOException {
    for (Upstream upstream : upstreams.getOrDefault(connection, Set.of())) {
      if (upstream.node() == node && tryTakeIdle(upstream)) {
        return upstream;
      }
    }
    Upstream upstream =
        Upstream.open(
            nodes.transport(),
            node,
            new ClientInfo(connection.address(), connection.certificates()));
    upstreams.computeIfAbsent(connection, _ -> ConcurrentHashMap.newKeySet()).add(upstream);
    monitor.wakeUp();
    return upstream;
  }

  private void backOffOrFail(long startNanos) throws InterruptedException {
    if (!hasTimeLeft(startNanos)) {
      counts.recordFailure();
      ServiceError error =
          nodes.quorum().isControllerReachable()
              ? noLeader()
              : noLeader(ControllerQuorum.NO_CONTROLLER_MESSAGE);
      if (nodes.quorum().freshness().isIsolated()) {
        // The request had no effect, so the client may send it to another node.
        throw error.with(new ErrorDetail.Isolated()).exception();
      }
      throw error.exception();
    }
    TimeUnit.MILLISECONDS.sleep(RETRY_BACKOFF_MS);
  }

  /** Ends a request's use of an upstream connection, and closes it unless it is worth keeping. */
  private void release(ClientConnection connection, Upstream upstream, boolean isReusable) {
    if (isReusable) {
      Map.Entry<Upstream, ClientConnection> oldest;
      synchronized (idle) {
        idle.put(upstream, connection);
        oldest = idle.size() > MAX_IDLE_UPSTREAMS ? idle.pollFirstEntry() : null;
      }
      if (oldest != null) {
        discard(oldest.getValue(), oldest.getKey());
      }
    } else {
      discard(connection, upstream);
    }
    if (!connection.isOpen()) {
      onConnectionClosed(connection); // it may have closed before the upstream was opened
    }
  }

  private boolean tryTakeIdle(Upstream upstream) {
    synchronized (idle) {
      return idle.remove(upstream) != null;
    }
  }

  private void discard(ClientConnection connection, Upstream upstream) {
    Optional.ofNullable(upstreams.get(connection)).ifPresent(open -> open.remove(upstream));
    upstream.close();
  }

  /** Closes the upstream connections of a client connection that has ended. */
  public void onConnectionClosed(ClientConnection connection) {
    for (Upstream upstream :
        Objects.requireNonNullElse(upstreams.remove(connection), Set.<Upstream>of())) {
      var _ = tryTakeIdle(upstream);
      upstream.close();
    }
  }

  @Override
  public void close() {
    monitor.close();
    upstreams.keySet().forEach(this::onConnectionClosed);
  }
}
