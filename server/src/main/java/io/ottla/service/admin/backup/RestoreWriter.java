package io.ottla.service.admin.backup;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.PartitionWaiters.Waiter;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.DataCommand.OfPartition;
import io.ottla.state.partition.PartitionId;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Submits the commands of a restore to a cluster's data groups. The commands are idempotent, so an
 * attempt with an unknown outcome is retried. Not thread-safe.
 */
final class RestoreWriter {
  /** How long to retry while a group rejects a command, for example during an election. */
  private static final Duration RETRY_TIMEOUT = Duration.ofMinutes(1);

  private static final Duration RETRY_BACKOFF = Duration.ofMillis(50);

  private final Cluster cluster;

  RestoreWriter(Cluster cluster) {
    this.cluster = cluster;
  }

  /**
   * Submits commands for one partition together, and blocks until they are applied.
   *
   * @throws ServiceException if the retries time out, the group's disks are full, or the restore
   *     was abandoned
   */
  void apply(int group, List<? extends OfPartition> commands) throws InterruptedIOException {
    DataGroup dataGroup = cluster.dataGroup(group);
    PartitionId partition =
        new PartitionId(commands.getFirst().topicId(), commands.getFirst().partition());
    long startNanos = System.nanoTime();
    try (Waiter waiter = cluster.waiters().register(List.of(partition))) {
      while (true) {
        requireInProgress(partition.topicId());
        Optional<String> diskFullReason = dataGroup.diskFullReason();
        if (diskFullReason.isPresent()) {
          throw ServiceError.diskFull(diskFullReason.get()).exception();
        }
        String reason =
            switch (dataGroup.accumulator().submitAndAwait(commands)) {
              case CommandResult.Done _ -> "";
              case CommandResult.Unknown(String detail) -> detail;
              case CommandResult.OverLimit(var exceeded) ->
                  throw cluster.reject(exceeded).exception();
              case CommandResult.NotAppended notAppended -> retryReason(notAppended);
              case CommandResult other ->
                  throw new IllegalStateException(
                      "unexpected result of a restore command: " + other);
            };
        if (reason.isEmpty()) {
          return;
        }
        if (System.nanoTime() - startNanos > RETRY_TIMEOUT.toNanos()) {
          throw new ServiceException(
              ErrorCode.NOT_READY, "data group %d: %s".formatted(group, reason));
        }
        waiter.await(RETRY_BACKOFF.toNanos());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the server is stopping");
    }
  }

  /** Throws if the metadata group has abandoned the restore of the topic. */
  void requireInProgress(UUID topicId) {
    if (cluster.view().restoringTopic(topicId).isEmpty()) {
      throw abandonedError();
    }
  }

  /** Returns the exception for a restore that the metadata group has abandoned. */
  static ServiceException abandonedError() {
    return new ServiceException(
        ErrorCode.NOT_READY,
        "leadership moved to another node during the restore, so nothing was restored:"
            + " repeat it");
  }

  /**
   * Returns the reason for a retriable rejection, and throws for any other. Invariant: the state
   * machine never rejects a restored batch at its original offset.
   */
  private static String retryReason(CommandResult.NotAppended notAppended) {
    return switch (notAppended.reason()) {
      case NO_SUCH_PARTITION -> throw abandonedError(); // local metadata may be stale
      case INVALID_BATCH, DOES_NOT_APPLY ->
          throw new IllegalStateException(
              "unexpected state of a restored partition: " + notAppended);
      default -> notAppended.detail();
    };
  }
}
