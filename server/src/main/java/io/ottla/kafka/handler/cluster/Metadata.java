package io.ottla.kafka.handler.cluster;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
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
 * Answers which brokers there are, and which of them lead the partitions of topics. A client may
 * ask that missing topics be created, which {@link AutoTopicCreation} decides. Thread-safe.
 */
final class Metadata implements Handler<MetadataRequestData> {
  /** The first version in which no topics are asked for by an empty list, and all by null. */
  private static final short NULL_IS_ALL = 1;

  /** The first version in which topics may be asked for by their ids. */
  private static final short BY_ID = 12;

  /** The last version that has the rights on the cluster. */
  private static final short HAS_CLUSTER_RIGHTS = 10;

  /** The time after which a request begins no further creation. Its client asks again. */
  private static final long CREATING_NANOS = Duration.ofSeconds(2).toNanos();

  private final AutoTopicCreation firstUse;

  Metadata(AutoTopicCreation firstUse) {
    this.firstUse = firstUse;
  }

  @Override
  public Response handle(Call<MetadataRequestData> call) {
    MetadataResponseData answer = answer(call);
    if (!call.body().allowAutoTopicCreation()) {
      return new Response.Ready(new MetadataResponse(answer, call.version()));
    }

    List<String> missing = named(answer, Errors.UNKNOWN_TOPIC_OR_PARTITION);
    return new Response.Ready(
        new MetadataResponse(missing.isEmpty() ? answer : afterUse(call, missing), call.version()));
  }

  /** Returns the names with this error of which clients may create topics. */
  private static List<String> named(MetadataResponseData answer, Errors error) {
    return answer.topics().stream()
        .filter(topic -> topic.errorCode() == error.code())
        .map(MetadataResponseTopic::name)
        .filter(name -> name != null && !Names.isInternal(name))
        .toList();
  }

  private MetadataResponseData afterUse(Call<MetadataRequestData> call, List<String> missing) {
    long beganNanos = System.nanoTime();
    Map<String, Errors> errors = new HashMap<>();
    for (String topic : missing) {
      boolean isLate =
          firstUse.wouldCreate(call, topic) && System.nanoTime() - beganNanos > CREATING_NANOS;
      errors.put(topic, isLate ? Errors.LEADER_NOT_AVAILABLE : firstUse.use(call, topic));
    }
    MetadataResponseData answer = answer(call);
    for (MetadataResponseTopic topic : answer.topics()) {
      Errors error = errors.getOrDefault(topic.name(), Errors.NONE);
      if (topic.errorCode() != Errors.NONE.code() && error != Errors.NONE) {
        topic.setErrorCode(error.code());
      }
    }
    return answer;
  }

  /** Answers without creating anything. */
  static MetadataResponseData answer(Call<MetadataRequestData> call) {
    ServingCluster cluster = call.seat().cluster();
    Permissions rights = call.client().principal().permissions();
    Brokers brokers = Brokers.of(cluster);
    var answer =
        new MetadataResponseData()
            .setClusterId(Brokers.textOf(cluster.id()))
            .setControllerId(brokers.controller());
    brokers
        .reachable()
        .forEach(
            each ->
                answer
                    .brokers()
                    .add(
                        new MetadataResponseBroker()
                            .setNodeId(each.id())
                            .setHost(each.host())
                            .setPort(each.port().orElseThrow())));
    VisibleTopics look =
        new VisibleTopics(
            cluster, brokers, new AuthorizationContext(rights, Action.DESCRIBE), call.version());
    for (MetadataResponseTopic topic : look.topics(call.body())) {
      if (call.body().includeTopicAuthorizedOperations()
          && topic.errorCode() == Errors.NONE.code()) {
        topic.setTopicAuthorizedOperations(
            Operations.onTopic(rights, cluster.name(), topic.name()));
      }
      answer.topics().add(topic);
    }
    if (call.body().includeClusterAuthorizedOperations() && call.version() <= HAS_CLUSTER_RIGHTS) {
      answer.setClusterAuthorizedOperations(Operations.onCluster(rights, cluster.name()));
    }
    return answer;
  }

  /** The topics at one moment, for one request. */
  private static final class VisibleTopics {
    private final ServingCluster cluster;
    private final AuthorizationContext permit;
    private final short version;

    /** Read before the view, so that a topic that is not in the view is certainly unknown. */
    private final boolean isCurrent;

    private final ClusterView view;
    private final TopicPartitions partitions;

    VisibleTopics(
        ServingCluster cluster, Brokers brokers, AuthorizationContext permit, short version) {
      this.cluster = cluster;
      this.permit = permit;
      this.version = version;
      this.isCurrent = cluster.awaitCurrentView();
      this.view = cluster.view();
      this.partitions = new TopicPartitions(cluster, brokers);
    }

    List<MetadataResponseTopic> topics(MetadataRequestData asked) {
      List<MetadataRequestTopic> topics = asked.topics();
      if (topics == null || (topics.isEmpty() && version < NULL_IS_ALL)) {
        return view.topics().stream()
            .filter(topic -> permit.allowsTopic(cluster.name(), topic.name()))
            .map(this::found)
            .toList();
      }
      Set<String> names = new LinkedHashSet<>();
      Set<Uuid> ids = new LinkedHashSet<>();
      boolean isMixedUp = false;
      for (MetadataRequestTopic topic : topics) {
        if (version >= BY_ID && !topic.topicId().equals(Uuid.ZERO_UUID)) {
          ids.add(topic.topicId()); // some clients send an empty name with it
        } else if (topic.name() != null) {
          names.add(topic.name());
        } else {
          isMixedUp = true;
        }
      }
      List<MetadataResponseTopic> found = new ArrayList<>();
      names.forEach(name -> found.add(byName(name)));
      ids.forEach(id -> found.add(byId(id)));
      if (isMixedUp) {
        found.add(not(Errors.INVALID_REQUEST).setName(""));
      }
      return found;
    }

    private MetadataResponseTopic byName(String name) {
      if (!Names.isTopicName(name)) {
        return not(Errors.INVALID_TOPIC_EXCEPTION).setName(name);
      }
      if (!permit.allowsTopic(cluster.name(), name)) {
        return not(Errors.TOPIC_AUTHORIZATION_FAILED).setName(name);
      }
      return view.topic(name)
          .map(this::found)
          .orElseGet(() -> not(unknown(Errors.UNKNOWN_TOPIC_OR_PARTITION)).setName(name));
    }

    private MetadataResponseTopic byId(Uuid id) {
      Optional<Topic> topic =
          view.topic(new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits()));
      return topic
          .filter(found -> permit.allowsTopic(cluster.name(), found.name()))
          .map(this::found)
          .orElseGet(() -> not(unknown(Errors.UNKNOWN_TOPIC_ID)).setName(null).setTopicId(id));
    }

    /** Returns the error for a topic that is not in the view, which may lag behind. */
    private Errors unknown(Errors certain) {
      return isCurrent ? certain : Errors.LEADER_NOT_AVAILABLE;
    }

    private MetadataResponseTopic found(Topic topic) {
      return new MetadataResponseTopic()
          .setName(topic.name())
          .setTopicId(Brokers.idOf(topic.id()))
          .setIsInternal(topic.internal())
          .setPartitions(partitions.of(topic));
    }

    private static MetadataResponseTopic not(Errors error) {
      return new MetadataResponseTopic().setErrorCode(error.code());
    }
  }
}
