package io.ottla.kafka.handler.cluster;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.wire.RequestBudget;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Names;
import io.ottla.state.metadata.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.MetadataResponse;

/**
 * Handles Metadata, which returns the brokers and the leader of each partition. If the client
 * allows it, missing topics are passed to {@link AutoTopicCreation}. Thread-safe.
 */
final class Metadata implements Handler<MetadataRequestData> {
  /** The first version in which null selects all topics, and an empty list selects none. */
  private static final short NULLABLE_TOPICS_VERSION = 1;

  /** The first version that can identify topics by id. */
  private static final short TOPIC_ID_VERSION = 12;

  /** The last version that includes the authorized operations on the cluster. */
  private static final short LAST_CLUSTER_OPERATIONS_VERSION = 10;

  /** Time after which a request stops creating topics. The client retries for the rest. */
  private static final long AUTO_CREATE_TIMEOUT_NANOS = Duration.ofSeconds(2).toNanos();

  private final AutoTopicCreation autoCreation;

  Metadata(AutoTopicCreation autoCreation) {
    this.autoCreation = autoCreation;
  }

  @Override
  public Response handle(Call<MetadataRequestData> call) {
    MetadataResponseData response = buildResponse(call);
    if (!call.body().allowAutoTopicCreation()) {
      return new Response.Ready(new MetadataResponse(response, call.version()));
    }

    List<String> missing = userTopicsWithError(response, Errors.UNKNOWN_TOPIC_OR_PARTITION);
    return new Response.Ready(
        new MetadataResponse(
            missing.isEmpty() ? response : createAndDescribe(call, missing), call.version()));
  }

  /** Returns the names of the non-internal topics that have the given error. */
  private static List<String> userTopicsWithError(MetadataResponseData response, Errors error) {
    return response.topics().stream()
        .filter(topic -> topic.errorCode() == error.code())
        .map(MetadataResponseTopic::name)
        .filter(name -> name != null && !Names.isReserved(name))
        .toList();
  }

  private MetadataResponseData createAndDescribe(
      Call<MetadataRequestData> call, List<String> missing) {
    long startNanos = System.nanoTime();
    Map<String, Errors> errors = new HashMap<>();
    for (String topic : missing) {
      boolean timedOut =
          autoCreation.wouldCreate(call, topic)
              && System.nanoTime() - startNanos > AUTO_CREATE_TIMEOUT_NANOS;
      errors.put(
          topic, timedOut ? Errors.LEADER_NOT_AVAILABLE : autoCreation.maybeCreate(call, topic));
    }
    MetadataResponseData response = buildResponse(call);
    for (MetadataResponseTopic topic : response.topics()) {
      Errors error = errors.getOrDefault(topic.name(), Errors.NONE);
      if (topic.errorCode() != Errors.NONE.code() && error != Errors.NONE) {
        topic.setErrorCode(error.code());
      }
    }
    return response;
  }

  /** Builds the response without creating topics. */
  static MetadataResponseData buildResponse(Call<MetadataRequestData> call) {
    ServingCluster cluster = call.broker().cluster();
    Permissions permissions = call.client().principal().permissions();
    Brokers brokers = Brokers.of(call.broker());
    var response =
        new MetadataResponseData()
            .setClusterId(Brokers.formatId(cluster.publicId()))
            .setControllerId(brokers.controllerId());
    brokers
        .listed()
        .forEach(broker ->
            response
                .brokers()
                .add(
                    new MetadataResponseBroker()
                        .setNodeId(broker.id())
                        .setHost(broker.host())
                        .setPort(broker.port().orElseThrow())));
    VisibleTopics visibleTopics =
        new VisibleTopics(
            cluster,
            brokers,
            new AuthorizationContext(permissions, Action.DESCRIBE),
            call.version(),
            call.budget());
    for (MetadataResponseTopic topic : visibleTopics.topics(call.body())) {
      if (call.body().includeTopicAuthorizedOperations()
          && topic.errorCode() == Errors.NONE.code()) {
        topic.setTopicAuthorizedOperations(
            AuthorizedOperations.onTopic(permissions, cluster.name(), topic.name()));
      }
      response.topics().add(topic);
    }
    if (call.body().includeClusterAuthorizedOperations()
        && call.version() <= LAST_CLUSTER_OPERATIONS_VERSION) {
      response.setClusterAuthorizedOperations(
          AuthorizedOperations.onCluster(permissions, cluster.name()));
    }
    return response;
  }

  /** A snapshot of the topics that the principal may describe, for one request. */
  private static final class VisibleTopics {
    private final ServingCluster cluster;
    private final AuthorizationContext authorization;
    private final short version;
    private final RequestBudget budget;

    /**
     * Confirmed before the view is read, so that if true, a topic missing from the view does not
     * exist.
     */
    private final boolean isViewCurrent;

    private final ClusterView view;
    private final TopicPartitions partitions;

    VisibleTopics(
        ServingCluster cluster,
        Brokers brokers,
        AuthorizationContext authorization,
        short version,
        RequestBudget budget) {
      this.cluster = cluster;
      this.authorization = authorization;
      this.version = version;
      this.budget = budget;
      this.isViewCurrent = cluster.awaitCurrentView();
      this.view = cluster.view();
      this.partitions = new TopicPartitions(cluster, brokers);
    }

    List<MetadataResponseTopic> topics(MetadataRequestData request) {
      List<MetadataRequestTopic> topics = request.topics();
      if (topics == null || (topics.isEmpty() && version < NULLABLE_TOPICS_VERSION)) {
        return view.topics().stream()
            .filter(topic -> authorization.allowsTopic(cluster.name(), topic.name()))
            .map(this::describe)
            .toList();
      }
      Set<String> names = new LinkedHashSet<>();
      Set<Uuid> ids = new LinkedHashSet<>();
      boolean hasInvalidEntry = false;
      for (MetadataRequestTopic topic : topics) {
        if (version >= TOPIC_ID_VERSION && !topic.topicId().equals(Uuid.ZERO_UUID)) {
          ids.add(topic.topicId()); // some clients also send an empty name
        } else if (topic.name() != null) {
          names.add(topic.name());
        } else {
          hasInvalidEntry = true;
        }
      }
      List<MetadataResponseTopic> results = new ArrayList<>();
      names.forEach(name -> results.add(byName(name)));
      ids.forEach(id -> results.add(byId(id)));
      if (hasInvalidEntry) {
        results.add(errorResult(Errors.INVALID_REQUEST).setName(""));
      }
      return results;
    }

    private MetadataResponseTopic byName(String name) {
      if (!Names.isTopicName(name)) {
        return errorResult(Errors.INVALID_TOPIC_EXCEPTION).setName(name);
      }
      if (!authorization.allowsTopic(cluster.name(), name)) {
        return errorResult(Errors.TOPIC_AUTHORIZATION_FAILED).setName(name);
      }
      return view.topic(name)
          .map(this::describe)
          .orElseGet(() ->
              errorResult(missingTopicError(Errors.UNKNOWN_TOPIC_OR_PARTITION)).setName(name));
    }

    private MetadataResponseTopic byId(Uuid id) {
      Optional<Topic> topic =
          view.topic(new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits()));
      return topic
          .filter(existing -> authorization.allowsTopic(cluster.name(), existing.name()))
          .map(this::describe)
          .orElseGet(() ->
              errorResult(missingTopicError(Errors.UNKNOWN_TOPIC_ID)).setName(null).setTopicId(id));
    }

    /**
     * Returns the error for a topic missing from the view, or {@code LEADER_NOT_AVAILABLE} if the
     * view may be stale.
     */
    private Errors missingTopicError(Errors definiteError) {
      return isViewCurrent ? definiteError : Errors.LEADER_NOT_AVAILABLE;
    }

    private MetadataResponseTopic describe(Topic topic) {
      budget.reserveElements(1L + topic.partitions());
      return new MetadataResponseTopic()
          .setName(topic.name())
          .setTopicId(Brokers.toKafkaUuid(topic.id()))
          .setIsInternal(topic.internal())
          .setPartitions(partitions.of(topic));
    }

    private static MetadataResponseTopic errorResult(Errors error) {
      return new MetadataResponseTopic().setErrorCode(error.code());
    }
  }
}
