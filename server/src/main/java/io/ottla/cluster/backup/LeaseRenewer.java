package io.ottla.cluster.backup;

import io.ottla.cluster.archive.BackupLease;
import io.ottla.cluster.archive.BackupLeases;
import io.ottla.cluster.archive.ClusterArchive;
import io.ottla.storage.bucket.BucketSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews a cluster's {@link BackupLease}. A renewal takes three requests: it checks that the newest
 * restore point is still the writer's, creates the next lease, and deletes the previous one.
 * Confined to the coordinator's thread.
 *
 * <p>Invariants: a writer has a lease with its id from before its first restore point on, and the
 * lease covers the generations of a snapshot before a restore point references it.
 */
final class LeaseRenewer {
  private static final Logger LOG = LoggerFactory.getLogger(LeaseRenewer.class);
  private static final Duration RENEWAL_INTERVAL = Duration.ofMinutes(1);
  private static final int RENEWALS_PER_LEASE = 3;

  private final BackupHost host;
  private final HolderIdentity identity;
  private final BackupLeases leases;
  private final long durationMs;

  private Optional<BackupLease> current = Optional.empty();

  /** Whether {@link #current} is known to be the only lease that the next renewal must delete. */
  private boolean isOnlyLease;

  private long renewedAtMs;

  LeaseRenewer(BackupHost host, BucketSettings settings, long term) {
    this.host = host;
    this.identity = new HolderIdentity(host, term);
    this.leases = new BackupLeases(ClusterArchive.of(settings.bucket(), host.identity()));
    // A renewal is part of a round, so rounds that are further apart need a longer lease.
    this.durationMs =
        RENEWALS_PER_LEASE
            * Math.max(RENEWAL_INTERVAL.toMillis(), settings.backupInterval().toMillis());
  }

  private boolean isDue(Optional<UUID> writer) {
    return current.filter(lease -> lease.writer().equals(writer)).isEmpty()
        || host.clock().millis() - renewedAtMs >= RENEWAL_INTERVAL.toMillis();
  }

  /**
   * Renews the lease and the brokers' locations if that is due. Ends the writer instead if the
   * backup is no longer its own.
   */
  void renewIfDue(RestorePointWriter writer) throws IOException {
    boolean isDue = isDue(Optional.of(writer.id()));
    if (isDue || identity.lacksLocations()) {
      identity.refresh();
    }
    if (isDue) {
      writer.requireNoOtherWriter();
      replace(writer.newestNumber(), Optional.of(writer.id()), durationMs);
    }
  }

  /** Extends the lease to all objects that the writer's next restore point can reference. */
  void coverUploads(RestorePointWriter writer) throws IOException {
    if (current.filter(lease -> lease.generation() >= writer.newestNumber()).isEmpty()) {
      writer.requireNoOtherWriter();
      replace(writer.newestNumber(), Optional.of(writer.id()), durationMs);
    }
  }

  /**
   * Shows that a fenced cluster still runs, unless the bucket is not the one with its backup. That
   * is its only protection from a clone with the same holder id. Never fails.
   */
  void renewWhileFenced() {
    long knownRestorePoint = host.view().backupWriters().knownRestorePoint();
    try {
      if (isDue(Optional.empty())
          && knownRestorePoint > 0
          && leases.archive().newestNumber() >= knownRestorePoint) {
        replace(knownRestorePoint, Optional.empty(), durationMs);
      }
    } catch (IOException e) {
      LOG.debug("failed to renew the lease: cluster={}", host.identity().name(), e);
    }
  }

  /**
   * Deletes the leases from the time before a take-over, when this cluster was fenced. Makes a
   * renewal due, because the bucket may have lost the current lease.
   */
  void onTakeOver() throws IOException {
    renewedAtMs = host.clock().millis() - RENEWAL_INTERVAL.toMillis();
    leases.delete(listOwn(true));
  }

  /** Lets the lease expire at once, because the cluster is stopping. Never fails. */
  void release() {
    BackupLease lease = current.orElse(null);
    try {
      if (lease != null && leases.archive().newestNumber() > 0) {
        replace(lease.generation(), lease.writer(), 0);
      }
    } catch (IOException e) {
      LOG.debug("failed to release the lease: cluster={}", host.identity().name(), e);
    }
  }

  private void replace(long generation, Optional<UUID> writer, long validityMs) throws IOException {
    boolean isFenced = writer.isEmpty();
    Optional<BackupLease> known =
        current.filter(lease -> isOnlyLease && lease.isFenced() == isFenced);
    List<BackupLease> previous = known.isPresent() ? List.of(known.get()) : listOwn(isFenced);
    var next =
        new BackupLease(
            host.holderId(),
            previous.stream().mapToLong(BackupLease::generation).reduce(generation, Math::max),
            host.clock().wallMs() + validityMs,
            writer);
    isOnlyLease = false;
    leases.create(next);
    current = Optional.of(next);
    renewedAtMs = host.clock().millis();
    try {
      leases.delete(previous.stream().filter(lease -> !lease.equals(next)).toList());
      isOnlyLease = true;
    } catch (IOException e) {
      // A store that refuses deletions still gets restore points. The collection reports it.
      LOG.debug("failed to delete a replaced lease: cluster={}", host.identity().name(), e);
    }
  }

  private List<BackupLease> listOwn(boolean isFenced) throws IOException {
    return leases.list().stream()
        .filter(lease -> lease.holder().equals(host.holderId()) && lease.isFenced() == isFenced)
        .toList();
  }
}
