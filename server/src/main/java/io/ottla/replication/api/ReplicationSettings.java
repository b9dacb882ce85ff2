package io.ottla.replication.api;

import java.time.Duration;

/**
 * The settings that may differ between production and tests. {@code RaftSettings} holds what never
 * differs. Immutable.
 *
 * @param electionTimeoutMin the shortest interval at which a follower checks whether it has heard
 *     from a leader. If it has not, it stands for election
 * @param electionTimeoutMax the longest such interval. An election begins at most twice this time
 *     after a crash. A leader without a majority also goes on for this long
 * @param firstElectionTimeoutMin the shortest interval for the first election after a start, when
 *     no leader can exist yet
 * @param firstElectionTimeoutMax the longest interval for that first election
 * @param journalSegmentBytes the size at which a journal file is closed. Only whole files are
 *     purged, and the entries of the open file and of one closed file stay in memory
 * @param journalPreallocateBytes the size of the steps in which a journal file is filled with zeros
 *     ahead, so that a flush does not change the file's size. Large steps write zeros to the disk
 *     that are soon replaced
 * @param checkpointEveryBytes the number of journalled bytes after which a checkpoint is taken;
 *     limits the replay at a start
 * @param checkpointEvery the time after which a checkpoint is taken if anything was applied; limits
 *     the replay of quiet groups
 * @param keepForLaggingBytes the journal size up to which the others keep entries for a follower
 *     that lags; above it, that follower is rebuilt
 * @param keepForLaggingEntries the same limit as a number of entries, or fewer if the heap is small
 *     (see {@link #keptEntries}). The engine keeps some data of each entry in memory
 * @param stalledAfter the time after which a journal, an apply or a chore that does not advance
 *     counts as stalled. The leader of a stalled journal or apply hands its leadership over. Its
 *     broker fails if it still leads after twice this time. A stalled chore is only reported
 * @param balanceEvery the interval at which a leader checks whether the preferred broker can lead
 *     again
 */
public record ReplicationSettings(
    Duration electionTimeoutMin,
    Duration electionTimeoutMax,
    Duration firstElectionTimeoutMin,
    Duration firstElectionTimeoutMax,
    long journalSegmentBytes,
    long journalPreallocateBytes,
    long checkpointEveryBytes,
    Duration checkpointEvery,
    long keepForLaggingBytes,
    int keepForLaggingEntries,
    Duration stalledAfter,
    Duration balanceEvery) {
  private static final long MIB = 1024 * 1024;

  /** The heap that the engine uses for an unpurged entry: its key, node, record and header. */
  private static final int ENTRY_HEAP_BYTES = 160;

  private static final int LEAST_KEPT_ENTRIES = 5_000;

  /** Returns the settings for production, with all brokers in one process. */
  public static ReplicationSettings production() {
    return new ReplicationSettings(
        Duration.ofMillis(700),
        Duration.ofMillis(1_300),
        Duration.ofMillis(100),
        Duration.ofMillis(300),
        8 * MIB,
        MIB / 2,
        64 * MIB,
        Duration.ofSeconds(30),
        512 * MIB,
        100_000,
        Duration.ofSeconds(10),
        Duration.ofMillis(100));
  }

  /**
   * Returns small limits and short time-outs for tests, so that everything happens within a second.
   */
  public static ReplicationSettings forTests() {
    return new ReplicationSettings(
        Duration.ofMillis(300),
        Duration.ofMillis(600),
        Duration.ofMillis(50),
        Duration.ofMillis(150),
        16 * 1024,
        4 * 1024,
        32 * 1024,
        Duration.ofMillis(500),
        128 * 1024,
        10_000,
        Duration.ofSeconds(10),
        Duration.ofMillis(50));
  }

  /**
   * Returns the number of entries of one replica that may stay unpurged. All replicas of a cluster
   * together get an eighth of the heap for the engine's data of these entries. Each replica may
   * keep at least a few thousand entries.
   *
   * @param replicas the number of replicas that the cluster has in this process
   */
  public int keptEntries(int replicas) {
    long share = Runtime.getRuntime().maxMemory() / 8 / ENTRY_HEAP_BYTES / Math.max(1, replicas);
    return (int) Math.min(keepForLaggingEntries, Math.max(LEAST_KEPT_ENTRIES, share));
  }
}
