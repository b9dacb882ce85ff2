package io.ottla.kafka.handler.cluster;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.ErrorCodes;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Action;
import io.ottla.service.admin.TopicDescription;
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
    return enabled
        && new AuthorizationContext(call.client().principal().permissions(), Action.OPERATE)
            .allowsTopic(call.broker().cluster().name(), topic);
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
    var request = TopicRequest.of(Optional.of(cluster), topic);
    return switch (ServiceResult.of(() -> call.services().topics().create(request))) {
      case ServiceResult.Ok<TopicDescription> _ -> {
        LOG.info(
            "created topic on first use (kafka.auto_create_topics): cluster={} topic={}",
            cluster,
            topic);

        yield Errors.NONE;
      }
      case ServiceResult.Rejected<TopicDescription>(ServiceError error) ->
          errorOf(call, topic, error);
    };
  }

  private static boolean wasRecentlyRejected(ServingCluster cluster, String topic) {
    return cluster
        .view()
        .rejectedTopic(topic)
        .filter(rejected -> rejected.blocksAutoCreation(cluster.clock().millis()))
        .isPresent();
  }

  private Errors errorOf(Call<?> call, String topic, ServiceError error) {
    if (error.code() == ErrorCode.TOPIC_EXISTS) {
      return Errors.NONE; // created concurrently by another client
    }
    logMissingTopic(call, topic, error.detail());
    return error.code().retriable() ? Errors.LEADER_NOT_AVAILABLE : ErrorCodes.of(error.code());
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
