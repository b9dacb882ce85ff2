package io.ottla.cluster.backup.restore;

import io.ottla.cluster.api.PeerQueries;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.RestoreChain;
import io.ottla.cluster.backup.restore.StageRestore.CancelRestore;
import io.ottla.cluster.backup.restore.StageRestore.StagingFailure;
import io.ottla.cluster.backup.restore.StageRestore.StagingStatus;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.platform.concurrent.Uninterruptibles;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.storage.bucket.Bucket;
import io.ottla.storage.bucket.BucketUrl;
import io.ottla.storage.bucket.ObjectStore;
import io.ottla.storage.bucket.RetryingStore;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prepares this node's broker directories for a cluster that a restore is about to create.
 *
 * <pre>{@code
 * <first data-dir>/.restore/<cluster id>/replay/   one copy of each group, during the replay
 * <first data-dir>/.restore/downloads/             see KeptDownloads
 * <data-dir>/.restore/<cluster id>/broker-k/       renamed when the cluster is created
 * <first data-dir>/.restore/<cluster id>/complete  empty; written once all brokers are durable
 * }</pre>
 *
 * <h2>Invariants</h2>
 *
 * Only complete directories are installed. They outlast a restart, because the cluster that they
 * replace may already be deleted, and are kept until their restore has failed or their cluster is
 * ready. Incomplete ones are deleted after a failure or cancellation, and at startup. The downloads
 * of a failed restore outlast that.
 *
 * <h2>Threads</h2>
 *
 * Thread-safe. Each restore has a platform thread, because a replay is CPU-bound. The monitor
 * guards {@code tasks} and {@code closed}.
 */
public final class RestoreStaging implements AutoCloseable {
  /** The error of a restore from the bucket of a server that has none. */
  public static final ServiceError NO_BUCKET =
      ServiceError.of(
          ErrorCode.NO_BUCKET,
          "the server has no bucket: start it with --bucket, or restore with \"from\"");

  private static final Logger LOG = LoggerFactory.getLogger(RestoreStaging.class);
  private static final String DIRECTORY = ".restore";
  private static final String DOWNLOADS = "downloads";
  private static final String COMPLETE = "complete";
  private static final Duration STATUS_WAIT = Duration.ofMillis(200);

  private final Disk disk;
  private final List<ScratchDirectory> roots;
  private final KeptDownloads downloads;
  private final Optional<Bucket> bucket;
  private final LongSupplier freeStateBytes;

  /** By cluster id. Ended tasks remain, so that a delayed request cannot start them again. */
  private final Map<UUID, StagingTask> tasks = new HashMap<>();

  /** The clusters whose directories are complete. Thread-safe. */
  private final Set<UUID> complete = ConcurrentHashMap.newKeySet();

  private boolean closed;

  /**
   * Creates an unstarted instance.
   *
   * @param freeStateBytes returns the heap that is available for the state of further data groups
   */
  public RestoreStaging(
      Disk disk,
      DiskReserve reserve,
      List<Path> dataDirectories,
      Optional<Bucket> bucket,
      LongSupplier freeStateBytes) {
    this.disk = disk;
    this.roots =
        dataDirectories.stream()
            .map(directory -> new ScratchDirectory(disk, reserve, directory.resolve(DIRECTORY)))
            .toList();
    this.downloads = new KeptDownloads(disk, roots.getFirst().path().resolve(DOWNLOADS));
    this.bucket = bucket;
    this.freeStateBytes = freeStateBytes;
  }

  /** Deletes incomplete directories, and accepts requests from the controller. */
  public void start(PeerQueries peers) throws IOException {
    for (Path path : disk.list(roots.getFirst().path())) {
      if (!path.endsWith(DOWNLOADS)
          && disk.isDirectory(path)
          && disk.exists(path.resolve(COMPLETE))) {
        complete.add(UUID.fromString(path.getFileName().toString()));
      }
    }
    roots.forEach(this::deleteIncomplete);
    downloads.expireLater();
    peers.registerHandler(StageRestore.class, this::stage);
    peers.registerHandler(
        CancelRestore.class,
        request -> {
          cancel(request.clusterId());
          return new PeerQueries.EmptyResponse();
        });
  }

  /** Returns this node's bucket, or throws {@link #NO_BUCKET}. */
  public Bucket bucket() {
    return bucket.orElseThrow(NO_BUCKET::exception);
  }

  /**
   * Replays all groups of a backup, in a directory that the next startup empties. The caller must
   * then call {@link #endRestore}, also after a failure.
   */
  public ReplayedCluster replay(SelectedBackup backup, RestoreScope scope, RestoreProgress progress)
      throws IOException {
    return ReplayedCluster.open(
        backup,
        scope,
        roots.getFirst().keeping(downloads, backup.chain()),
        freeStateBytes.getAsLong(),
        progress);
  }

  /**
   * Deletes the downloads of a restore. After a failure they are kept for a while, unless the disk
   * is too small.
   */
  public void endRestore(Optional<ErrorCode> failure) {
    if (failure.filter(code -> code != ErrorCode.DISK_FULL).isPresent()) {
      downloads.expireLater();
    } else {
      downloads.delete();
    }
  }

  /** Starts the work for a request unless it is known, and waits briefly for it to end. */
  public StagingStatus stage(StageRestore request) throws IOException, InterruptedException {
    if (isComplete(request.identity().clusterId())) {
      return StagingStatus.COMPLETE;
    }
    StagingTask task = findOrStart(request);
    var _ = task.ended.await(STATUS_WAIT.toNanos(), TimeUnit.NANOSECONDS);
    StagingStatus status = task.status;
    return isComplete(task.clusterId) ? StagingStatus.COMPLETE : status;
  }

  private synchronized StagingTask findOrStart(StageRestore request) throws InterruptedIOException {
    if (closed) {
      throw new InterruptedIOException("the server is stopping");
    }
    StagingTask task = tasks.get(request.identity().clusterId());
    if (task == null) {
      tasks.values().forEach(StagingTask::stop);
      task = new StagingTask(request);
      tasks.put(request.identity().clusterId(), task);
      task.thread.start();
    }
    return task;
  }

  private synchronized Optional<StagingTask> find(UUID clusterId) {
    return Optional.ofNullable(tasks.get(clusterId));
  }

  /** Returns whether this node has the complete directories of a cluster. */
  public boolean isComplete(UUID clusterId) {
    return complete.contains(clusterId);
  }

  /** Returns whether this process has been asked to stage a cluster. */
  public boolean wasRequested(UUID clusterId) {
    return find(clusterId).isPresent();
  }

  /** Stops the work for a cluster, and deletes its directories that are not installed. */
  public void cancel(UUID clusterId) {
    find(clusterId).ifPresent(StagingTask::stop);
    if (complete.remove(clusterId)) {
      deleteFiles(clusterId);
      downloads.expireLater();
    }
  }

  /** Calls {@link #cancel} for each cluster that is not needed. */
  public void discardUnless(Predicate<UUID> isNeeded) {
    Set<UUID> known = new HashSet<>(complete);
    synchronized (this) {
      known.addAll(tasks.keySet());
    }
    known.stream().filter(isNeeded.negate()).forEach(this::cancel);
  }

  /**
   * Durably moves a cluster's broker directories into its log directory, which must exist. Does
   * nothing if this node has no complete ones.
   *
   * @param isLocal tests whether a broker is still assigned to this node
   */
  public void install(ClusterIdentity identity, IntPredicate isLocal) throws IOException {
    if (isComplete(identity.clusterId())) {
      endRestore(Optional.empty());
      for (ClusterIdentity.BrokerIdentity broker : identity.brokers()) {
        if (isLocal.test(broker.id())) {
          move(staged(identity, broker.id()).path(), installed(identity, broker.id()));
        }
      }
    }
  }

  /** Reverses {@link #install}, also a partial one. The brokers must never have started. */
  public void uninstall(ClusterIdentity identity) throws IOException {
    if (isComplete(identity.clusterId())) {
      for (ClusterIdentity.BrokerIdentity broker : identity.brokers()) {
        move(installed(identity, broker.id()), staged(identity, broker.id()).path());
      }
    }
  }

  private void move(Path from, Path to) throws IOException {
    if (disk.exists(from) && !disk.exists(to)) {
      disk.createDirectories(to.getParent());
      disk.rename(from, to);
      disk.forceDirectory(to.getParent());
      disk.forceDirectory(from.getParent());
    }
  }

  private ScratchDirectory staged(ClusterIdentity identity, int broker) {
    return rootOf(broker).resolve(identity.clusterId().toString()).resolve("broker-" + broker);
  }

  private Path installed(ClusterIdentity identity, int broker) {
    return rootOf(broker).path().resolveSibling(ClusterLayout.directory(identity, broker));
  }

  private Path markerOf(UUID clusterId) {
    return roots.getFirst().path().resolve(clusterId.toString()).resolve(COMPLETE);
  }

  /** Selects the data directory that a broker of a new cluster gets. */
  private ScratchDirectory rootOf(int broker) {
    return roots.get((broker - 1) % roots.size());
  }

  private void deleteIncomplete(ScratchDirectory root) {
    try {
      for (Path path : disk.list(root.path())) {
        if (!path.endsWith(DOWNLOADS)
            && complete.stream().map(UUID::toString).noneMatch(path::endsWith)) {
          disk.deleteTree(path);
        }
      }
    } catch (IOException e) {
      LOG.warn("failed to delete the temporary files of a restore: path={}", root.path(), e);
    }
  }

  /** Deletes the marker first, so that a crash leaves nothing that seems complete. */
  private void deleteFiles(UUID clusterId) {
    try {
      Path marker = markerOf(clusterId);
      if (disk.exists(marker)) {
        disk.delete(marker);
        disk.forceDirectory(marker.getParent());
      }
      for (ScratchDirectory root : roots) {
        Path directory = root.path().resolve(clusterId.toString());
        if (disk.exists(directory)) {
          disk.deleteTree(directory);
        }
      }
    } catch (IOException e) {
      LOG.warn("failed to delete the temporary files of a restore: id={}", clusterId, e);
    }
  }

  /** Stops all work, and blocks until it has stopped writing. Complete directories remain. */
  @Override
  public void close() {
    List<StagingTask> all;
    synchronized (this) {
      closed = true;
      all = List.copyOf(tasks.values());
    }
    all.forEach(StagingTask::stop);
    all.forEach(task -> Uninterruptibles.await(() -> task.thread.join()));
    downloads.cancelExpiry();
  }

  /** The work for one restore. */
  private final class StagingTask {
    private final UUID clusterId;

    /** Runs the request, which is no field because it may be large and ended tasks remain. */
    private final Thread thread;

    /** Opens when the directories are complete, or have been given up. */
    private final CountDownLatch ended = new CountDownLatch(1);

    /** Changed under this task's monitor, so that a task that was stopped never completes. */
    private volatile boolean isStopped;

    private volatile StagingStatus status =
        new StagingStatus("reading restore points", 0, 0, false, Optional.empty());

    StagingTask(StageRestore request) {
      this.clusterId = request.identity().clusterId();
      this.thread = Thread.ofPlatform().name("restore").daemon().unstarted(() -> run(request));
    }

    private void run(StageRestore request) {
      var failure = StagingFailure.of(new InterruptedIOException("the restore was cancelled"));
      boolean isComplete = false;
      try {
        write(request);
        writeMarker(request);
        isComplete = publishUnlessStopped();
      } catch (CancellationException e) {
        LOG.info("restore cancelled: cluster={}", request.identity().name());
      } catch (ServiceException e) {
        failure = StagingFailure.of(e.error());
      } catch (IOException e) {
        failure = StagingFailure.of(e);
      } catch (RuntimeException e) {
        LOG.error("replay failed: cluster={}", request.identity().name(), e);
        failure = StagingFailure.of(new IOException(e));
      } finally {
        if (!isComplete) {
          status = new StagingStatus("deleting temporary files", 0, 0, false, Optional.empty());
          deleteFiles(clusterId);
          endRestore(Optional.of(failure.code()));
        }
        // While the directories are complete, requests do not read this status.
        status = new StagingStatus("", 0, 0, false, Optional.of(failure));
        ended.countDown();
      }
    }

    private void writeMarker(StageRestore request) throws IOException {
      for (int broker : request.brokers()) {
        disk.createDirectoriesDurably(staged(request.identity(), broker).path());
      }
      disk.createDirectoriesDurably(markerOf(clusterId).getParent());
      disk.writeDurably(markerOf(clusterId), new byte[0]);
    }

    private synchronized boolean publishUnlessStopped() {
      return !isStopped && complete.add(clusterId);
    }

    private void write(StageRestore request) throws IOException {
      try (ObjectStore external =
          request.from().map(url -> BucketUrl.parse(url).open()).orElse(null)) {
        ScratchDirectory scratch = roots.getFirst().resolve(clusterId.toString()).resolve("replay");
        ObjectStore store =
            new RetryingStore(external == null ? bucket() : external, () -> isStopped);
        var archive = new ClusterArchive(store, request.identity().name(), request.archiveId());
        if (archive.newestNumber() < request.restorePoint()) {
          throw new ServiceException(
              ErrorCode.BACKUP_NOT_FOUND,
              store.location() + " does not have the backup: all nodes must see the same store");
        }
        try (RestoreChain chain =
            RestoreChain.load(archive, archive.restorePoint(request.restorePoint()))) {
          new ReplicaWriter(
                  request,
                  chain,
                  scratch.keeping(downloads, chain),
                  broker -> staged(request.identity(), broker),
                  this::report)
              .write(freeStateBytes.getAsLong());
        }
      }
    }

    private void report(String phase, long doneBytes, long totalBytes) {
      if (isStopped) {
        throw new CancellationException();
      }
      status = new StagingStatus(phase, doneBytes, totalBytes, false, Optional.empty());
    }

    private synchronized void stop() {
      isStopped = true;
    }
  }
}
