package io.ottla.cluster.backup;

import static io.ottla.replication.api.GroupSpec.METADATA_GROUP;

import io.ottla.cluster.backup.BackupRequest.QueryLocations;
import io.ottla.cluster.backup.archive.BackupLease;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.state.metadata.BackupWriters.LeaseHolder;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes and renews the {@link BackupLease} of a cluster that offloads segments (decision 115). For
 * any other cluster, it does nothing. Confined to the coordinator's thread.
 *
 * <p>Invariant: a segment is offloaded only from a restore point that the lease {@link #covers}. A
 * later writer reads that restore point first, so its garbage collection finds the lease.
 *
 * <p>The metadata has the holder's id, and for each broker a hash of its <em>location</em>: the
 * real path and the inode number of the cluster's directory, the host name, the machine id, and the
 * hosts in the Kafka and peer addresses. In a container, the host name, the machine id and IP
 * addresses change in ordinary restarts, and are left out ({@code MachineIdentity}). A new
 * coordinator compares the locations of the brokers that respond. If most of them differ, it takes
 * a new id and logs a warning. The backup continues, and the old lease keeps the segments from
 * before. {@code ottla backup retire} is how an operator says that the cluster has only moved. A
 * running coordinator records new locations once a minute, so nodes can be moved or replaced one at
 * a time.
 */
final class LeaseRenewer {
  private static final Logger LOG = LoggerFactory.getLogger(LeaseRenewer.class);

  private final BackupHost host;
  private final ClusterArchive archive;
  private final long term;
  private final long validityMs;

  private Optional<BackupLease> current = Optional.empty();
  private long dueAtMs;

  /** The first restore point that the current writer has created after a lease. */
  private long firstCovered = Long.MAX_VALUE;

  /** Creates a renewer for one term of the local metadata leader. */
  LeaseRenewer(BackupHost host, ClusterArchive archive, long term, long validityMs) {
    this.host = host;
    this.archive = archive;
    this.term = term;
    this.validityMs = validityMs;
  }

  private Optional<LeaseHolder> holder() {
    return host.view().backupWriters().holder();
  }

  /**
   * Prepares for a new writer. A cluster that may be a copy becomes a new holder, so that the lease
   * of the previous one keeps the segments that the original may need. Needs a current view.
   */
  void reset() throws BackupException {
    firstCovered = Long.MAX_VALUE;
    LeaseHolder previous = holder().orElse(null);
    if (previous == null) {
      return;
    }
    Map<Integer, UUID> locations = findLocations();
    if (previous.isAt(locations)) {
      commit(previous.movedTo(locations));
      return;
    }
    commit(new LeaseHolder(UUID.randomUUID(), locations));
    LOG.warn(
        "the cluster has another machine, directory or address than before, and may be a copy. The"
            + " bucket keeps the segments of the original, including deleted events. If the"
            + " cluster has only moved, run 'ottla backup retire {} {}'",
        archive.name(),
        previous.id());
  }

  /** Makes the cluster a lease holder, unless it is one. The next renewal creates its lease. */
  void becomeHolder() throws BackupException {
    if (holder().isEmpty()) {
      commit(new LeaseHolder(UUID.randomUUID(), findLocations()));
    }
  }

  /**
   * Renews the lease if that is due, or if a new snapshot may have objects that it does not
   * protect. Ends the writer instead if the backup is no longer its own.
   */
  void renew(RestorePointWriter writer, boolean hasNewSnapshot) throws IOException {
    LeaseHolder holder = holder().orElse(null);
    long newest = writer.newestNumber();
    boolean isBehind = current.filter(lease -> lease.generation() >= newest).isEmpty();
    boolean isFirst = firstCovered == Long.MAX_VALUE;
    if (holder != null && (isFirst || isDue() || (hasNewSnapshot && isBehind))) {
      commit(holder.movedTo(findLocations())); // A move while the coordinator runs is no copy.
      writer.requireNoOtherWriter();
      replace(newest, false, validityMs);
      firstCovered = Math.min(firstCovered, newest + 1);
    }
  }

  private boolean isDue() {
    return host.clock().millis() >= dueAtMs;
  }

  /** Returns whether segments may be offloaded to the objects of the writer's own restore point. */
  boolean covers(RestorePoint own) {
    return own.number() >= firstCovered;
  }

  /**
   * Shows that a fenced cluster still runs, unless the bucket is not the one with its backup. That
   * is its only protection from a clone with the same holder id. Never fails.
   */
  void renewWhileFenced() {
    long known = host.view().backupWriters().knownRestorePoint();
    boolean isRenewed = current.filter(BackupLease::isFenced).isPresent() && !isDue();
    try {
      if (holder().isPresent() && !isRenewed && known > 0 && archive.newestNumber() >= known) {
        replace(known, true, validityMs);
      }
    } catch (IOException e) {
      LOG.debug("failed to renew the lease: cluster={}", archive.name(), e);
    }
  }

  /** Deletes the leases from the time before a take-over, when this cluster was fenced. */
  void onTakeOver() throws IOException {
    for (BackupLease lease : listOwn(true)) {
      archive.delete(lease.key());
    }
  }

  /** Lets the lease expire at once, because the cluster is stopping. */
  void release() throws IOException {
    if (current.isPresent() && archive.newestNumber() > 0) {
      replace(current.get().generation(), current.get().isFenced(), 0);
    }
  }

  private void replace(long generation, boolean isFenced, long durationMs) throws IOException {
    List<BackupLease> previous = listOwn(isFenced);
    long lowest = previous.isEmpty() && !isFenced ? archive.highestGeneration() : 0;
    var next =
        new BackupLease(
            host.holderId(),
            previous.stream()
                .mapToLong(BackupLease::generation)
                .reduce(Math.max(generation, lowest), Math::max),
            host.clock().wallMs() + durationMs,
            isFenced);
    archive.renew(next.key(), previous.stream().map(BackupLease::key).toList());
    current = Optional.of(next);
    dueAtMs = host.clock().millis() + RestorePointWriter.HEARTBEAT_INTERVAL.toMillis();
  }

  private List<BackupLease> listOwn(boolean isFenced) throws IOException {
    return BackupLease.list(archive).stream()
        .filter(lease -> lease.holder().equals(host.holderId()) && lease.isFenced() == isFenced)
        .toList();
  }

  private Map<Integer, UUID> findLocations() {
    Map<Integer, UUID> locations = new HashMap<>();
    host.peers()
        .queryAll(new QueryLocations(host.identity().clusterId()))
        .values()
        .forEach(response -> locations.putAll(response.byBroker()));
    locations.putAll(host.brokerLocations());
    return locations;
  }

  /** The command replaces the writers too, so the view must be current before and after it. */
  private void commit(LeaseHolder next) throws BackupException {
    if (!holder().equals(Optional.of(next))
        && !(host.awaitCurrentView()
            && host.setWriters(term, host.view().backupWriters().with(next))
            && host.awaitCurrentView())) {
      throw BackupException.noLeader(METADATA_GROUP);
    }
  }
}
