package io.ottla.cluster.forwarding;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.forwarding.PartitionChangeTracker.PartitionChanges;
import io.ottla.cluster.forwarding.PartitionChangeTracker.PartitionChangesRequest;
import io.ottla.cluster.forwarding.PartitionReadRequest.ReadResponse;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.DataCommand;
import io.ottla.state.partition.DataEntryCodec;
import io.ottla.state.partition.LeaderReplica;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.record.CorruptBatchException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/** Handles requests that other nodes forward to the local leader of a data group. Thread-safe. */
final class DataGroupService extends LeaderService {

  private static final int MAX_READ_BYTES = 1 << 20;

  private final ServingCluster cluster;
  private final PartitionChangeTracker changeTracker;

  DataGroupService(
      ForwardingReplicationGroup group,
      ServingCluster cluster,
      PartitionChangeTracker changeTracker) {
    super(group);
    this.cluster = cluster;
    this.changeTracker = changeTracker;
    dispatcher.register(PartitionReadRequest.class, this::read);
    dispatcher.register(PartitionChangesRequest.class, this::changes);
    dispatcher.registerSubtypes(LeaderQuery.class, this::query);
  }

  /**
   * Enforces the leader's memory limits, which the forwarding node cannot check. Appends that
   * exceed them are rejected individually, and the other commands are submitted.
   */
  @Override
  ProposalOutcome handleProposal(long term, ByteBuffer payload) throws IOException {
    DataGroup dataGroup = cluster.dataGroup(group.number());
    List<DataCommand> admitted = new ArrayList<>();
    List<Optional<CommandResult>> rejections = new ArrayList<>();
    for (DataCommand command : DataEntryCodec.decode(payload)) {
      rejections.add(
          command instanceof DataCommand.Append append
              ? dataGroup.localLeader().flatMap(leader -> checkMemory(leader, append))
              : Optional.empty());
      if (rejections.getLast().isEmpty()) {
        admitted.add(command);
      }
    }
    ProposalOutcome outcome = dataGroup.accumulator().submitInTerm(term, admitted);
    if (outcome instanceof ProposalOutcome.Applied(long index, List<?> results)) {
      Iterator<?> appliedResults = results.iterator();
      return new ProposalOutcome.Applied(
          index,
          rejections.stream()
              .map(rejection -> rejection.orElseGet(() -> (CommandResult) appliedResults.next()))
              .toList());
    }
    return outcome;
  }

  private Optional<CommandResult> checkMemory(LeaderReplica leader, DataCommand.Append append) {
    int delayCount = append.delays().size();
    if (delayCount > 0
        && !(cluster.hasMemoryForDelays(delayCount)
            && leader
                .queues()
                .hasCapacityForDelays(append.topicId(), append.partition(), delayCount))) {
      return Optional.of(
          new CommandResult.NotAppended(
              CommandResult.Reason.TOO_MANY_DELAYED,
              "the memory limit for delayed events is reached"));
    }
    return Optional.empty();
  }

  private LeaderReplica localLeader() throws IOException {
    return cluster
        .dataGroup(group.number())
        .localLeader()
        .orElseThrow(() -> new IOException("the broker is not running"));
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
