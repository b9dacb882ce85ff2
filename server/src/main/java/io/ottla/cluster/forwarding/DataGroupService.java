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
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.storage.record.CorruptBatchException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/** Answers other nodes for a data group that is led here. Thread-safe. */
final class DataGroupService extends LeaderService {

  private static final int MOST_READ_BYTES = 1 << 20;

  private final ServingCluster cluster;
  private final PartitionChangeTracker ledger;

  DataGroupService(
      ForwardingReplicationGroup group, ServingCluster cluster, PartitionChangeTracker ledger) {
    super(group);
    this.cluster = cluster;
    this.ledger = ledger;
    dispatcher.register(PartitionReadRequest.class, this::read);
    dispatcher.register(PartitionChangesRequest.class, this::changes);
    dispatcher.registerSubtypes(LeaderQuery.class, this::query);
  }

  /**
   * The other node could not check what depends on the memory here. Such appends are refused one by
   * one.
   */
  @Override
  ProposalOutcome takeRound(long term, ByteBuffer payload) throws IOException {
    DataGroup dataGroup = cluster.dataGroup(group.number());
    List<DataCommand> admitted = new ArrayList<>();
    List<Optional<CommandResult>> refusals = new ArrayList<>();
    for (DataCommand command : DataEntryCodec.decode(payload)) {
      refusals.add(
          command instanceof DataCommand.Append append
              ? dataGroup.ledHere().flatMap(led -> refusal(led, append))
              : Optional.empty());
      if (refusals.getLast().isEmpty()) {
        admitted.add(command);
      }
    }
    ProposalOutcome outcome = dataGroup.accumulator().submitInTerm(term, admitted);
    if (outcome instanceof ProposalOutcome.Applied(long index, List<?> results)) {
      Iterator<?> applied = results.iterator();
      return new ProposalOutcome.Applied(
          index,
          refusals.stream()
              .map(refusal -> refusal.orElseGet(() -> (CommandResult) applied.next()))
              .toList());
    }
    return outcome;
  }

  private Optional<CommandResult> refusal(LeaderReplica led, DataCommand.Append append) {
    int runs = append.delays().size();
    if (runs > 0
        && !(cluster.hasMemoryForDelays(runs)
            && led.queues().hasCapacityForDelays(append.topicId(), append.partition(), runs))) {
      return Optional.of(
          new CommandResult.NotAppended(
              CommandResult.Reason.TOO_MANY_DELAYED, "too many events are delayed"));
    }
    return append.dedupToken().orElse(null) instanceof SequenceDedupToken claim
            && !led.hasCapacityFor(append.topicId(), append.partition(), claim.producer())
        ? Optional.of(
            new CommandResult.NotAppended(
                CommandResult.Reason.TOO_MANY_PRODUCERS,
                "there is no memory for one more producer"))
        : Optional.empty();
  }

  private LeaderReplica localLeader() throws IOException {
    return cluster
        .dataGroup(group.number())
        .ledHere()
        .orElseThrow(() -> new IOException("the broker does not run"));
  }

  private Object query(LeaderQuery<?> query) throws IOException {
    LeaderReplica leader = localLeader();
    if (query.needsProof()) {
      requireProof();
    }
    return query.of(leader);
  }

  private PartitionChanges changes(PartitionChangesRequest request)
      throws IOException, InterruptedException {
    LeaderReplica leader = localLeader();
    if (!request.waits()) {
      requireProof();
    }
    return ledger.changes(leader, request);
  }

  private ReadResponse read(PartitionReadRequest request) throws IOException {
    PartitionReader reader = localLeader().reader();
    int maxBytes = Math.min(request.maxBytes(), MOST_READ_BYTES);
    try {
      PartitionRead read =
          reader.read(request.id().topicId(), request.id().partition(), request.offset(), maxBytes);
      return new ReadResponse(Optional.of(read), "");
    } catch (CorruptBatchException e) {
      return new ReadResponse(Optional.empty(), String.valueOf(e.getMessage()));
    }
  }
}
