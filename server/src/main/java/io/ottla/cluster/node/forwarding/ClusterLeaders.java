package io.ottla.cluster.node.forwarding;

import static io.ottla.replication.api.GroupSpec.METADATA_GROUP;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.node.membership.BrokersStatus;
import io.ottla.cluster.node.membership.BrokersStatus.ClusterStatus;
import io.ottla.cluster.node.membership.PeerTransport;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.Loop;
import io.ottla.platform.concurrent.ReadBarrier;
import io.ottla.platform.concurrent.WakeupSignal;
import io.ottla.platform.result.ServiceError;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.replica.LocalReplicationGroup;
import io.ottla.replication.transport.BrokerLink;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.partition.PartitionReader;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the leaders of all groups of a multi-node cluster, and provides the read barrier for its
 * metadata view. Thread-safe.
 */
public final class ClusterLeaders implements AutoCloseable {
  private static final Duration MAX_SLEEP = Duration.ofHours(1);

  private final ServingCluster cluster;
  private final PeerTransport transport;
  private final ClusterNetwork network;
  private final IntFunction<Optional<PartitionReader>> localReplicas;
  private final List<ForwardingReplicationGroup> groups = new CopyOnWriteArrayList<>();
  private final List<RemoteDataGroup> dataGroups = new CopyOnWriteArrayList<>();
  private final MetadataFeed metadataFeed;
  private final ReadBarrier readBarrier = new ReadBarrier(this::catchUp);
  private final List<Runnable> closeActions = new CopyOnWriteArrayList<>();
  private final Runnable onViewCurrent;
  private final WakeupSignal pollSignal = new WakeupSignal(IdleTracker.ALWAYS_ACTIVE);

  /** The last successful read barrier. Null until the first one completes. */
  private volatile @Nullable Confirmation confirmation;

  private volatile boolean closed;

  /**
   * The state at the start of a read barrier.
   *
   * @param terms the terms of the local leaders, by group number
   */
  private record Confirmation(UUID historyId, Map<Integer, Long> terms) {}

  /**
   * Creates an instance. It does not call {@code cluster} before {@link #start}.
   *
   * @param viewPublisher receives views fetched from another node
   * @param isRecoveryPending whether the metadata is rolled back, and not reconciled yet
   * @param localReplicas returns a reader of a data group's local replica, if there is one
   * @param onViewCurrent called when the view becomes current
   */
  public ClusterLeaders(
      ServingCluster cluster,
      ClusterNetwork network,
      PeerTransport transport,
      Consumer<ClusterView> viewPublisher,
      BooleanSupplier isRecoveryPending,
      IntFunction<Optional<PartitionReader>> localReplicas,
      Runnable onViewCurrent) {
    this.cluster = cluster;
    this.transport = transport;
    this.onViewCurrent = onViewCurrent;
    this.network = network;
    this.localReplicas = localReplicas;
    network.groups().forEach(this::add);
    this.metadataFeed =
        new MetadataFeed(groups.getFirst(), cluster::view, viewPublisher, isRecoveryPending);
  }

  /** Adds a group. Groups must be added in order of their numbers, by one thread at a time. */
  public void add(GroupSpec spec) {
    var local = network.localGroup(spec.number());
    var group =
        new ForwardingReplicationGroup(
            local,
            (sinceNanos, timeout) ->
                LocalReplicationGroup.confirmLeaders(List.of(local), sinceNanos, timeout),
            broker -> network.broker(broker).filter(BrokerLink::isUnresponsive).isPresent(),
            transport,
            "leader/" + spec.id());
    groups.add(group);
    if (spec.number() != METADATA_GROUP) {
      dataGroups.add(new RemoteDataGroup(group, cluster, () -> localReplicas.apply(spec.number())));
    }
  }

  /** Starts serving peer requests for a data group that was added after {@link #start}. */
  public void serve(int dataGroup) {
    closeActions.add(dataGroup(dataGroup).serve());
  }

  /** Starts serving other nodes, given the current status of each. */
  public void start(Map<Integer, BrokersStatus> statuses) {
    closeActions.add(groups.getFirst().serve(metadataFeed));
    dataGroups.forEach(group -> closeActions.add(group.serve()));
    onStatuses(statuses);
    Loop.create(Thread.ofVirtual(), "metadata-feed-" + cluster.name(), this::followMetadata)
        .start();
  }

  private boolean followMetadata() throws InterruptedException {
    boolean hasChanged = metadataFeed.pollOnce();
    onChange();
    while (!hasChanged && !closed && !needsPoll()) {
      pollSignal.await(MAX_SLEEP);
    }
    return !closed;
  }

  /** A view that is not current also keeps the loop running, which retries the read barrier. */
  private boolean needsPoll() {
    return metadataFeed.isBehindLeader() || !isViewCurrent();
  }

  /** Returns the group with the given number. Group 0 is the metadata group. */
  public ForwardingReplicationGroup group(int number) {
    return groups.get(number);
  }

  /** Returns the data group with the given number, starting at 1. */
  public RemoteDataGroup dataGroup(int number) {
    return dataGroups.get(number - 1);
  }

  /** Updates the known leaders from the latest statuses, keyed by node id. Never blocks. */
  public void onStatuses(Map<Integer, BrokersStatus> statuses) {
    Map<Integer, ClusterStatus> peerStatuses = new HashMap<>();
    statuses.forEach((node, status) ->
        status
            .cluster(cluster.id())
            .filter(_ -> node != transport.id() && !closed)
            .ifPresent(clusterStatus -> peerStatuses.put(node, clusterStatus)));
    groups.forEach(group -> group.onStatuses(peerStatuses));
    metadataFeed.onStatuses(peerStatuses);
    if (needsPoll()) {
      pollSignal.signal();
    }
  }

  /**
   * Called by the local metadata replica for each entry, before it publishes the resulting view.
   */
  public void onMetadataEntry(ClusterView previousView, Entry entry) {
    metadataFeed.onEntry(previousView, entry);
  }

  /** Called after each view or leadership change. Starts a read barrier if needed. Never blocks. */
  public void onChange() {
    metadataFeed.wake();
    if (!closed && !isViewCurrent()) {
      Thread.startVirtualThread(this::awaitCurrentView);
    }
  }

  /** Returns whether a read barrier has succeeded since this process started. */
  public boolean hasConfirmedView() {
    return confirmation != null;
  }

  /**
   * Returns whether a read barrier has succeeded since each local leader was elected, and since the
   * last recovery. If so, the view is at least as recent as any view that a previous leader acted
   * on.
   */
  public boolean isViewCurrent() {
    Confirmation confirmed = confirmation;
    return confirmed != null
        && confirmed.historyId().equals(cluster.historyId())
        && confirmed.terms().entrySet().containsAll(localLeaderTerms().entrySet());
  }

  private Map<Integer, Long> localLeaderTerms() {
    Map<Integer, Long> terms = new HashMap<>();
    groups.forEach(group ->
        group
            .localLeadership()
            .ifPresent(leadership -> terms.put(group.number(), leadership.term())));
    return terms;
  }

  /**
   * Blocks until the view includes every change acknowledged before this call.
   *
   * @return false if the read barrier does not complete within a few seconds
   */
  public boolean awaitCurrentView() {
    return readBarrier.await(System.nanoTime());
  }

  /** Returns why the latest metadata read barrier failed, or empty if it succeeded. */
  public Optional<ServiceError> readBarrierError() {
    return metadataFeed.catchUpError();
  }

  private boolean catchUp() {
    Confirmation attempt = new Confirmation(cluster.historyId(), localLeaderTerms());
    boolean isConfirmed = metadataFeed.catchUp();
    if (isConfirmed && !attempt.equals(confirmation)) {
      confirmation = attempt;
      onViewCurrent.run();
    }
    return isConfirmed;
  }

  @Override
  public void close() {
    closed = true;
    pollSignal.signal();
    closeActions.forEach(Runnable::run);
  }
}
