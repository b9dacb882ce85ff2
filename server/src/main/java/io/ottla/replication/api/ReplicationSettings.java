package io.ottla.replication.api;

import java.time.Duration;

/**
 * Replication settings that differ between production and tests. Fixed settings are in {@code
 * RaftSettings}. Immutable.
 *
 * @param electionTimeoutMin the minimum interval at which a follower checks for contact from a
 *     leader. Without contact, it starts an election
 * @param electionTimeoutMax the maximum of that interval. An election starts within twice this time
 *     after a crash. A leader that has lost its majority also remains leader for this long
 * @param firstElectionTimeoutMin the minimum timeout for the first election after startup, when no
 *     leader can exist yet
 * @param firstElectionTimeoutMax the maximum timeout for the first election
 * @param journalSegmentBytes the size at which a journal segment is rolled. Only entire segments
 *     are purged. It is reduced on small heaps (see {@link #maxJournalSegmentBytes})
 * @param journalPreallocateBytes the increment in which a segment is preallocated with zeros, so
 *     that a flush does not change the file size. Large increments waste writes on zeros that are
 *     soon overwritten
 * @param checkpointIntervalBytes the number of journal bytes that triggers a checkpoint; bounds
 *     replay at startup. A small heap has smaller checkpoints, and so takes them more often
 * @param checkpointInterval the time after which a checkpoint is taken if any entry was applied;
 *     bounds replay for low-traffic groups. A checkpoint that is larger than those entries is
 *     deferred
 * @param lagRetentionBytes the journal size up to which entries are retained for a lagging
 *     follower; beyond it, the follower is rebuilt
 * @param lagRetentionEntries the same limit as an entry count. It is reduced on small heaps,
 *     because Ratis holds metadata for each entry in memory (see {@link #maxRetainedEntries})
 * @param stallTimeout the time without progress after which a journal, state machine or maintenance
 *     task is stalled. A leader with a stalled journal or state machine transfers leadership, and
 *     its broker fails if it is still the leader after twice this time. A stalled maintenance task
 *     is only reported
 * @param leaderBalanceInterval the interval at which a leader checks whether leadership can return
 *     to the preferred broker
 * @param erasureDeadline the maximum age of the entries in a data group's journal
 */
public record ReplicationSettings(
    Duration electionTimeoutMin,
    Duration electionTimeoutMax,
    Duration firstElectionTimeoutMin,
    Duration firstElectionTimeoutMax,
    long journalSegmentBytes,
    long journalPreallocateBytes,
    long checkpointIntervalBytes,
    Duration checkpointInterval,
    long lagRetentionBytes,
    int lagRetentionEntries,
    Duration stallTimeout,
    Duration leaderBalanceInterval,
    ErasureDeadline erasureDeadline) {
  private static final long MIB = 1024 * 1024;

  /** Heap that Ratis uses per unpurged entry: map key, map node, record and header. */
  private static final int ENTRY_HEAP_BYTES = 160;

  private static final int MIN_RETAINED_ENTRIES = 5_000;

  /** Returns the production settings for brokers that share one process. */
  public static ReplicationSettings production() {
    return new ReplicationSettings(
        Duration.ofMillis(700),
        Duration.ofMillis(1_300),
        Duration.ofMillis(100),
        Duration.ofMillis(300),
        8 * MIB,
        MIB / 2,
        Math.min(64 * MIB, Runtime.getRuntime().maxMemory() / 8),
        Duration.ofSeconds(30),
        512 * MIB,
        100_000,
        Duration.ofSeconds(10),
        Duration.ofMillis(100),
        ErasureDeadline.DEFAULT);
  }

  /**
   * Returns a copy for groups with one replica, which need not wait for other candidates at
   * startup.
   */
  public ReplicationSettings forSingleReplica() {
    return new ReplicationSettings(
        electionTimeoutMin,
        electionTimeoutMax,
        Duration.ofMillis(10),
        Duration.ofMillis(20),
        journalSegmentBytes,
        journalPreallocateBytes,
        checkpointIntervalBytes,
        checkpointInterval,
        lagRetentionBytes,
        lagRetentionEntries,
        stallTimeout,
        leaderBalanceInterval,
        erasureDeadline);
  }

  /** Returns a copy with the given deadline, and with checkpoints frequent enough to meet it. */
  public ReplicationSettings withErasureDeadline(ErasureDeadline deadline) {
    Duration maxInterval = deadline.checkInterval();
    return new ReplicationSettings(
        electionTimeoutMin,
        electionTimeoutMax,
        firstElectionTimeoutMin,
        firstElectionTimeoutMax,
        journalSegmentBytes,
        journalPreallocateBytes,
        checkpointIntervalBytes,
        checkpointInterval.compareTo(maxInterval) < 0 ? checkpointInterval : maxInterval,
        lagRetentionBytes,
        lagRetentionEntries,
        stallTimeout,
        leaderBalanceInterval,
        deadline);
  }

  /**
   * Returns the size at which this process rolls a journal segment. Ratis keeps the entries of the
   * open segment on the heap, and those of a closed one until they are applied and replicated. The
   * replicas of a process share new entries, but each has its own copy of those that it reads from
   * disk, as in the replay at startup.
   */
  public long maxJournalSegmentBytes() {
    return Math.min(journalSegmentBytes, Runtime.getRuntime().maxMemory() / 64);
  }

  /**
   * Returns the maximum number of unpurged entries per replica. The replicas of a cluster share one
   * eighth of the heap for Ratis' per-entry metadata, but the heap limit is never lower than a few
   * thousand entries per replica.
   *
   * @param replicaCount the number of the cluster's replicas in this process
   */
  public int maxRetainedEntries(int replicaCount) {
    long entriesPerReplica =
        Runtime.getRuntime().maxMemory() / 8 / ENTRY_HEAP_BYTES / Math.max(1, replicaCount);
    return (int) Math.min(lagRetentionEntries, Math.max(MIN_RETAINED_ENTRIES, entriesPerReplica));
  }
}
