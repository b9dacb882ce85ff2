package io.ottla.service.transaction;

import static io.ottla.state.transaction.TransactionResult.DONE;
import static io.ottla.state.transaction.TransactionResult.DUPLICATE;
import static io.ottla.state.transaction.TransactionResult.STALE_CURSOR;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.cluster.append.AccumulatorLimits;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Owner;
import io.ottla.service.consumer.offset.CommitOffsets;
import io.ottla.service.consumer.offset.CommitOffsets.PlannedCommit;
import io.ottla.service.consumer.offset.CommitRequest;
import io.ottla.service.consumer.offset.CommitResult;
import io.ottla.service.coordinator.ConsumerLookup.ConsumerRef;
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
import io.ottla.state.limit.LimitExceeded;
import io.ottla.state.partition.DataCommand.OfQueue;
import io.ottla.state.partition.DataEntryCodec;
import io.ottla.state.partition.DataGroupTransactions;
import io.ottla.state.producer.IdDedupToken;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.transaction.CommitReceipt;
import io.ottla.state.transaction.TransactionCommand.CommitTransaction;
import io.ottla.state.transaction.TransactionOutbox;
import io.ottla.state.transaction.TransactionOutbox.TransactionPart;
import io.ottla.state.transaction.TransactionResult;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Implements HTTP transactions: atomically publishes events to any topics of a cluster and,
 * optionally, commits the input offsets or acknowledges the input queue events. Thread-safe.
 *
 * <p>The coordinator is the data group that can detect a duplicate request: the group that stores
 * the consumer, the leased events, the producer or the idempotency key. The request is handled on
 * the node of that group's leader.
 */
public final class PublishAndCommit {

  /** An upper bound on the size of an offset commit record, excluding its metadata. */
  private static final int MAX_OFFSET_RECORD_BYTES = 1500;

  /** An upper bound on the size of one metadata character after JSON escaping. */
  private static final int MAX_BYTES_PER_CHAR = 6;

  private static final ServiceError ALREADY_COMMITTED =
      ServiceError.of(
          ErrorCode.ALREADY_COMMITTED,
          "an earlier request committed this transaction: continue with the next events");

  private final TopicResolver resolver;
  private final ProduceEvents produce;
  private final CommitOffsets commit;
  private final TransactionCoordinators coordinators;

  /** The reservation to which encoded values are added. */
  private final MemoryReservation memory;

  /**
   * Creates the service for a principal that is authorized to publish to the topics in {@code
   * resolver}.
   */
  public PublishAndCommit(
      TopicResolver resolver,
      ProduceEvents produce,
      CommitOffsets commit,
      TransactionCoordinators coordinators,
      MemoryReservation memory) {
    this.resolver = resolver;
    this.produce = produce;
    this.commit = commit;
    this.coordinators = coordinators;
    this.memory = memory;
  }

  /**
   * The events to publish in a transaction.
   *
   * @param producer the producer id and sequence by which retries are deduplicated, if any
   * @param idempotencyKey an alternative to {@code producer}; at most one of them is present
   * @param timeout how long to wait for all events to become readable
   */
  public record TransactionRequest(
      Optional<String> cluster,
      List<TopicEvent> events,
      Optional<ProducerSequence> producer,
      Optional<String> idempotencyKey,
      Duration timeout) {
    /** Returns the key or producer id, which selects the coordinator if there is no input. */
    Optional<String> coordinatorName() {
      return idempotencyKey.or(
          () -> producer.map(sequence -> Long.toString(sequence.producerId())));
    }
  }

  /**
   * A committed transaction, which is durable on a majority of replicas.
   *
   * @param isReadable whether all events are known to have been appended to their partitions
   * @param isDuplicate whether an earlier request with the same sequence or key committed the
   *     transaction
   * @param commit the result of the offset commit; empty if none was requested or this is a
   *     duplicate
   * @param keyWindowMs the age up to which the coordinator retains the caller's idempotency keys;
   *     empty if the request has no key, or leadership has moved since the commit
   */
  public record CommittedTransaction(
      boolean isReadable,
      boolean isDuplicate,
      Optional<CommitResult> commit,
      OptionalLong keyWindowMs) {}

  private record CoordinatorOutcome(TransactionResult result, Optional<CommitResult> commit) {}

  /**
   * The steps that differ between publishing only, accepting leases and committing offsets.
   *
   * @param inputFingerprint identifies the consumed events, and is empty if there are none
   * @param isInputUnique whether the fingerprint identifies one delivery, as a lease does. Offsets
   *     do not, because they can be replayed
   * @param coordinator selects the coordinator for the transaction's parts, which it needs only if
   *     the transaction has no input, key or sequence
   * @param decide proposes the transaction to that coordinator
   */
  private record CommitStrategy(
      String inputFingerprint,
      boolean isInputUnique,
      Function<List<TransactionPart>, TransactionCoordinator> coordinator,
      BiFunction<TransactionCoordinator, CommitTransaction, ServiceResult<CoordinatorOutcome>>
          decide) {}

  /**
   * Atomically publishes the request's events, of which there must be at least one. Blocks until
   * they are readable or the request's timeout elapses.
   */
  public ServiceResult<CommittedTransaction> publish(TransactionRequest request) {
    return resolver
        .topic(request.cluster(), request.events().getFirst().topic())
        .then(topicRef -> publish(topicRef.cluster(), request));
  }

  private ServiceResult<CommittedTransaction> publish(
      ServingCluster cluster, TransactionRequest request) {
    var strategy =
        new CommitStrategy(
            "",
            false,
            parts -> selectCoordinator(cluster, request, parts),
            PublishAndCommit::submit);
    return execute(cluster, request, strategy);
  }

  private TransactionCoordinator selectCoordinator(
      ServingCluster cluster, TransactionRequest request, List<TransactionPart> parts) {
    if (request.coordinatorName().isPresent()) {
      return coordinators.coordinatorFor(cluster, request.coordinatorName().get());
    }
    return coordinators.coordinatorFor(
        cluster,
        Stream.concat(
                parts.stream().map(part -> cluster.dataGroup(part.group())),
                cluster.dataGroups().stream())
            .filter(group -> group.localLeader().isPresent())
            .findFirst()
            .orElse(cluster.dataGroup(parts.getFirst().group())));
  }

  /**
   * Atomically publishes events and acknowledges the leased ones. Fails unless the leases still
   * hold all their events.
   *
   * @param leases one or more leases from the same partition, as returned by a single take
   */
  public ServiceResult<CommittedTransaction> accept(
      TransactionRequest request, ServedQueue queue, List<Lease> leases) {
    long partitionHash = leases.getFirst().partitionHash();
    QueuePartition partition =
        queue.partitions().stream()
            .filter(candidate -> Lease.partitionHashOf(candidate.key()) == partitionHash)
            .findAny()
            .orElse(null);
    if (leases.stream().anyMatch(lease -> lease.partitionHash() != partitionHash)) {
      return ServiceResult.rejected(
          ServiceError.invalid(
              "accept", "accept must contain leases returned by a single take from this queue"));
    }
    if (partition == null) {
      return ServiceResult.rejected(
          ErrorCode.LEASE_LOST,
          "the lease is for another queue, or for a topic that was deleted or removed from this"
              + " queue: take the next events");
    }
    List<Ack> acks = new ArrayList<>();
    for (Lease lease : leases) {
      lease
          .ranges()
          .forEach((first, end) -> acks.add(new Ack(AckType.ACCEPT, lease.id(), first, end)));
    }
    ByteBuffer ackEntry =
        DataEntryCodec.encode(
            List.of(new OfQueue(partition.key(), AckAndTake.ofAcks(partition.rules(), acks))));
    String inputFingerprint =
        leases.stream()
            .map(lease -> partitionHash + "/" + lease.id() + lease.ranges())
            .collect(Collectors.joining());
    var strategy =
        new CommitStrategy(
            inputFingerprint,
            true,
            _ -> coordinators.coordinatorFor(queue.cluster(), partition.group()),
            (coordinator, transaction) ->
                decideWithLeases(coordinator, transaction, partition, ackEntry));
    return execute(queue.cluster(), request, strategy);
  }

  private ServiceResult<CoordinatorOutcome> decideWithLeases(
      TransactionCoordinator coordinator,
      CommitTransaction transaction,
      QueuePartition partition,
      ByteBuffer ackEntry) {
    var ackPart =
        new TransactionPart(
            resolver.authorization().owner(),
            coordinator.group().number(),
            TransactionPart.ANY_GROUP_COUNT,
            ackEntry);
    ServiceResult<CoordinatorOutcome> result =
        submit(
            coordinator,
            transaction.merge(new CommitTransaction(Optional.empty(), List.of(ackPart))));
    partition.wakeWorkers();
    return result;
  }

  /**
   * Atomically publishes events and commits a consumer's offsets. Fails with {@code STALE_CURSOR}
   * if the cursor's input includes committed events, or with {@code ALREADY_COMMITTED} if this same
   * transaction committed them.
   *
   * @throws IllegalArgumentException if the commit specifies neither a cursor nor explicit offsets
   */
  public ServiceResult<CommittedTransaction> commit(
      TransactionRequest request, CommitRequest.ByConsumer commitRequest) {
    String inputFingerprint =
        switch (commitRequest) {
          case CommitRequest.UpToCursor upTo -> upTo.cursor();
          case CommitRequest.Offsets explicit ->
              explicit.offsets().stream()
                  .map(
                      offset ->
                          offset.topic().orElse("")
                              + "/"
                              + offset.partition()
                              + "@"
                              + offset.offset()
                              + ":"
                              + offset.metadata().orElse(""))
                  .collect(Collectors.joining(","));
          case CommitRequest.Position _ ->
              throw new IllegalArgumentException("a commit by position cannot be deduplicated");
        };
    return commit.plan(commitRequest).then(plan -> commit(request, plan, inputFingerprint));
  }

  private ServiceResult<CommittedTransaction> commit(
      TransactionRequest request, PlannedCommit plan, String inputFingerprint) {
    ServingCluster cluster = plan.consumerRef().cluster();
    String group = plan.consumerRef().consumer().group();
    long commitBytes =
        (long) plan.partitionCount() * MAX_OFFSET_RECORD_BYTES
            + (long) inputFingerprint.length() * MAX_BYTES_PER_CHAR;
    var strategy =
        new CommitStrategy(
            group + "\n" + inputFingerprint,
            false,
            _ -> coordinators.coordinatorFor(cluster, group),
            (coordinator, transaction) ->
                decideWithOffsets(coordinator, transaction, plan, commitBytes));
    return execute(cluster, request, strategy);
  }

  private ServiceResult<CommittedTransaction> execute(
      ServingCluster cluster, TransactionRequest request, CommitStrategy strategy) {
    long startNanos = System.nanoTime();
    if (request.cluster().filter(name -> !name.equals(cluster.name())).isPresent()) {
      return ServiceResult.rejected(
          ServiceError.invalid("cluster", "the consumer belongs to cluster " + cluster.name()));
    }
    return produce
        .prepareTransaction(
            cluster, request.events(), request.producer(), request.idempotencyKey(), memory)
        .map(
            events ->
                new PreparedTransaction(
                    cluster,
                    resolver.authorization().owner(),
                    request,
                    strategy,
                    events,
                    startNanos))
        .then(prepared -> LeaderRetry.call(cluster, () -> attempt(prepared)));
  }

  /** The inputs that stay the same when a transaction is retried after a leader change. */
  private record PreparedTransaction(
      ServingCluster cluster,
      Owner owner,
      TransactionRequest request,
      CommitStrategy strategy,
      TransactionEvents events,
      long startNanos) {
    CommitTransaction toCommand(List<TransactionPart> parts) {
      return new CommitTransaction(dedupToken(), parts, receipt().stream().toList());
    }

    /** Returns the receipt, unless a sequence or nothing at all identifies a retry. */
    Optional<CommitReceipt> receipt() {
      Optional<String> key = request.idempotencyKey();
      if (request.producer().isPresent()
          || (key.isEmpty() && strategy.inputFingerprint().isEmpty())) {
        return Optional.empty();
      }
      long checksum = checksum();
      return Optional.of(
          key.isPresent()
              ? new CommitReceipt(owner, CommitReceipt.ReceiptType.KEY, hash(key.get()), checksum)
              : new CommitReceipt(owner, CommitReceipt.ReceiptType.INPUT, checksum, checksum));
    }

    private long checksum() {
      return hash(events.mark().checksum() + "/" + strategy.inputFingerprint());
    }

    private static long hash(String text) {
      return IdDedupToken.Fingerprint.hashOf(text.getBytes(StandardCharsets.UTF_8));
    }

    Optional<SequenceDedupToken> dedupToken() {
      if (request.producer().isEmpty()) {
        return Optional.empty();
      }
      ProducerSequence producer = request.producer().get();
      Mark end = new Mark(0, checksum());
      return Optional.of(
          new SequenceDedupToken(
              ProducerKey.ofHttp(producer.producerId()),
              producer.sequence(),
              Mark.START,
              end,
              0,
              owner));
    }
  }

  /**
   * Makes one attempt to commit the transaction. The events are assigned to data groups anew each
   * time, because a split may move partitions.
   */
  private ServiceResult<CommittedTransaction> attempt(PreparedTransaction prepared) {
    ServiceResult<CommittedTransaction> result =
        prepared
            .events()
            .buildParts(resolver.authorization().owner())
            .then(parts -> commitParts(prepared, parts));
    return result instanceof ServiceResult.Rejected<?>(ServiceError error)
        ? findEarlierCommit(prepared, error)
        : result;
  }

  /**
   * Replaces an error by the outcome of an earlier request, if the coordinator has recorded one. A
   * retry is thus recognized even while new transactions are rejected, as on a full disk.
   */
  private ServiceResult<CommittedTransaction> findEarlierCommit(
      PreparedTransaction prepared, ServiceError error) {
    boolean isStaleCursor = error.code() == ErrorCode.STALE_CURSOR;
    boolean mayBeReplay = !isStaleCursor && !prepared.strategy().isInputUnique();
    boolean needsLookup =
        !mayBeReplay
            || prepared.request().coordinatorName().isPresent()
            || (error.code() == ErrorCode.DISK_FULL && prepared.receipt().isPresent());
    if (error.mayHaveAppended() || !needsLookup) {
      return ServiceResult.rejected(error);
    }
    TransactionCoordinator coordinator = prepared.strategy().coordinator().apply(List.of());
    ServiceResult<DataGroupTransactions> leader = coordinator.state();
    if (leader instanceof ServiceResult.Rejected<?>(ServiceError noLeader)
        && !noLeader.requiresForwarding()) {
      // An earlier attempt may have made the cursor stale, so the next leader has to decide.
      return ServiceResult.rejected(isStaleCursor ? noLeader : error);
    }
    return leader.then(
        state -> {
          if (state.checkCommit(prepared.toCommand(List.of()), 0) == DUPLICATE) {
            return ServiceResult.ok(
                awaitDelivery(
                    prepared,
                    coordinator,
                    List.of(),
                    new CoordinatorOutcome(DUPLICATE, Optional.empty())));
          }
          boolean hasReceipt =
              prepared.receipt().map(state.receipts()::check).equals(Optional.of(DUPLICATE));
          if (!hasReceipt) {
            return ServiceResult.rejected(error);
          }
          return ServiceResult.rejected(mayBeReplay ? error.possiblyAppended() : ALREADY_COMMITTED);
        });
  }

  private ServiceResult<CommittedTransaction> commitParts(
      PreparedTransaction prepared, List<TransactionPart> parts) {
    TransactionCoordinator coordinator = prepared.strategy().coordinator().apply(parts);
    CommitTransaction transaction = prepared.toCommand(parts);
    return coordinator
        .state()
        .then(state -> checkAdmission(prepared.cluster(), coordinator, state, transaction))
        .then(admitted -> prepared.strategy().decide().apply(coordinator, admitted))
        .then(PublishAndCommit::toServiceResult)
        .map(outcome -> awaitDelivery(prepared, coordinator, parts, outcome));
  }

  private CommittedTransaction awaitDelivery(
      PreparedTransaction prepared,
      TransactionCoordinator coordinator,
      List<TransactionPart> parts,
      CoordinatorOutcome outcome) {
    long deadlineNanos = prepared.startNanos() + prepared.request().timeout().toNanos();
    boolean isDuplicate = outcome.result() != DONE;
    Collection<Integer> participants =
        isDuplicate
            ? participantsOfOriginal(prepared, coordinator)
            : parts.stream().map(TransactionPart::group).toList();
    boolean isReadable = coordinator.deliverOutbox(participants, deadlineNanos);
    if (isDuplicate && isReadable) {
      isReadable =
          AncestorOutboxes.of(prepared.cluster(), coordinator.group().number())
              .awaitDelivery(prepared.cluster().clock().millis(), deadlineNanos);
    }
    if (!isDuplicate) {
      prepared.events().recordTraffic();
      coordinators.counts().increment("committed", "http");
      coordinators.counts().httpLatencyNanos().addSince(prepared.startNanos());
    }
    return new CommittedTransaction(
        isReadable, isDuplicate, outcome.commit(), keyWindowMs(prepared, coordinator));
  }

  /** Returns the data groups that the original of a duplicate may still have to reach. */
  private static Set<Integer> participantsOfOriginal(
      PreparedTransaction prepared, TransactionCoordinator coordinator) {
    if (!(coordinator.state() instanceof ServiceResult.Ok<DataGroupTransactions>(var state))) {
      return prepared.cluster().dataGroups().stream()
          .map(DataGroup::number)
          .collect(Collectors.toSet());
    }
    TransactionOutbox outbox = state.outbox();
    long oldestMs = outbox.oldestEnqueuedAtMs().orElse(prepared.cluster().clock().millis());
    Set<Integer> groups =
        new HashSet<>(
            prepared.events().groupsOfEarlierAttempt(prepared.request().events(), oldestMs));
    // A part from before a split is addressed to the group that had its partitions then.
    int groupCount = prepared.cluster().view().identity().orElseThrow().dataGroupCount();
    groups.addAll(outbox.destinationsOf(entry -> entry.part().groupCount() < groupCount));
    return groups;
  }

  private static OptionalLong keyWindowMs(
      PreparedTransaction prepared, TransactionCoordinator coordinator) {
    if (prepared.request().idempotencyKey().isPresent()
        && coordinator.state() instanceof ServiceResult.Ok<DataGroupTransactions>(var state)) {
      return OptionalLong.of(
          state.receipts().keyWindowMs(prepared.owner(), prepared.cluster().clock().millis()));
    }
    return OptionalLong.empty();
  }

  private static ServiceResult<CommitTransaction> checkAdmission(
      ServingCluster cluster,
      TransactionCoordinator coordinator,
      DataGroupTransactions state,
      CommitTransaction transaction) {
    Optional<LimitExceeded> exceeded = state.checkProducerLimit(transaction);
    if (exceeded.isPresent()) {
      return ServiceResult.rejected(cluster.reject(exceeded.get()));
    }
    Optional<ServiceError> error = coordinator.group().diskFullReason().map(ServiceError::diskFull);
    return error.isPresent() ? ServiceResult.rejected(error.get()) : ServiceResult.ok(transaction);
  }

  private static ServiceResult<CoordinatorOutcome> submit(
      TransactionCoordinator coordinator, CommitTransaction command) {
    return command.sizeBytes() > AccumulatorLimits.MAX_APPEND_BYTES
        ? tooLarge()
        : coordinator
            .submit(command)
            .map(outcome -> new CoordinatorOutcome(outcome.result(), Optional.empty()));
  }

  private static ServiceResult<CoordinatorOutcome> decideWithOffsets(
      TransactionCoordinator coordinator,
      CommitTransaction transaction,
      PlannedCommit plan,
      long commitBytes) {
    if (transaction.sizeBytes() + commitBytes > AccumulatorLimits.MAX_APPEND_BYTES
        || commitBytes > CoordinatorRuntime.MAX_RECORD_BYTES) {
      return tooLarge();
    }
    ServiceResult<GrantedValue<CoordinatorOutcome>> result =
        coordinator
            .state()
            .then(state -> proposeWithOffsets(coordinator, state, transaction, plan));
    if (result instanceof ServiceResult.Rejected<?>(ServiceError error)
        && error.code() == ErrorCode.COORDINATOR_CHANGED) {
      return ServiceResult.rejected(error.possiblyAppended());
    }
    return result.map(GrantedValue::value);
  }

  private static ServiceResult<GrantedValue<CoordinatorOutcome>> proposeWithOffsets(
      TransactionCoordinator coordinator,
      DataGroupTransactions state,
      CommitTransaction transaction,
      PlannedCommit plan) {
    if (usesAutoCommit(coordinator, plan.consumerRef())) {
      return ServiceResult.rejected(
          ServiceError.invalid(
              "consumer_id",
              "this consumer auto-commits its offsets outside the transaction: create it with"
                  + " auto_commit=false"));
    }
    // Apply enforces the limit, but a rejection there would fail the other requests of the batch.
    Optional<LimitExceeded> exceeded = state.checkOutbox(transaction.parts());
    if (exceeded.isPresent()) {
      return ServiceResult.rejected(
          plan.consumerRef().cluster().reject(exceeded.get()).retrySoon());
    }
    return plan.runtime()
        .decideWithTransaction(
            transaction, context -> decideCommit(state, transaction, plan, context));
  }

  private static boolean usesAutoCommit(TransactionCoordinator coordinator, ConsumerRef consumer) {
    return coordinator
        .group()
        .localLeader()
        .flatMap(leader -> leader.groups().group(consumer.consumer().group()))
        .flatMap(group -> group.member(consumer.memberId()))
        .filter(member -> member.subscription().autoCommit())
        .isPresent();
  }

  /**
   * Decides the offset commit. A stale cursor is granted without records rather than denied, so
   * that the result waits for any pending proposal, which may contain an earlier attempt.
   */
  private static Decision<CoordinatorOutcome> decideCommit(
      DataGroupTransactions state,
      CommitTransaction transaction,
      PlannedCommit plan,
      DecisionContext context) {
    TransactionResult dedupResult = state.checkCommit(transaction, context.nowMs());
    if (dedupResult != DONE) {
      return withoutRecords(dedupResult, 0);
    }
    boolean hasEvents = !transaction.parts().isEmpty();
    if (hasEvents && plan.cursorCommit().isPresent()) {
      Decision<Boolean> overlap =
          context.http().overlapsCommitted(plan.cursorCommit().get(), context.bounds());
      if (overlap.outcome() instanceof Decision.Granted<Boolean>(Boolean overlaps) && overlaps) {
        return withoutRecords(STALE_CURSOR, overlap.sequence());
      }
    }
    Decision<GroupReply.Committed> decision = plan.operation().apply(context);
    return switch (decision.outcome()) {
      case Decision.Denied<GroupReply.Committed>(var error) -> Decision.denied(error);
      case Decision.Granted<GroupReply.Committed>(var reply) ->
          new Decision<>(
              decision.records(),
              decision.sequence(),
              new Decision.Granted<>(
                  new CoordinatorOutcome(
                      hasEvents && decision.records().isEmpty() ? STALE_CURSOR : DONE,
                      Optional.of(plan.result(reply)))));
    };
  }

  private static Decision<CoordinatorOutcome> withoutRecords(
      TransactionResult result, long sequence) {
    return new Decision<>(
        List.of(),
        sequence,
        new Decision.Granted<>(new CoordinatorOutcome(result, Optional.empty())));
  }

  private static ServiceResult<CoordinatorOutcome> toServiceResult(CoordinatorOutcome outcome) {
    return switch (outcome.result()) {
      case DONE, DUPLICATE -> ServiceResult.ok(outcome);
      case BUSY ->
          ServiceResult.rejected(
              ServiceError.of(
                      ErrorCode.NO_LEADER,
                      "the transaction cannot be committed right now: a backup is starting, or"
                          + " the queue's partition is being moved")
                  .retrySoon());
      case KEY_REUSED ->
          ServiceResult.rejected(
              ErrorCode.ID_REUSED,
              "this Idempotency-Key was already used for a different transaction");
      case STALE_CURSOR ->
          ServiceResult.rejected(
              ErrorCode.STALE_CURSOR,
              "the input is empty, deleted, or at least partly committed: continue from the"
                  + " committed offsets with a new consumer, or lower them and then seek to replay"
                  + " events");
      case ALREADY_COMMITTED -> ServiceResult.rejected(ALREADY_COMMITTED);
      case LEASE_LOST ->
          ServiceResult.rejected(
              ErrorCode.LEASE_LOST, "the lease no longer holds all its events: take the next ones");
      case SEQUENCE_REUSED ->
          ServiceResult.rejected(
              ErrorCode.SEQUENCE_REUSED,
              "this producer already used this sequence for a different transaction");
      case SEQUENCE_TOO_OLD ->
          ServiceResult.rejected(
              ServiceError.of(
                      ErrorCode.SEQUENCE_TOO_OLD,
                      "this sequence is too old, so its outcome is no longer known")
                  .possiblyAppended());
      case NEEDS_PRODUCER_ID, FENCED, UNKNOWN_ID, NOT_OPEN ->
          throw new IllegalStateException("unexpected result for an HTTP transaction: " + outcome);
    };
  }

  private static <T> ServiceResult<T> tooLarge() {
    return ServiceResult.rejected(
        ErrorCode.BATCH_TOO_LARGE,
        "a transaction must not exceed 3.5 MiB, including its compressed events and offset"
            + " commits");
  }
}
