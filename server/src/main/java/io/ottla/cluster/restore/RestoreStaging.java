package io.ottla.cluster.restore;

import io.ottla.cluster.api.PeerQueries;
import io.ottla.cluster.archive.ClusterArchive;
import io.ottla.cluster.archive.RestoreChain;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.cluster.restore.StageRestore.CancelRestore;
import io.ottla.cluster.restore.StageRestore.StagingFailure;
import io.ottla.cluster.restore.StageRestore.StagingStatus;
import io.ottla.platform.concurrent.Uninterruptibles;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.result.ErrorCode;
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
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prepares this node's broker directories for a cluster that a restore is about to create.
 *
 * <pre>{@code
 * <first data-dir>/.restore/<cluster id>/replay/   one copy of each group, during the replay
 * <first data-dir>/.restore/downloads/             see KeptDownloads
 * <data-dir>/.restore/<cluster id>/broker-k/       renamed when the cluster is created
 * }</pre>
 *
 * <h2>Invariants</h2>
 *
 * Only complete directories are installed, and at most once. All others are deleted: after a
 * failure or cancellation, when the controller stops asking for them, and at startup. The downloads
 * of a failed restore outlast that.
 *
 * <h2>Threads</h2>
 *
 * Thread-safe. Each restore has a platform thread, because a replay is CPU-bound. The monitor
 * guards {@code tasks} and {@code closed}.
 */
public final class RestoreStaging implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RestoreStaging.class);
  private static final String DIRECTORY = ".restore";
  private static final String DOWNLOADS = "downloads";
  private static final Duration ABANDON_TIMEOUT = Duration.ofMinutes(10);
  private static final Duration STATUS_WAIT = Duration.ofMillis(200);

  private final Disk disk;
  private final List<ScratchDirectory> roots;
  private final KeptDownloads downloads;
  private final Optional<Bucket> bucket;
  private final LongSupplier freeStateBytes;

  /** By cluster id. Ended tasks remain, so that a delayed request cannot start them again. */
  private final Map<UUID, StagingTask> tasks = new HashMap<>();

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

  /** Deletes the files of interrupted restores, and accepts requests from the controller. */
  public void start(PeerQueries peers) {
    roots.forEach(this::deleteExceptDownloads);
    downloads.expireLater();
    peers.registerHandler(StageRestore.class, this::stage);
    peers.registerHandler(
        CancelRestore.class,
        request -> {
          cancel(request.clusterId());
          return new PeerQueries.EmptyResponse();
        });
  }

  /** Returns this node's bucket. */
  public Bucket bucket() throws RestoreRejectedException {
    return bucket.orElseThrow(
        () ->
            new RestoreRejectedException(
                ErrorCode.NO_BUCKET,
                "the server has no bucket: start it with --bucket, or restore with \"from\""));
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
    StagingTask task = findOrStart(request);
    task.lastRequestNanos = System.nanoTime();
    var _ = task.ended.await(STATUS_WAIT.toNanos(), TimeUnit.NANOSECONDS);
    return task.status;
  }

  private synchronized StagingTask findOrStart(StageRestore request) throws InterruptedIOException {
    if (closed) {
      throw new InterruptedIOException("the server is stopping");
    }
    StagingTask task = tasks.get(request.identity().clusterId());
    if (task == null) {
      tasks.values().forEach(StagingTask::cancel);
      task = new StagingTask(request);
      tasks.put(request.identity().clusterId(), task);
      task.thread.start();
    }
    return task;
  }

  private synchronized Optional<StagingTask> find(UUID clusterId) {
    return Optional.ofNullable(tasks.get(clusterId));
  }

  /** Discards the directories of a cluster, unless they have been installed. Does not block. */
  public void cancel(UUID clusterId) {
    find(clusterId).ifPresent(StagingTask::cancel);
  }

  /**
   * Durably moves a cluster's broker directories into its log directory, which must exist. Does
   * nothing if this node has no complete ones, for example after a restart.
   *
   * @param isLocal tests whether a broker is still assigned to this node
   */
  public void install(ClusterIdentity identity, IntPredicate isLocal) throws IOException {
    StagingTask task = find(identity.clusterId()).orElse(null);
    if (task == null || !task.status.isComplete() || task.isClaimed.getAndSet(true)) {
      return;
    }
    try {
      endRestore(Optional.empty());
      for (int broker : task.request.brokers()) {
        if (isLocal.test(broker)) {
          Path target =
              rootOf(broker).path().resolveSibling(ClusterLayout.directory(identity, broker));
          disk.rename(task.brokerDirectory(broker).path(), target);
          disk.forceDirectory(target.getParent());
          disk.forceDirectory(task.brokerDirectory(broker).path().getParent());
        }
      }
    } finally {
      task.released.countDown();
    }
  }

  /** Selects the data directory that a broker of a new cluster gets. */
  private ScratchDirectory rootOf(int broker) {
    return roots.get((broker - 1) % roots.size());
  }

  private void deleteExceptDownloads(ScratchDirectory root) {
    try {
      for (Path path : disk.list(root.path())) {
        if (!path.endsWith(DOWNLOADS)) {
          disk.deleteTree(path);
        }
      }
    } catch (IOException e) {
      LOG.warn("failed to delete the temporary files of a restore: path={}", root.path(), e);
    }
  }

  private void delete(ScratchDirectory directory) {
    try {
      if (disk.exists(directory.path())) {
        disk.deleteTree(directory.path());
      }
    } catch (IOException e) {
      LOG.warn("failed to delete the temporary files of a restore: path={}", directory.path(), e);
    }
  }

  /** Cancels all work, and blocks until it has stopped writing. */
  @Override
  public void close() {
    List<StagingTask> all;
    synchronized (this) {
      closed = true;
      all = List.copyOf(tasks.values());
    }
    all.forEach(StagingTask::cancel);
    all.forEach(task -> Uninterruptibles.await(() -> task.thread.join()));
    downloads.cancelExpiry();
  }

  /** The work for one restore. */
  private final class StagingTask {
    private final StageRestore request;
    private final String directoryName;
    private final Thread thread = Thread.ofPlatform().name("restore").daemon().unstarted(this::run);

    /** Set by the installation or by the cancellation, whichever comes first. */
    private final AtomicBoolean isClaimed = new AtomicBoolean();

    /** Opens when the directories are complete, or have been given up. */
    private final CountDownLatch ended = new CountDownLatch(1);

    /** Opens when the remaining files may be deleted. */
    private final CountDownLatch released = new CountDownLatch(1);

    private volatile long lastRequestNanos = System.nanoTime();
    private volatile StagingStatus status =
        new StagingStatus("reading restore points", 0, 0, false, Optional.empty());

    StagingTask(StageRestore request) {
      this.request = request;
      this.directoryName = request.identity().clusterId().toString();
    }

    private ScratchDirectory brokerDirectory(int broker) {
      return rootOf(broker).resolve(directoryName).resolve("broker-" + broker);
    }

    private void run() {
      IOException failure = new InterruptedIOException("the restore was cancelled");
      try {
        write();
        status = new StagingStatus("", 0, 0, true, Optional.empty());
        ended.countDown();
        while (!released.await(1, TimeUnit.MINUTES)) {
          cancelIfAbandoned();
        }
      } catch (CancellationException | InterruptedException e) {
        LOG.info("restore cancelled: cluster={}", request.identity().name());
      } catch (IOException e) {
        failure = e;
      } catch (RuntimeException e) {
        LOG.error("replay failed: cluster={}", request.identity().name(), e);
        failure = new IOException(e);
      } finally {
        status = new StagingStatus("deleting temporary files", 0, 0, false, Optional.empty());
        roots.forEach(root -> delete(root.resolve(directoryName)));
        var outcome = StagingFailure.of(failure);
        endRestore(Optional.of(outcome.code()));
        status = new StagingStatus("", 0, 0, false, Optional.of(outcome));
        ended.countDown();
      }
    }

    private void write() throws IOException {
      try (ObjectStore external =
          request.from().map(url -> BucketUrl.parse(url).open()).orElse(null)) {
        ScratchDirectory scratch = roots.getFirst().resolve(directoryName).resolve("replay");
        ObjectStore store =
            new RetryingStore(external == null ? bucket() : external, isClaimed::get);
        var archive = new ClusterArchive(store, request.identity().name(), request.archiveId());
        if (archive.newestNumber() < request.restorePoint()) {
          throw new RestoreRejectedException(
              ErrorCode.BACKUP_NOT_FOUND,
              store.location() + " does not have the backup: all nodes must see the same store");
        }
        try (RestoreChain chain =
            RestoreChain.load(archive, archive.restorePoint(request.restorePoint()))) {
          new ReplicaWriter(
                  request,
                  chain,
                  scratch.keeping(downloads, chain),
                  this::brokerDirectory,
                  this::report)
              .write(freeStateBytes.getAsLong());
        }
      }
    }

    private void report(String phase, long doneBytes, long totalBytes) {
      cancelIfAbandoned();
      if (isClaimed.get()) {
        throw new CancellationException();
      }
      status = new StagingStatus(phase, doneBytes, totalBytes, false, Optional.empty());
    }

    private void cancelIfAbandoned() {
      if (System.nanoTime() - lastRequestNanos > ABANDON_TIMEOUT.toNanos()) {
        cancel();
      }
    }

    private void cancel() {
      if (!isClaimed.getAndSet(true)) {
        released.countDown();
      }
    }
  }
}
