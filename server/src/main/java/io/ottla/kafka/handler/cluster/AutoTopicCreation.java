package io.ottla.kafka.handler.cluster;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Client;
import io.ottla.kafka.request.ErrorCodes;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Action;
import io.ottla.service.admin.TopicDescription;
import io.ottla.service.admin.Topics;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What becomes of a topic that a client wants to use, and that does not exist. It is created if the
 * server is set so, like a Kafka with {@code auto.create.topics.enable}. The caller needs the same
 * right as for any other creation. Thread-safe.
 */
public final class AutoTopicCreation {
  private static final Logger LOG = LoggerFactory.getLogger(AutoTopicCreation.class);

  /** The most topics of which the log says that they were not created. Clients ask for ever. */
  private static final int MOST_TOLD = 100;

  private final boolean createsTopics;
  private final BiConsumer<Client, String> created;
  private final Set<String> told = ConcurrentHashMap.newKeySet();

  /**
   * Creates the rule of a server.
   *
   * @param created gets to know for whom a topic was created, and its name
   */
  public AutoTopicCreation(boolean createsTopics, BiConsumer<Client, String> created) {
    this.createsTopics = createsTopics;
    this.created = created;
  }

  /** Returns the rule by which a missing topic stays missing. */
  public static AutoTopicCreation createsNothing() {
    return new AutoTopicCreation(false, (_, _) -> {});
  }

  /** Returns whether the server creates topics at their first use. */
  public boolean createsTopics() {
    return createsTopics;
  }

  /** Returns whether this caller's use would create a topic. */
  boolean wouldCreate(Call<?> call, String topic) {
    return createsTopics
        && new AuthorizationContext(call.client().principal().permissions(), Action.OPERATE)
            .allowsTopic(call.seat().cluster().name(), topic);
  }

  /**
   * Uses a topic that certainly does not exist.
   *
   * @return {@link Errors#NONE} if it exists now, or else the error for the client
   */
  Errors use(Call<?> call, String topic) {
    if (!createsTopics) {
      tell(call, topic, "create it first, or start the server with --kafka-auto-create-topics");
      return Errors.UNKNOWN_TOPIC_OR_PARTITION;
    }
    if (!wouldCreate(call, topic)) {
      return Errors.TOPIC_AUTHORIZATION_FAILED;
    }
    String cluster = call.seat().cluster().name();
    var request =
        new Topics.TopicRequest(
            Optional.of(cluster),
            topic,
            OptionalInt.empty(),
            OptionalDouble.empty(),
            OptionalLong.empty(),
            OptionalLong.empty(),
            Optional.empty(),
            Optional.empty(),
            OptionalInt.empty(),
            Optional.empty());
    return switch (call.useCases().topics().create(request)) {
      case ServiceResult.Ok<TopicDescription> _ -> {
        LOG.info(
            "topic created at its first use, by kafka_auto_create_topics: cluster={} topic={}",
            cluster,
            topic);
        created.accept(call.client(), topic);
        yield Errors.NONE;
      }
      case ServiceResult.Rejected<TopicDescription>(ServiceError refusal) ->
          errorOf(call, topic, refusal);
    };
  }

  private Errors errorOf(Call<?> call, String topic, ServiceError refusal) {
    if (refusal.code() == ErrorCode.TOPIC_EXISTS) {
      return Errors.NONE; // another client was faster
    }
    tell(call, topic, refusal.detail());
    return refusal.code().retriable() ? Errors.LEADER_NOT_AVAILABLE : ErrorCodes.of(refusal.code());
  }

  private void tell(Call<?> call, String topic, String reason) {
    String cluster = call.seat().cluster().name();
    if (told.size() < MOST_TOLD && told.add(cluster + "/" + topic)) {
      LOG.info(
          "a Kafka client wants a topic that does not exist: cluster={} topic={}; {}",
          cluster,
          topic,
          reason);
    }
  }
}
