package io.ottla.cluster.runtime.broker;

import static io.ottla.replication.api.GroupSpec.METADATA_GROUP;

import io.ottla.cluster.directory.identity.BrokerDirectoryException;
import io.ottla.cluster.directory.space.Shortage;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.replication.RaftBroker;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.transport.RaftBrokerConfig;
import io.ottla.state.datagroup.DataGroupStateMachine;
import io.ottla.state.datagroup.PartitionDirectories;
import io.ottla.state.datagroup.PartitionReplica;
import io.ottla.state.metadata.ClusterIdentity.BrokerIdentity;
import io.ottla.state.metadata.MetadataStateMachine;
import io.ottla.storage.catalog.Catalog;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.storage.segment.RemoteLogStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * A broker of a cluster: its directory, its Raft group replicas and its SQL catalog. It can be
 * stopped and restarted while the process runs.
 *
 * <h2>Threads</h2>
 *
 * Only the cluster's {@link BrokerLifecycle} calls {@link #start} and the methods that shut the
 * broker down. Any thread may call the others. The monitor guards writes to {@code state}, {@code
 * components}, {@code downSince}, {@code failure} and {@code closed}, because any thread may report
 * a failure during startup.
 *
 * <h2>Failure</h2>
 *
 * When the replication layer reports a disk failure, the broker stops serving until it is
 * restarted. If the cause is a temporary resource shortage, the broker enters {@link
 * BrokerState#WAITING} and {@link BrokerRestarter} restarts it.
 */
public final class Broker {
  private static final Logger LOG = LoggerFactory.getLogger(Broker.class);

  /** The dependencies that a broker gets from its cluster. */
  public interface BrokerContext {
    /** Returns the disk that holds the broker's files. */
    Disk disk();

    /** Returns the store from which offloaded segments are read. */
    RemoteLogStore remoteLogStore();

    /**
     * Verifies that the directory belongs to this broker. Called before each start.
     *
     * @return whether the broker has been a member of the cluster before. If so, a missing journal
     *     means data loss, never a first start
     * @throws BrokerDirectoryException if the broker must not start
     */
    boolean prepareDirectory(int brokerId) throws IOException;

    /** Moves paths that belong to no group out of a broker's directory, without deleting them. */
    void quarantine(int brokerId, List<Path> paths) throws IOException;

    /** Returns the broker's Raft configuration. */
    RaftBrokerConfig raftConfig(int brokerId, Path directory, boolean wasMember);

    /** Creates the state machine for the broker's replica of the metadata group. */
    MetadataStateMachine newMetadataStateMachine();

    /** Creates the state machine for the broker's replica of a data group. */
    DataGroupStateMachine newDataStateMachine(
        int group, PartitionDirectories directories, OpenFileCache files);

    /**
     * Returns the resource, if any, that is currently exhausted on the broker's disk or in the
     * process. Does not block.
     */
    Optional<Shortage> currentShortage(Path directory);

    /** Reports that the broker has failed. Called on any thread, once per start. */
    void onBrokerFailure(int brokerId);
  }

  private final BrokerIdentity identity;
  private final Path directory;
  private final BrokerContext context;
  private final int maxOpenFiles;
  private volatile @Nullable Components components;
  private volatile BrokerState state = BrokerState.STOPPED;
  private volatile Optional<Instant> downSince = Optional.empty();
  private volatile @Nullable BrokerFailure failure;
  private boolean closed;

  /** Guarded by the monitor. */
  private int startAttempts;

  private volatile Optional<String> directoryError = Optional.empty();
  private volatile boolean isDirectoryMissing;

  private record Components(
      RaftBroker raft, Map<Integer, DataGroupStateMachine> stateMachines, BrokerCatalog catalog) {}

  public Broker(BrokerIdentity identity, Path directory, BrokerContext context, int maxOpenFiles) {
    this.identity = identity;
    this.directory = directory;
    this.context = context;
    this.maxOpenFiles = maxOpenFiles;
  }

  public int id() {
    return identity.id();
  }

  public BrokerIdentity identity() {
    return identity;
  }

  public Path directory() {
    return directory;
  }

  public BrokerState state() {
    return state;
  }

  /** Returns when the broker stopped running, or empty if it runs or never ran in this process. */
  public Optional<Instant> downSince() {
    return downSince;
  }

  private synchronized void setState(BrokerState next) {
    if (next == BrokerState.RUNNING) {
      downSince = Optional.empty();
    } else if (state == BrokerState.RUNNING) {
      downSince = Optional.of(InstantSource.system().instant());
    }
    state = next;
  }

  /** Returns the error message if the last start was rejected because of the broker's directory. */
  public Optional<String> directoryError() {
    return directoryError;
  }

  /**
   * Returns the state machine of a data group, or empty if the broker is not running or has no
   * replica of the group.
   */
  public Optional<DataGroupStateMachine> stateMachine(int group) {
    Components current = components;
    return current == null
        ? Optional.empty()
        : Optional.ofNullable(current.stateMachines().get(group));
  }

  /** Returns the state machines of the broker's data groups; empty if the broker is not running. */
  public Collection<DataGroupStateMachine> stateMachines() {
    Components current = components;
    return current == null ? List.of() : current.stateMachines().values();
  }

  /**
   * Returns the size of the broker's local segments and id logs, by topic id. The idempotency keys
   * have an id that no topic has. Empty if the broker is not running.
   */
  public Map<UUID, Long> bytesByTopic() {
    Map<UUID, Long> bytesByTopic = new HashMap<>();
    for (DataGroupStateMachine stateMachine : stateMachines()) {
      for (PartitionReplica partition : stateMachine.partitions()) {
        bytesByTopic.merge(partition.topicId(), partition.localBytes(), Long::sum);
      }
      stateMachine.eventIds().logs().addSizes(bytesByTopic);
    }
    return bytesByTopic;
  }

  /** Returns the sum of {@link #bytesByTopic} and the journals, or 0 if it is not running. */
  public long sizeBytes() {
    long partitionBytes = bytesByTopic().values().stream().mapToLong(Long::longValue).sum();
    return partitionBytes + raft().map(RaftBroker::journalBytes).orElse(0L);
  }

  /**
   * Returns whether the last start failed because the directory was missing and too few brokers
   * were available to rebuild it.
   */
  public boolean isDirectoryMissing() {
    return isDirectoryMissing && state() == BrokerState.FAILED;
  }

  /** Returns the broker's replication layer, or empty if the broker is not running. */
  public Optional<RaftBroker> raft() {
    return Optional.ofNullable(components).map(Components::raft);
  }

  /** Returns the broker's SQL catalog, or empty if the broker is not running. */
  Optional<BrokerCatalog> catalog() {
    return Optional.ofNullable(components).map(Components::catalog);
  }

  /**
   * Starts the broker; has no effect on a running one.
   *
   * @throws BrokerDirectoryException when the directory is missing or does not belong to the broker
   */
  public void start() throws IOException {
    if (components != null) {
      return;
    }
    beginStart();
    boolean wasMember = prepareDirectory();
    OpenFileCache files = new OpenFileCache(maxOpenFiles, context.remoteLogStore());
    Map<Integer, DataGroupStateMachine> stateMachines = new ConcurrentHashMap<>();
    RaftBroker raft;
    PartitionDirectories directories;
    try {
      directories = PartitionDirectories.open(context.disk(), directory);
      raft =
          RaftBroker.start(
              context.raftConfig(id(), directory, wasMember),
              group -> newStateMachine(group, directories, files, stateMachines),
              this::onReplicationFailure);
    } catch (IOException | RuntimeException | Error e) {
      fail("startup failed", e);
      throw e;
    }
    quarantineOrphans(directories);
    Path catalogFile = directory.resolve("catalog.db");
    completeStart(
        new Components(
            raft, stateMachines, new BrokerCatalog(catalogFile, Catalog::open, System::nanoTime)));
  }

  /**
   * Quarantines partition directories that no group uses. Call only after all groups have restored
   * their state.
   */
  private void quarantineOrphans(PartitionDirectories directories) {
    try {
      directories.quarantineUnowned(paths -> context.quarantine(id(), paths));
    } catch (IOException | RuntimeException | Error e) {
      LOG.warn(
          "failed to quarantine orphaned directories: broker={} directory={}", id(), directory, e);
    }
  }

  private synchronized void beginStart() throws IOException {
    if (closed) {
      throw new IOException("broker " + id() + " belongs to a cluster that is closed");
    }
    setState(BrokerState.STOPPED);
    failure = null;
    startAttempts++;
  }

  private synchronized void completeStart(Components current) {
    components = current;
    if (failure != null) {
      return; // The broker failed during startup and is already being closed.
    }
    setState(BrokerState.RUNNING);
    // The first start is already covered by the cluster's own log message.
    LOG.atLevel(startAttempts == 1 ? Level.DEBUG : Level.INFO)
        .log("broker started: broker={} directory={}", id(), directory);
  }

  private boolean prepareDirectory() throws IOException {
    directoryError = Optional.empty();
    isDirectoryMissing = false;
    try {
      return context.prepareDirectory(id());
    } catch (BrokerDirectoryException e) {
      directoryError = Optional.of(e.getMessage());
      isDirectoryMissing = e.getCause() == null;
      recordDirectoryFailure(
          e.getCause() == null
              ? new BrokerFailure(Optional.empty(), e.getMessage())
              : BrokerFailure.of(e.getMessage(), e.getCause(), context.currentShortage(directory)));
      throw e;
    } catch (IOException | RuntimeException | Error e) {
      fail("its directory could not be prepared", e);
      throw e;
    }
  }

  private synchronized void recordDirectoryFailure(BrokerFailure newFailure) {
    failure = newFailure;
    setState(newFailure.shortage().isPresent() ? BrokerState.WAITING : BrokerState.FAILED);
  }

  private ReplicatedState newStateMachine(
      int group,
      PartitionDirectories directories,
      OpenFileCache files,
      Map<Integer, DataGroupStateMachine> stateMachines) {
    if (group == METADATA_GROUP) {
      return context.newMetadataStateMachine();
    }
    DataGroupStateMachine stateMachine = context.newDataStateMachine(group, directories, files);
    stateMachines.put(group, stateMachine);
    return stateMachine;
  }

  /**
   * Shuts down gracefully: transfers leadership of all groups, writes a final checkpoint and closes
   * the broker.
   */
  public void stop() {
    shutDown(BrokerState.STOPPED, RaftBroker::stop);
  }

  /** Stops the broker abruptly, simulating the loss of its machine. */
  public void crash() {
    shutDown(BrokerState.STOPPED, RaftBroker::crash);
  }

  /**
   * Writes a final checkpoint and closes the broker permanently. Does not transfer leadership,
   * because the entire cluster is shutting down.
   */
  void close() {
    synchronized (this) {
      closed = true;
    }
    shutDown(BrokerState.STOPPED, RaftBroker::close);
  }

  /** Closes the remaining resources of a failed broker. */
  public void closeFailed() {
    shutDown(state, RaftBroker::crash);
  }

  /**
   * Stops the broker like {@link #stop}, to be restarted once its disk has free space. Has no
   * effect if the broker has already failed.
   */
  void suspendForSpace(String reason) {
    synchronized (this) {
      if (failure != null) {
        return;
      }
      failure = BrokerFailure.waiting(Shortage.SPACE, reason);
    }
    shutDown(BrokerState.WAITING, RaftBroker::stop);
  }

  /** Starts the broker, after closing any resources that a failure left open. */
  void restart() throws IOException {
    if (failure != null) {
      closeFailed();
    }
    start();
  }

  /** Starts the broker at an operator's request. Fails with {@code BROKER_FAILED}. */
  void startManually() {
    try {
      restart();
    } catch (BrokerDirectoryException e) {
      throw new ServiceException(ErrorCode.BROKER_FAILED, e.getMessage());
    } catch (IOException e) {
      String reason = failure().map(BrokerFailure::wireReason).orElse("its cluster is closed");
      throw new ServiceException(
          ErrorCode.BROKER_FAILED,
          "broker %d failed to start: %s; see the server log for details".formatted(id(), reason));
    }
  }

  private interface ShutdownAction {
    void apply(RaftBroker raft);
  }

  private void shutDown(BrokerState newState, ShutdownAction action) {
    Components current;
    synchronized (this) {
      current = components;
      setState(newState);
      components = null;
      if (newState == BrokerState.STOPPED) {
        failure = null;
      }
    }
    if (current == null) {
      return;
    }
    action.apply(current.raft());
    current.catalog().close();
    LOG.info("broker stopped: broker={} state={}", id(), newState);
  }

  private void onReplicationFailure(int brokerId, String reason, @Nullable Throwable cause) {
    fail(reason, cause);
    context.onBrokerFailure(brokerId);
  }

  private void fail(String reason, @Nullable Throwable cause) {
    BrokerFailure newFailure = BrokerFailure.of(reason, cause, context.currentShortage(directory));
    synchronized (this) {
      if (failure == null || newFailure.supersedes(failure)) {
        failure = newFailure;
        setState(newFailure.shortage().isPresent() ? BrokerState.WAITING : BrokerState.FAILED);
      }
    }
    LOG.error(
        "broker failed: broker={} state={} reason={}", id(), state, newFailure.wireReason(), cause);
  }

  /** Returns why the broker has failed or is waiting, or empty if it is running or stopped. */
  public Optional<BrokerFailure> failure() {
    return Optional.ofNullable(failure);
  }
}
