package io.ottla.replication;

import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.CheckpointStore;
import io.ottla.replication.api.ReplicatedState.LostReplicaException;
import io.ottla.replication.api.ReplicatedState.ObsoleteFiles;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.journal.JournalReader;
import io.ottla.replication.replica.GroupReplica;
import io.ottla.replication.replica.GroupReplica.CapturedState;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.RaftBrokerConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes a replica's checkpoints and purges the journal entries that they cover. Confined to the
 * broker's maintenance thread, except that any thread may call {@link #overdue}, {@link
 * #erasureOverdue} and {@link #estimatedJournalBytes}.
 *
 * <p>Two checkpoints are retained. The replica must be able to start from either, since one may be
 * corrupt. Only data older than both is therefore removed: files that neither references, and the
 * journal up to the older checkpoint. On an idle replica, a duplicate of the latest checkpoint
 * replaces the older one. Files are also retained while a rebuild pins a checkpoint that references
 * them.
 *
 * <p>The journal is not purged past the commit index of the slowest member until it reaches {@link
 * ReplicationSettings#lagRetentionBytes} or {@link ReplicationSettings#maxRetainedEntries}, or an
 * entry approaches the {@link ReplicationSettings#erasureDeadline}. After such a purge, that member
 * has to be rebuilt. The backup is treated like such a member, and then resumes with a snapshot.
 *
 * <p>A checkpoint is due every 64 MiB, or an eighth of a smaller heap. A replay of at least 1,000
 * entries or 4 MiB ends with a checkpoint, so that the next startup does not repeat it.
 */
final class ReplicaCheckpoints {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaCheckpoints.class);

  /**
   * Entry count at which a replay is considered long: a few hundred milliseconds in a new process.
   */
  private static final int LONG_REPLAY_ENTRIES = 1_000;

  /** A replay is also considered long at the checkpoint interval in bytes divided by this value. */
  private static final int LONG_REPLAY_BYTES_DIVISOR = 16;

  /**
   * The checkpoint interval is divided by this value while producers are waiting for disk space.
   */
  private static final int LOW_DISK_INTERVAL_DIVISOR = 30;

  /** A checkpoint up to this size is never deferred. */
  private static final int SMALL_CHECKPOINT_BYTES = 64 * 1024;

  private final GroupReplica replica;
  private final CheckpointStore store;
  private final Disk disk;
  private final Path journal;
  private final ClusterNetwork network;
  private final ReplicationSettings settings;
  private final JournalAge journalAge;
  private final boolean enforcesErasure;
  private final Deque<PendingRelease> pendingReleases = new ArrayDeque<>();
  private final List<Long> pinnedIndexes = new ArrayList<>();
  private long takenAtNanos = System.nanoTime();

  /** When a checkpoint was last begun or deferred. The next interval starts then. */
  private long intervalStartNanos = takenAtNanos;

  /** When a checkpoint last became durable or was deferred, or when the replica was restored. */
  private volatile long settledAtNanos = takenAtNanos;

  /** The size of the latest checkpoint that this process has written, or 0. */
  private long latestSizeBytes;

  /** The size of the entries between the two checkpoints, which the next one lets be purged. */
  private long coveredJournalBytes;

  /** Index of the older of the two checkpoints usable at startup, or -1 if there is none. */
  private long previousIndex = -1;

  private long latestIndex;

  /** The index of the checkpoint whose files a backup is uploading, or {@link Long#MAX_VALUE}. */
  private long uploadingIndex = Long.MAX_VALUE;

  private long uploadingSinceNanos;

  /** Whether the latest purge kept journal entries only for the backup. */
  private boolean isRetainingForBackup;

  /** True until the replica is first observed to be up to date after startup. */
  private boolean isReplaying = true;

  /** The size of the journal, excluding the entries applied since the last checkpoint. */
  private volatile long checkpointedJournalBytes;

  private volatile boolean isJournalSizeStale = true;

  private record PendingRelease(long checkpointIndex, ObsoleteFiles files) {}

  ReplicaCheckpoints(
      GroupReplica replica, CheckpointStore store, RaftBrokerConfig config, Path journal) {
    this.replica = replica;
    this.store = store;
    this.disk = config.disk();
    this.journal = journal;
    this.network = config.network();
    this.settings = config.settings();
    this.journalAge = new JournalAge(replica, config.clock(), settings.erasureDeadline());
    this.enforcesErasure = config.enforcesErasure();
    // Files referenced only by an older checkpoint were deleted when the replica was restored.
    this.latestIndex = replica.latestCheckpoint().getIndex();
  }

  /**
   * Takes a checkpoint if any of the following holds.
   *
   * <ul>
   *   <li>Enough bytes or entries have been applied since the last checkpoint.
   *   <li>The checkpoint interval has elapsed, and there are new entries or the latest checkpoint
   *       has no duplicate yet. See {@link #shouldDefer} for the exception.
   *   <li>A long replay has just finished.
   * </ul>
   *
   * <p>While the journal has an expired entry, it is also purged once per checkpoint interval.
   */
  void takeIfDue() throws IOException {
    if (isJournalSizeStale) {
      measureJournal();
    }
    if (uploadingIndex != Long.MAX_VALUE && mustUnpinFiles()) {
      unpinFiles();
    }
    boolean sizeLimitReached =
        replica.bytesSinceCapture() >= settings.checkpointIntervalBytes()
            || replica.status().appliedIndex() - latestIndex >= maxRetainedEntries() / 4;
    boolean intervalElapsed = System.nanoTime() - intervalStartNanos >= interval().toNanos();
    if (intervalElapsed && needsCheckpoint() && shouldDefer()) {
      intervalStartNanos = System.nanoTime();
      settledAtNanos = intervalStartNanos;
      intervalElapsed = false;
    }
    boolean replayEnded = hasLongReplayEnded();
    boolean isDue = replayEnded || sizeLimitReached || (intervalElapsed && needsCheckpoint());
    boolean needsPurge = isPurgeDue() && intervalElapsed;
    if (isDue || needsPurge) {
      try {
        take(/* duplicateIfUnchanged= */ isDue);
        if (replayEnded) {
          // Unlike appended entries, replayed ones are cached once per replica, which the memory
          // budget does not allow for. A second checkpoint lets the journal purge them.
          take(/* duplicateIfUnchanged= */ true);
        }
      } catch (LostReplicaException e) {
        LOG.debug("checkpoint skipped: group={}", replica.spec().number(), e);
      }
    }
  }

  /**
   * Returns whether a checkpoint would write more than it lets the replica delete. Each one holds
   * the entire state, so this makes their cost proportional to what has changed.
   */
  private boolean shouldDefer() {
    long excessBytes =
        latestSizeBytes
            - SMALL_CHECKPOINT_BYTES
            - replica.bytesSinceCapture()
            - coveredJournalBytes;
    return excessBytes > 0
        && System.nanoTime() - takenAtNanos
            < settings.erasureDeadline().checkpointDeferral().toNanos()
        && !isPurgeDue()
        && !needsSpace()
        && replica.state().obsoleteBytes() < excessBytes;
  }

  /** Returns whether checkpoints would free space on a nearly full disk. */
  private boolean needsSpace() {
    return network.isLocalDiskLow(replica.brokerId())
        && (isRetainingForBackup || replica.state().obsoleteBytes() > 0);
  }

  /**
   * Returns the checkpoint interval, which is shorter if checkpoints free space on a nearly full
   * disk.
   */
  private Duration interval() {
    return needsSpace()
        ? settings.checkpointInterval().dividedBy(LOW_DISK_INTERVAL_DIVISOR)
        : settings.checkpointInterval();
  }

  private boolean isPurgeDue() {
    return isErasureDue() || (isRetainingForBackup && network.isLocalDiskLow(replica.brokerId()));
  }

  private boolean needsCheckpoint() {
    return replica.bytesSinceCapture() > 0 || (latestIndex >= 0 && previousIndex < latestIndex);
  }

  /** Returns the time until {@link #takeIfDue} must be called again if no entry is applied. */
  Duration timeUntilDue() {
    return needsCheckpoint() || isPurgeDue()
        ? interval().minusNanos(System.nanoTime() - intervalStartNanos)
        : settings.erasureDeadline().checkInterval();
  }

  /**
   * Returns true once, when the replica has caught up after a long replay at startup. The
   * checkpoint interval restarts with the process, so without this trigger a process that keeps
   * exiting before the interval elapses would replay more each time.
   */
  private boolean hasLongReplayEnded() {
    if (!isReplaying || !replica.status().upToDate()) {
      return false;
    }
    isReplaying = false;
    return replica.status().appliedIndex() - latestIndex >= LONG_REPLAY_ENTRIES
        || replica.bytesSinceCapture()
            >= settings.checkpointIntervalBytes() / LONG_REPLAY_BYTES_DIVISOR;
  }

  /** The age is updated in any case, because {@link #erasureOverdue} reports it. */
  private boolean isErasureDue() {
    return journalAge.hasExpiredEntry() && enforcesErasure;
  }

  /** Returns the current limit, which changes as brokers are assigned to this node or leave it. */
  int maxRetainedEntries() {
    return settings.maxRetainedEntries(network.localReplicaCount());
  }

  /** Returns the approximate size of the journal, without disk I/O. */
  long estimatedJournalBytes() {
    return checkpointedJournalBytes + replica.bytesSinceCapture();
  }

  private void measureJournal() {
    isJournalSizeStale = false;
    try {
      checkpointedJournalBytes = Math.max(0, journalBytes() - replica.bytesSinceCapture());
    } catch (IOException e) {
      LOG.debug("failed to measure the journal: path={}", journal, e);
    }
  }

  /**
   * Returns for how long applied entries have been waiting for a checkpoint that is due, or zero.
   */
  Duration overdue() {
    Duration late =
        Duration.ofNanos(System.nanoTime() - settledAtNanos).minus(settings.checkpointInterval());
    return replica.bytesSinceCapture() > 0 && late.isPositive() ? late : Duration.ZERO;
  }

  /** Returns by how much the oldest journal entry has exceeded the erasure deadline, or zero. */
  Duration erasureOverdue() {
    return journalAge.overdue();
  }

  /** Checkpoints the current state, unless the latest checkpoint already covers it. */
  void take() throws IOException {
    take(false);
  }

  /**
   * Takes checkpoints until both retained ones cover the given entry, which must already be
   * applied.
   */
  void takeUntilBothCover(long index) throws IOException {
    for (int i = 0; i < 2 && previousIndex < index; i++) {
      take(true);
    }
    if (previousIndex < index) {
      throw new LostReplicaException("entry " + index + " has not been applied");
    }
  }

  /**
   * Takes a checkpoint, then removes obsolete files and journal entries.
   *
   * @param duplicateIfUnchanged whether to write a duplicate of the latest checkpoint if no entry
   *     has been applied since
   */
  private void take(boolean duplicateIfUnchanged) throws IOException {
    network.idleTracker().markActive(); // The watchdog must notice if the disk hangs.
    long appliedBytes = replica.bytesSinceCapture();
    CapturedState captured = replica.capture();
    takenAtNanos = System.nanoTime();
    intervalStartNanos = takenAtNanos;
    long index = captured.termIndex().getIndex();
    if (index > latestIndex || (duplicateIfUnchanged && index >= 0)) {
      captured.capture().force();
      Checkpoint checkpoint =
          new Checkpoint(
              replica.spec().id(),
              captured.termIndex().getTerm(),
              index,
              captured.capture().files(),
              ByteBuffer.wrap(captured.capture().state()));
      latestSizeBytes =
          index > latestIndex ? store.write(checkpoint) : store.writeDuplicate(checkpoint);
      coveredJournalBytes = appliedBytes;
      replica.onCheckpointDurable(captured.termIndex());
      settledAtNanos = System.nanoTime();
      previousIndex = latestIndex;
      latestIndex = index;
      store.retainOnly(previousIndex, latestIndex);
      pendingReleases.add(new PendingRelease(index, captured.capture().obsoleteFiles()));
      LOG.debug(
          "checkpoint written: group={} at={}", replica.spec().number(), captured.termIndex());
    }
    releaseObsoleteFiles();
    purgeJournal();
    measureJournal();
  }

  /**
   * Takes a checkpoint and retains its files and the journal entries after it until {@link #unpin}.
   */
  Checkpoint pin() throws IOException {
    take();
    Optional<Checkpoint> checkpoint = readLatest();
    if (checkpoint.isEmpty()) {
      // The latest checkpoint is corrupt on disk. Disregard it and take a replacement.
      latestIndex = previousIndex < latestIndex ? previousIndex : -1;
      take();
      checkpoint = readLatest();
    }
    pinnedIndexes.add(
        checkpoint
            .orElseThrow(() ->
                new IOException(
                    "no checkpoint to pin: no entry has been applied, or the checkpoint is"
                        + " corrupt"))
            .index());
    return checkpoint.get();
  }

  private Optional<Checkpoint> readLatest() throws IOException {
    return store.readLatest().filter(checkpoint -> checkpoint.index() == latestIndex);
  }

  /** Like {@link #pin}, but retains no journal entries, and only one checkpoint at a time. */
  Checkpoint pinFiles() throws IOException {
    Checkpoint checkpoint = pin();
    uploadingIndex = checkpoint.index();
    uploadingSinceNanos = System.nanoTime();
    unpin(checkpoint);
    return checkpoint;
  }

  void unpinFiles() throws IOException {
    uploadingIndex = Long.MAX_VALUE;
    releaseObsoleteFiles();
  }

  /** A slow bucket must neither fill the disk nor keep deleted data on it. */
  private boolean mustUnpinFiles() {
    return network.isLocalDiskLow(replica.brokerId())
        || System.nanoTime() - uploadingSinceNanos
            > settings.erasureDeadline().uploadRetention().toNanos();
  }

  void unpin(Checkpoint checkpoint) throws IOException {
    pinnedIndexes.remove(checkpoint.index());
    releaseObsoleteFiles();
  }

  /**
   * Returns the index of the oldest checkpoint that a restart or rebuild may use. Older data can be
   * removed.
   */
  private long oldestRequiredIndex() {
    long oldestIndex = previousIndex;
    for (long index : pinnedIndexes) {
      oldestIndex = Math.min(oldestIndex, index);
    }
    return oldestIndex;
  }

  private void releaseObsoleteFiles() throws IOException {
    long oldestIndex = Math.min(oldestRequiredIndex(), uploadingIndex);
    while (!pendingReleases.isEmpty() && pendingReleases.peek().checkpointIndex() <= oldestIndex) {
      pendingReleases.remove().files().release();
    }
  }

  private void purgeJournal() throws IOException {
    RaftServer.Division division = replica.division();
    if (!division.getRaftLog().isOpened()) {
      return;
    }
    long purgeIndex = oldestRequiredIndex();
    RaftLog raftLog = division.getRaftLog();
    if (journalBytes() < settings.lagRetentionBytes()
        && raftLog.getNextIndex() - raftLog.getStartIndex() <= maxRetainedEntries()
        && !isErasureDue()) {
      purgeIndex = Math.min(purgeIndex, minCommitIndex(division));
    }
    long backupIndex = network.backupRetainedIndex(replica.spec().number());
    isRetainingForBackup = backupIndex < purgeIndex && canRetainForBackup(raftLog, backupIndex);
    if (isRetainingForBackup) {
      purgeIndex = backupIndex;
    }
    // Retain one extra entry: a leader needs the entry preceding the first one that it sends.
    if (purgeIndex > 1) {
      var _ = raftLog.purge(purgeIndex - 1).thenRun(() -> isJournalSizeStale = true);
    }
  }

  /** Measures the backup's own lag, so that a dead follower does not cause a gap in it. */
  private boolean canRetainForBackup(RaftLog raftLog, long index) throws IOException {
    return raftLog.getNextIndex() - Math.max(index, raftLog.getStartIndex()) <= maxRetainedEntries()
        && new JournalReader(disk, journal, raftLog).closedBytesAfter(index)
            < settings.lagRetentionBytes()
        && !network.isLocalDiskLow(replica.brokerId())
        && !isErasureDue();
  }

  /**
   * Returns the total size of the journal segments. Ratis may purge or rename them concurrently.
   */
  private long journalBytes() throws IOException {
    long bytes = 0;
    for (Path path : disk.list(journal)) {
      if (path.getFileName().toString().startsWith("log_")) {
        try {
          bytes += disk.sizeBytes(path);
        } catch (NoSuchFileException e) {
          LOG.debug("journal segment no longer exists: path={}", path);
        }
      }
    }
    return bytes;
  }

  /** Returns the lowest commit index among the members, or -1 if a member has not reported one. */
  private long minCommitIndex(RaftServer.Division division) {
    Map<RaftPeerId, Long> commitIndexes = new HashMap<>();
    for (CommitInfoProto info : division.getCommitInfos()) {
      commitIndexes.put(RaftPeerId.valueOf(info.getServer().getId()), info.getCommitIndex());
    }
    long minIndex = Long.MAX_VALUE;
    for (int member : replica.spec().memberBrokerIds()) {
      minIndex = Math.min(minIndex, commitIndexes.getOrDefault(network.peerId(member), -1L));
    }
    return minIndex;
  }
}
