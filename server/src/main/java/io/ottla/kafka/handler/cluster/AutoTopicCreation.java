package io.ottla.kafka.handler.cluster;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.handler.topic.Administration;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.ErrorCodes;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.admin.TopicRequest;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates missing topics on first use if enabled, like Kafka's {@code auto.create.topics.enable}.
 * The principal needs the same permission as for explicit topic creation. Thread-safe.
 */
public final class AutoTopicCreation {
  private static final Logger LOG = LoggerFactory.getLogger(AutoTopicCreation.class);

  /**
   * Maximum number of missing topics to log. Each is logged once, because clients retry
   * indefinitely.
   */
  private static final int MAX_LOGGED_TOPICS = 100;

  private final boolean enabled;

  private final Set<String> loggedTopics = ConcurrentHashMap.newKeySet();

  /** Creates the policy for a server. */
  public AutoTopicCreation(boolean enabled) {
    this.enabled = enabled;
  }

  /** Returns whether missing topics are created on first use. */
  public boolean isEnabled() {
    return enabled;
  }

  /** Returns whether automatic creation is enabled and the principal may create the topic. */
  boolean wouldCreate(Call<?> call, String topic) {
    return enabled && Administration.isAuthorized(call, topic);
  }

  /**
   * Creates a topic that is known not to exist, if enabled and authorized.
   *
   * @return {@link Errors#NONE} if the topic now exists, and otherwise the error for the client
   */
  Errors maybeCreate(Call<?> call, String topic) {
    if (wasRecentlyRejected(call.broker().cluster(), topic)) {
      logMissingTopic(
          call,
          topic,
          "it is not created automatically, because its creation was rejected; see 'rejected topic"
              + " creation' in the controller's log");
      return Errors.UNKNOWN_TOPIC_OR_PARTITION;
    }
    if (!enabled) {
      logMissingTopic(
          call,
          topic,
          "create it first. Use --kafka-auto-create-topics only if the default partition count and"
              + " retention suit it, and not with MirrorMaker");
      return Errors.UNKNOWN_TOPIC_OR_PARTITION;
    }
    if (!wouldCreate(call, topic)) {
      return Errors.TOPIC_AUTHORIZATION_FAILED;
    }
    String cluster = call.broker().cluster().name();
    try {
      call.services().topics().create(TopicRequest.of(Optional.of(cluster), topic));
    } catch (ServiceException e) {
      if (e.code() == ErrorCode.TOPIC_EXISTS) {
        return Errors.NONE; // created concurrently by another client
      }
      logMissingTopic(call, topic, e.error().detail());
      return e.code().retriable() ? Errors.LEADER_NOT_AVAILABLE : ErrorCodes.of(e.code());
    }
    LOG.info(
        "created topic on first use (kafka.auto_create_topics): cluster={} topic={}",
        cluster,
        topic);
    return Errors.NONE;
  }

  private static boolean wasRecentlyRejected(ServingCluster cluster, String topic) {
    return cluster
        .view()
        .rejectedTopic(topic)
        .filter(rejected -> rejected.blocksAutoCreation(cluster.clock().millis()))
        .isPresent();
  }

  private void logMissingTopic(Call<?> call, String topic, String reason) {
    String cluster = call.broker().cluster().name();
    if (loggedTopics.size() < MAX_LOGGED_TOPICS && loggedTopics.add(cluster + "/" + topic)) {
      LOG.info(
          "Kafka client requested a topic that does not exist: cluster={} topic={}; {}",
          cluster,
          topic,
          reason);
    }
  }
}
