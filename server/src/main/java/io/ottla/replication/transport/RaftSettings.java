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

/** All Ratis settings in one place, with their reasons. Stateless. */
public final class RaftSettings {
  /**
   * The size of the largest entry. A larger entry makes the leader step down, again at every retry.
   * So sizes are checked before an entry is submitted.
   */
  static final int ENTRY_LIMIT_BYTES = JournalScan.ENTRY_LIMIT_BYTES;

  private RaftSettings() {}

  public static RaftProperties properties(ReplicationSettings settings, Path raftDirectory) {
    RaftProperties properties = new RaftProperties();
    properties.set(RaftConfigKeys.Rpc.TYPE_KEY, LinkRpcType.class.getName());
    setStorage(properties, raftDirectory);
    setJournal(properties, settings);
    setTimes(properties, settings);
    setThreads(properties);
    return properties;
  }

  /** Sets the directory of the journals. Ratis' default is a temporary directory. */
  public static void setStorage(RaftProperties properties, Path raftDirectory) {
    RaftServerConfigKeys.setStorageDir(properties, List.<File>of(raftDirectory.toFile()));
  }

  private static void setJournal(RaftProperties properties, ReplicationSettings settings) {
    // With the default, a torn tail keeps the group from starting. JournalScan finds real damage
    // before that.
    RaftServerConfigKeys.Log.setCorruptionPolicy(
        properties, RaftServerConfigKeys.Log.CorruptionPolicy.WARN_AND_RETURN);
    // Otherwise, one dead follower stops purging for ever. We decide what followers still need.
    RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(properties, true);
    // Checkpoints say when to purge. A gap in entries could keep a gigabyte of large ones.
    RaftServerConfigKeys.Log.setPurgeGap(properties, 1);
    RaftServerConfigKeys.Log.setPurgePreservationLogNum(properties, 0);
    // Checkpoints have their own trigger: Ratis' trigger only counts entries, and never fires when
    // quiet.
    RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, false);
    RaftServerConfigKeys.Snapshot.setCreationGap(properties, 1);
    // Otherwise every commit appends and forces one more entry.
    RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
    // The default waits a millisecond before every append.
    RaftServerConfigKeys.Log.Appender.setWaitTimeMin(properties, TimeDuration.ZERO);
    RaftServerConfigKeys.Log.Appender.setBufferByteLimit(
        properties, SizeInBytes.valueOf(ENTRY_LIMIT_BYTES));
    // Direct memory of every replica; must hold one entry.
    RaftServerConfigKeys.Log.setWriteBufferSize(
        properties, SizeInBytes.valueOf(ENTRY_LIMIT_BYTES + 64 * 1024));
    RaftServerConfigKeys.Log.setSegmentSizeMax(
        properties, SizeInBytes.valueOf(settings.journalSegmentBytes()));
    RaftServerConfigKeys.Log.setPreallocatedSize(
        properties, SizeInBytes.valueOf(settings.journalPreallocateBytes()));
    // Heap: no entries of closed files stay in memory once all members have them.
    RaftServerConfigKeys.Log.setSegmentCacheNumMax(properties, 0);
    RaftServerConfigKeys.Log.setSegmentCacheSizeMax(properties, SizeInBytes.valueOf("32MB"));
    // Group commit: everything that waits shares one force.
    RaftServerConfigKeys.Log.setForceSyncNum(properties, 1024);
    // A full queue blocks under the replica's lock. The write limit refuses entries cleanly before
    // that.
    RaftServerConfigKeys.Log.setQueueByteLimit(properties, SizeInBytes.valueOf("96MB"));
    RaftServerConfigKeys.Write.setByteLimit(properties, SizeInBytes.valueOf("48MB"));
    // A thread that appends to a full queue holds the journal's lock for as long as the disk hangs.
    // The other brokers read that journal before each vote, and need not wait for the lock.
    RaftServerConfigKeys.Log.setReadLockEnabled(properties, false);
    // async-flush and unsafe-flush stay off for ever: they mark entries durable that are not. One
    // request per follower is in flight, so nothing has to be put in order. This saves a thread
    // switch.
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
    // Snapshots are never installed: we rebuild a replica that is behind the purge.
    RaftServerConfigKeys.Log.Appender.setInstallSnapshotEnabled(properties, false);
  }

  private static void setTimes(RaftProperties properties, ReplicationSettings settings) {
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, time(settings.electionTimeoutMin()));
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, time(settings.electionTimeoutMax()));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(
        properties, time(settings.firstElectionTimeoutMin()));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(
        properties, time(settings.firstElectionTimeoutMax()));
    RaftServerConfigKeys.Rpc.setRequestTimeout(properties, seconds(10));
    RaftServerConfigKeys.Rpc.setSlownessTimeout(properties, seconds(60));
    // A leader that has lost its majority often has the longest journal, so nobody else can win.
    // It stands again like any follower. Pre-votes keep it from disturbing a successor.
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
        properties, time(settings.electionTimeoutMin()));
    // This only costs heap: our own state recognizes duplicates, never this cache.
    RaftServerConfigKeys.RetryCache.setExpiryTime(properties, seconds(5));
    // A process that was paused must not close its servers.
    RaftServerConfigKeys.setCloseThreshold(properties, TimeDuration.valueOf(365, TimeUnit.DAYS));
  }

  private static void setThreads(RaftProperties properties) {
    // Cached pools with small bounds: a broker holds few groups, and each hop is short.
    RaftServerConfigKeys.ThreadPool.setServerCached(properties, true);
    RaftServerConfigKeys.ThreadPool.setServerSize(properties, 4);
    RaftServerConfigKeys.ThreadPool.setClientCached(properties, true);
    RaftServerConfigKeys.ThreadPool.setClientSize(properties, 2);
    RaftServerConfigKeys.ThreadPool.setProxyCached(properties, true);
    RaftServerConfigKeys.ThreadPool.setProxySize(properties, 4);
  }

  private static TimeDuration time(Duration duration) {
    return TimeDuration.valueOf(duration.toMillis(), TimeUnit.MILLISECONDS);
  }

  private static TimeDuration seconds(int seconds) {
    return TimeDuration.valueOf(seconds, TimeUnit.SECONDS);
  }
}
