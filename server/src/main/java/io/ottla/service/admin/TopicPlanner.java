package io.ottla.service.admin;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.QueueConstraints;
import io.ottla.cluster.api.TieredTopics;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.ResolvedTopic;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.Preflight;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.queue.QueueLosses;
import io.ottla.service.resource.ResourceChange;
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
  record PlannedChange(Cluster cluster, Topic topic, TopicConfig config, int partitions) {
    /**
     * Guards only the jobs, because Kafka's requests cannot be forced, and expect the rest to
     * succeed.
     */
    Preflight kafkaPreflight() {
      return new Preflight(
              cluster.name(), ResourceChange.ofTopic(topic, partitions, config).action())
          .guard(() -> QueueLosses.ofRetention(cluster, topic, config).find());
    }

    Preflight preflight() {
      return kafkaPreflight()
          .guard(() -> new EventLosses(cluster, topic).ofChange(config, partitions));
    }
  }

  /** The settings that a topic would have after a valid change, and the check that it must pass. */
  public record Preview(ValidatedTopic topic, Preflight preflight) {}

  /**
   * Makes all checks of a new topic that need only the metadata, except whether its name is unused.
   *
   * @param view the metadata of an existing cluster, or the metadata that earlier steps would leave
   */
  public ValidatedTopic planCreation(ClusterView view, TopicRequest request) {
    TopicRules.validateName(request.name());
    ClusterIdentity identity = view.identity().orElseThrow();
    int partitions = request.partitions().orElse(identity.defaultPartitions());
    TopicRules.validatePartitions(partitions, deployment.settings().maxTopicPartitions());
    TopicConfig defaults = TopicConfig.defaults(identity.retentionHours());
    TopicConfig config = request.change().apply(defaults);
    validateConfig(defaults, config, identity);
    // An existing topic is not checked, so that the request fails with TOPIC_EXISTS.
    if (view.topic(request.name()).isEmpty()) {
      QueueConstraints.checkCompaction(view, request.name(), config);
    }
    TopicSettings.checkSubject(view, request.name(), config);
    return new ValidatedTopic(partitions, config);
  }

  /** Validates a configuration, unless it is unchanged. */
  private void validateConfig(TopicConfig before, TopicConfig config, ClusterIdentity cluster) {
    if (deployment.featureLevel() < FeatureLevel.V2_0
        && config.heapIdWindowMs() > TopicConfig.MAX_HEAP_ID_WINDOW_MS) {
      throw ServiceException.invalid(
          "min_id_window_ms",
          "a window of more than 24 hours needs feature level 2: run ottla feature upgrade");
    }
    if (config.equals(before)) {
      return;
    }
    TopicRules.validateReplicas(config, ClusterLayout.replicationFactor(cluster.brokers().size()));
    TopicRules.validateConfig(config);
    if (config.compression() != before.compression()) {
      TopicRules.validateCodec(config.compression());
    }
    if (!before.enablesRemoteStorage()) {
      TopicRules.validateTiering(config, deployment.settings().bucket().isPresent());
    }
  }

  /** Validates a request for {@link Topics#alter(TopicRequest)} without changing anything. */
  public void validateAlter(TopicRequest request) {
    PlannedChange change = planChange(request);
    checkChange(change);
    change.kafkaPreflight().require(Consent.DEFAULT);
  }

  /**
   * Like {@link #validateAlter}, but leaves the preflight and {@link TopicSettings#checkSubject} to
   * the caller.
   *
   * @param addedEarlier the number of partitions that other topics will gain first, by topic name
   */
  public Preview previewAlter(TopicRequest request, Map<String, Integer> addedEarlier) {
    PlannedChange change = planChange(request);
    checkStoredEvents(change);
    checkGroups(change, addedEarlier);
    return new Preview(
        new ValidatedTopic(change.partitions(), change.config()), change.preflight());
  }

  /** Makes the checks of a planned change that may block. */
  static void checkChange(PlannedChange change) {
    TopicSettings.checkSubject(change.cluster().view(), change.topic().name(), change.config());
    checkStoredEvents(change);
    checkGroups(change, Map.of());
  }

  /** Rejects a configuration that conflicts with the topic's queues or remote segments. */
  private static void checkStoredEvents(PlannedChange change) {
    Cluster cluster = change.cluster();
    QueueConstraints.checkCompaction(cluster.view(), change.topic().name(), change.config());
    TieredTopics.checkCompaction(cluster, change.topic(), change.config());
  }

  /**
   * Rejects new partitions that the topic's consumer groups would have no memory for. Fails if a
   * coordinator cannot be queried, because partitions cannot be removed again.
   */
  private static void checkGroups(PlannedChange change, Map<String, Integer> addedEarlier) {
    Cluster cluster = change.cluster();
    int added = change.partitions() - change.topic().partitions();
    Map<String, Integer> addedByTopic = new HashMap<>(addedEarlier);
    addedByTopic.put(change.topic().name(), added);
    LeaderQuery<Optional<LimitExceeded>> query = new LeaderQuery.CheckAddedPartitions(addedByTopic);
    for (int group = 1; added > 0 && group <= cluster.coordinatorCount(); group++) {
      DataGroup coordinator = cluster.dataGroup(group);
      Optional<LimitExceeded> exceeded =
          LeaderRetry.call(cluster, () -> coordinator.queryLeader(query));
      if (exceeded.isPresent()) {
        // The groups keep their space until someone deletes them.
        throw cluster.reject(exceeded.get()).permanent().exception();
      }
    }
  }

  /** Applies a request to the present topic, without the checks of {@link #checkChange}. */
  PlannedChange planChange(TopicRequest request) {
    TopicRules.validateName(request.name());
    ResolvedTopic resolved = deployment.resolveTopic(request.cluster(), request.name());
    Cluster cluster = resolved.cluster();
    Topic topic = resolved.topic();
    int partitions = request.partitions().orElse(topic.partitions());
    if (partitions != topic.partitions()) {
      TopicRules.validatePartitions(partitions, deployment.settings().maxTopicPartitions());
    }
    if (partitions < topic.partitions()) {
      throw cannotShrink(topic.name(), topic.partitions());
    }
    if (partitions > topic.partitions()) {
      Topics.requireSpace(cluster);
    }
    TopicConfig config = request.change().apply(topic.config());
    validateConfig(topic.config(), config, cluster.identity());
    return new PlannedChange(cluster, topic, config, partitions);
  }

  static ServiceException cannotShrink(String topic, int partitions) {
    String detail =
        "topic %s has %s partitions; the partition count can only be increased"
            .formatted(topic, partitions);
    return ServiceError.of(ErrorCode.PARTITIONS_CANNOT_SHRINK, detail)
        .inField("partitions")
        .exception();
  }
}
