package io.ottla.service.transaction;

import static io.ottla.state.transaction.TransactionResult.DONE;
import static io.ottla.state.transaction.TransactionResult.STALE_CURSOR;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.serving.append.AccumulatorLimits;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.consumer.offset.CommitOffsets;
import io.ottla.service.consumer.offset.CommitOffsets.PlannedCommit;
import io.ottla.service.consumer.offset.CommitRequest;
import io.ottla.service.coordinator.ConsumerLookup.ConsumerRef;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.coordinator.CoordinatorRuntime.DecisionContext;
import io.ottla.state.datagroup.DataGroupTransactions;
import io.ottla.state.group.GroupReply;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.limit.LimitExceeded;
import io.ottla.state.transaction.TransactionCommand.CommitTransaction;
import io.ottla.state.transaction.TransactionOutbox.TransactionPart;
import io.ottla.state.transaction.TransactionResult;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Consumer offsets that a transaction commits. The consumer group's coordinator decides the commit,
 * and replicates the transaction in the same entry.
 *
 * @param offsets the cursor, or the explicit offsets with their metadata, as text
 */
record OffsetInput(PlannedCommit plan, String offsets) implements TransactionInput {
  /** An upper bound on the size of an offset commit record, excluding its metadata. */
  private static final int MAX_OFFSET_RECORD_BYTES = 1500;

  /** An upper bound on the size of one metadata character after JSON escaping. */
  private static final int MAX_BYTES_PER_CHAR = 6;

  /**
   * Plans the commit, and returns it as an input.
   *
   * @throws IllegalArgumentException if the commit specifies neither a cursor nor explicit offsets
   */
  static OffsetInput of(CommitOffsets commit, CommitRequest.ByConsumer commitRequest) {
    String offsets =
        switch (commitRequest) {
          case CommitRequest.UpToCursor upTo -> upTo.cursor();
          case CommitRequest.Offsets explicit ->
              explicit.offsets().stream()
                  .map(offset ->
                      offset.topic().orElse("")
                          + "/"
                          + offset.partition()
                          + "@"
                          + offset.offset()
                          + ":"
                          + offset.metadata().orElse(""))
                  .collect(Collectors.joining(","));
          case CommitRequest.Position _ ->
              throw new IllegalArgumentException("a commit by position cannot be deduplicated");
        };
    return new OffsetInput(commit.plan(commitRequest), offsets);
  }

  @Override
  public ServingCluster cluster() {
    return plan.consumerRef().cluster();
  }

  @Override
  public String fingerprint() {
    return group() + "\n" + offsets;
  }

  private String group() {
    return plan.consumerRef().consumer().group();
  }

  @Override
  public boolean isUnique() {
    return false;
  }

  @Override
  public TransactionCoordinator selectCoordinator(
      TransactionCoordinators coordinators, List<TransactionPart> parts) {
    return coordinators.coordinatorFor(cluster(), group());
  }

  @Override
  public CoordinatorOutcome propose(
      TransactionCoordinator coordinator, CommitTransaction transaction) {
    long commitBytes =
        (long) plan.partitionCount() * MAX_OFFSET_RECORD_BYTES
            + (long) offsets.length() * MAX_BYTES_PER_CHAR;
    if (transaction.sizeBytes() + commitBytes > AccumulatorLimits.MAX_APPEND_BYTES
        || commitBytes > CoordinatorRuntime.MAX_RECORD_BYTES) {
      throw TransactionInput.tooLarge();
    }
    DataGroupTransactions state = coordinator.state();
    if (usesAutoCommit(coordinator, plan.consumerRef())) {
      throw ServiceException.invalid(
          "consumer_id",
          "this consumer auto-commits its offsets outside the transaction: create it with"
              + " auto_commit=false");
    }
    // Apply enforces the limit, but a rejection there would fail the other requests of the batch.
    Optional<LimitExceeded> exceeded = state.checkOutbox(transaction.parts());
    if (exceeded.isPresent()) {
      throw cluster().reject(exceeded.get()).retrySoon().exception();
    }
    try {
      return plan.runtime()
          .decideWithTransaction(transaction, context -> decideCommit(state, transaction, context))
          .value();
    } catch (ServiceException e) {
      throw e.code() == ErrorCode.COORDINATOR_CHANGED
          ? e.error().possiblyAppended().exception()
          : e;
    }
  }

  private static boolean usesAutoCommit(TransactionCoordinator coordinator, ConsumerRef consumer) {
    return coordinator
        .group()
        .localLeader()
        .flatMap(leader -> leader.groups().group(consumer.consumer().group()))
        .flatMap(group -> group.member(consumer.memberId()))
        .filter(member -> member.subscription().autoCommit())
        .isPresent();
  }

  /**
   * Decides the offset commit. A stale cursor is granted without records rather than denied, so
   * that the result waits for any pending proposal, which may contain an earlier attempt.
   */
  private Decision<CoordinatorOutcome> decideCommit(
      DataGroupTransactions state, CommitTransaction transaction, DecisionContext context) {
    TransactionResult dedupResult = state.checkCommit(transaction, context.nowMs());
    if (dedupResult != DONE) {
      return withoutRecords(dedupResult, 0);
    }
    boolean hasEvents = !transaction.parts().isEmpty();
    if (hasEvents && plan.cursorCommit().isPresent()) {
      Decision<Boolean> overlap =
          context.http().overlapsCommitted(plan.cursorCommit().get(), context.bounds());
      if (overlap.outcome() instanceof Decision.Granted<Boolean>(Boolean overlaps) && overlaps) {
        return withoutRecords(STALE_CURSOR, overlap.sequence());
      }
    }
    Decision<GroupReply.Committed> decision = plan.operation().apply(context);
    return switch (decision.outcome()) {
      case Decision.Denied<GroupReply.Committed>(var error) -> Decision.denied(error);
      case Decision.Granted<GroupReply.Committed>(var reply) ->
          new Decision<>(
              decision.records(),
              decision.sequence(),
              new Decision.Granted<>(
                  new CoordinatorOutcome(
                      hasEvents && decision.records().isEmpty() ? STALE_CURSOR : DONE,
                      Optional.of(plan.result(reply)))));
    };
  }

  private static Decision<CoordinatorOutcome> withoutRecords(
      TransactionResult result, long sequence) {
    return new Decision<>(
        List.of(),
        sequence,
        new Decision.Granted<>(new CoordinatorOutcome(result, Optional.empty())));
  }
}
