package io.ottla.cluster.directory.identity;

import io.ottla.cluster.directory.identity.ClusterFile.AssignmentState;
import io.ottla.cluster.directory.identity.ClusterFile.BrokerEntry;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.time.GuardedClock;
import io.ottla.replication.api.GroupSpec;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Validates a broker's directory before each start, and recreates the broker if the directory is
 * missing or invalid.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>A missing file never causes a deletion. A stale or foreign directory at a broker's path is
 *       quarantined by renaming it.
 *   <li>A broker is recreated only if, in each of its groups, more than half of the other members
 *       have valid directories. Otherwise its start is rejected and nothing is modified.
 *   <li>A new incarnation is durable in {@code cluster.json} before the broker is recreated, and in
 *       the new directory before the broker hosts any replica. If the previous directory reappears,
 *       it is detected by its old incarnation.
 *   <li>Each start increments the broker's generation, first in {@code cluster.json} and then in
 *       the broker directory. A copy taken before the last start is detected by its lower
 *       generation, while the directory of a broker that was merely down stays valid.
 * </ul>
 *
 * <h2>Threads</h2>
 *
 * Thread-safe. A single lock is held during file I/O. Only threads that start this cluster's
 * brokers or close the cluster contend for it, never request threads.
 */
public final class BrokerDirectories {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerDirectories.class);

  private final Storage storage;
  private final ClusterFiles clusterFiles;
  private final BrokerFiles brokerFiles;

  private final Quarantine quarantine;
  private final List<Path> dataDirectories;

  /** Guards the fields below, and the files. */
  private final ReentrantLock lock = new ReentrantLock();

  private ClusterFile current;
  private DirectoryInspector inspector;

  /** The brokers whose directories were created or found when the cluster was opened. */
  private final Set<Integer> initialLocalBrokers = new TreeSet<>();

  /** Whether the cluster is closed. Its directories may then have been deleted or reused. */
  private boolean closed;

  /**
   * The decisions made by {@link #create} or {@link #open}, by broker id. Each is consumed by the
   * broker's first start.
   */
  private final Map<Integer, StartDecision> pendingDecisions = new HashMap<>();

  /**
   * The disk, clock and data directories used by a cluster's brokers.
   *
   * @param isMultiNode whether the cluster spans several nodes, so that only some brokers are local
   */
  public record Storage(
      Disk disk, GuardedClock clock, List<Path> dataDirectories, boolean isMultiNode) {
    /** Creates the storage of a single-node cluster. */
    public Storage(Disk disk, GuardedClock clock, List<Path> dataDirectories) {
      this(disk, clock, dataDirectories, false);
    }
  }

  private sealed interface StartDecision {
    record Start(boolean isRejoining) implements StartDecision {}

    record Reject(BrokerDirectoryException error) implements StartDecision {}

    static Reject reject(String reason, @Nullable IOException cause) {
      return new Reject(new BrokerDirectoryException(reason, cause));
    }
  }

  /**
   * Creates an instance for the cluster described by {@code file}. Performs no I/O.
   *
   * @param groups all groups of the cluster
   */
  public BrokerDirectories(Storage storage, ClusterFile file, List<GroupSpec> groups) {
    this.storage = storage;
    this.clusterFiles = new ClusterFiles(storage.disk(), storage.dataDirectories());
    this.brokerFiles = new BrokerFiles(storage.disk());
    this.inspector = new DirectoryInspector(storage.disk(), storage.dataDirectories(), groups);
    this.quarantine = new Quarantine(storage.disk(), storage.clock());
    this.dataDirectories = List.copyOf(storage.dataDirectories());

    this.current = DirectoryInspector.relocate(file, storage.dataDirectories());
  }

  /** Writes the initial {@code cluster.json} of a new cluster, in the {@code CREATING} stage. */
  public void markCreating() throws IOException {
    lock.lock();
    try {
      write(ClusterFile.ClusterStage.CREATING, current.brokers());
    } finally {
      lock.unlock();
    }
  }

  /**
   * Creates the directories of a new cluster's local brokers.
   *
   * @param isLocal tests whether a broker id is assigned to this node
   * @param isRejoining whether the brokers were members of the cluster before and have lost all
   *     their data
   */
  public void create(IntPredicate isLocal, boolean isRejoining) throws IOException {
    lock.lock();
    try {
      current.brokers().stream()
          .map(BrokerEntry::id)
          .filter(isLocal::test)
          .forEach(initialLocalBrokers::add);
      List<BrokerEntry> entries = new ArrayList<>();
      for (BrokerEntry entry : current.brokers()) {
        entries.add(
            initialLocalBrokers.contains(entry.id())
                ? entry
                    .startingFrom(0)
                    .withDataDirectory(inspector.defaultDataDirectory(entry.id()).toString())
                    .started()
                : entry);
      }
      write(ClusterFile.ClusterStage.CREATING, entries);
      // With local brokers, writing their identity files makes this directory durable.
      if (initialLocalBrokers.isEmpty()) {
        storage.disk().createDirectoriesDurably(current.mainDirectory(dataDirectories));
      }
      for (BrokerEntry entry : localEntries()) {
        writeBroker(entry.id());
        pendingDecisions.put(entry.id(), new StartDecision.Start(isRejoining));
      }
    } finally {
      lock.unlock();
    }
  }

  /** Marks the cluster as fully created, so that startup no longer removes it as incomplete. */
  public void markReady() throws IOException {
    lock.lock();
    try {
      write(ClusterFile.ClusterStage.READY, current.brokers());
      for (BrokerEntry entry : localEntries()) {
        writeBroker(entry.id());
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Marks the cluster for deletion. If the deletion is interrupted, the next startup completes it.
   *
   * @throws IOException if not all copies can be written; either the change was then rolled back,
   *     or {@link #isReady} returns false
   */
  public void markDeleting() throws IOException {
    lock.lock();
    try {
      ClusterFile previous = current;
      try {
        write(ClusterFile.ClusterStage.DELETING, previous.brokers());
      } catch (IOException e) {
        rollBack(previous, e);
        throw e;
      }
    } finally {
      lock.unlock();
    }
  }

  private void rollBack(ClusterFile previous, IOException failure) {
    if (previous.state() != ClusterFile.ClusterStage.READY) {
      return;
    }
    try {
      write(ClusterFile.ClusterStage.READY, previous.brokers());
    } catch (IOException e) {
      failure.addSuppressed(e);
      current = current.nextRevision(ClusterFile.ClusterStage.DELETING, previous.brokers());
    }
  }

  /** Returns whether the cluster is fully created and not marked for deletion. */
  public boolean isReady() {
    return current().state() == ClusterFile.ClusterStage.READY;
  }

  /** Returns the Kafka port setting; see {@link ClusterFile#kafkaPort}. */
  public int kafkaPort() {
    return current().kafkaPort();
  }

  /** Persists a new Kafka port setting. */
  public void setKafkaPort(int kafkaPort) throws IOException {
    lock.lock();
    try {
      int previous = current.kafkaPort();
      current = current.withKafkaPort(kafkaPort);
      try {
        write(current.state(), current.brokers());
      } catch (IOException e) {
        current = current.withKafkaPort(previous);
        throw e;
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Switches to the cluster's identity after a split. Idempotent. If the write fails, the change is
   * persisted by the next write.
   *
   * @param groups all groups of the cluster after the split
   */
  public void splitInto(ClusterIdentity newIdentity, List<GroupSpec> groups) {
    lock.lock();
    try {
      if (newIdentity.brokers().size() > current.brokers().size()) {
        current = current.splitInto(newIdentity);
        inspector = new DirectoryInspector(storage.disk(), dataDirectories, groups);
        if (!closed) {
          write(current.state(), current.brokers());
        }
      }
    } catch (IOException e) {
      LOG.warn(
          "failed to persist split, deferring to the next write: cluster={}", clusterName(), e);
    } finally {
      lock.unlock();
    }
  }

  /** Returns the state of the last unclean recovery of the metadata. */
  public ClusterFile.RecoveryState recoveryState() {
    return current().lastRecovery();
  }

  /**
   * Durably records that the metadata is consistent with the data groups again. Does nothing if the
   * cluster is closed.
   *
   * @param skippedTo the value to which the id counter was advanced
   */
  public void completeRecovery(long skippedTo) throws IOException {
    lock.lock();
    try {
      if (closed) {
        return;
      }
      ClusterFile.RecoveryState previous = current.lastRecovery();
      current = current.withRecoveryState(new ClusterFile.RecoveryState(false, skippedTo));
      try {
        write(current.state(), current.brokers());
      } catch (IOException e) {
        current = current.withRecoveryState(previous);
        throw e;
      }
    } finally {
      lock.unlock();
    }
  }

  /** Marks the cluster as closed, so that a recovery that completes later writes nothing. */
  public void markClosed() {
    lock.lock();
    try {
      closed = true;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Validates the directories of all brokers together. Must be called before the first broker
   * starts.
   *
   * @throws BrokerDirectoryException if a broker's data directory is not configured; nothing is
   *     modified in that case
   * @throws IOException if no copy of {@code cluster.json} can be written, or a group recovery is
   *     unfinished
   */
  public void open() throws IOException {
    lock.lock();
    try {
      Optional<String> unfinished = GroupRecovery.describeUnfinished(storage, current);
      if (unfinished.isPresent()) {
        throw new IOException(unfinished.get() + ": see ./ottla recover");
      }
      Map<Integer, DirectoryStatus> statuses = inspect(current.brokers());
      // The remaining brokers are inspected later, if they are assigned to this node.
      if (storage.isMultiNode()) {
        statuses.values().removeIf(status -> !(status instanceof DirectoryStatus.Valid));
      }
      initialLocalBrokers.addAll(statuses.keySet());
      for (DirectoryStatus status : statuses.values()) {
        if (status
            instanceof DirectoryStatus.Failed(Path dataDirectory, BrokerDirectoryException cause)) {
          throw cause;
        }
      }
      clusterFiles.repair(current);
      pendingDecisions.putAll(decide(statuses, statuses.keySet(), Set.of()));
    } finally {
      lock.unlock();
    }
  }

  /**
   * Ensures that {@link #directory} is valid for the broker. Must be called before each broker
   * start.
   *
   * @param inSyncRemoteBrokers the ids of the brokers on other nodes that are running and in sync;
   *     their directories cannot be inspected
   * @return whether the broker was a member of the cluster before; if so, anything missing from its
   *     directory was lost and must be rebuilt from the other brokers
   * @throws BrokerDirectoryException if the broker must not start
   */
  public boolean prepare(int id, Set<Integer> inSyncRemoteBrokers) throws IOException {
    lock.lock();
    try {
      StartDecision decision = pendingDecisions.remove(id);
      if (decision == null) {
        decision =
            decide(
                    inspect(
                        storage.isMultiNode() ? List.of(current.broker(id)) : current.brokers()),
                    Set.of(id),
                    inSyncRemoteBrokers)
                .get(id);
      }
      return switch (decision) {
        case StartDecision.Start(boolean isRejoining) -> isRejoining;
        case StartDecision.Reject(BrokerDirectoryException error) -> throw error;
      };
    } finally {
      lock.unlock();
    }
  }

  /** Returns the directory of a broker. */
  public Path directory(int id) {
    lock.lock();
    try {
      return DirectoryInspector.brokerDirectory(dataDirectory(id), current, id);
    } finally {
      lock.unlock();
    }
  }

  private Path dataDirectory(int id) {
    String recorded = current.broker(id).dataDirectory();
    boolean isRemotePath = storage.isMultiNode() && !dataDirectories.contains(Path.of(recorded));
    return recorded.isEmpty() || isRemotePath
        ? inspector.defaultDataDirectory(id)
        : Path.of(recorded);
  }

  /** Returns the reassignment state of the broker's local directory. */
  public AssignmentState assignmentState(int id) {
    return current().broker(id).assignmentState().orElse(new AssignmentState(0, 0));
  }

  /** Durably records that the broker is stopped for the given reassignment. */
  public void markLeaving(int id, long reassignmentId) throws IOException {
    lock.lock();
    try {
      write(
          current
              .broker(id)
              .withAssignmentState(
                  new AssignmentState(assignmentState(id).sinceIndex(), reassignmentId)));
    } finally {
      lock.unlock();
    }
  }

  /**
   * Takes over a broker that was reassigned to this node, quarantining any previous directory. May
   * be retried after a crash as long as {@code copy} still exists.
   *
   * @param sinceIndex the index of the controller quorum entry that assigned the broker to this
   *     node
   * @param copy the transferred files, which become the broker directory; if the path does not
   *     exist, the next start rebuilds the broker
   */
  public void acceptAssignment(int id, long sinceIndex, Path copy) throws IOException {
    lock.lock();
    try {
      Path path = directory(id);
      Disk disk = storage.disk();
      quarantine(id, "replaced");
      pendingDecisions.remove(id);
      write(
          current
              .broker(id)
              .recreatedIn(dataDirectory(id).toString())
              .started()
              .withAssignmentState(new AssignmentState(sinceIndex, 0)));
      if (disk.exists(copy)) {
        brokerFiles.write(dataDirectory(id), copy, BrokerFile.of(current, id));
        disk.rename(copy, path);
        disk.forceDirectory(path.getParent());
      }
    } finally {
      lock.unlock();
    }
  }

  private void write(BrokerEntry entry) throws IOException {
    List<BrokerEntry> entries = new ArrayList<>(current.brokers());
    entries.set(entry.id() - 1, entry);
    write(current.state(), entries);
  }

  /** Quarantines the broker's directory, if it exists. */
  public void quarantine(int id, String reason) throws IOException {
    if (storage.disk().exists(directory(id))) {
      quarantine.move(directory(id), reason);
    }
  }

  /**
   * Quarantines the directories of unknown partitions.
   *
   * @param parts paths relative to the broker directory
   */
  public void quarantineParts(int id, List<Path> parts) throws IOException {
    quarantine.moveParts(directory(id), parts, "unknown-partitions");
  }

  /**
   * Returns the quarantined directories of all brokers, ordered by broker, then by data directory,
   * then oldest first.
   */
  public List<QuarantinedDirectory> listQuarantined() throws IOException {
    List<QuarantinedDirectory> quarantined = new ArrayList<>();
    int brokerCount = current().brokers().size();
    for (int id = 1; id <= brokerCount; id++) {
      for (Path dataDirectory : dataDirectories) {
        quarantined.addAll(
            quarantine.list(DirectoryInspector.brokerDirectory(dataDirectory, current(), id)));
      }
    }
    return quarantined;
  }

  /** Returns the {@code cluster.json} entries of the local brokers. */
  private List<BrokerEntry> localEntries() {
    return current.brokers().stream()
        .filter(entry -> initialLocalBrokers.contains(entry.id()))
        .toList();
  }

  private ClusterFile current() {
    lock.lock();
    try {
      return current;
    } finally {
      lock.unlock();
    }
  }

  private Map<Integer, DirectoryStatus> inspect(List<BrokerEntry> entries)
      throws UnsupportedFormatException {
    Map<Integer, DirectoryStatus> statuses = new TreeMap<>();
    for (BrokerEntry entry : entries) {
      try {
        statuses.put(entry.id(), inspector.inspect(current, entry.id()));
      } catch (UnsupportedFormatException e) {
        throw e;
      } catch (IOException e) {
        statuses.put(entry.id(), new DirectoryStatus.Failed(dataDirectory(entry.id()), e));
      }
    }
    return statuses;
  }

  private Map<Integer, StartDecision> decide(
      Map<Integer, DirectoryStatus> statuses,
      Set<Integer> starting,
      Set<Integer> inSyncRemoteBrokers) {
    Set<Integer> validBrokers = new TreeSet<>(inSyncRemoteBrokers);
    statuses.forEach(
        (id, status) -> {
          if (status instanceof DirectoryStatus.Valid
              || DirectoryStatus.isAdoptable(id, statuses)) {
            validBrokers.add(id);
          }
        });
    Map<Integer, StartDecision> decisions = new HashMap<>();
    Map<Integer, DirectoryStatus> startable = new TreeMap<>();
    for (int id : starting) {
      DirectoryStatus status = statuses.get(id);
      IOException failure = status instanceof DirectoryStatus.Failed failed ? failed.cause() : null;
      if (failure == null
          && (validBrokers.contains(id) || inspector.canBeRebuilt(id, validBrokers))) {
        startable.put(id, status);
      } else {
        decisions.put(id, StartDecision.reject(rejectionMessage(id, status), failure));
      }
    }
    decisions.putAll(recordStarts(startable, validBrokers));
    return decisions;
  }

  private String rejectionMessage(int id, DirectoryStatus status) {
    String path = directory(id).toString();
    return "cannot start broker "
        + id
        + " of cluster "
        + current.identity().name()
        + " (no files were modified): "
        + status.describe(path)
        + (status instanceof DirectoryStatus.Failed
            ? ""
            : "; too few other brokers have valid directories to rebuild it. Restore the"
                + " correct directory, or see ./ottla recover");
  }

  /**
   * Records the start of the given brokers. Quarantines invalid directories and recreates the
   * affected brokers.
   */
  private Map<Integer, StartDecision> recordStarts(
      Map<Integer, DirectoryStatus> startable, Set<Integer> validBrokers) {
    Map<Integer, StartDecision> decisions = new HashMap<>();
    if (startable.isEmpty()) {
      return decisions;
    }
    List<BrokerEntry> entries = new ArrayList<>(current.brokers());
    startable.forEach(
        (id, status) -> {
          String dataDirectory = status.dataDirectory().toString();
          BrokerEntry entry = entries.get(id - 1).withDataDirectory(dataDirectory);
          if (!storage.isMultiNode()) {
            // Controller quorum indexes would be meaningless in a future deployment.
            entry = entry.withAssignmentState(null);
          }
          entries.set(id - 1, nextEntry(entry, status, validBrokers.contains(id)));
        });
    try {
      write(current.state(), entries);
    } catch (IOException e) {
      LOG.warn("failed to record broker starts: cluster={}", clusterName(), e);
      startable.forEach(
          (id, status) -> decisions.put(id, decideUnrecorded(id, validBrokers.contains(id), e)));
      return decisions;
    }
    // If broker.json cannot be written, the broker stays marked as starting, which keeps its
    // previous generation valid.
    Set<Integer> recorded = new HashSet<>();
    startable.forEach(
        (id, status) ->
            decisions.put(id, prepareDirectory(id, status, validBrokers.contains(id), recorded)));
    List<BrokerEntry> finalEntries = new ArrayList<>(entries);
    for (int id : recorded) {
      finalEntries.set(id - 1, entries.get(id - 1).started());
    }
    try {
      write(current.state(), finalEntries);
    } catch (IOException e) {
      LOG.warn("failed to record broker starts: cluster={}", clusterName(), e);
    }
    return decisions;
  }

  private static BrokerEntry nextEntry(BrokerEntry entry, DirectoryStatus status, boolean isValid) {
    return switch (status) {
      case DirectoryStatus.Valid valid -> entry.startingFrom(valid.generation());
      default ->
          isValid
              ? entry.startingFrom(entry.generation())
              : entry.recreatedIn(entry.dataDirectory());
    };
  }

  /**
   * Handles a start that could not be recorded, for example because the disk is full. A broker with
   * a valid directory starts anyway, although stale copies of it are then detected less reliably.
   */
  private static StartDecision decideUnrecorded(int id, boolean isValid, IOException failure) {
    return isValid
        ? new StartDecision.Start(true)
        : StartDecision.reject(
            "cannot recreate broker " + id + ": failed to write cluster.json: " + failure, failure);
  }

  /**
   * Prepares one broker's directory, and adds the broker to {@code recorded} once its identity file
   * matches {@code cluster.json}.
   */
  private StartDecision prepareDirectory(
      int id, DirectoryStatus status, boolean isValid, Set<Integer> recorded) {
    Path path = DirectoryInspector.brokerDirectory(status.dataDirectory(), current, id);
    try {
      if (!isValid) {
        clearForRebuild(id, path, status);
      } else if (!(status
          instanceof
          DirectoryStatus.Valid(Path dataDirectory, long generation, boolean isIntact))) {
        LOG.warn(
            "adopted directory without identity file: cluster={} broker={}", clusterName(), id);
      } else if (!isIntact) {
        LOG.warn(
            "broker.json restored: cluster={} broker={} directory={}", clusterName(), id, path);
      }
      writeBroker(id);
      recorded.add(id);
      if (isValid) {
        quarantine.prune(path);
      } else {
        PartialCopy.reuseForRebuild(storage.disk(), path, assignmentState(id).sinceIndex());
      }
      return new StartDecision.Start(true);
    } catch (IOException e) {
      LOG.warn("failed to write broker.json: cluster={} broker={}", clusterName(), id, e);
      return isValid
          ? new StartDecision.Start(true)
          : StartDecision.reject("cannot recreate broker " + id + ": " + e, e);
    }
  }

  private void clearForRebuild(int id, Path path, DirectoryStatus status) throws IOException {
    String reason = status.reasonCode();
    if (!(status instanceof DirectoryStatus.Missing)) {
      quarantine.move(path, reason);
    }
    LOG.warn(
        "recreating broker from the other replicas: cluster={} broker={} reason={}",
        clusterName(),
        id,
        reason);
  }

  private void writeBroker(int id) throws IOException {
    Path dataDirectory = Path.of(current.broker(id).dataDirectory());
    brokerFiles.write(
        dataDirectory,
        DirectoryInspector.brokerDirectory(dataDirectory, current, id),
        BrokerFile.of(current, id));
  }

  private String clusterName() {
    return current.identity().name();
  }

  /**
   * Writes {@code cluster.json}. After a failure, the next write uses a higher revision than any
   * copy that may have been written.
   */
  private void write(ClusterFile.ClusterStage state, List<BrokerEntry> entries) throws IOException {
    ClusterFile previous = current;
    ClusterFile next = previous.nextRevision(state, entries);
    current = next;
    try {
      clusterFiles.write(next);
    } catch (IOException e) {
      current = next.nextRevision(previous.state(), previous.brokers());
      throw e;
    }
  }
}
