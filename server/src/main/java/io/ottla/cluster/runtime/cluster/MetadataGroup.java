package io.ottla.cluster.runtime.cluster;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCodec;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.schema.SchemaChange;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Client for a cluster's metadata group. Submits commands to the leader and caches the latest view
 * of any replica. Thread-safe.
 *
 * <p>Each replica publishes a view after applying a command, and the view with the highest applied
 * index wins. The cached view therefore does not regress when a broker restarts from an older
 * checkpoint.
 */
final class MetadataGroup {
  private static final Logger LOG = LoggerFactory.getLogger(MetadataGroup.class);

  /** A fixed backoff, because a rejection does not indicate when a retry would succeed. */
  private static final long RETRY_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /**
   * How long to keep waiting for a command's outcome once a newer leader is ready. The old leader
   * may have stopped without responding.
   */
  private static final Duration OLD_TERM_TIMEOUT = Duration.ofSeconds(1);

  private final ReplicationGroup group;
  private final AtomicReference<ClusterView> view;
  private final Consumer<ClusterView> onChange;

  private volatile boolean current;
  private volatile boolean isClosed;

  /**
   * Creates a client that serves {@code initialView} until a replica publishes a view.
   *
   * @param onChange called with each newer view; must not block
   */
  MetadataGroup(ReplicationGroup group, ClusterView initialView, Consumer<ClusterView> onChange) {

    this.group = group;
    this.view = new AtomicReference<>(initialView);
    this.onChange = onChange;
  }

  ClusterView view() {
    return view.get();
  }

  /**
   * Returns whether the view includes every acknowledged change. That becomes true once a leader
   * has applied all entries of earlier terms. From then on, each command is in the view before it
   * is acknowledged. Valid only in a single-node deployment.
   */
  boolean isCurrent() {

    if (!current && group.leadership().isPresent() && view.get().identity().isPresent()) {
      current = true;
    }
    return current;
  }

  /** Keeps the view if it is newer. Called by each replica's apply thread. */
  void publish(ClusterView candidate) {
    ClusterView previous =
        view.getAndUpdate(
            existing -> candidate.appliedIndex() > existing.appliedIndex() ? candidate : existing);
    if (candidate.appliedIndex() > previous.appliedIndex()) {
      onChange.accept(candidate);
    }
  }

  Optional<ReplicationGroup.Leadership> leadership() {
    return group.leadership();
  }

  /**
   * Replicates a command and blocks for its result. Attempts that were definitely not appended are
   * retried until {@code timeout} expires. After an unknown outcome, only idempotent commands are
   * retried: a duplicate registration would be orphaned, and a late alteration could undo a newer
   * one.
   */
  MetadataResult submit(MetadataCommand command, Duration timeout) {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    boolean isInDoubt = false;
    String reason = "the metadata group has no reachable leader";
    try {
      while (System.nanoTime() - deadlineNanos < 0 && !isClosed) {
        Optional<ReplicationGroup.Leadership> leadership = group.leadership();
        if (leadership.isPresent()) {
          switch (attempt(leadership.get().term(), command, deadlineNanos)) {
            case ReplicationGroup.ProposalOutcome.Applied applied -> {
              if (applied.result() instanceof MetadataResult.NotInitialized) {
                throw new ServiceException(
                    ErrorCode.NOT_READY, "the cluster is still being created");
              }
              return (MetadataResult) applied.result();
            }
            case ReplicationGroup.ProposalOutcome.NotAppended notAppended ->
                reason = notAppended.reason();
            case ReplicationGroup.ProposalOutcome.Unknown unknown -> {
              isInDoubt = true;
              reason = unknown.reason();
              if (!isIdempotent(command)) {
                throw notCommitted(true, reason);
              }
            }
          }
        }
        TimeUnit.NANOSECONDS.sleep(
            Math.clamp(deadlineNanos - System.nanoTime(), 0, RETRY_BACKOFF_NANOS));
      }
    } catch (TimeoutException e) {
      isInDoubt = true;
      reason = "it was not committed in time";
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      isInDoubt = true;
      reason = "the server is stopping";
    }
    throw notCommitted(isInDoubt, reason);
  }

  /** Ends the retries of all current and future commands, whose failures are then not logged. */
  void close() {
    isClosed = true;
  }

  /** Replicates a command once, only in the given term, and returns whether it was applied. */
  boolean submitInTerm(long term, MetadataCommand command, Duration timeout) {
    try {
      return attempt(term, command, System.nanoTime() + timeout.toNanos())
          instanceof ReplicationGroup.ProposalOutcome.Applied;
    } catch (TimeoutException e) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private static boolean isIdempotent(MetadataCommand command) {
    return switch (command) {
      case MetadataCommand.InitializeCluster _,
          MetadataCommand.CreateTopic _,
          MetadataCommand.DeleteTopic _,
          MetadataCommand.UnregisterConsumer _,
          MetadataCommand.AllocateProducerIds _,
          MetadataCommand.ExpireProducers _,
          MetadataCommand.BeginRestore _,
          MetadataCommand.FinishRestore _,
          MetadataCommand.AbandonRestore _,
          MetadataCommand.PutTopics _,
          MetadataCommand.MarkRecovery _,
          MetadataCommand.StartErasure _,
          MetadataCommand.CompleteErasure _,
          MetadataCommand.ReopenErasures _,
          MetadataCommand.ExpireErasures _,
          MetadataCommand.PutErasures _,
          MetadataCommand.SkipIds _,
          MetadataCommand.SetBackupDamage _,
          MetadataCommand.SetBackupWriters _,
          MetadataCommand.RecordRejectedTopic _,
          MetadataCommand.SetLimits _,
          MetadataCommand.SplitCells _,
          MetadataCommand.ReplaceIncomingWebhook _,
          MetadataCommand.ReplaceSchedule _,
          MetadataCommand.CreateQueues _,
          MetadataCommand.ReplaceQueue _ ->
          true;
      // The retry of a successful deletion would be reported as a deletion of nothing.
      case MetadataCommand.ChangeSchemas schemas ->
          !(schemas.change() instanceof SchemaChange.DeleteVersions);
      case MetadataCommand.AlterTopic _,
          MetadataCommand.RegisterConsumer _,
          MetadataCommand.RegisterProducer _ ->
          false;
    };
  }

  private ServiceException notCommitted(boolean isInDoubt, String reason) {
    if (!isClosed) {
      LOG.warn("metadata command not committed: reason={}", reason);
    }
    if (isInDoubt) {
      return new ServiceException(
          ErrorCode.NOT_COMMITTED, "the change may or may not have been applied: " + reason);
    }
    return new ServiceException(ErrorCode.NO_LEADER, reason + "; nothing was changed");
  }

  private ReplicationGroup.ProposalOutcome attempt(
      long term, MetadataCommand command, long deadlineNanos)
      throws InterruptedException, TimeoutException {
    CompletableFuture<ReplicationGroup.ProposalOutcome> future =
        group.submit(term, MetadataCodec.encode(command));
    while (true) {
      boolean hasNewerLeader =
          group.leadership().filter(leader -> leader.term() > term).isPresent();
      long remainingNanos = deadlineNanos - System.nanoTime();
      try {
        return future.get(
            Math.min(remainingNanos, OLD_TERM_TIMEOUT.toNanos()), TimeUnit.NANOSECONDS);
      } catch (TimeoutException e) {
        if (remainingNanos <= OLD_TERM_TIMEOUT.toNanos()) {
          throw e;
        }
        if (hasNewerLeader) {
          return new ReplicationGroup.ProposalOutcome.Unknown(
              "the previous leader did not report an outcome");
        }
      } catch (ExecutionException e) {
        throw new IllegalStateException("a submission must not complete exceptionally", e);
      }
    }
  }
}
