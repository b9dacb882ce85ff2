package io.ottla.service.consumer;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.poll.MemberPoll;
import io.ottla.service.coordinator.ConsumerLookup;
import io.ottla.service.coordinator.ConsumerLookup.FoundConsumer;
import io.ottla.service.coordinator.ConsumerRegistration;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.group.GroupReply.MemberKey;
import io.ottla.state.group.GroupReply.Membership;
import io.ottla.state.group.GroupRequest;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Creates consumers, keeps their sessions alive, and deletes them. Thread-safe. */
public final class Consumers {
  /** The shortest session timeout: a second, as sessions are checked four times a second. */
  public static final long MIN_SESSION_TIMEOUT_MS = 1_000;

  /** The longest session timeout: an hour. */
  public static final long MAX_SESSION_TIMEOUT_MS = 3_600_000;

  private static final String TOPICS = "topics";
  private static final int MAX_TOPICS = 100;

  private final TopicDirectory directory;
  private final GroupCoordinators coordinators;
  private final ConsumerLookup consumers;

  public Consumers(TopicDirectory directory, GroupCoordinators coordinators) {
    this.directory = directory;
    this.coordinators = coordinators;
    this.consumers = new ConsumerLookup(directory);
  }

  /**
   * A request to create a consumer.
   *
   * @param cluster the cluster; if absent, the only cluster or the only one that has the first
   *     topic
   * @param group the group; if absent, the consumer is alone in {@code consumer-<id>}
   * @param settings 1 to 100 topics, each named once, and a session timeout from a second to an
   *     hour
   */
  public record NewConsumer(
      Optional<String> cluster,
      Optional<String> group,
      ConsumerSettings settings,
      MemberClient client) {}

  /** Creates a consumer, which joins its group at once. If it cannot, it is deleted again. */
  public ServiceResult<ConsumerMembership> create(NewConsumer request) {
    Optional<ServiceError> refusal =
        badSettings(request.settings())
            .or(() -> ConsumerRegistration.groupRefusal(request.group()));
    return refusal.isPresent()
        ? ServiceResult.rejected(refusal.get())
        : cluster(request)
            .then(cluster -> permitted(cluster, request))
            .then(
                cluster ->
                    ConsumerRegistration.register(
                        cluster, request.group(), directory.authorization()))
            .then(made -> joinOrForget(made, request));
  }

  private static Optional<ServiceError> badSettings(ConsumerSettings settings) {
    List<String> topics = settings.topics();
    if (topics.isEmpty() || topics.size() > MAX_TOPICS) {
      return Optional.of(
          ServiceError.invalid(TOPICS, "topics must name 1 to %d topics".formatted(MAX_TOPICS)));
    }
    Set<String> seen = new HashSet<>();
    for (int i = 0; i < topics.size(); i++) {
      if (!seen.add(topics.get(i))) {
        return Optional.of(
            ServiceError.invalid(
                    TOPICS, "topic " + ServiceError.abbreviate(topics.get(i)) + " is named twice")
                .atIndex(i));
      }
    }
    long timeoutMs = settings.sessionTimeoutMs();
    return timeoutMs < MIN_SESSION_TIMEOUT_MS || timeoutMs > MAX_SESSION_TIMEOUT_MS
        ? Optional.of(
            ServiceError.invalid(
                "session_timeout_ms",
                "session_timeout_ms must be from %d to %d"
                    .formatted(MIN_SESSION_TIMEOUT_MS, MAX_SESSION_TIMEOUT_MS)))
        : Optional.empty();
  }

  private ServiceResult<ServingCluster> permitted(ServingCluster cluster, NewConsumer request) {
    return request.settings().topics().stream()
        .flatMap(topic -> refusal(cluster, topic, request.group()).stream())
        .findFirst()
        .<ServiceResult<ServingCluster>>map(ServiceResult::rejected)
        .orElseGet(() -> ServiceResult.ok(cluster));
  }

  private Optional<ServiceError> refusal(
      ServingCluster cluster, String topic, Optional<String> group) {
    return directory.authorization().checkTopic(cluster.name(), topic, group);
  }

  /** Returns the cluster that has all the topics. */
  private ServiceResult<ServingCluster> cluster(NewConsumer request) {
    List<String> topics = request.settings().topics();
    ServiceResult<ServingCluster> cluster =
        at(0, directory.topic(request.cluster(), topics.getFirst())).map(found -> found.cluster());
    for (int i = 1; i < topics.size(); i++) {
      int index = i;
      cluster = cluster.then(found -> requireTopic(found, topics, index));
    }
    return cluster;
  }

  private static ServiceResult<ServingCluster> requireTopic(
      ServingCluster cluster, List<String> topics, int index) {
    return at(index, ConsumerLookup.topic(cluster, topics.get(index))).map(_ -> cluster);
  }

  /** Returns the same answer; the refusal of a topic also names the topic's index. */
  private static <T> ServiceResult<T> at(int index, ServiceResult<T> topic) {
    return topic instanceof ServiceResult.Rejected<T>(ServiceError refusal)
            && refusal.code() == ErrorCode.TOPIC_NOT_FOUND
        ? ServiceResult.rejected(refusal.inField(TOPICS).atIndex(index))
        : topic;
  }

  private ServiceResult<ConsumerMembership> joinOrForget(FoundConsumer made, NewConsumer request) {
    ConsumerSettings settings = request.settings();
    String group = made.consumer().group();
    var join = new GroupRequest.Join(group, made.memberId(), settings.toGroups(), request.client());
    ServiceResult<ConsumerMembership> answer =
        coordinators
            .of(made.cluster(), group)
            .decide(s -> s.coordinator().join(join, s.topics(), s.nowMs()))
            .then(granted -> begin(made, settings, granted.value()));
    return coordinators.forgetIfRefused(made, answer);
  }

  /**
   * Finds the start offsets of a consumer that starts at the end or at a time. They are fixed at
   * its creation and not at its first poll.
   */
  private ServiceResult<ConsumerMembership> begin(
      FoundConsumer made, ConsumerSettings settings, Membership joined) {
    ConsumerMembership membership = ConsumerMembership.of(made, joined);
    if (settings.from() instanceof StartFrom.Earliest) {
      return ServiceResult.ok(membership);
    }
    String group = made.consumer().group();
    var poll =
        new GroupRequest.Poll(
            group,
            made.memberId(),
            List.of(),
            Optional.empty(),
            Optional.of(false),
            0,
            Optional.empty(),
            0,
            MemberClient.UNKNOWN);
    return MemberPoll.plan(made, coordinators.of(made.cluster(), group), poll).map(_ -> membership);
  }

  /**
   * Renews the consumer's session. If the session had ended, the consumer gets a new assignment.
   */
  public ServiceResult<ConsumerMembership> heartbeat(long consumerId) {
    return consumers.find(consumerId).then(this::heartbeat);
  }

  private ServiceResult<ConsumerMembership> heartbeat(FoundConsumer found) {
    String group = found.consumer().group();
    var heartbeat = new GroupRequest.Heartbeat(group, found.memberId());
    return coordinators
        .of(found.cluster(), group)
        .decide(s -> s.coordinator().heartbeat(heartbeat, s.topics(), s.nowMs()))
        .map(granted -> ConsumerMembership.of(found, granted.value()));
  }

  /**
   * Removes the consumer from its group and then deletes it. In this order, a deletion that failed
   * can be repeated. By the time of the answer, its partitions belong to other members and its
   * waiting poll ends.
   */
  public ServiceResult<Done> delete(long consumerId) {
    return consumers.find(consumerId).then(found -> leaveAndUnregister(found, consumerId));
  }

  private ServiceResult<Done> leaveAndUnregister(FoundConsumer found, long consumerId) {
    var member = new MemberKey(found.consumer().group(), found.memberId());
    return coordinators
        .leave(found.cluster(), member)
        .then(_ -> ConsumerRegistration.forget(found.cluster(), consumerId))
        .then(_ -> leaveAgain(found.cluster(), member));
  }

  /**
   * Removes a deleted consumer that a poll has made a member again. If another node coordinates by
   * now, it would not find the consumer; such a member ends with its session.
   */
  private ServiceResult<Done> leaveAgain(ServingCluster cluster, MemberKey member) {
    ServiceResult<Done> left = coordinators.leave(cluster, member);
    return left instanceof ServiceResult.Rejected<Done>(ServiceError refusal)
            && refusal.requiresForwarding()
        ? ServiceResult.ok(Done.DONE)
        : left;
  }
}
