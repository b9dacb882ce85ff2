package io.ottla.service.queue;

import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.QueueQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Queue.QueueSettings;
import io.ottla.state.metadata.Queue.QueueSource;
import io.ottla.state.metadata.Topic;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueState.QueueCounts;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/** A queue with those of its partitions that one caller may use, and wants. Immutable. */
public record ServedQueue(
    ServingCluster cluster,
    Queue queue,
    List<QueuePartition> partitions,
    Predicate<QueuePartition> filter) {
  /**
   * The most events of a partition that are unfinished after a delivery, and the most dead ones.
   */
  public static final int ROOM = 10_000;

  /** The same while the memory of queues is full, so that no queue stops for another's sake. */
  private static final int SCARCE_ROOM = 4;

  static ServedQueue of(ServingCluster cluster, Queue queue, Predicate<QueuePartition> filter) {
    QueueSettings settings = queue.settings();
    int room = cluster.queueMemoryUsed(0) < 1 ? ROOM : SCARCE_ROOM;
    var rules =
        new QueueRules(settings.leaseMs(), settings.maxDeliveries(), settings.ordered(), room);
    List<QueuePartition> partitions = new ArrayList<>();
    for (QueueSource source : queue.sources()) {
      Topic topic = cluster.view().topic(source.topic()).orElse(null);
      for (int number = 0; topic != null && number < topic.partitions(); number++) {
        QueueKey key = new QueueKey(topic.id(), number, source.id());
        partitions.add(new QueuePartition(cluster, queue, topic, key, rules));
      }
    }
    partitions.removeIf(filter.negate());
    return new ServedQueue(cluster, queue, partitions, filter);
  }

  /** Returns the queue as it is now; empty if it was deleted. */
  public Optional<ServedQueue> current() {
    return cluster
        .view()
        .queue(queue.name())
        .filter(now -> now.id().equals(queue.id()))
        .map(now -> of(cluster, now, filter));
  }

  /** Returns the queue with all its partitions, as the server itself may use it. */
  public ServedQueue whole() {
    return of(cluster, queue, _ -> true);
  }

  public ServedQueue only(Predicate<QueuePartition> wanted) {
    return new ServedQueue(
        cluster, queue, partitions.stream().filter(wanted).toList(), filter.and(wanted));
  }

  public List<Topic> topics() {
    return partitions.stream()
        .filter(one -> one.key().partition() == 0)
        .map(QueuePartition::topic)
        .toList();
  }

  public ServedQueue in(Topic topic) {
    return only(one -> one.topic().id().equals(topic.id()));
  }

  public Optional<QueuePartition> partition(String topic, int number) {
    return partitions.stream()
        .filter(one -> one.key().partition() == number && one.topic().name().equals(topic))
        .findAny();
  }

  /** Refuses a webhook, whose only worker is the server. */
  public ServiceResult<ServedQueue> forWorkers() {
    return queue.webhook().isEmpty()
        ? ServiceResult.ok(this)
        : ServiceResult.rejected(
            ErrorCode.GROUP_PROTOCOL, queue.name() + " is a webhook, and has no other workers");
  }

  /** Waits some seconds until each partition has a leader that knows the queue. */
  public ServiceResult<ServedQueue> whenReady() {
    return LeaderRetry.call(cluster, () -> lookAtAll(new QueueQuery.UntilDueMs()))
        .then(_ -> ServiceResult.ok(this));
  }

  /** Returns the sums over all partitions, or a refusal if one has no leader. */
  public ServiceResult<QueueCounts> counts() {
    return lookAtAll(new QueueQuery.CountEvents())
        .then(all -> ServiceResult.ok(all.stream().reduce(QueueCounts.NONE, QueueCounts::plus)));
  }

  private <T> ServiceResult<List<T>> lookAtAll(QueueQuery<T> question) {
    Function<QueuePartition, Optional<T>> look = look(question);
    List<T> all = new ArrayList<>();
    for (QueuePartition partition : partitions) {
      Optional<T> answer = look.apply(partition);
      if (answer.isEmpty()) {
        return ServiceResult.rejected(partition.unavailable());
      }
      all.add(answer.get());
    }
    return ServiceResult.ok(all);
  }

  /**
   * Returns the answers of the partitions, for one thread. A call or a proof serves all partitions
   * of a group, when the first is needed.
   */
  <T> Function<QueuePartition, Optional<T>> look(QueueQuery<T> question) {
    Map<QueueKey, Optional<T>> answers = new HashMap<>();
    return partition -> {
      if (!cluster.isMultiNode() || (question.isHint() && !partition.group().hasRemoteLeader())) {
        return partition.look(question);
      }
      if (!answers.containsKey(partition.key())) {
        List<QueueKey> keys =
            partitions.stream()
                .filter(one -> one.group().number() == partition.group().number())
                .map(QueuePartition::key)
                .toList();
        Iterator<Optional<T>> each = partition.ask(keys, question).iterator();
        keys.forEach(key -> answers.put(key, each.next()));
      }
      return answers.get(partition.key());
    };
  }

  /** Returns about the time of the oldest event that the workers owe. */
  public Optional<Instant> oldest() {
    return partitions.stream()
        .flatMap(one -> one.oldestMs().stream().mapToObj(Instant::ofEpochMilli))
        .min(Instant::compareTo);
  }
}
