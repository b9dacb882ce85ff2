package io.ottla.cluster.membership;

import io.ottla.cluster.placement.BrokerAssignment;
import io.ottla.cluster.placement.BrokerName;
import io.ottla.cluster.placement.NodeCapacity;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** What a node says of its brokers. Immutable. */
public record BrokersStatus(NodeCapacity room, Map<UUID, ClusterWord> clusters) {
  /** The word of a node that has not opened its clusters yet. */
  public static final BrokersStatus NONE = new BrokersStatus(NodeCapacity.UNKNOWN, Map.of());

  /**
   * A node's part of one cluster.
   *
   * @param kafka where Kafka's clients find the node
   * @param leads the groups that are led there, by number
   * @param copies how far the copies to this node are, in percent, by move
   */
  public record ClusterWord(
      Optional<NodeAddress> kafka,
      Map<Integer, LeadWord> leads,
      Map<Integer, BrokerWord> brokers,
      Map<Long, Integer> copies) {}

  /**
   * The lead of a group.
   *
   * @param shortage why the group takes no events, if its leader's disk is full
   */
  public record LeadWord(int broker, long term, Optional<String> shortage) {}

  /**
   * A broker of the node.
   *
   * @param since the stay of the broker that is meant, as {@link BrokerAssignment} has it
   */
  public record BrokerWord(long since, boolean runs, boolean isWhole, long bytes) {}

  public Optional<ClusterWord> cluster(UUID id) {
    return Optional.ofNullable(clusters.get(id));
  }

  /** Returns what is said of a broker in this stay. */
  public Optional<BrokerWord> broker(BrokerName name, BrokerAssignment home) {
    return cluster(name.cluster())
        .map(word -> word.brokers().get(name.broker()))
        .filter(word -> word.since() == home.since());
  }
}
