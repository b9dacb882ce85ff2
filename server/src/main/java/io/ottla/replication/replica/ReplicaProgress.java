package io.ottla.replication.replica;

import io.ottla.replication.api.ReplicatedState;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * Progress counters of a replica's state machine, journal and election, which the watchdog uses to
 * detect stalls. Thread-safe. Only {@link #probeJournal} may block.
 */
public final class ReplicaProgress {
  private volatile RaftServer.@Nullable Division division;

  /** The index being applied, or -1 if there is none. */
  private volatile long applyingIndex = -1;

  /** The journal's last index as of the most recent probe. */
  private volatile long lastJournalIndex = -1;

  /** True while {@link #probeJournal} is reading the last index. */
  private volatile boolean probing;

  /** The number of vote requests that the replica has sent. */
  private final AtomicLong voteRequestCount = new AtomicLong();

  private final Set<String> stalledOperations = new ConcurrentSkipListSet<>();

  private final ReplicatedState state;

  ReplicaProgress(ReplicatedState state) {
    this.state = state;
  }

  /** Called when the replica has been added to its server. */
  void attach(RaftServer.Division replicaDivision) {
    division = replicaDivision;
  }

  void onApplyStarted(long index) {
    applyingIndex = index;
  }

  void onApplyFinished() {
    applyingIndex = -1;
  }

  /** Records that the replica is sending a vote or pre-vote request. */
  public void onVoteRequested() {
    voteRequestCount.incrementAndGet();
  }

  /**
   * Returns the number of vote requests sent, or empty if the replica is not a candidate. The count
   * keeps growing for a healthy candidate.
   */
  public OptionalLong electionProgress() {
    RaftServer.Division current = division;
    return current != null && current.getInfo().isAlive() && current.getInfo().isCandidate()
        ? OptionalLong.of(voteRequestCount.get())
        : OptionalLong.empty();
  }

  /** Returns the index being applied plus the progress within its entry, or empty if none is. */
  public OptionalLong applyProgress() {
    long index = applyingIndex;
    return index < 0 ? OptionalLong.empty() : OptionalLong.of(index + state.progressWithinEntry());
  }

  /** Returns the journal's flush index, or empty if no entries are waiting for an fsync. */
  public OptionalLong journalProgress() {
    RaftServer.Division current = division;
    if (current == null) {
      return OptionalLong.empty();
    }
    long flushIndex = current.getRaftLog().getFlushIndex();
    return lastJournalIndex > flushIndex ? OptionalLong.of(flushIndex) : OptionalLong.empty();
  }

  /**
   * Returns the watchdog's probe number if this replica's journal is being probed, otherwise empty.
   */
  public OptionalLong probeProgress(OptionalLong probeNumber) {
    return probing ? probeNumber : OptionalLong.empty();
  }

  /** Samples the journal's last index. May block while Ratis modifies the in-memory journal. */
  public void probeJournal() {
    RaftServer.Division current = division;
    if (current == null || !current.getInfo().isAlive()) {
      return;
    }
    probing = true;
    try {
      lastJournalIndex = current.getRaftLog().getNextIndex() - 1;
    } catch (IllegalStateException e) {
      lastJournalIndex = -1; // Ratis closed the journal concurrently.
    } finally {
      probing = false;
    }
  }

  /** Marks an operation as stalled or resumed. */
  public void setStalled(String operation, boolean isStalled) {
    if (isStalled) {
      stalledOperations.add(operation);
    } else {
      stalledOperations.remove(operation);
    }
  }

  /** Returns the names of the stalled operations, in alphabetical order. */
  public List<String> stalledOperations() {
    return List.copyOf(stalledOperations);
  }
}
