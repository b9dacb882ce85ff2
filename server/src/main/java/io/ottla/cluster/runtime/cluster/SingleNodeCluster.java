package io.ottla.cluster.runtime.cluster;

import static io.ottla.replication.api.GroupSpec.METADATA_GROUP;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.serving.append.Accumulator;
import io.ottla.cluster.serving.append.AccumulatorLimits;
import io.ottla.cluster.serving.listener.ServerAddress;
import io.ottla.platform.result.ServiceError;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataStateMachine;
import io.ottla.state.metadata.Rollback;
import io.ottla.state.partition.PartitionListener;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** The mode of a cluster whose brokers all run in this process. Thread-safe. */
public final class SingleNodeCluster implements ClusterMode {
  private final ServingCluster cluster;
  private final ClusterComponents components;
  private final ClusterMembers members;
  private final MetadataGroup metadata;
  private final BrokerLocator locator;

  /** A single server is recovered only while it is stopped. */
  private final List<Rollback> rollbacks;

  public SingleNodeCluster(
      ServingCluster cluster, ClusterComponents components, ServerAddress address) {
    this.cluster = cluster;
    this.components = components;
    this.members = components.members();
    this.metadata =
        new MetadataGroup(
            group(METADATA_GROUP), ClusterView.empty(), _ -> components.onChange().run());
    this.locator = new SingleNodeLocator(components, address);
    this.rollbacks = components.directories().recoveryState().rollbacks();
  }

  @Override
  public boolean isMultiNode() {
    return false;
  }

  @Override
  public BrokerLocator locator() {
    return locator;
  }

  @Override
  public MetadataGroup metadata() {
    return metadata;
  }

  @Override
  public List<Rollback> rollbacks() {
    return rollbacks;
  }

  @Override
  public ReplicationGroup group(int number) {
    return components.network().group(number);
  }

  @Override
  public boolean hasLocalMetadataLeader() {
    return components.network().group(METADATA_GROUP).leadership().isPresent();
  }

  @Override
  public ClusterDataGroup newDataGroup(GroupSpec spec) {
    return new LocalDataGroup(
        spec.number(),
        components.network().group(spec.number()),
        Accumulator.start(group(spec.number()), AccumulatorLimits.production()),
        members.replicasOf(spec),
        components.spaceMonitor(),
        cluster.clock());
  }

  @Override
  public MetadataStateMachine newMetadataStateMachine() {
    return new MetadataStateMachine(metadata::publish, (_, _) -> {});
  }

  @Override
  public PartitionListener partitionListener(int group, PartitionListener local) {
    return local;
  }

  @Override
  public void addLeadershipListeners(GroupSpec spec) {
    group(spec.number()).onLeadershipChange(components.onChange());
  }

  @Override
  public void start() {
    components.lifecycle().addAndStart(members.brokers());
  }

  @Override
  public void notifyChange() {}

  @Override
  public int localReplicasPerGroup() {
    return ClusterLayout.replicationFactor(members.brokers().size());
  }

  @Override
  public List<Optional<StateLimits>> proposedLimits(StateLimits local) {
    return List.of(Optional.of(local));
  }

  @Override
  public boolean hasView() {
    return cluster.isViewCurrent();
  }

  @Override
  public UUID historyId() {
    return cluster.id();
  }

  @Override
  public int metadataRecoveryCount() {
    return 0;
  }

  @Override
  public boolean isViewCurrent() {
    return metadata.isCurrent();
  }

  @Override
  public boolean trustsCachedView() {
    return true;
  }

  @Override
  public boolean awaitCurrentView() {
    return cluster.isViewCurrent();
  }

  @Override
  public Optional<ServiceError> readBarrierError() {
    return Optional.empty();
  }

  @Override
  public boolean confirmLeaders(Duration maxAge) {
    return true;
  }

  @Override
  public void awaitVisible(MetadataCommand command) {}

  @Override
  public boolean isController() {
    return true;
  }

  @Override
  public boolean hasFinishedSplit(int brokerCount) {
    return false;
  }

  @Override
  public void beginClose() {}

  @Override
  public void closeBrokers() {
    components.network().beginShutdown();
    components.lifecycle().closeAll(false);
  }
}
