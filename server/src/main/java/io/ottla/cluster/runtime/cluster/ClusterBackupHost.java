package io.ottla.cluster.runtime.cluster;

import static io.ottla.replication.api.GroupSpec.METADATA_GROUP;

import io.ottla.cluster.api.PeerQueries;
import io.ottla.cluster.backup.BackupHost;
import io.ottla.cluster.backup.ClusterArchiver;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.time.GuardedClock;
import io.ottla.replication.api.LeaderJournal;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.api.WriteBarrier;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.security.authentication.AuthenticationMode;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.PartitionReplica;
import io.ottla.state.metadata.BackupDamage;
import io.ottla.state.metadata.BackupWriters;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCodec;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.metadata.RestoreLog;
import io.ottla.state.metadata.RestoreRecord;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Gives the backup access to a cluster's local leaders and its metadata. Thread-safe. */
record ClusterBackupHost(
    Cluster cluster,
    ClusterNetwork network,
    PeerQueries peers,
    MachineIdentity machine,
    Supplier<RestoreLog> restores,
    boolean requiresAuthentication)
    implements BackupHost {
  private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(10);

  /**
   * Creates a cluster's archiver, and connects it to the journals and the metadata leadership. Also
   * connects the fence of a rewind.
   */
  static ClusterArchiver newArchiver(
      Cluster cluster, ClusterNetwork network, ClusterContext context) {
    var archiver =
        new ClusterArchiver(
            new ClusterBackupHost(
                cluster,
                network,
                context.peers(),
                context.machine(),
                context.restores(),
                context.authentication() == AuthenticationMode.REQUIRED),
            context.settings().bucket());
    network.writeFence().setCondition(() -> context.restores().get().fences(cluster.id()));
    network.setBackupRetention(archiver::retainedIndex);
    network.group(METADATA_GROUP).onLeadershipChange(archiver::wakeUp);
    return archiver;
  }

  @Override
  public boolean isSafeMode() {
    return cluster.safeMode().isLocal();
  }

  @Override
  public Optional<RestoreRecord> findRewind(UUID writer) {
    return restores.get().findRewind(writer, cluster.id());
  }

  @Override
  public ClusterIdentity identity() {
    return cluster.identity();
  }

  @Override
  public Map<Integer, UUID> brokerLocations() {
    String description =
        String.join("\n", machine.names()) + "\n" + cluster.brokerDirectories().describeLocation();
    UUID location = UUID.nameUUIDFromBytes(description.getBytes(StandardCharsets.UTF_8));
    return cluster.brokers().stream()
        .filter(broker -> broker.raft().isPresent())
        .collect(Collectors.toMap(Broker::id, _ -> location));
  }

  @Override
  public ClusterView view() {
    return cluster.view();
  }

  @Override
  public boolean awaitCurrentView() {
    return cluster.awaitCurrentView();
  }

  @Override
  public GuardedClock clock() {
    return cluster.clock();
  }

  @Override
  public OptionalInt metadataLeaderNode() {
    return cluster.locator().leaderNode(METADATA_GROUP);
  }

  @Override
  public Optional<LeaderJournal> localLeader(int group) {
    return network
        .group(group)
        .leadership()
        .flatMap(leader ->
            cluster
                .broker(leader.brokerId())
                .flatMap(Broker::raft)
                .flatMap(raft -> raft.leaderJournal(group, leader.term())));
  }

  @Override
  public Optional<List<PartitionReplica>> ledPartitions(int group) {
    return cluster.dataGroup(group).localLeader().map(leader -> List.copyOf(leader.partitions()));
  }

  @Override
  public void apply(int group, DataCommand command) throws IOException {
    try {
      cluster.dataGroup(group).execute(List.of(command));
    } catch (ServiceException e) {
      throw new IOException(e.error().detail(), e);
    }
  }

  @Override
  public WriteBarrier writeBarrier() {
    return network.writeBarrier();
  }

  @Override
  public boolean setWriters(long term, BackupWriters writers) {
    return submit(
        term, new MetadataCommand.SetBackupWriters(writers), new MetadataResult.BackupWritersSet());
  }

  @Override
  public boolean setDamage(long term, BackupDamage damage) {
    return submit(
        term, new MetadataCommand.SetBackupDamage(damage), new MetadataResult.BackupDamageSet());
  }

  private boolean submit(long term, MetadataCommand command, MetadataResult expected) {
    return network
        .localGroup(METADATA_GROUP)
        .submitUnfenced(term, MetadataCodec.encode(command))
        .thenApply(outcome ->
            outcome instanceof ProposalOutcome.Applied(_, MetadataResult result)
                && result.equals(expected))
        .completeOnTimeout(false, COMMAND_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .join();
  }

  @Override
  public int featureLevel() {
    return cluster.featureLevel();
  }
}
