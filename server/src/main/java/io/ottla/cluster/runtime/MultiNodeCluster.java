package io.ottla.cluster.runtime;

import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.PartitionHolds;
import io.ottla.cluster.api.PartitionWaiters;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.append.Accumulator;
import io.ottla.cluster.append.AccumulatorLimits;
import io.ottla.cluster.directory.identity.FeatureLevel;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.forwarding.ClusterLeaders;
import io.ottla.cluster.forwarding.RemoteDataGroup;
import io.ottla.cluster.listener.ServerAddress;
import io.ottla.cluster.membership.DeploymentView;
import io.ottla.cluster.membership.Nodes;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.metadata.MetadataStateMachine;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionListener;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** The mode of a cluster whose brokers are assigned to several nodes. Thread-safe. */
final class MultiNodeCluster implements ClusterMode {
  private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(2);

  private final ServingCluster cluster;
  private final ClusterComponents components;
  private final ClusterMembers members;
  private final MetadataGroup metadata;
  private final Nodes nodes;
  private final ClusterLeaders leaders;
  private final MultiNodeLocator locator;
  private final MultiNodeBrokers brokers;

  /** The monitor guards this and the changes of {@code members} by a split. */
  private boolean isClosing;

  MultiNodeCluster(
      ServingCluster cluster,
      ClusterComponents components,
      Nodes nodes,
      ServerAddress address,
      Disk disk) {
    this.cluster = cluster;
    this.components = components;
    this.members = components.members();
    this.nodes = nodes;
    this.leaders =
        new ClusterLeaders(
            cluster,
            components.network(),
            nodes.transport(),
            this::publish,
            group -> members.dataGroup(group).readerHere(),
            components.onChange());
    this.metadata =
        new MetadataGroup(group(0), ClusterView.empty(), _ -> components.onChange().run());
    this.locator = new MultiNodeLocator(components, leaders::group, address, nodes);
    this.brokers = new MultiNodeBrokers(components, locator, nodes, disk);
  }

  MultiNodeBrokers brokers() {
    return brokers;
  }

  ClusterLeaders leaders() {
    return leaders;
  }

  /**
   * Has the metadata deal the partitions among the groups of a split, if it is led here and has not
   * done so.
   */
  void dealPartitions() {
    if (cluster
            .view()
            .identity()
            .filter(known -> known.dataGroupCount() < members.identity().dataGroupCount())
            .isPresent()
        && components.network().group(0).leadership().isPresent()) {
      var _ = cluster.submit(new MetadataCommand.SplitCells(members.identity()), COMMAND_TIMEOUT);
    }
  }

  /** The data groups that a view names are there before anybody sees it. */
  private void publish(ClusterView view) {
    view.identity().ifPresent(this::splitInto);
    metadata.publish(view);
  }

  /**
   * Adds the brokers and the data groups of a split, unless they are known. Their homes start them.
   */
  void splitInto(ClusterIdentity larger) {
    if (larger.dataGroupCount() > members.identity().dataGroupCount()) {
      components.directories().splitInto(larger, ClusterLayout.groups(larger));
      extend(larger, larger.brokers().stream().map(components.newBroker()).toList());
      brokers.moves().nudge();
    }
  }

  private synchronized void extend(ClusterIdentity larger, List<Broker> all) {
    int known = members.brokers().size();
    if (all.size() <= known || isClosing) {
      return;
    }
    members.addBrokers(all.subList(known, all.size()));
    components.space().extend(members.directories());
    for (GroupSpec spec : ClusterLayout.groups(larger).subList(known + 1, all.size() + 1)) {
      components.network().add(spec);
      leaders.add(spec);
      members.addDataGroup(newDataGroup(spec));
      leaders.serve(spec.number());
      watchLeader(spec);
    }
    members.publish(larger);
  }

  @Override
  public boolean isMultiNode() {
    return true;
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
  public ReplicationGroup group(int number) {
    return leaders.group(number);
  }

  @Override
  public ClusterDataGroup newDataGroup(GroupSpec spec) {
    return new ForwardingDataGroup(
        spec.number(),
        components.network().group(spec.number()),
        Accumulator.start(group(spec.number()), AccumulatorLimits.production()),
        members.replicasOf(spec),
        components.space(),
        leaders.dataGroup(spec.number()));
  }

  @Override
  public MetadataStateMachine newMetadataReplica() {
    return new MetadataStateMachine(this::publish, leaders::applies);
  }

  @Override
  public PartitionListener partitionListener(int group, PartitionListener local) {
    return new ForwardingListener(local, cluster.waiters(), leaders.dataGroup(group));
  }

  @Override
  public void watchLeader(GroupSpec spec) {
    group(spec.number()).onLeadershipChange(components.onChange());
    components.network().group(spec.number()).onLeadershipChange(nodes::tell);
  }

  @Override
  public void start() {
    leaders.start(nodes.members().brokersWords());
    brokers.start();
  }

  @Override
  public void changed() {
    leaders.changed();
  }

  @Override
  public int localReplicasPerGroup() {
    return 1;
  }

  @Override
  public boolean hasView() {
    return cluster.view().identity().isPresent();
  }

  @Override
  public boolean isViewCurrent() {
    return hasView() && leaders.viewIsCurrent();
  }

  @Override
  public boolean trustsCachedView() {
    return leaders.hasProvenView();
  }

  @Override
  public boolean confirmView() {
    return leaders.provesView() && hasView();
  }

  @Override
  public boolean confirmLeaders(Duration age) throws InterruptedException {
    return components
        .network()
        .confirmLeaders(System.nanoTime() - age.toNanos(), CONFIRMATION_TIMEOUT);
  }

  @Override
  public ServiceResult<MetadataResult> awaitVisible(
      MetadataCommand command, MetadataResult result) {
    if (command instanceof MetadataCommand.AlterTopic
        || command instanceof MetadataCommand.DeleteTopic
        || command instanceof MetadataCommand.ReplaceQueue) {
      nodes.others().askAll(new ClusterReconciler.ProveView(cluster.id()));
    }
    ServiceResult<MetadataResult> shown =
        LeaderRetry.in(
            cluster,
            () ->
                cluster.provesView()
                    ? ServiceResult.ok(result)
                    : ServiceResult.rejected(ErrorCode.NO_LEADER, ""));
    return shown instanceof ServiceResult.Ok
        ? shown
        : ServiceResult.rejected(
            ErrorCode.NOT_COMMITTED, "the change was made, but this node has not heard of it");
  }

  @Override
  public boolean isController() {
    return nodes.quorum().isLeading();
  }

  @Override
  public boolean allowsTransactions() {
    return nodes.quorum().view().topology().formatLevel() >= FeatureLevel.TRANSACTIONS;
  }

  @Override
  public Optional<ServiceError> allowTransactions() {
    try {
      nodes.controller().requireLevel(FeatureLevel.TRANSACTIONS);
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(
          ServiceError.of(ErrorCode.NOT_READY, "before the first transaction, " + e.getMessage())
              .retrySoon());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.of(ServiceError.of(ErrorCode.NOT_READY, "the server is stopping"));
    }
  }

  @Override
  public boolean hasFinishedSplit(int size) {
    DeploymentView agreed = nodes.quorum().view();
    return agreed.topology().splitOf(cluster.id()).isEmpty()
        && agreed
            .cluster(cluster.id())
            .filter(listed -> listed.identity().dataGroupCount() >= size)
            .isPresent();
  }

  @Override
  public void propagateHolds(PartitionHolds holds) {
    nodes.others().askAll(new ClusterReconciler.HoldPartitions(cluster.id(), holds.held()));
  }

  @Override
  public void beginClose() {
    synchronized (this) {
      isClosing = true;
    }
    brokers.moves().close();
  }

  @Override
  public void closeBrokers() {
    try {
      components.lifeCycle().endAll(true);
    } finally {
      brokers.disconnect();
      leaders.close();
    }
  }

  /**
   * Also wakes remote readers, and local queue workers, since a queue change may have been
   * submitted on another node.
   */
  private record ForwardingListener(
      PartitionListener local, PartitionWaiters waiters, RemoteDataGroup remote)
      implements PartitionListener {
    @Override
    public void onQueueChange(UUID topicId, int partition) {
      local.onQueueChange(topicId, partition);
      waiters.wake(topicId, partition);
      remote.changed(new PartitionId(topicId, partition));
    }

    @Override
    public void onAppend(UUID topicId, int partition, long endOffset) {
      local.onAppend(topicId, partition, endOffset);
      remote.changed(new PartitionId(topicId, partition));
    }

    @Override
    public void onDrop(UUID topicId, int partition) {
      remote.dropped(new PartitionId(topicId, partition));
      local.onDrop(topicId, partition);
    }
  }
}
