package io.ottla.cluster.runtime;

import io.ottla.cluster.backup.restore.RestoreProgress;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.concurrent.Uninterruptibles;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.RestoreLog;
import io.ottla.state.metadata.RestoreRecord;
import io.ottla.state.metadata.RestoreRecord.Event;
import io.ottla.state.metadata.RestoreRecord.Event.Aborted;
import io.ottla.state.metadata.RestoreRecord.Event.ClusterNotReady;
import io.ottla.state.metadata.RestoreRecord.Event.ClusterReady;
import io.ottla.state.metadata.RestoreRecord.Event.Completed;
import io.ottla.state.metadata.RestoreRecord.State;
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
 * Runs this node's restore on a thread of its own, and stores its beginning and its end in the
 * deployment's {@link RestoreLog}. {@link RestoreRecord#after} decides the outcome. A restore stays
 * on the node that has started it, also after an election. Thread-safe.
 */
public final class RestoreTracker {
  /** Ends a restore that was cancelled, or that its node no longer runs. */
  static final Event INTERRUPTED =
      new Aborted(
          ServiceError.of(
              ErrorCode.RESTORE_FAILED,
              "the restore was interrupted, because its server stopped or was unreachable. It has"
                  + " created and replaced no cluster, and has restored all of its topics or"
                  + " none"));

  private static final Event INTERNAL_ERROR =
      new Aborted(
          ServiceError.of(
              ErrorCode.RESTORE_FAILED, "an internal error occurred; see the server's log"));

  private static final Logger LOG = LoggerFactory.getLogger(RestoreTracker.class);
  private static final Duration RETRY_BACKOFF = Duration.ofSeconds(1);
  private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(10);

  private final Deployment deployment;
  private final ClusterRegistry registry;

  /** Set before the record is stored, and cleared after its end has been stored. */
  private final AtomicReference<@Nullable Run> current = new AtomicReference<>();

  private volatile boolean isClosed;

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

  /** A restore that this node runs. Reporting progress throws once it must stop. Thread-safe. */
  public final class Run implements RestoreProgress {
    private final RestoreRecord record;
    private final RestoreProgress listener;
    private final CountDownLatch exited = new CountDownLatch(1);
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
      if (isClosed || stored().filter(stored -> !stored.hasEnded()).isEmpty()) {
        throw new CancellationException();
      }
    }

    private Optional<RestoreRecord> stored() {
      return registry.restores().find(record.id());
    }

    private void execute(Function<Run, String> restore) {
      Event outcome = INTERNAL_ERROR;
      try {
        outcome = new Completed(restore.apply(this));
      } catch (ServiceException e) {
        outcome = new Aborted(e.error());
      } catch (CancellationException e) {
        outcome = INTERRUPTED;
      } catch (RuntimeException e) {
        LOG.error("restore failed: id={}", record.id(), e);
      } finally {
        end(outcome);
      }
    }

    /** Retries until the end is stored. After a shutdown, the next start stores it instead. */
    private void end(Event outcome) {
      try {
        while (!isClosed) {
          RestoreRecord stored = stored().orElse(null);
          if (stored == null || stored.hasEnded()) {
            return;
          }
          if (!tryToEnd(stored, outcome)) {
            LockSupport.parkNanos(RETRY_BACKOFF.toNanos());
          }
        }
      } finally {
        exit();
      }
    }

    private void exit() {
      current.set(null);
      exited.countDown();
    }

    private void awaitExit() {
      Uninterruptibles.await(() -> {
        var _ = exited.await(EXIT_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
      });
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
    // A client may see the end of a restore, and start another, before its thread has exited.
    Run previous = current.get();
    if (previous != null && previous.stored().filter(RestoreRecord::hasEnded).isPresent()) {
      previous.awaitExit();
    }
    if (!current.compareAndSet(null, run)) {
      throw new ServiceException(ErrorCode.BACKUP_RUNNING, "another restore is still running");
    }
    try {
      registry.recordRestore(record);
    } catch (RuntimeException | Error e) {
      run.exit();
      throw e;
    }
    // A platform thread, because a replay is CPU-bound.
    Thread.ofPlatform().name("restore").daemon().start(() -> run.execute(restore));
    return record;
  }

  /**
   * Stores the end of a restore whose work has stopped. Blocks for its cluster, if it has one.
   *
   * @return false if the restore cannot end yet, or its end could not be stored
   */
  boolean tryToEnd(RestoreRecord stored, Event outcome) {
    RestoreRecord next = stored.after(stored.isCommitted() ? awaitCluster(stored.id()) : outcome);
    if (!next.hasEnded()) {
      return false;
    }
    try {
      registry.recordRestore(next);
    } catch (ServiceException e) {
      return false;
    }
    if (next.state() instanceof State.Failed(_, RestoreRecord.Failure failure)) {
      LOG.warn("restore failed: id={} reason={}", next.id(), failure.detail());
    }
    return true;
  }

  private Event awaitCluster(UUID id) {
    try {
      Cluster cluster = deployment.creator().awaitReady(id, "the restored cluster");
      cluster.locator().awaitPorts();
      return new ClusterReady();
    } catch (ServiceException e) {
      return new ClusterNotReady(e.error(), deployment.isStopping());
    }
  }

  /** Returns the latest restores. May block on a read barrier. */
  public RestoreLog log() {
    registry.confirmRestores();
    return registry.restores();
  }

  /** Returns the progress of a restore that was started on this node. */
  Progress localProgress(UUID id) {
    Run run = current.get();
    return run != null && run.record.id().equals(id) ? run.progress : Progress.STOPPED;
  }

  int nodeId() {
    return deployment.nodes().map(nodes -> nodes.members().id()).orElse(0);
  }

  /** Cancels the local restore, and waits briefly for it to stop. */
  void close() {
    isClosed = true;
    Optional.ofNullable(current.get()).ifPresent(Run::awaitExit);
  }
}
