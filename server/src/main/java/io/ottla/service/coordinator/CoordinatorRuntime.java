package io.ottla.service.coordinator;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderOffsets;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.cluster.api.TopicsSnapshot;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.time.GuardedClock;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.security.authorization.Owner;
import io.ottla.service.coordinator.CoordinatorBatch.BatchOutcome;
import io.ottla.service.coordinator.CoordinatorBatch.EncodedRecords;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.group.Coordinators;
import io.ottla.state.group.GroupReply.MemberKey;
import io.ottla.state.group.HttpGroupCoordinator;
import io.ottla.state.group.classic.ClassicCoordinator;
import io.ottla.state.group.classic.KafkaGroupReply.Ticket;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.decision.GroupError;
import io.ottla.state.group.decision.GroupMemoryLimit;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupView;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.limit.LimitExceeded;
import io.ottla.state.transaction.TransactionCommand.CommitTransaction;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the consumer group coordinator of one data group. Operations run one at a time, and each
 * yields a {@link Decision}: a result and the records to replicate. The records are appended in
 * batches. A result is returned once its decision, and all decisions that it depends on, are
 * committed. Thread-safe.
 *
 * <p>A batch has at most 512 KiB, or up to 3 MiB for the records of a single operation.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>A coordinator instance belongs to one Raft term. A new term gets a new instance, which
 *       starts from the applied state.
 *   <li>At most one batch is in flight.
 *   <li>If a batch is rejected, all decisions that have not been applied are discarded with it.
 *   <li>If the outcome of a batch is unknown, no operation runs until a later entry has been
 *       applied, which makes the outcome final.
 * </ul>
 *
 * <h2>Threads</h2>
 *
 * Callers run operations under the lock and wait for the commit outside it. A virtual thread sends
 * batches while any are pending. The lock guards {@code activeCoordinator}, {@code
 * resolvingOutcome}, {@code topics} and their contents. It is never held while sending or awaiting
 * a batch, or while waking polls.
 */
public final class CoordinatorRuntime {
  /** Maximum size of a decision's records that is guaranteed to fit into one Raft entry. */
  public static final int MAX_RECORD_BYTES = EncodedRecords.MAX_BYTES;

  private static final Logger LOG = LoggerFactory.getLogger(CoordinatorRuntime.class);

  /**
   * Backoff between attempts to resolve an unknown outcome. It is fixed because a rejection does
   * not indicate when a retry would succeed.
   */
  private static final Duration RESOLVE_BACKOFF = Duration.ofMillis(50);

  private final TopicResolver resolver;
  private final ServingCluster cluster;
  private final DataGroup dataGroup;
  private final GuardedClock clock;
  private final CoordinatorWriter writer;
  private final IdleTracker requestTracker;
  private final WaitingPolls polls = new WaitingPolls();
  private final FailureReports failures;
  private final ConsumerEviction eviction;

  private final Object lock = new Object();
  private @Nullable ActiveCoordinator activeCoordinator;
  private boolean resolvingOutcome;
  private @Nullable TopicsSnapshot topics;
  private volatile boolean closed;

  CoordinatorRuntime(
      TopicResolver resolver,
      ServingCluster cluster,
      DataGroup dataGroup,
      GuardedClock clock,
      Consumer<MemberKey> deleteConsumer) {
    this.resolver = resolver;
    this.requestTracker = resolver.idleTracker().newChild();
    this.cluster = cluster;
    this.dataGroup = dataGroup;
    this.clock = clock;
    this.writer = new CoordinatorWriter(cluster, dataGroup, clock);
    this.failures = new FailureReports(new ClusterLogs(cluster), cluster.clock()::millis);
    this.eviction = new ConsumerEviction(cluster, dataGroup, this, deleteConsumer);
  }

  /**
   * The coordinator instance of one term, with its pending batches. Guarded by the runtime's lock.
   */
  static final class ActiveCoordinator {
    private final long term;
    private final GroupMemoryLimit memoryLimit;
    private final Coordinators coordinators;
    private final ArrayDeque<CoordinatorBatch> batches = new ArrayDeque<>();
    private boolean sending;

    /**
     * When this instance was created. Positions come from earlier coordinators or from reads on
     * this node, so any later confirmation of a partition's leader is recent enough to validate
     * them.
     */
    private final long createdNanos = System.nanoTime();

    private ActiveCoordinator(long term, LeaderReplica leader) {
      this.term = term;
      this.memoryLimit = new GroupMemoryLimit(leader.groups().usage(), leader::limits);
      this.coordinators =
          new Coordinators(
              leader.groups(),
              memoryLimit,
              leader.transactions().openTransactions()::partitionsWithPendingOffsets);
    }
  }

  /**
   * The state available to an operation while it runs under the lock.
   *
   * @param bounds the offset ranges of partitions
   * @param ageMs converts a stored timestamp to its age in milliseconds
   */
  public record DecisionContext(
      Coordinators coordinators,
      TopicsSnapshot topics,
      LogBounds bounds,
      long nowMs,
      LongUnaryOperator ageMs) {

    /** Returns the coordinator for HTTP consumers. */
    public HttpGroupCoordinator http() {
      return coordinators.http();
    }

    /** Returns the coordinator for the classic Kafka group protocol. */
    public ClassicCoordinator classic() {
      return coordinators.classic();
    }
  }

  /**
   * The result of a successful operation, and the coordinator instance that produced it. Follow-up
   * calls pass that instance back to detect a coordinator change.
   */
  public record GrantedValue<T>(T value, ActiveCoordinator coordinator) {}

  /** Returns the registry of blocked polls for this coordinator's groups. */
  public WaitingPolls polls() {
    return polls;
  }

  /** Returns the failures that consumers have reported to this node. */
  public FailureReports failures() {
    return failures;
  }

  void removeEndedFailures() {
    failures.removeEnded(
        name -> dataGroup.localLeader().flatMap(leader -> leader.groups().group(name)));
  }

  /**
   * Runs an operation and blocks until its decision is committed. If there is no leader, first
   * waits for the election, which normally takes a second or two.
   *
   * @param operation runs under the lock, and may run again if it has had no effect
   */
  public <T> GrantedValue<T> decide(Function<DecisionContext, Decision<T>> operation) {
    return decideWithTransaction(CommitTransaction.EMPTY, operation);
  }

  /** Like {@link #decide}, for an operation that may create a group on behalf of an owner. */
  public <T> GrantedValue<T> decideFor(
      Owner owner, Function<DecisionContext, Decision<T>> operation) {
    return decideAsLeader(owner, CommitTransaction.EMPTY, operation);
  }

  /**
   * Like {@link #decide}, but if the decision has records, commits the transaction atomically with
   * them. Both must fit into one Raft entry.
   */
  public <T> GrantedValue<T> decideWithTransaction(
      CommitTransaction transaction, Function<DecisionContext, Decision<T>> operation) {
    return decideAsLeader(Owner.ANONYMOUS, transaction, operation);
  }

  private <T> GrantedValue<T> decideAsLeader(
      Owner owner,
      CommitTransaction transaction,
      Function<DecisionContext, Decision<T>> operation) {
    requestTracker.markActive();
    return LeaderRetry.call(
        cluster,
        () -> {
          if (!dataGroup.confirmLeadership()) {
            throw CoordinatorErrors.withForwardingTarget(
                    noLeader(), dataGroup, OptionalLong.empty())
                .exception();
          }
          return decide(Optional.empty(), owner, transaction, operation);
        });
  }

  /**
   * Returns the time until the next session expiry or cleanup, or zero if it is overdue or unknown.
   */
  Duration timeUntilDue() {
    if (!requestTracker.isIdle()) {
      // Requests may change the deadlines at any time.
      return Duration.ZERO;
    }
    synchronized (lock) {
      long nowMs = clock.millis();
      long dueMs =
          activeCoordinator == null ? nowMs : activeCoordinator.coordinators.nextTickMs(nowMs);
      return Duration.ofMillis(Math.max(dueMs, nowMs) - nowMs);
    }
  }

  /** Like {@link #decide}, but does not wait for a leader, and returns empty if it is rejected. */
  <T> Optional<T> tryDecideNow(Function<DecisionContext, Decision<T>> operation) {
    try {
      return Optional.of(
          decide(Optional.empty(), Owner.ANONYMOUS, CommitTransaction.EMPTY, operation).value());
    } catch (ServiceException e) {
      return Optional.empty();
    }
  }

  /**
   * Runs an operation only if {@code expected} is still the active coordinator. Waits for the
   * commit, but not for a leader.
   */
  public <T> T decide(
      ActiveCoordinator expected, Function<DecisionContext, Decision<T>> operation) {
    requestTracker.markActive();
    return decide(Optional.of(expected), Owner.ANONYMOUS, CommitTransaction.EMPTY, operation)
        .value();
  }

  /**
   * Queries the coordinator's state under the lock. Returns empty if {@code expected} is no longer
   * active.
   */
  public <T> Optional<T> inspect(
      ActiveCoordinator expected, Function<HttpGroupCoordinator, T> query) {
    requestTracker.markActive();
    synchronized (lock) {
      return isCurrent(expected) && !dataGroup.hasRemoteLeader()
          ? Optional.of(query.apply(expected.coordinators.http()))
          : Optional.empty();
    }
  }

  /**
   * A group and the positions of its members.
   *
   * @param group the applied state of the group
   */
  public record GroupPositions(Group group, Map<TopicPartition, OptionalLong> positions) {}

  /**
   * Reads a group and its positions in the selected partitions, without writing anything. Returns
   * empty if there is no local leader.
   */
  public Optional<GroupPositions> readPositions(
      String name, Function<Group, Set<TopicPartition>> partitionSelector) {
    Optional<Group> applied = groups().map(groups -> groups.group(name).orElse(Group.empty(name)));
    return applied.map(group -> {
      Map<TopicPartition, Long> memberPositions;
      synchronized (lock) {
        memberPositions =
            activeCoordinator == null
                ? Map.of()
                : activeCoordinator.coordinators.http().positions(name);
      }
      Map<TopicPartition, OptionalLong> positions = new TreeMap<>();
      for (TopicPartition partition : partitionSelector.apply(group)) {
        Long position = memberPositions.get(partition);
        positions.put(
            partition, position == null ? OptionalLong.empty() : OptionalLong.of(position));
      }
      return new GroupPositions(group, positions);
    });
  }

  /**
   * Confirms leadership and returns the applied state of all groups, or empty if there is no local
   * leader.
   */
  public Optional<GroupView> groups() {
    Optional<Leadership> leadership = dataGroup.replication().leadership();
    Optional<LeaderReplica> leader = dataGroup.localLeader();
    if (leadership.isEmpty() || leader.isEmpty() || !dataGroup.confirmLeadership()) {
      return Optional.empty();
    }
    if (maybeActivate(leadership.get().term(), leader.get())) {
      polls.wakeAll();
    }
    return Optional.of(leader.get().groups());
  }

  private <T> GrantedValue<T> decide(
      Optional<ActiveCoordinator> expected,
      Owner owner,
      CommitTransaction transaction,
      Function<DecisionContext, Decision<T>> operation) {
    Optional<Leadership> leadership = dataGroup.replication().leadership();
    Optional<LeaderReplica> leader = dataGroup.localLeader();
    if (leadership.isEmpty()
        || leader.isEmpty()
        || !leadership.equals(dataGroup.replication().leadership())) {
      throw noLeader().exception();
    }
    ActiveCoordinator coordinator;
    Decision<T> decision;
    CoordinatorBatch pendingBatch;
    List<Ticket> ticketsToWake;
    Optional<LimitExceeded> exceeded;
    if (maybeActivate(leadership.get().term(), leader.get())) {
      polls.wakeAll();
    }
    synchronized (lock) {
      boolean isCurrent =
          activeCoordinator != null && activeCoordinator.term == leadership.get().term();
      coordinator = isCurrent ? activeCoordinator : null;
      if (expected.isPresent() && !expected.get().equals(coordinator)) {
        throw coordinatorChanged().exception();
      }
      if (coordinator == null) {
        throw noLeader().exception();
      }
      topics = TopicsSnapshot.of(cluster, topics);
      coordinator.memoryLimit.beginOperation(owner);
      decision =
          operation.apply(
              new DecisionContext(
                  coordinator.coordinators,
                  topics,
                  LeaderOffsets.confirmedSince(cluster, coordinator.createdNanos),
                  clock.millis(),
                  clock::ageMs));
      exceeded = coordinator.memoryLimit.rejection();
      pendingBatch = enqueue(coordinator, decision, transaction);
      ticketsToWake = coordinator.coordinators.classic().drainWakeups();
    }
    ticketsToWake.forEach(
        ticket -> polls.wake(new MemberKey(ticket.group(), ticket.member().memberId())));
    boolean hasNewSpace =
        exceeded
            .filter(limit ->
                !limit.canNeverFit() && eviction.makeSpace(limit.holder(), limit.requested()))
            .isPresent();
    if (hasNewSpace && decision.records().isEmpty()) {
      return decide(expected, owner, transaction, operation);
    }
    exceeded.ifPresent(cluster::reject);
    return awaitResult(decision, pendingBatch, coordinator, expected.isEmpty());
  }

  private <T> GrantedValue<T> awaitResult(
      Decision<T> decision,
      @Nullable CoordinatorBatch pendingBatch,
      ActiveCoordinator coordinator,
      boolean mayRetry) {
    return switch (decision.outcome()) {
      case Decision.Denied<T>(GroupError error) ->
          throw CoordinatorErrors.toServiceError(error, cluster.view()).exception();
      case Decision.Granted<T>(T value) ->
          switch (pendingBatch == null ? BatchOutcome.COMMITTED : pendingBatch.await()) {
            case COMMITTED -> new GrantedValue<>(value, coordinator);
            // Nothing was written. NO_LEADER makes a caller that waits for a leader retry the
            // operation.
            case REJECTED -> throw (mayRetry ? noLeader() : coordinatorChanged()).exception();
            case UNKNOWN -> throw coordinatorChanged().exception();
          };
    };
  }

  /**
   * Activates a coordinator for this term, unless one exists for the same or a newer term, an
   * outcome is being resolved, or the runtime is closed.
   *
   * @return whether a coordinator was activated
   */
  private boolean maybeActivate(long term, LeaderReplica leader) {
    synchronized (lock) {
      if (closed
          || resolvingOutcome
          || (activeCoordinator != null && activeCoordinator.term >= term)) {
        return false;
      }
      if (activeCoordinator != null) {
        retire(activeCoordinator);
      }
      activeCoordinator = new ActiveCoordinator(term, leader);
    }
    LOG.debug(
        "group coordinator activated: cluster={} group={} term={}",
        cluster.name(),
        dataGroup.number(),
        term);
    return true;
  }

  /**
   * Adds the decision's records to the pending batches. The caller must hold the lock.
   *
   * @return the batch that must commit before the result is returned, or null if there is none
   */
  private @Nullable CoordinatorBatch enqueue(
      ActiveCoordinator coordinator, Decision<?> decision, CommitTransaction transaction) {
    if (!decision.records().isEmpty()) {
      CoordinatorBatch lastBatch = coordinator.batches.peekLast();
      for (EncodedRecords records : EncodedRecords.encodeInChunks(decision.records())) {
        if (lastBatch == null || !lastBatch.hasCapacityFor(records, transaction)) {
          lastBatch = new CoordinatorBatch();
          coordinator.batches.addLast(lastBatch);
        }
        lastBatch.add(records, transaction);
      }
      lastBatch.updateLastSequence(decision.sequence());
      if (!coordinator.sending) {
        Thread.ofVirtual()
            .name("coordinator-" + dataGroup.number())
            .start(() -> runSender(coordinator));
        coordinator.sending = true; // the sender proceeds once the lock is released
      }
    }
    for (CoordinatorBatch batch : coordinator.batches) {
      if (batch.lastSequence() >= decision.sequence() && decision.sequence() > 0) {
        return batch;
      }
    }
    return null;
  }

  /**
   * Body of the sender thread. After an unexpected failure, it completes all pending batches, so
   * that callers are unblocked and a new coordinator can take over.
   */
  private void runSender(ActiveCoordinator coordinator) {
    try {
      sendAll(coordinator);
    } catch (RuntimeException | Error e) {
      LOG.error(
          "failed to append group coordinator batch: cluster={} group={}",
          cluster.name(),
          dataGroup.number(),
          e);
      resolveUnknownOutcome(coordinator, "an internal error");
    }
  }

  private void sendAll(ActiveCoordinator coordinator) {
    CoordinatorBatch batch = nextBatch(coordinator);
    while (batch != null && sendBatch(coordinator, batch)) {
      batch = nextBatch(coordinator);
    }
  }

  /** Sends a batch and always completes it. Returns whether the next batch may be sent. */
  private boolean sendBatch(ActiveCoordinator coordinator, CoordinatorBatch batch) {
    Optional<String> unknownReason = Optional.empty();
    try {
      switch (writer.append(coordinator.term, batch)) {
        case CommandResult.Appended _, CommandResult.Done _ -> onCommitted(coordinator, batch);
        case CommandResult.NotAppended rejected -> {
          onRejected(coordinator, rejected.detail());
          batch.complete(BatchOutcome.REJECTED);
        }
        case CommandResult.OverLimit(var exceeded) -> {
          onRejected(coordinator, exceeded.message());
          batch.complete(BatchOutcome.REJECTED);
        }
        case CommandResult.SequenceExists _,
            CommandResult.IdsChecked _,
            CommandResult.QueueOutcome _,
            CommandResult.TransactionOutcome _,
            CommandResult.Duplicate _ ->
            throw new IllegalStateException(
                "unexpected result type for an append without a dedup token");
        case CommandResult.Unknown outcome -> unknownReason = Optional.of(outcome.detail());
      }
    } finally {
      batch.complete(BatchOutcome.UNKNOWN); // no-op if already completed
    }
    unknownReason.ifPresent(reason -> resolveUnknownOutcome(coordinator, reason));
    return unknownReason.isEmpty();
  }

  /**
   * Closes and returns the oldest pending batch. If there is none, marks the sender as stopped and
   * returns null.
   */
  private @Nullable CoordinatorBatch nextBatch(ActiveCoordinator coordinator) {
    synchronized (lock) {
      CoordinatorBatch batch = coordinator.batches.peekFirst();
      if (batch == null) {
        coordinator.sending = false;
      } else {
        batch.close();
      }
      return batch;
    }
  }

  /**
   * Encodes the payload of a Raft entry that appends these records. Returns empty if they do not
   * fit into one entry.
   */
  public Optional<ByteBuffer> encodeEntry(List<GroupRecord> records) {
    List<EncodedRecords> chunks = EncodedRecords.encodeInChunks(records);
    return chunks.size() == 1
        ? Optional.of(writer.encodeAppend(chunks.getFirst().events()))
        : Optional.empty();
  }

  private void onCommitted(ActiveCoordinator coordinator, CoordinatorBatch batch) {
    synchronized (lock) {
      coordinator.coordinators.markApplied(batch.lastSequence());
      coordinator.batches.remove(batch);
    }
    batch.complete(BatchOutcome.COMMITTED);
    batch.changedMembers().forEach(polls::wake);
  }

  private void onRejected(ActiveCoordinator coordinator, String reason) {
    LOG.info(
        "group coordinator batch rejected: cluster={} group={} term={} reason={}",
        cluster.name(),
        dataGroup.number(),
        coordinator.term,
        reason);
    synchronized (lock) {
      coordinator.coordinators.rollback();
      failPendingBatches(coordinator, BatchOutcome.REJECTED);
    }
    polls.wakeAll();
  }

  /**
   * Deactivates the coordinator after a batch with an unknown outcome, and blocks until the outcome
   * is final. No operation may run until then, because the batch could still be applied.
   */
  private void resolveUnknownOutcome(ActiveCoordinator coordinator, String reason) {
    LOG.warn(
        "outcome of group coordinator batch is unknown: cluster={} group={} term={} reason={}",
        cluster.name(),
        dataGroup.number(),
        coordinator.term,
        reason);
    synchronized (lock) {
      failPendingBatches(coordinator, BatchOutcome.UNKNOWN);
      coordinator.sending = false;
      if (!isCurrent(coordinator)) {
        return;
      }
      activeCoordinator = null;
      resolvingOutcome = true;
    }
    polls.wakeAll();
    while (!tryResolveAndLogFailure(coordinator.term)) {
      LockSupport.parkNanos(RESOLVE_BACKOFF.toNanos());
    }
    synchronized (lock) {
      resolvingOutcome = false;
    }
  }

  /**
   * Like {@link #tryResolve}, but logs failures instead of throwing. The caller must keep retrying,
   * because no new coordinator can be activated until the outcome is final.
   */
  private boolean tryResolveAndLogFailure(long term) {
    try {
      return tryResolve(term);
    } catch (RuntimeException | Error e) {
      LOG.error(
          "failed to resolve outcome of group coordinator batch: cluster={} group={} term={}",
          cluster.name(),
          dataGroup.number(),
          term,
          e);
      return closed;
    }
  }

  /**
   * Returns whether the outcome of all earlier batches is final, proposing an empty entry if
   * necessary. It is final once a later entry is applied, or once the leader of a newer term is
   * ready, since that leader has applied every surviving entry. Also returns true if the runtime is
   * closed.
   */
  private boolean tryResolve(long term) {
    Optional<Leadership> leadership = dataGroup.replication().leadership();
    if (leadership.isPresent() && leadership.get().term() > term) {
      return true;
    }
    return dataGroup.accumulator().submitAndAwait(List.of()).equals(CommandResult.DONE) || closed;
  }

  /**
   * Stops the coordinator when its cluster is stopped or deleted. Fails pending batches and wakes
   * all blocked polls.
   */
  void close() {
    synchronized (lock) {
      closed = true;
      if (activeCoordinator != null) {
        failPendingBatches(activeCoordinator, BatchOutcome.UNKNOWN);
        activeCoordinator = null;
      }
    }
    polls.wakeAll();
  }

  private boolean isCurrent(ActiveCoordinator candidate) {
    return candidate.equals(activeCoordinator);
  }

  /**
   * Retires the coordinator of an older term. Its in-flight batch is still completed by its sender
   * thread; unsent batches are rejected.
   */
  private static void retire(ActiveCoordinator coordinator) {
    coordinator.batches.removeIf(CoordinatorBatch::isClosed);
    failPendingBatches(coordinator, BatchOutcome.REJECTED);
  }

  private static void failPendingBatches(ActiveCoordinator coordinator, BatchOutcome outcome) {
    coordinator.batches.forEach(batch -> batch.complete(outcome));
    coordinator.batches.clear();
    coordinator.coordinators.shutdown();
  }

  ConsumerEviction eviction() {
    return eviction;
  }

  /** Throws {@code NOT_READY} if the cluster was deleted or replaced. */
  public void checkClusterDeleted() {
    DeletionChecks.checkCluster(resolver, cluster);
  }

  private static ServiceError noLeader() {
    return CoordinatorErrors.noLeader("the group coordinator");
  }

  private static ServiceError coordinatorChanged() {
    return ServiceError.of(
            ErrorCode.COORDINATOR_CHANGED, "the group coordinator has changed; retry the request")
        .retrySoon();
  }
}
