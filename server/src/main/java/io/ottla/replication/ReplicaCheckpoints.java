package io.ottla.replication;

import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.CheckpointStore;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicatedState.LostReplicaException;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.replica.GroupReplica;
import io.ottla.replication.replica.GroupReplica.Captured;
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
 * Takes one replica's checkpoints and purges its journal behind them. Used by the broker's chores
 * thread only, but any thread may ask for the {@link #age}.
 *
 * <p>Two checkpoints are kept. Either must be enough to start from, since one of them may be
 * damaged. So only data older than both is removed: files that neither names, and the journal up to
 * the older one. On a quiet replica, the newest checkpoint is written once more and replaces the
 * older one. Files stay while a rebuild pins a checkpoint that names them.
 *
 * <p>The journal is not purged past the commit index of the slowest member until it reaches {@link
 * ReplicationSettings#keepForLaggingBytes} or {@link ReplicationSettings#keptEntries}. Then that
 * member is rebuilt.
 */
final class ReplicaCheckpoints {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaCheckpoints.class);

  /** The number of entries whose replay takes some tenths of a second in a new process. */
  private static final int LONG_REPLAY_ENTRIES = 1_000;

  /** A replay is also long with this part of the bytes between two checkpoints. */
  private static final int LONG_REPLAY_PART = 16;

  private final GroupReplica replica;
  private final CheckpointStore store;
  private final Disk disk;
  private final Path journal;
  private final ClusterNetwork network;
  private final ReplicationSettings settings;
  private final Deque<Captured> notYetReleased = new ArrayDeque<>();
  private final List<Long> pinned = new ArrayList<>();
  private final int keptEntries;
  private long takenAtNanos = System.nanoTime();

  /** The time at which the newest checkpoint was durable, or the replica was restored from it. */
  private volatile long durableAtNanos = takenAtNanos;

  /** The index of the older of the two checkpoints that a start may use; -1 for none. */
  private long older = -1;

  private long newest;

  /** Whether the replica has not been seen up to date since its start. */
  private boolean isReplaying = true;

  ReplicaCheckpoints(
      GroupReplica replica, CheckpointStore store, RaftBrokerConfig broker, Path journal) {
    this.replica = replica;
    this.store = store;
    this.disk = broker.disk();
    this.journal = journal;
    this.network = broker.network();
    this.settings = broker.settings();
    int replicas = 0;
    for (GroupSpec spec : network.groups()) {
      replicas += spec.memberBrokerIds().size();
    }
    this.keptEntries = settings.keptEntries(replicas);
    // Files that only an older checkpoint named were removed when the replica was restored.
    this.newest = replica.newestCheckpoint().getIndex();
  }

  /**
   * Takes a checkpoint if enough bytes or entries were journalled since the last one. After some
   * time, also takes one if anything was journalled or if the newest exists only once. A long
   * replay ends with one, too.
   */
  void takeIfDue() throws IOException {
    boolean full =
        replica.journalledBytes() >= settings.checkpointEveryBytes()
            || replica.status().appliedIndex() - newest >= keptEntries / 4;
    boolean old = System.nanoTime() - takenAtNanos >= settings.checkpointEvery().toNanos();
    boolean wanted = replica.journalledBytes() > 0 || (newest >= 0 && older < newest);
    if (hasLongReplayEnded() || full || (old && wanted)) {
      try {
        take(true);
      } catch (LostReplicaException e) {
        LOG.debug("no checkpoint: group={}", replica.spec().number(), e);
      }
    }
  }

  /**
   * Returns true once, when the replica has caught up after its start and had much to apply. The
   * time between checkpoints begins anew at each start. So a process that never lives that long
   * would replay more each time.
   */
  private boolean hasLongReplayEnded() {
    if (!isReplaying || !replica.status().upToDate()) {
      return false;
    }
    isReplaying = false;
    return replica.status().appliedIndex() - newest >= LONG_REPLAY_ENTRIES
        || replica.journalledBytes() >= settings.checkpointEveryBytes() / LONG_REPLAY_PART;
  }

  /** Returns the age of the newest checkpoint; zero while nothing was applied since. */
  Duration age() {
    return replica.journalledBytes() == 0
        ? Duration.ZERO
        : Duration.ofNanos(System.nanoTime() - durableAtNanos);
  }

  /** Takes a checkpoint of the current state, unless the newest one covers it already. */
  void take() throws IOException {
    take(false);
  }

  /** Takes checkpoints until both that are kept include this entry, which must be applied. */
  void takeBoth(long index) throws IOException {
    for (int i = 0; i < 2 && older < index; i++) {
      take(true);
    }
    if (older < index) {
      throw new LostReplicaException("entry " + index + " is not applied");
    }
  }

  /**
   * @param again whether to write the newest checkpoint once more if nothing was applied since
   */
  private void take(boolean again) throws IOException {
    Captured captured = replica.capture();
    takenAtNanos = System.nanoTime();
    long index = captured.at().getIndex();
    if (index > newest || (again && index >= 0)) {
      captured.capture().force();
      Checkpoint checkpoint =
          new Checkpoint(
              replica.spec().id(),
              captured.at().getTerm(),
              index,
              captured.capture().files(),
              ByteBuffer.wrap(captured.capture().state()));
      if (index > newest) {
        store.write(checkpoint);
      } else {
        store.writeAgain(checkpoint);
      }
      replica.checkpointed(captured.at());
      durableAtNanos = System.nanoTime();
      older = newest;
      newest = index;
      store.keep(older, newest);
      notYetReleased.add(captured);
      LOG.debug("checkpoint: group={} at={}", replica.spec().number(), captured.at());
    }
    release();
    purge();
  }

  /** Takes a checkpoint, and keeps its files and the journal behind it until {@link #unpin}. */
  Checkpoint pin() throws IOException {
    take();
    Optional<Checkpoint> checkpoint = newestOnDisk();
    if (checkpoint.isEmpty()) {
      // Damaged on disk: it no longer counts, and the next one takes its place.
      newest = older < newest ? older : -1;
      take();
      checkpoint = newestOnDisk();
    }
    pinned.add(
        checkpoint.orElseThrow(() -> new IOException("nothing applied, or damaged")).index());
    return checkpoint.get();
  }

  private Optional<Checkpoint> newestOnDisk() throws IOException {
    return store.newest().filter(found -> found.index() == newest);
  }

  void unpin(Checkpoint checkpoint) throws IOException {
    pinned.remove(checkpoint.index());
    release();
  }

  /**
   * Returns the index of the oldest checkpoint that a start or a rebuild may use. Nobody needs
   * older data.
   */
  private long neededFrom() {
    long from = older;
    for (long index : pinned) {
      from = Math.min(from, index);
    }
    return from;
  }

  private void release() throws IOException {
    long from = neededFrom();
    while (!notYetReleased.isEmpty() && notYetReleased.peek().at().getIndex() <= from) {
      notYetReleased.remove().capture().durable();
    }
  }

  private void purge() throws IOException {
    RaftServer.Division division = replica.division();
    if (!division.getRaftLog().isOpened()) {
      return;
    }
    long upTo = neededFrom();
    RaftLog kept = division.getRaftLog();
    if (journalBytes() < settings.keepForLaggingBytes()
        && kept.getNextIndex() - kept.getStartIndex() <= keptEntries) {
      upTo = Math.min(upTo, slowestCommit(division));
    }
    // A leader must know the entry before the first one that it sends, so one more is kept.
    if (upTo > 1) {
      var _ = kept.purge(upTo - 1);
    }
  }

  /** Returns the size of the journal. The engine may purge or rename files meanwhile. */
  private long journalBytes() throws IOException {
    long bytes = 0;
    for (Path path : disk.list(journal)) {
      if (path.getFileName().toString().startsWith("log_")) {
        try {
          bytes += disk.sizeBytes(path);
        } catch (NoSuchFileException e) {
          LOG.debug("journal file is gone: {}", path);
        }
      }
    }
    return bytes;
  }

  /** Returns the lowest commit index known of any member; -1 if a member was never heard of. */
  private long slowestCommit(RaftServer.Division division) {
    Map<RaftPeerId, Long> known = new HashMap<>();
    for (CommitInfoProto info : division.getCommitInfos()) {
      known.put(RaftPeerId.valueOf(info.getServer().getId()), info.getCommitIndex());
    }
    long slowest = Long.MAX_VALUE;
    for (int member : replica.spec().memberBrokerIds()) {
      slowest = Math.min(slowest, known.getOrDefault(network.peerId(member), -1L));
    }
    return slowest;
  }
}
