package io.ottla.kafka.request;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The broker for which a port answers. Kafka's clients connect to each broker of a cluster, and
 * expect each to answer only for what it leads. Immutable.
 *
 * @param brokerId the number by which clients know the broker, from 1
 */
public record ListenerBroker(ServingCluster cluster, int brokerId) {

  /** Returns the leader of a data group; empty while there is none that accepts entries. */
  public Optional<Leadership> leaderOf(int dataGroup) {
    return cluster.advertisedLeader(dataGroup);
  }

  /**
   * Returns whether another node leads the cluster. Then only the brokers there can change it, and
   * clients have to go there.
   */
  public boolean isLedElsewhere() {
    return cluster
        .kafkaEndpoints()
        .filter(
            all -> {
              OptionalInt leader = all.controller();
              return leader.isPresent() && !all.runningLocalBrokers().contains(leader.getAsInt());
            })
        .isPresent();
  }

  /** Returns whether this broker leads a data group now. */
  public boolean leads(int dataGroup) {
    return leaderOf(dataGroup).filter(leader -> leader.brokerId() == brokerId).isPresent();
  }
}
