package io.ottla.cluster.runtime;

import io.ottla.cluster.directory.identity.BrokerDirectoryException;
import io.ottla.cluster.directory.space.Shortage;
import io.ottla.platform.disk.Disk;
import io.ottla.replication.RaftBroker;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.transport.RaftBrokerConfig;
import io.ottla.state.metadata.ClusterIdentity.BrokerIdentity;
import io.ottla.state.metadata.MetadataStateMachine;
import io.ottla.state.partition.DataGroupStateMachine;
import io.ottla.state.partition.PartitionDirectories;
import io.ottla.state.partition.PartitionReplica;
import io.ottla.storage.catalog.Catalog;
import io.ottla.storage.segment.OpenFileCache;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * A broker of a cluster, with its directory, its replicas of the groups and its catalog. It may be
 * stopped and started while the process runs.
 *
 * <h2>Threads</h2>
 *
 * Only the thread of the cluster's life cycle calls {@link #start} and the methods that end the
 * broker. Any thread may call the others. The lock guards writes of {@code state}, {@code running},
 * {@code failure} and {@code closed}, as any thread may report a failure during the start.
 *
 * <h2>Failure</h2>
 *
 * When the broker's disk fails, the replication reports it, and the broker does no work until it is
 * started again. If the broker lacked a resource that may become available again, it waits, and
 * {@link BrokerRestarter} starts it.
 */
public final class Broker {
  private static final Logger LOG = LoggerFactory.getLogger(Broker.class);

  /** The parts of its cluster that a broker uses. */
  interface BrokerContext {
    /** Returns the disk that holds the broker's files. */
    Disk disk();

    /**
     * Makes sure that the directory belongs to this broker; called before each start.
     *
     * @return whether the broker was part of the cluster before. If so, a missing journal means
     *     data loss and never a fresh start
     * @throws BrokerDirectoryException when the broker must not start
     */
    boolean prepareHome(int brokerId) throws IOException;

    /** Moves parts that belong to no group out of a broker's directory; deletes nothing. */
    void setAside(int brokerId, List<Path> parts) throws IOException;

    /** Returns the settings of the broker's replication. */
    RaftBrokerConfig raftConfig(int brokerId, Path directory, boolean known);

    /** Creates the state of the broker's replica of the metadata group. */
    MetadataStateMachine newMetadata();

    /** Creates the state of the broker's replica of a data group. */
    DataGroupStateMachine newStore(
        int group, PartitionDirectories directories, OpenFileCache files);

    /**
     * Returns the resource that the broker lacks at this moment, on its disk or in the process.
     * Does not block.
     */
    Optional<Shortage> shortOf(Path directory);

    /** Reports that the broker has failed. Called on any thread, once per start. */
    void brokerFailed(int brokerId);
  }

  private final BrokerIdentity identity;
  private final Path directory;
  private final BrokerContext context;
  private final int maxOpenFiles;
  private volatile @Nullable Running running;
  private volatile BrokerState state = BrokerState.STOPPED;
  private volatile @Nullable BrokerFailure failure;
  private boolean closed;

  /** The number of attempts to start. Guarded by the monitor. */
  private int starts;

  private volatile String refusal = "";
  private volatile boolean lacksHome;

  private record Running(
      RaftBroker raft, Map<Integer, DataGroupStateMachine> stores, BrokerCatalog catalog) {}

  Broker(BrokerIdentity identity, Path directory, BrokerContext context, int maxOpenFiles) {
    this.identity = identity;
    this.directory = directory;
    this.context = context;
    this.maxOpenFiles = maxOpenFiles;
  }

  public int id() {
    return identity.id();
  }

  BrokerIdentity identity() {
    return identity;
  }

  public Path directory() {
    return directory;
  }

  public BrokerState state() {
    return state;
  }

  /**
   * Returns the reason if the last start was refused because of the broker's directory; otherwise
   * empty.
   */
  Optional<String> refusal() {
    return Optional.of(refusal).filter(reason -> !reason.isEmpty());
  }

  /** Returns the broker's replica of a data group; empty while the broker does not run. */
  public Optional<DataGroupStateMachine> store(int group) {
    Running now = running;
    return now == null ? Optional.empty() : Optional.ofNullable(now.stores().get(group));
  }

  /** Returns the broker's replicas of the data groups; empty while the broker does not run. */
  public Collection<DataGroupStateMachine> stores() {
    Running now = running;
    return now == null ? List.of() : now.stores().values();
  }

  /** Returns the size of all its partitions; 0 while the broker does not run. */
  public long sizeBytes() {
    return stores().stream()
        .flatMap(store -> store.partitions().stream())
        .mapToLong(PartitionReplica::sizeBytes)
        .sum();
  }

  /** Returns whether the last start found no directory, and too few brokers to rebuild it from. */
  boolean lacksHome() {
    return lacksHome && state() == BrokerState.FAILED;
  }

  /** Returns the broker's replication; empty while the broker does not run. */
  public Optional<RaftBroker> raft() {
    return Optional.ofNullable(running).map(Running::raft);
  }

  /** Returns the broker's SQL view; empty while the broker does not run. */
  Optional<BrokerCatalog> catalog() {
    return Optional.ofNullable(running).map(Running::catalog);
  }

  /**
   * Starts the broker; has no effect on a running one.
   *
   * @throws BrokerDirectoryException when the directory is missing or does not belong to the broker
   */
  public void start() throws IOException {
    if (running != null) {
      return;
    }
    starting();
    boolean known = prepareHome();
    OpenFileCache files = new OpenFileCache(maxOpenFiles);
    Map<Integer, DataGroupStateMachine> stores = new ConcurrentHashMap<>();
    RaftBroker raft;
    PartitionDirectories directories;
    try {
      directories = PartitionDirectories.open(context.disk(), directory);
      raft =
          RaftBroker.start(
              context.raftConfig(id(), directory, known),
              group -> newState(group, directories, files, stores),
              this::failed);
    } catch (IOException | RuntimeException | Error e) {
      fail("it could not start", e);
      throw e;
    }
    setAsideUnknown(directories);
    Path view = directory.resolve("catalog.db");
    started(new Running(raft, stores, new BrokerCatalog(view, Catalog::open, System::nanoTime)));
  }

  /**
   * Sets aside the partition directories that no group uses. All groups have restored their state
   * by now.
   */
  private void setAsideUnknown(PartitionDirectories directories) {
    try {
      directories.quarantineUnowned(parts -> context.setAside(id(), parts));
    } catch (IOException | RuntimeException | Error e) {
      LOG.warn("directories that are nobody's stay: broker={} directory={}", id(), directory, e);
    }
  }

  private synchronized void starting() throws IOException {
    if (closed) {
      throw new IOException("broker " + id() + " belongs to a cluster that has ended");
    }
    state = BrokerState.STOPPED;
    failure = null;
    starts++;
  }

  private synchronized void started(Running now) {
    running = now;
    if (failure != null) {
      return; // it failed during the start and is being closed already
    }
    state = BrokerState.RUNNING;
    // The line about the cluster covers the first start of its brokers.
    LOG.atLevel(starts == 1 ? Level.DEBUG : Level.INFO)
        .log("broker started: broker={} directory={}", id(), directory);
  }

  private boolean prepareHome() throws IOException {
    refusal = "";
    lacksHome = false;
    try {
      return context.prepareHome(id());
    } catch (BrokerDirectoryException e) {
      refusal = e.getMessage();
      lacksHome = e.getCause() == null;
      refused(
          e.getCause() == null
              ? new BrokerFailure(Optional.empty(), e.getMessage())
              : BrokerFailure.of(e.getMessage(), e.getCause(), context.shortOf(directory)));
      throw e;
    } catch (IOException | RuntimeException | Error e) {
      fail("its directory could not be prepared", e);
      throw e;
    }
  }

  private synchronized void refused(BrokerFailure judged) {
    failure = judged;
    state = judged.waitsFor().isPresent() ? BrokerState.WAITING : BrokerState.FAILED;
  }

  private ReplicatedState newState(
      int group,
      PartitionDirectories directories,
      OpenFileCache files,
      Map<Integer, DataGroupStateMachine> stores) {
    if (group == 0) {
      return context.newMetadata();
    }
    DataGroupStateMachine store = context.newStore(group, directories, files);
    stores.put(group, store);
    return store;
  }

  /** Hands over the broker's leaderships, writes a last checkpoint and closes the broker. */
  public void stop() {
    end(BrokerState.STOPPED, RaftBroker::stop);
  }

  /** Stops the broker as if its machine were lost. */
  public void crash() {
    end(BrokerState.STOPPED, RaftBroker::crash);
  }

  /**
   * Writes a last checkpoint and closes the broker, without a handover, because the whole cluster
   * ends. The broker cannot be started again.
   */
  void close() {
    synchronized (this) {
      closed = true;
    }
    end(BrokerState.STOPPED, RaftBroker::close);
  }

  /** Closes the remaining resources of a failed broker. */
  public void closeFailed() {
    end(state, RaftBroker::crash);
  }

  /**
   * Stops the broker as {@link #stop} does, until its disk has space. Has no effect if the broker
   * has already failed.
   */
  void stepAside(String reason) {
    synchronized (this) {
      if (failure != null) {
        return;
      }
      failure = BrokerFailure.waiting(Shortage.SPACE, reason);
    }
    end(BrokerState.WAITING, RaftBroker::stop);
  }

  /** Starts the broker again, after closing what a failure left open. */
  void startAgain() throws IOException {
    if (failure != null) {
      closeFailed();
    }
    start();
  }

  /** Starts the broker because a person wants it. Returns why it cannot start; empty if it runs. */
  String startByHand() {
    try {
      startAgain();
      return "";
    } catch (BrokerDirectoryException e) {
      return e.getMessage();
    } catch (IOException e) {
      return "broker %d cannot start: %s; the server's log says more"
          .formatted(
              id(), failure().map(BrokerFailure::wireReason).orElse("its cluster has ended"));
    }
  }

  private interface Ending {
    void end(RaftBroker raft);
  }

  private void end(BrokerState after, Ending ending) {
    Running now;
    synchronized (this) {
      now = running;
      state = after;
      running = null;
      if (after == BrokerState.STOPPED) {
        failure = null;
      }
    }
    if (now == null) {
      return;
    }
    ending.end(now.raft());
    now.catalog().close();
    LOG.info("broker ended: broker={} state={}", id(), after);
  }

  private void failed(int brokerId, String reason, @Nullable Throwable cause) {
    fail(reason, cause);
    context.brokerFailed(brokerId);
  }

  private void fail(String reason, @Nullable Throwable cause) {
    BrokerFailure judged = BrokerFailure.of(reason, cause, context.shortOf(directory));
    synchronized (this) {
      if (failure == null || judged.outranks(failure)) {
        failure = judged;
        state = judged.waitsFor().isPresent() ? BrokerState.WAITING : BrokerState.FAILED;
      }
    }
    LOG.error(
        "broker failed: broker={} state={} reason={}", id(), state, judged.wireReason(), cause);
  }

  /** Returns the reason why the broker has failed or waits; empty while it runs or is stopped. */
  public Optional<BrokerFailure> failure() {
    return Optional.ofNullable(failure);
  }
}
