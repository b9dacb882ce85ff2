package io.ottla.cluster.runtime.cluster;

import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.replication.api.GroupSpec;
import io.ottla.state.metadata.ClusterIdentity;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The identity, brokers and data groups of a cluster. A split adds to them; nothing is removed. One
 * thread at a time may write, and any thread may read.
 */
final class ClusterMembers {
  private volatile ClusterIdentity identity;
  private volatile List<Broker> brokers = List.of();
  private volatile List<ClusterDataGroup> dataGroups = List.of();

  ClusterMembers(ClusterIdentity identity) {
    this.identity = identity;
  }

  ClusterIdentity identity() {
    return identity;
  }

  List<Broker> brokers() {
    return brokers;
  }

  List<ClusterDataGroup> dataGroups() {
    return dataGroups;
  }

  ClusterDataGroup dataGroup(int number) {
    return dataGroups.get(number - 1);
  }

  List<Broker> replicasOf(GroupSpec spec) {
    return spec.memberBrokerIds().stream().map(id -> brokers.get(id - 1)).toList();
  }

  List<Path> directories() {
    return brokers.stream().map(Broker::directory).toList();
  }

  void addBrokers(List<Broker> added) {
    brokers = Stream.concat(brokers.stream(), added.stream()).toList();
  }

  void addDataGroup(ClusterDataGroup added) {
    dataGroups = Stream.concat(dataGroups.stream(), Stream.of(added)).toList();
  }

  /** Publishes the identity after a split. Its brokers and data groups must have been added. */
  void publish(ClusterIdentity newIdentity) {
    identity = newIdentity;
  }
}
