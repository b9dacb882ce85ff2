package io.ottla.cluster.membership;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.membership.PartitionExtents.ReplicaExtent;
import io.ottla.replication.rpc.RpcRequest;
import io.ottla.state.partition.SegmentSource;
import io.ottla.state.partition.SegmentSource.Layout;
import io.ottla.storage.segment.BatchPosition;
import io.ottla.storage.segment.SegmentDigest;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The brokers of the other nodes, and what those may ask of the brokers here. Thread-safe. */
public final class RemoteBrokers {
  private static final Logger LOG = LoggerFactory.getLogger(RemoteBrokers.class);

  /**
   * The time for a batch or a layout. A reader may wait for it, and another node may be quicker.
   */
  private static final Duration READ_LIMIT = Duration.ofSeconds(5);

  /** The time for a digest, for which a node reads a whole segment. */
  private static final Duration DIGEST_LIMIT = Duration.ofMinutes(1);

  private final NodeRpc calls;

  RemoteBrokers(NodeRpc calls) {
    this.calls = calls;
  }

  /** The response is an error message, which is empty on success. */
  @JsonTypeName("control_broker")
  private record ControlRequest(UUID clusterId, int broker, BrokerControl.BrokerAction action)
      implements RpcRequest<String> {}

  @JsonTypeName("replica_extents")
  private record ExtentsRequest(UUID clusterId, Optional<UUID> topicId)
      implements RpcRequest<List<ReplicaExtent>> {}

  private record RemotePartition(UUID clusterId, int group, UUID topicId, int number) {}

  @JsonTypeName("segment_batch")
  private record BatchRequest(RemotePartition partition, BatchPosition position)
      implements RpcRequest<Optional<ByteBuffer>> {
    @Override
    public boolean returnsBatches() {
      return true;
    }
  }

  @JsonTypeName("segment_layout")
  private record LayoutRequest(RemotePartition partition) implements RpcRequest<Optional<Layout>> {}

  @JsonTypeName("segment_digest")
  private record DigestRequest(RemotePartition partition, SegmentSummary upTo)
      implements RpcRequest<Optional<SegmentDigest>> {}

  /** Finds the replicas of the brokers here. Thread-safe. */
  @FunctionalInterface
  public interface OwnReplicas {
    /** Returns the replica of a data group; empty if its broker does not run. */
    Optional<SegmentSource> find(UUID clusterId, int group);
  }

  /** Lets other nodes control the brokers here, see what they hold, and read their segments. */
  public void serve(BrokerControl control, PartitionExtents extents, OwnReplicas replicas) {
    calls.register(
        ControlRequest.class,
        request -> control.control(request.clusterId(), request.broker(), request.action()));
    calls.register(
        ExtentsRequest.class, request -> extents.held(request.clusterId(), request.topicId()));
    calls.register(
        BatchRequest.class,
        request -> {
          RemotePartition partition = request.partition();
          return own(replicas, partition)
              .batchAt(partition.topicId(), partition.number(), request.position());
        });
    calls.register(
        LayoutRequest.class,
        request -> {
          RemotePartition partition = request.partition();
          return own(replicas, partition).layout(partition.topicId(), partition.number());
        });
    calls.register(
        DigestRequest.class,
        request -> {
          RemotePartition partition = request.partition();
          return own(replicas, partition)
              .digest(partition.topicId(), partition.number(), request.upTo());
        });
  }

  private static SegmentSource own(OwnReplicas replicas, RemotePartition partition)
      throws IOException {
    return replicas
        .find(partition.clusterId(), partition.group())
        .orElseThrow(() -> new IOException("the replica does not run"));
  }

  /**
   * Stops or starts the broker of a cluster on another node.
   *
   * @return why it could not be done; empty if it is done
   */
  public String control(int node, UUID clusterId, int broker, BrokerControl.BrokerAction action) {
    try {
      return calls.ask(node, new ControlRequest(clusterId, broker, action));

    } catch (IOException e) {
      return "node " + node + " does not answer: " + e.getMessage();
    }
  }

  /** Returns the replica of a data group on another node. Nothing is asked before it is used. */
  public SegmentSource replica(int node, UUID clusterId, int group) {
    return new SegmentSource() {
      @Override
      public Optional<ByteBuffer> batchAt(UUID topicId, int partition, BatchPosition place)
          throws IOException {
        var request =
            new BatchRequest(new RemotePartition(clusterId, group, topicId, partition), place);
        return calls.read(node, request, READ_LIMIT);
      }

      @Override
      public Optional<Layout> layout(UUID topicId, int partition) throws IOException {
        var request = new LayoutRequest(new RemotePartition(clusterId, group, topicId, partition));
        return calls.read(node, request, READ_LIMIT);
      }

      @Override
      public Optional<SegmentDigest> digest(UUID topicId, int partition, SegmentSummary upTo)
          throws IOException {
        var request =
            new DigestRequest(new RemotePartition(clusterId, group, topicId, partition), upTo);
        return calls.read(node, request, DIGEST_LIMIT);
      }
    };
  }

  /** Returns what the broker of another node holds; nothing if the node does not answer. */
  public List<ReplicaExtent> extents(int node, UUID clusterId, Optional<UUID> topicId) {
    try {
      return calls.ask(node, new ExtentsRequest(clusterId, topicId));

    } catch (IOException e) {
      LOG.debug("a node does not say what it holds: node={}", node, e);
      return List.of();
    }
  }
}
