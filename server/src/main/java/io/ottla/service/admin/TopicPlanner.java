package io.ottla.service.admin;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.QueueConstraints;
import io.ottla.cluster.api.TieredTopics;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.ResolvedTopic;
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
  public ValidatedTopic planCreation(ClusterView view, TopicRequest request) {
    TopicRules.validateName(request.name());
    ClusterIdentity identity = view.identity().orElseThrow();
    int partitions = request.partitions().orElse(identity.defaultPartitions());
    TopicConfig configTmp1 =
        newConfig(request, partitions, identity.retentionHours(), replicasOf(identity));
    TopicConfig configTmp0 = checkQueues(view, request.name(), configTmp1);
    TopicSettings.checkSubject(view, request.name(), configTmp0);
    TopicConfig config = configTmp0;
    return new ValidatedTopic(partitions, config);
  }

  /** An existing topic is not checked, so that the request fails with {@code TOPIC_EXISTS}. */
  private static TopicConfig checkQueues(ClusterView view, String name, TopicConfig config) {
    Optional<ServiceError> error =
        view.topic(name).isEmpty()
            ? ServiceResult.errorOf(() -> QueueConstraints.checkCompaction(view, name, config))
            : Optional.empty();
    if (error.isPresent()) {
      throw error.get().exception();
    }
    return config;
  }

  /**
   * Validates the partition count and settings of a new topic, and returns the configuration to
   * store.
   */
  private TopicConfig newConfig(
      TopicRequest request, int partitions, double defaultRetentionHours, int replicas) {
    Optional<ServiceError> error =
        ServiceResult.errorOf(
            () ->
                TopicRules.validatePartitions(
                    partitions, deployment.settings().maxTopicPartitions()));
    TopicConfig defaults = TopicConfig.defaults(defaultRetentionHours);
    if (error.isPresent()) {
      throw error.get().exception();
    }
    TopicConfig config = request.change().apply(defaults);
    return validate(defaults, config, replicas);
  }

  /** Returns the configuration if it is valid or unchanged. */
  private TopicConfig validate(TopicConfig before, TopicConfig config, int replicas) {
    if (config.equals(before)) {
      return config;
    }
    Optional<ServiceError> error =
        ServiceResult.errorOf(() -> TopicRules.validateReplicas(config, replicas))
            .or(() -> ServiceResult.errorOf(() -> TopicRules.validateConfig(config)));
    if (error.isEmpty() && config.compression() != before.compression()) {
      error = ServiceResult.errorOf(() -> TopicRules.validateCodec(config.compression()));
    }
    if (error.isEmpty() && !before.enablesRemoteStorage()) {
      error =
          ServiceResult.errorOf(
              () -> TopicRules.validateTiering(config, deployment.settings().bucket().isPresent()));
    }
    if (error.isPresent()) {
      throw error.get().exception();
    }
    return config;
  }

  private static int replicasOf(ClusterIdentity cluster) {
    return ClusterLayout.replicationFactor(cluster.brokers().size());
  }

  /** Validates a request for {@link Topics#alter} without changing anything. */
  public void validateAlter(TopicRequest request) {
    PlannedChange change = planChange(request);
    checkChange(change, /* isForced= */ false);
  }

  /**
   * Like {@link #validateAlter}, but returns the settings that the topic would have, and leaves
   * {@link TopicSettings#checkSubject} to the caller.
   *
   * @param addedEarlier the number of partitions that other topics will gain first, by topic name
   * @param isForced see {@link QueueLosses#check}
   */
  public ValidatedTopic previewAlter(
      TopicRequest request, Map<String, Integer> addedEarlier, boolean isForced) {
    PlannedChange changeTmp3 = checkStoredEvents(planChange(request));
    PlannedChange changeTmp2 = checkJobs(changeTmp3, isForced);
    PlannedChange change = checkGroups(changeTmp2, addedEarlier);
    return new ValidatedTopic(change.partitions(), change.config());
  }

  /** Makes the checks of a planned change that may block. */
  static PlannedChange checkChange(PlannedChange change, boolean isForced) {
    PlannedChange checkedTmp4 = checkStoredEvents(checkSubject(change));
    PlannedChange checked = checkJobs(checkedTmp4, isForced);
    return checkGroups(checked, Map.of());
  }

  private static PlannedChange checkSubject(PlannedChange change) {
    TopicSettings.checkSubject(change.cluster().view(), change.topic().name(), change.config());
    return change;
  }

  private static PlannedChange checkStoredEvents(PlannedChange change) {
    Cluster cluster = change.cluster();
    Optional<ServiceError> error =
        ServiceResult.errorOf(
                () ->
                    QueueConstraints.checkCompaction(
                        cluster.view(), change.topic().name(), change.config()))
            .or(
                () ->
                    ServiceResult.errorOf(
                        () ->
                            QueueConstraints.checkRetention(
                                cluster, change.topic(), change.config())))
            .or(
                () ->
                    ServiceResult.errorOf(
                        () ->
                            TieredTopics.checkCompaction(
                                cluster, change.topic(), change.config())));
    if (error.isPresent()) {
      throw error.get().exception();
    }
    return change;
  }

  private static PlannedChange checkJobs(PlannedChange change, boolean isForced) {
    QueueLosses losses = QueueLosses.ofRetention(change.cluster(), change.topic(), change.config());
    losses.check(isForced);
    return change;
  }

  /**
   * Rejects new partitions that the topic's consumer groups would have no memory for. Fails if a
   * coordinator cannot be queried, because partitions cannot be removed again.
   */
  private static PlannedChange checkGroups(
      PlannedChange change, Map<String, Integer> addedEarlier) {
    Cluster cluster = change.cluster();
    int added = change.partitions() - change.topic().partitions();
    Map<String, Integer> addedByTopic = new HashMap<>(addedEarlier);
    addedByTopic.put(change.topic().name(), added);
    LeaderQuery<Optional<LimitExceeded>> query = new LeaderQuery.CheckAddedPartitions(addedByTopic);
    for (int group = 1; added > 0 && group <= cluster.coordinatorCount(); group++) {
      DataGroup coordinator = cluster.dataGroup(group);
      var response =
          ServiceResult.of(() -> LeaderRetry.call(cluster, () -> coordinator.queryLeader(query)));
      if (response instanceof ServiceResult.Rejected<?>(ServiceError error)) {
        throw error.exception();
      }
      Optional<LimitExceeded> exceeded = response.toOptional().orElseThrow();
      if (exceeded.isPresent()) {
        throw cluster.reject(exceeded.get()).exception();
      }
    }
    return change;
  }

  /** Applies a request to the present topic, without the checks of {@link #checkChange}. */
  PlannedChange planChange(TopicRequest request) {
    TopicRules.validateName(request.name());
    ResolvedTopic resolved = deployment.resolveTopic(request.cluster(), request.name());
    return planChange(resolved.cluster(), resolved.topic(), request);
  }

  private PlannedChange planChange(Cluster cluster, Topic topic, TopicRequest request) {
    int partitions = request.partitions().orElse(topic.partitions());
    if (partitions != topic.partitions()) {
      TopicRules.validatePartitions(partitions, deployment.settings().maxTopicPartitions());
    }
    if (partitions < topic.partitions()) {
      return cannotShrink(topic.name(), topic.partitions());
    }
    Optional<String> diskFullReason = cluster.diskFullReason();
    if (partitions > topic.partitions() && diskFullReason.isPresent()) {
      throw ServiceError.diskFull(diskFullReason.get()).exception();
    }
    TopicConfig configTmp5 = request.change().apply(topic.config());
    TopicConfig config = validate(topic.config(), configTmp5, replicasOf(cluster.identity()));
    return new PlannedChange(cluster, topic, config, partitions);
  }

  static <T> T cannotShrink(String topic, int partitions) {
    String detail =
        "topic %s has %s partitions; the partition count can only be increased"
            .formatted(topic, partitions);
    throw ServiceError.of(ErrorCode.PARTITIONS_CANNOT_SHRINK, detail)
        .inField("partitions")
        .exception();
  }
}
