package io.ottla.cluster.directory.identity;

import io.ottla.cluster.directory.identity.ClusterFile.BrokerEntry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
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
 * Not thread-safe; guarded by the lock of its {@link BrokerDirectories}.
 */
final class BrokerStarts {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerStarts.class);

  private final BrokerStorage storage;
  private final IdentityFiles files;
  private final Quarantine quarantine;

  /** Whether a broker may start. See {@link BrokerDirectories#prepare} for rejoining. */
  sealed interface StartDecision {
    record Start(boolean isRejoining) implements StartDecision {}

    record Reject(BrokerDirectoryException error) implements StartDecision {}

    static Reject reject(String reason, @Nullable IOException cause) {
      return new Reject(new BrokerDirectoryException(reason, cause));
    }
  }

  BrokerStarts(BrokerStorage storage, IdentityFiles files, Quarantine quarantine) {
    this.storage = storage;
    this.files = files;
    this.quarantine = quarantine;
  }

  /** Returns the status of each broker's directory, by broker id. Modifies nothing. */
  Map<Integer, DirectoryStatus> inspect(List<BrokerEntry> entries)
      throws UnsupportedFormatException {
    Map<Integer, DirectoryStatus> statuses = new TreeMap<>();
    for (BrokerEntry entry : entries) {
      try {
        statuses.put(entry.id(), files.inspector().inspect(files.current(), entry.id()));
      } catch (UnsupportedFormatException e) {
        throw e;
      } catch (IOException e) {
        statuses.put(entry.id(), new DirectoryStatus.Failed(files.dataDirectory(entry.id()), e));
      }
    }
    return statuses;
  }

  /**
   * Decides for each of the {@code starting} brokers, and prepares the directories of those that
   * may start.
   *
   * @param inSyncRemoteBrokers the ids of the brokers on other nodes that are running and in sync
   */
  Map<Integer, StartDecision> decide(
      Map<Integer, DirectoryStatus> statuses,
      Set<Integer> starting,
      Set<Integer> inSyncRemoteBrokers) {
    Set<Integer> validBrokers = new TreeSet<>(inSyncRemoteBrokers);
    statuses.forEach((id, status) -> {
      if (status instanceof DirectoryStatus.Valid || DirectoryStatus.isAdoptable(id, statuses)) {
        validBrokers.add(id);
      }
    });
    Map<Integer, StartDecision> decisions = new HashMap<>();
    Map<Integer, DirectoryStatus> startable = new TreeMap<>();
    for (int id : starting) {
      DirectoryStatus status = statuses.get(id);
      IOException failure = status instanceof DirectoryStatus.Failed failed ? failed.cause() : null;
      if (failure == null
          && (validBrokers.contains(id) || files.inspector().canBeRebuilt(id, validBrokers))) {
        startable.put(id, status);
      } else {
        decisions.put(id, StartDecision.reject(rejectionMessage(id, status), failure));
      }
    }
    decisions.putAll(recordStarts(startable, validBrokers));
    return decisions;
  }

  private String rejectionMessage(int id, DirectoryStatus status) {
    String path = files.directory(id).toString();
    return "cannot start broker "
        + id
        + " of cluster "
        + files.clusterName()
        + " (no files were modified): "
        + status.describe(path)
        + (status instanceof DirectoryStatus.Failed
            ? ""
            : "; too few other brokers have valid directories to rebuild it. Restore the"
                + " correct directory, or see ./ottla "
                + (storage.isMultiNode() ? "node recover-cells" : "recover"));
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
    List<BrokerEntry> entries = new ArrayList<>(files.current().brokers());
    startable.forEach((id, status) -> {
      String dataDirectory = status.dataDirectory().toString();
      BrokerEntry entry = entries.get(id - 1).withDataDirectory(dataDirectory);
      if (!storage.isMultiNode()) {
        // Controller quorum indexes would be meaningless in a future deployment.
        entry = entry.withAssignmentState(null);
      }
      entries.set(id - 1, nextEntry(entry, status, validBrokers.contains(id)));
    });
    try {
      files.write(files.current().state(), entries);
    } catch (IOException e) {
      LOG.warn("failed to record broker starts: cluster={}", files.clusterName(), e);
      startable.forEach(
          (id, status) -> decisions.put(id, decideUnrecorded(id, validBrokers.contains(id), e)));
      return decisions;
    }
    // If broker.json cannot be written, the broker stays marked as starting, which keeps its
    // previous generation valid.
    Set<Integer> recorded = new HashSet<>();
    startable.forEach((id, status) ->
        decisions.put(id, prepareDirectory(id, status, validBrokers.contains(id), recorded)));
    List<BrokerEntry> finalEntries = new ArrayList<>(entries);
    for (int id : recorded) {
      finalEntries.set(id - 1, entries.get(id - 1).started());
    }
    try {
      files.write(files.current().state(), finalEntries);
    } catch (IOException e) {
      LOG.warn("failed to record broker starts: cluster={}", files.clusterName(), e);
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
    Path path = DirectoryInspector.brokerDirectory(status.dataDirectory(), files.current(), id);
    try {
      if (!isValid) {
        clearForRebuild(id, path, status);
      } else if (!(status
          instanceof
          DirectoryStatus.Valid(Path dataDirectory, long generation, boolean isIntact))) {
        LOG.warn(
            "adopted directory without identity file: cluster={} broker={}",
            files.clusterName(),
            id);
      } else if (!isIntact) {
        LOG.warn(
            "broker.json restored: cluster={} broker={} directory={}",
            files.clusterName(),
            id,
            path);
      }
      files.writeBroker(id);
      recorded.add(id);
      if (isValid) {
        quarantine.prune(path);
      } else {
        PartialCopy.reuseForRebuild(storage.disk(), path, files.assignmentState(id).sinceIndex());
      }
      return new StartDecision.Start(true);
    } catch (IOException e) {
      LOG.warn("failed to write broker.json: cluster={} broker={}", files.clusterName(), id, e);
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
        files.clusterName(),
        id,
        reason);
  }
}
