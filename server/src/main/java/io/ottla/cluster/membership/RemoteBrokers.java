package io.ottla.cluster.membership;

import io.ottla.cluster.membership.PartitionExtents.ReplicaExtent;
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

  private record ControlRequest(UUID clusterId, int broker, BrokerControl.BrokerAction action) {}

  private record ControlReply(String refusal) {}

  private record ExtentsRequest(UUID clusterId, Optional<UUID> topicId) {}

  private record ExtentsReply(List<ReplicaExtent> held) {}

  private record RemotePartition(UUID clusterId, int group, UUID topicId, int number) {}

  private record BatchRequest(RemotePartition partition, BatchPosition place) {}

  private record BatchReply(Optional<ByteBuffer> batch) {}

  private record LayoutReply(Optional<Layout> layout) {}

  private record DigestRequest(RemotePartition partition, SegmentSummary upTo) {}

  private record DigestReply(Optional<SegmentDigest> digest) {}

  /** Finds the replicas of the brokers here. Thread-safe. */
  @FunctionalInterface
  public interface OwnReplicas {
    /** Returns the replica of a data group; empty if its broker does not run. */
    Optional<SegmentSource> find(UUID clusterId, int group);
  }

  /** Lets other nodes control the brokers here, see what they hold, and read their segments. */
  public void serve(BrokerControl control, PartitionExtents extents, OwnReplicas replicas) {
    serveSegments(replicas);
    calls.answer(
        NodeRpc.NodeCall.CONTROL,
        request -> {
          ControlRequest wanted = NodeJson.read(request, ControlRequest.class);
          return new ControlReply(
              control.control(wanted.clusterId(), wanted.broker(), wanted.action()));
        });
    calls.answer(
        NodeRpc.NodeCall.EXTENTS,
        request -> {
          ExtentsRequest wanted = NodeJson.read(request, ExtentsRequest.class);
          return new ExtentsReply(extents.held(wanted.clusterId(), wanted.topicId()));
        });
  }

  private void serveSegments(OwnReplicas replicas) {
    calls.answer(
        NodeRpc.NodeCall.BATCH,
        request -> {
          BatchRequest wanted = NodeJson.read(request, BatchRequest.class);
          RemotePartition of = wanted.partition();
          return new BatchReply(
              own(replicas, of).batchAt(of.topicId(), of.number(), wanted.place()));
        });
    calls.answer(
        NodeRpc.NodeCall.LAYOUT,
        request -> {
          RemotePartition of = NodeJson.read(request, RemotePartition.class);
          return new LayoutReply(own(replicas, of).layout(of.topicId(), of.number()));
        });
    calls.answer(
        NodeRpc.NodeCall.DIGEST,
        request -> {
          DigestRequest wanted = NodeJson.read(request, DigestRequest.class);
          RemotePartition of = wanted.partition();
          return new DigestReply(
              own(replicas, of).digest(of.topicId(), of.number(), wanted.upTo()));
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
      return calls
          .ask(
              node,
              NodeRpc.NodeCall.CONTROL,
              new ControlRequest(clusterId, broker, action),
              ControlReply.class)
          .refusal();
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
        return calls
            .read(node, NodeRpc.NodeCall.BATCH, request, BatchReply.class, READ_LIMIT)
            .batch();
      }

      @Override
      public Optional<Layout> layout(UUID topicId, int partition) throws IOException {
        var request = new RemotePartition(clusterId, group, topicId, partition);
        return calls
            .read(node, NodeRpc.NodeCall.LAYOUT, request, LayoutReply.class, READ_LIMIT)
            .layout();
      }

      @Override
      public Optional<SegmentDigest> digest(UUID topicId, int partition, SegmentSummary upTo)
          throws IOException {
        var request =
            new DigestRequest(new RemotePartition(clusterId, group, topicId, partition), upTo);
        return calls
            .read(node, NodeRpc.NodeCall.DIGEST, request, DigestReply.class, DIGEST_LIMIT)
            .digest();
      }
    };
  }

  /** Returns what the broker of another node holds; nothing if the node does not answer. */
  public List<ReplicaExtent> extents(int node, UUID clusterId, Optional<UUID> topicId) {
    try {
      return calls
          .ask(
              node,
              NodeRpc.NodeCall.EXTENTS,
              new ExtentsRequest(clusterId, topicId),
              ExtentsReply.class)
          .held();
    } catch (IOException e) {
      LOG.debug("a node does not say what it holds: node={}", node, e);
      return List.of();
    }
  }
}
