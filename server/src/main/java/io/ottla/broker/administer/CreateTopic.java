package io.ottla.broker.administer;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.host.Cluster;
import io.ottla.broker.host.Deployment;
import io.ottla.broker.host.UnansweredCreations;
import io.ottla.log.batch.Compression;
import io.ottla.metadata.CleanupPolicy;
import io.ottla.metadata.MetadataCommand;
import io.ottla.metadata.MetadataResult;
import io.ottla.metadata.TimestampType;
import io.ottla.metadata.Topic;
import io.ottla.metadata.TopicConfig;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;

/** Creates a topic, and answers once every partition can be written. Thread-safe. */
public final class CreateTopic {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final Deployment deployment;
  private final UnansweredCreations unanswered;
  private final Duration timeout;

  public CreateTopic(Deployment deployment) {
    this(deployment, new UnansweredCreations(), TIMEOUT);
  }

  /**
   * Creates the use case with another time-out, and with the unanswered creations of other
   * instances.
   */
  public CreateTopic(Deployment deployment, UnansweredCreations unanswered, Duration timeout) {
    this.deployment = deployment;
    this.unanswered = unanswered;
    this.timeout = timeout;
  }

  /**
   * A request to create a topic. Absent settings get their defaults; those for partitions and
   * retention come from the cluster.
   */
  public record Request(
      Optional<String> cluster,
      String name,
      OptionalInt partitions,
      OptionalDouble retentionHours,
      OptionalLong retentionBytes,
      OptionalLong segmentBytes,
      Optional<Compression> compression,
      Optional<CleanupPolicy> cleanupPolicy,
      OptionalInt maxRecordBytes,
      Optional<TimestampType> timestampType) {}

  /** The topic that a request would make. */
  public record Planned(int partitions, TopicConfig config) {}

  private record Plan(Cluster cluster, String name, int partitions, TopicConfig config) {}

  /**
   * Creates the topic. After {@code NOT_COMMITTED} or {@code NOT_READY}, the topic may exist; after
   * any other refusal, this request has created nothing.
   */
  public Answer<TopicDescription> create(Request request) {
    return planned(request).then(this::create);
  }

  /**
   * Returns what {@link #create} would make, or the refusal that it would give before it makes
   * anything.
   */
  public Answer<Planned> check(Request request) {
    return planned(request)
        .then(
            plan ->
                plan.cluster().view().topic(plan.name()).isPresent()
                    ? exists(plan.cluster(), plan.name())
                    : Answer.ok(new Planned(plan.partitions(), plan.config())));
  }

  private Answer<Plan> planned(Request request) {
    Optional<Refusal> badName = TopicRules.nameRefusal(request.name());
    if (badName.isPresent()) {
      return Answer.refused(badName.get());
    }
    return deployment.readyCluster(request.cluster()).then(cluster -> planned(cluster, request));
  }

  private Answer<Plan> planned(Cluster cluster, Request request) {
    int partitions = request.partitions().orElse(cluster.identity().defaultPartitions());
    TopicConfig defaults = TopicConfig.withRetention(cluster.identity().retentionHours());
    TopicConfig config =
        new TopicConfig(
            request.retentionHours().orElse(defaults.retentionHours()),
            request.retentionBytes().orElse(defaults.retentionBytes()),
            request.segmentBytes().orElse(defaults.segmentBytes()),
            request.compression().orElse(defaults.compression()),
            request.cleanupPolicy().orElse(defaults.cleanupPolicy()),
            request.maxRecordBytes().orElse(defaults.maxRecordBytes()),
            request.timestampType().orElse(defaults.timestampType()));
    Optional<Refusal> bad =
        TopicRules.partitionsRefusal(partitions, deployment.mostTopicPartitions())
            .or(() -> TopicRules.configRefusal(config))
            .or(() -> TopicRules.codecRefusal(config.compression()));
    if (bad.isPresent()) {
      return Answer.refused(bad.get());
    }
    Optional<String> shortage = cluster.shortage();
    return shortage.isPresent()
        ? Answer.refused(Refusal.diskFull(shortage.get()))
        : Answer.ok(new Plan(cluster, request.name(), partitions, config));
  }

  private Answer<TopicDescription> create(Plan plan) {
    Cluster cluster = plan.cluster();
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    var command =
        new MetadataCommand.CreateTopic(
            UUID.randomUUID(),
            plan.name(),
            plan.partitions(),
            plan.config(),
            cluster.view().firstGroupOf(plan.name()));
    Answer<TopicDescription> answer = submit(cluster, command, deadlineNanos);
    if (answer instanceof Answer.Refused<?>(Refusal refusal) && refusal.code().retriable()) {
      unanswered.add(command);
    }
    return answer;
  }

  private Answer<TopicDescription> submit(
      Cluster cluster, MetadataCommand.CreateTopic command, long deadlineNanos) {
    return cluster
        .submit(command, timeout)
        .then(
            result ->
                switch (result) {
                  case MetadataResult.TopicCreated created ->
                      awaitServed(cluster, created.topic(), deadlineNanos);
                  case MetadataResult.TopicExists exists
                      when unanswered.contains(exists.topic().id(), command) ->
                      awaitServed(cluster, exists.topic(), deadlineNanos);
                  case MetadataResult.TopicExists exists -> exists(cluster, exists.topic().name());
                  case MetadataResult other ->
                      throw new IllegalStateException("create topic gave " + other);
                });
  }

  private static <T> Answer<T> exists(Cluster cluster, String name) {
    return Answer.refused(
        RefusalCode.TOPIC_EXISTS,
        "cluster " + cluster.name() + " has a topic " + name + " already");
  }

  private Answer<TopicDescription> awaitServed(Cluster cluster, Topic made, long deadlineNanos) {
    return PartitionChanges.awaitServed(cluster, made, deadlineNanos)
        .then(
            topic -> {
              unanswered.remove(topic.id());
              return Answer.ok(TopicDescriptions.of(cluster, topic));
            });
  }
}
