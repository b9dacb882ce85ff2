package io.ottla.cluster.api;

import io.ottla.cluster.serving.append.Accumulator;
import io.ottla.cluster.serving.dispatch.JobDispatcher;
import io.ottla.cluster.serving.dispatch.WorkerLender;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.DataCommand.OfTransaction;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupTable;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.queue.ScanTable.ScanProgress;
import io.ottla.state.transaction.TransactionCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.function.IntPredicate;

/**
 * A data group of a cluster, through which its partitions are written and read. Its leader may be
 * on another node. Thread-safe.
 */
public interface DataGroup {
  /**
   * Returns the group number, starting at 1. The broker with the same number is the preferred
   * leader.
   */
  int number();

  /**
   * Returns the underlying replication group, which reports a leader only if it is in this process.
   */
  ReplicationGroup replication();

  /** Returns the local or remote leader, or empty if none is known. Never blocks. */
  Optional<Leadership> leader();

  /**
   * Returns the id of the leader's node, or empty if it is unknown or the deployment is
   * single-node. Never blocks.
   */
  OptionalInt leaderNode();

  /** Returns whether the leader is known to be on another node. Never blocks. */
  boolean hasRemoteLeader();

  /**
   * Blocks until it is confirmed that no other node was the group's leader at the time of the call.
   *
   * @return false if leadership could not be confirmed within a few seconds
   */
  boolean confirmLeadership();

  /**
   * Runs a query on the leader and blocks for the result.
   *
   * @throws ServiceException a retriable error that names the cause. Times out after a few seconds
   */
  <T> T queryLeader(LeaderQuery<T> query);

  /** Like {@link #queryLeader}, for callers that can proceed without a result. */
  default <T> Optional<T> tryQueryLeader(LeaderQuery<T> query) {
    return ServiceResult.of(() -> queryLeader(query)).toOptional();
  }

  /** Returns the error for a query to a group that has no known leader. */
  static ServiceException noLeader(int number) {
    return ServiceError.of(
            ErrorCode.NO_LEADER, "data group " + number + " currently has no reachable leader")
        .retrySoon()
        .exception();
  }

  /**
   * Returns the error for a command that did not have its expected result, with the cause that the
   * accumulator or the leader reported.
   *
   * @param code determines whether and where the request is retried
   * @param context what has failed, such as "the offsets could not be stored"
   */
  static ServiceError commandFailed(ErrorCode code, String context, CommandResult result) {
    String cause =
        switch (result) {
          case CommandResult.NotAppended(_, String detail) -> detail;
          case CommandResult.Unknown(String detail) -> detail;
          case CommandResult.OverLimit _ -> "a limit on replicated state has been reached";
          default -> "the data group is not ready for the command";
        };
    return ServiceError.of(code, cause).withContext(context).retrySoon();
  }

  /**
   * Fetches the consumer groups that this data group coordinates, in pages. Each group is
   * consistent in itself.
   */
  default List<Group> consumerGroups() {
    List<Group> groups = new ArrayList<>();
    Optional<String> nextName = Optional.of("");
    while (nextName.isPresent()) {
      GroupTable.Page page = queryLeader(new LeaderQuery.ConsumerGroups(nextName.get()));
      groups.addAll(page.table().groups());
      nextName = page.nextName();
    }
    return groups;
  }

  /** Fetches one consumer group that this data group coordinates, if it exists. */
  default Optional<Group> consumerGroup(String name) {
    return queryLeader(new LeaderQuery.FindConsumerGroup(name)).group(name);
  }

  /** Returns the accumulator that batches concurrent appends into proposals for the leader. */
  Accumulator accumulator();

  /** Returns the dispatcher, which serves waiting queue workers while the leader is local. */
  JobDispatcher dispatcher();

  /** Returns what serves them while it is remote. Empty if the deployment is single-node. */
  default Optional<WorkerLender> lender() {
    return Optional.empty();
  }

  /**
   * Advances a partition's log start offset, and blocks for the result. This may take several
   * entries, so a failure can leave the offset short of the target. A retry is safe.
   *
   * @param toCommand returns the command for a step, which may add a condition
   * @return the result of the last entry
   * @throws ServiceException if the leader could not be queried
   */
  default CommandResult trim(
      PartitionId id,
      long targetOffset,
      Function<DataCommand.AdvanceLogStartOffset, DataCommand> toCommand) {
    while (true) {
      var step = queryLeader(new LeaderQuery.PlanTrim(id, targetOffset));
      CommandResult result = accumulator().submitAndAwait(List.of(toCommand.apply(step)));
      if (!result.equals(CommandResult.DONE) || step.newStartOffset() == targetOffset) {
        return result;
      }
    }
  }

  /**
   * Replicates the leader's scan position before a trim, so that filtered queues do not count the
   * events that they have just passed over as expired. Blocks. A failure affects only that count,
   * so it does not prevent the trim.
   */
  default void replicateScanProgress(QueueKey partitionKey, ScanProgress progress) {
    accumulator()
        .submitAndAwait(List.of(new DataCommand.OfQueue(partitionKey, progress.toCommand())));
  }

  /**
   * Submits commands that return no value, and blocks until they are applied.
   *
   * @throws ServiceException {@code NO_LEADER} with the cause if they are not known to have been
   *     applied
   */
  default void execute(List<? extends DataCommand> commands) {
    CommandResult result = accumulator().submitAndAwait(commands);
    if (!result.equals(CommandResult.DONE)) {
      throw commandFailed(ErrorCode.NO_LEADER, "data group " + number() + " is unavailable", result)
          .exception();
    }
  }

  /** Submits a transaction command and waits up to 30 seconds for its result. */
  default CommandResult submit(TransactionCommand command) {
    return accumulator().submitAndAwait(List.of(OfTransaction.of(command)));
  }

  /**
   * Returns a reader of the leader's partitions, or empty if no leader is ready. The reader sees
   * every append that was acknowledged before this call.
   *
   * <p>In a multi-node deployment this blocks on a read barrier, so the caller must not hold a
   * lock.
   */
  Optional<PartitionReader> leaderReader();

  /**
   * Like {@link #leaderReader()}, but only guarantees to see appends acknowledged before the given
   * time, so that all reads of a request can use the same read barrier. Later appends become
   * visible by the time they wake a {@link PartitionWaiters waiter}.
   *
   * @param sinceNanos a time on the {@link System#nanoTime} scale, typically the start of the
   *     request
   */
  Optional<PartitionReader> leaderReader(long sinceNanos);

  /**
   * Non-blocking variant of {@link #leaderReader(long)}. If a read barrier is still needed, starts
   * it for a later call and returns empty.
   */
  Optional<PartitionReader> tryLeaderReader(long sinceNanos);

  /**
   * Returns the error of the latest read barrier on the current remote leader, if it failed. That
   * explains why {@link #leaderReader()} is empty although there is a leader. Never blocks.
   */
  default Optional<ServiceError> readBarrierError() {
    return Optional.empty();
  }

  /**
   * Returns a reader of the most advanced running replica whose state is known to be valid. It
   * serves stateless reads while no leader is ready. Always empty in a multi-node deployment, where
   * another node may be the leader.
   */
  Optional<PartitionReader> mostRecentReader();

  /**
   * Returns the leader's reader, falling back to {@link #mostRecentReader}. Intended for statistics
   * and describe requests, for which either source is acceptable.
   */
  default Optional<PartitionReader> anyReader() {
    return leaderReader().or(this::mostRecentReader);
  }

  /**
   * Returns why large writes are currently rejected for lack of disk space, or empty if they are
   * not. They are rejected if too few of the group's brokers can write, and freeing disk space
   * would change that. Cheap to call.
   */
  Optional<String> diskFullReason();

  /**
   * Returns the leader replica, for tasks that run on the leader. Empty unless a leader is ready in
   * this process.
   */
  Optional<LeaderReplica> localLeader();

  /**
   * Returns the state of a running replica in this process whose broker id matches. A follower's
   * state may be stale.
   */
  Optional<LeaderReplica> localReplica(IntPredicate brokerId);
}
