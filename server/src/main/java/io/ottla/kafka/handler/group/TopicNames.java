package io.ottla.kafka.handler.group;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.state.metadata.Topic;
import java.util.UUID;
import org.apache.kafka.common.Uuid;

/**
 * Translates between a cluster's topic names and topic ids. Immutable.
 *
 * @param byId whether the request version identifies topics by id
 */
record TopicNames(ServingCluster cluster, boolean byId) {
  /** Placeholder name for an unknown topic id. It is not a valid topic name. */
  static final String UNKNOWN = "";

  /** Resolves a topic in a request to its name, or to {@link #UNKNOWN} if its id does not exist. */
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

  static Uuid toKafkaUuid(UUID id) {
    return new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
  }

  /**
   * Returns a topic's id, or the zero UUID if the topic does not exist or the request uses names.
   */
  Uuid id(String name) {
    return byId
        ? cluster
            .view()
            .topic(name)
            .map(topic -> topic.id())
            .map(TopicNames::toKafkaUuid)
            .orElse(Uuid.ZERO_UUID)
        : Uuid.ZERO_UUID;
  }
}
