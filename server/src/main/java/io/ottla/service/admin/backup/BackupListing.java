package io.ottla.service.admin.backup;

import com.google.common.util.concurrent.Uninterruptibles;
import io.ottla.cluster.backup.BackupStatus;
import io.ottla.cluster.backup.archive.BackupLease;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.DamagedArchiveException;
import io.ottla.cluster.backup.archive.EventRange;
import io.ottla.cluster.backup.archive.ObjectKeys;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.cluster.backup.archive.UnsupportedArchiveException;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.concurrent.ParallelIo;
import io.ottla.state.metadata.BackupDamage;
import io.ottla.storage.bucket.ObjectStore;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * The backups in a bucket, and those that this deployment has yet to write. Immutable.
 *
 * @param error why the bucket could not be read, in which case the list is incomplete
 */
public record BackupListing(String bucket, List<Entry> clusters, Optional<String> error) {
  /** The state of a backup. The first six apply to the clusters of this deployment. */
  public enum State {
    /** The cluster is connecting to the bucket, or uploading its first restore point. */
    STARTING,
    /** Restore points are being written as needed. */
    ACTIVE,
    /** The last attempt failed, and is being retried. */
    FAILING,
    /** The bucket does not match the cluster's history, so nothing is written. */
    FENCED,
    /** This node has not heard from the one that writes the backup. */
    UNKNOWN,
    /** The cluster was restored as a drill, and never writes. */
    DRILL,
    /** The cluster is not in this deployment. It may be running elsewhere, or have been lost. */
    DETACHED,
    /** The cluster was deleted. */
    DELETED,
    /** A one-off backup or a copy. */
    STANDALONE,
    /** There are objects, but no restore point. */
    INCOMPLETE,
    /** Objects that the newest restore point needs are missing or corrupt. */
    DAMAGED,
    /** An older or newer build wrote it, in a format that this one does not read. */
    UNSUPPORTED
  }

  /**
   * The backup of one cluster.
   *
   * @param lagMs the age of the oldest change that no restore point has; empty unless this
   *     deployment writes the backup
   * @param damage the known damage; empty unless this deployment writes, and so checks, the backup
   * @param checkedAt when that deployment last completed a scrub
   * @param otherLeases the leases, except that of a cluster of this deployment that writes the
   *     backup
   */
  public record Entry(
      String name,
      UUID id,
      State state,
      Optional<Instant> oldestRestorePoint,
      Optional<Instant> newestRestorePoint,
      OptionalLong lagMs,
      Optional<String> error,
      Optional<List<Damage>> damage,
      Optional<Instant> checkedAt,
      List<BackupLease> otherLeases) {}

  /**
   * A damaged object.
   *
   * @param unavailable the events of which it is the only copy
   */
  public record Damage(String key, BackupDamage.Reason reason, Optional<EventRange> unavailable) {}

  /**
   * Reads a store for at most the given time, and adds the status of the clusters that use it.
   *
   * @param permits limits concurrent reads, including those that continue after their timeout
   */
  static BackupListing read(
      ObjectStore store, Semaphore permits, List<Cluster> clusters, Duration timeout) {
    // Read first, so that the listing must find these restore points.
    Map<Cluster, BackupStatus> statuses =
        clusters.stream()
            .collect(Collectors.toMap(cluster -> cluster, cluster -> cluster.backup().status()));
    Map<String, Entry> stored = new ConcurrentHashMap<>();
    String timeoutError =
        "bucket %s could not be listed within %s s"
            .formatted(store.location(), timeout.toSeconds());
    var outcome =
        new CompletableFuture<Optional<String>>()
            .completeOnTimeout(
                Optional.of(timeoutError), timeout.toMillis(), TimeUnit.MILLISECONDS);
    if (Uninterruptibles.tryAcquireUninterruptibly(permits, timeout)) {
      Thread.startVirtualThread(() -> {
        try {
          outcome.complete(readEntries(store, stored, outcome::isDone));
        } catch (RuntimeException e) {
          outcome.completeExceptionally(e);
        } finally {
          permits.release();
        }
      });
    }
    Optional<String> error = outcome.join();
    Map<String, Entry> entries = new TreeMap<>(stored);
    statuses.forEach((cluster, status) -> {
      String directory = ClusterArchive.of(store, cluster.identity()).directory();
      Optional<Entry> entry = Optional.ofNullable(entries.get(directory));

      entries.put(directory, localEntry(cluster, entry, error.isEmpty() && isGone(status, entry)));
    });
    return new BackupListing(store.location(), List.copyOf(entries.values()), error);
  }

  /**
   * Adds each backup by its directory, and returns the first error. One does not hide the others.
   */
  private static Optional<String> readEntries(
      ObjectStore store, Map<String, Entry> entries, BooleanSupplier isAbandoned) {
    var firstFailure = new AtomicReference<IOException>();
    try {
      ParallelIo.forEach(
          ClusterArchive.list(store),
          ClusterArchive.PARALLEL_REQUESTS,
          archive -> {
            try {
              if (!isAbandoned.getAsBoolean()) {
                entries.put(archive.directory(), readEntry(archive));
              }
            } catch (IOException e) {
              firstFailure.compareAndSet(null, e);
            }
          });
    } catch (IOException e) {
      firstFailure.compareAndSet(null, e);
    }
    return Optional.ofNullable(firstFailure.get())
        .map(failure -> String.valueOf(failure.getMessage()));
  }

  private static Entry readEntry(ClusterArchive archive) throws IOException {
    try {
      Optional<RestorePoint> newest = archive.newest().map(RestorePoint::withoutWal);
      if (newest.isEmpty()) {
        return unusableEntry(archive, State.INCOMPLETE, Optional.empty());
      }
      State state =
          switch (newest.get().kind()) {
            case CONTINUOUS, TAKE_OVER -> State.DETACHED;
            case STANDALONE -> State.STANDALONE;
            case DELETED -> State.DELETED;
          };
      return new Entry(
          archive.name(),
          archive.id(),
          state,
          Optional.of(archive.oldest(newest.get()).time()),
          newest.map(RestorePoint::time),
          OptionalLong.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          BackupLease.list(archive));
    } catch (DamagedArchiveException e) {
      return unusableEntry(archive, State.DAMAGED, Optional.ofNullable(e.getMessage()));
    } catch (UnsupportedArchiveException e) {
      return unusableEntry(archive, State.UNSUPPORTED, Optional.ofNullable(e.getMessage()));
    }
  }

  private static Entry unusableEntry(ClusterArchive archive, State state, Optional<String> error) {
    return new Entry(
        archive.name(),
        archive.id(),
        state,
        Optional.empty(),
        Optional.empty(),
        OptionalLong.empty(),
        error,
        Optional.empty(),
        Optional.empty(),
        List.of());
  }

  /** Returns whether the bucket lacks a restore point, although the cluster has written one. */
  private static boolean isGone(BackupStatus status, Optional<Entry> stored) {
    return status.restorePoint() > 0 && stored.flatMap(Entry::newestRestorePoint).isEmpty();
  }

  private static Entry localEntry(Cluster cluster, Optional<Entry> stored, boolean isGone) {
    BackupStatus status = cluster.backup().status();
    // A drill has inherited the findings of its original, and never updates them.
    boolean isChecked = status.state() != BackupStatus.State.DISABLED;
    BackupDamage damage = isChecked ? cluster.backup().damage() : BackupDamage.NONE;
    if (isGone) {
      cluster.backup().reportDamage(ObjectKeys.restorePoint(status.restorePoint()));
    }
    State state =
        switch (status.state()) {
          case DISABLED -> State.DRILL;
          case STARTING -> State.STARTING;
          case ACTIVE -> isGone || !damage.isRestorable() ? State.DAMAGED : State.ACTIVE;
          case FAILING -> State.FAILING;
          case FENCED -> State.FENCED;
          case UNKNOWN -> State.UNKNOWN;
        };
    Optional<String> error =
        status
            .error()
            .or(damage::describe)
            .or(() -> stored.flatMap(Entry::error))
            .or(() ->
                Optional.of("the bucket no longer has its restore points").filter(_ -> isGone));
    return new Entry(
        cluster.name(),
        cluster.identity().backupId(),
        state,
        stored.flatMap(Entry::oldestRestorePoint),
        stored
            .flatMap(Entry::newestRestorePoint)
            .or(() -> status.restorePointTime().filter(_ -> !isGone)),
        state == State.DRILL ? OptionalLong.empty() : OptionalLong.of(status.lagMs()),
        error,
        isChecked ? Optional.of(listDamage(damage, cluster)) : Optional.empty(),
        damage.checkedAt(),
        stored.map(Entry::otherLeases).orElse(List.of()).stream()
            .filter(lease -> !lease.isOfWriter(cluster.backup().holderId()))
            .toList());
  }

  private static List<Damage> listDamage(BackupDamage damage, Cluster cluster) {
    return damage.objects().stream()
        .map(object ->
            new Damage(
                object.key(),
                object.reason(),
                object.unavailable().map(range -> EventRange.of(range, cluster.view()))))
        .toList();
  }
}
