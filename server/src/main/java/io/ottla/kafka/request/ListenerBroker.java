package io.ottla.kafka.request;

import io.ottla.cluster.api.BrokerEndpoint;
import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.serving.listener.ExtraListener;
import io.ottla.platform.result.ServiceException;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The broker that a listener represents. Kafka clients connect to each broker separately, and
 * expect it to serve only the partitions and groups that it is the leader of. Immutable.
 *
 * @param brokerId the broker id advertised to clients, starting at 1
 * @param listener the first port of an extra listener, or {@link ExtraListener#PRIMARY}
 */
public record ListenerBroker(ServingCluster cluster, int brokerId, int listener) {
  /** Creates the broker of a primary listener. */
  public ListenerBroker(ServingCluster cluster, int brokerId) {
    this(cluster, brokerId, ExtraListener.PRIMARY);
  }

  /**
   * Returns the endpoints of all brokers for the clients of this listener, ordered by broker id.
   */
  public List<BrokerEndpoint> endpoints() {
    return cluster.endpoints().stream().map(endpoint -> endpoint.forListener(listener)).toList();
  }

  /** Returns the leader of a data group, or empty if no leader is ready to accept entries. */
  public Optional<Leadership> leaderOf(int dataGroup) {
    return cluster.advertisedLeader(dataGroup);
  }

  /**
   * Returns whether the cluster's controller is on another node. If so, clients must send metadata
   * changes to a broker on that node.
   */
  public boolean isControllerRemote() {
    return cluster
        .kafkaEndpoints()
        .filter(endpoints -> {
          OptionalInt controller = endpoints.controller();
          return controller.isPresent()
              && !endpoints.runningLocalBrokers().contains(controller.getAsInt());
        })
        .isPresent();
  }

  /**
   * Returns the numbers of the data groups whose coordinators run on this broker. Clients join the
   * listings of all brokers, so each other coordinator must be on a broker that they can ask.
   * Blocks on a read barrier for each coordinator.
   *
   * @throws ServiceException {@code NO_LEADER} if any coordinator has no such confirmed leader
   */
  public List<Integer> coordinatedDataGroups() {
    long startNanos = System.nanoTime();
    List<Integer> coordinated = new ArrayList<>();
    for (int number = 1; number <= cluster.coordinatorCount(); number++) {
      boolean isConfirmed = cluster.dataGroup(number).leaderReader(startNanos).isPresent();
      Optional<Integer> leader = leaderOf(number).map(Leadership::brokerId);
      if (!isConfirmed || leader.filter(id -> id == brokerId || isReachable(id)).isEmpty()) {
        throw DataGroup.noLeader(number);
      }
      if (leader.get() == brokerId) {
        coordinated.add(number);
      }
    }
    return coordinated;
  }

  private boolean isReachable(int id) {
    return endpoints().stream().anyMatch(broker -> broker.id() == id && broker.isReachable());
  }

  /** Returns whether this broker is currently the leader of the data group. */
  public boolean isLeaderOf(int dataGroup) {
    return leaderOf(dataGroup).filter(leader -> leader.brokerId() == brokerId).isPresent();
  }
}
