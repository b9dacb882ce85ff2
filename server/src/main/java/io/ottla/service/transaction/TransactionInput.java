package io.ottla.service.transaction;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.serving.append.AccumulatorLimits;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.consumer.offset.CommitResult;
import io.ottla.state.transaction.TransactionCommand.CommitTransaction;
import io.ottla.state.transaction.TransactionOutbox.TransactionPart;
import io.ottla.state.transaction.TransactionResult;
import java.util.List;
import java.util.Optional;

/**
 * What an HTTP transaction has consumed, and commits together with its events. Used only by {@link
 * PublishAndCommit}. Immutable.
 */
sealed interface TransactionInput permits NoInput, LeaseInput, OffsetInput {
  /**
   * The coordinator's decision.
   *
   * @param commit the result of the offset commit; empty if there was none
   */
  record CoordinatorOutcome(TransactionResult result, Optional<CommitResult> commit) {}

  /** Returns the cluster in which the transaction runs. */
  ServingCluster cluster();

  /** Returns a text that identifies the consumed events, and is empty if there are none. */
  String fingerprint();

  /**
   * Returns whether the fingerprint identifies one delivery, as a lease does. Offsets do not,
   * because they can be replayed.
   */
  boolean isUnique();

  /**
   * Returns the coordinator of the transaction.
   *
   * @param parts needed only if the transaction has no input, key or sequence
   */
  TransactionCoordinator selectCoordinator(
      TransactionCoordinators coordinators, List<TransactionPart> parts);

  /** Proposes the transaction together with this input, and blocks until it is decided. */
  CoordinatorOutcome propose(TransactionCoordinator coordinator, CommitTransaction transaction);

  /** Submits a command that contains the whole transaction, and blocks until it is decided. */
  static CoordinatorOutcome submit(TransactionCoordinator coordinator, CommitTransaction command) {
    if (command.sizeBytes() > AccumulatorLimits.MAX_APPEND_BYTES) {
      throw tooLarge();
    }
    return new CoordinatorOutcome(coordinator.submit(command).result(), Optional.empty());
  }

  /** Returns the error for a transaction that does not fit into one Raft entry. */
  static ServiceException tooLarge() {
    return new ServiceException(
        ErrorCode.BATCH_TOO_LARGE,
        "a transaction must not exceed 3.5 MiB, including its compressed events and offset"
            + " commits");
  }
}
