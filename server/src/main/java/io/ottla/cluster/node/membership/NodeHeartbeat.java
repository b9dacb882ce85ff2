package io.ottla.cluster.node.membership;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.Loop;
import io.ottla.platform.concurrent.WakeupSignal;
import io.ottla.replication.remote.RemoteLink;
import io.ottla.replication.rpc.HeartbeatClient;
import io.ottla.replication.rpc.PeerTls;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends this node's heartbeats to one address, and passes the responses to the {@link
 * NodeStatusTracker}. Confined to its own thread, except for {@link #sendNow}, {@link #failure} and
 * {@link #close}.
 */
final class NodeHeartbeat implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeHeartbeat.class);

  /**
   * The first retries are prompt, because only a new connection shows that a process has exited.
   */
  private static final long MIN_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /** Time without a response after which a warning is logged. */
  private static final long WARN_AFTER_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Time without a response after which a discovered address is forgotten. */
  private static final long ADDRESS_EXPIRY_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final NodeStatusTracker tracker;
  private final String address;
  private final ByteBuffer encodedLocalAddress;
  private final HeartbeatClient heartbeatClient;
  private final NodeStatusCodec codec = new NodeStatusCodec();
  private final WakeupSignal wakeupSignal = new WakeupSignal(IdleTracker.ALWAYS_ACTIVE);

  private long backoffNanos = MIN_BACKOFF_NANOS;
  private long lastResponseNanos = System.nanoTime();
  private boolean hasWarned;
  private volatile Optional<String> failure = Optional.empty();
  private volatile boolean closed;

  private NodeHeartbeat(NodeStatusTracker tracker, String address, Optional<PeerTls> tls) {
    InetSocketAddress target = NodeConfig.parseAddress(address);
    this.tracker = tracker;
    this.address = address;
    this.encodedLocalAddress = UTF_8.encode(tracker.localAddress());
    this.heartbeatClient = new HeartbeatClient(() -> target, tls);
  }

  /**
   * Starts a platform thread, because busy request threads must not delay Raft heartbeats.
   *
   * @throws IllegalArgumentException if the address is malformed
   */
  static NodeHeartbeat start(NodeStatusTracker tracker, String address, Optional<PeerTls> tls) {
    NodeHeartbeat heartbeat = new NodeHeartbeat(tracker, address, tls);
    Loop.create(Thread.ofPlatform().daemon(), "node-heartbeat-" + address, heartbeat::runOnce)
        .start();
    return heartbeat;
  }

  /** Sends a heartbeat as soon as none is in flight. Does not block. */
  void sendNow() {
    wakeupSignal.signal();
  }

  /** Returns the error of the last heartbeat, or empty if it succeeded. */
  Optional<String> failure() {
    return failure;
  }

  private boolean runOnce() throws InterruptedException {
    long sentNanos = System.nanoTime();
    if (closed
        || (sentNanos - lastResponseNanos > ADDRESS_EXPIRY_NANOS
            && failure.isPresent()
            && tracker.tryForget(address))) {
      close();
      return false;
    }
    List<RemoteLink> links = tracker.linksAt(address);
    long delayNanos =
        links.isEmpty() ? tracker.statusIntervalNanos() : tracker.heartbeatIntervalNanos();
    try {
      sendHeartbeat(links);
      onSuccess();
    } catch (IOException | RuntimeException e) {
      onFailure(e);
      delayNanos = Math.min(delayNanos, backoffNanos);
      backoffNanos = 2 * delayNanos;
    }
    // An overloaded node gets a pause between heartbeats, however long each one takes.
    long elapsedNanos = System.nanoTime() - sentNanos;
    wakeupSignal.await(Duration.ofNanos(Math.max(delayNanos - elapsedNanos, delayNanos / 2)));
    return true;
  }

  private void sendHeartbeat(List<RemoteLink> links) throws IOException {
    long sentNanos = System.nanoTime();
    Map<String, ByteBuffer> request = new HashMap<>();
    request.put(NodeStatusPublisher.CALLER_ADDRESS, encodedLocalAddress);
    request.put(
        NodeStatusPublisher.CALLER_VERSION,
        NodeStatusPublisher.encodeLong(tracker.localStatusVersion()));
    tracker
        .localMember()
        .ifPresent(
            id -> request.put(NodeStatusPublisher.CALLER_NODE, NodeStatusPublisher.encodeUuid(id)));
    Map<String, ByteBuffer> response = heartbeatClient.exchange(request, links);
    if (response.containsKey(NodeStatusPublisher.ERROR)) {
      throw new IOException(
          UTF_8.decode(HeartbeatClient.part(response, NodeStatusPublisher.ERROR)).toString());
    }
    long clockMs = HeartbeatClient.part(response, NodeStatusPublisher.CLOCK).getLong();
    tracker.recordPeerStatus(address, codec.decode(response), clockMs, sentNanos);
    tracker
        .guardedClocks()
        .onReport(address, HeartbeatClient.part(response, NodeStatusPublisher.GUARDED_CLOCKS));
  }

  private void onSuccess() {
    lastResponseNanos = System.nanoTime();
    backoffNanos = MIN_BACKOFF_NANOS;
    failure = Optional.empty();
    hasWarned = false;
  }

  private void onFailure(Exception cause) {
    LOG.debug("heartbeat failed: address={}", address, cause);
    failure = Optional.of(cause.toString());
    if (!hasWarned && !closed && System.nanoTime() - lastResponseNanos > WARN_AFTER_NANOS) {
      LOG.warn("node is unreachable: address={} reason={}", address, cause.toString());
      hasWarned = true;
    }
  }

  @Override
  public void close() {
    closed = true;
    heartbeatClient.close();
    wakeupSignal.signal();
  }
}
