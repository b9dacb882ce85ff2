package io.ottla.cluster.runtime.cluster;

import static io.ottla.replication.api.GroupSpec.METADATA_GROUP;

import io.ottla.cluster.api.BrokerEndpoint;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.membership.BrokersStatus.ClusterStatus;
import io.ottla.cluster.node.membership.BrokersStatus.LeaderStatus;
import io.ottla.cluster.node.membership.BrokersStatus.LocalBrokerStatus;
import io.ottla.cluster.node.membership.DeploymentView;
import io.ottla.cluster.node.membership.NodeAddress;
import io.ottla.cluster.node.membership.NodeLinks;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.cluster.node.placement.BrokerAssignment;
import io.ottla.cluster.node.placement.BrokerName;
import io.ottla.cluster.node.placement.Reassignment;
import io.ottla.cluster.node.placement.TopologyCommand;
import io.ottla.cluster.node.reassignment.FileTransferService;
import io.ottla.cluster.node.reassignment.ReassignmentContext;
import io.ottla.cluster.node.reassignment.ReassignmentRunner;
import io.ottla.cluster.node.reassignment.RemoteTransferSource;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.broker.BrokerLifecycle;
import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.disk.Disk;
import io.ottla.replication.RaftBroker;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.copy.CopyContext;
import io.ottla.replication.copy.TransferSource;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.state.datagroup.DataGroupStateMachine;
import io.ottla.state.datagroup.SplitCheckpoints;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Connects the local brokers of a multi-node cluster to the rest of the deployment: maintains their
 * Raft links, runs reassignments and reports their status. Thread-safe.
 */
public final class MultiNodeBrokers implements ReassignmentContext {
  private static final Duration SIZE_MAX_AGE = Duration.ofSeconds(1);
  private static final Duration IDLE_STATUS_MAX_AGE = Duration.ofSeconds(5);

  private final ClusterMembers members;
  private final MultiNodeLocator locator;
  private final Nodes nodes;
  private final ClusterNetwork network;
  private final BrokerLifecycle lifecycle;
  private final CopyContext copies;
  private final ReassignmentRunner reassignmentRunner;
  private final IdleCache<Map<Integer, LeaderStatus>> leadersCache;
  private final IdleCache<Map<Integer, LocalBrokerStatus>> brokersCache;
  private final Map<Integer, IdleCache<Long>> sizeCaches = new HashMap<>();

  /** Null until {@link #start} is called. */
  private volatile @Nullable NodeLinks links;

  /** The assignments that the Raft links currently reflect. */
  private volatile List<BrokerAssignment> linkedAssignments = List.of();

  MultiNodeBrokers(ClusterComponents components, MultiNodeLocator locator, Nodes nodes, Disk disk) {
    this.members = components.members();
    this.locator = locator;
    this.nodes = nodes;
    this.network = components.network();
    this.lifecycle = components.lifecycle();
    this.leadersCache =
        new IdleCache<>(network.idleTracker()::isIdle, Duration.ZERO, IDLE_STATUS_MAX_AGE);
    this.brokersCache =
        new IdleCache<>(network.idleTracker()::isIdle, Duration.ZERO, IDLE_STATUS_MAX_AGE);
    this.copies = components.copies();
    this.reassignmentRunner =
        new ReassignmentRunner(members.identity(), disk, components.directories(), this);
  }

  void start() {
    links = nodes.members().connect(network);

    reassignmentRunner.start();
  }

  public ReassignmentRunner reassignmentRunner() {
    return reassignmentRunner;
  }

  void disconnect() {
    Optional.ofNullable(links).ifPresent(nodes.members()::disconnect);
  }

  /**
   * Returns the status that this node reports for the cluster. Does not block. Only one thread may
   * call this.
   *
   * @param metadataIndex the applied index of the local metadata view
   */
  public ClusterStatus localStatus(long metadataIndex) {
    Map<Integer, LeaderStatus> leaders = leadersCache.get(this::leaderStatuses);
    BrokerEndpoint endpoint = locator.localEndpoint();
    return new ClusterStatus(
        endpoint.isReachable()
            ? Optional.of(new NodeAddress(endpoint.host(), endpoint.port().orElseThrow()))
            : Optional.empty(),
        leaders,
        brokersCache.get(this::brokerStatuses),
        reassignmentRunner.progressPercents(),
        endpoint.extraBindings(),
        leaders.containsKey(METADATA_GROUP) ? Optional.of(metadataIndex) : Optional.empty());
  }

  private Map<Integer, LeaderStatus> leaderStatuses() {
    Map<Integer, LeaderStatus> leaders = new HashMap<>();
    for (GroupSpec spec : network.groups()) {
      int number = spec.number();
      network
          .group(number)
          .leadership()
          .ifPresent(leader ->
              leaders.put(
                  number,
                  new LeaderStatus(
                      leader.brokerId(),
                      leader.term(),
                      number == METADATA_GROUP
                          ? Optional.empty()
                          : members.dataGroup(number).diskFullReason())));
    }
    return leaders;
  }

  private Map<Integer, LocalBrokerStatus> brokerStatuses() {
    Map<Integer, LocalBrokerStatus> brokers = new HashMap<>();
    // Read the brokers first: an assignment is published before its broker is added.
    List<Broker> localBrokers = List.copyOf(locator.localBrokers());
    List<BrokerAssignment> assignments = linkedAssignments;
    for (Broker broker : localBrokers) {
      brokers.put(
          broker.id(),
          new LocalBrokerStatus(
              assignments.get(broker.id() - 1).sinceIndex(),
              broker.state() == BrokerState.RUNNING,
              isInSync(broker.id()),
              hasAllReplicas(broker),
              broker.failure().isPresent() && !broker.isDirectoryMissing(),
              sizeCaches.computeIfAbsent(broker.id(), _ -> newSizeCache()).get(broker::sizeBytes)));
    }
    return brokers;
  }

  /** Measuring a size visits every partition, and each new value is sent to all nodes. */
  private IdleCache<Long> newSizeCache() {
    return new IdleCache<>(network.idleTracker()::isIdle, SIZE_MAX_AGE, IdleTracker.MAX_SLEEP);
  }

  public long reclaimableBytes(Path dataDirectory) {
    return reassignmentRunner.reclaimableBytes(dataDirectory);
  }

  private boolean hasAllReplicas(Broker broker) {
    RaftBroker raft = broker.raft().orElse(null);
    return raft != null
        && network.groupsOf(broker.id()).stream()
            .allMatch(spec -> raft.status(spec.number()).running());
  }

  @Override
  public int localNode() {
    return nodes.members().id();
  }

  @Override
  public Optional<TopologySnapshot> snapshot() {
    return snapshotOf(nodes.quorum().view());
  }

  @Override
  public Optional<TopologySnapshot> latestSnapshot() {
    return snapshotOf(nodes.quorum().latestView());
  }

  private Optional<TopologySnapshot> snapshotOf(DeploymentView view) {
    ClusterIdentity local = members.identity();
    // Either identity may reflect a split first. Use the older one until both do.
    return view.cluster(local.clusterId())
        .map(DeploymentView.ClusterEntry::identity)
        .map(committed ->
            new TopologySnapshot(
                view.appliedIndex(),
                committed.dataGroupCount() < local.dataGroupCount() ? committed : local,
                view.topology()));
  }

  @Override
  public void submit(TopologyCommand command) throws IOException, InterruptedException {
    nodes.controllerClient().changeTopology(command);
  }

  @Override
  public void stopAllExcept(Set<Integer> brokers) {
    lifecycle.stopAndRemove(broker -> !brokers.contains(broker.id()));
  }

  @Override
  public void startBrokers(
      Set<Integer> brokers, Set<Integer> standby, List<BrokerAssignment> assignments) {
    network.voteGuard().setStandby(standby);
    Objects.requireNonNull(links).update(assignments);
    linkedAssignments = assignments;
    List<Broker> assigned =
        members.brokers().stream().filter(broker -> brokers.contains(broker.id())).toList();
    // A recovery may have given up entries that an earlier directory on this node had.
    assigned.stream()
        .filter(broker -> !locator.localBrokers().contains(broker))
        .forEach(broker -> network.voteGuard().forget(network.groupsOf(broker.id())));
    assigned.forEach(this::awaitRebuildSources);
    lifecycle.addAndStart(assigned);
  }

  /**
   * Waits up to three seconds for the new links to reach the rest of the cell, if the broker has no
   * directory. An earlier start would be rejected and logged as an error.
   */
  private void awaitRebuildSources(Broker broker) {
    long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(3);
    while (!locator.localBrokers().contains(broker)
        && Files.notExists(broker.directory())
        && ClusterLayout.cellMembers(broker.id()).stream()
                .filter(locator.inSyncRemoteBrokers()::contains)
                .count()
            < 2
        && System.nanoTime() - deadlineNanos < 0) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
    }
  }

  @Override
  public boolean isInSync(int broker) {
    return locator.isInSync(members.brokers().get(broker - 1));
  }

  @Override
  public boolean isInSyncAt(BrokerName name, BrokerAssignment assignment) {
    return Optional.ofNullable(nodes.members().brokerStatuses().get(assignment.node()))
        .flatMap(status -> status.broker(name, assignment))
        .filter(LocalBrokerStatus::isInSync)
        .isPresent();
  }

  @Override
  public Runnable serveFiles(Reassignment reassignment, TransferSource source) {
    return nodes
        .transport()
        .register("reassignment/" + reassignment.id(), new FileTransferService(source));
  }

  @Override
  public CopyContext copies() {
    return copies;
  }

  @Override
  public TransferSource connect(Reassignment reassignment) throws IOException {
    return new RemoteTransferSource(
        nodes.transport().open(reassignment.from(), "reassignment/" + reassignment.id()));
  }

  @Override
  public SplitCheckpoints splitCheckpoints(int broker, int group, int brokerCount)
      throws IOException {
    Broker parent = members.brokers().get(broker - 1);
    long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(1);
    while (System.nanoTime() - deadlineNanos < 0) {
      Optional<RaftBroker> raft = parent.raft();
      Optional<SplitCheckpoints> checkpoints =
          parent
              .stateMachine(group)
              .map(DataGroupStateMachine::splitCheckpoints)
              .filter(found -> found.isAvailableFor(brokerCount));
      if (raft.isPresent() && checkpoints.isPresent()) {
        raft.get().preventReplayThrough(group, checkpoints.get().index());
        return checkpoints.get();
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
    }
    throw new IOException("data group %d has not split on broker %d yet".formatted(group, broker));
  }
}
