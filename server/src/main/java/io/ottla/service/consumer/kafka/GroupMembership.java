package io.ottla.service.consumer.kafka;

import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.PartitionWaiters.Waiter;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.coordinator.ConsumerRegistration;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.coordinator.CoordinatorRuntime.DecisionContext;
import io.ottla.service.coordinator.CoordinatorRuntime.GrantedValue;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.group.ConsumerHeartbeatResult;
import io.ottla.state.group.ConsumerRequest;
import io.ottla.state.group.ConsumerRequest.ResolvedPattern;
import io.ottla.state.group.GroupReply.MemberKey;
import io.ottla.state.group.classic.ClassicRequest;
import io.ottla.state.group.classic.KafkaGroupReply;
import io.ottla.state.group.classic.KafkaGroupReply.Acknowledged;
import io.ottla.state.group.classic.KafkaGroupReply.JoinResult;
import io.ottla.state.group.classic.KafkaGroupReply.LeaveResult;
import io.ottla.state.group.classic.KafkaGroupReply.SyncResult;
import io.ottla.state.group.classic.KafkaGroupReply.Ticket;
import io.ottla.state.group.classic.KafkaGroupReply.Waiting;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.model.Group;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Lets clients be members of classic groups. A join waits for the other members, and a sync for the
 * leader, so that an answer is never {@link Waiting}. Thread-safe.
 */
public final class GroupMembership {
  /** The longest wait between two looks at the group, in case a wake-up has been missed. */
  private static final long MOST_WAIT_MS = 5_000;

  private final TopicDirectory directory;
  private final GroupCoordinators coordinators;
  private final TopicPatterns patterns;

  public GroupMembership(
      TopicDirectory directory, GroupCoordinators coordinators, TopicPatterns patterns) {
    this.patterns = patterns;
    this.directory = directory;
    this.coordinators = coordinators;
  }

  /**
   * Joins a group, and waits until all its members have done so.
   *
   * @throws InterruptedException if the process stops
   */
  public ServiceResult<KafkaGroupReply<JoinResult>> join(
      ServingCluster cluster, ClassicRequest.Join request) throws InterruptedException {
    List<String> topics =
        request.protocols().stream().flatMap(protocol -> protocol.topics().stream()).toList();
    Optional<ServiceError> refusal = refusalToRead(cluster, request.group(), topics);
    return refusal.isPresent()
        ? ServiceResult.rejected(refusal.get())
        : decide(
            cluster,
            request,
            s -> s.classic().join(request, s.topics(), s.nowMs()),
            (s, ticket) -> s.classic().pollJoin(ticket, s.topics(), s.nowMs()));
  }

  /**
   * Asks for a member's assignment, and waits until the leader has shared out the partitions.
   *
   * @throws InterruptedException if the process stops
   */
  public ServiceResult<KafkaGroupReply<SyncResult>> sync(
      ServingCluster cluster, ClassicRequest.Sync request) throws InterruptedException {
    Optional<ServiceError> forbidden = forbidden(cluster, request);
    return forbidden.isPresent()
        ? ServiceResult.rejected(forbidden.get())
        : decide(
            cluster,
            request,
            s -> s.classic().sync(request, s.topics(), s.nowMs()),
            (s, ticket) -> s.classic().pollSync(ticket, s.topics(), s.nowMs()));
  }

  /** Keeps a member's session alive. */
  public ServiceResult<KafkaGroupReply<Acknowledged>> heartbeat(
      ServingCluster cluster, ClassicRequest.Heartbeat request) {
    return decide(cluster, request, s -> s.classic().heartbeat(request, s.topics(), s.nowMs()));
  }

  /** Takes the heartbeat of a member of Kafka's consumer protocol, by which it also joins. */
  public ServiceResult<KafkaGroupReply<ConsumerHeartbeatResult>> heartbeat(
      ServingCluster cluster, ConsumerRequest request) {
    Optional<ServiceError> refusal =
        refusalToRead(cluster, request.group(), request.topics().orElse(List.of()));
    if (refusal.isPresent()) {
      return ServiceResult.rejected(refusal.get());
    }
    CoordinatorRuntime runner = coordinators.of(cluster, request.group());
    return withMatches(cluster, runner, request)
        .then(
            whole ->
                runner.decide(
                    s -> s.coordinators().consumer().heartbeat(whole, s.topics(), s.nowMs())))
        .then(granted -> ServiceResult.ok(granted.value()));
  }

  /**
   * Adds the topics that the member's pattern stands for, as far as the caller may read them in the
   * group. If the coordinator knows of another pattern, it has the member say everything again.
   */
  private ServiceResult<ConsumerRequest> withMatches(
      ServingCluster cluster, CoordinatorRuntime runner, ConsumerRequest request) {
    String group = request.group();
    String pattern =
        request.effectivePattern(
            runner.groups().flatMap(all -> all.group(group)).orElse(Group.empty(group)));
    if (pattern.isEmpty() || request.epoch() < 0) {
      return ServiceResult.ok(request);
    }
    Predicate<String> isAllowed =
        topic -> directory.authorization().allowsTopicInGroup(cluster.name(), topic, group);
    return patterns
        .matches(cluster, pattern)
        .then(
            all ->
                ServiceResult.ok(
                    request.withMatches(
                        new ResolvedPattern(pattern, all.stream().filter(isAllowed).toList()))));
  }

  /** Removes members from their group. */
  public ServiceResult<KafkaGroupReply<LeaveResult>> leave(
      ServingCluster cluster, ClassicRequest.Leave request) {
    return decide(cluster, request, s -> s.classic().leave(request, s.topics(), s.nowMs()));
  }

  private <T> ServiceResult<KafkaGroupReply<T>> decide(
      ServingCluster cluster,
      ClassicRequest request,
      Function<DecisionContext, Decision<KafkaGroupReply<T>>> decide) {
    Optional<ServiceError> forbidden = forbidden(cluster, request);
    return forbidden.isPresent()
        ? ServiceResult.rejected(forbidden.get())
        : coordinators
            .of(cluster, request.group())
            .decide(decide)
            .then(granted -> ServiceResult.ok(granted.value()));
  }

  /** A member that may not read a topic would only keep its partitions from the others. */
  private Optional<ServiceError> refusalToRead(
      ServingCluster cluster, String group, List<String> topics) {
    return ConsumerRegistration.groupRefusal(Optional.of(group))
        .or(() -> directory.authorization().checkGroup(cluster.name(), group))
        .or(() -> directory.authorization().checkTopics(cluster.name(), topics, group))
        .or(() -> ConsumerRegistration.queueRefusal(cluster, group));
  }

  private Optional<ServiceError> forbidden(ServingCluster cluster, ClassicRequest request) {
    return directory.authorization().checkGroup(cluster.name(), request.group());
  }

  /** Decides, and waits as long as the answer depends on others. */
  private <T> ServiceResult<KafkaGroupReply<T>> decide(
      ServingCluster cluster,
      ClassicRequest request,
      Function<DecisionContext, Decision<KafkaGroupReply<T>>> begin,
      BiFunction<DecisionContext, Ticket, Decision<KafkaGroupReply<T>>> ask)
      throws InterruptedException {
    CoordinatorRuntime runner = coordinators.of(cluster, request.group());
    return switch (runner.decide(begin)) {
      case ServiceResult.Rejected<GrantedValue<KafkaGroupReply<T>>>(ServiceError refusal) ->
          ServiceResult.rejected(refusal);
      case ServiceResult.Ok<GrantedValue<KafkaGroupReply<T>>>(
              GrantedValue<KafkaGroupReply<T>> granted) ->
          granted.value() instanceof Waiting<T>(Ticket ticket, long _)
              ? await(cluster, runner, granted, ticket, ask)
              : ServiceResult.ok(granted.value());
    };
  }

  /** Registers, looks and waits, in this order, so that no wake-up is missed. */
  private static <T> ServiceResult<KafkaGroupReply<T>> await(
      ServingCluster cluster,
      CoordinatorRuntime runner,
      GrantedValue<KafkaGroupReply<T>> waiting,
      Ticket ticket,
      BiFunction<DecisionContext, Ticket, Decision<KafkaGroupReply<T>>> ask)
      throws InterruptedException {
    MemberKey member = new MemberKey(ticket.group(), ticket.member().memberId());
    AtomicLong nowMs = new AtomicLong();
    try (Waiter waiter = LeaderRetry.registerWaiter(cluster)) {
      runner.polls().add(member, waiter);
      try {
        while (true) {
          ServiceResult<KafkaGroupReply<T>> answer =
              runner.decide(
                  waiting.coordination(),
                  scene -> {
                    nowMs.set(scene.nowMs());
                    return ask.apply(scene, ticket);
                  });
          if (!(answer
              instanceof
              ServiceResult.Ok<KafkaGroupReply<T>>(Waiting<T>(Ticket _, long untilMs)))) {
            return answer;
          }
          long waitMs = Math.clamp(untilMs - nowMs.get(), 1, MOST_WAIT_MS);
          waiter.await(Duration.ofMillis(waitMs).toNanos());
        }
      } finally {
        runner.polls().remove(member, waiter);
      }
    }
  }
}
