package io.ottla.cluster.runtime;

import io.ottla.cluster.api.KafkaEndpoints;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.PartitionHolds;
import io.ottla.cluster.api.PartitionWaiters;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.directory.identity.BrokerDirectories;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.directory.space.DiskSpaceMonitor;
import io.ottla.cluster.directory.space.DiskSpaceMonitor.Level;
import io.ottla.cluster.directory.space.Shortage;
import io.ottla.cluster.maintenance.MaintenanceTasks;
import io.ottla.cluster.maintenance.ScrubThrottler;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.disk.Descriptors;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.platform.time.GuardedClock;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.RaftBrokerConfig;
import io.ottla.state.group.decision.GroupMemoryLimit;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterIdentity.BrokerIdentity;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.metadata.MetadataStateMachine;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.DataGroupStateMachine;
import io.ottla.state.partition.PartitionDirectories;
import io.ottla.state.producer.ProducerMemory;
import io.ottla.state.queue.QueueTable;
import io.ottla.storage.catalog.CatalogSnapshot;
import io.ottla.storage.segment.OpenFileCache;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * A cluster of this process, with its brokers and groups. Its threads keep them in the state that
 * the metadata describes. Thread-safe.
 *
 * <h2>Threads</h2>
 *
 * The life-cycle thread starts, stops and crashes brokers, one step after the other. The catalog
 * writer has a thread, and each task of the {@link MaintenanceTasks} has one.
 */
public final class Cluster implements ServingCluster {
  private static final Duration INITIALIZING_LIMIT = Duration.ofSeconds(5);

  private final BrokerSettings settings;
  private final ClusterContext context;
  private final BrokerDirectories homes;

  private final BrokerLocator places;

  private final MetadataGroup metadata;
  private final MetadataRecovery recovery;
  private final ClusterNetwork network;
  private final PartitionWaiters waiters = new PartitionWaiters();
  private final PartitionHolds holds = new PartitionHolds();
  private final ClusterClock clock;
  private final MaintenanceTasks upkeep;
  private final CatalogWriter catalogWriter;
  private final BrokerLifeCycle lifeCycle;
  private final DiskSpaceMonitor space;
  private final BrokerMonitor brokerWatch;
  private final RecurringTask leaderLog;

  private final ClusterMembers members;
  private final ClusterMode mode;
  private volatile boolean restoredHere;

  private Cluster(
      ClusterIdentity identity,
      ClusterContext context,
      ScrubThrottler scrubPace,
      BrokerDirectories homes,
      ClusterNetwork network) {
    this.members = new ClusterMembers(identity);
    this.homes = homes;
    this.settings = context.settings();
    this.context = context;
    this.clock = context.clock();
    this.network = network;
    this.upkeep = newUpkeep(scrubPace);
    members.addBrokers(identity.brokers().stream().map(this::newBroker).toList());
    this.lifeCycle = new BrokerLifeCycle(identity.name(), network, this::changed);
    this.space = new DiskSpaceMonitor(context.disk(), context.reserve(), members.directories());
    var components =
        new ClusterComponents(
            members, network, homes, lifeCycle, space, this::newBroker, this::changed);
    this.mode = context.newMode().apply(this, components);
    this.places = mode.locator();
    this.metadata = mode.metadata();
    this.recovery = new MetadataRecovery(members, metadata, homes, clock.clock(), this::changed);
    List<Broker> here = lifeCycle.brokers();
    this.brokerWatch =
        new BrokerMonitor(
            identity.name(),
            context,
            space,
            here,
            new BrokerRestarter(
                here, this::isSound, network::groups, space, Descriptors::free, System::nanoTime),
            lifeCycle,
            this::changed);
    this.catalogWriter =
        new CatalogWriter(
            identity.name(),
            here,
            this::catalogSnapshot,
            settings.catalogInterval(),
            context.activity());
    network.groups().stream().skip(1).map(mode::newDataGroup).forEach(members::addDataGroup);
    this.leaderLog = newLeaderLog();
  }

  /**
   * Opens a cluster whose brokers are not started yet. Its accumulators already work.
   *
   * @param scrubPace the pace that the scrubbers of all clusters share
   * @param homes knows the directories of the brokers
   */
  static Cluster open(
      ClusterIdentity identity,
      ClusterContext context,
      ScrubThrottler scrubPace,
      BrokerDirectories homes) {
    ClusterNetwork network =
        new ClusterNetwork(
            identity.clusterId(), ClusterLayout.groups(identity), context.activity());

    Cluster cluster = new Cluster(identity, context, scrubPace, homes, network);
    network.groups().forEach(cluster.mode::watchLeader);
    return cluster;
  }

  @Override
  public boolean allowsTransactions() {
    return mode.allowsTransactions();
  }

  @Override
  public Optional<ServiceError> allowTransactions() {
    return mode.allowTransactions();
  }

  @Override
  public boolean hasFinishedSplit(int size) {
    return mode.hasFinishedSplit(size);
  }

  ClusterMode mode() {
    return mode;
  }

  private Optional<CatalogSnapshot> catalogSnapshot() {
    return mode.hasView() ? Optional.of(CatalogRows.of(this, members, places)) : Optional.empty();
  }

  private RecurringTask newLeaderLog() {
    LeaderChangeLogger log =
        new LeaderChangeLogger(
            name(),
            network,
            number ->
                number > dataGroups().size() ? Optional.empty() : mode.group(number).leadership());
    return new RecurringTask(
        "leader-log-" + name(), LeaderChangeLogger.PAUSE, context.activity(), log::check);
  }

  private MaintenanceTasks newUpkeep(ScrubThrottler scrubPace) {
    return new MaintenanceTasks(
        this,
        clock.clock(),
        new MaintenanceTasks.UpkeepPace(
            settings.retentionInterval(),
            settings.compactionInterval(),
            settings.tombstoneRetention(),
            scrubPace),
        new MaintenanceTasks.Producers(
            context.clientMemory().producerMemory(), context.clientMemory()::hasManyProducers),
        holds,
        context.activity(),
        this::stores);
  }

  private Broker newBroker(BrokerIdentity broker) {
    return new Broker(
        broker,
        homes.directory(broker.id()),
        new ContextOfBrokers(),
        settings.maxOpenFilesPerBroker());
  }

  /**
   * Starts all brokers in parallel, and then the cluster's own threads. Brokers that cannot start
   * have failed or wait; the others continue.
   */
  void start() {
    clock.start();
    space.look();
    mode.start();
    context.clientMemory().add(this);
    recovery.start();
    upkeep.start();
    catalogWriter.start();
    brokerWatch.start();
    leaderLog.start(Thread.ofVirtual());
  }

  /**
   * Gives a new cluster its identity, if its metadata is led here, and all its groups have leaders.
   * A cluster that has partitions is not new: metadata without topics would have them all dropped.
   */
  void initializeIfNew() {
    if (view().identity().isEmpty()
        && network.group(0).leadership().isPresent()
        && dataGroups().stream()
            .allMatch(group -> !group.ask(new LeaderQuery.HasPartitions()).orElse(true))) {
      var _ = submit(new MetadataCommand.InitializeCluster(identity()), INITIALIZING_LIMIT);
    }
  }

  @Override
  public boolean isSpread() {
    return mode.isMultiNode();
  }

  /** Returns whether a broker runs and has space, as far as that is known here. */
  private boolean isSound(int brokerId) {
    return places.stateOf(brokers().get(brokerId - 1)) == BrokerState.RUNNING
        && space.of(brokerId).level() != Level.BELOW_FLOOR;
  }

  private void changed() {
    context.activity().markActive();
    upkeep.reconciler().nudge();
    catalogWriter.nudge();
    waiters.wakeAll();
    mode.changed();
  }

  public ClusterIdentity identity() {
    return members.identity();
  }

  public List<Broker> brokers() {
    return members.brokers();
  }

  /** Returns where the brokers run. */
  public BrokerLocator places() {
    return places;
  }

  /** Returns the assignment of directories to brokers. */
  public BrokerDirectories homes() {
    return homes;
  }

  /** Returns the monitor of the free space on the brokers' disks. */
  public DiskSpaceMonitor space() {
    return space;
  }

  /** Returns the background tasks of the cluster. */
  public MaintenanceTasks upkeep() {
    return upkeep;
  }

  private List<DataGroupStateMachine> stores() {
    return places.here().stream().flatMap(broker -> broker.stores().stream()).toList();
  }

  @Override
  public GuardedClock clock() {
    return clock.clock();
  }

  public ProducerMemory producerMemory() {
    return context.clientMemory().producerMemory();
  }

  @Override
  public double queueMemoryUsed(int moreRuns) {
    long replicas = mode.localReplicasPerGroup();
    return producerMemory().queueUtilization(replicas * moreRuns * QueueTable.RANGE_BYTES);
  }

  @Override
  public int mostIds() {
    return producerMemory().maxIds();
  }

  @Override
  public UUID id() {
    return identity().clusterId();
  }

  @Override
  public String name() {
    return identity().name();
  }

  @Override
  public ClusterView view() {
    return recovery.isPending() ? ClusterView.empty() : metadata.view();
  }

  @Override
  public boolean viewIsCurrent() {
    return !recovery.isPending() && mode.isViewCurrent();
  }

  @Override
  public boolean knows(Predicate<ClusterView> has) {
    return (mode.trustsCachedView() && has.test(view())) || provesView();
  }

  @Override
  public boolean provesView() {
    return mode.confirmView();
  }

  @Override
  public boolean provesLeaders(Duration age) throws InterruptedException {
    return mode.confirmLeaders(age);
  }

  @Override
  public boolean isAdministeredHere() {
    return mode.isController();
  }

  @Override
  public List<ClusterDataGroup> dataGroups() {
    return members.dataGroups();
  }

  @Override
  public int dataGroupsHere() {
    return Math.min(dataGroups().size(), ClusterLayout.CELL_BROKERS * places.here().size());
  }

  @Override
  public ClusterDataGroup dataGroup(int number) {
    return members.dataGroup(number);
  }

  @Override
  public ClusterDataGroup dataGroup(Topic topic, int partition) {
    Topic now =
        identity().parentCount() == 0
            ? topic
            : view().topic(topic.id()).filter(known -> known.hasPartition(partition)).orElse(topic);
    return dataGroup(now.groupOfPartition().get(partition));
  }

  @Override
  public int coordinators() {
    return identity().coordinatorCount();
  }

  @Override
  public PartitionWaiters waiters() {
    return waiters;
  }

  @Override
  public Optional<KafkaEndpoints> entrances() {
    return Optional.of(places);
  }

  @Override
  public boolean isRestoredHere() {
    return restoredHere;
  }

  /** Notes that a restore begins or ends in this process, which runs one at a time. */
  public void restoredHere(boolean runs) {
    restoredHere = runs;
    upkeep.reconciler().nudge();
  }

  /** Returns the partitions whose records must stay for a backup. */
  public PartitionHolds holds() {
    return holds;
  }

  /** Holds on all other nodes what is held here, for a minute. */
  public void shareHolds() {
    mode.propagateHolds(holds);
  }

  /** Returns a refusal if there is no memory for so many more partitions. */
  public Optional<ServiceError> refusalOfPartitions(int more) {
    return context.clientMemory().refusalOfPartitions(this, more);
  }

  @Override
  public ServiceResult<MetadataResult> submit(MetadataCommand command, Duration timeout) {
    if (recovery.isPending()) {
      return ServiceResult.rejected(ErrorCode.NOT_READY, recovering());
    }
    return context
        .clientMemory()
        .submit(this, command, () -> metadata.submit(command, timeout))
        .then(result -> mode.awaitVisible(command, result));
  }

  private String recovering() {
    return "cluster %s was recovered by hand, and is served once all its groups fit together"
        .formatted(name());
  }

  @Override
  public GroupMemoryLimit groupRoom() {
    return context.clientMemory();
  }

  /** Returns whether the metadata group has a leader that accepts commands. */
  public boolean hasMetadataLeader() {
    return metadata.leadership().isPresent();
  }

  /**
   * Returns the reasons why the cluster is not ready: groups to which nothing can be appended. An
   * empty list means ready.
   */
  public List<String> reasonsNotReady() {
    List<String> reasons = new ArrayList<>();
    String why = brokerWatch.whyBrokersAreAway();
    if (metadata.leadership().isEmpty()) {
      reasons.add("cluster " + name() + ": the metadata group has no leader" + why);
    } else if (view().identity().isEmpty()) {
      reasons.add(
          recovery.isPending() ? recovering() : "cluster " + name() + " is still being created");
    }
    for (ClusterDataGroup group : dataGroups()) {
      group.reasonNotReady().ifPresent(r -> reasons.add("cluster " + name() + ": " + r + why));
    }
    if (!reasons.isEmpty()) {
      brokers().forEach(broker -> broker.refusal().ifPresent(reasons::add));
    }
    return reasons;
  }

  /**
   * Returns the reason if some group refuses large writes now because the disks of its brokers are
   * full.
   */
  public Optional<String> shortage() {
    return dataGroups().stream().flatMap(group -> group.shortage().stream()).findFirst();
  }

  /**
   * Waits until each group is led by its preferred broker and every replica has entries, for at
   * most {@code limit}. The cluster works before that.
   */
  public void awaitSpreadLeaders(Duration limit) throws InterruptedException {
    new PreferredLeaderBarrier(network, members, mode).await(limit);
  }

  /**
   * Ends the cluster for good. All brokers write a last checkpoint and close, in parallel. A broker
   * that is just starting is closed afterwards, as this step waits its turn in the life cycle.
   */
  void close() {
    if (lifeCycle.hasEnded()) {
      return;
    }
    mode.beginClose();
    recovery.close();
    brokerWatch.close();
    leaderLog.close();
    catalogWriter.close();
    context.clientMemory().remove(this);
    upkeep.close();
    dataGroups().forEach(group -> group.accumulator().close());
    try {
      mode.closeBrokers();
    } finally {
      clock.close();
    }
  }

  private final class ContextOfBrokers implements Broker.BrokerContext {
    @Override
    public Disk disk() {
      return context.disk();
    }

    @Override
    public boolean prepareHome(int brokerId) throws IOException {
      return homes.prepare(brokerId, places.wholeElsewhere());
    }

    @Override
    public void setAside(int brokerId, List<Path> parts) throws IOException {
      homes.setAside(brokerId, parts);
    }

    @Override
    public RaftBrokerConfig raftConfig(int brokerId, Path directory, boolean known) {
      return new RaftBrokerConfig(
          brokerId,
          directory,
          network,
          context.disk(),
          clock.clock(),
          settings.replication(),
          known);
    }

    @Override
    public MetadataStateMachine newMetadata() {
      return mode.newMetadataReplica();
    }

    @Override
    public DataGroupStateMachine newStore(
        int group, PartitionDirectories directories, OpenFileCache files) {
      return new DataGroupStateMachine(
          group,
          context.disk(),
          directories,
          files,
          mode.partitionListener(
              group, new StoreListener(waiters, identity().offsetsTopicId(), catalogWriter)),
          context.clientMemory().producerMemory(),
          asking -> places.besides(group, asking));
    }

    @Override
    public Optional<Shortage> shortOf(Path directory) {
      return space.shortOf(directory);
    }

    @Override
    public void brokerFailed(int brokerId) {
      lifeCycle.failed(brokers().get(brokerId - 1));
    }
  }

  /** Returns the broker with this id. */
  public Optional<Broker> broker(int id) {
    return id >= 1 && id <= brokers().size()
        ? Optional.of(brokers().get(id - 1))
        : Optional.empty();
  }
}
