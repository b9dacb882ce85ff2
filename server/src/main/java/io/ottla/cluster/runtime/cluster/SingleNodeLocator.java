package io.ottla.cluster.runtime.cluster;

import static io.ottla.replication.api.GroupSpec.METADATA_GROUP;

import io.ottla.cluster.api.BrokerEndpoint;
import io.ottla.cluster.node.membership.BrokerControl.BrokerAction;
import io.ottla.cluster.node.membership.NodeAddress;
import io.ottla.cluster.node.membership.ReplicaLogInfoSource.ReplicaLogInfo;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.cluster.serving.listener.ServerAddress;
import io.ottla.state.datagroup.DataGroupStateMachine;
import io.ottla.state.partition.SegmentSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;

/**
 * Locates brokers that all run in this process. Kafka clients see each broker, unless one port
 * serves them all. Thread-safe.
 */
final class SingleNodeLocator extends BrokerLocator {
  SingleNodeLocator(ClusterComponents components, ServerAddress localAddress) {
    super(components, components.network()::group, localAddress, /* isMultiNode= */ false);
  }

  @Override
  public List<Broker> expectedLocalBrokers() {
    return members.brokers();
  }

  @Override
  public boolean isLocal(Broker broker) {
    return true;
  }

  @Override
  public int nodeOf(int broker) {
    return 1;
  }

  @Override
  public boolean isInSync(Broker broker) {
    return isInSyncLocally(broker);
  }

  @Override
  public BrokerState stateOf(Broker broker) {
    return broker.state();
  }

  @Override
  public NodeAddress addressOf(Broker broker) {
    return new NodeAddress(localAddress.host(), localAddress.port());
  }

  @Override
  public int advertisedId(int broker) {
    return ports().usesSinglePort(members.brokers().size()) ? 1 : broker;
  }

  @Override
  public List<Integer> runningLocalBrokers() {
    return localBrokers().stream()
        .filter(broker -> broker.state() == BrokerState.RUNNING)
        .map(broker -> advertisedId(broker.id()))
        .distinct()
        .toList();
  }

  @Override
  public List<BrokerEndpoint> endpoints() {
    return members.brokers().stream().map(this::endpointOf).distinct().toList();
  }

  @Override
  public BrokerEndpoint endpointOf(Broker broker) {
    int id = advertisedId(broker.id());
    return localEndpoint(id, id - 1);
  }

  @Override
  boolean areRemotePortsBound() {
    return true;
  }

  @Override
  public OptionalInt controller() {
    return knownLeader(METADATA_GROUP);
  }

  @Override
  public void startOrStop(Broker broker, BrokerAction action) {
    lifecycle.startOrStop(broker, action);
  }

  @Override
  public Optional<SegmentSource> replicaOf(Broker broker, int group) {
    return broker.stateMachine(group).map(DataGroupStateMachine::segmentSource);
  }

  @Override
  public Map<Integer, List<ReplicaLogInfo>> remoteLogInfos(Optional<UUID> topicId) {
    return Map.of();
  }
}
