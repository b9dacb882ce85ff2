package io.ottla.service.consumer.kafka;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.PartitionWaiters.Waiter;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.coordinator.ConsumerRegistration;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.coordinator.CoordinatorRuntime.DecisionContext;
import io.ottla.service.coordinator.CoordinatorRuntime.GrantedValue;
import io.ottla.service.coordinator.GroupAuthorization;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.group.ConsumerHeartbeatResult;
import io.ottla.state.group.ConsumerMetadata;
import io.ottla.state.group.ConsumerRequest;
import io.ottla.state.group.ConsumerRequest.ResolvedPattern;
import io.ottla.state.group.GroupReply.MemberKey;
import io.ottla.state.group.classic.ClassicRequest;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.group.classic.KafkaGroupReply;
import io.ottla.state.group.classic.KafkaGroupReply.Acknowledged;
import io.ottla.state.group.classic.KafkaGroupReply.JoinResult;
import io.ottla.state.group.classic.KafkaGroupReply.LeaveResult;
import io.ottla.state.group.classic.KafkaGroupReply.SyncResult;
import io.ottla.state.group.classic.KafkaGroupReply.Ticket;
import io.ottla.state.group.classic.KafkaGroupReply.Waiting;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.Member;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Handles the group membership requests of Kafka clients. A join blocks until the other members
 * have joined, and a sync until the group leader has sent the assignment, so callers never receive
 * {@link Waiting}. Thread-safe.
 */
public final class GroupMembership {
  /**
   * Maximum interval between checks of a pending request, as a safeguard against a missed wakeup.
   */
  private static final long MAX_WAIT_MS = 5_000;

  private final TopicResolver resolver;
  private final GroupCoordinators coordinators;
  private final TopicPatterns patterns;

  public GroupMembership(
      TopicResolver resolver, GroupCoordinators coordinators, TopicPatterns patterns) {
    this.patterns = patterns;
    this.resolver = resolver;
    this.coordinators = coordinators;
  }

  /**
   * The reply to a request that may have to wait for other members. It does not keep the request.
   */
  @FunctionalInterface
  public interface PendingReply<T> {
    /**
     * Blocks until the reply is available.
     *
     * @throws ServiceException if the coordinator changes meanwhile
     * @throws InterruptedException if the server is shutting down
     */
    KafkaGroupReply<T> await() throws InterruptedException;
  }

  /** Handles JoinGroup. The reply is available once the join phase of the rebalance completes. */
  public PendingReply<JoinResult> join(ServingCluster cluster, ClassicRequest.Join request) {
    List<String> topics =
        request.protocols().stream()
            .flatMap(protocol -> protocol.topics().stream())
            .distinct()
            .toList();
    validateSubscription(cluster, request.group(), topics);
    authorizeMembers(cluster, request.group(), List.of(request.member()));
    return begin(
        cluster,
        request,
        context -> context.classic().join(request, context.topics(), context.nowMs()),
        (context, ticket) -> context.classic().pollJoin(ticket, context.topics(), context.nowMs()));
  }

  /**
   * Handles SyncGroup. Blocks until the group leader has sent the assignment.
   *
   * @throws InterruptedException if the server is shutting down
   */
  public KafkaGroupReply<SyncResult> sync(ServingCluster cluster, ClassicRequest.Sync request)
      throws InterruptedException {
    authorizeGroup(cluster, request.group(), List.of(request.member()));
    return begin(
            cluster,
            request,
            context -> context.classic().sync(request, context.topics(), context.nowMs()),
            (context, ticket) ->
                context.classic().pollSync(ticket, context.topics(), context.nowMs()))
        .await();
  }

  /** Handles a heartbeat of the classic protocol, which renews the member's session. */
  public KafkaGroupReply<Acknowledged> heartbeat(
      ServingCluster cluster, ClassicRequest.Heartbeat request) {
    authorizeGroup(cluster, request.group(), List.of(request.member()));
    return coordinators
        .runtimeFor(cluster, request.group())
        .decide(context -> context.classic().heartbeat(request, context.topics(), context.nowMs()))
        .value();
  }

  /** Handles ConsumerGroupHeartbeat (KIP-848), which members also use to join the group. */
  public KafkaGroupReply<ConsumerHeartbeatResult> heartbeat(
      ServingCluster cluster, ConsumerRequest request) {
    var requester = new RequestingMember(request.memberId(), request.metadata().instanceId());
    validateSubscription(cluster, request.group(), request.topics().orElse(List.of()));
    authorizeMembers(cluster, request.group(), List.of(requester));
    CoordinatorRuntime runtime = coordinators.runtimeFor(cluster, request.group());
    ConsumerRequest resolved = resolvePattern(cluster, runtime, request);
    return runtime
        .decideFor(
            resolver.authorization().owner(),
            context ->
                context
                    .coordinators()
                    .consumer()
                    .heartbeat(resolved, context.topics(), context.nowMs()))
        .value();
  }

  /**
   * Resolves the member's subscription pattern to the topics that the principal may read in this
   * group, and adds them to the request. If the coordinator has a different pattern by the time it
   * handles the request, it makes the member resend its full state.
   */
  private ConsumerRequest resolvePattern(
      ServingCluster cluster, CoordinatorRuntime runtime, ConsumerRequest request) {
    String group = request.group();
    String pattern =
        request.effectivePattern(
            runtime.groups().flatMap(groups -> groups.group(group)).orElse(Group.empty(group)));
    if (pattern.isEmpty() || request.epoch() < 0) {
      return request;
    }
    Predicate<String> isAllowed =
        GroupAuthorization.of(resolver.authorization(), cluster, group)::allowsTopic;
    List<String> topics = patterns.matchingTopics(cluster, pattern);
    return request.withMatches(
        new ResolvedPattern(pattern, topics.stream().filter(isAllowed).toList()));
  }

  /** Handles LeaveGroup, which removes one or more members from their group. */
  public KafkaGroupReply<LeaveResult> leave(ServingCluster cluster, ClassicRequest.Leave request) {
    authorizeGroup(cluster, request.group(), request.members());
    return coordinators
        .runtimeFor(cluster, request.group())
        .decide(context -> context.coordinators().leave(request, context.topics(), context.nowMs()))
        .value();
  }

  /**
   * Validates the group name and authorizes the group and topics. A member without permission to
   * read a topic is rejected, since partitions assigned to it would never be consumed.
   */
  private void validateSubscription(ServingCluster cluster, String group, List<String> topics) {
    ConsumerRegistration.validateGroupName(Optional.of(group));
    var authorization = GroupAuthorization.of(resolver.authorization(), cluster, group);
    authorization.check();
    authorization.checkTopics(topics);
    ConsumerRegistration.checkUsableName(cluster, group);
  }

  private void authorizeGroup(
      ServingCluster cluster, String group, List<RequestingMember> requesters) {
    GroupAuthorization.of(resolver.authorization(), cluster, group).check();
    authorizeMembers(cluster, group, requesters);
  }

  /**
   * Checks that the principal may consume the topics of the existing members that a request names.
   * Member ids and instance ids are not secret, because group descriptions include them.
   */
  private void authorizeMembers(
      ServingCluster cluster, String name, List<RequestingMember> requesters) {
    AuthorizationContext authorization = resolver.authorization();
    if (authorization.permissions().allowsInAllGroups(authorization.action())) {
      return;
    }
    Optional<LeaderReplica> leader = GroupCoordinators.dataGroupOf(cluster, name).localLeader();
    if (leader.isEmpty()) {
      throw CoordinatorErrors.noCoordinator(cluster, name).exception();
    }
    Group group = leader.get().groups().group(name).orElse(Group.empty(name));
    Predicate<Member> isDenied =
        member ->
            !GroupAuthorization.of(authorization, cluster, group)
                .allowsTopics(member.subscription().topics());
    Set<String> instanceIds =
        requesters.stream()
            .flatMap(requester -> requester.instanceId().stream())
            .collect(Collectors.toSet());
    boolean namesDeniedMember =
        requesters.stream()
            .map(RequestingMember::memberId)
            .distinct()
            .flatMap(id -> group.member(id).stream())
            .anyMatch(isDenied);
    boolean namesDeniedInstance =
        !instanceIds.isEmpty()
            && group.members().values().stream()
                .filter(isDenied)
                .flatMap(member -> ConsumerMetadata.of(member).instanceId().stream())
                .anyMatch(instanceIds::contains);
    if (namesDeniedMember || namesDeniedInstance) {
      throw ServiceError.of(
              ErrorCode.FORBIDDEN, "missing permission: consume the topics of this member")
          .inField("group")
          .exception();
    }
  }

  /** Runs an operation on the coordinator, whose result may depend on other members. */
  private <T> PendingReply<T> begin(
      ServingCluster cluster,
      ClassicRequest request,
      Function<DecisionContext, Decision<KafkaGroupReply<T>>> operation,
      BiFunction<DecisionContext, Ticket, Decision<KafkaGroupReply<T>>> checkCompletion) {
    CoordinatorRuntime runtime = coordinators.runtimeFor(cluster, request.group());
    GrantedValue<KafkaGroupReply<T>> granted =
        runtime.decideFor(resolver.authorization().owner(), operation);
    return granted.value() instanceof Waiting<T>(Ticket ticket, long _)
        ? () -> awaitCompletion(cluster, runtime, granted, ticket, checkCompletion)
        : granted::value;
  }

  /**
   * Blocks until a pending join or sync completes. The waiter is registered before the first check,
   * so that no wakeup is missed.
   */
  private static <T> KafkaGroupReply<T> awaitCompletion(
      ServingCluster cluster,
      CoordinatorRuntime runtime,
      GrantedValue<KafkaGroupReply<T>> waiting,
      Ticket ticket,
      BiFunction<DecisionContext, Ticket, Decision<KafkaGroupReply<T>>> checkCompletion)
      throws InterruptedException {
    MemberKey member = new MemberKey(ticket.group(), ticket.member().memberId());
    AtomicLong nowMs = new AtomicLong();
    try (Waiter waiter = LeaderRetry.registerWaiter(cluster)) {
      runtime.polls().add(member, waiter);
      try {
        while (true) {
          KafkaGroupReply<T> reply =
              runtime.decide(
                  waiting.coordinator(),
                  context -> {
                    nowMs.set(context.nowMs());
                    return checkCompletion.apply(context, ticket);
                  });
          if (!(reply instanceof Waiting<T>(Ticket _, long untilMs))) {
            return reply;
          }
          long waitMs = Math.clamp(untilMs - nowMs.get(), 1, MAX_WAIT_MS);
          waiter.await(Duration.ofMillis(waitMs).toNanos());
        }
      } finally {
        runtime.polls().remove(member, waiter);
      }
    }
  }
}
