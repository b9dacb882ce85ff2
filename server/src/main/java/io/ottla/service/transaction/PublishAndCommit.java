package io.ottla.service.transaction;

import static io.ottla.state.transaction.TransactionResult.DONE;
import static io.ottla.state.transaction.TransactionResult.DUPLICATE;
import static io.ottla.state.transaction.TransactionResult.EVENTS_LOST;
import static io.ottla.state.transaction.TransactionResult.STALE_CURSOR;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Owner;
import io.ottla.service.consumer.offset.CommitOffsets;
import io.ottla.service.consumer.offset.CommitRequest;
import io.ottla.service.consumer.offset.CommitResult;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.produce.ProducerSequence;
import io.ottla.service.produce.TransactionEvents;
import io.ottla.service.produce.TransactionEvents.TopicEvent;
import io.ottla.service.queue.Lease;
import io.ottla.service.queue.ServedQueue;
import io.ottla.service.transaction.TransactionInput.CoordinatorOutcome;
import io.ottla.state.datagroup.DataGroupTransactions;
import io.ottla.state.limit.LimitExceeded;
import io.ottla.state.metadata.Names;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.producer.IdHash;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.transaction.CommitReceipt;
import io.ottla.state.transaction.CommitReceipt.KeyLookup;
import io.ottla.state.transaction.TransactionCommand.CommitTransaction;
import io.ottla.state.transaction.TransactionOutbox;
import io.ottla.state.transaction.TransactionOutbox.TransactionPart;
import io.ottla.state.transaction.TransactionResult;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Implements HTTP transactions: atomically publishes events to any topics of a cluster and,
 * optionally, commits the input offsets or acknowledges the input queue events. Thread-safe.
 *
 * <p>The coordinator is the data group that can detect a duplicate request: the group that stores
 * the consumer, the leased events, the producer or the idempotency key. The request is handled on
 * the node of that group's leader. The steps that depend on what was consumed belong to a {@link
 * TransactionInput}.
 */
public final class PublishAndCommit {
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
   * @param isDuplicate whether an earlier request with the same sequence, key or input committed
   *     the transaction
   * @param commit the result of the offset commit; empty if none was requested or this is a
   *     duplicate
   * @param keyWindowMs the age up to which the coordinator retains the caller's idempotency keys;
   *     empty if the request has no key, or leadership has moved since the commit
   */
  public record CommittedTransaction(
      String cluster,
      boolean isReadable,
      boolean isDuplicate,
      Optional<CommitResult> commit,
      OptionalLong keyWindowMs) {}

  /**
   * Atomically publishes the request's events, of which there must be at least one. Blocks until
   * they are readable or the request's timeout elapses.
   */
  public ServiceResult<CommittedTransaction> publish(TransactionRequest request) {
    String topic = request.events().getFirst().topic();
    return ServiceResult.of(() -> {
      ServingCluster cluster = resolver.topic(request.cluster(), topic).cluster();
      return execute(request, new NoInput(cluster, request.coordinatorName()));
    });
  }

  /**
   * Atomically publishes events and acknowledges the leased ones. Fails unless the leases still
   * hold all their events.
   *
   * @param leases one or more leases from the same partition, as returned by a single take
   */
  public ServiceResult<CommittedTransaction> accept(
      TransactionRequest request, ServedQueue queue, List<Lease> leases) {
    Owner owner = resolver.authorization().owner();
    return ServiceResult.of(() -> execute(request, LeaseInput.of(queue, leases, owner)));
  }

  /**
   * Atomically publishes events and commits a consumer's offsets. Fails with {@code STALE_CURSOR}
   * if the cursor's input includes committed events, unless this same transaction committed them.
   *
   * @throws IllegalArgumentException if the commit specifies neither a cursor nor explicit offsets
   */
  public ServiceResult<CommittedTransaction> commit(
      TransactionRequest request, CommitRequest.ByConsumer commitRequest) {
    return ServiceResult.of(() -> execute(request, OffsetInput.of(commit, commitRequest)));
  }

  private CommittedTransaction execute(TransactionRequest request, TransactionInput input) {
    ServingCluster cluster = input.cluster();
    long startNanos = System.nanoTime();
    if (request.cluster().filter(name -> !name.equals(cluster.name())).isPresent()) {
      throw ServiceException.invalid(
          "cluster", "the consumer belongs to cluster " + cluster.name());
    }
    resolver.requireSameTopics(
        request.cluster(), cluster, request.events().stream().map(TopicEvent::topic));
    TransactionEvents events =
        produce.prepareTransaction(
            cluster, request.events(), request.producer(), request.idempotencyKey(), memory);
    PreparedTransaction prepared =
        new PreparedTransaction(
            cluster, resolver.authorization().owner(), request, input, events, startNanos);
    return LeaderRetry.call(cluster, () -> attempt(prepared));
  }

  /** The inputs that stay the same when a transaction is retried after a leader change. */
  private record PreparedTransaction(
      ServingCluster cluster,
      Owner owner,
      TransactionRequest request,
      TransactionInput input,
      TransactionEvents events,
      long startNanos) {
    CommitTransaction toCommand(List<TransactionPart> parts, Optional<KeyLookup> key) {
      return new CommitTransaction(
          dedupToken(), parts, receipt(key).stream().toList(), changedTopics());
    }

    /**
     * Returns the topics whose losses concern a retry. The input counts as the offsets topic, which
     * no restore replaces, so a transaction with input is never committed again.
     */
    List<String> changedTopics() {
      List<String> topics =
          new ArrayList<>(request.events().stream().map(TopicEvent::topic).distinct().toList());
      if (!topics.isEmpty() && !input.fingerprint().isEmpty()) {
        topics.add(Names.CONSUMER_OFFSETS);
      }
      return topics;
    }

    /** Returns the receipt, unless a sequence or nothing at all identifies a retry. */
    Optional<CommitReceipt> receipt(Optional<KeyLookup> lookup) {
      Optional<String> key = request.idempotencyKey();
      if (request.producer().isPresent() || (key.isEmpty() && input.fingerprint().isEmpty())) {
        return Optional.empty();
      }
      long checksum = checksum();
      return Optional.of(
          key.isPresent()
              ? new CommitReceipt(
                  owner,
                  CommitReceipt.ReceiptType.KEY,
                  hash(key.get()),
                  checksum,
                  lookup.isPresent() ? 0 : minKeyWindowMs(),
                  lookup)
              : new CommitReceipt(owner, CommitReceipt.ReceiptType.INPUT, checksum, checksum, 0));
    }

    /**
     * Looks up the idempotency key in the id logs of a coordinator and of other data groups. Empty
     * without a key, and at feature level 1.
     */
    Optional<KeyLookup> lookUpKey(TransactionCoordinator coordinator, List<Integer> otherGroups) {
      if (request.idempotencyKey().isEmpty() || cluster.featureLevel() < FeatureLevel.V2_0) {
        return Optional.empty();
      }
      var _ = coordinator.state(); // Fails at once if another node must handle the request.
      // A key has no line break.
      String ownedKey = request.idempotencyKey().get() + "\n" + owner.id();
      var query =
          new LeaderQuery.FindKey(
              IdHash.of(ownedKey.getBytes(StandardCharsets.UTF_8)), cluster.clock().millis());
      KeyLookup found = coordinator.group().queryLeader(query);
      for (int group : otherGroups) {
        KeyLookup other = cluster.dataGroup(group).queryLeader(query);
        found = found.orNewer(other.commitNumber(), other.checksum());
      }
      return Optional.of(found);
    }

    /** Returns the time for which feature level 1 keeps the key: the longest of the topics. */
    private long minKeyWindowMs() {
      return request.events().stream()
          .map(TopicEvent::topic)
          .distinct()
          .flatMap(name -> cluster.view().topic(name).stream())
          .mapToLong(topic -> topic.config().heapIdWindowMs())
          .max()
          .orElse(TopicConfig.DEFAULT_HEAP_ID_WINDOW_MS);
    }

    private long checksum() {
      return hash(events.mark().checksum() + "/" + input.fingerprint());
    }

    private static long hash(String text) {
      return IdHash.of(text.getBytes(StandardCharsets.UTF_8)).high();
    }

    Optional<SequenceDedupToken> dedupToken() {
      if (request.producer().isEmpty()) {
        return Optional.empty();
      }
      ProducerSequence producer = request.producer().get();
      Mark end = new Mark(0, checksum());
      return Optional.of(
          new SequenceDedupToken(
              producer.keyFor(owner), producer.sequence(), Mark.START, end, 0, owner));
    }
  }

  /**
   * Makes one attempt to commit the transaction. The events are assigned to data groups anew each
   * time, because a split may move partitions.
   */
  private CommittedTransaction attempt(PreparedTransaction prepared) {
    try {
      List<TransactionPart> parts = prepared.events().buildParts(prepared.owner());
      TransactionCoordinator coordinator = prepared.input().selectCoordinator(coordinators, parts);
      CommitTransaction transaction =
          prepared.toCommand(parts, prepared.lookUpKey(coordinator, List.of()));
      checkAdmission(prepared.cluster(), coordinator, transaction);
      return awaitDelivery(
          prepared, coordinator, parts, prepared.input().propose(coordinator, transaction));
    } catch (ServiceException e) {
      return findEarlierCommit(prepared, e.error());
    }
  }

  /**
   * Replaces an error by the outcome of an earlier request, if the coordinator has recorded one. A
   * retry is thus recognized even while new transactions are rejected, as on a full disk.
   */
  private CommittedTransaction findEarlierCommit(PreparedTransaction prepared, ServiceError error) {
    boolean isStaleCursor = error.code() == ErrorCode.STALE_CURSOR;
    boolean mayBeReplay = !isStaleCursor && !prepared.input().isUnique();
    boolean needsLookup =
        !mayBeReplay
            || prepared.request().coordinatorName().isPresent()
            || (error.code() == ErrorCode.DISK_FULL
                && prepared.receipt(Optional.empty()).isPresent());
    if (error.mayHaveAppended() || !needsLookup) {
      throw error.exception();
    }
    TransactionCoordinator coordinator =
        prepared.input().selectCoordinator(coordinators, List.of());
    DataGroupTransactions state;
    try {
      state = coordinator.state();
    } catch (ServiceException noLeader) {
      // An earlier attempt may have made the cursor stale, so the next leader has to decide.
      throw isStaleCursor || noLeader.error().requiresForwarding() ? noLeader : error.exception();
    }
    // A split may have moved the input here since the transaction committed.
    List<Integer> ancestors =
        Outboxes.ofAncestors(prepared.cluster(), coordinator.group().number()).groups();
    CommitTransaction retry =
        prepared.toCommand(List.of(), prepared.lookUpKey(coordinator, ancestors));
    TransactionResult byReceipt =
        retry.receipts().stream()
            .findAny()
            .map(receipt -> state.receipts().check(receipt, retry.topics()))
            .orElse(DONE);
    boolean hasReceipt = byReceipt == DUPLICATE || byReceipt == EVENTS_LOST;
    TransactionResult result = hasReceipt && !mayBeReplay ? byReceipt : state.checkCommit(retry, 0);
    if (result == DUPLICATE || result == EVENTS_LOST) {
      return awaitDelivery(
          prepared, coordinator, List.of(), new CoordinatorOutcome(result, Optional.empty()));
    }
    throw (hasReceipt ? error.possiblyAppended() : error).exception();
  }

  /** Rejects an outcome that is not a commit, and otherwise waits until the events are readable. */
  private CommittedTransaction awaitDelivery(
      PreparedTransaction prepared,
      TransactionCoordinator coordinator,
      List<TransactionPart> parts,
      CoordinatorOutcome outcome) {
    requireCommitted(outcome.result());
    long deadlineNanos = prepared.startNanos() + prepared.request().timeout().toNanos();
    boolean isDuplicate = outcome.result() != DONE;
    Collection<Integer> participants =
        isDuplicate
            ? participantsOfOriginal(prepared, coordinator)
            : parts.stream().map(TransactionPart::group).toList();
    boolean isReadable = coordinator.deliverOutbox(participants, deadlineNanos);
    if (isDuplicate && isReadable) {
      isReadable =
          Outboxes.ofAncestors(prepared.cluster(), coordinator.group().number())
              .awaitDelivery(prepared.cluster().clock().millis(), deadlineNanos);
    }
    if (!isDuplicate) {
      prepared.events().recordTraffic();
      coordinators.counts().increment("committed", "http");
      coordinators.counts().httpLatencyNanos().addSince(prepared.startNanos());
    }
    return new CommittedTransaction(
        prepared.cluster().name(),
        isReadable,
        isDuplicate,
        outcome.commit(),
        keyWindowMs(prepared, coordinator));
  }

  /** Returns the data groups that the original of a duplicate may still have to reach. */
  private static Set<Integer> participantsOfOriginal(
      PreparedTransaction prepared, TransactionCoordinator coordinator) {
    Optional<DataGroupTransactions> state = ServiceResult.of(coordinator::state).toOptional();
    if (state.isEmpty()) {
      return prepared.cluster().dataGroups().stream()
          .map(DataGroup::number)
          .collect(Collectors.toSet());
    }
    TransactionOutbox outbox = state.get().outbox();
    if (prepared.request().coordinatorName().isEmpty()) {
      // Without a key or sequence, each attempt may choose other partitions.
      return Set.copyOf(outbox.destinationsOf(_ -> true));
    }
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
    if (prepared.request().idempotencyKey().isEmpty()) {
      return OptionalLong.empty();
    }
    try {
      long nowMs = prepared.cluster().clock().millis();
      return OptionalLong.of(coordinator.state().receipts().keyWindowMs(prepared.owner(), nowMs));
    } catch (ServiceException noLeader) {
      return OptionalLong.empty();
    }
  }

  private static void checkAdmission(
      ServingCluster cluster, TransactionCoordinator coordinator, CommitTransaction transaction) {
    Optional<LimitExceeded> exceeded =
        coordinator.state().checkAdmission(transaction, cluster.clock().millis());
    if (exceeded.isPresent()) {
      throw cluster.reject(exceeded.get()).exception();
    }
    Optional<String> diskFullReason = coordinator.group().diskFullReason();
    if (diskFullReason.isPresent()) {
      throw ServiceError.diskFull(diskFullReason.get()).exception();
    }
  }

  private static void requireCommitted(TransactionResult result) {
    switch (result) {
      case DONE, DUPLICATE, ALREADY_COMMITTED -> {}
      case BUSY ->
          throw ServiceError.of(
                  ErrorCode.NO_LEADER,
                  "the transaction cannot be committed right now: a topic is being deleted, the"
                      + " queue's partition is being moved, or too many keys are in flight")
              .retrySoon()
              .exception();
      case KEY_REUSED ->
          throw new ServiceException(
              ErrorCode.ID_REUSED,
              "this Idempotency-Key was already used for a different transaction");
      case EVENTS_LOST ->
          throw ServiceError.of(
                  ErrorCode.EVENTS_LOST,
                  "this transaction had committed, but a restore or recovery may have lost some"
                      + " or all of its events: look for them in their topics, and publish the"
                      + " missing ones in a new request, with a new key or sequence")
              .possiblyAppended()
              .exception();
      case STALE_CURSOR ->
          throw new ServiceException(
              ErrorCode.STALE_CURSOR,
              "the input is empty, deleted, or at least partly committed: continue from the"
                  + " committed offsets with a new consumer, or lower them and then seek to replay"
                  + " events");
      case LEASE_LOST ->
          throw new ServiceException(
              ErrorCode.LEASE_LOST, "the lease no longer holds all its events: take the next ones");
      case SEQUENCE_REUSED ->
          throw new ServiceException(
              ErrorCode.SEQUENCE_REUSED,
              "this producer already used this sequence for a different transaction");
      case SEQUENCE_TOO_OLD ->
          throw ServiceError.of(
                  ErrorCode.SEQUENCE_TOO_OLD,
                  "this sequence is too old, so its outcome is no longer known")
              .possiblyAppended()
              .exception();
      case NEEDS_PRODUCER_ID, FENCED, UNKNOWN_ID, NOT_OPEN ->
          throw new IllegalStateException("unexpected result for an HTTP transaction: " + result);
    }
  }
}
