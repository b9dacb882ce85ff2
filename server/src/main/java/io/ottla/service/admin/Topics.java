package io.ottla.service.admin;

import io.ottla.cluster.runtime.Cluster;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.InDoubtTopicCreations;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.metadata.TimestampType;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.storage.record.Compression;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

/**
 * Creates, changes and deletes topics. Each method answers once the partitions have followed.
 * Thread-safe.
 *
 * <p>All callers must share one instance, as it orders their changes and remembers their unanswered
 * creations.
 */
public final class Topics {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final Deployment deployment;
  private final InDoubtTopicCreations unanswered;
  private final Duration timeout;

  /**
   * The changes under way, by topic. A command has all settings of its topic, so it would undo a
   * change that was decided after it was planned. That is why changes of a topic take turns.
   */
  private final Map<UUID, CompletableFuture<Done>> underWay = new ConcurrentHashMap<>();

  public Topics(Deployment deployment) {
    this(deployment, new InDoubtTopicCreations(), TIMEOUT);
  }

  /**
   * Creates the use case with another time-out, and with the unanswered creations of other
   * instances.
   */
  public Topics(Deployment deployment, InDoubtTopicCreations unanswered, Duration timeout) {
    this.deployment = deployment;
    this.unanswered = unanswered;
    this.timeout = timeout;
  }

  /** The topic that a request would make. */
  public record CheckedTopic(int partitions, TopicConfig config) {}

  private record PlannedCreation(
      Cluster cluster, String name, int partitions, TopicConfig config) {}

  /**
   * Creates the topic, and the cluster {@code main} if there is no cluster. After {@code
   * NOT_COMMITTED} or {@code NOT_READY}, the topic may exist; after any other refusal, this request
   * has created no topic.
   */
  public ServiceResult<TopicDescription> create(TopicRequest request) {
    return provideCluster(request).then(_ -> planCreation(request)).then(this::create);
  }

  /** Creates the first cluster for a valid request that names no other. */
  private ServiceResult<Done> provideCluster(TopicRequest request) {
    boolean namesAnother =
        !request.cluster().orElse(Clusters.FIRST_NAME).equals(Clusters.FIRST_NAME);
    if (namesAnother || !deployment.onlineClusters().isEmpty()) {
      return ServiceResult.ok(Done.DONE);
    }
    TopicConfig config = request.over(TopicConfig.defaults(Clusters.DEFAULT_RETENTION_HOURS));
    Optional<ServiceError> bad =
        TopicRules.nameRefusal(request.name())
            .or(() -> creationRefusal(request.partitions().orElse(1), config));
    return bad.isPresent()
        ? ServiceResult.rejected(bad.get())
        : new Clusters(deployment).createFirst();
  }

  /**
   * Returns what {@link #create} would make, or the refusal that it would give before it makes
   * anything.
   */
  public ServiceResult<CheckedTopic> checkCreation(TopicRequest request) {
    return planCreation(request)
        .then(
            plan ->
                plan.cluster().view().topic(plan.name()).isPresent()
                    ? exists(plan.cluster(), plan.name())
                    : ServiceResult.ok(new CheckedTopic(plan.partitions(), plan.config())));
  }

  private ServiceResult<PlannedCreation> planCreation(TopicRequest request) {
    Optional<ServiceError> badName = TopicRules.nameRefusal(request.name());
    if (badName.isPresent()) {
      return ServiceResult.rejected(badName.get());
    }
    return deployment
        .resolveCluster(request.cluster())
        .then(cluster -> planCreation(cluster, request));
  }

  private ServiceResult<PlannedCreation> planCreation(Cluster cluster, TopicRequest request) {
    int partitions = request.partitions().orElse(cluster.identity().defaultPartitions());
    TopicConfig config = request.over(TopicConfig.defaults(cluster.identity().retentionHours()));
    Optional<ServiceError> bad = creationRefusal(partitions, config);
    if (bad.isPresent()) {
      return ServiceResult.rejected(bad.get());
    }
    Optional<String> shortage = cluster.shortage();
    return shortage.isPresent()
        ? ServiceResult.rejected(ServiceError.diskFull(shortage.get()))
        : ServiceResult.ok(new PlannedCreation(cluster, request.name(), partitions, config));
  }

  private Optional<ServiceError> creationRefusal(int partitions, TopicConfig config) {
    return TopicRules.partitionsRefusal(partitions, deployment.maxTopicPartitions())
        .or(() -> TopicRules.configRefusal(config))
        .or(() -> TopicRules.codecRefusal(config.compression()));
  }

  private ServiceResult<TopicDescription> create(PlannedCreation plan) {
    Cluster cluster = plan.cluster();
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    var command =
        new MetadataCommand.CreateTopic(
            UUID.randomUUID(),
            plan.name(),
            plan.partitions(),
            plan.config(),
            cluster.view().firstGroupOf(plan.name()));
    ServiceResult<TopicDescription> answer = submit(cluster, command, deadlineNanos);
    if (answer instanceof ServiceResult.Rejected<?>(ServiceError refusal)
        && refusal.code().retriable()) {
      unanswered.add(command);
    }
    return answer;
  }

  private ServiceResult<TopicDescription> submit(
      Cluster cluster, MetadataCommand.CreateTopic command, long deadlineNanos) {
    return cluster
        .submit(command, timeout)
        .then(
            result ->
                switch (result) {
                  case MetadataResult.TopicCreated created ->
                      awaitCreated(cluster, created.topic(), deadlineNanos);
                  case MetadataResult.TopicExists exists
                      when unanswered.contains(exists.topic().id(), command) ->
                      awaitCreated(cluster, exists.topic(), deadlineNanos);
                  case MetadataResult.TopicExists exists -> exists(cluster, exists.topic().name());
                  case MetadataResult other ->
                      throw new IllegalStateException("create topic gave " + other);
                });
  }

  private static <T> ServiceResult<T> exists(Cluster cluster, String name) {
    return ServiceResult.rejected(
        ErrorCode.TOPIC_EXISTS, "cluster " + cluster.name() + " has a topic " + name + " already");
  }

  private ServiceResult<TopicDescription> awaitCreated(
      Cluster cluster, Topic made, long deadlineNanos) {
    return awaitServed(cluster, made, deadlineNanos)
        .then(
            topic -> {
              unanswered.remove(topic.id());
              return ServiceResult.ok(TopicDescriptions.of(cluster, topic));
            });
  }

  /**
   * A request to create or change a topic. Absent settings stay unchanged, or get their defaults.
   * Those for partitions and retention come from the cluster.
   */
  public record TopicRequest(
      Optional<String> cluster,
      String name,
      OptionalInt partitions,
      OptionalDouble retentionHours,
      OptionalLong retentionBytes,
      OptionalLong segmentBytes,
      Optional<Compression> compression,
      Optional<CleanupPolicy> cleanupPolicy,
      OptionalInt maxRecordBytes,
      Optional<TimestampType> timestampType) {

    private TopicConfig over(TopicConfig base) {
      return new TopicConfig(
          retentionHours.orElse(base.retentionHours()),
          retentionBytes.orElse(base.retentionBytes()),
          segmentBytes.orElse(base.segmentBytes()),
          compression.orElse(base.compression()),
          cleanupPolicy.orElse(base.cleanupPolicy()),
          maxRecordBytes.orElse(base.maxRecordBytes()),
          timestampType.orElse(base.timestampType()));
    }

    /** Returns a request that only gives the topic more partitions. */
    public static TopicRequest toPartitions(Optional<String> cluster, String name, int partitions) {
      return new TopicRequest(
          cluster,
          name,
          OptionalInt.of(partitions),
          OptionalDouble.empty(),
          OptionalLong.empty(),
          OptionalLong.empty(),
          Optional.empty(),
          Optional.empty(),
          OptionalInt.empty(),
          Optional.empty());
    }
  }

  /** The settings and partitions that the topic is to get. */
  private record PlannedChange(Cluster cluster, Topic topic, TopicConfig config, int partitions) {}

  /**
   * Changes the topic. After {@code NOT_COMMITTED} or {@code NOT_READY}, the change may have been
   * made; after any other refusal, nothing has changed.
   */
  public ServiceResult<TopicDescription> alter(TopicRequest request) {
    while (true) {
      ServiceResult<PlannedChange> planned = planChange(request);
      if (!(planned instanceof ServiceResult.Ok<PlannedChange>(PlannedChange change))) {
        return planned.then(this::submit);
      }
      UUID topic = change.topic().id();
      var turn = new CompletableFuture<Done>();
      CompletableFuture<Done> other = underWay.putIfAbsent(topic, turn);
      if (other == null) {
        try {
          return planChange(request).then(this::submit);
        } finally {
          underWay.remove(topic);
          turn.complete(Done.DONE);
        }
      }
      other.join();
    }
  }

  /** Returns the refusal that {@link #alter} would give before it changes anything, if any. */
  public ServiceResult<Done> checkChange(TopicRequest request) {
    return planChange(request).map(change -> Done.DONE);
  }

  private ServiceResult<PlannedChange> planChange(TopicRequest request) {
    Optional<ServiceError> badName = TopicRules.nameRefusal(request.name());
    if (badName.isPresent()) {
      return ServiceResult.rejected(badName.get());
    }
    return deployment
        .resolveTopic(request.cluster(), request.name())
        .then(found -> planChange(found.cluster(), found.topic(), request));
  }

  private ServiceResult<PlannedChange> planChange(
      Cluster cluster, Topic topic, TopicRequest request) {
    TopicConfig config = request.over(topic.config());
    int partitions = request.partitions().orElse(topic.partitions());
    Optional<ServiceError> badPartitions =
        partitions == topic.partitions()
            ? Optional.empty()
            : TopicRules.partitionsRefusal(partitions, deployment.maxTopicPartitions());
    Optional<ServiceError> bad =
        badPartitions
            .or(() -> TopicRules.configRefusal(config))
            .or(() -> request.compression().flatMap(TopicRules::codecRefusal));
    if (bad.isPresent()) {
      return ServiceResult.rejected(bad.get());
    }
    Optional<String> shortage = cluster.shortage();
    if (partitions > topic.partitions() && shortage.isPresent()) {
      return ServiceResult.rejected(ServiceError.diskFull(shortage.get()));
    }
    return ServiceResult.ok(new PlannedChange(cluster, topic, config, partitions));
  }

  private ServiceResult<TopicDescription> submit(PlannedChange change) {
    Cluster cluster = change.cluster();
    Topic topic = change.topic();
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    return cluster
        .submit(
            new MetadataCommand.AlterTopic(
                topic.id(),
                change.config(),
                change.partitions(),
                topic.groupOfPartition().getFirst()),
            timeout)
        .then(result -> completeAlter(cluster, topic, result, deadlineNanos));
  }

  private ServiceResult<TopicDescription> completeAlter(
      Cluster cluster, Topic topic, MetadataResult result, long deadlineNanos) {
    return switch (result) {
      case MetadataResult.TopicAltered altered ->
          awaitConfigured(cluster, altered.topic(), deadlineNanos)
              .map(served -> TopicDescriptions.of(cluster, served));
      case MetadataResult.CannotReducePartitions shrink ->
          ServiceResult.rejected(
              ServiceError.of(
                      ErrorCode.PARTITIONS_CANNOT_SHRINK,
                      "topic "
                          + topic.name()
                          + " has "
                          + shrink.current()
                          + " partitions; it can only get more")
                  .inField("partitions"));
      case MetadataResult.TopicUnknown unknown ->
          ServiceResult.rejected(
              ErrorCode.TOPIC_NOT_FOUND, "topic " + topic.name() + " was deleted meanwhile");
      case MetadataResult other -> throw new IllegalStateException("alter topic gave " + other);
    };
  }

  /** Deletes the topic, and answers once no leader serves its partitions. */
  public ServiceResult<Done> delete(Optional<String> cluster, String name) {
    Optional<ServiceError> badName = TopicRules.nameRefusal(name);
    if (badName.isPresent()) {
      return ServiceResult.rejected(badName.get());
    }
    return deployment
        .resolveTopic(cluster, name)
        .then(found -> delete(found.cluster(), found.topic()));
  }

  private ServiceResult<Done> delete(Cluster cluster, Topic topic) {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    return cluster
        .submit(new MetadataCommand.DeleteTopic(topic.id()), timeout)
        .then(
            result ->
                switch (result) {
                  case MetadataResult.TopicDeleted deleted ->
                      awaitGone(cluster, topic, deadlineNanos);
                  // Another request deleted it meanwhile, or an earlier attempt of this request did
                  // so without an answer.
                  case MetadataResult.TopicUnknown unknown ->
                      awaitGone(cluster, topic, deadlineNanos);
                  case MetadataResult other ->
                      throw new IllegalStateException("delete topic gave " + other);
                });
  }

  private static ServiceResult<Done> awaitGone(Cluster cluster, Topic topic, long deadlineNanos) {
    return await(cluster, () -> cluster.maintenance().reconciler().isDropped(topic), deadlineNanos)
        ? ServiceResult.ok(Done.DONE)
        : ServiceResult.rejected(
            ErrorCode.NOT_READY,
            "topic "
                + topic.name()
                + " is deleted; its files go once every partition has a leader");
  }

  /**
   * Waits until every partition of the topic can be written. Returns {@code NOT_READY} if that
   * takes too long; the topic exists and becomes writable later.
   */
  private static ServiceResult<Topic> awaitServed(
      Cluster cluster, Topic topic, long deadlineNanos) {
    return await(cluster, () -> cluster.maintenance().reconciler().isServed(topic), deadlineNanos)
        ? ServiceResult.ok(topic)
        : ServiceResult.rejected(
            ErrorCode.NOT_READY,
            "topic "
                + topic.name()
                + " is created, but not all of its partitions have a leader yet");
  }

  /**
   * Waits until every partition of the topic can be written and has the topic's settings. Returns
   * {@code NOT_READY} if that takes too long.
   */
  private static ServiceResult<Topic> awaitConfigured(
      Cluster cluster, Topic topic, long deadlineNanos) {
    return await(
            cluster, () -> cluster.maintenance().reconciler().isConfigured(topic), deadlineNanos)
        ? ServiceResult.ok(topic)
        : ServiceResult.rejected(
            ErrorCode.NOT_READY,
            "topic "
                + topic.name()
                + " is changed, but not all of its partitions have a leader yet");
  }

  /** Asks for one pass of the reconciler. Later ones follow by themselves, after each change. */
  private static boolean await(Cluster cluster, BooleanSupplier reached, long deadlineNanos) {
    try {
      cluster.maintenance().reconciler().wakeUp();
      while (System.nanoTime() < deadlineNanos) {
        long seen = cluster.maintenance().reconciler().completedPasses();
        if (reached.getAsBoolean()) {
          return true;
        }
        cluster.maintenance().reconciler().awaitPassAfter(seen, deadlineNanos);
      }
      return reached.getAsBoolean();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
