package io.ottla.service.queue;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.fetch.StartOffsets;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.metadata.Names;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Queue.QueueSettings;
import io.ottla.state.metadata.Queue.QueueSource;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.Webhook;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Finds, creates, changes and deletes queues for one caller. In rights, a queue counts as a group.
 */
public final class Queues {
  public static final int MOST_TOPICS = 100;
  private static final int MOST_QUEUES = 1000;
  private static final int MOST_PARTITIONS = 5000;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final TopicDirectory directory;

  public Queues(TopicDirectory directory) {
    this.directory = directory;
  }

  /** Returns the queues of a cluster, or of all clusters. */
  public ServiceResult<List<ServedQueue>> list(Optional<String> cluster) {
    return clusters(cluster).map(all -> all.stream().flatMap(one -> in(one).stream()).toList());
  }

  /** Returns the queues that this node knows in a cluster. */
  public List<ServedQueue> in(ServingCluster cluster) {
    return cluster.view().queues().stream()
        .filter(queue -> directory.authorization().allowsGroup(cluster.name(), queue.name()))
        .map(queue -> served(cluster, queue))
        .toList();
  }

  private ServiceResult<List<ServingCluster>> clusters(Optional<String> name) {
    return name.isEmpty()
        ? ServiceResult.ok(directory.clusters())
        : directory.cluster(name).map(one -> List.of(one));
  }

  /** Finds a queue in the named cluster, or in the only cluster that has it. */
  public ServiceResult<ServedQueue> find(Optional<String> cluster, String name) {
    return clusters(cluster).then(all -> findAmong(all, cluster, name));
  }

  private ServiceResult<ServedQueue> findAmong(
      List<ServingCluster> all, Optional<String> cluster, String name) {
    boolean isKnown =
        all.stream().anyMatch(one -> one.isMultiNode() && one.view().queue(name).isPresent());
    var having =
        all.stream()
            .filter(
                one ->
                    !one.canResolve(view -> isKnown || view.queue(name).isPresent())
                        || one.view().queue(name).isPresent())
            .toList();
    return having.size() == 1
        ? find(having.getFirst(), name)
        : directory.cluster(cluster).then(one -> find(one, name));
  }

  /** Finds a queue. The caller gets only the topics that its rights cover, and must have one. */
  public ServiceResult<ServedQueue> find(ServingCluster cluster, String name) {
    boolean isCertain = cluster.canResolve(view -> view.queue(name).isPresent());
    Optional<ServedQueue> found = cluster.view().queue(name).map(queue -> served(cluster, queue));
    Optional<ServiceError> forbidden =
        forbidden(
            cluster,
            name,
            found
                .filter(one -> one.partitions().isEmpty())
                .map(one -> one.queue().topics())
                .orElse(List.of()));
    if (forbidden.isPresent()) {
      return ServiceResult.rejected(forbidden.get());
    }
    return found.isPresent()
        ? ServiceResult.ok(found.get())
        : isCertain
            ? notFound(name)
            : ServiceResult.rejected(
                ErrorCode.NOT_READY, "the cluster cannot say yet which queues it has");
  }

  private Optional<ServiceError> forbidden(
      ServingCluster cluster, String name, List<String> topics) {
    AuthorizationContext permit = directory.authorization();
    return permit
        .checkGroup(cluster.name(), name)
        .or(() -> permit.checkTopics(cluster.name(), topics, name));
  }

  private ServedQueue served(ServingCluster cluster, Queue queue) {
    AuthorizationContext permit = directory.authorization();
    return ServedQueue.of(
        cluster,
        queue,
        one -> permit.allowsTopicInGroup(cluster.name(), one.topic().name(), queue.name()));
  }

  static <T> ServiceResult<T> notFound(String name) {
    return ServiceResult.rejected(
        ErrorCode.QUEUE_NOT_FOUND,
        "there is no queue "
            + ServiceError.abbreviate(name)
            + "; queues are created with POST /queue");
  }

  /**
   * Creates a queue of at least one topic. It misses no event that is published after the answer.
   */
  public ServiceResult<ServedQueue> create(
      Optional<String> clusterName,
      String name,
      List<String> topics,
      QueueSettings settings,
      Optional<Webhook> webhook) {
    Queue empty = new Queue(UUID.randomUUID(), name, List.of(), settings, webhook);
    ServiceResult<Queue> exists =
        ServiceResult.rejected(ErrorCode.QUEUE_EXISTS, "there is a queue " + name + " already");
    return directory
        .topic(clusterName, topics.getFirst())
        .then(
            first ->
                put(
                    first.cluster(),
                    name,
                    topics,
                    before -> before.isEmpty() ? ServiceResult.ok(empty) : exists));
  }

  /**
   * Changes a queue and gives it those of these topics that exist. As in Kafka, an unknown one
   * begins at the latest events.
   */
  public ServiceResult<ServedQueue> provide(
      ServingCluster cluster, String name, List<String> topics, UnaryOperator<Queue> change) {
    var usual = QueueSettings.defaults(QueueSettings.LATEST);
    Queue empty = new Queue(UUID.randomUUID(), name, List.of(), usual, Optional.empty());
    var existing = topics.stream().filter(one -> cluster.view().topic(one).isPresent()).toList();
    Optional<ServiceError> forbidden = forbidden(cluster, name, topics);
    if (forbidden.isPresent()) {
      return ServiceResult.rejected(forbidden.get());
    }
    return put(
        cluster,
        name,
        existing,
        before ->
            served(cluster, before.orElse(empty))
                .forWorkers()
                .map(one -> change.apply(one.queue())));
  }

  /** Changes a queue. The change is made anew if another one comes first. */
  public ServiceResult<ServedQueue> alter(ServedQueue served, UnaryOperator<Queue> change) {
    Queue queue = served.queue();
    return put(
        served.cluster(),
        queue.name(),
        List.of(),
        before ->
            before
                .filter(now -> now.id().equals(queue.id()))
                .map(change)
                .map(ServiceResult::ok)
                .orElseGet(() -> notFound(queue.name())));
  }

  /** Deletes a queue with all that it knows of its events. The topics stay. */
  public ServiceResult<Done> delete(ServedQueue served) {
    Optional<Queue> now = served.current().map(ServedQueue::queue);
    return now.isEmpty()
        ? ServiceResult.ok(Done.DONE)
        : replace(served.cluster(), now, Optional.empty()).then(_ -> delete(served));
  }

  private ServiceResult<ServedQueue> put(
      ServingCluster cluster,
      String name,
      List<String> topics,
      Function<Optional<Queue>, ServiceResult<Queue>> change) {
    Optional<Queue> before = cluster.view().queue(name);
    Optional<ServiceError> refusal =
        before.isEmpty() ? refusalOfNew(cluster, name) : Optional.empty();
    ServiceResult<Queue> wanted =
        refusal.isEmpty() ? change.apply(before) : ServiceResult.rejected(refusal.get());
    for (String topic : topics) {
      wanted = wanted.then(queue -> withTopic(cluster, queue, topic));
    }
    return wanted.then(
        after -> replaceOrRetry(cluster, before, after, () -> put(cluster, name, topics, change)));
  }

  /** Calls {@code retry} if the queue was changed concurrently. */
  private ServiceResult<ServedQueue> replaceOrRetry(
      ServingCluster cluster,
      Optional<Queue> before,
      Queue after,
      Supplier<ServiceResult<ServedQueue>> retry) {
    return replace(cluster, before, Optional.of(after))
        .then(isReplaced -> isReplaced ? ServiceResult.ok(served(cluster, after)) : retry.get());
  }

  private static ServiceResult<Boolean> replace(
      ServingCluster cluster, Optional<Queue> before, Optional<Queue> after) {
    String name = before.or(() -> after).orElseThrow().name();
    return before.equals(after) && cluster.isViewCurrent()
        ? ServiceResult.ok(true)
        : cluster
            .submit(new MetadataCommand.ReplaceQueue(name, before, after), TIMEOUT)
            .then(
                result ->
                    result instanceof MetadataResult.QueueReplaced(boolean isDone)
                        ? ServiceResult.ok(isDone)
                        : ServiceResult.rejected(ErrorCode.NOT_READY, "the cluster is not ready"));
  }

  private static Optional<ServiceError> refusalOfNew(ServingCluster cluster, String name) {
    if (!Names.isLabel(name) || Group.isImplicit(name)) {
      return Optional.of(
          ServiceError.invalid(
              "name",
              "name must have 1 to 249 printable characters, and not be consumer-<number>"));
    }
    if (cluster.view().queues().size() >= MOST_QUEUES) {
      return Optional.of(tooMany());
    }
    return GroupCoordinators.dataGroupOf(cluster, name)
        .queryLeader(new LeaderQuery.ConsumerGroups())
        .flatMap(groups -> groups.group(name))
        .map(_ -> ServiceError.of(ErrorCode.GROUP_PROTOCOL, name + " is a consumer group"));
  }

  private static ServiceError tooMany() {
    return ServiceError.of(
        ErrorCode.TOO_MANY_QUEUES,
        "a cluster may have %d queues, with %d topics each and %d partitions in all"
            .formatted(MOST_QUEUES, MOST_TOPICS, MOST_PARTITIONS));
  }

  private ServiceResult<Queue> withTopic(ServingCluster cluster, Queue queue, String name) {
    return queue.topics().contains(name)
        ? ServiceResult.ok(queue)
        : directory
            .topic(Optional.of(cluster.name()), name)
            .then(
                found -> LeaderRetry.call(cluster, () -> withTopic(cluster, queue, found.topic())));
  }

  private static ServiceResult<Queue> withTopic(ServingCluster cluster, Queue queue, Topic topic) {
    if (topic.config().compacted()) {
      return ServiceResult.rejected(
          ErrorCode.TOPIC_COMPACTED,
          "topic " + topic.name() + " is compacted, so a queue would miss events");
    }
    int partitions =
        Stream.concat(Stream.of(queue), cluster.view().queues().stream())
            .flatMap(one -> one.sources().stream())
            .distinct()
            .mapToInt(source -> source.startOffsets().size())
            .sum();
    if (queue.sources().size() >= MOST_TOPICS
        || partitions + topic.partitions() > MOST_PARTITIONS) {
      return ServiceResult.rejected(tooMany());
    }
    long fromMs = queue.settings().fromMs();
    StartFrom from =
        fromMs == QueueSettings.EARLIEST
            ? StartFrom.EARLIEST
            : fromMs == QueueSettings.LATEST ? StartFrom.LATEST : new StartFrom.At(fromMs);
    Map<TopicPartition, StartFrom> starts = new LinkedHashMap<>();
    for (int partition = 0; partition < topic.partitions(); partition++) {
      starts.put(new TopicPartition(topic.id(), partition), from);
    }
    return StartOffsets.find(cluster, starts)
        .then(
            found -> {
              var offsets = starts.keySet().stream().map(id -> found.getOrDefault(id, 0L)).toList();
              List<QueueSource> sources = new ArrayList<>(queue.sources());
              sources.add(new QueueSource(Lease.random(), topic.name(), topic.id(), offsets));
              return ServiceResult.ok(queue.with(sources));
            });
  }
}
