package io.ottla.cluster.node.membership;

import io.ottla.cluster.node.placement.NodeCapacity;
import io.ottla.replication.rpc.HeartbeatClient;
import io.ottla.replication.rpc.RpcCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Converts between a {@link NodeStatus} and its parts in a heartbeat response. The parts change at
 * different rates, and each is serialized, sent and parsed only when it has changed. Not
 * thread-safe.
 */
final class NodeStatusCodec {
  private final CachedPart<NodeStatus> node = new CachedPart<>("status.node", NodeStatus.class);
  private final CachedPart<NodeCapacity> capacity =
      new CachedPart<>("status.capacity", NodeCapacity.class);
  private final CachedPart<BrokersStatus> brokers =
      new CachedPart<>("status.brokers", BrokersStatus.class);

  private @Nullable NodeStatus decoded;

  /** Returns the parts of a status, which exclude its clock. */
  Map<String, ByteBuffer> encode(NodeStatus status) {
    return Map.ofEntries(
        node.encode(status.withBrokers(BrokersStatus.NONE)),
        capacity.encode(status.brokers().capacity()),
        brokers.encode(status.brokers().withCapacity(NodeCapacity.UNKNOWN)));
  }

  /**
   * Returns the status in a response. An unchanged status is the same instance, and so is cheap to
   * compare.
   *
   * @throws IOException if a part is missing or malformed
   */
  NodeStatus decode(Map<String, ByteBuffer> parts) throws IOException {
    NodeStatus status = decoded;
    if (status == null
        || node.differsIn(parts)
        || capacity.differsIn(parts)
        || brokers.differsIn(parts)) {
      decoded = null; // In case only some parts can be parsed.
      status =
          node.decode(parts)
              .withBrokers(brokers.decode(parts).withCapacity(capacity.decode(parts)));
      decoded = status;
    }
    return status;
  }

  /** The latest value of a part, and its serialized form. */
  private static final class CachedPart<T extends Record> {
    private final String name;
    private final Class<T> type;
    private @Nullable T value;
    private ByteBuffer bytes = ByteBuffer.allocate(0);

    CachedPart(String name, Class<T> type) {
      this.name = name;
      this.type = type;
    }

    Map.Entry<String, ByteBuffer> encode(T next) {
      if (!next.equals(value)) {
        bytes = ByteBuffer.wrap(RpcCodec.encodeResponse(next));
        value = next;
      }
      return Map.entry(name, bytes);
    }

    boolean differsIn(Map<String, ByteBuffer> parts) {
      return !bytes.equals(parts.get(name));
    }

    T decode(Map<String, ByteBuffer> parts) throws IOException {
      ByteBuffer next = HeartbeatClient.part(parts, name);
      if (value == null || !next.equals(bytes)) {
        value = RpcCodec.decodeResponse(type, next.duplicate());
        bytes = next;
      }
      return value;
    }
  }
}
