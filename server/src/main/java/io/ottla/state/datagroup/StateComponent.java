package io.ottla.state.datagroup;

import io.ottla.state.limit.UsageReport;
import io.ottla.state.partition.PartitionId;
import java.io.IOException;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Replicated state of a data group that has its own section in a {@link DataGroupCheckpoint}.
 * {@link DataGroupStateMachine} calls each lifecycle method on all components, on the apply thread.
 *
 * <p>There are no default methods, so a new component has to handle every event explicitly.
 */
sealed interface StateComponent
    permits AppendFences,
        DataGroupAttempts,
        DataGroupConsumers,
        DataGroupErasures,
        DataGroupLimits,
        DataGroupQueues,
        DataGroupReceipts,
        DataGroupTransactions,
        IdLogs,
        PartitionCountFences,
        CompactionHistories {
  /**
   * Identifies a component's section. Ordinals are persisted, so add new constants only at the end.
   */
  enum Tag {
    GROUPS,
    QUEUES,
    TRANSACTIONS,
    LIMITS,
    RECEIPTS,
    PARTITION_COUNT_FENCES,
    COMPACTION_HISTORIES,
    WEBHOOK_ATTEMPTS,
    APPEND_FENCES,
    ERASURES,
    /** Feature level 1 lacks it, so an empty section is left out. */
    ID_LOGS
  }

  Tag tag();

  /**
   * Takes a snapshot that later commands do not change.
   *
   * @return the snapshot's serializer, which any thread may call. It returns the same bytes on
   *     every replica, and may return an empty array if there is no state
   */
  Supplier<byte[]> capture();

  /**
   * Loads the initial state. Called once, after the partitions and producers are restored.
   *
   * @param section the output of {@link #capture} or {@link #split}; empty if there is no state
   * @throws IOException if the section is corrupt or has a newer format
   */
  void restore(byte[] section) throws IOException;

  /**
   * Transfers the state of some partitions to a new data group.
   *
   * @param child the number of the new data group
   * @param groupCount the number of data groups in the cluster after the split
   * @param moved the partitions that move to the child
   * @return the section from which the child's component is restored
   */
  byte[] split(int child, int groupCount, Set<PartitionId> moved);

  /** Discards the state of a partition that is removed from this data group. */
  void dropPartition(PartitionId partition);

  /** Discards the state of a partition's records below its new log start offset. */
  void trim(PartitionId partition, long startOffset);

  /**
   * Discards the state of a partition's erased records, and whatever could quote them.
   *
   * @param offsets at least one, strictly ascending. Each had a record until now
   */
  void erase(PartitionId partition, long[] offsets);

  /** Adds the usage of each kind of state in this component to a report. Any thread may call it. */
  void reportUsage(UsageReport report);
}
