package io.ottla.cluster.backup;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.api.PeerQueries;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.GroupCut;
import io.ottla.cluster.backup.archive.RestoreChain;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.platform.concurrent.ParallelIo;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.time.GuardedClock;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.LeaderJournal;
import io.ottla.replication.api.LeaderJournal.PinnedCheckpoint;
import io.ottla.replication.api.MissingEntryException;
import io.ottla.replication.api.TestEntries;
import io.ottla.replication.api.WriteBarrier;
import io.ottla.replication.rpc.RpcDispatcher;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.PartitionReplica;
import io.ottla.state.metadata.BackupDamage;
import io.ottla.state.metadata.BackupWriters;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataStateMachine;
import io.ottla.state.metadata.Precedence;
import io.ottla.storage.bucket.BucketSettings;
import io.ottla.storage.bucket.ObjectStore;
import io.ottla.storage.bucket.TestBucketSettings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * A cluster whose journals are lists, with the real coordinator and participants. Uploads and
 * collections run on the calling thread by default. Each entry holds one number, and depends on all
 * earlier entries of all groups, so a consistent cut is exactly a prefix of {@link #history}.
 *
 * <p>The coordinator is on node 1, and the groups' leaders are spread over the nodes. Writes ignore
 * the barrier, as if every hold had expired.
 */
final class SimulatedCluster {
  static final Duration DAY = Duration.ofDays(1);
  private static final AtomicLong VALUES = new AtomicLong();

  final List<Journal> journals = new ArrayList<>();
  final List<Long> history = new ArrayList<>();
  final AtomicLong nowMs;
  final Semaphore walPermits = new Semaphore(3);

  /** How far the wall clock has been set ahead of the monotonic clock. */
  volatile long wallClockStepMs;

  /** Runs the uploads and collections. */
  volatile Executor executor = Runnable::run;

  /** Called before and after each request to another node. */
  volatile Consumer<Object> onRequest = _ -> {};

  /** Where each node runs, by its id. */
  final Map<Integer, UUID> locations = new ConcurrentHashMap<>();

  /** The nodes that get no response from the others. */
  final Set<Integer> silencedNodes = ConcurrentHashMap.newKeySet();

  private final List<Participants> nodes = new ArrayList<>();
  private final BucketSettings settings;
  private final GuardedClock clock;
  private ClusterView view;
  private BackupCoordinator coordinator;
  private final DamageMonitor monitor;

  /** Creates a cluster of three data groups, with one node for each store. */
  SimulatedCluster(AtomicLong nowMs, ObjectStore... stores) {
    this.nowMs = nowMs;
    this.clock = GuardedClock.start(new Time(), Optional.empty());
    this.settings = TestBucketSettings.of(stores[0]);
    var brokers =
        IntStream.rangeClosed(1, 3)
            .mapToObj(id -> new ClusterIdentity.BrokerIdentity(id, "host", 1, 0))
            .toList();
    view = ClusterView.empty();
    apply(
        new MetadataCommand.InitializeCluster(
            new ClusterIdentity(
                new UUID(1, 1),
                0,
                "c",
                "c",
                1,
                -1,
                new UUID(2, 2),
                brokers,
                0,
                false,
                List.of(),
                Optional.empty(),
                Precedence.FIRST)));
    for (ObjectStore store : stores) {
      Host host = new Host(nodes.size() + 1);
      locations.put(host.id, UUID.randomUUID());
      nodes.add(
          new Participants(
              host,
              new BackupParticipant(
                  host, Optional.of(store), walPermits, task -> executor.execute(task), _ -> {})));
    }
    monitor = newMonitor(1);
    addJournals();
    failOver();
  }

  private void apply(MetadataCommand command) {
    view = MetadataStateMachine.simulate(view, command).view();
  }

  private void addJournals() {
    while (journals.size() <= identity().dataGroupCount()) {
      journals.add(new Journal());
    }
  }

  ClusterIdentity identity() {
    return view.identity().orElseThrow();
  }

  ClusterView view() {
    return view;
  }

  /** Returns a cluster that starts from a copy of this one's data, in the same locations. */
  SimulatedCluster copy(ObjectStore... stores) {
    SimulatedCluster copy = new SimulatedCluster(nowMs, stores);
    copy.locations.putAll(locations);
    copy.view = view;
    copy.history.addAll(history);
    for (int group = 0; group < journals.size(); group++) {
      copy.journals.get(group).values = new ArrayList<>(journals.get(group).values);
      copy.journals.get(group).term = journals.get(group).term;
    }
    copy.failOver();
    return copy;
  }

  /** Starts a new term of the metadata group, and returns the deposed coordinator. */
  BackupCoordinator failOver() {
    return failOver(settings.backupInterval());
  }

  BackupCoordinator failOver(Duration backupInterval) {
    BackupCoordinator deposed = coordinator;
    journals.getFirst().term++;
    coordinator =
        new BackupCoordinator(
            nodes.getFirst(),
            TestBucketSettings.withBackupInterval(settings, backupInterval),
            journals.getFirst().term,
            task -> executor.execute(task),
            BackupStatus.of(BackupStatus.State.STARTING));
    return deposed;
  }

  synchronized void split() {
    apply(new MetadataCommand.SplitCells(identity().split(2, 0)));
    addJournals();
  }

  synchronized void write(int group) {
    history.add(VALUES.incrementAndGet());
    journals.get(group).values.add(history.getLast());
  }

  void writeToAll() {
    IntStream.range(0, journals.size()).forEach(this::write);
  }

  void advance(Duration time) {
    nowMs.addAndGet(time.toMillis());
  }

  BackupCoordinator coordinator() {
    return coordinator;
  }

  DamageMonitor newMonitor(int node) {
    return new DamageMonitor(nodes.get(node - 1), settings);
  }

  /** Lets a minute pass, runs the damage monitor once, and returns the known damage. */
  BackupDamage monitorDamage() {
    advance(Duration.ofMinutes(1));
    monitor.runOnce();
    return view.backupDamage();
  }

  void setDamage(BackupDamage damage) {
    apply(new MetadataCommand.SetBackupDamage(damage));
  }

  /** Returns an unstarted archiver that can call the other nodes, but which they never call. */
  ClusterArchiver newUnreachableArchiver(int node) {
    return new ClusterArchiver(nodes.get(node - 1).host(), Optional.of(settings));
  }

  /** Restarts a node without its bucket. No round may follow. */
  void removeBucket(int node) {
    BackupHost host = nodes.get(node - 1).host();
    var participant = new BackupParticipant(host, Optional.empty(), walPermits, executor, _ -> {});
    nodes.set(node - 1, new Participants(host, participant));
  }

  BackupParticipant participant(int node) {
    return nodes.get(node - 1).local();
  }

  WriteBarrier writeBarrier(int node) {
    return nodes.get(node - 1).host().writeBarrier();
  }

  Optional<RestorePoint> round() throws IOException {
    advance(Duration.ofSeconds(5));
    return coordinator.runRound(false, false);
  }

  /** Runs a round, and returns empty if it fails. */
  Optional<RestorePoint> tryRound() {
    try {
      return round();
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** Writes to each group, and returns the restore point that follows. */
  RestorePoint writeAndBackUp() throws IOException {
    writeToAll();
    return round().orElseThrow();
  }

  /** Does what the offloader does first, which takes a lease. Returns the next restore point. */
  RestorePoint beginToOffload() throws IOException {
    participant(1).requestSnapshot(1);
    return writeAndBackUp();
  }

  /** Returns the sorted numbers in a restore point. */
  static List<Long> restore(ClusterArchive archive, RestorePoint restorePoint) throws IOException {
    List<Long> values = new ArrayList<>();
    Set<Integer> groups = new HashSet<>();
    for (GroupCut group : restorePoint.groups()) {
      groups.add(group.group());
      ByteBuffer state = archive.checkpoint(archive.snapshot(group)).state();
      while (state.hasRemaining()) {
        values.add(state.getLong());
      }
    }
    RestoreChain.load(archive, restorePoint)
        .replay(groups, (_, entry) -> values.add(entry.payload().getLong()));
    return values.stream().sorted().toList();
  }

  /** A leader's journal. Entry 0 is internal, and entry i has the number at i - 1. */
  static final class Journal implements LeaderJournal {
    private List<Long> values = new CopyOnWriteArrayList<>();
    private long term = 1;
    volatile long firstIndex;
    volatile int payloadBytes = Long.BYTES;
    volatile boolean hasLeader = true;

    /** Whether another leader has been elected without this one's knowledge. */
    volatile boolean isDeposed;

    /** Called after a cut has read the end of this journal. */
    volatile Runnable afterReport = () -> {};

    void purge() {
      firstIndex = commitIndex();
    }

    long removeLast() {
      return values.removeLast();
    }

    @Override
    public long term() {
      return term;
    }

    @Override
    public long lastIndex() {
      long index = commitIndex();
      afterReport.run();
      return index;
    }

    @Override
    public long commitIndex() {
      return values.size();
    }

    @Override
    public boolean contains(long index) {
      return index >= firstIndex && index <= commitIndex();
    }

    @Override
    public boolean confirm(long index, Duration timeout) {
      return !isDeposed;
    }

    @Override
    public int checksum(long index) {
      return index == 0 ? 0 : values.get((int) index - 1).hashCode();
    }

    @Override
    public void read(long afterIndex, long lastIndex, ParallelIo.IoConsumer<Entry> consumer)
        throws IOException {
      for (long index = afterIndex + 1; index <= lastIndex; index++) {
        if (!contains(index)) {
          throw new MissingEntryException(index);
        }
        consumer.accept(
            TestEntries.of(
                index,
                term,
                0,
                ByteBuffer.allocate(payloadBytes).putLong(0, values.get((int) index - 1))));
      }
    }

    @Override
    public PinnedCheckpoint pinCheckpoint() {
      List<Long> captured = List.copyOf(values);
      ByteBuffer state = ByteBuffer.allocate(captured.size() * Long.BYTES);
      captured.forEach(state::putLong);
      var checkpoint =
          new Checkpoint(new UUID(3, 3), term, captured.size(), List.of(), state.flip());
      return new PinnedCheckpoint(checkpoint, null, null, null, () -> {});
    }
  }

  private final class Time implements GuardedClock.TimeSource {
    @Override
    public Instant instant() {
      return Instant.ofEpochMilli(nowMs.get() + wallClockStepMs);
    }

    @Override
    public long nanoTime() {
      return TimeUnit.MILLISECONDS.toNanos(nowMs.get());
    }
  }

  private final class Host implements BackupHost, PeerQueries {
    @Override
    public int featureLevel() {
      return FeatureLevel.LATEST;
    }

    private final int id;
    private final WriteBarrier barrier = new WriteBarrier();

    Host(int id) {
      this.id = id;
    }

    @Override
    public ClusterIdentity identity() {
      return view.identity().orElseThrow();
    }

    @Override
    public Map<Integer, UUID> brokerLocations() {
      return Map.of(id, Objects.requireNonNull(locations.get(id)));
    }

    @Override
    public ClusterView view() {
      return view;
    }

    @Override
    public boolean awaitCurrentView() {
      return true;
    }

    @Override
    public GuardedClock clock() {
      return clock;
    }

    @Override
    public PeerQueries peers() {
      return this;
    }

    @Override
    public OptionalInt metadataLeaderNode() {
      return OptionalInt.of(1);
    }

    @Override
    public Optional<LeaderJournal> localLeader(int group) {
      synchronized (SimulatedCluster.this) {
        Journal journal = journals.get(group);
        return journal.hasLeader && group % nodes.size() == id - 1
            ? Optional.of(journal)
            : Optional.empty();
      }
    }

    @Override
    public Optional<List<PartitionReplica>> ledPartitions(int group) {
      return localLeader(group).map(_ -> List.of());
    }

    @Override
    public void apply(int group, DataCommand command) {
      throw new AssertionError("the cluster has no partitions");
    }

    @Override
    public boolean setDamage(long term, BackupDamage damage) {
      SimulatedCluster.this.apply(new MetadataCommand.SetBackupDamage(damage));
      return true;
    }

    @Override
    public WriteBarrier writeBarrier() {
      return barrier;
    }

    @Override
    public boolean setWriters(long term, BackupWriters writers) {
      if (term != journals.getFirst().term) {
        return false;
      }
      SimulatedCluster.this.apply(new MetadataCommand.SetBackupWriters(writers));
      return true;
    }

    @Override
    public <R extends Record, Q extends Record & PeerQueries.NodeQuery<R>> void registerHandler(
        Class<Q> type, RpcDispatcher.RpcHandler<Q, R> handler) {}

    @Override
    public <R extends Record, Q extends Record & PeerQueries.NodeQuery<R>> R call(
        int node, Q query) {
      PeerQueries.NodeQuery<R> request = query;
      if (silencedNodes.contains(id)) {
        throw new ServiceException(ErrorCode.NODE_CALL_FAILED, "no response");
      }
      try {
        onRequest.accept(query);
        R response = ((BackupRequest<R>) request).execute(participant(node));
        onRequest.accept(query);
        return response;
      } catch (IOException | InterruptedException e) {
        throw new ServiceException(ErrorCode.NODE_CALL_FAILED, e.toString());
      }
    }

    @Override
    public <R extends Record, Q extends Record & PeerQueries.NodeQuery<R>> Map<Integer, R> queryAll(
        Q query) {
      Map<Integer, R> responses = new TreeMap<>();
      IntStream.rangeClosed(1, nodes.size())
          .filter(node -> node != id)
          .forEach(node -> query(node, query).ifPresent(response -> responses.put(node, response)));
      return responses;
    }
  }
}
