package io.ottla.kafka.handler.group;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.state.metadata.Topic;
import java.util.UUID;
import org.apache.kafka.common.Uuid;

/** The names and ids of a cluster's topics. Newer clients use ids. Immutable. */
record TopicNames(ServingCluster cluster, boolean byId) {
  /** A name that no topic has. */
  static final String UNKNOWN = "";

  /** Returns the name of a topic that a client gives by name or by id. */
  String name(String name, Uuid id) {
    if (!byId) {
      return name;
    }
    return cluster
        .view()
        .topic(new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits()))
        .map(Topic::name)
        .orElse(UNKNOWN);
  }

  /** Returns an id as Kafka's messages have it. */
  static Uuid uuid(UUID id) {
    return new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
  }

  /** Returns the id of a topic; zero if there is none, or if the client uses names. */
  Uuid id(String name) {
    return byId
        ? cluster
            .view()
            .topic(name)
            .map(topic -> topic.id())
            .map(TopicNames::uuid)
            .orElse(Uuid.ZERO_UUID)
        : Uuid.ZERO_UUID;
  }
}
