package io.ottla.cluster.runtime;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceResult;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCodec;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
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
 * The client side of a cluster's metadata group. It sends commands to the leader and keeps the
 * newest view of any replica. Thread-safe.
 *
 * <p>Every replica that applies a command publishes a view, and the view with the highest applied
 * index is kept. So the view never goes back when a broker restarts from an older checkpoint.
 */
final class MetadataGroup {
  private static final Logger LOG = LoggerFactory.getLogger(MetadataGroup.class);

  /** The pause between attempts. A refusal does not tell when another attempt would succeed. */
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /**
   * The longest wait for the outcome of a command once a newer leader is ready. The broker that led
   * before may have ended without an answer.
   */
  private static final Duration OLD_TERM_PATIENCE = Duration.ofSeconds(1);

  private final ReplicationGroup group;
  private final AtomicReference<ClusterView> view;
  private final Consumer<ClusterView> onChange;

  private volatile boolean current;

  /**
   * Starts with the empty view until a replica publishes one.
   *
   * @param onChange must be quick
   */
  MetadataGroup(ReplicationGroup group, ClusterView empty, Consumer<ClusterView> onChange) {

    this.group = group;
    this.view = new AtomicReference<>(empty);
    this.onChange = onChange;
  }

  ClusterView view() {
    return view.get();
  }

  /**
   * Returns whether the view holds every change that was ever confirmed. This is so once a leader
   * has applied all entries of older terms. From then on, each command is in the view before it is
   * answered. This holds only in a process that is alone.
   */
  boolean isCurrent() {

    if (!current && group.leadership().isPresent() && view.get().identity().isPresent()) {
      current = true;
    }
    return current;
  }

  /** Keeps the view if it is newer. Called by each replica's apply thread. */
  void publish(ClusterView candidate) {
    ClusterView before =
        view.getAndUpdate(
            seen -> candidate.appliedIndex() > seen.appliedIndex() ? candidate : seen);
    if (candidate.appliedIndex() > before.appliedIndex()) {
      onChange.accept(candidate);
    }
  }

  Optional<ReplicationGroup.Leadership> leadership() {
    return group.leadership();
  }

  /**
   * Replicates a command. Attempts that are certainly not appended are repeated until {@code
   * timeout} ends. After an unknown outcome, a command is repeated only if applying it twice has
   * the same effect as once. A second registration would be one that no client knows, and a late
   * alteration could undo another one.
   */
  ServiceResult<MetadataResult> submit(MetadataCommand command, Duration timeout) {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    boolean perhapsMade = false;
    String reason = "the metadata group has no leader";
    try {
      while (System.nanoTime() < deadlineNanos) {
        Optional<ReplicationGroup.Leadership> leadership = group.leadership();
        if (leadership.isPresent()) {
          switch (attempt(leadership.get().term(), command, deadlineNanos)) {
            case ReplicationGroup.ProposalOutcome.Applied applied -> {
              MetadataResult result = (MetadataResult) applied.result();
              return result instanceof MetadataResult.NotInitialized
                  ? ServiceResult.rejected(
                      ErrorCode.NOT_READY, "the cluster is still being created")
                  : ServiceResult.ok(result);
            }
            case ReplicationGroup.ProposalOutcome.NotAppended notAppended ->
                reason = notAppended.reason();
            case ReplicationGroup.ProposalOutcome.Unknown unknown -> {
              perhapsMade = true;
              reason = unknown.reason();
              if (!isRepeatable(command)) {
                return refused(true, reason);
              }
            }
          }
        }
        TimeUnit.NANOSECONDS.sleep(Math.clamp(deadlineNanos - System.nanoTime(), 0, RETRY_NANOS));
      }
    } catch (TimeoutException e) {
      perhapsMade = true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      perhapsMade = true;
    }
    return refused(perhapsMade, reason);
  }

  private static boolean isRepeatable(MetadataCommand command) {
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
          MetadataCommand.SkipIds _,
          MetadataCommand.SplitCells _,
          MetadataCommand.ReplaceQueue _ ->
          true;
      case MetadataCommand.AlterTopic _,
          MetadataCommand.RegisterConsumer _,
          MetadataCommand.RegisterProducer _ ->
          false;
    };
  }

  private static ServiceResult<MetadataResult> refused(boolean perhapsMade, String reason) {
    LOG.warn("metadata command not committed: reason={}", reason);
    return perhapsMade
        ? ServiceResult.rejected(
            ErrorCode.NOT_COMMITTED,
            "the change may or may not have been made: it was not committed in time")
        : ServiceResult.rejected(
            ErrorCode.NO_LEADER, "the metadata group has no leader; nothing was changed");
  }

  private ReplicationGroup.ProposalOutcome attempt(
      long term, MetadataCommand command, long deadlineNanos)
      throws InterruptedException, TimeoutException {
    CompletableFuture<ReplicationGroup.ProposalOutcome> submitted =
        group.submit(term, MetadataCodec.encode(command));
    while (true) {
      boolean isOld = group.leadership().filter(now -> now.term() > term).isPresent();
      long leftNanos = deadlineNanos - System.nanoTime();
      try {
        return submitted.get(
            Math.min(leftNanos, OLD_TERM_PATIENCE.toNanos()), TimeUnit.NANOSECONDS);
      } catch (TimeoutException e) {
        if (leftNanos <= OLD_TERM_PATIENCE.toNanos()) {
          throw e;
        }
        if (isOld) {
          return new ReplicationGroup.ProposalOutcome.Unknown(
              "its leader never said what became of it");
        }
      } catch (ExecutionException e) {
        throw new IllegalStateException("a submission never fails by exception", e);
      }
    }
  }
}
