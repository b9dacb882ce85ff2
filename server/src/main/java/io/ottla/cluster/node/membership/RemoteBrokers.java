package io.ottla.cluster.node.membership;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.node.membership.ReplicaLogInfoSource.ReplicaLogInfo;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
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

/**
 * RPC client for the brokers on other nodes, and the matching handlers for local brokers.
 * Thread-safe.
 */
public final class RemoteBrokers {
  private static final Logger LOG = LoggerFactory.getLogger(RemoteBrokers.class);

  /**
   * Timeout for fetching a batch or a layout. It is short because a consumer may be waiting, and
   * another replica may respond sooner.
   */
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(5);

  /** Timeout for fetching a digest, which requires the remote node to read an entire segment. */
  private static final Duration DIGEST_TIMEOUT = Duration.ofMinutes(1);

  private final NodeRpc rpc;

  RemoteBrokers(NodeRpc rpc) {
    this.rpc = rpc;
  }

  @JsonTypeName("control_broker")
  private record ControlRequest(UUID clusterId, int broker, BrokerControl.BrokerAction action)
      implements RpcRequest<ControlResponse> {}

  /** The failure is the detail of the {@link BrokerControl}'s rejection. */
  private record ControlResponse(Optional<String> failure) {}

  @JsonTypeName("replica_extents")
  private record LogInfoRequest(UUID clusterId, Optional<UUID> topicId)
      implements RpcRequest<List<ReplicaLogInfo>> {}

  private record RemotePartition(UUID clusterId, int group, UUID topicId, int number) {}

  @JsonTypeName("segment_batch")
  private record BatchRequest(RemotePartition partition, BatchPosition position)
      implements RpcRequest<Optional<ByteBuffer>> {}

  @JsonTypeName("segment_layout")
  private record LayoutRequest(RemotePartition partition) implements RpcRequest<Optional<Layout>> {}

  @JsonTypeName("segment_digest")
  private record DigestRequest(RemotePartition partition, SegmentSummary upTo)
      implements RpcRequest<Optional<SegmentDigest>> {}

  @JsonTypeName("state_digest")
  private record StateDigestRequest(UUID clusterId, int group, long checkId)
      implements RpcRequest<Optional<String>> {}

  /** Looks up the replicas of local brokers. Thread-safe. */
  @FunctionalInterface
  public interface LocalReplicas {
    /** Returns the local replica of a data group, or empty if its broker is not running. */
    Optional<SegmentSource> find(UUID clusterId, int group);
  }

  /**
   * Registers the handlers through which peers control local brokers, list their partition offset
   * ranges and sizes and read their segments.
   */
  public void registerHandlers(
      BrokerControl control, ReplicaLogInfoSource logInfos, LocalReplicas replicas) {
    rpc.register(
        ControlRequest.class,
        request -> {
          try {
            control.startOrStop(request.clusterId(), request.broker(), request.action());
            return new ControlResponse(Optional.empty());
          } catch (ServiceException e) {
            return new ControlResponse(Optional.of(e.error().detail()));
          }
        });
    rpc.register(
        LogInfoRequest.class,
        request -> logInfos.localLogInfos(request.clusterId(), request.topicId()));
    rpc.register(
        BatchRequest.class,
        request -> {
          RemotePartition partition = request.partition();
          return localReplica(replicas, partition)
              .batchAt(partition.topicId(), partition.number(), request.position());
        });
    rpc.register(
        LayoutRequest.class,
        request -> {
          RemotePartition partition = request.partition();
          return localReplica(replicas, partition).layout(partition.topicId(), partition.number());
        });
    rpc.register(
        StateDigestRequest.class,
        request ->
            localReplica(replicas, request.clusterId(), request.group())
                .stateDigest(request.checkId()));
    rpc.register(
        DigestRequest.class,
        request -> {
          RemotePartition partition = request.partition();
          return localReplica(replicas, partition)
              .digest(partition.topicId(), partition.number(), request.upTo());
        });
  }

  private static SegmentSource localReplica(LocalReplicas replicas, RemotePartition partition)
      throws IOException {
    return localReplica(replicas, partition.clusterId(), partition.group());
  }

  private static SegmentSource localReplica(LocalReplicas replicas, UUID clusterId, int group)
      throws IOException {
    return replicas
        .find(clusterId, group)
        .orElseThrow(() -> new IOException("the replica is not running"));
  }

  /** Stops or starts a broker on another node. Fails with {@code BROKER_FAILED}. */
  public void startOrStop(int node, UUID clusterId, int broker, BrokerControl.BrokerAction action) {
    try {
      Optional<String> failure =
          rpc.call(node, new ControlRequest(clusterId, broker, action)).failure();
      if (failure.isPresent()) {
        throw new ServiceException(ErrorCode.BROKER_FAILED, failure.get());
      }
    } catch (IOException e) {
      throw new ServiceException(
          ErrorCode.BROKER_FAILED, "node " + node + " did not respond: " + e.getMessage());
    }
  }

  /**
   * Returns a proxy for a data group's replica on another node. No request is sent until it is
   * used.
   */
  public SegmentSource replica(int node, UUID clusterId, int group) {
    return new SegmentSource() {
      @Override
      public Optional<ByteBuffer> batchAt(UUID topicId, int partition, BatchPosition position)
          throws IOException {
        var request =
            new BatchRequest(new RemotePartition(clusterId, group, topicId, partition), position);
        return rpc.callReadOnly(node, request, READ_TIMEOUT);
      }

      @Override
      public Optional<String> stateDigest(long checkId) throws IOException {
        return rpc.callReadOnly(
            node, new StateDigestRequest(clusterId, group, checkId), READ_TIMEOUT);
      }

      @Override
      public Optional<Layout> layout(UUID topicId, int partition) throws IOException {
        var request = new LayoutRequest(new RemotePartition(clusterId, group, topicId, partition));
        return rpc.callReadOnly(node, request, READ_TIMEOUT);
      }

      @Override
      public Optional<SegmentDigest> digest(UUID topicId, int partition, SegmentSummary upTo)
          throws IOException {
        var request =
            new DigestRequest(new RemotePartition(clusterId, group, topicId, partition), upTo);
        return rpc.callReadOnly(node, request, DIGEST_TIMEOUT);
      }
    };
  }

  /**
   * Fetches the offset ranges and sizes of another node's partition replicas. Returns an empty list
   * if the request fails.
   */
  public List<ReplicaLogInfo> logInfos(int node, UUID clusterId, Optional<UUID> topicId) {
    try {
      return rpc.call(node, new LogInfoRequest(clusterId, topicId));

    } catch (IOException e) {
      LOG.debug("failed to fetch replica log info: node={}", node, e);
      return List.of();
    }
  }
}
