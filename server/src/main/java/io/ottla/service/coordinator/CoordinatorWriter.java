package io.ottla.service.coordinator;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.serving.append.Event;
import io.ottla.cluster.serving.append.PartitionAppend;
import io.ottla.platform.time.GuardedClock;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.security.authorization.Owner;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.DataCommand.OfTransaction;
import io.ottla.state.datagroup.DataEntryCodec;
import io.ottla.state.metadata.Names;
import io.ottla.state.metadata.Topic;
import io.ottla.state.transaction.TransactionCommand.CommitTransaction;
import io.ottla.state.transaction.TransactionOutbox.TransactionPart;
import io.ottla.state.transaction.TransactionResult;
import io.ottla.storage.record.Compression;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Writes a coordinator's records to its partition of {@code __consumer_offsets}. Thread-safe. */
final class CoordinatorWriter {
  private static final Duration SEND_TIMEOUT = Duration.ofSeconds(10);

  private final ServingCluster cluster;
  private final DataGroup dataGroup;
  private final GuardedClock clock;

  CoordinatorWriter(ServingCluster cluster, DataGroup dataGroup, GuardedClock clock) {
    this.cluster = cluster;
    this.dataGroup = dataGroup;
    this.clock = clock;
  }

  /** Appends the batch if the leader is still in this term, and blocks until there is a result. */
  CommandResult append(long term, CoordinatorBatch batch) {
    Optional<Topic> offsetsTopic = cluster.view().topic(Names.CONSUMER_OFFSETS);
    if (offsetsTopic.isEmpty()) {
      return new CommandResult.NotAppended(
          CommandResult.Reason.NO_SUCH_PARTITION, "the cluster is not ready");
    }
    List<Event> events = batch.events();
    if (!batch.transaction().equals(CommitTransaction.EMPTY)) {
      return appendWithTransaction(term, batch);
    }
    PartitionAppend append =
        new PartitionAppend(
            offsetsTopic.get().id(),
            dataGroup.number() - 1,
            Compression.NONE,
            events,
            clock.wallMs(),
            new PartitionAppend.Condition.Term(term),
            System.nanoTime() + SEND_TIMEOUT.toNanos());
    return dataGroup.accumulator().append(append).await();
  }

  /**
   * Appends the batch's records as an additional part of its transaction, so that both are applied
   * atomically.
   */
  private CommandResult appendWithTransaction(long term, CoordinatorBatch batch) {
    // A part for the coordinator's own group never enters the outbox, so no owner is charged.
    var offsetsPart =
        new TransactionPart(
            Owner.ANONYMOUS,
            dataGroup.number(),
            TransactionPart.ANY_GROUP_COUNT,
            encodeAppend(batch.events()));
    CommitTransaction transaction =
        batch.transaction().merge(new CommitTransaction(Optional.empty(), List.of(offsetsPart)));
    return switch (dataGroup
        .accumulator()
        .submitInTerm(term, List.of(OfTransaction.of(transaction)))) {
      case ProposalOutcome.Applied applied
          when applied
              .result()
              .equals(List.of(new CommandResult.TransactionOutcome(TransactionResult.DONE))) ->
          CommandResult.DONE;
      case ProposalOutcome.Unknown(String reason) -> new CommandResult.Unknown(reason);
      case ProposalOutcome rejected ->
          new CommandResult.NotAppended(CommandResult.Reason.DOES_NOT_APPLY, rejected.toString());
    };
  }

  /** Returns the payload of a Raft entry that appends the records. */
  ByteBuffer encodeAppend(List<Event> records) {
    UUID offsetsTopicId = cluster.view().topic(Names.CONSUMER_OFFSETS).orElseThrow().id();
    ByteBuffer batch =
        dataGroup
            .accumulator()
            .buildBatch(new PartitionAppend.Events(Compression.NONE, records, clock.wallMs()));
    return DataEntryCodec.encode(
        List.of(
            new DataCommand.Append(
                offsetsTopicId, dataGroup.number() - 1, batch, Optional.empty())));
  }
}
