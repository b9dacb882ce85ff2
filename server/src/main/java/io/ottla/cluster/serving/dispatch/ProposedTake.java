package io.ottla.cluster.serving.dispatch;

import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.queue.QueueResult.AckAndTakeResult;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.util.Optional;

/**
 * The outcome of a take that a leader has proposed for a waiting worker. Immutable.
 *
 * @param result empty if the take is not known to have been applied. The worker must then submit
 *     the same command again, which is idempotent
 * @param firstBatches what a remote leader has read at the first leased offset, if that is small
 */
public record ProposedTake(
    QueueKey key, Optional<AckAndTakeResult> result, Optional<PartitionRead> firstBatches) {
  /** Returns the outcome of a take in a partition. */
  public static ProposedTake of(QueueKey key, CommandResult result) {
    return new ProposedTake(
        key,
        result instanceof CommandResult.QueueOutcome(AckAndTakeResult taken)
            ? Optional.of(taken)
            : Optional.empty(),
        Optional.empty());
  }

  boolean mayHaveLeased() {
    return result.isEmpty() || !result.get().delivered().isEmpty();
  }
}
