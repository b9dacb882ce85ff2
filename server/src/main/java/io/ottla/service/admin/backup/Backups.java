package io.ottla.service.admin.backup;

import io.ottla.cluster.archive.BackupLease;
import io.ottla.cluster.archive.BackupLeases;
import io.ottla.cluster.archive.ClusterArchive;
import io.ottla.cluster.archive.EventRange;
import io.ottla.cluster.archive.RestorePoint;
import io.ottla.cluster.archive.UnsupportedArchiveException;
import io.ottla.cluster.backup.BackupStatus;
import io.ottla.cluster.backup.ClusterArchiver;
import io.ottla.cluster.restore.BackupCopier;
import io.ottla.cluster.restore.OnlyCopies;
import io.ottla.cluster.restore.RestoreProgress;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.platform.concurrent.ParallelIo;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.storage.bucket.Bucket;
import io.ottla.storage.bucket.BucketSettings;
import io.ottla.storage.bucket.BucketUrl;
import io.ottla.storage.bucket.BucketVolume;
import io.ottla.storage.bucket.ObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists, creates and deletes backups, and tracks the progress of these requests and of restores.
 * Runs on the controller. Thread-safe.
 *
 * <p>At most one restore or deletion runs at a time, so that a backup is not deleted while this
 * deployment restores it.
 */
public final class Backups {
  private static final Logger LOG = LoggerFactory.getLogger(Backups.class);

  /** Below the timeouts of clients, so that they get the status even if the bucket hangs. */
  private static final Duration LIST_TIMEOUT = Duration.ofSeconds(25);

  private static final int MAX_EXTERNAL_LISTINGS = 2;

  /** Separate from the bucket's permits, which a location that hangs must not use up. */
  private final Semaphore externalListings = new Semaphore(MAX_EXTERNAL_LISTINGS, true);

  private final Deployment deployment;
  private final InstantSource clock;
  private final Queue<RunningRequest> running = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean isBusy = new AtomicBoolean();
  private final AtomicReference<RestoreStatus> restoreStatus =
      new AtomicReference<>(RestoreStatus.NONE);

  /** The {@link #controllerTerm} in which the latest restore ended. Written before its outcome. */
  private volatile long restoreEndTerm;

  public Backups(Deployment deployment, InstantSource clock) {
    this.clock = clock;
    this.deployment = deployment;
  }

  /**
   * A restore point that contains everything acknowledged before it was requested.
   *
   * @param lost the events that the request has given up
   */
  public record CompletedBackup(
      String cluster, long restorePoint, Instant time, List<EventRange> lost) {
    CompletedBackup withLost(List<EventRange> ranges) {
      return new CompletedBackup(cluster, restorePoint, time, ranges);
    }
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
        .map(
            cluster ->
                new BackupDurability(
                    cluster.backup().status(), cluster.backup().damage(), cluster.clock().wallMs()))
        .filter(backup -> backup.status().state() != BackupStatus.State.DISABLED);
  }

  /**
   * Lists the backups at a location, by default in the configured bucket. An outage is reported in
   * the listing.
   */
  public ServiceResult<BackupListing> list(Optional<BucketUrl> from) {
    if (from.isEmpty()) {
      return requireBucket()
          .map(
              bucket ->
                  BackupListing.read(
                      bucket, bucket.listings(), deployment.onlineClusters(), LIST_TIMEOUT));
    }
    var audit = AuditedOperation.begin(OperationType.BACKUP_LIST, "").with("from", from);
    try (ObjectStore store = from.get().open()) {
      return audit.end(
          ServiceResult.ok(BackupListing.read(store, externalListings, List.of(), LIST_TIMEOUT)));
    }
  }

  /**
   * Makes the configured location a bucket, and checks that the server can use it. Idempotent.
   *
   * @param isForced whether to proceed even though the volume of a directory seems to be missing
   * @return a warning, if the directory may still be the wrong place
   */
  public ServiceResult<Optional<String>> initialize(boolean isForced) {
    var audit =
        AuditedOperation.begin(OperationType.BACKUP_INIT, "")
            .with("force", Optional.of(true).filter(_ -> isForced));
    return audit.end(requireBucket().then(bucket -> initialize(bucket, isForced)));
  }

  private ServiceResult<Optional<String>> initialize(Bucket bucket, boolean isForced) {
    BucketVolume volume = bucket.volume().orElse(null);
    try {
      Optional<String> objection =
          volume == null || isForced
              ? Optional.empty()
              : volume.findObjection(writtenBackups(bucket));
      if (objection.isPresent()) {
        return ServiceResult.rejected(
            ErrorCode.BUCKET_UNAVAILABLE,
            ("directory %s seems to lack its volume, because %s. Mount the volume. To begin a new"
                    + " backup in this directory instead, add --force")
                .formatted(bucket.location(), objection.get()));
      }
      bucket.initialize();
      Optional<String> warning =
          volume == null ? Optional.empty() : volume.findWarning(deployment.dataDirectories());
      warning.ifPresent(text -> LOG.warn("{}", text));
      return ServiceResult.ok(warning);
    } catch (IOException e) {
      return unavailable(e);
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
   * Blocks until the configured bucket has everything that the cluster has acknowledged.
   *
   * @param takesOver whether a fenced cluster replaces the backup's current writer
   */
  public ServiceResult<CompletedBackup> backUp(String name, boolean takesOver) {
    var audit =
        AuditedOperation.begin(OperationType.BACKUP_CREATE, name)
            .in(name)
            .with("take_over", takesOver);
    return audit.end(
        deployment
            .resolveCluster(Optional.of(name))
            .then(cluster -> upload(cluster, archiver -> archiver.backUpNow(takesOver))));
  }

  /** Like {@link #backUp}, but gives up the offloaded events whose only copy is damaged. */
  public ServiceResult<CompletedBackup> backUpAcceptingLoss(String name, boolean takesOver) {
    var audit =
        AuditedOperation.begin(OperationType.BACKUP_CREATE, name)
            .in(name)
            .with("take_over", takesOver)
            .with("accept_loss", true);
    return audit.end(
        deployment
            .resolveCluster(Optional.of(name))
            .then(cluster -> acceptLoss(cluster, takesOver)));
  }

  /** Only a restore point or a take-over shows that an object is not merely in another bucket. */
  private ServiceResult<CompletedBackup> acceptLoss(Cluster cluster, boolean takesOver) {
    Function<ClusterArchiver, ServiceResult<RestorePoint>> backUp =
        archiver -> archiver.backUpNow(takesOver);
    ServiceResult<CompletedBackup> first = upload(cluster, backUp);
    if (!(first instanceof ServiceResult.Rejected<CompletedBackup>(ServiceError error))
        || !(error.code() == ErrorCode.DAMAGED_BACKUP
            || (takesOver && error.code() == ErrorCode.BUCKET_UNAVAILABLE))) {
      return first;
    }
    return cluster
        .backup()
        .giveUpUnavailable()
        .then(lost -> withLost(upload(cluster, backUp), lost));
  }

  /** A repeated request would not list the events again, so an error lists them too. */
  private static ServiceResult<CompletedBackup> withLost(
      ServiceResult<CompletedBackup> result, List<EventRange> lost) {
    return result instanceof ServiceResult.Rejected<CompletedBackup>(ServiceError error)
            && !lost.isEmpty()
        ? ServiceResult.rejected(
            error.withContext(
                "gave up " + EventRange.describe(lost) + ", but the backup then failed"))
        : result.map(backup -> backup.withLost(lost));
  }

  /** Blocks until a self-contained backup of the cluster is at the given location. */
  public ServiceResult<CompletedBackup> backUpTo(String name, BucketUrl to) {
    var audit = AuditedOperation.begin(OperationType.BACKUP_CREATE, name).in(name).with("to", to);
    return audit.end(writeTo(name, to));
  }

  private ServiceResult<CompletedBackup> writeTo(String name, BucketUrl to) {
    if (to instanceof BucketUrl.Directory(Path path)
        && deployment.restorer().isDeletedBeforeRestore(path)) {
      return ServiceResult.rejected(
          ServiceError.invalid(
              "to",
              "the server may delete the files in " + path + "; use a directory on another disk"));
    }
    return deployment
        .resolveCluster(Optional.of(name))
        .then(
            cluster -> {
              Optional<Bucket> bucket = bucket();
              if (bucket.isEmpty()) {
                return upload(cluster, archiver -> archiver.backUpTo(to.toString()));
              }
              // Offloaded segments exist only in the bucket, so the backup is copied from there.
              ServiceResult<CompletedBackup> uploaded =
                  upload(cluster, archiver -> archiver.backUpNow(false));
              // Damage does not prevent the restore point, and the copy reports it too.
              return uploaded instanceof ServiceResult.Rejected<?>(ServiceError error)
                      && error.code() != ErrorCode.DAMAGED_BACKUP
                  ? uploaded
                  : copy(cluster, bucket.get(), to);
            });
  }

  private ServiceResult<CompletedBackup> upload(
      Cluster cluster, Function<ClusterArchiver, ServiceResult<RestorePoint>> backUp) {
    ClusterArchiver archiver = cluster.backup();
    try (var _ = track(cluster.name(), () -> BackupProgress.of(archiver.snapshotProgress()))) {
      return backUp.apply(archiver).map(restorePoint -> completed(cluster.name(), restorePoint));
    }
  }

  private ServiceResult<CompletedBackup> copy(Cluster cluster, Bucket bucket, BucketUrl to) {
    ClusterArchive source = ClusterArchive.of(bucket, cluster.identity());
    var step = new AtomicReference<>(new BackupProgress("reading the backup"));
    try (ObjectStore target = to.open();
        var _ = track(source.name(), step::get)) {
      return BackupCopier.copy(
              source.store(),
              target,
              Optional.of(source.directory()),
              Optional.empty(),
              (phase, done, total) -> step.set(new BackupProgress(phase, done, total)),
              cluster.backup()::reportDamage)
          .map(
              copied ->
                  new CompletedBackup(
                      copied.cluster(), copied.restorePoint(), copied.time(), List.of()));
    }
  }

  private static CompletedBackup completed(String cluster, RestorePoint restorePoint) {
    return new CompletedBackup(
        cluster, restorePoint.number(), Instant.ofEpochMilli(restorePoint.timeMs()), List.of());
  }

  /**
   * Returns the progress of the oldest running request that writes or deletes a backup.
   *
   * @param name the name that was given in that request
   */
  public ServiceResult<BackupProgress> progress(String name) {
    for (RunningRequest request : running) {
      if (request.name.equals(name)) {
        return ServiceResult.ok(request.progress.get());
      }
    }
    return ServiceResult.rejected(
        ErrorCode.BACKUP_NOT_FOUND,
        "no request is writing or deleting a backup named " + ServiceError.abbreviate(name));
  }

  private RunningRequest track(String name, Supplier<BackupProgress> progress) {
    var request = new RunningRequest(name, progress);
    running.add(request);
    return request;
  }

  /**
   * Runs an operation of {@link RestoreBackup}, and records its progress and outcome for {@link
   * #restoreStatus}.
   */
  public <T> ServiceResult<T> runRestore(Function<RestoreProgress, ServiceResult<T>> restore) {
    return runExclusively(
        () -> {
          restoreStatus.set(RestoreStatus.running("reading the backup", 0, 0));
          Optional<String> failure =
              Optional.of("an internal error occurred; see the server's log");
          try {
            ServiceResult<T> result =
                restore.apply(
                    (phase, done, total) ->
                        restoreStatus.set(RestoreStatus.running(phase, done, total)));
            failure =
                result instanceof ServiceResult.Rejected<T>(ServiceError error)
                    ? Optional.of(error.detail())
                    : Optional.empty();
            return result;
          } finally {
            restoreEndTerm = controllerTerm();
            restoreStatus.set(restoreStatus.get().finished(failure));
          }
        });
  }

  /**
   * Returns the progress or outcome of the latest restore. An outcome is forgotten at the next
   * controller election, because another node may have run a later restore.
   */
  public RestoreStatus restoreStatus() {
    RestoreStatus status = restoreStatus.get();
    return status.state() == RestoreStatus.State.RUNNING || restoreEndTerm == controllerTerm()
        ? status
        : RestoreStatus.NONE;
  }

  /** Returns 0 on a single server, and on a node that is not the controller. */
  private long controllerTerm() {
    return deployment.nodes().map(nodes -> nodes.quorum().controllerTerm()).orElse(0L);
  }

  /**
   * Deletes a backup from the configured bucket, unless a cluster of this deployment uses it. An
   * interrupted deletion can be repeated.
   *
   * @param name a cluster's name, or {@code NAME-ID} if several backups have that name
   * @param isForced whether to delete it even though another deployment may be using it
   */
  public ServiceResult<Done> delete(String name, boolean isForced) {
    var audit = AuditedOperation.begin(OperationType.BACKUP_DELETE, name).with("force", isForced);
    return audit.end(
        runExclusively(
            () ->
                deployment
                    .confirmClusters(Optional.empty())
                    .then(_ -> requireBucket())
                    .then(bucket -> find(bucket, name))
                    .then(archive -> delete(name, archive, isForced))));
  }

  private ServiceResult<Done> delete(String name, ClusterArchive archive, boolean isForced) {
    if (isInUse(archive)) {
      return ServiceResult.rejected(
          ErrorCode.BACKUP_IN_USE,
          "cluster %s uses this backup; delete the cluster first".formatted(archive.name()));
    }
    try {
      if (!isForced && mayBeInUseElsewhere(archive)) {
        return ServiceResult.rejected(
            ErrorCode.BACKUP_IN_USE,
            ("cluster %s is not known to be deleted. If it runs elsewhere, this backup may hold the"
                    + " only copy of its older events; use force to delete it anyway")
                .formatted(archive.name()));
      }
      if (!isForced && !new BackupLeases(archive).list().isEmpty()) {
        return ServiceResult.rejected(
            ErrorCode.BACKUP_IN_USE,
            ("another server has run cluster %1$s, and this backup may hold the only copy of its"
                    + " older events: see 'ottla backup leases %2$s', and retire it first")
                .formatted(archive.name(), name));
      }
      if (!isForced && OnlyCopies.existIn(archive)) {
        return ServiceResult.rejected(
            ErrorCode.BACKUP_IN_USE,
            "this backup has the only copy of offloaded events, which another copy of the cluster's"
                + " disks would still need; use force to delete it anyway");
      }
      deleteObjects(name, archive);
      return ServiceResult.ok(Done.DONE);
    } catch (IOException e) {
      return unavailable(e);
    }
  }

  /** Lists the leases of a backup in the configured bucket. See {@link #delete} for the name. */
  public ServiceResult<List<LeaseStatus>> leases(String name) {
    return withLeases(
        name,
        leases -> ServiceResult.ok(LeaseStatus.of(leases.list(), localIds(), clock.millis())));
  }

  /**
   * Declares that a holder of a backup will never run again, so that the objects that only it needs
   * may be deleted. Fails while its lease is valid.
   *
   * @param holder see {@link LeaseStatus#holder}. That of a local cluster retires its fenced clones
   */
  public ServiceResult<Done> retire(String name, String holder) {
    var audit = AuditedOperation.begin(OperationType.BACKUP_RETIRE, name).with("holder", holder);
    return audit.end(withLeases(name, leases -> retire(leases, holder)));
  }

  private ServiceResult<Done> retire(BackupLeases leases, String holder) throws IOException {
    Set<UUID> localIds = localIds();
    List<BackupLease> named =
        leases.list().stream()
            .filter(lease -> lease.holder().toString().equals(holder))
            .filter(lease -> localIds.stream().noneMatch(lease::isOfWriter))
            .toList();
    if (named.isEmpty()) {
      return ServiceResult.rejected(
          ErrorCode.BACKUP_NOT_FOUND,
          "the backup has no lease holder %s outside this deployment"
              .formatted(ServiceError.abbreviate(holder)));
    }
    for (BackupLease lease : named) {
      if (lease.isValidAt(clock.millis())) {
        return ServiceResult.rejected(
            ErrorCode.BACKUP_IN_USE,
            "holder %s may still run, because its lease lasts until %s: stop its server, or wait"
                .formatted(holder, Instant.ofEpochMilli(lease.expiresAtMs())));
      }
    }
    leases.delete(named);
    return ServiceResult.ok(Done.DONE);
  }

  private Set<UUID> localIds() {
    return deployment.onlineClusters().stream()
        .map(cluster -> cluster.backup().holderId())
        .collect(Collectors.toSet());
  }

  private <T> ServiceResult<T> withLeases(
      String name, ParallelIo.IoFunction<BackupLeases, ServiceResult<T>> operation) {
    return requireBucket()
        .then(bucket -> find(bucket, name))
        .then(
            archive -> {
              try {
                return operation.apply(new BackupLeases(archive));
              } catch (IOException e) {
                return unavailable(e);
              }
            });
  }

  private void deleteObjects(String name, ClusterArchive archive) throws IOException {
    LongAdder doneBytes = new LongAdder();
    LongAdder totalBytes = new LongAdder();
    try (var _ =
        track(
            name,
            () -> new BackupProgress("deleting objects", doneBytes.sum(), totalBytes.sum()))) {
      archive.forEachPage(page -> page.forEach(object -> totalBytes.add(object.sizeBytes())));
      archive.deleteAll(doneBytes::add);
    }
  }

  private boolean isInUse(ClusterArchive archive) {
    // The id of an offline cluster is unknown, and sometimes its name too.
    return deployment.onlineClusters().stream()
            .anyMatch(cluster -> cluster.identity().backupId().equals(archive.id()))
        || deployment.offlineClusters().stream()
            .anyMatch(cluster -> cluster.name().map(archive.name()::equals).orElse(true));
  }

  private static boolean mayBeInUseElsewhere(ClusterArchive archive) throws IOException {
    long newest = archive.newestNumber();
    try {
      return newest == 0
          || archive.intactRestorePoint(newest).map(RestorePoint::isLive).orElse(true);
    } catch (UnsupportedArchiveException e) {
      return true; // Another build may still write it.
    }
  }

  private static ServiceResult<ClusterArchive> find(Bucket bucket, String name) {
    List<ClusterArchive> matches;
    try {
      matches =
          ClusterArchive.list(bucket).stream()
              .filter(archive -> archive.name().equals(name) || archive.directory().equals(name))
              .toList();
    } catch (IOException e) {
      return unavailable(e);
    }
    return switch (matches.size()) {
      case 0 ->
          ServiceResult.rejected(
              ErrorCode.BACKUP_NOT_FOUND,
              "the bucket has no backup named " + ServiceError.abbreviate(name));
      case 1 -> ServiceResult.ok(matches.getFirst());
      default ->
          ServiceResult.rejected(
              ServiceError.invalid(
                  "name",
                  "several backups have that name; specify one of "
                      + String.join(
                          ", ", matches.stream().map(ClusterArchive::directory).toList())));
    };
  }

  private ServiceResult<Bucket> requireBucket() {
    return bucket()
        .map(ServiceResult::ok)
        .orElseGet(
            () ->
                ServiceResult.rejected(
                    ErrorCode.NO_BUCKET,
                    "the server has no bucket; start it with --bucket for continuous backup"));
  }

  private <T> ServiceResult<T> runExclusively(Supplier<ServiceResult<T>> operation) {
    if (!isBusy.compareAndSet(false, true)) {
      return ServiceResult.rejected(
          ErrorCode.BACKUP_RUNNING,
          "a backup is being restored or deleted; only one such operation can run at a time");
    }
    try {
      return operation.get();
    } finally {
      isBusy.set(false);
    }
  }

  private static <T> ServiceResult<T> unavailable(IOException e) {
    return ServiceResult.rejected(ErrorCode.BUCKET_UNAVAILABLE, String.valueOf(e.getMessage()));
  }

  /** A request whose progress can be queried until it is closed. */
  private final class RunningRequest implements AutoCloseable {
    final String name;
    final Supplier<BackupProgress> progress;

    RunningRequest(String name, Supplier<BackupProgress> progress) {
      this.name = name;
      this.progress = progress;
    }

    @Override
    public void close() {
      running.remove(this);
    }
  }
}
