package io.ottla.broker.membership;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.coordinate.ConsumerRegistration;
import io.ottla.broker.coordinate.CoordinatorRunner;
import io.ottla.broker.coordinate.CoordinatorRunner.DecisionContext;
import io.ottla.broker.coordinate.CoordinatorRunner.GrantedValue;
import io.ottla.broker.coordinate.GroupCoordinators;
import io.ottla.broker.coordinate.LeaderWait;
import io.ottla.broker.serve.PartitionWaiters.Waiter;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.broker.serve.TopicDirectory;
import io.ottla.groups.ConsumerPlace;
import io.ottla.groups.ConsumerRequest;
import io.ottla.groups.ConsumerRequest.Matches;
import io.ottla.groups.GroupReply.MemberName;
import io.ottla.groups.classic.ClassicReply;
import io.ottla.groups.classic.ClassicReply.Acknowledged;
import io.ottla.groups.classic.ClassicReply.Joined;
import io.ottla.groups.classic.ClassicReply.Left;
import io.ottla.groups.classic.ClassicReply.Synced;
import io.ottla.groups.classic.ClassicReply.Ticket;
import io.ottla.groups.classic.ClassicReply.Waiting;
import io.ottla.groups.classic.ClassicRequest;
import io.ottla.groups.decision.Decision;
import io.ottla.groups.state.Group;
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
  public Answer<ClassicReply<Joined>> join(ServingCluster cluster, ClassicRequest.Join request)
      throws InterruptedException {
    List<String> topics =
        request.protocols().stream().flatMap(protocol -> protocol.topics().stream()).toList();
    Optional<Refusal> refusal = refusalToRead(cluster, request.group(), topics);
    return refusal.isPresent()
        ? Answer.refused(refusal.get())
        : decide(
            cluster,
            request,
            s -> s.classic().join(request, s.topics(), s.nowMs()),
            (s, ticket) -> s.classic().joined(ticket, s.topics(), s.nowMs()));
  }

  /**
   * Asks for a member's assignment, and waits until the leader has shared out the partitions.
   *
   * @throws InterruptedException if the process stops
   */
  public Answer<ClassicReply<Synced>> sync(ServingCluster cluster, ClassicRequest.Sync request)
      throws InterruptedException {
    Optional<Refusal> forbidden = forbidden(cluster, request);
    return forbidden.isPresent()
        ? Answer.refused(forbidden.get())
        : decide(
            cluster,
            request,
            s -> s.classic().sync(request, s.topics(), s.nowMs()),
            (s, ticket) -> s.classic().synced(ticket, s.topics(), s.nowMs()));
  }

  /** Keeps a member's session alive. */
  public Answer<ClassicReply<Acknowledged>> heartbeat(
      ServingCluster cluster, ClassicRequest.Heartbeat request) {
    return decide(cluster, request, s -> s.classic().heartbeat(request, s.topics(), s.nowMs()));
  }

  /** Takes the heartbeat of a member of Kafka's consumer protocol, by which it also joins. */
  public Answer<ClassicReply<ConsumerPlace>> heartbeat(
      ServingCluster cluster, ConsumerRequest request) {
    Optional<Refusal> refusal =
        refusalToRead(cluster, request.group(), request.topics().orElse(List.of()));
    if (refusal.isPresent()) {
      return Answer.refused(refusal.get());
    }
    CoordinatorRunner runner = coordinators.of(cluster, request.group());
    return withMatches(cluster, runner, request)
        .then(
            whole ->
                runner.decide(
                    s -> s.coordinators().consumer().heartbeat(whole, s.topics(), s.nowMs())))
        .then(granted -> Answer.ok(granted.value()));
  }

  /**
   * Adds the topics that the member's pattern stands for, as far as the caller may read them in the
   * group. If the coordinator knows of another pattern, it has the member say everything again.
   */
  private Answer<ConsumerRequest> withMatches(
      ServingCluster cluster, CoordinatorRunner runner, ConsumerRequest request) {
    String group = request.group();
    String pattern =
        request.patternIn(
            runner.groups().flatMap(all -> all.group(group)).orElse(Group.empty(group)));
    if (pattern.isEmpty() || request.epoch() < 0) {
      return Answer.ok(request);
    }
    Predicate<String> isAllowed =
        topic -> directory.permit().coversTopicIn(cluster.name(), topic, group);
    return patterns
        .matches(cluster, pattern)
        .then(
            all ->
                Answer.ok(
                    request.with(new Matches(pattern, all.stream().filter(isAllowed).toList()))));
  }

  /** Removes members from their group. */
  public Answer<ClassicReply<Left>> leave(ServingCluster cluster, ClassicRequest.Leave request) {
    return decide(cluster, request, s -> s.classic().leave(request, s.topics(), s.nowMs()));
  }

  private <T> Answer<ClassicReply<T>> decide(
      ServingCluster cluster,
      ClassicRequest request,
      Function<DecisionContext, Decision<ClassicReply<T>>> decide) {
    Optional<Refusal> forbidden = forbidden(cluster, request);
    return forbidden.isPresent()
        ? Answer.refused(forbidden.get())
        : coordinators
            .of(cluster, request.group())
            .decide(decide)
            .then(granted -> Answer.ok(granted.value()));
  }

  /** A member that may not read a topic would only keep its partitions from the others. */
  private Optional<Refusal> refusalToRead(
      ServingCluster cluster, String group, List<String> topics) {
    return ConsumerRegistration.groupRefusal(Optional.of(group))
        .or(() -> directory.permit().refusalOfGroup(cluster.name(), group))
        .or(() -> directory.permit().refusalOfTopics(cluster.name(), topics, group))
        .or(() -> ConsumerRegistration.queueRefusal(cluster, group));
  }

  private Optional<Refusal> forbidden(ServingCluster cluster, ClassicRequest request) {
    return directory.permit().refusalOfGroup(cluster.name(), request.group());
  }

  /** Decides, and waits as long as the answer depends on others. */
  private <T> Answer<ClassicReply<T>> decide(
      ServingCluster cluster,
      ClassicRequest request,
      Function<DecisionContext, Decision<ClassicReply<T>>> begin,
      BiFunction<DecisionContext, Ticket, Decision<ClassicReply<T>>> ask)
      throws InterruptedException {
    CoordinatorRunner runner = coordinators.of(cluster, request.group());
    return switch (runner.decide(begin)) {
      case Answer.Refused<GrantedValue<ClassicReply<T>>>(Refusal refusal) ->
          Answer.refused(refusal);
      case Answer.Ok<GrantedValue<ClassicReply<T>>>(GrantedValue<ClassicReply<T>> granted) ->
          granted.value() instanceof Waiting<T>(Ticket ticket, long _)
              ? await(cluster, runner, granted, ticket, ask)
              : Answer.ok(granted.value());
    };
  }

  /** Registers, looks and waits, in this order, so that no wake-up is missed. */
  private static <T> Answer<ClassicReply<T>> await(
      ServingCluster cluster,
      CoordinatorRunner runner,
      GrantedValue<ClassicReply<T>> waiting,
      Ticket ticket,
      BiFunction<DecisionContext, Ticket, Decision<ClassicReply<T>>> ask)
      throws InterruptedException {
    MemberName member = new MemberName(ticket.group(), ticket.member().memberId());
    AtomicLong nowMs = new AtomicLong();
    try (Waiter waiter = LeaderWait.register(cluster)) {
      runner.polls().add(member, waiter);
      try {
        while (true) {
          Answer<ClassicReply<T>> answer =
              runner.decide(
                  waiting.coordination(),
                  scene -> {
                    nowMs.set(scene.nowMs());
                    return ask.apply(scene, ticket);
                  });
          if (!(answer instanceof Answer.Ok<ClassicReply<T>>(Waiting<T>(Ticket _, long untilMs)))) {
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
