package io.ottla.service.transaction;

import static io.ottla.state.transaction.TransactionResult.DONE;

import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.cluster.append.AccumulatorLimits;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.offset.CommitOffsets;
import io.ottla.service.consumer.offset.CommitOffsets.PlannedCommit;
import io.ottla.service.consumer.offset.CommitRequest;
import io.ottla.service.consumer.offset.CommitResult;
import io.ottla.service.coordinator.ConsumerLookup.FoundConsumer;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.coordinator.CoordinatorRuntime.DecisionContext;
import io.ottla.service.coordinator.CoordinatorRuntime.GrantedValue;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.produce.ProducerSequence;
import io.ottla.service.produce.TransactionEvents;
import io.ottla.service.produce.TransactionEvents.TopicEvent;
import io.ottla.service.queue.Lease;
import io.ottla.service.queue.QueuePartition;
import io.ottla.service.queue.ServedQueue;
import io.ottla.state.group.GroupReply;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.partition.DataCommand.OfQueue;
import io.ottla.state.partition.DataEntryCodec;
import io.ottla.state.partition.DataGroupTransactions;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.transaction.TransactionCommand.CommitTransaction;
import io.ottla.state.transaction.TransactionOutbox.TransactionPart;
import io.ottla.state.transaction.TransactionResult;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Publishes events to any topics of a cluster, and finishes what they were made from: all of it or
 * nothing. Thread-safe.
 *
 * <p>The home is the data group that can tell a repetition: that of the consumer, of the leased
 * events, or of the producer. The request is answered at its leader's node.
 */
public final class PublishAndCommit {
  private static final long MOST_OWED_BYTES = 4 << 20;

  /** The most bytes of a commit's record without metadata, and of each character of that. */
  private static final int COMMIT_BYTES = 1500;

  private static final int ESCAPE_BYTES = 6;

  private final TopicDirectory directory;
  private final ProduceEvents produce;
  private final CommitOffsets commit;
  private final TransactionCoordinators homes;

  /** Creates the use case for a caller who may publish to the topics of this directory. */
  public PublishAndCommit(
      TopicDirectory directory,
      ProduceEvents produce,
      CommitOffsets commit,
      TransactionCoordinators homes) {
    this.directory = directory;
    this.produce = produce;
    this.commit = commit;
    this.homes = homes;
  }

  /**
   * The events of a transaction.
   *
   * @param timeout how long to wait until all events can be read
   */
  public record TransactionRequest(
      Optional<String> cluster,
      List<TopicEvent> events,
      Optional<ProducerSequence> producer,
      Duration timeout) {}

  /**
   * A transaction that is on the disks of a majority.
   *
   * @param isReadable whether all its events are known to be in their partitions
   * @param isRepeated whether an earlier request with this sequence has committed it; there is no
   *     {@code commit} then
   */
  public record CommittedTransaction(
      boolean isReadable, boolean isRepeated, Optional<CommitResult> commit) {}

  private record HomeVerdict(TransactionResult verdict, Optional<CommitResult> commit) {}

  /**
   * The steps that differ between publishing only, accepting leases and committing offsets.
   *
   * @param input identifies the consumed events, for the checksum in the dedup token
   * @param coordinator selects the coordinator for the transaction's parts
   * @param decide proposes the transaction to that coordinator
   */
  private record CommitStrategy(
      String input,
      Function<List<TransactionPart>, TransactionCoordinator> coordinator,
      BiFunction<TransactionCoordinator, CommitTransaction, ServiceResult<HomeVerdict>> decide) {}

  /** Publishes at least one event. */
  public ServiceResult<CommittedTransaction> publish(TransactionRequest request) {
    return directory
        .topic(request.cluster(), request.events().getFirst().topic())
        .then(found -> publish(found.cluster(), request));
  }

  private ServiceResult<CommittedTransaction> publish(
      ServingCluster cluster, TransactionRequest request) {
    var strategy =
        new CommitStrategy(
            "", parts -> selectCoordinator(cluster, request, parts), PublishAndCommit::decide);
    return run(cluster, request, strategy);
  }

  private TransactionCoordinator selectCoordinator(
      ServingCluster cluster, TransactionRequest request, List<TransactionPart> parts) {
    if (request.producer().isPresent()) {
      return homes.of(cluster, Long.toString(request.producer().get().producerId()));
    }
    return homes.of(
        cluster,
        Stream.concat(
                parts.stream().map(part -> cluster.dataGroup(part.group())),
                cluster.dataGroups().stream())
            .filter(group -> group.localLeader().isPresent())
            .findFirst()
            .orElse(cluster.dataGroup(parts.getFirst().group())));
  }

  /**
   * Publishes and accepts, if the leases still hold all their events. They must be of one
   * partition, as those of one take are.
   */
  public ServiceResult<CommittedTransaction> accept(
      TransactionRequest request, ServedQueue queue, List<Lease> leases) {
    long place = leases.getFirst().place();
    QueuePartition partition =
        queue.partitions().stream()
            .filter(one -> Lease.placeOf(one.key()) == place)
            .findAny()
            .orElse(null);
    if (partition == null || leases.stream().anyMatch(lease -> lease.place() != place)) {
      return ServiceResult.rejected(
          ServiceError.invalid(
              "accept", "accept must have leases that one take of this queue has answered"));
    }
    List<Ack> acks = new ArrayList<>();
    for (Lease lease : leases) {
      lease
          .ranges()
          .forEach((first, end) -> acks.add(new Ack(AckType.ACCEPT, lease.id(), first, end)));
    }
    ByteBuffer accept =
        DataEntryCodec.encode(
            List.of(
                new OfQueue(
                    partition.key(), new AckAndTake(partition.rules(), 0, 0, false, acks))));
    String input =
        leases.stream()
            .map(lease -> lease.id() + "" + lease.ranges())
            .collect(Collectors.joining());
    var strategy =
        new CommitStrategy(
            input,
            _ -> homes.of(queue.cluster(), partition.group()),
            (coordinator, transaction) ->
                decideWithLeases(coordinator, transaction, partition, accept));
    return run(queue.cluster(), request, strategy);
  }

  private static ServiceResult<HomeVerdict> decideWithLeases(
      TransactionCoordinator coordinator,
      CommitTransaction transaction,
      QueuePartition partition,
      ByteBuffer accept) {
    var own =
        new TransactionPart(coordinator.group().number(), TransactionPart.ANY_GROUP_COUNT, accept);
    ServiceResult<HomeVerdict> result =
        decide(
            coordinator, transaction.merge(new CommitTransaction(Optional.empty(), List.of(own))));
    partition.wakeWorkers();
    return result;
  }

  /** Publishes and commits, unless the commit's cursor is committed already. */
  public ServiceResult<CommittedTransaction> commit(
      TransactionRequest request, CommitRequest.ByConsumer read) {
    String input =
        switch (read) {
          case CommitRequest.UpToCursor upTo -> upTo.cursor();
          case CommitRequest.Offsets given ->
              given.offsets().stream()
                  .map(one -> one.partition() + "@" + one.offset() + one.metadata().orElse(""))
                  .collect(Collectors.joining(","));
          case CommitRequest.Position _ ->
              throw new IllegalArgumentException("a position cannot tell a repetition");
        };
    return commit.plan(read).then(plan -> commit(request, plan, input));
  }

  private ServiceResult<CommittedTransaction> commit(
      TransactionRequest request, PlannedCommit plan, String input) {
    ServingCluster cluster = plan.found().cluster();
    long commitBytes =
        (long) plan.partitions() * COMMIT_BYTES + (long) input.length() * ESCAPE_BYTES;
    var strategy =
        new CommitStrategy(
            input,
            _ -> homes.of(cluster, plan.found().consumer().group()),
            (coordinator, transaction) ->
                decideWithOffsets(coordinator, transaction, plan, commitBytes));
    return run(cluster, request, strategy);
  }

  private ServiceResult<CommittedTransaction> run(
      ServingCluster cluster, TransactionRequest request, CommitStrategy strategy) {
    long startNanos = System.nanoTime();
    if (request.cluster().filter(name -> !name.equals(cluster.name())).isPresent()) {
      return ServiceResult.rejected(
          ServiceError.invalid("cluster", "the consumer belongs to cluster " + cluster.name()));
    }
    return produce
        .prepare(cluster, request.events(), request.producer())
        .map(events -> new PreparedTransaction(cluster, request, strategy, events, startNanos))
        .then(prepared -> LeaderRetry.call(cluster, () -> attempt(prepared)));
  }

  /** The inputs that stay the same when a transaction is retried after a leader change. */
  private record PreparedTransaction(
      ServingCluster cluster,
      TransactionRequest request,
      CommitStrategy strategy,
      TransactionEvents events,
      long startNanos) {
    Optional<SequenceDedupToken> dedupToken() {
      if (request.producer().isEmpty()) {
        return Optional.empty();
      }
      ProducerSequence producer = request.producer().get();
      Mark end = new Mark(0, events.mark().checksum() + strategy.input().hashCode());
      return Optional.of(
          new SequenceDedupToken(
              ProducerKey.ofHttp(producer.producerId()), producer.sequence(), Mark.START, end, 0));
    }
  }

  /** Assigns the events to data groups on every attempt, because a split may move partitions. */
  private ServiceResult<CommittedTransaction> attempt(PreparedTransaction prepared) {
    return prepared.events().parts().then(parts -> commitParts(prepared, parts));
  }

  private ServiceResult<CommittedTransaction> commitParts(
      PreparedTransaction prepared, List<TransactionPart> parts) {
    TransactionCoordinator coordinator = prepared.strategy().coordinator().apply(parts);
    CommitTransaction transaction = new CommitTransaction(prepared.dedupToken(), parts);
    return coordinator
        .state()
        .then(state -> admit(prepared.cluster(), coordinator, state, transaction))
        .then(admitted -> prepared.strategy().decide().apply(coordinator, admitted))
        .then(PublishAndCommit::committed)
        .map(result -> awaitDelivery(prepared, coordinator, parts, result));
  }

  private CommittedTransaction awaitDelivery(
      PreparedTransaction prepared,
      TransactionCoordinator coordinator,
      List<TransactionPart> parts,
      HomeVerdict result) {
    long deadlineNanos = prepared.startNanos() + prepared.request().timeout().toNanos();
    boolean isReadable =
        coordinator.keep(parts.stream().map(TransactionPart::group).toList(), deadlineNanos);
    boolean isDuplicate = result.verdict() != DONE;
    if (!isDuplicate) {
      prepared.events().countAsPublished();
      homes.counts().count("committed", "http");
      homes.counts().httpNanos().addSince(prepared.startNanos());
    }
    return new CommittedTransaction(isReadable, isDuplicate, result.commit());
  }

  private static ServiceResult<CommitTransaction> admit(
      ServingCluster cluster,
      TransactionCoordinator coordinator,
      DataGroupTransactions state,
      CommitTransaction transaction) {
    if (state.outbox().pendingBytes() > MOST_OWED_BYTES) {
      return ServiceResult.rejected(
          ServiceError.of(
                  ErrorCode.OVERLOADED, "too many events of transactions wait for their partitions")
              .retrySoon());
    }
    if (transaction
        .dedupToken()
        .filter(token -> !state.hasMemoryFor(token.producer()))
        .isPresent()) {
      return ServiceResult.rejected(
          ServiceError.of(ErrorCode.TOO_MANY_PRODUCERS, "there is no memory for one more producer")
              .retrySoon());
    }
    Optional<ServiceError> error =
        coordinator
            .group()
            .diskFullReason()
            .map(ServiceError::diskFull)
            .or(cluster::enableTransactions);
    return error.isPresent() ? ServiceResult.rejected(error.get()) : ServiceResult.ok(transaction);
  }

  private static ServiceResult<HomeVerdict> decide(
      TransactionCoordinator home, CommitTransaction promise) {
    return promise.sizeBytes() > AccumulatorLimits.MAX_APPEND_BYTES
        ? tooLarge()
        : home.decide(promise).map(ruled -> new HomeVerdict(ruled.result(), Optional.empty()));
  }

  private static ServiceResult<HomeVerdict> decideWithOffsets(
      TransactionCoordinator coordinator,
      CommitTransaction transaction,
      PlannedCommit plan,
      long commitBytes) {
    if (transaction.sizeBytes() + commitBytes > AccumulatorLimits.MAX_APPEND_BYTES
        || commitBytes > CoordinatorRuntime.MOST_RECORD_BYTES) {
      return tooLarge();
    }
    ServiceResult<GrantedValue<HomeVerdict>> result =
        coordinator
            .state()
            .then(state -> proposeWithOffsets(coordinator, state, transaction, plan));
    if (result instanceof ServiceResult.Rejected<?>(ServiceError error)
        && error.code() == ErrorCode.COORDINATOR_CHANGED) {
      return ServiceResult.rejected(error.possiblyAppended());
    }
    return result.map(granted -> recheckDuplicate(coordinator, transaction, granted.value()));
  }

  private static ServiceResult<GrantedValue<HomeVerdict>> proposeWithOffsets(
      TransactionCoordinator coordinator,
      DataGroupTransactions state,
      CommitTransaction transaction,
      PlannedCommit plan) {
    if (commitsByItself(coordinator, plan.found())) {
      return ServiceResult.rejected(
          ServiceError.invalid(
              "consumer_id",
              "this consumer commits by itself, and so before its transaction: create"
                  + " it with auto_commit=false"));
    }
    return plan.runner()
        .decideWith(
            transaction,
            context ->
                decision(
                    state.checkCommit(transaction.dedupToken(), context.nowMs()), plan, context));
  }

  /** Detects an earlier attempt with the same sequence that was in flight during the decision. */
  private static HomeVerdict recheckDuplicate(
      TransactionCoordinator coordinator, CommitTransaction transaction, HomeVerdict result) {
    if (result.verdict() != TransactionResult.ALREADY_COMMITTED) {
      return result;
    }
    Optional<TransactionResult> current =
        coordinator
            .group()
            .localLeader()
            .map(leader -> leader.transactions().checkCommit(transaction.dedupToken(), 0));
    return current.equals(Optional.of(TransactionResult.DUPLICATE))
        ? new HomeVerdict(TransactionResult.DUPLICATE, Optional.empty())
        : result;
  }

  private static boolean commitsByItself(TransactionCoordinator home, FoundConsumer found) {
    return home.group()
        .localLeader()
        .flatMap(led -> led.groups().group(found.consumer().group()))
        .flatMap(group -> group.member(found.memberId()))
        .filter(member -> member.subscription().autoCommit())
        .isPresent();
  }

  /**
   * A cursor that raises no commit is granted too, so that its answer waits for the round that has
   * committed it.
   */
  private static Decision<HomeVerdict> decision(
      TransactionResult ofClaim, PlannedCommit plan, DecisionContext context) {
    if (ofClaim != DONE) {
      return new Decision<>(
          List.of(), 0, new Decision.Granted<>(new HomeVerdict(ofClaim, Optional.empty())));
    }
    Decision<GroupReply.Committed> made = plan.decision().apply(context);
    return switch (made.outcome()) {
      case Decision.Denied<GroupReply.Committed>(var refusal) -> Decision.denied(refusal);
      case Decision.Granted<GroupReply.Committed>(var reply) ->
          new Decision<>(
              made.records(),
              made.sequence(),
              new Decision.Granted<>(
                  new HomeVerdict(
                      made.records().isEmpty() ? TransactionResult.ALREADY_COMMITTED : DONE,
                      Optional.of(plan.result(reply)))));
    };
  }

  private static ServiceResult<HomeVerdict> committed(HomeVerdict ruled) {
    return switch (ruled.verdict()) {
      case DONE, DUPLICATE -> ServiceResult.ok(ruled);
      case BUSY ->
          ServiceResult.rejected(
              ServiceError.of(
                      ErrorCode.NO_LEADER,
                      "the transaction cannot be decided now: a backup begins, or the queue's"
                          + " partition moves")
                  .retrySoon());
      case ALREADY_COMMITTED ->
          ServiceResult.rejected(
              ErrorCode.ALREADY_COMMITTED,
              "what was read is finished already, perhaps by an earlier attempt of this request: go"
                  + " on");
      case LEASE_LOST ->
          ServiceResult.rejected(
              ErrorCode.LEASE_LOST, "the lease no longer holds all its events: take the next ones");
      case SEQUENCE_REUSED ->
          ServiceResult.rejected(
              ErrorCode.SEQUENCE_REUSED,
              "this producer has sent another transaction under this sequence");
      case SEQUENCE_TOO_OLD ->
          ServiceResult.rejected(
              ServiceError.of(
                      ErrorCode.SEQUENCE_TOO_OLD, "what became of this sequence is forgotten")
                  .possiblyAppended());
      case NEEDS_PRODUCER_ID, FENCED, UNKNOWN_ID, NOT_OPEN ->
          throw new IllegalStateException("not the verdict on a promise: " + ruled);
    };
  }

  private static <T> ServiceResult<T> tooLarge() {
    return ServiceResult.rejected(
        ErrorCode.BATCH_TOO_LARGE,
        "a transaction must fit into 3.5 MiB, with its compressed events and its commits");
  }
}
