package io.ottla.service.admin;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.QueueConstraints;
import io.ottla.cluster.api.TieredTopics;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.queue.QueueLosses;
import io.ottla.state.limit.LimitExceeded;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Validates requests to create or alter a topic, and determines their outcome without changing
 * anything. May block to parse a schema or to query other nodes. Thread-safe.
 */
public final class TopicPlanner {
  private final Deployment deployment;

  TopicPlanner(Deployment deployment) {
    this.deployment = deployment;
  }

  /** The partition count and configuration that a topic would have after a valid request. */
  public record ValidatedTopic(int partitions, TopicConfig config) {}

  /** The validated new configuration and partition count of a topic. */
  record PlannedChange(Cluster cluster, Topic topic, TopicConfig config, int partitions) {}

  /**
   * Makes all checks of a new topic that need only the metadata, except whether its name is unused.
   *
   * @param view the metadata of an existing cluster, or the metadata that earlier steps would leave
   */
  public ServiceResult<ValidatedTopic> planCreation(ClusterView view, TopicRequest request) {
    Optional<ServiceError> nameError = TopicRules.validateName(request.name());
    if (nameError.isPresent()) {
      return ServiceResult.rejected(nameError.get());
    }
    ClusterIdentity identity = view.identity().orElseThrow();
    int partitions = request.partitions().orElse(identity.defaultPartitions());
    return newConfig(request, partitions, identity.retentionHours(), replicasOf(identity))
        .then(config -> checkQueues(view, request.name(), config))
        .then(config -> TopicSettings.checkSubject(view, request.name(), config).map(_ -> config))
        .map(config -> new ValidatedTopic(partitions, config));
  }

  /** An existing topic is not checked, so that the request fails with {@code TOPIC_EXISTS}. */
  private static ServiceResult<TopicConfig> checkQueues(
      ClusterView view, String name, TopicConfig config) {
    Optional<ServiceError> error =
        view.topic(name).isEmpty()
            ? QueueConstraints.checkCompaction(view, name, config)
            : Optional.empty();
    return error.isPresent() ? ServiceResult.rejected(error.get()) : ServiceResult.ok(config);
  }

  /**
   * Validates the partition count and settings of a new topic, and returns the configuration to
   * store.
   */
  private ServiceResult<TopicConfig> newConfig(
      TopicRequest request, int partitions, double defaultRetentionHours, int replicas) {
    Optional<ServiceError> error =
        TopicRules.validatePartitions(partitions, deployment.settings().maxTopicPartitions());
    TopicConfig defaults = TopicConfig.defaults(defaultRetentionHours);
    return error.isPresent()
        ? ServiceResult.rejected(error.get())
        : request.change().apply(defaults).then(config -> validate(defaults, config, replicas));
  }

  /** Returns the configuration if it is valid or unchanged. */
  private ServiceResult<TopicConfig> validate(
      TopicConfig before, TopicConfig config, int replicas) {
    if (config.equals(before)) {
      return ServiceResult.ok(config);
    }
    Optional<ServiceError> error =
        TopicRules.validateReplicas(config, replicas).or(() -> TopicRules.validateConfig(config));
    if (error.isEmpty() && config.compression() != before.compression()) {
      error = TopicRules.validateCodec(config.compression());
    }
    if (error.isEmpty() && !before.enablesRemoteStorage()) {
      error = TopicRules.validateTiering(config, deployment.settings().bucket().isPresent());
    }
    return error.isPresent() ? ServiceResult.rejected(error.get()) : ServiceResult.ok(config);
  }

  private static int replicasOf(ClusterIdentity cluster) {
    return ClusterLayout.replicationFactor(cluster.brokers().size());
  }

  /** Validates a request for {@link Topics#alter} without changing anything. */
  public ServiceResult<Done> validateAlter(TopicRequest request) {
    return planChange(request)
        .then(change -> checkChange(change, /* isForced= */ false))
        .map(_ -> Done.DONE);
  }

  /**
   * Like {@link #validateAlter}, but returns the settings that the topic would have, and leaves
   * {@link TopicSettings#checkSubject} to the caller.
   *
   * @param addedEarlier the number of partitions that other topics will gain first, by topic name
   * @param isForced see {@link QueueLosses#check}
   */
  public ServiceResult<ValidatedTopic> previewAlter(
      TopicRequest request, Map<String, Integer> addedEarlier, boolean isForced) {
    return planChange(request)
        .then(TopicPlanner::checkStoredEvents)
        .then(change -> checkJobs(change, isForced))
        .then(change -> checkGroups(change, addedEarlier))
        .map(change -> new ValidatedTopic(change.partitions(), change.config()));
  }

  /** Makes the checks of a planned change that may block. */
  static ServiceResult<PlannedChange> checkChange(PlannedChange change, boolean isForced) {
    return checkSubject(change)
        .then(TopicPlanner::checkStoredEvents)
        .then(checked -> checkJobs(checked, isForced))
        .then(checked -> checkGroups(checked, Map.of()));
  }

  private static ServiceResult<PlannedChange> checkSubject(PlannedChange change) {
    return TopicSettings.checkSubject(
            change.cluster().view(), change.topic().name(), change.config())
        .map(_ -> change);
  }

  private static ServiceResult<PlannedChange> checkStoredEvents(PlannedChange change) {
    Cluster cluster = change.cluster();
    Optional<ServiceError> error =
        QueueConstraints.checkCompaction(cluster.view(), change.topic().name(), change.config())
            .or(() -> QueueConstraints.checkRetention(cluster, change.topic(), change.config()))
            .or(() -> TieredTopics.checkCompaction(cluster, change.topic(), change.config()));
    return error.isPresent() ? ServiceResult.rejected(error.get()) : ServiceResult.ok(change);
  }

  private static ServiceResult<PlannedChange> checkJobs(PlannedChange change, boolean isForced) {
    return QueueLosses.ofRetention(change.cluster(), change.topic(), change.config())
        .then(losses -> losses.check(isForced))
        .map(_ -> change);
  }

  /**
   * Rejects new partitions that the topic's consumer groups would have no memory for. Fails if a
   * coordinator cannot be queried, because partitions cannot be removed again.
   */
  private static ServiceResult<PlannedChange> checkGroups(
      PlannedChange change, Map<String, Integer> addedEarlier) {
    Cluster cluster = change.cluster();
    int added = change.partitions() - change.topic().partitions();
    Map<String, Integer> addedByTopic = new HashMap<>(addedEarlier);
    addedByTopic.put(change.topic().name(), added);
    LeaderQuery<Optional<LimitExceeded>> query = new LeaderQuery.CheckAddedPartitions(addedByTopic);
    for (int group = 1; added > 0 && group <= cluster.coordinatorCount(); group++) {
      DataGroup coordinator = cluster.dataGroup(group);
      var response = LeaderRetry.call(cluster, () -> coordinator.queryLeader(query));
      if (response instanceof ServiceResult.Rejected<?>(ServiceError error)) {
        return ServiceResult.rejected(error);
      }
      Optional<LimitExceeded> exceeded = response.toOptional().orElseThrow();
      if (exceeded.isPresent()) {
        return ServiceResult.rejected(cluster.reject(exceeded.get()));
      }
    }
    return ServiceResult.ok(change);
  }

  /** Applies a request to the present topic, without the checks of {@link #checkChange}. */
  ServiceResult<PlannedChange> planChange(TopicRequest request) {
    Optional<ServiceError> nameError = TopicRules.validateName(request.name());
    if (nameError.isPresent()) {
      return ServiceResult.rejected(nameError.get());
    }
    return deployment
        .resolveTopic(request.cluster(), request.name())
        .then(resolved -> planChange(resolved.cluster(), resolved.topic(), request));
  }

  private ServiceResult<PlannedChange> planChange(
      Cluster cluster, Topic topic, TopicRequest request) {
    int partitions = request.partitions().orElse(topic.partitions());
    Optional<ServiceError> error =
        partitions == topic.partitions()
            ? Optional.empty()
            : TopicRules.validatePartitions(partitions, deployment.settings().maxTopicPartitions());
    if (error.isPresent()) {
      return ServiceResult.rejected(error.get());
    }
    if (partitions < topic.partitions()) {
      return cannotShrink(topic.name(), topic.partitions());
    }
    Optional<String> diskFullReason = cluster.diskFullReason();
    if (partitions > topic.partitions() && diskFullReason.isPresent()) {
      return ServiceResult.rejected(ServiceError.diskFull(diskFullReason.get()));
    }
    return request
        .change()
        .apply(topic.config())
        .then(config -> validate(topic.config(), config, replicasOf(cluster.identity())))
        .map(config -> new PlannedChange(cluster, topic, config, partitions));
  }

  static <T> ServiceResult<T> cannotShrink(String topic, int partitions) {
    String detail =
        "topic %s has %s partitions; the partition count can only be increased"
            .formatted(topic, partitions);
    return ServiceResult.rejected(
        ServiceError.of(ErrorCode.PARTITIONS_CANNOT_SHRINK, detail).inField("partitions"));
  }
}
