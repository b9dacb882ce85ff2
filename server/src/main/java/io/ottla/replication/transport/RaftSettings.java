package io.ottla.replication.transport;

import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.journal.JournalScan;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/** Builds the Ratis configuration and documents the reason for each setting. Stateless. */
public final class RaftSettings {
  /**
   * Maximum size of an entry. A larger entry makes the leader step down on every attempt, so the
   * size is checked before submission.
   */
  static final int MAX_ENTRY_BYTES = JournalScan.MAX_ENTRY_BYTES;

  /** Holds the minimum election timeout as it was before {@link ElectionTimeouts} extended it. */
  private static final String BASE_TIMEOUT_KEY = "ottla.election.timeout.ms";

  private static final TimeDuration NEVER = TimeDuration.valueOf(365, TimeUnit.DAYS);
  private static final Duration MAX_TIMER_DELAY = Duration.ofMillis(300);

  private RaftSettings() {}

  public static RaftProperties properties(ReplicationSettings settings, Path raftDirectory) {
    RaftProperties properties = new RaftProperties();
    properties.set(RaftConfigKeys.Rpc.TYPE_KEY, LinkRpcType.class.getName());
    setStorage(properties, raftDirectory);
    configureDurability(properties);
    configureJournal(properties, settings);
    configureTimeouts(properties, settings);
    configureThreadPools(properties);
    return properties;
  }

  /** Sets the storage directory for the journals. The Ratis default is a temporary directory. */
  public static void setStorage(RaftProperties properties, Path raftDirectory) {
    RaftServerConfigKeys.setStorageDir(properties, List.<File>of(raftDirectory.toFile()));
  }

  /**
   * Keeps a server that is built with these properties from reacting to process pauses. Its
   * replicas read the same two settings when they are added, so call {@link #setStepDownWait}
   * before that.
   */
  public static void ignoreProcessPauses(RaftProperties properties) {
    RaftServerConfigKeys.setSleepDeviationThreshold(properties, NEVER);
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(properties, NEVER);
  }

  /**
   * Sets how long a leader that has stepped down waits before an election. Ratis also makes leaders
   * step down after a process pause of this length.
   */
  public static void setStepDownWait(RaftProperties properties, ReplicationSettings settings) {
    // A leader that has lost its majority often has the longest journal, so no other member can
    // win. Let it become a candidate again as quickly as any follower. Pre-vote prevents it from
    // disrupting a successor.
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
        properties, toTimeDuration(settings.electionTimeoutMin()));
  }

  /** Returns the configured minimum election timeout, without any extension. */
  static long baseElectionTimeoutMs(RaftProperties properties) {
    return Long.parseLong(properties.get(BASE_TIMEOUT_KEY));
  }

  /** Sets everything that durability depends on, even where the Ratis default is the same. */
  private static void configureDurability(RaftProperties properties) {
    RaftServerConfigKeys.Log.setUseMemory(properties, false);
    // Both options report entries as durable before they are.
    RaftServerConfigKeys.Log.setUnsafeFlushEnabled(properties, false);
    RaftServerConfigKeys.Log.setAsyncFlushEnabled(properties, false);
    // Wait without a time limit for the flush callback, which fsyncs the journal's directory.
    RaftServerConfigKeys.Log.StateMachineData.setSync(properties, true);
    RaftServerConfigKeys.Log.StateMachineData.setSyncTimeoutRetry(properties, -1);
    // This option can ack resent entries without appending them. AppendGate orders appends instead.
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
  }

  private static void configureJournal(RaftProperties properties, ReplicationSettings settings) {
    // With the default policy, a torn tail prevents startup. JournalScan detects real corruption
    // beforehand.
    RaftServerConfigKeys.Log.setCorruptionPolicy(
        properties, RaftServerConfigKeys.Log.CorruptionPolicy.WARN_AND_RETURN);
    // Otherwise one dead follower blocks purging forever. ReplicaCheckpoints decides what to retain
    // for followers.
    RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(properties, true);
    // Checkpoints drive purging. A purge gap counted in entries could retain a gigabyte of large
    // entries.
    RaftServerConfigKeys.Log.setPurgeGap(properties, 1);
    RaftServerConfigKeys.Log.setPurgePreservationLogNum(properties, 0);
    // Checkpoints have their own trigger. The Ratis trigger only counts entries, so it never fires
    // in an idle group.
    RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, false);
    RaftServerConfigKeys.Snapshot.setCreationGap(properties, 1);
    // Otherwise every commit appends and fsyncs an extra metadata entry.
    RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
    // The default waits a millisecond before every append.
    RaftServerConfigKeys.Log.Appender.setWaitTimeMin(properties, TimeDuration.ZERO);
    RaftServerConfigKeys.Log.Appender.setBufferByteLimit(
        properties, SizeInBytes.valueOf(MAX_ENTRY_BYTES));
    // Allocated in direct memory for each replica. Must fit the largest entry.
    RaftServerConfigKeys.Log.setWriteBufferSize(
        properties, SizeInBytes.valueOf(MAX_ENTRY_BYTES + 64 * 1024));
    RaftServerConfigKeys.Log.setSegmentSizeMax(
        properties, SizeInBytes.valueOf(settings.maxJournalSegmentBytes()));
    RaftServerConfigKeys.Log.setPreallocatedSize(
        properties, SizeInBytes.valueOf(settings.journalPreallocateBytes()));
    // Save heap by evicting closed segments from the cache once all members have their entries.
    RaftServerConfigKeys.Log.setSegmentCacheNumMax(properties, 0);
    RaftServerConfigKeys.Log.setSegmentCacheSizeMax(properties, SizeInBytes.valueOf("32MB"));
    // Group commit: all queued entries share one fsync.
    RaftServerConfigKeys.Log.setForceSyncNum(properties, 1024);
    // A full queue blocks while holding the replica's lock. The lower write limit rejects proposals
    // before that happens.
    RaftServerConfigKeys.Log.setQueueByteLimit(properties, SizeInBytes.valueOf("96MB"));
    RaftServerConfigKeys.Write.setByteLimit(properties, SizeInBytes.valueOf("48MB"));
    // A thread that appends to a full queue holds the journal lock for as long as the disk hangs.
    // Other brokers read this journal before each vote and must not block on that lock.
    RaftServerConfigKeys.Log.setReadLockEnabled(properties, false);
    // A replica that needs purged entries is rebuilt instead of receiving a snapshot.
    RaftServerConfigKeys.Log.Appender.setInstallSnapshotEnabled(properties, false);
  }

  private static void configureTimeouts(RaftProperties properties, ReplicationSettings settings) {
    RaftServerConfigKeys.Rpc.setTimeoutMin(
        properties, toTimeDuration(settings.electionTimeoutMin()));
    RaftServerConfigKeys.Rpc.setTimeoutMax(
        properties, toTimeDuration(settings.electionTimeoutMax()));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(
        properties, toTimeDuration(settings.firstElectionTimeoutMin()));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(
        properties, toTimeDuration(settings.firstElectionTimeoutMax()));
    RaftServerConfigKeys.Rpc.setRequestTimeout(properties, seconds(10));
    RaftServerConfigKeys.Rpc.setSlownessTimeout(properties, seconds(60));
    properties.setLong(BASE_TIMEOUT_KEY, settings.electionTimeoutMin().toMillis());
    RaftServerConfigKeys.LeaderElection.setPreVote(properties, true);
    // A follower whose timer is later than this was paused itself, so it does not start an
    // election.
    RaftServerConfigKeys.setSleepDeviationThreshold(properties, toTimeDuration(MAX_TIMER_DELAY));
    setStepDownWait(properties, settings);
    // The retry cache only wastes heap, because the state machines do their own deduplication.
    RaftServerConfigKeys.RetryCache.setExpiryTime(properties, seconds(5));
    // Do not close the server after a process pause.
    RaftServerConfigKeys.setCloseThreshold(properties, NEVER);
  }

  private static void configureThreadPools(RaftProperties properties) {
    // Small cached pools suffice: a broker hosts few groups, and the tasks are short.
    RaftServerConfigKeys.ThreadPool.setServerCached(properties, true);
    RaftServerConfigKeys.ThreadPool.setServerSize(properties, 4);
    RaftServerConfigKeys.ThreadPool.setClientCached(properties, true);
    RaftServerConfigKeys.ThreadPool.setClientSize(properties, 2);
    RaftServerConfigKeys.ThreadPool.setProxyCached(properties, true);
    RaftServerConfigKeys.ThreadPool.setProxySize(properties, 4);
  }

  private static TimeDuration toTimeDuration(Duration duration) {
    return TimeDuration.valueOf(duration.toMillis(), TimeUnit.MILLISECONDS);
  }

  private static TimeDuration seconds(int seconds) {
    return TimeDuration.valueOf(seconds, TimeUnit.SECONDS);
  }
}
