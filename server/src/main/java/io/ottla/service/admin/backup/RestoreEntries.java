package io.ottla.service.admin.backup;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.PartitionWaiters.Waiter;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.DataCommand.OfPartition;
import io.ottla.state.partition.PartitionId;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Has a cluster's data groups apply the commands of a restore. These commands may be repeated, so
 * an attempt of unknown outcome is made again. Used by one thread.
 */
final class RestoreEntries {
  /** The longest time for which a group may refuse a command, such as during elections. */
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private static final Duration PAUSE = Duration.ofMillis(50);

  private final Cluster cluster;

  RestoreEntries(Cluster cluster) {
    this.cluster = cluster;
  }

  /**
   * Applies commands of one partition together.
   *
   * @throws RestoreRejectedException if the group takes them in no attempt, or its disks are full
   */
  void apply(int group, List<? extends OfPartition> commands)
      throws RestoreRejectedException, InterruptedIOException {
    DataGroup dataGroup = cluster.dataGroup(group);
    PartitionId partition =
        new PartitionId(commands.getFirst().topicId(), commands.getFirst().partition());
    long startNanos = System.nanoTime();
    try (Waiter waiter = cluster.waiters().register(List.of(partition))) {
      while (true) {
        requireOpen(partition.topicId());
        Optional<String> shortage = dataGroup.diskFullReason();
        if (shortage.isPresent()) {
          throw new RestoreRejectedException(ServiceError.diskFull(shortage.get()));
        }
        String reason =
            switch (dataGroup.accumulator().submitAndAwait(commands)) {
              case CommandResult.Done _ -> "";
              case CommandResult.Unknown(String why) -> why;
              case CommandResult.NotAppended refused -> reasonToRepeat(refused);
              case CommandResult other ->
                  throw new IllegalStateException("a restore gave " + other);
            };
        if (reason.isEmpty()) {
          return;
        }
        if (System.nanoTime() - startNanos > PATIENCE.toNanos()) {
          throw new RestoreRejectedException(
              ServiceError.of(ErrorCode.NOT_READY, "data group %d: %s".formatted(group, reason)));
        }
        waiter.await(PAUSE.toNanos());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the server is stopping");
    }
  }

  /** Throws if the metadata has abandoned the restore of this topic. */
  void requireOpen(UUID topicId) throws RestoreRejectedException {
    if (cluster.view().restoringTopic(topicId).isEmpty()) {
      throw abandoned();
    }
  }

  /** Returns the refusal of a restore that the metadata has abandoned. */
  static RestoreRejectedException abandoned() {
    return new RestoreRejectedException(
        ServiceError.of(
            ErrorCode.NOT_READY,
            "another node has led meanwhile, so nothing was restored: send the backup again"));
  }

  /** Checks the invariant of a restore: the store refuses no batch at its old offset. */
  private static String reasonToRepeat(CommandResult.NotAppended refused)
      throws RestoreRejectedException {
    return switch (refused.reason()) {
      case NO_SUCH_PARTITION -> throw abandoned(); // the view here may not show it yet
      case INVALID_BATCH, DOES_NOT_APPLY ->
          throw new IllegalStateException("a restored partition is not as expected: " + refused);
      default -> refused.detail();
    };
  }
}
