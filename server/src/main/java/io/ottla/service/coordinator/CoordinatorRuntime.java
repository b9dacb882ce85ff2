package io.ottla.service.coordinator;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderOffsets;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.cluster.api.TopicsSnapshot;
import io.ottla.cluster.append.Event;
import io.ottla.cluster.append.PartitionAppend;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.platform.time.GuardedClock;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.service.coordinator.CoordinatorBatch.DecidedRecords;
import io.ottla.service.coordinator.CoordinatorBatch.RoundFate;
import io.ottla.state.group.Coordinators;
import io.ottla.state.group.GroupReply.MemberKey;
import io.ottla.state.group.HttpGroupCoordinator;
import io.ottla.state.group.classic.ClassicCoordinator;
import io.ottla.state.group.classic.KafkaGroupReply.Ticket;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.decision.GroupError;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupView;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.Names;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.DataCommand;
import io.ottla.state.partition.DataCommand.OfTransaction;
import io.ottla.state.partition.DataEntryCodec;
import io.ottla.state.partition.LeaderReplica;
import io.ottla.state.transaction.TransactionCommand.CommitTransaction;
import io.ottla.state.transaction.TransactionOutbox.TransactionPart;
import io.ottla.state.transaction.TransactionResult;
import io.ottla.storage.record.Compression;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the coordinator of one data group's consumer groups. Decisions are made one at a time, and
 * their records are gathered into rounds. A decision is answered once it and all decisions that it
 * depends on are committed. Thread-safe.
 *
 * <h2>Always true</h2>
 *
 * A coordinator works under one term of the leader. A new term has a new coordinator, which starts
 * from the applied state. One round is in flight at a time. If a round is refused, all decisions
 * that are not applied yet are dropped with it. If its outcome is unknown, no decisions are made
 * until a later entry is applied. Then the outcome is known.
 *
 * <h2>Threads</h2>
 *
 * Callers decide under the lock and wait outside it; a virtual thread sends while there are rounds.
 * The lock guards {@code coordination}, {@code settling}, {@code topics} and their contents. No
 * round is sent or awaited and no thread woken under the lock.
 */
public final class CoordinatorRuntime {
  /** The most bytes of a decision's records that are certainly in one entry. */
  public static final int MOST_RECORD_BYTES = DecidedRecords.MOST_BYTES;

  private static final Logger LOG = LoggerFactory.getLogger(CoordinatorRuntime.class);
  private static final Duration SEND_TIMEOUT = Duration.ofSeconds(10);

  /** The pause between attempts. A refusal does not tell when another attempt would succeed. */
  private static final Duration SETTLE_PAUSE = Duration.ofMillis(50);

  private final TopicDirectory directory;
  private final ServingCluster cluster;
  private final DataGroup dataGroup;
  private final GuardedClock clock;
  private final WaitingPolls polls = new WaitingPolls();

  private final Object lock = new Object();
  private @Nullable Coordination coordination;
  private boolean settling;
  private @Nullable TopicsSnapshot topics;
  private volatile boolean closed;

  CoordinatorRuntime(
      TopicDirectory directory, ServingCluster cluster, DataGroup dataGroup, GuardedClock clock) {
    this.directory = directory;
    this.cluster = cluster;
    this.dataGroup = dataGroup;
    this.clock = clock;
  }

  /** The coordinator of one term, with its rounds. Guarded by the runner's lock. */
  static final class Coordination {
    private final long term;
    private final Coordinators coordinators;
    private final ArrayDeque<CoordinatorBatch> rounds = new ArrayDeque<>();
    private boolean sending;

    /**
     * Positions come from earlier coordinators, or from reads here. So any later proof of a
     * partition covers them.
     */
    private final long beganNanos = System.nanoTime();

    private Coordination(long term, Coordinators coordinators) {
      this.term = term;
      this.coordinators = coordinators;
    }
  }

  /** The state that a decision may use. */
  public record DecisionContext(
      Coordinators coordinators,
      TopicsSnapshot topics,
      LogBounds bounds,
      long nowMs,
      LongUnaryOperator ageMs) {

    /** The coordinator of Ottla's own protocol. */
    public HttpGroupCoordinator coordinator() {
      return coordinators.http();
    }

    /** The coordinator of Kafka's classic protocol. */
    public ClassicCoordinator classic() {
      return coordinators.classic();
    }
  }

  /** A granted value and the coordinator that granted it. */
  public record GrantedValue<T>(T value, Coordination coordination) {}

  /** Returns the waiting polls of the groups' members. */
  public WaitingPolls polls() {
    return polls;
  }

  /**
   * Decides, and waits until the decision is committed. If there is no leader, it first waits for
   * one. Leadership moves within a second or two, and nothing is decided in the meantime.
   */
  public <T> ServiceResult<GrantedValue<T>> decide(Function<DecisionContext, Decision<T>> decide) {
    return decideWith(CommitTransaction.EMPTY, decide);
  }

  /**
   * Decides like {@link #decide}. If the decision has records, the promise is made in the same
   * entry, which must have room for both.
   */
  public <T> ServiceResult<GrantedValue<T>> decideWith(
      CommitTransaction promise, Function<DecisionContext, Decision<T>> decide) {
    directory.activity().markActive();
    return LeaderRetry.call(
        cluster,
        () ->
            dataGroup.confirmLeadership()
                ? decide(Optional.empty(), promise, decide)
                : ServiceResult.rejected(
                    CoordinatorErrors.ofOtherNode(noLeader(), dataGroup, OptionalLong.empty())));
  }

  /** Returns the time until a session ends or a sweep is due; zero if that is now, or unknown. */
  Duration untilDue() {
    synchronized (lock) {
      long nowMs = clock.millis();
      long dueMs = coordination == null ? nowMs : coordination.coordinators.nextTickMs(nowMs);
      return Duration.ofMillis(Math.max(dueMs, nowMs) - nowMs);
    }
  }

  /** Decides like {@link #decide}, but does not wait for a leader. */
  <T> ServiceResult<GrantedValue<T>> decideNow(Function<DecisionContext, Decision<T>> decide) {
    return decide(Optional.empty(), CommitTransaction.EMPTY, decide);
  }

  /** Decides without waiting for a leader, and only if {@code expected} still coordinates. */
  public <T> ServiceResult<T> decide(
      Coordination expected, Function<DecisionContext, Decision<T>> decide) {
    directory.activity().markActive();
    return decide(Optional.of(expected), CommitTransaction.EMPTY, decide)
        .then(granted -> ServiceResult.ok(granted.value()));
  }

  /** Reads the coordinator's state; empty if {@code expected} no longer coordinates. */
  public <T> Optional<T> look(Coordination expected, Function<HttpGroupCoordinator, T> look) {
    directory.activity().markActive();
    synchronized (lock) {
      return isCurrent(expected) && !dataGroup.hasRemoteLeader()
          ? Optional.of(look.apply(expected.coordinators.http()))
          : Optional.empty();
    }
  }

  /**
   * A group and the positions of its members.
   *
   * @param group the applied state of the group
   */
  public record GroupPositions(Group group, Map<TopicPartition, OptionalLong> positions) {}

  /** Reads a group without a decision; empty while there is no leader. */
  public Optional<GroupPositions> read(String name, Function<Group, Set<TopicPartition>> wanted) {
    Optional<Group> applied = groups().map(groups -> groups.group(name).orElse(Group.empty(name)));
    return applied.map(
        group -> {
          Map<TopicPartition, Long> known;
          synchronized (lock) {
            known =
                coordination == null ? Map.of() : coordination.coordinators.http().positions(name);
          }
          Map<TopicPartition, OptionalLong> positions = new TreeMap<>();
          for (TopicPartition partition : wanted.apply(group)) {
            Long position = known.get(partition);
            positions.put(
                partition, position == null ? OptionalLong.empty() : OptionalLong.of(position));
          }
          return new GroupPositions(group, positions);
        });
  }

  /** Returns the applied groups of the leader; empty while there is no leader. */
  public Optional<GroupView> groups() {
    Optional<Leadership> leadership = dataGroup.replication().leadership();
    Optional<LeaderReplica> led = dataGroup.localLeader();
    if (leadership.isEmpty() || led.isEmpty() || !dataGroup.confirmLeadership()) {
      return Optional.empty();
    }
    if (coordinateFrom(leadership.get().term(), led.get())) {
      polls.wakeAll();
    }
    return Optional.of(led.get().groups());
  }

  private <T> ServiceResult<GrantedValue<T>> decide(
      Optional<Coordination> expected,
      CommitTransaction promise,
      Function<DecisionContext, Decision<T>> decide) {
    Optional<Leadership> leadership = dataGroup.replication().leadership();
    Optional<LeaderReplica> led = dataGroup.localLeader();
    if (leadership.isEmpty()
        || led.isEmpty()
        || !leadership.equals(dataGroup.replication().leadership())) {
      return ServiceResult.rejected(noLeader());
    }
    Coordination taken;
    Decision<T> decision;
    CoordinatorBatch awaited;
    List<Ticket> woken;
    if (coordinateFrom(leadership.get().term(), led.get())) {
      polls.wakeAll();
    }
    synchronized (lock) {
      boolean isCurrent = coordination != null && coordination.term == leadership.get().term();
      taken = isCurrent ? coordination : null;
      if (expected.isPresent() && !expected.get().equals(taken)) {
        return ServiceResult.rejected(changed());
      }
      if (taken == null) {
        return ServiceResult.rejected(noLeader());
      }
      topics = TopicsSnapshot.of(cluster, topics);
      decision =
          decide.apply(
              new DecisionContext(
                  taken.coordinators,
                  topics,
                  LeaderOffsets.confirmedSince(cluster, taken.beganNanos),
                  clock.millis(),
                  clock::ageMs));
      awaited = enqueue(taken, decision, promise);
      woken = taken.coordinators.classic().drainWakeups();
    }
    woken.forEach(one -> polls.wake(new MemberKey(one.group(), one.member().memberId())));
    return switch (decision.outcome()) {
      case Decision.Denied<T>(GroupError refusal) ->
          ServiceResult.rejected(CoordinatorErrors.refusal(refusal, cluster.view()));
      case Decision.Granted<T>(T value) ->
          switch (awaited == null ? RoundFate.COMMITTED : awaited.await()) {
            case COMMITTED -> ServiceResult.ok(new GrantedValue<>(value, taken));
            // Nothing was changed. A caller who waits for a leader decides again.
            case REFUSED -> ServiceResult.rejected(expected.isEmpty() ? noLeader() : changed());
            case UNKNOWN -> ServiceResult.rejected(changed());
          };
    };
  }

  /**
   * Installs a coordinator for this term, unless one of this or a newer term exists. Returns
   * whether it did so.
   */
  private boolean coordinateFrom(long term, LeaderReplica led) {
    synchronized (lock) {
      if (closed || settling || (coordination != null && coordination.term >= term)) {
        return false;
      }
      if (coordination != null) {
        replaced(coordination);
      }
      coordination =
          new Coordination(term, new Coordinators(led.groups(), cluster.groupMemoryLimit()));
    }
    LOG.debug(
        "coordinating consumer groups: cluster={} group={} term={}",
        cluster.name(),
        dataGroup.number(),
        term);
    return true;
  }

  /**
   * Adds the decision's records to the rounds. Returns the round that the answer waits for; null if
   * there is none.
   */
  private @Nullable CoordinatorBatch enqueue(
      Coordination taken, Decision<?> decision, CommitTransaction promise) {
    if (!decision.records().isEmpty()) {
      CoordinatorBatch last = taken.rounds.peekLast();
      for (DecidedRecords records : DecidedRecords.of(decision.records())) {
        if (last == null || !last.hasRoomFor(records, promise)) {
          last = new CoordinatorBatch();
          taken.rounds.addLast(last);
        }
        last.add(records, promise);
      }
      last.decidedUpTo(decision.sequence());
      if (!taken.sending) {
        Thread.ofVirtual().name("coordinator-" + dataGroup.number()).start(() -> send(taken));
        taken.sending = true; // sends once the lock is free
      }
    }
    for (CoordinatorBatch round : taken.rounds) {
      if (round.upTo() >= decision.sequence() && decision.sequence() > 0) {
        return round;
      }
    }
    return null;
  }

  /**
   * Sends the rounds. After any failure, the waiting callers are answered and a later coordinator
   * can send.
   */
  private void send(Coordination sender) {
    try {
      sendAll(sender);
    } catch (RuntimeException | Error e) {
      LOG.error(
          "consumer group decisions not sent: cluster={} group={}",
          cluster.name(),
          dataGroup.number(),
          e);
      settle(sender, "an internal error");
    }
  }

  private void sendAll(Coordination sender) {
    CoordinatorBatch round = nextRound(sender);
    while (round != null && send(sender, round)) {
      round = nextRound(sender);
    }
  }

  /** Sends a round, whose fate is settled in any case. Returns whether another one may follow. */
  private boolean send(Coordination sender, CoordinatorBatch round) {
    Optional<String> unknown = Optional.empty();
    try {
      switch (append(sender, round)) {
        case CommandResult.Appended _, CommandResult.Done _ -> committed(sender, round);
        case CommandResult.NotAppended refused -> {
          refused(sender, refused.detail());
          round.settle(RoundFate.REFUSED);
        }
        case CommandResult.SequenceExists _,
            CommandResult.IdsChecked _,
            CommandResult.QueueOutcome _,
            CommandResult.TransactionOutcome _,
            CommandResult.Duplicate _ ->
            throw new IllegalStateException("nothing was claimed");
        case CommandResult.Unknown outcome -> unknown = Optional.of(outcome.detail());
      }
    } finally {
      round.settle(RoundFate.UNKNOWN); // has no effect once the fate is known
    }
    unknown.ifPresent(reason -> settle(sender, reason));
    return unknown.isEmpty();
  }

  /** Closes the first round, so that it can be sent; returns null if there is none. */
  private @Nullable CoordinatorBatch nextRound(Coordination sender) {
    synchronized (lock) {
      CoordinatorBatch round = sender.rounds.peekFirst();
      if (round == null) {
        sender.sending = false;
      } else {
        round.close();
      }
      return round;
    }
  }

  private CommandResult append(Coordination sender, CoordinatorBatch round) {
    Optional<Topic> offsets = cluster.view().topic(Names.CONSUMER_OFFSETS);
    if (offsets.isEmpty()) {
      return new CommandResult.NotAppended(
          CommandResult.Reason.NO_SUCH_PARTITION, "the cluster is not ready");
    }
    List<Event> events = round.events();
    if (!round.promise().equals(CommitTransaction.EMPTY)) {
      return promise(sender, round);
    }
    PartitionAppend share =
        new PartitionAppend(
            offsets.get().id(),
            dataGroup.number() - 1,
            Compression.NONE,
            events,
            clock.millis(),
            new PartitionAppend.Condition.Term(sender.term),
            System.nanoTime() + SEND_TIMEOUT.toNanos());
    return dataGroup.accumulator().append(share).await();
  }

  /** Makes the round's records a part of its promise, so that both are applied or neither. */
  private CommandResult promise(Coordination sender, CoordinatorBatch round) {
    var records =
        new TransactionPart(
            dataGroup.number(), TransactionPart.ANY_GROUP_COUNT, appending(round.events()));
    CommitTransaction whole =
        round.promise().merge(new CommitTransaction(Optional.empty(), List.of(records)));
    return switch (dataGroup
        .accumulator()
        .submitInTerm(sender.term, List.of(OfTransaction.of(whole)))) {
      case ProposalOutcome.Applied applied
          when applied
              .result()
              .equals(List.of(new CommandResult.TransactionOutcome(TransactionResult.DONE))) ->
          CommandResult.DONE;
      case ProposalOutcome.Unknown(String reason) -> new CommandResult.Unknown(reason);
      case ProposalOutcome refused ->
          new CommandResult.NotAppended(CommandResult.Reason.DOES_NOT_APPLY, refused.toString());
    };
  }

  /**
   * Returns the payload of an entry that appends these records; empty if one entry cannot hold
   * them.
   */
  public Optional<ByteBuffer> entryOf(List<GroupRecord> records) {
    List<DecidedRecords> pieces = DecidedRecords.of(records);
    return pieces.size() == 1
        ? Optional.of(appending(pieces.getFirst().events()))
        : Optional.empty();
  }

  private ByteBuffer appending(List<Event> records) {
    UUID offsets = cluster.view().topic(Names.CONSUMER_OFFSETS).orElseThrow().id();
    ByteBuffer batch =
        dataGroup
            .accumulator()
            .buildBatch(new PartitionAppend.Events(Compression.NONE, records, clock.millis()));
    return DataEntryCodec.encode(
        List.of(new DataCommand.Append(offsets, dataGroup.number() - 1, batch, Optional.empty())));
  }

  private void committed(Coordination sender, CoordinatorBatch round) {
    synchronized (lock) {
      sender.coordinators.markApplied(round.upTo());
      sender.rounds.remove(round);
    }
    round.settle(RoundFate.COMMITTED);
    round.changedMembers().forEach(polls::wake);
  }

  private void refused(Coordination sender, String reason) {
    LOG.info(
        "consumer group decisions refused: cluster={} group={} term={}: {}",
        cluster.name(),
        dataGroup.number(),
        sender.term,
        reason);
    synchronized (lock) {
      sender.coordinators.rollback();
      endAll(sender, RoundFate.REFUSED);
    }
    polls.wakeAll();
  }

  /**
   * Handles an unknown outcome. The round may still be applied, so nothing is decided until its
   * outcome is known.
   */
  private void settle(Coordination sender, String reason) {
    LOG.warn(
        "consumer group decisions of unknown outcome: cluster={} group={} term={}: {}",
        cluster.name(),
        dataGroup.number(),
        sender.term,
        reason);
    synchronized (lock) {
      endAll(sender, RoundFate.UNKNOWN);
      sender.sending = false;
      if (!isCurrent(sender)) {
        return;
      }
      coordination = null;
      settling = true;
    }
    polls.wakeAll();
    while (!isSettledOrComplain(sender.term)) {
      LockSupport.parkNanos(SETTLE_PAUSE.toNanos());
    }
    synchronized (lock) {
      settling = false;
    }
  }

  /**
   * Returns whether the outcome is known. After a failure the caller asks again, as no other
   * coordinator may decide before.
   */
  private boolean isSettledOrComplain(long term) {
    try {
      return isSettled(term);
    } catch (RuntimeException | Error e) {
      LOG.error(
          "not settled: cluster={} group={} term={}", cluster.name(), dataGroup.number(), term, e);
      return closed;
    }
  }

  /**
   * Returns whether the outcome of the earlier rounds is known. This is so once a later entry is
   * applied, or once a newer leader is ready: it has applied every surviving entry. Also returns
   * true if the runner is closed.
   */
  private boolean isSettled(long term) {
    Optional<Leadership> leadership = dataGroup.replication().leadership();
    if (leadership.isPresent() && leadership.get().term() > term) {
      return true;
    }
    return dataGroup.accumulator().submitAndAwait(List.of()).equals(CommandResult.DONE) || closed;
  }

  /** Ends the coordination because the cluster ends. Waiting polls are woken and find that out. */
  void close() {
    synchronized (lock) {
      closed = true;
      if (coordination != null) {
        endAll(coordination, RoundFate.UNKNOWN);
        coordination = null;
      }
    }
    polls.wakeAll();
  }

  private boolean isCurrent(Coordination candidate) {
    return candidate.equals(coordination);
  }

  /**
   * Ends the coordinator of an older term. Its round that was sent still gets its fate from its
   * sender; the others will never be sent.
   */
  private static void replaced(Coordination former) {
    former.rounds.removeIf(CoordinatorBatch::isClosed);
    endAll(former, RoundFate.REFUSED);
  }

  private static void endAll(Coordination failed, RoundFate fate) {
    failed.rounds.forEach(round -> round.settle(fate));
    failed.rounds.clear();
    failed.coordinators.shutdown();
  }

  /** Returns a refusal if the cluster was deleted. */
  public Optional<ServiceError> deleted() {
    return DeletionChecks.cluster(directory, cluster);
  }

  private ServiceError noLeader() {
    return deleted().orElseGet(() -> CoordinatorErrors.noLeader("the group's coordinator"));
  }

  private static ServiceError changed() {
    return ServiceError.of(
            ErrorCode.COORDINATOR_CHANGED,
            "the group's coordinator has changed meanwhile; ask again")
        .retrySoon();
  }
}
