package io.ottla.http.proxy;

import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.ottla.cluster.membership.Nodes;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.wire.body.StreamingRequestBody;
import io.ottla.http.wire.head.RequestHead;
import io.ottla.http.wire.response.DisconnectDetector;
import io.ottla.http.wire.response.ForwardedResponse;
import io.ottla.http.wire.response.SlowClients;
import io.ottla.http.wire.response.SlowClients.WatchedClient;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.result.Appended;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes requests on to the node that must answer them, and copies its answers. That is the leading
 * node for administrators, and the coordinator's node for consumers. Thread-safe.
 *
 * <p>Always true: a request is sent to another node again only if the first one says that it has
 * done nothing, or if it only reads. Otherwise the client is told that the outcome is unknown.
 */
public final class RequestForwarder implements AutoCloseable {
  /** The name of the service that takes passed connections. */
  public static final String SERVICE = "http";

  private static final Logger LOG = LoggerFactory.getLogger(RequestForwarder.class);

  /** The longest wait for a leading node: longer than an election. */
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The most nodes to which the connection of one client has connections of its own. */
  private static final int MOST_UPSTREAMS = 3;

  private static final long PAUSE_MILLIS = 20;
  private static final Duration LOOK_EVERY = Duration.ofMillis(100);
  private static final Duration PROOF_LIMIT = Duration.ofSeconds(2);

  /** Up to this size, a body is kept until its request is answered, and may be sent again. */
  private static final int KEPT_BYTES = 64 * 1024;

  private final Nodes nodes;
  private final SlowClients slowClients;
  private final ForwardedRequestCounter counts;
  private final Map<ConnectionContext, Map<Integer, Upstream>> upstreams =
      new ConcurrentHashMap<>();
  private final RecurringTask watch = new RecurringTask("relay-watch", LOOK_EVERY, this::look);

  private RequestForwarder(Nodes nodes, SlowClients slowClients, ForwardedRequestCounter counts) {
    this.nodes = nodes;
    this.slowClients = slowClients;
    this.counts = counts;
  }

  /** Begins to look after connections to the leading node, and counts what they carry. */
  public static RequestForwarder start(
      Nodes nodes, SlowClients slowClients, ForwardedRequestCounter counts) {
    RequestForwarder relay = new RequestForwarder(nodes, slowClients, counts);
    relay.watch.start(Thread.ofPlatform().daemon());
    return relay;
  }

  /**
   * Ends connections to a node that no longer leads. It gets a moment to answer, but may be cut off
   * and never do so.
   */
  private void look() {
    upstreams.values().stream()
        .flatMap(own -> own.values().stream())
        .filter(Upstream::hasHadTime)
        .forEach(Upstream::close);
  }

  /** Returns the way to the leading node. */
  public ForwardingTarget toLeadingNode() {
    return new ForwardingTarget(
        nodes.quorum()::controllerId, Optional.empty(), OptionalLong.empty());
  }

  /** Returns whether this node leads, so that it answers itself. */
  public boolean leadsHere() {
    return nodes.quorum().isLeading();
  }

  /** Returns whether it is proven that this node led when this was called. */
  public boolean stillLeads() throws InterruptedException {
    return nodes.quorum().confirmLeadership(PROOF_LIMIT);
  }

  /** Returns the problem of a request that this node cannot answer, as it does not lead. */
  public static Problem notLeading() {
    return new Problem(
        503,
        "no_leader",
        true,
        "No node can answer this at the moment: a leader is being elected.",
        Map.of("retry_after_seconds", 1));
  }

  /**
   * Passes a request on, and copies the answer.
   *
   * @return whether the client's connection may have another request
   * @throws ProblemException if no node has answered. Nothing was written to the client then
   */
  public boolean pass(
      RequestHead head,
      StreamingRequestBody body,
      ForwardingTarget passage,
      WatchedClient client,
      DisconnectDetector clientWatch)
      throws ProblemException, InterruptedException {
    byte @Nullable [] kept =
        passage.body().isPresent()
            ? Arrays.copyOf(passage.body().get().array(), passage.body().get().limit())
            : keep(body, client);
    long startNanos = System.nanoTime();
    AtomicReference<@Nullable Upstream> current = new AtomicReference<>();
    if (kept != null) {
      clientWatch.start(() -> closeIfAny(current.get()));
    }
    while (true) {
      Upstream upstream = connect(client, passage.node(), startNanos);
      upstream.carry(passage);
      current.set(upstream);
      boolean sent = false;
      try {
        if (upstream.isAlive()) {
          sent = true;
          Optional<ForwardedResponse> answer = exchange(head, body, kept, upstream);
          if (answer.isPresent()) {
            counts.answered(startNanos);
            nodes.members().urlOf(upstream.node()).ifPresent(answer.get()::nameNode);
            return copy(answer.get(), head, body, client, upstream);
          }
        }
        forget(client, upstream);
        pause(startNanos);
      } catch (IOException e) {
        forget(client, upstream);
        LOG.debug("the leading node has not answered: node={}", upstream.node(), e);
        boolean mayRepeat = kept != null && (!sent || isRead(head));
        if (!mayRepeat || !awaitOther(passage.node(), upstream.node(), startNanos)) {
          counts.notAnswered();
          throw unanswered(client, sent);
        }
      }
    }
  }

  /**
   * Returns whether a request only reads. A consumer's poll does more: it makes a member, or ends
   * the member's other poll and moves its position. A copy that was given up may still do so later.
   * A browser's stream is opened again all the same, as the browser gives up after an error.
   */
  private static boolean isRead(RequestHead head) {
    boolean mayBePoll =
        head.target().path().equals("/events")
            && !("&" + head.target().query()).contains("&partition=")
            && !head.headers().list("Accept").contains("text/event-stream");
    return (head.method().equals("GET") && !mayBePoll) || head.isHead();
  }

  /** Waits until another node leads. Returns false if none does in time. */
  private static boolean awaitOther(Supplier<OptionalInt> node, int former, long startNanos)
      throws InterruptedException {
    while (isPatient(startNanos)) {
      OptionalInt leading = node.get();
      if (leading.isPresent() && leading.getAsInt() != former) {
        return true;
      }
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    }
    return false;
  }

  private static void closeIfAny(@Nullable Upstream upstream) {
    if (upstream != null) {
      upstream.close();
    }
  }

  /** Sends a request. Returns empty if the node has done nothing, and another one can be asked. */
  private static Optional<ForwardedResponse> exchange(
      RequestHead head, StreamingRequestBody body, byte @Nullable [] kept, Upstream upstream)
      throws IOException {
    upstream.sendHead(head);
    if (kept == null) {
      Thread.ofVirtual().name("body-pump").start(() -> pump(body, upstream));
    } else {
      upstream.send(kept, kept.length);
      upstream.flush();
    }
    ForwardedResponse answer = new ForwardedResponse(upstream.in());
    return answer.isNotLeading() && kept != null ? Optional.empty() : Optional.of(answer);
  }

  /** Copies an answer. If it ends too early, so does the client's connection. */
  private boolean copy(
      ForwardedResponse answer,
      RequestHead head,
      StreamingRequestBody body,
      WatchedClient client,
      Upstream upstream) {
    boolean goesOn;
    try {
      goesOn = answer.copyTo(slowClients, client, head.isHead()) && body.isWhole();
    } catch (IOException e) {
      throw new CloseConnectionException("The leading node is gone.", e);
    }
    upstream.answered();
    if (!goesOn) {
      forget(client, upstream);
    }
    return goesOn;
  }

  private static ProblemException unanswered(WatchedClient client, boolean sent) {
    Problem problem =
        new Problem(
            503,
            "not_committed",
            true,
            "The node that has the request did not answer: what became of the request is not"
                + " known.",
            Map.of());
    return new ProblemException(
        client.produces()
            ? problem.withAppendedUnlessSaid(sent ? Appended.UNKNOWN : Appended.NO)
            : problem);
  }

  private static boolean isPatient(long startNanos) {
    return System.nanoTime() - startNanos < PATIENCE_NANOS;
  }

  /** Returns a body that is small and has arrived; null if it has to be sent as it comes. */
  private static byte @Nullable [] keep(StreamingRequestBody body, WatchedClient client)
      throws ProblemException {
    if (!body.exists()) {
      return new byte[0];
    }
    long promised = body.promisedBytes();
    if (promised < 0
        || promised > KEPT_BYTES
        || client.connection().dataReader().available() < promised) {
      return null;
    }
    byte[] kept = new byte[(int) promised];
    int length = 0;
    while (length < kept.length) {
      length += body.read(kept, length, kept.length - length);
    }
    return kept;
  }

  private static void pump(StreamingRequestBody body, Upstream upstream) {
    byte[] piece = new byte[16 * 1024];
    boolean isChunked = body.promisedBytes() < 0;
    try {
      int read = body.read(piece, 0, piece.length);
      while (read >= 0) {
        if (read > 0 && isChunked) {
          upstream.sendChunk(piece, read);
        } else {
          upstream.send(piece, read);
        }
        upstream.flush();
        read = body.read(piece, 0, piece.length);
      }
      if (isChunked) {
        upstream.sendChunk(piece, 0);
        upstream.flush();
      }
    } catch (IOException e) {
      LOG.debug("the leading node takes no more of a body", e);
    } catch (ProblemException e) {
      upstream.close(); // the client is gone, or its body is not well-formed
    }
  }

  /** Returns a connection to the node that must answer, and waits for one if necessary. */
  private Upstream connect(WatchedClient client, Supplier<OptionalInt> node, long startNanos)
      throws ProblemException, InterruptedException {
    ConnectionContext connection = client.connection();
    Map<Integer, Upstream> own =
        upstreams.computeIfAbsent(connection, _ -> new ConcurrentHashMap<>());
    while (true) {
      OptionalInt wanted = node.get();
      try { // this node itself may be the one by now, and is then asked like any other
        if (wanted.isPresent()) {
          int id = wanted.getAsInt();
          if (!own.containsKey(id)) {
            own.values().stream()
                .skip(MOST_UPSTREAMS - 1)
                .toList()
                .forEach(spare -> forget(client, spare));
            own.put(
                id,
                Upstream.open(
                    nodes.transport(),
                    id,
                    ClientInfo.of(connection.remotePeer(), connection.isSecure())));
          }
          return own.get(id);
        }
      } catch (IOException e) {
        LOG.debug("a node cannot be reached: node={}", wanted, e);
      }
      pause(startNanos);
    }
  }

  private void pause(long startNanos) throws ProblemException, InterruptedException {
    if (!isPatient(startNanos)) {
      counts.notAnswered();
      throw new ProblemException(notLeading());
    }
    TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
  }

  private void forget(WatchedClient client, Upstream upstream) {
    Optional.ofNullable(upstreams.get(client.connection()))
        .ifPresent(own -> own.remove(upstream.node(), upstream));
    upstream.close();
  }

  /** Called when a client's connection has ended. */
  public void ended(ConnectionContext connection) {
    Optional.ofNullable(upstreams.remove(connection))
        .ifPresent(own -> own.values().forEach(Upstream::close));
  }

  @Override
  public void close() {
    watch.close();
    upstreams.keySet().forEach(this::ended);
  }
}
