package io.ottla.service.consumer.poll;

import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.PartitionWaiters.Waiter;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.content.filter.Filter;
import io.ottla.content.filter.ReadFilter;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.coordinator.ConsumerLookup.ConsumerRef;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.coordinator.CoordinatorRuntime.DecisionContext;
import io.ottla.service.coordinator.CoordinatorRuntime.GrantedValue;
import io.ottla.service.coordinator.DeletionChecks;
import io.ottla.service.fetch.StartOffsets;
import io.ottla.service.fetch.reader.BatchReader;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.state.group.GroupReply.Delivered;
import io.ottla.state.group.GroupReply.MemberKey;
import io.ottla.state.group.GroupReply.Membership;
import io.ottla.state.group.GroupReply.PollPlan;
import io.ottla.state.group.GroupRequest;
import io.ottla.state.group.PollStatus;
import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.decision.GroupError;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.Member.Ownership;
import io.ottla.state.group.model.Member.Subscription;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.partition.PartitionId;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An in-progress poll of a group member. It reads the partitions assigned by the coordinator, waits
 * for events if necessary, and delivers them once or, for a stream, repeatedly. Only {@link
 * #deliver} advances the member's position.
 *
 * <p>Not thread-safe, except that any thread may call {@link #wake} and {@link #abandon}.
 */
public final class MemberPoll implements AutoCloseable {
  /**
   * Maximum wait while the initial position of a partition is unresolved because it has no leader
   * or its committed offset is unstable.
   */
  private static final Duration POSITION_RETRY_BACKOFF = Duration.ofMillis(250);

  private static final Duration UNTIL_SESSION_TIMEOUT = Duration.ofDays(1);

  private final ConsumerRef consumerRef;
  private final CoordinatorRuntime runtime;
  private final GrantedValue<PollPlan> grantedPlan;
  private final BatchReader batchReader;
  private final ReadLimits limits;
  private final ReadFilter filter;
  private final Map<UUID, String> topicNames = new HashMap<>();
  private PollFetcher fetcher;

  /** Applied index of the last checked metadata view if it contained all topics, otherwise -1. */
  private long topicsVerifiedAtIndex = -1;

  /** Null until {@link #register} is called. */
  private volatile @Nullable Waiter waiter;

  /** Whether the client has stopped waiting for the response. */
  private volatile boolean abandoned;

  private MemberPoll(
      ConsumerRef consumerRef,
      CoordinatorRuntime runtime,
      GrantedValue<PollPlan> grantedPlan,
      BatchReader batchReader,
      ReadLimits limits,
      ReadFilter filter) {
    this.filter = filter;
    this.consumerRef = consumerRef;
    this.runtime = runtime;
    this.grantedPlan = grantedPlan;
    this.batchReader = batchReader;
    this.limits = limits;
    this.fetcher = newFetcher(grantedPlan.value().positions());
    Membership membership = grantedPlan.value().membership();
    membership.assigned().forEach((p, ownership) -> topicNames.put(p.topicId(), ownership.topic()));
    membership.revoking().forEach((p, ownership) -> topicNames.put(p.topicId(), ownership.topic()));
    if (topicNames.isEmpty()) {
      // Track the subscribed topics, so that a member without partitions also detects a deletion.
      subscription()
          .map(Subscription::topics)
          .orElse(List.of())
          .forEach(name ->
              consumerRef
                  .cluster()
                  .view()
                  .topic(name)
                  .ifPresent(t -> topicNames.put(t.id(), t.name())));
    }
  }

  /**
   * Starts a poll: obtains the assignment from the coordinator and initializes missing positions.
   * The caller must close the returned poll.
   */
  public static MemberPoll begin(
      ConsumerRef consumerRef,
      CoordinatorRuntime runtime,
      BatchReader batchReader,
      GroupRequest.Poll request,
      ReadLimits limits) {
    return create(consumerRef, runtime, plan(consumerRef, runtime, request), batchReader, limits);
  }

  /**
   * Starts the poll that follows this one in a stream. After a seek, it ignores the request's
   * cursor. Fails with {@code POLL_SUPERSEDED} if a newer request has superseded this poll. Both
   * checks run under the coordinator's lock, so that the stream neither undoes a seek nor
   * supersedes that request. The caller must close both polls.
   */
  public MemberPoll beginNext(GroupRequest.Poll request) {
    // Checked only once: on a retry, the newer poll could be this call's own first attempt.
    var isFirstAttempt = new AtomicBoolean(true);
    var next = new AtomicReference<>(request);
    Function<DecisionContext, Decision<PollPlan>> start =
        context -> {
          PollStatus status = status();
          if (isFirstAttempt.getAndSet(false) && status == PollStatus.SUPERSEDED) {
            return Decision.denied(new GroupError.PollSuperseded());
          }
          if (status == PollStatus.REPOSITIONED) {
            next.set(request.withCursor(context.http().currentCursor(grantedPlan.value())));
          }
          return startPoll(context, Objects.requireNonNull(next.get()));
        };
    return create(consumerRef, runtime, plan(consumerRef, runtime, start), batchReader, limits);
  }

  /** Creates the poll for a plan, if the principal may read all of its assigned topics. */
  private static MemberPoll create(
      ConsumerRef consumerRef,
      CoordinatorRuntime runtime,
      GrantedValue<PollPlan> grantedPlan,
      BatchReader batchReader,
      ReadLimits limits) {
    PollPlan plan = grantedPlan.value();
    List<String> topics =
        plan.membership().assigned().values().stream().map(Ownership::topic).distinct().toList();
    consumerRef.inGroup().checkTopics(topics);
    ReadFilter filter = ReadFilter.of(Filter.compileIfPresent(plan.filter()));
    limits.reserveReaderMemory(filter.memoryBytes());
    return new MemberPoll(consumerRef, runtime, grantedPlan, batchReader, limits, filter);
  }

  /**
   * Obtains the member's assignment and initializes missing positions, without reading events. An
   * initial position at the log end or at a timestamp is also committed. Retries if the coordinator
   * changes.
   */
  public static GrantedValue<PollPlan> plan(
      ConsumerRef consumerRef, CoordinatorRuntime runtime, GroupRequest.Poll request) {
    return plan(consumerRef, runtime, context -> startPoll(context, request));
  }

  private static GrantedValue<PollPlan> plan(
      ConsumerRef consumerRef,
      CoordinatorRuntime runtime,
      Function<DecisionContext, Decision<PollPlan>> start) {
    return LeaderRetry.callAcrossCoordinators(
        consumerRef.cluster(), () -> planOnce(consumerRef, runtime, start), () -> true);
  }

  private static Decision<PollPlan> startPoll(DecisionContext context, GroupRequest.Poll request) {
    return context.http().poll(request, context.topics(), context.bounds(), context.nowMs());
  }

  private static GrantedValue<PollPlan> planOnce(
      ConsumerRef consumerRef,
      CoordinatorRuntime runtime,
      Function<DecisionContext, Decision<PollPlan>> start) {
    GrantedValue<PollPlan> grantedPlan = runtime.decideFor(consumerRef.consumer().owner(), start);
    // Wake any older poll of this member, so that it detects that it was superseded.
    runtime.polls().wake(new MemberKey(consumerRef.consumer().group(), consumerRef.memberId()));
    PollPlan plan = grantedPlan.value();
    if (plan.unresolvedStarts().isEmpty()) {
      return grantedPlan;
    }
    ServingCluster cluster = consumerRef.cluster();
    Map<TopicPartition, Long> offsets =
        LeaderRetry.call(cluster, () -> StartOffsets.resolve(cluster, plan.unresolvedStarts()));
    if (offsets.isEmpty()) {
      return grantedPlan;
    }
    PollPlan updatedPlan =
        runtime.decide(
            grantedPlan.coordinator(),
            context ->
                context
                    .http()
                    .initializePositions(plan, offsets, context.bounds(), context.nowMs()));
    return new GrantedValue<>(updatedPlan, grantedPlan.coordinator());
  }

  /** Excludes partitions from this poll. The member's positions in them do not change. */
  void excludePaused(Set<PollResult.NamedPartition> paused) {
    if (!paused.isEmpty()) {
      PollPlan plan = grantedPlan.value();
      Map<TopicPartition, Long> positions = new HashMap<>(plan.positions());
      positions
          .keySet()
          .removeIf(partition -> paused.contains(PollResponses.toNamedPartition(plan, partition)));
      fetcher = newFetcher(positions);
    }
  }

  /**
   * Reports as skipped those positions of a client's cursor at which this poll does not continue,
   * because their topic or their consumer was deleted.
   */
  public void reportLostPositions(Cursor cursor) {
    boolean isOwnCursor = cursor.memberId().equals(consumerRef.memberId());
    Map<TopicPartition, Long> starts = grantedPlan.value().positions();
    Set<UUID> newTopics = new HashSet<>(topicNames.keySet());
    cursor.positions().keySet().forEach(partition -> newTopics.remove(partition.topicId()));
    for (var entry : cursor.positions().entrySet()) {
      TopicPartition partition = entry.getKey();
      long offset = entry.getValue().nextOffset();
      if (consumerRef.cluster().view().topic(partition.topicId()).isEmpty()) {
        for (UUID topicId : newTopics) {
          fetcher.reportLostPosition(new TopicPartition(topicId, partition.partition()), offset);
        }
      } else if (!isOwnCursor && starts.getOrDefault(partition, offset) != offset) {
        fetcher.reportLostPosition(partition, offset);
      }
    }
  }

  private PollFetcher newFetcher(Map<TopicPartition, Long> positions) {
    return new PollFetcher(
        consumerRef.cluster(),
        batchReader,
        positions,
        grantedPlan.value().leaderEpochs(),
        limits,
        batchReader
            .scans()
            .start(
                filter,
                consumerRef.cluster().keyIndex(),
                topicNames::get,
                consumerRef.authorization().permissions(),
                limits.quota()));
  }

  /**
   * Reads the available events without waiting for new ones.
   *
   * @return whether this call or an earlier one produced a result to deliver
   */
  public boolean fetch() {
    return fetcher.fetch();
  }

  /** Like {@link #fetch}, for the first read of a poll, which may wait for other polls. */
  boolean fetchPaced() throws InterruptedException {
    return fetcher.fetchPaced(limits);
  }

  /** Returns whether there are events, skipped offsets or an error to deliver. */
  boolean hasResult() {
    return fetcher.hasResult();
  }

  /**
   * Returns the status of this poll. After a coordinator change it is {@code REASSIGNED}, and the
   * member has to poll again.
   */
  public PollStatus status() {
    return runtime
        .inspect(
            grantedPlan.coordinator(), coordinator -> coordinator.pollStatus(grantedPlan.value()))
        .orElse(PollStatus.REASSIGNED);
  }

  /**
   * Returns the member's subscription, or empty if the coordinator has changed or the member is
   * unknown.
   */
  public Optional<Subscription> subscription() {
    PollPlan plan = grantedPlan.value();
    return runtime
        .inspect(
            grantedPlan.coordinator(),
            coordinator ->
                coordinator
                    .latestView()
                    .group(plan.group())
                    .flatMap(group -> group.member(plan.memberId())))
        .flatMap(member -> member)
        .map(Member::subscription);
  }

  /**
   * Throws {@link ServiceException} if the cluster, any topic that this poll reads, or all
   * subscribed topics were deleted.
   */
  public void checkDeleted() {
    runtime.checkClusterDeleted();
    checkAnyTopicDeleted();
    checkAllTopicsDeleted();
  }

  private void checkAnyTopicDeleted() {
    ClusterView view = consumerRef.cluster().view();
    if (view.appliedIndex() == topicsVerifiedAtIndex) {
      return;
    }
    boolean allTopicsExist = true;
    for (Map.Entry<UUID, String> topic : topicNames.entrySet()) {
      allTopicsExist &= view.topic(topic.getKey()).isPresent();
      DeletionChecks.checkTopic(consumerRef.cluster(), topic.getKey(), topic.getValue());
    }
    topicsVerifiedAtIndex = allTopicsExist ? view.appliedIndex() : -1;
  }

  private boolean isAnyTopicDeleted() {
    try {
      checkAnyTopicDeleted();
      return false;
    } catch (ServiceException e) {
      return true;
    }
  }

  /** Throws {@link ServiceException} if the cluster or all subscribed topics were deleted. */
  void checkAllTopicsDeleted() {
    boolean mayAllBeDeleted = topicNames.isEmpty() || isAnyTopicDeleted();
    runtime.checkClusterDeleted();
    if (mayAllBeDeleted) {
      subscription()
          .ifPresent(subscribed ->
              DeletionChecks.checkAnyTopicExists(consumerRef.cluster(), subscribed.topics()));
    }
  }

  /** Returns whether any of the member's partitions are being revoked. */
  public boolean hasPendingRevocation() {
    return !grantedPlan.value().membership().revoking().isEmpty();
  }

  /**
   * Returns whether the initial position of any partition could not be resolved. The next poll
   * retries the lookup.
   */
  public boolean hasUnresolvedPositions() {
    PollPlan plan = grantedPlan.value();
    return plan.positions().size() < plan.membership().assigned().size();
  }

  /**
   * Blocks until there is a result, the timeout expires, the poll is abandoned or its status
   * changes.
   */
  void await(Duration maxWait) throws InterruptedException {
    Duration timeout = capWait(maxWait);
    long startNanos = System.nanoTime();
    register();
    while (!fetcher.fetch() && !abandoned && status() == PollStatus.CURRENT) {
      long remainingNanos = timeout.toNanos() - (System.nanoTime() - startNanos);
      if (remainingNanos <= 0) {
        return;
      }
      requireWaiter().await(remainingNanos);
    }
  }

  /**
   * Blocks until the next wakeup or until the timeout expires. Requires a prior call to {@link
   * #register}.
   */
  public void awaitOnce(Duration maxWait) throws InterruptedException {
    requireWaiter().await(capWait(maxWait).toNanos());
  }

  private Waiter requireWaiter() {
    return Objects.requireNonNull(waiter, "the poll is not registered for wakeups");
  }

  private Duration capWait(Duration maxWait) {
    return hasUnresolvedPositions() && maxWait.compareTo(POSITION_RETRY_BACKOFF) > 0
        ? POSITION_RETRY_BACKOFF
        : maxWait;
  }

  /**
   * Registers this poll for wakeups on new events, leadership changes and coordinator
   * notifications. Idempotent.
   */
  public void register() {
    if (waiter == null) {
      List<PartitionId> partitions =
          grantedPlan.value().membership().assigned().keySet().stream()
              .map(p -> new PartitionId(p.topicId(), p.partition()))
              .toList();
      waiter = consumerRef.cluster().waiters().register(partitions);
      runtime.polls().add(memberKey(), waiter);
    }
  }

  private MemberKey memberKey() {
    return new MemberKey(grantedPlan.value().group(), grantedPlan.value().memberId());
  }

  /**
   * Abandons the poll because the client has disconnected. The poll stops waiting and delivers
   * nothing.
   */
  void abandon() {
    abandoned = true;
    wake();
  }

  /**
   * Notifies the coordinator that the client's connection was closed.
   *
   * @param gracePeriod how long the member has to reconnect
   */
  public void onDisconnect(Duration gracePeriod) {
    try {
      runtime.decide(
          grantedPlan.coordinator(),
          context ->
              context
                  .http()
                  .onDisconnect(grantedPlan.value(), gracePeriod.toMillis(), context.nowMs()));
    } catch (ServiceException e) {
      // The member's session times out instead.
    }
  }

  /**
   * Wakes the thread blocked in this poll. If none is blocked, the next wait returns immediately.
   * Has no effect before {@link #register}.
   */
  public void wake() {
    Waiter currentWaiter = waiter;
    if (currentWaiter != null) {
      currentWaiter.wake();
    }
  }

  /**
   * The result of one delivery.
   *
   * @param delivered the member's state after the delivery
   * @param isFull whether a limit was reached, so that more events may be available immediately
   * @param hasFilteredEvents whether the member has a filter and has advanced, with or without a
   *     match
   */
  public record PollDelivery(
      PollResult result, Delivered delivered, boolean isFull, boolean hasFilteredEvents) {}

  /**
   * Returns the fetched events and advances the member's position past them. The poll can then
   * fetch again.
   */
  public PollDelivery deliver() {
    if (abandoned) {
      onDisconnect(UNTIL_SESSION_TIMEOUT);
      throw new ServiceException(ErrorCode.NOT_READY, "the client has disconnected");
    }
    if (fetcher.error().isPresent()) {
      throw fetcher.error().get().exception();
    }
    PollPlan plan = grantedPlan.value();
    PollFetcher completedFetch = fetcher;
    Delivered delivered =
        runtime.decide(
            grantedPlan.coordinator(),
            context ->
                context
                    .http()
                    .completePoll(
                        plan, completedFetch.nextOffsets(), context.bounds(), context.nowMs()));
    fetcher = completedFetch.nextFetcher(limits, delivered.accepted());
    return new PollDelivery(
        PollResponses.build(consumerRef, plan, completedFetch, delivered),
        delivered,
        completedFetch.isFull(),
        !filter.selectsAll() && !completedFetch.nextOffsets().isEmpty());
  }

  @Override
  public void close() {
    Waiter currentWaiter = waiter;
    if (currentWaiter != null) {
      runtime.polls().remove(memberKey(), currentWaiter);
      currentWaiter.close();
    }
  }
}
