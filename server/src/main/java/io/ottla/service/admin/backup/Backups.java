package io.ottla.service.admin.backup;

import io.ottla.cluster.backup.BackupStatus;
import io.ottla.cluster.backup.ClusterArchiver;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.storage.bucket.Bucket;
import io.ottla.storage.bucket.BucketSettings;
import io.ottla.storage.bucket.BucketUrl;
import io.ottla.storage.bucket.BucketVolume;
import io.ottla.storage.bucket.ObjectStore;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Initializes the bucket, and describes its backups and the requests that change them. Runs on the
 * controller, except for the metrics. Thread-safe.
 */
public final class Backups {
  private static final Logger LOG = LoggerFactory.getLogger(Backups.class);

  /** Below the timeouts of clients, so that they get the status even if the bucket hangs. */
  private static final Duration LIST_TIMEOUT = Duration.ofSeconds(25);

  private static final int MAX_EXTERNAL_LISTINGS = 2;

  /**
   * The age at which {@link #overdueErasures} is refreshed, unless collections are more frequent.
   */
  private static final Duration MAX_REFRESH_INTERVAL = Duration.ofMinutes(10);

  /** Separate from the bucket's permits, which a location that hangs must not use up. */
  private final Semaphore externalListings = new Semaphore(MAX_EXTERNAL_LISTINGS, true);

  private final Deployment deployment;
  private final Queue<RunningRequest> running = new ConcurrentLinkedQueue<>();
  private final AtomicLong refreshAtNanos = new AtomicLong(System.nanoTime());
  private volatile Map<String, Boolean> overdueErasures = Map.of();

  private record RunningRequest(String name, Supplier<BackupProgress> progress) {}

  interface Registration extends AutoCloseable {
    @Override
    void close();
  }

  public Backups(Deployment deployment) {
    this.deployment = deployment;
  }

  /** Returns the configured bucket, if any. */
  public Optional<Bucket> bucket() {
    return deployment.settings().bucket().map(BucketSettings::bucket);
  }

  /** Returns the archiver of each online cluster by the cluster's name. */
  public Map<String, ClusterArchiver> archivers() {
    Map<String, ClusterArchiver> archivers = new TreeMap<>();
    deployment.onlineClusters().forEach(cluster -> archivers.put(cluster.name(), cluster.backup()));
    return archivers;
  }

  /** Returns empty if the cluster is not backed up. Does not block. */
  public Optional<BackupDurability> durabilityOf(String name) {
    return deployment.onlineClusters().stream()
        .filter(cluster -> cluster.name().equals(name))
        .findAny()
        .map(cluster ->
            new BackupDurability(
                cluster.backup().status(), cluster.backup().damage(), cluster.clock().wallMs()))
        .filter(backup -> backup.status().state() != BackupStatus.State.DISABLED);
  }

  /**
   * Lists the backups at a location, by default in the configured bucket. An outage is reported in
   * the listing.
   */
  public BackupListing list(Optional<BucketUrl> from) {
    if (from.isEmpty()) {
      return list(requireBucket());
    }
    var audit = AuditedOperation.begin(OperationType.BACKUP_LIST, "").with("from", from);
    try (ObjectStore store = from.get().open()) {
      return audit.call(() -> BackupListing.read(store, externalListings, List.of(), LIST_TIMEOUT));
    }
  }

  private BackupListing list(Bucket bucket) {
    BackupListing listing =
        BackupListing.read(bucket, bucket.listings(), deployment.onlineClusters(), LIST_TIMEOUT);
    // An incomplete listing does not show that a backup has been cleaned up.
    Map<String, Boolean> overdue =
        new TreeMap<>(listing.error().isPresent() ? overdueErasures : Map.of());
    for (BackupListing.Entry backup : listing.clusters()) {
      overdue.merge(backup.name(), erasureWarning(backup).isPresent(), Boolean::logicalOr);
    }
    overdueErasures = Collections.unmodifiableMap(overdue);
    return listing;
  }

  /**
   * Returns why a backup in the configured bucket keeps deleted events beyond their deadline, if it
   * does.
   */
  public Optional<String> erasureWarning(BackupListing.Entry backup) {
    return deployment
        .settings()
        .bucket()
        .map(settings -> new BucketErasure(settings.erasureDelay(), deployment.clock().instant()))
        .flatMap(erasure -> erasure.findWarning(backup));
  }

  /**
   * Returns, by cluster name, whether a backup had an {@link #erasureWarning} in the latest listing
   * on this node. Empty before the first one. Does not block, but starts a listing in the
   * background if one is due.
   */
  public Map<String, Boolean> overdueErasures() {
    BucketSettings settings = deployment.settings().bucket().orElse(null);
    long dueNanos = refreshAtNanos.get();
    long nowNanos = System.nanoTime();
    if (settings != null && nowNanos - dueNanos >= 0) {
      Duration interval =
          Collections.min(List.of(MAX_REFRESH_INTERVAL, settings.collectionPeriod()));
      if (refreshAtNanos.compareAndSet(dueNanos, nowNanos + interval.toNanos())) {
        Thread.startVirtualThread(() -> list(settings.bucket()));
      }
    }
    return overdueErasures;
  }

  /**
   * Makes the configured location a bucket, and checks that the server can use it. Idempotent.
   *
   * @param isForced whether to proceed even though the volume of a directory seems to be missing
   * @return a warning, if the directory may still be the wrong place
   */
  public Optional<String> initialize(boolean isForced) {
    var audit =
        AuditedOperation.begin(OperationType.BACKUP_INIT, "")
            .with("force", Optional.of(true).filter(_ -> isForced));
    return audit.call(() -> initialize(requireBucket(), isForced));
  }

  private Optional<String> initialize(Bucket bucket, boolean isForced) {
    BucketVolume volume = bucket.volume().orElse(null);
    try {
      Optional<String> objection =
          volume == null || isForced
              ? Optional.empty()
              : volume.findObjection(writtenBackups(bucket));
      if (objection.isPresent()) {
        throw new ServiceException(
            ErrorCode.BUCKET_UNAVAILABLE,
            ("directory %s seems to lack its volume, because %s. Mount the volume. To begin a new"
                    + " backup in this directory instead, use force")
                .formatted(bucket.location(), objection.get()));
      }
      bucket.initialize();
      Optional<String> warning =
          volume == null ? Optional.empty() : volume.findWarning(deployment.dataDirectories());
      warning.ifPresent(text -> LOG.warn("{}", text));
      return warning;
    } catch (IOException e) {
      throw unavailable(e);
    }
  }

  /** Returns the directories in which this deployment's clusters have had restore points. */
  private List<String> writtenBackups(Bucket bucket) {
    return deployment.onlineClusters().stream()
        .filter(cluster -> cluster.view().backupWriters().knownRestorePoint() > 0)
        .map(cluster -> ClusterArchive.of(bucket, cluster.identity()).directory())
        .toList();
  }

  /** Returns the deleted topics that the backups in a listing should still have. Does not block. */
  public List<RestorableTopic> restorableTopics(BackupListing listing) {
    return RestorableTopic.list(listing, deployment.onlineClusters());
  }

  /**
   * Returns the progress of the oldest running request that writes or deletes a backup.
   *
   * @param name the name that was given in that request
   */
  public BackupProgress progress(String name) {
    for (RunningRequest request : running) {
      if (request.name().equals(name)) {
        return request.progress().get();
      }
    }
    throw new ServiceException(
        ErrorCode.BACKUP_NOT_FOUND,
        "no request is writing or deleting a backup named " + ServiceError.abbreviate(name));
  }

  /** Makes a request's progress available until the result is closed. */
  Registration track(String name, Supplier<BackupProgress> progress) {
    var request = new RunningRequest(name, progress);
    running.add(request);
    return () -> running.remove(request);
  }

  Bucket requireBucket() {
    return bucket()
        .orElseThrow(() ->
            new ServiceException(
                ErrorCode.NO_BUCKET,
                "the server has no bucket; configure one for continuous backup"));
  }

  static ServiceException unavailable(IOException e) {
    return new ServiceException(ErrorCode.BUCKET_UNAVAILABLE, String.valueOf(e.getMessage()));
  }
}
