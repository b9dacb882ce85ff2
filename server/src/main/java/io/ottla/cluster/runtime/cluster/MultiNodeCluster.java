package io.ottla.cluster.runtime.cluster;

import static io.ottla.replication.api.GroupSpec.METADATA_GROUP;

import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.forwarding.ClusterLeaders;
import io.ottla.cluster.node.forwarding.RemoteDataGroup;
import io.ottla.cluster.node.membership.BrokersStatus;
import io.ottla.cluster.node.membership.DeploymentView;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.cluster.node.placement.CellRecovery;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.serving.append.Accumulator;
import io.ottla.cluster.serving.append.AccumulatorLimits;
import io.ottla.cluster.serving.listener.ServerAddress;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataStateMachine;
import io.ottla.state.metadata.Rollback;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionListener;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** The mode of a cluster whose brokers are assigned to several nodes. Thread-safe. */
public final class MultiNodeCluster implements ClusterMode {
  private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(2);
  private static final long ANNOUNCE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final ServingCluster cluster;
  private final ClusterComponents components;
  private final ClusterMembers members;
  private final MetadataGroup metadata;
  private final Nodes nodes;
  private final ClusterLeaders leaders;
  private final MultiNodeLocator locator;
  private final MultiNodeBrokers brokers;

  /** Guarded by {@code this}, as are the updates of {@code members} during a split. */
  private boolean isClosing;

  private volatile long lastAnnouncedNanos = System.nanoTime() - ANNOUNCE_INTERVAL_NANOS;

  public MultiNodeCluster(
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
            () -> cluster.view().completedRecoveries() < metadataRecoveryCount(),
            group -> members.dataGroup(group).localReader(),
            components.onChange());
    this.metadata =
        new MetadataGroup(
            group(METADATA_GROUP), ClusterView.empty(), _ -> components.onChange().run());
    this.locator = new MultiNodeLocator(components, leaders::group, address, nodes);
    this.brokers = new MultiNodeBrokers(components, locator, nodes, disk);
  }

  public MultiNodeBrokers brokers() {
    return brokers;
  }

  /** Applies the latest statuses, keyed by node id. Never blocks. */
  public void onStatuses(Map<Integer, BrokersStatus> statuses) {
    leaders.onStatuses(statuses);
    var _ = locator.listedEndpoints(); // records the addresses, even if no client asks for them
  }

  /**
   * Submits the command that distributes partitions across the data groups of a split, if it is
   * still outstanding and the metadata leader is local.
   */
  public void distributeSplitPartitions() {
    if (cluster
            .view()
            .identity()
            .filter(committed -> committed.dataGroupCount() < members.identity().dataGroupCount())
            .isPresent()
        && hasLocalMetadataLeader()) {
      cluster.trySubmit(new MetadataCommand.SplitCells(members.identity()), COMMAND_TIMEOUT);
    }
  }

  /** Publishes a view, after creating any new data groups that it refers to. */
  private void publish(ClusterView view) {
    view.identity().ifPresent(this::applySplit);
    metadata.publish(view);
    maybeAnnounceView();
  }

  /** Tells the other nodes to resume polling. They keep polling while further changes follow. */
  private void maybeAnnounceView() {
    long nowNanos = System.nanoTime();
    if (nowNanos - lastAnnouncedNanos >= ANNOUNCE_INTERVAL_NANOS && hasLocalMetadataLeader()) {
      lastAnnouncedNanos = nowNanos;
      nodes.announceStatusChange();
    }
  }

  /**
   * Adds the brokers and data groups of a split, if they are not present yet. The assignment
   * reconciler of each node then starts its new brokers.
   */
  public void applySplit(ClusterIdentity newIdentity) {
    if (newIdentity.dataGroupCount() > members.identity().dataGroupCount()) {
      components.directories().splitInto(newIdentity, ClusterLayout.groups(newIdentity));
      extend(newIdentity, newIdentity.brokers().stream().map(components.brokerFactory()).toList());
      brokers.reassignmentRunner().wakeUp();
      nodes.announceStatusChange(); // The new groups must learn their leaders from the statuses.
    }
  }

  private synchronized void extend(ClusterIdentity newIdentity, List<Broker> allBrokers) {
    int oldCount = members.brokers().size();
    if (allBrokers.size() <= oldCount || isClosing) {
      return;
    }
    members.addBrokers(allBrokers.subList(oldCount, allBrokers.size()));
    components.spaceMonitor().extend(members.directories());
    for (GroupSpec spec :
        ClusterLayout.groups(newIdentity).subList(oldCount + 1, allBrokers.size() + 1)) {
      components.network().add(spec);
      leaders.add(spec);
      members.addDataGroup(newDataGroup(spec));
      leaders.serve(spec.number());
      addLeadershipListeners(spec);
    }
    members.publish(newIdentity);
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
  public List<Rollback> rollbacks() {
    List<Rollback> rollbacks = new ArrayList<>();
    for (CellRecovery recovery : recoveries()) {
      recovery
          .command()
          .groups()
          .forEach(group -> rollbacks.add(new Rollback(group, recovery.command().term())));
    }
    return rollbacks;
  }

  @Override
  public ReplicationGroup group(int number) {
    return leaders.group(number);
  }

  @Override
  public boolean hasLocalMetadataLeader() {
    return components.network().group(METADATA_GROUP).leadership().isPresent();
  }

  @Override
  public ClusterDataGroup newDataGroup(GroupSpec spec) {
    return new ForwardingDataGroup(
        spec.number(),
        components.network(),
        Accumulator.start(group(spec.number()), AccumulatorLimits.production()),
        members.replicasOf(spec),
        components.spaceMonitor(),
        cluster.clock(),
        leaders.dataGroup(spec.number()));
  }

  @Override
  public MetadataStateMachine newMetadataStateMachine() {
    return new MetadataStateMachine(this::publish, leaders::onMetadataEntry);
  }

  @Override
  public PartitionListener partitionListener(int group, PartitionListener local) {
    return new ForwardingListener(local, leaders.dataGroup(group));
  }

  @Override
  public void addLeadershipListeners(GroupSpec spec) {
    group(spec.number()).onLeadershipChange(components.onChange());
    components.network().group(spec.number()).onLeadershipChange(nodes::announceStatusChange);
  }

  @Override
  public void start() {
    components
        .network()
        .setCanServe(() -> nodes.isServing() && !nodes.isSafeMode() && leaders.hasConfirmedView());
    leaders.start(nodes.members().brokerStatuses());
    brokers.start();
  }

  @Override
  public void notifyChange() {
    leaders.onChange();
  }

  @Override
  public int localReplicasPerGroup() {
    return 1;
  }

  @Override
  public List<Optional<StateLimits>> proposedLimits(StateLimits local) {
    Map<Integer, BrokersStatus> statuses = nodes.members().brokerStatuses();
    List<Optional<StateLimits>> proposals = new ArrayList<>(List.of(Optional.of(local)));
    members.brokers().stream()
        .filter(broker -> !locator.isLocal(broker))
        .map(broker -> locator.nodeOf(broker.id()))
        .distinct()
        .map(node -> statuses.getOrDefault(node, BrokersStatus.NONE).proposedLimits())
        .forEach(byCluster -> proposals.add(Optional.ofNullable(byCluster.get(cluster.id()))));
    return proposals;
  }

  @Override
  public boolean hasView() {
    return cluster.view().identity().isPresent();
  }

  @Override
  public UUID historyId() {
    UUID id = cluster.id();
    List<CellRecovery> recoveries = recoveries();
    return recoveries.isEmpty()
        ? id
        : new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits() + recoveries.size());
  }

  /** Uses the latest view, because a node with a full disk must also notice a recovery. */
  private List<CellRecovery> recoveries() {
    return nodes.quorum().latestView().topology().recoveriesOf(cluster.id());
  }

  @Override
  public int metadataRecoveryCount() {
    return (int)
        recoveries().stream()
            .filter(recovery -> recovery.command().groups().contains(METADATA_GROUP))
            .count();
  }

  @Override
  public boolean isViewCurrent() {
    return hasView() && leaders.isViewCurrent();
  }

  @Override
  public boolean trustsCachedView() {
    return leaders.hasConfirmedView();
  }

  @Override
  public boolean awaitCurrentView() {
    return leaders.awaitCurrentView() && hasView();
  }

  @Override
  public Optional<ServiceError> readBarrierError() {
    return leaders.readBarrierError();
  }

  @Override
  public boolean confirmLeaders(Duration maxAge) throws InterruptedException {
    return components
        .network()
        .confirmLeaders(System.nanoTime() - maxAge.toNanos(), CONFIRMATION_TIMEOUT);
  }

  @Override
  public void awaitVisible(MetadataCommand command) {
    if (command instanceof MetadataCommand.AlterTopic
        || command instanceof MetadataCommand.DeleteTopic
        || command instanceof MetadataCommand.ReplaceQueue
        || command instanceof MetadataCommand.CreateQueues
        || command instanceof MetadataCommand.ChangeSchemas
        || command instanceof MetadataCommand.ReplaceSchedule
        || command instanceof MetadataCommand.ReplaceIncomingWebhook) {
      nodes.peers().queryAll(new RefreshView(cluster.id()));
    }
    // The view need not have an identity: a new cluster's limits are set before it has one.
    try {
      LeaderRetry.run(
          cluster,
          () -> {
            if (!leaders.awaitCurrentView()) {
              throw new ServiceException(ErrorCode.NO_LEADER, "");
            }
          });
    } catch (ServiceException e) {
      throw new ServiceException(
          ErrorCode.NOT_COMMITTED, "the change was committed, but is not visible on this node yet");
    }
  }

  @Override
  public boolean isController() {
    return nodes.quorum().isController();
  }

  @Override
  public boolean hasFinishedSplit(int brokerCount) {
    DeploymentView view = nodes.quorum().view();
    return view.topology().splitOf(cluster.id()).isEmpty()
        && view.cluster(cluster.id())
            .filter(entry -> entry.identity().dataGroupCount() >= brokerCount)
            .isPresent();
  }

  @Override
  public void beginClose() {
    synchronized (this) {
      isClosing = true;
    }
    brokers.reassignmentRunner().close();
  }

  @Override
  public void closeBrokers() {
    try {
      components.lifecycle().closeAll(true);
    } finally {
      brokers.disconnect();
      leaders.close();
    }
  }

  /** Also wakes remote readers. */
  private record ForwardingListener(PartitionListener local, RemoteDataGroup remote)
      implements PartitionListener {
    @Override
    public void onQueueChange(QueueKey key) {
      local.onQueueChange(key);
    }

    @Override
    public void onAppend(UUID topicId, int partition, long endOffset) {
      local.onAppend(topicId, partition, endOffset);
      remote.onPartitionChanged(new PartitionId(topicId, partition));
    }

    @Override
    public void onDrop(UUID topicId, int partition) {
      remote.onPartitionDropped(new PartitionId(topicId, partition));
      local.onDrop(topicId, partition);
    }

    @Override
    public void onCorruption() {
      local.onCorruption();
    }
  }
}
