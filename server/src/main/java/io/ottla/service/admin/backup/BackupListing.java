package io.ottla.service.admin.backup;

import com.google.common.util.concurrent.Uninterruptibles;
import io.ottla.cluster.archive.BackupManifest;
import io.ottla.cluster.archive.ClusterArchive;
import io.ottla.cluster.archive.DamagedArchiveException;
import io.ottla.cluster.backup.BackupStatus;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.platform.concurrent.ParallelIo;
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

/**
 * The backups in a bucket, and those that this deployment has yet to write. Immutable.
 *
 * @param error why the bucket could not be read, in which case the list is incomplete
 */
public record BackupListing(String bucket, List<Entry> clusters, Optional<String> error) {
  /** The state of a backup. The first five apply to the clusters of this deployment. */
  public enum State {
    /** The cluster is connecting to the bucket, or uploading its first restore point. */
    STARTING,
    /** Restore points are being written as needed. */
    ACTIVE,
    /** The last attempt failed, and is being retried. */
    FAILING,
    /** The bucket does not match the cluster's history, so nothing is written. */
    FENCED,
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
    /** The newest manifest cannot be read. */
    DAMAGED
  }

  /**
   * The backup of one cluster.
   *
   * @param lagMs the age of the oldest change that no restore point has; empty unless this
   *     deployment writes the backup
   */
  public record Entry(
      String name,
      UUID id,
      State state,
      Optional<Instant> oldestRestorePoint,
      Optional<Instant> newestRestorePoint,
      OptionalLong lagMs,
      Optional<String> error) {}

  /**
   * Reads a store for at most the given time, and adds the status of the clusters that use it.
   *
   * @param permits limits concurrent reads, including those that continue after their timeout
   */
  static BackupListing read(
      ObjectStore store, Semaphore permits, List<Cluster> clusters, Duration timeout) {
    Map<String, Entry> stored = new ConcurrentHashMap<>();
    String timeoutError =
        "bucket %s could not be listed within %s s"
            .formatted(store.location(), timeout.toSeconds());
    var outcome =
        new CompletableFuture<Optional<String>>()
            .completeOnTimeout(
                Optional.of(timeoutError), timeout.toMillis(), TimeUnit.MILLISECONDS);
    if (Uninterruptibles.tryAcquireUninterruptibly(permits, timeout)) {
      Thread.startVirtualThread(
          () -> {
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
    for (Cluster cluster : clusters) {
      String directory = ClusterArchive.of(store, cluster.identity()).directory();
      entries.put(directory, localEntry(cluster, Optional.ofNullable(entries.get(directory))));
    }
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
      Optional<BackupManifest> newest = archive.newest().map(BackupManifest::withoutWal);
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
          timeOf(archive.oldest(newest.get())),
          timeOf(newest.get()),
          OptionalLong.empty(),
          Optional.empty());
    } catch (DamagedArchiveException e) {
      return unusableEntry(archive, State.DAMAGED, Optional.ofNullable(e.getMessage()));
    }
  }

  private static Optional<Instant> timeOf(BackupManifest manifest) {
    return Optional.of(Instant.ofEpochMilli(manifest.timeMs()));
  }

  private static Entry unusableEntry(ClusterArchive archive, State state, Optional<String> error) {
    return new Entry(
        archive.name(),
        archive.id(),
        state,
        Optional.empty(),
        Optional.empty(),
        OptionalLong.empty(),
        error);
  }

  private static Entry localEntry(Cluster cluster, Optional<Entry> stored) {
    BackupStatus status = cluster.backup().status();
    State state =
        switch (status.state()) {
          case DISABLED -> State.DRILL;
          case STARTING -> State.STARTING;
          case ACTIVE -> State.ACTIVE;
          case FAILING -> State.FAILING;
          case FENCED -> State.FENCED;
        };
    Optional<String> damage =
        status.damagedObjects() == 0
            ? stored.flatMap(Entry::error)
            : Optional.of(
                status.damagedObjects() + " objects are missing or corrupt; the log names them");
    return new Entry(
        cluster.name(),
        cluster.identity().backupId(),
        state,
        stored.flatMap(Entry::oldestRestorePoint),
        stored.flatMap(Entry::newestRestorePoint).or(status::restorePointTime),
        state == State.DRILL ? OptionalLong.empty() : OptionalLong.of(status.lagMs()),
        status.error().or(() -> damage));
  }
}
