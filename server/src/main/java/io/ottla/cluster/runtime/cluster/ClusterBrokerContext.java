package io.ottla.cluster.runtime.cluster;

import io.ottla.cluster.directory.space.Shortage;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.platform.disk.Disk;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.RaftBrokerConfig;
import io.ottla.state.datagroup.DataGroupStateMachine;
import io.ottla.state.datagroup.PartitionDirectories;
import io.ottla.state.metadata.MetadataStateMachine;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.storage.segment.RemoteLogStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntFunction;

/**
 * Gives a broker what it needs from its cluster. It is created while the cluster is still being
 * constructed, so it looks up the cluster's parts on each call. Thread-safe.
 */
record ClusterBrokerContext(
    Cluster cluster,
    ClusterContext context,
    ClusterNetwork network,
    IntFunction<ReplicaApplyListener> applyListener,
    Consumer<Broker> onFailure)
    implements Broker.BrokerContext {
  @Override
  public RemoteLogStore remoteLogStore() {
    return ClusterTiering.store(cluster, context);
  }

  @Override
  public Disk disk() {
    return context.disk();
  }

  @Override
  public boolean prepareDirectory(int brokerId) throws IOException {
    return cluster.brokerDirectories().prepare(brokerId, cluster.locator().inSyncRemoteBrokers());
  }

  @Override
  public void quarantine(int brokerId, List<Path> paths) throws IOException {
    cluster.brokerDirectories().quarantineParts(brokerId, paths);
  }

  @Override
  public RaftBrokerConfig raftConfig(int brokerId, Path directory, boolean wasMember) {
    return new RaftBrokerConfig(
        brokerId,
        directory,
        network,
        context.disk(),
        cluster.clock(),
        cluster.brokers().size() == 1
            ? context.settings().replication().forSingleReplica()
            : context.settings().replication(),
        wasMember,
        cluster.copies(),
        /* enforcesErasure= */ true);
  }

  @Override
  public MetadataStateMachine newMetadataStateMachine() {
    return cluster.mode().newMetadataStateMachine();
  }

  @Override
  public DataGroupStateMachine newDataStateMachine(
      int group, PartitionDirectories directories, OpenFileCache files) {
    return new DataGroupStateMachine(
        group,
        context.disk(),
        directories,
        files,
        cluster.mode().partitionListener(group, applyListener.apply(group)),
        requester -> cluster.locator().otherReplicas(group, requester));
  }

  @Override
  public Optional<Shortage> currentShortage(Path directory) {
    return cluster.spaceMonitor().detectShortage(directory);
  }

  @Override
  public void onBrokerFailure(int brokerId) {
    onFailure.accept(cluster.brokers().get(brokerId - 1));
  }
}
