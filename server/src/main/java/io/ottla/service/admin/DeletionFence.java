package io.ottla.service.admin;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.EndOffsets;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.result.Consequence;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.queue.QueueLosses;
import io.ottla.service.transaction.Outboxes;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.DataCommand.FenceAppends;
import io.ottla.state.metadata.MetadataCommand.DeleteTopic;
import io.ottla.state.metadata.Topic;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Stops the writes to a topic that is about to be deleted, so that its events and jobs can be
 * counted and backed up. Not thread-safe.
 *
 * <p>Invariant: if the command has end offsets, they cover every event that was ever acknowledged,
 * and its counts cover every job. A healthy backup then has a restore point with all of them.
 * Neither an unavailable data group nor the bucket prevents the command.
 *
 * <p>It fences all data groups, since each can coordinate a transaction.
 */
final class DeletionFence {
  /** Leaves enough of the fence's duration to commit the deletion. */
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private static final CommandResult TIMED_OUT = new CommandResult.Unknown("it did not respond");

  private final Cluster cluster;
  private final Topic topic;
  private final long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
  private final long fencedUntilMs;

  /** The result of the latest attempt in each data group. */
  private final Map<Integer, CommandResult> results = new HashMap<>();

  /** Whether all groups are fenced, and have delivered the transactions that they had committed. */
  private boolean isComplete;

  private DeletionFence(Cluster cluster, Topic topic) {
    this.cluster = cluster;
    this.topic = topic;
    this.fencedUntilMs = cluster.clock().millis() + FenceAppends.DURATION_MS;
  }

  /** Fences all available data groups, because any of them can coordinate a transaction. Blocks. */
  static DeletionFence set(Cluster cluster, Topic topic) {
    var fence = new DeletionFence(cluster, topic);
    try {
      LeaderRetry.run(cluster, fence::attempt);
    } catch (ServiceException _) {
      return fence; // An unavailable group does not prevent the deletion.
    }
    fence.isComplete =
        Outboxes.of(cluster).awaitDelivery(cluster.clock().millis(), fence.deadlineNanos);
    return fence;
  }

  private void attempt() {
    Map<Integer, CompletableFuture<CommandResult>> pending = new HashMap<>();
    for (DataGroup group : cluster.dataGroups()) {
      CommandResult earlier = results.get(group.number());
      if (!CommandResult.DONE.equals(earlier) && !TIMED_OUT.equals(earlier)) {
        pending.put(group.number(), submit(group, true, remaining()));
      }
    }
    pending.forEach((group, result) -> results.put(group, result.join()));
    requireFenced();
  }

  private CompletableFuture<CommandResult> submit(
      DataGroup group, boolean isFenced, Duration timeout) {
    return group
        .accumulator()
        .submit(List.of(new FenceAppends(topic.id(), isFenced)))
        .copy()
        .completeOnTimeout(TIMED_OUT, timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  private Duration remaining() {
    return Duration.ofNanos(deadlineNanos - System.nanoTime());
  }

  /**
   * A guard without consequences, which fails with a retriable error unless every acknowledged
   * event has reached the topic.
   */
  List<Consequence> requireComplete() {
    if (!isComplete) {
      throw new ServiceException(
          ErrorCode.NO_LEADER,
          "the jobs of topic %s cannot be counted, because a data group is unavailable or has undelivered transactions"
              .formatted(topic.name()));
    }
    return List.of();
  }

  private void requireFenced() {
    results.forEach((group, result) -> {
      if (!result.equals(CommandResult.DONE)) {
        throw DataGroup.commandFailed(
                ErrorCode.NO_LEADER, "data group " + group + " is unavailable", result)
            .exception();
      }
    });
  }

  /** Counts what the topic contains, writes a restore point, and returns the command. Blocks. */
  DeleteTopic prepareCommand(QueueLosses losses) {
    Optional<DeleteTopic> complete =
        isComplete
            ? ServiceResult.of(() -> LeaderRetry.call(cluster, () -> countAll(losses))).toOptional()
            : Optional.empty();
    DeleteTopic command =
        complete.orElseGet(() -> new DeleteTopic(topic.id(), losses.countBySource(), List.of(), 0));
    var _ = cluster.backup().flush(remaining());
    return command;
  }

  private DeleteTopic countAll(QueueLosses losses) {
    List<Long> endOffsets = EndOffsets.of(cluster, topic);
    Map<Long, Long> jobs = losses.countAllBySource();
    return new DeleteTopic(topic.id(), jobs, endOffsets, fencedUntilMs);
  }

  /** Lets the writes resume. Blocks. Where that fails, the fence ends by itself. */
  void remove() {
    cluster.dataGroups().stream()
        .map(group -> submit(group, false, TIMEOUT))
        .toList()
        .forEach(CompletableFuture::join);
  }
}
