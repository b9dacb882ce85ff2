package io.ottla.broker.queue;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Done;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.coordinate.GroupCoordinators;
import io.ottla.broker.coordinate.LeaderWait;
import io.ottla.broker.fetch.StartOffsets;
import io.ottla.broker.serve.LeaderQuestion;
import io.ottla.broker.serve.Permit;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.broker.serve.TopicDirectory;
import io.ottla.groups.state.Group;
import io.ottla.groups.state.StartFrom;
import io.ottla.groups.state.TopicPartition;
import io.ottla.metadata.MetadataCommand;
import io.ottla.metadata.MetadataResult;
import io.ottla.metadata.Names;
import io.ottla.metadata.Queue;
import io.ottla.metadata.Queue.QueueSettings;
import io.ottla.metadata.Queue.QueueSource;
import io.ottla.metadata.Topic;
import io.ottla.metadata.Webhook;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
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
  public Answer<List<ServedQueue>> list(Optional<String> cluster) {
    return clusters(cluster)
        .then(all -> Answer.ok(all.stream().flatMap(one -> in(one).stream()).toList()));
  }

  /** Returns the queues that this node knows in a cluster. */
  public List<ServedQueue> in(ServingCluster cluster) {
    return cluster.view().queues().stream()
        .filter(queue -> directory.permit().coversGroup(cluster.name(), queue.name()))
        .map(queue -> served(cluster, queue))
        .toList();
  }

  private Answer<List<ServingCluster>> clusters(Optional<String> name) {
    return name.isEmpty()
        ? Answer.ok(directory.clusters())
        : directory.cluster(name).then(one -> Answer.ok(List.of(one)));
  }

  /** Finds a queue in the named cluster, or in the only cluster that has it. */
  public Answer<ServedQueue> find(Optional<String> cluster, String name) {
    return clusters(cluster)
        .then(
            all -> {
              boolean isKnown =
                  all.stream()
                      .anyMatch(one -> one.isSpread() && one.view().queue(name).isPresent());
              var having =
                  all.stream()
                      .filter(
                          one ->
                              !one.knows(view -> isKnown || view.queue(name).isPresent())
                                  || one.view().queue(name).isPresent())
                      .toList();
              return having.size() == 1
                  ? find(having.getFirst(), name)
                  : directory.cluster(cluster).then(one -> find(one, name));
            });
  }

  /** Finds a queue. The caller gets only the topics that its rights cover, and must have one. */
  public Answer<ServedQueue> find(ServingCluster cluster, String name) {
    boolean isCertain = cluster.knows(view -> view.queue(name).isPresent());
    Optional<ServedQueue> found = cluster.view().queue(name).map(queue -> served(cluster, queue));
    Optional<Refusal> forbidden =
        forbidden(
            cluster,
            name,
            found
                .filter(one -> one.partitions().isEmpty())
                .map(one -> one.queue().topics())
                .orElse(List.of()));
    if (forbidden.isPresent()) {
      return Answer.refused(forbidden.get());
    }
    return found.isPresent()
        ? Answer.ok(found.get())
        : isCertain
            ? notFound(name)
            : Answer.refused(
                RefusalCode.NOT_READY, "the cluster cannot say yet which queues it has");
  }

  private Optional<Refusal> forbidden(ServingCluster cluster, String name, List<String> topics) {
    Permit permit = directory.permit();
    return permit
        .refusalOfGroup(cluster.name(), name)
        .or(() -> permit.refusalOfTopics(cluster.name(), topics, name));
  }

  private ServedQueue served(ServingCluster cluster, Queue queue) {
    Permit permit = directory.permit();
    return ServedQueue.of(
        cluster,
        queue,
        one -> permit.coversTopicIn(cluster.name(), one.topic().name(), queue.name()));
  }

  static <T> Answer<T> notFound(String name) {
    return Answer.refused(
        RefusalCode.QUEUE_NOT_FOUND,
        "there is no queue " + Refusal.repeated(name) + "; queues are created with POST /queue");
  }

  /**
   * Creates a queue of at least one topic. It misses no event that is published after the answer.
   */
  public Answer<ServedQueue> create(
      Optional<String> clusterName,
      String name,
      List<String> topics,
      QueueSettings settings,
      Optional<Webhook> webhook) {
    Queue empty = new Queue(UUID.randomUUID(), name, List.of(), settings, webhook);
    Answer<Queue> exists =
        Answer.refused(RefusalCode.QUEUE_EXISTS, "there is a queue " + name + " already");
    return directory
        .topic(clusterName, topics.getFirst())
        .then(
            first ->
                put(
                    first.cluster(),
                    name,
                    topics,
                    before -> before.isEmpty() ? Answer.ok(empty) : exists));
  }

  /**
   * Changes a queue and gives it those of these topics that exist. As in Kafka, an unknown one
   * begins at the latest events.
   */
  public Answer<ServedQueue> provide(
      ServingCluster cluster, String name, List<String> topics, UnaryOperator<Queue> change) {
    var usual = QueueSettings.usual(QueueSettings.LATEST);
    Queue empty = new Queue(UUID.randomUUID(), name, List.of(), usual, Optional.empty());
    var existing = topics.stream().filter(one -> cluster.view().topic(one).isPresent()).toList();
    Optional<Refusal> forbidden = forbidden(cluster, name, topics);
    if (forbidden.isPresent()) {
      return Answer.refused(forbidden.get());
    }
    return put(
        cluster,
        name,
        existing,
        before ->
            served(cluster, before.orElse(empty))
                .forWorkers()
                .then(one -> Answer.ok(change.apply(one.queue()))));
  }

  /** Changes a queue. The change is made anew if another one comes first. */
  public Answer<ServedQueue> alter(ServedQueue served, UnaryOperator<Queue> change) {
    Queue queue = served.queue();
    return put(
        served.cluster(),
        queue.name(),
        List.of(),
        before ->
            before
                .filter(now -> now.id().equals(queue.id()))
                .map(change)
                .map(Answer::ok)
                .orElseGet(() -> notFound(queue.name())));
  }

  /** Deletes a queue with all that it knows of its events. The topics stay. */
  public Answer<Done> delete(ServedQueue served) {
    Optional<Queue> now = served.current().map(ServedQueue::queue);
    return now.isEmpty()
        ? Answer.ok(Done.DONE)
        : replace(served.cluster(), now, Optional.empty()).then(_ -> delete(served));
  }

  private Answer<ServedQueue> put(
      ServingCluster cluster,
      String name,
      List<String> topics,
      Function<Optional<Queue>, Answer<Queue>> change) {
    Optional<Queue> before = cluster.view().queue(name);
    Optional<Refusal> refusal = before.isEmpty() ? refusalOfNew(cluster, name) : Optional.empty();
    Answer<Queue> wanted = refusal.isEmpty() ? change.apply(before) : Answer.refused(refusal.get());
    for (String topic : topics) {
      wanted = wanted.then(queue -> withTopic(cluster, queue, topic));
    }
    return wanted.then(
        after ->
            replace(cluster, before, Optional.of(after))
                .then(
                    isDone ->
                        isDone
                            ? Answer.ok(served(cluster, after))
                            : put(cluster, name, topics, change)));
  }

  private static Answer<Boolean> replace(
      ServingCluster cluster, Optional<Queue> before, Optional<Queue> after) {
    String name = before.or(() -> after).orElseThrow().name();
    return before.equals(after) && cluster.viewIsCurrent()
        ? Answer.ok(true)
        : cluster
            .submit(new MetadataCommand.ReplaceQueue(name, before, after), TIMEOUT)
            .then(
                result ->
                    result instanceof MetadataResult.QueueReplaced(boolean isDone)
                        ? Answer.ok(isDone)
                        : Answer.refused(RefusalCode.NOT_READY, "the cluster is not ready"));
  }

  private static Optional<Refusal> refusalOfNew(ServingCluster cluster, String name) {
    if (!Names.isLabel(name) || Group.isOfOneAlone(name)) {
      return Optional.of(
          Refusal.invalid(
              "name",
              "name must have 1 to 249 printable characters, and not be consumer-<number>"));
    }
    if (cluster.view().queues().size() >= MOST_QUEUES) {
      return Optional.of(tooMany());
    }
    return GroupCoordinators.dataGroupOf(cluster, name)
        .ask(new LeaderQuestion.ConsumerGroups())
        .flatMap(groups -> groups.group(name))
        .map(_ -> Refusal.of(RefusalCode.GROUP_PROTOCOL, name + " is a consumer group"));
  }

  private static Refusal tooMany() {
    return Refusal.of(
        RefusalCode.TOO_MANY_QUEUES,
        "a cluster may have %d queues, with %d topics each and %d partitions in all"
            .formatted(MOST_QUEUES, MOST_TOPICS, MOST_PARTITIONS));
  }

  private Answer<Queue> withTopic(ServingCluster cluster, Queue queue, String name) {
    return queue.topics().contains(name)
        ? Answer.ok(queue)
        : directory
            .topic(Optional.of(cluster.name()), name)
            .then(found -> LeaderWait.in(cluster, () -> withTopic(cluster, queue, found.topic())));
  }

  private static Answer<Queue> withTopic(ServingCluster cluster, Queue queue, Topic topic) {
    if (topic.config().compacted()) {
      return Answer.refused(
          RefusalCode.TOPIC_COMPACTED,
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
      return Answer.refused(tooMany());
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
              return Answer.ok(queue.with(sources));
            });
  }
}
