package io.ottla.cluster.node.membership;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.replication.rpc.HeartbeatClient;
import io.ottla.replication.rpc.HeartbeatService;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Serves the latest sample of this node's status to its peers. Thread-safe, but only one thread may
 * call {@link #sample}.
 *
 * <h2>Parts of a heartbeat</h2>
 *
 * <pre>{@code
 * request:  caller.address  the caller's peer address, UTF-8
 *           caller.version  i64; a new value asks the receiver to fetch the caller's status now
 *           caller.node     the caller's UUID as two i64; absent unless it is an unfenced member
 * response: status.clock    wall-clock time in milliseconds since the epoch, i64
 *           status.guarded  the guarded time of each cluster; see GuardedClockExchange
 *           status.*        see NodeStatusCodec
 *       or: status.error    why there is no status, UTF-8
 * }</pre>
 */
final class NodeStatusPublisher {
  static final String CALLER_ADDRESS = "caller.address";
  static final String CALLER_VERSION = "caller.version";
  static final String CALLER_NODE = "caller.node";
  static final String CLOCK = "status.clock";
  static final String GUARDED_CLOCKS = "status.guarded";
  static final String ERROR = "status.error";

  private final NodeStatusTracker tracker;
  private final StatusSource source;
  private final InstantSource clock;
  private final NodeStatusCodec codec = new NodeStatusCodec();
  private volatile @Nullable StatusSample latest;
  private volatile String failure = "this node is starting";

  /** Builds the local status, without its clock. Must not block. */
  interface StatusSource {
    /**
     * Returns the status.
     *
     * @throws IOException if this node must appear unreachable
     */
    NodeStatus get() throws IOException;
  }

  private record StatusSample(NodeStatus status, Map<String, ByteBuffer> parts, long takenNanos) {}

  NodeStatusPublisher(NodeStatusTracker tracker, StatusSource source, InstantSource clock) {
    this.tracker = tracker;
    this.source = source;
    this.clock = clock;
  }

  /** Takes a new sample, and passes it to the tracker. */
  void sample() {
    try {
      NodeStatus status = source.get();
      StatusSample previous = latest;
      StatusSample next =
          previous != null && previous.status().equals(status)
              ? new StatusSample(previous.status(), previous.parts(), System.nanoTime())
              : new StatusSample(status, codec.encode(status), System.nanoTime());
      latest = next;
      tracker.recordLocalStatus(next.status(), clock.millis());
    } catch (IOException e) {
      failure = String.valueOf(e.getMessage());
      latest = null;
    }
  }

  private StatusSample requireSample() throws IOException {
    StatusSample sample = latest;
    if (sample == null) {
      throw new IOException(failure);
    }
    if (System.nanoTime() - sample.takenNanos() > NodeStatusTracker.STATUS_TTL_NANOS) {
      throw new IOException("this node has not updated its status recently");
    }
    return sample;
  }

  /** Returns the handler for a new heartbeat connection. */
  HeartbeatService.NodePartsHandler newHeartbeatHandler() {
    return new CallerSession();
  }

  static ByteBuffer encodeLong(long value) {
    return ByteBuffer.allocate(Long.BYTES).putLong(0, value);
  }

  static ByteBuffer encodeUuid(UUID id) {
    return ByteBuffer.allocate(2 * Long.BYTES)
        .putLong(id.getMostSignificantBits())
        .putLong(id.getLeastSignificantBits())
        .flip();
  }

  private final class CallerSession implements HeartbeatService.NodePartsHandler {
    private String callerAddress = "";
    private ByteBuffer callerVersion = ByteBuffer.allocate(0);

    @Override
    public Map<String, ByteBuffer> handle(Map<String, ByteBuffer> request) throws IOException {
      if (callerAddress.isEmpty()) {
        callerAddress = UTF_8.decode(HeartbeatClient.part(request, CALLER_ADDRESS)).toString();
      }
      ByteBuffer version = HeartbeatClient.part(request, CALLER_VERSION);
      if (!version.equals(callerVersion)) {
        tracker.sendHeartbeatNow(callerAddress);
      }
      tracker.addAddress(callerAddress);
      callerVersion = version;
      if (request.containsKey(CALLER_NODE)) {
        ByteBuffer caller = HeartbeatClient.part(request, CALLER_NODE);
        tracker.recordCall(new UUID(caller.getLong(), caller.getLong()));
      }
      try {
        Map<String, ByteBuffer> response = new HashMap<>(requireSample().parts());
        response.put(CLOCK, encodeLong(clock.millis()));
        response.put(GUARDED_CLOCKS, tracker.guardedClocks().report());
        return response;
      } catch (IOException e) {
        return Map.of(ERROR, UTF_8.encode(String.valueOf(e.getMessage())));
      }
    }

    /** Checks at once whether the caller's process has exited, so that failover need not wait. */
    @Override
    public void onDisconnect() {
      tracker.sendHeartbeatNow(callerAddress);
    }
  }
}
