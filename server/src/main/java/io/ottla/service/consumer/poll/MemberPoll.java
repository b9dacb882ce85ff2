package io.ottla.service.consumer.poll;

import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.PartitionWaiters.Waiter;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.poll.PollEvents.PollResult;
import io.ottla.service.coordinator.ConsumerLookup.FoundConsumer;
import io.ottla.service.coordinator.CoordinatorRuntime;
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
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.Member.Ownership;
import io.ottla.state.group.model.Member.Subscription;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.partition.PartitionId;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A member's poll that is under way. The coordinator has decided which partitions the poll may
 * read. The poll reads them, waits if necessary, and delivers events: once or, for a stream,
 * repeatedly. The member's position moves only with {@link #deliver}. One owner at a time; any
 * thread may {@link #wake} the poll.
 */
public final class MemberPoll implements AutoCloseable {
  /** The longest wait of a poll while some of its partitions have no leader to start at. */
  private static final Duration UNSTARTED_WAIT = Duration.ofMillis(250);

  private static final Duration AS_LONG_AS_SESSION = Duration.ofDays(1);

  private final FoundConsumer found;
  private final CoordinatorRuntime runner;
  private final GrantedValue<PollPlan> granted;
  private final BatchReader batches;
  private final ReadLimits limits;
  private final Map<UUID, String> topics = new HashMap<>();
  private PartitionPull pull;

  /** The applied index of the last checked cluster view if that view had all topics, else -1. */
  private long undeletedAt = -1;

  /** The waiter of this poll; null before {@link #register}. */
  private volatile @Nullable Waiter waiter;

  /** Says whether nobody waits for the answer any more. */
  private volatile boolean abandoned;

  private MemberPoll(
      FoundConsumer found,
      CoordinatorRuntime runner,
      GrantedValue<PollPlan> granted,
      BatchReader batches,
      ReadLimits limits) {
    this.found = found;
    this.runner = runner;
    this.granted = granted;
    this.batches = batches;
    this.limits = limits;
    this.pull = pull(granted.value().positions());
    Membership membership = granted.value().membership();
    membership.assigned().forEach((p, owned) -> topics.put(p.topicId(), owned.topic()));
    membership.revoking().forEach((p, owned) -> topics.put(p.topicId(), owned.topic()));
    if (topics.isEmpty()) {
      // A member without a partition has to learn of a deletion, too.
      subscription()
          .map(Subscription::topics)
          .orElse(List.of())
          .forEach(
              name ->
                  found.cluster().view().topic(name).ifPresent(t -> topics.put(t.id(), t.name())));
    }
  }

  /**
   * Begins a poll. The coordinator assigns partitions, and partitions without a position get one.
   */
  public static ServiceResult<MemberPoll> begin(
      FoundConsumer found,
      CoordinatorRuntime runner,
      BatchReader batches,
      GroupRequest.Poll request,
      ReadLimits limits) {
    return plan(found, runner, request)
        .then(granted -> permitted(found, granted))
        .map(granted -> new MemberPoll(found, runner, granted, batches, limits));
  }

  /** Refuses a poll that would read a topic which the caller may not read. */
  private static ServiceResult<GrantedValue<PollPlan>> permitted(
      FoundConsumer found, GrantedValue<PollPlan> granted) {
    if (found.permit().isUnlimited()) {
      return ServiceResult.ok(granted);
    }
    return granted.value().membership().assigned().values().stream()
        .map(Ownership::topic)
        .distinct()
        .flatMap(topic -> refusal(found, topic).stream())
        .findAny()
        .<ServiceResult<GrantedValue<PollPlan>>>map(ServiceResult::rejected)
        .orElseGet(() -> ServiceResult.ok(granted));
  }

  private static Optional<ServiceError> refusal(FoundConsumer found, String topic) {
    Optional<String> group = Optional.of(found.consumer().group());
    return found.permit().checkTopic(found.cluster().name(), topic, group);
  }

  /**
   * Begins a poll that reads nothing. The member's partitions get their first offsets. A partition
   * that starts at its end or at a time also gets a commit there. If the coordinator changes on the
   * way, the poll begins again with the next one.
   */
  public static ServiceResult<GrantedValue<PollPlan>> plan(
      FoundConsumer found, CoordinatorRuntime runner, GroupRequest.Poll request) {
    return LeaderRetry.callAcrossCoordinators(
        found.cluster(), () -> planOnce(found, runner, request), () -> true);
  }

  private static ServiceResult<GrantedValue<PollPlan>> planOnce(
      FoundConsumer found, CoordinatorRuntime runner, GroupRequest.Poll request) {
    return runner
        .decide(s -> s.coordinator().poll(request, s.topics(), s.bounds(), s.nowMs()))
        .then(
            granted -> {
              // If an older poll of the member waits, it now learns that it is superseded.
              runner.polls().wake(new MemberKey(request.group(), request.memberId()));
              return start(found.cluster(), runner, granted);
            });
  }

  /** Excludes partitions from this poll. The member's positions in them do not change. */
  MemberPoll without(Set<PollResult.NamedPartition> paused) {
    if (!paused.isEmpty()) {
      PollPlan plan = granted.value();
      Map<TopicPartition, Long> read = new HashMap<>(plan.positions());
      read.keySet().removeIf(partition -> paused.contains(PollResponses.name(plan, partition)));
      pull = pull(read);
    }
    return this;
  }

  private PartitionPull pull(Map<TopicPartition, Long> positions) {
    return new PartitionPull(
        found.cluster(), batches, positions, granted.value().leaderEpochs(), limits);
  }

  private static ServiceResult<GrantedValue<PollPlan>> start(
      ServingCluster cluster, CoordinatorRuntime runner, GrantedValue<PollPlan> granted) {
    PollPlan plan = granted.value();
    if (plan.unresolvedStarts().isEmpty()) {
      return ServiceResult.ok(granted);
    }
    return LeaderRetry.call(cluster, () -> StartOffsets.find(cluster, plan.unresolvedStarts()))
        .then(offsets -> startAt(runner, granted, offsets));
  }

  private static ServiceResult<GrantedValue<PollPlan>> startAt(
      CoordinatorRuntime runner,
      GrantedValue<PollPlan> granted,
      Map<TopicPartition, Long> offsets) {
    if (offsets.isEmpty()) {
      return ServiceResult.ok(granted);
    }
    return runner
        .decide(
            granted.coordination(),
            s ->
                s.coordinator()
                    .initializePositions(granted.value(), offsets, s.bounds(), s.nowMs()))
        .map(started -> new GrantedValue<>(started, granted.coordination()));
  }

  /**
   * Reads the events that are available. Returns whether there is something to answer, read now or
   * before.
   */
  public boolean look() {
    return pull.look();
  }

  /** Returns whether the poll has read something to answer. */
  boolean hasFound() {
    return pull.hasFound();
  }

  /**
   * Returns the standing of the poll. After a change of the coordinator, the member has to poll
   * again.
   */
  public PollStatus standing() {
    return runner
        .look(granted.coordination(), coordinator -> coordinator.pollStatus(granted.value()))
        .orElse(PollStatus.REASSIGNED);
  }

  /**
   * Returns the member's subscription; empty if the coordinator has changed or does not know the
   * member.
   */
  public Optional<Subscription> subscription() {
    PollPlan plan = granted.value();
    return runner
        .look(
            granted.coordination(),
            coordinator ->
                coordinator
                    .latestView()
                    .group(plan.group())
                    .flatMap(group -> group.member(plan.memberId())))
        .flatMap(member -> member)
        .map(Member::subscription);
  }

  /**
   * Returns a refusal if the cluster or a topic that the poll reads was deleted. Also refuses if
   * all topics that the member subscribed to were deleted.
   */
  public Optional<ServiceError> deletedUnderWay() {
    return runner.deleted().or(this::deletedTopic).or(this::nothingLeft);
  }

  private Optional<ServiceError> deletedTopic() {
    ClusterView view = found.cluster().view();
    if (view.appliedIndex() == undeletedAt) {
      return Optional.empty();
    }
    boolean allThere = true;
    for (Map.Entry<UUID, String> topic : topics.entrySet()) {
      allThere &= view.topic(topic.getKey()).isPresent();
      Optional<ServiceError> refusal =
          DeletionChecks.topic(found.cluster(), topic.getKey(), topic.getValue());
      if (refusal.isPresent()) {
        return refusal;
      }
    }
    undeletedAt = allThere ? view.appliedIndex() : -1;
    return Optional.empty();
  }

  /** Returns a refusal if the cluster or all topics that the member subscribed to were deleted. */
  Optional<ServiceError> nothingLeft() {
    boolean mayBe = topics.isEmpty() || deletedTopic().isPresent();
    return runner
        .deleted()
        .or(
            () ->
                mayBe
                    ? subscription()
                        .flatMap(wanted -> DeletionChecks.allOf(found.cluster(), wanted.topics()))
                    : Optional.empty());
  }

  /** Returns whether the member has to release partitions. */
  public boolean revokes() {
    return !granted.value().membership().revoking().isEmpty();
  }

  /**
   * Returns whether the first offset of some partitions could not be looked up. The next poll tries
   * again.
   */
  public boolean hasUnstarted() {
    return !granted.value().unresolvedStarts().isEmpty();
  }

  /**
   * Waits until there is something to answer or the time is over. The wait also ends when the poll
   * is abandoned or its standing changes.
   */
  void await(Duration maxWait) throws InterruptedException {
    Duration longest = atMost(maxWait);
    long startNanos = System.nanoTime();
    register();
    while (!pull.look() && !abandoned && standing() == PollStatus.CURRENT) {
      long leftNanos = longest.toNanos() - (System.nanoTime() - startNanos);
      if (leftNanos <= 0) {
        return;
      }
      registered().await(leftNanos);
    }
  }

  /** Waits until something may have changed, the poll is woken, or the time is over. */
  public void awaitOnce(Duration maxWait) throws InterruptedException {
    registered().await(atMost(maxWait).toNanos());
  }

  private Waiter registered() {
    return Objects.requireNonNull(waiter, "not registered");
  }

  private Duration atMost(Duration maxWait) {
    return hasUnstarted() && maxWait.compareTo(UNSTARTED_WAIT) > 0 ? UNSTARTED_WAIT : maxWait;
  }

  /** Registers the poll, so that new events, changes of leadership and the coordinator wake it. */
  public void register() {
    if (waiter == null) {
      List<PartitionId> partitions =
          granted.value().membership().assigned().keySet().stream()
              .map(p -> new PartitionId(p.topicId(), p.partition()))
              .toList();
      waiter = found.cluster().waiters().register(partitions);
      runner.polls().add(member(), waiter);
    }
  }

  private MemberKey member() {
    return new MemberKey(granted.value().group(), granted.value().memberId());
  }

  /**
   * Abandons the poll, because nobody waits for the answer any more. Its wait ends, and it delivers
   * nothing.
   */
  void abandon() {
    abandoned = true;
    wake();
  }

  /**
   * Tells the coordinator that the poll's connection has ended. The member is expected back within
   * the given time.
   */
  public void disconnected(Duration within) {
    runner.decide(
        granted.coordination(),
        s -> s.coordinator().onDisconnect(granted.value(), within.toMillis(), s.nowMs()));
  }

  /** Wakes the thread that waits in this poll, or else ends the next wait at once. */
  public void wake() {
    Waiter registered = waiter;
    if (registered != null) {
      registered.wake();
    }
  }

  /**
   * The result of one delivery.
   *
   * @param delivered the member's state after the delivery
   * @param isFull says whether there may be more events at once
   */
  public record PollDelivery(PollResult result, Delivered delivered, boolean isFull) {}

  /**
   * Delivers the events that were read and moves the member's position behind them. Reading may
   * then continue.
   */
  public ServiceResult<PollDelivery> deliver() {
    if (abandoned) {
      disconnected(AS_LONG_AS_SESSION);
      return ServiceResult.rejected(ErrorCode.NOT_READY, "nobody waits for the answer");
    }
    if (pull.refusal().isPresent()) {
      return ServiceResult.rejected(pull.refusal().get());
    }
    PollPlan plan = granted.value();
    PartitionPull given = pull;
    ServiceResult<Delivered> delivered =
        runner.decide(
            granted.coordination(),
            s -> s.coordinator().completePoll(plan, given.nextOffsets(), s.bounds(), s.nowMs()));
    return delivered.then(
        answer -> {
          pull = given.goingOn(limits, answer.accepted());
          return ServiceResult.ok(
              new PollDelivery(
                  PollResponses.result(found.consumer(), plan, given, answer),
                  answer,
                  given.isFull()));
        });
  }

  @Override
  public void close() {
    Waiter registered = waiter;
    if (registered != null) {
      runner.polls().remove(member(), registered);
      registered.close();
    }
  }
}
