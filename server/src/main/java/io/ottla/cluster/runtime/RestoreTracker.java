package io.ottla.cluster.runtime;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries;
import io.ottla.cluster.restore.RestoreProgress;
import io.ottla.platform.concurrent.Uninterruptibles;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.RestoreLog;
import io.ottla.state.metadata.RestoreRecord;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs restores in the background, and keeps their status in the deployment's {@link RestoreLog}.
 * Thread-safe.
 *
 * <p>A restore runs on the node that has started it, also after an election. Invariant: every
 * restore ends. If its node no longer runs it, the controller or the restarted server ends it: a
 * committed one succeeds once its cluster is ready, and any other fails.
 */
public final class RestoreTracker {
  private static final Logger LOG = LoggerFactory.getLogger(RestoreTracker.class);

  /** How long the node of a restore may be unreachable before the restore is ended without it. */
  private static final Duration NODE_TIMEOUT = Duration.ofSeconds(30);

  private static final Duration RETRY_BACKOFF = Duration.ofSeconds(1);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

  private final Deployment deployment;
  private final ClusterRegistry registry;

  /** Set before the record is stored, and cleared after its end has been stored. */
  private final AtomicReference<@Nullable Run> current = new AtomicReference<>();

  private volatile boolean isClosed;

  /** When {@link #settle} last had no reason to doubt the node of a restore. */
  private volatile long confirmedNanos = System.nanoTime();

  /** Asks a node for the progress of a restore. */
  @JsonTypeName("query_restore")
  record QueryRestore(UUID id) implements PeerQueries.NodeQuery<Progress> {}

  /**
   * The progress of a restore, as defined by {@link RestoreProgress}.
   *
   * @param isRunning whether the node that has started the restore still runs it
   */
  public record Progress(boolean isRunning, String phase, long doneBytes, long totalBytes) {
    private static final Progress STOPPED = new Progress(false, "waiting for its outcome", 0, 0);
  }

  RestoreTracker(Deployment deployment, ClusterRegistry registry) {
    this.deployment = deployment;
    this.registry = registry;
  }

  /** Serves the queries of other nodes. */
  void start() {
    deployment
        .peerQueries()
        .registerHandler(QueryRestore.class, query -> localProgress(query.id()));
  }

  /** A restore that this node runs. Reporting progress throws once it must stop. Thread-safe. */
  public final class Run implements RestoreProgress {
    private final RestoreRecord record;
    private final RestoreProgress listener;
    private final CountDownLatch ended = new CountDownLatch(1);
    private volatile Progress progress = new Progress(true, "reading the backup", 0, 0);

    private Run(RestoreRecord record, RestoreProgress listener) {
      this.record = record;
      this.listener = listener;
    }

    /** Returns the record with which the restore began. */
    public RestoreRecord record() {
      return record;
    }

    @Override
    public void report(String phase, long doneBytes, long totalBytes) {
      progress = new Progress(true, phase, doneBytes, totalBytes);
      listener.report(phase, doneBytes, totalBytes);
      if (isClosed || stored().hasEnded()) {
        throw new CancellationException();
      }
    }

    private RestoreRecord stored() {
      return registry.restores().find(record.id()).orElseGet(() -> record.failed(interrupted()));
    }
  }

  /**
   * Durably records a new restore, and starts it on a thread of its own. Fails with {@code
   * BACKUP_RUNNING} while another one has not ended.
   *
   * @param replaces the id of the cluster that it rewinds, if any
   * @param listener called on that thread
   * @param restore returns the report. If it has committed a cluster, the readiness of that cluster
   *     decides the outcome instead
   */
  public RestoreRecord begin(
      boolean isDryRun,
      Optional<UUID> replaces,
      RestoreProgress listener,
      Function<Run, String> restore) {
    var record =
        RestoreRecord.running(
            UUID.randomUUID(), nodeId(), deployment.clock().millis(), isDryRun, replaces);
    var run = new Run(record, listener);
    awaitExitOfEndedRun();
    if (!current.compareAndSet(null, run)) {
      throw new ServiceException(ErrorCode.BACKUP_RUNNING, "another restore is still running");
    }
    boolean isStored = false;
    try {
      registry.recordRestore(record);
      isStored = true;
      return record;
    } finally {
      if (isStored) {
        // A platform thread, because a replay is CPU-bound.
        Thread.ofPlatform().name("restore").daemon().start(() -> execute(run, restore));
      } else {
        release(run);
      }
    }
  }

  /** A client may see the end of a restore, and start another, before its thread has exited. */
  private void awaitExitOfEndedRun() {
    Run previous = current.get();
    if (previous != null
        && registry
            .restores()
            .find(previous.record.id())
            .filter(RestoreRecord::hasEnded)
            .isPresent()) {
      awaitExit(previous);
    }
  }

  private static void awaitExit(Run run) {
    Uninterruptibles.await(
        () -> {
          var _ = run.ended.await(CLOSE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
        });
  }

  private void release(Run run) {
    current.set(null);
    run.ended.countDown();
  }

  private void execute(Run run, Function<Run, String> restore) {
    ServiceResult<String> outcome =
        ServiceResult.rejected(
            ServiceError.of(
                ErrorCode.RESTORE_FAILED, "an internal error occurred; see the server's log"));
    try {
      outcome = ServiceResult.of(() -> restore.apply(run));
    } catch (CancellationException e) {
      outcome = ServiceResult.rejected(interrupted());
    } catch (RuntimeException e) {
      LOG.error("restore failed: id={}", run.record.id(), e);
    } finally {
      try {
        end(run, outcome);
      } finally {
        release(run);
      }
    }
  }

  /** Stores the outcome, with retries. After a shutdown, {@link #settle} decides it later. */
  private void end(Run run, ServiceResult<String> outcome) {
    while (!isClosed && !run.stored().hasEnded()) {
      RestoreRecord stored = run.stored();
      RestoreRecord next = stored.isCommitted() ? awaitCluster(stored) : endedWith(stored, outcome);
      if (!store(next)) {
        LockSupport.parkNanos(RETRY_BACKOFF.toNanos());
      }
    }
  }

  private static RestoreRecord endedWith(RestoreRecord running, ServiceResult<String> outcome) {
    return switch (outcome) {
      case ServiceResult.Ok<String>(String report) -> running.committed(report).succeeded();
      case ServiceResult.Rejected<String>(ServiceError error) -> running.failed(error);
    };
  }

  private boolean store(RestoreRecord ended) {
    // A cluster that is not ready during a shutdown becomes ready after it.
    boolean isPremature =
        deployment.isStopping() && ended.isCommitted() && ended.failure().isPresent();
    if (isPremature) {
      return false;
    }
    try {
      registry.recordRestore(ended);
    } catch (ServiceException e) {
      return false;
    }
    ended
        .failure()
        .ifPresent(
            failure -> LOG.warn("restore failed: id={} reason={}", ended.id(), failure.detail()));
    return true;
  }

  private RestoreRecord awaitCluster(RestoreRecord committed) {
    try {
      deployment
          .creator()
          .awaitReady(committed.id(), "the restored cluster")
          .locator()
          .awaitPorts();
      return committed.succeeded();
    } catch (ServiceException e) {
      return committed.failed(e.error());
    }
  }

  private static ServiceError interrupted() {
    return ServiceError.of(
        ErrorCode.RESTORE_FAILED,
        "the restore was interrupted, because its server stopped or was unreachable. It has"
            + " created and replaced no cluster, and has restored all of its topics or none");
  }

  /**
   * Ends the restore that no node runs any more, if there is one. Blocks for its node and its
   * cluster. Calls must not overlap.
   */
  void settle() {
    RestoreRecord record = registry.restores().unfinished().orElse(null);
    boolean isController = deployment.nodes().map(n -> n.quorum().isController()).orElse(true);
    if (record == null || !isController) {
      confirmedNanos = System.nanoTime();
      return;
    }
    Optional<Progress> progress = queryProgress(record);
    if (progress.filter(Progress::isRunning).isPresent()) {
      confirmedNanos = System.nanoTime();
    } else if (progress.isPresent()
        || System.nanoTime() - confirmedNanos > NODE_TIMEOUT.toNanos()) {
      var _ = store(record.isCommitted() ? awaitCluster(record) : record.failed(interrupted()));
    }
  }

  /** Returns the latest restores. May block on a read barrier. */
  public RestoreLog log() {
    registry.confirmRestores();
    return registry.restores();
  }

  /** Returns the progress of a restore that has not ended. May block for its node. */
  public Progress progressOf(RestoreRecord record) {
    return queryProgress(record)
        .orElseGet(() -> new Progress(false, "waiting for node " + record.node(), 0, 0));
  }

  private Optional<Progress> queryProgress(RestoreRecord record) {
    return record.node() == nodeId()
        ? Optional.of(localProgress(record.id()))
        : deployment.peerQueries().query(record.node(), new QueryRestore(record.id()));
  }

  private Progress localProgress(UUID id) {
    Run run = current.get();
    return run != null && run.record.id().equals(id) ? run.progress : Progress.STOPPED;
  }

  private int nodeId() {
    return deployment.nodes().map(nodes -> nodes.members().id()).orElse(0);
  }

  /** Cancels the local restore, and waits briefly for it to stop. */
  void close() {
    isClosed = true;
    Optional.ofNullable(current.get()).ifPresent(RestoreTracker::awaitExit);
  }
}
