package io.ottla.cluster.directory.identity;

import io.ottla.cluster.directory.identity.BrokerStarts.StartDecision;
import io.ottla.cluster.directory.identity.ClusterFile.AssignmentState;
import io.ottla.cluster.directory.identity.ClusterFile.BrokerEntry;
import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.GroupSpec;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.IntPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directories of a cluster's brokers on this node, from the creation of the cluster to its
 * deletion. {@link IdentityFiles} stores their state, and {@link BrokerStarts} decides whether a
 * broker may start from its directory.
 *
 * <h2>Threads</h2>
 *
 * Thread-safe. A single lock is held during file I/O. Only threads that start this cluster's
 * brokers or close the cluster contend for it, never request threads.
 */
public final class BrokerDirectories {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerDirectories.class);

  private final BrokerStorage storage;
  private final Quarantine quarantine;
  private final List<Path> dataDirectories;

  /** Guards the fields below, and the files. */
  private final ReentrantLock lock = new ReentrantLock();

  private final IdentityFiles files;
  private final BrokerStarts starts;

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
   * Creates an instance for the cluster described by {@code file}. Performs no I/O.
   *
   * @param groups all groups of the cluster
   */
  public BrokerDirectories(BrokerStorage storage, ClusterFile file, List<GroupSpec> groups) {
    this.storage = storage;
    this.quarantine = new Quarantine(storage.disk(), storage.clock());
    this.dataDirectories = List.copyOf(storage.dataDirectories());
    this.files = new IdentityFiles(storage, file, groups);
    this.starts = new BrokerStarts(storage, files, quarantine);
  }

  /** Writes the initial {@code cluster.json} of a new cluster, in the {@code CREATING} stage. */
  public void markCreating() throws IOException {
    lock.lock();
    try {
      files.write(ClusterFile.ClusterStage.CREATING, files.current().brokers());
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
      files.current().brokers().stream()
          .map(BrokerEntry::id)
          .filter(isLocal::test)
          .forEach(initialLocalBrokers::add);
      List<BrokerEntry> entries = new ArrayList<>();
      for (BrokerEntry entry : files.current().brokers()) {
        entries.add(
            initialLocalBrokers.contains(entry.id())
                ? entry
                    .startingFrom(0)
                    .withDataDirectory(
                        files.inspector().defaultDataDirectory(entry.id()).toString())
                    .started()
                : entry);
      }
      files.write(ClusterFile.ClusterStage.CREATING, entries);
      // With local brokers, writing their identity files makes this directory durable.
      if (initialLocalBrokers.isEmpty()) {
        storage.disk().createDirectoriesDurably(files.current().mainDirectory(dataDirectories));
      }
      for (BrokerEntry entry : localEntries()) {
        files.writeBroker(entry.id());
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
      files.write(ClusterFile.ClusterStage.READY, files.current().brokers());
      for (BrokerEntry entry : localEntries()) {
        files.writeBroker(entry.id());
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
      files.markDeleting();
    } finally {
      lock.unlock();
    }
  }

  /** Returns whether the cluster is fully created and not marked for deletion. */
  public boolean isReady() {
    return current().state() == ClusterFile.ClusterStage.READY;
  }

  /**
   * Returns the real path and the inode number of the cluster's directory. A copy of its files has
   * another number, and a second mount of its disk another path. Empty if they cannot be read.
   */
  public String describeLocation() {
    try {
      Path directory = current().mainDirectory(dataDirectories).toRealPath();
      return directory + ":" + Files.getAttribute(directory, "unix:ino");
    } catch (IOException | UnsupportedOperationException e) {
      return "";
    }
  }

  /** Returns the Kafka port setting; see {@link ClusterFile#kafkaPort}. */
  public int kafkaPort() {
    return current().kafkaPort();
  }

  /** Persists a new Kafka port setting. */
  public void setKafkaPort(int kafkaPort) throws IOException {
    lock.lock();
    try {
      files.setKafkaPort(kafkaPort);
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
      if (newIdentity.brokers().size() > files.current().brokers().size()) {
        files.splitInto(newIdentity, groups);
        if (!closed) {
          files.write(files.current().state(), files.current().brokers());
        }
      }
    } catch (IOException e) {
      LOG.warn(
          "failed to persist split, deferring to the next write: cluster={}",
          files.clusterName(),
          e);
    } finally {
      lock.unlock();
    }
  }

  /** Returns the state of the unclean recoveries. */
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
      if (!closed) {
        files.setRecoveryState(
            new ClusterFile.RecoveryState(false, skippedTo, recoveryState().rollbacks()));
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
      Optional<String> unfinished = GroupRecovery.describeUnfinished(storage, files.current());
      if (unfinished.isPresent()) {
        throw new IOException(unfinished.get() + ": see ./ottla recover");
      }
      Map<Integer, DirectoryStatus> statuses = starts.inspect(files.current().brokers());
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
      files.repair();
      pendingDecisions.putAll(starts.decide(statuses, statuses.keySet(), Set.of()));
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
            starts
                .decide(
                    starts.inspect(
                        storage.isMultiNode()
                            ? List.of(files.current().broker(id))
                            : files.current().brokers()),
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
      return files.directory(id);
    } finally {
      lock.unlock();
    }
  }

  /** Returns the reassignment state of the broker's local directory. */
  public AssignmentState assignmentState(int id) {
    lock.lock();
    try {
      return files.assignmentState(id);
    } finally {
      lock.unlock();
    }
  }

  /** Durably records that the broker is stopped for the given reassignment. */
  public void markLeaving(int id, long reassignmentId) throws IOException {
    lock.lock();
    try {
      files.write(
          files
              .current()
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
      files.write(
          files
              .current()
              .broker(id)
              .recreatedIn(files.dataDirectory(id).toString())
              .started()
              .withAssignmentState(new AssignmentState(sinceIndex, 0)));
      if (disk.exists(copy)) {
        files.writeBroker(id, copy);
        disk.rename(copy, path);
        disk.forceDirectory(path.getParent());
      }
    } finally {
      lock.unlock();
    }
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

  /** Returns the number of brokers whose directories {@link #open} has found. */
  public int initialLocalBrokerCount() {
    return initialLocalBrokers.size();
  }

  /** Returns the {@code cluster.json} entries of the local brokers. */
  private List<BrokerEntry> localEntries() {
    return files.current().brokers().stream()
        .filter(entry -> initialLocalBrokers.contains(entry.id()))
        .toList();
  }

  private ClusterFile current() {
    lock.lock();
    try {
      return files.current();
    } finally {
      lock.unlock();
    }
  }
}
