package io.ottla.cluster.node.forwarding;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.node.forwarding.PartitionChangeTracker.PartitionChanges;
import io.ottla.cluster.node.forwarding.PartitionChangeTracker.PartitionChangesRequest;
import io.ottla.cluster.node.forwarding.PartitionReadRequest.ReadResponse;
import io.ottla.cluster.serving.dispatch.BorrowedWorkers;
import io.ottla.cluster.serving.dispatch.LendRequest;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.rpc.RpcDispatcher;
import io.ottla.state.datagroup.DataEntryCodec;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.record.CorruptBatchException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Handles requests that other nodes forward to the local leader of a data group. Thread-safe. */
final class DataGroupService extends LeaderService {

  private static final int MAX_READ_BYTES = 1 << 20;

  private final ServingCluster cluster;
  private final PartitionChangeTracker changeTracker;
  private final BorrowedWorkers borrowedWorkers;

  DataGroupService(
      ForwardingReplicationGroup group,
      ServingCluster cluster,
      PartitionChangeTracker changeTracker) {
    super(group);
    this.cluster = cluster;
    this.changeTracker = changeTracker;
    this.borrowedWorkers = new BorrowedWorkers(cluster.dataGroup(group.number()).dispatcher());
    dispatcher.register(PartitionReadRequest.class, this::read);
    dispatcher.register(PartitionChangesRequest.class, this::changes);
    dispatcher.registerSubtypes(LeaderQuery.class, this::query);
  }

  @Override
  ProposalOutcome handleProposal(long term, ByteBuffer payload) throws IOException {
    DataGroup dataGroup = cluster.dataGroup(group.number());
    return dataGroup.accumulator().submitInTerm(term, DataEntryCodec.decode(payload));
  }

  @Override
  byte[] handleLend(long term, ByteBuffer body, CompletableFuture<?> disconnected)
      throws IOException {
    var ofCall = new RpcDispatcher();
    ofCall.register(
        LendRequest.class,
        request -> borrowedWorkers.handle(request, () -> isLeaderInTerm(term), disconnected));
    return ofCall.dispatch(body);
  }

  private LeaderReplica localLeader() throws IOException {
    return cluster
        .dataGroup(group.number())
        .localLeader()
        .orElseThrow(() -> LeaderRpc.notLeader("the broker is not running"));
  }

  private Object query(LeaderQuery<?> query) throws IOException {
    LeaderReplica leader = localLeader();
    if (query.needsReadBarrier()) {
      requireConfirmedLeadership();
    }
    return query.execute(leader);
  }

  private PartitionChanges changes(PartitionChangesRequest request)
      throws IOException, InterruptedException {
    LeaderReplica leader = localLeader();
    if (!request.longPoll()) {
      requireConfirmedLeadership();
    }
    return changeTracker.changes(leader, request);
  }

  private ReadResponse read(PartitionReadRequest request) throws IOException {
    PartitionReader reader = localLeader().reader();
    int maxBytes = Math.min(request.maxBytes(), MAX_READ_BYTES);
    try {
      PartitionRead read =
          reader.read(request.id().topicId(), request.id().partition(), request.offset(), maxBytes);
      return new ReadResponse(Optional.of(read), "");
    } catch (CorruptBatchException e) {
      return new ReadResponse(Optional.empty(), String.valueOf(e.getMessage()));
    }
  }
}
