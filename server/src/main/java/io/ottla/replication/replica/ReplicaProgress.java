package io.ottla.replication.replica;

import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * The progress of a replica's apply, journal and election, for the watchdog. Thread-safe. Only
 * {@link #probeJournal} may block.
 */
public final class ReplicaProgress {
  private volatile RaftServer.@Nullable Division division;

  /** The index that is being applied, -1 for none. */
  private volatile long applying = -1;

  /** The index of the journal's last entry at the last probe. */
  private volatile long journalled = -1;

  /** True while the journal is being asked for its end. */
  private volatile boolean probing;

  /** The number of votes that the replica has asked for. */
  private final AtomicLong votesAsked = new AtomicLong();

  private final Set<String> stalled = new ConcurrentSkipListSet<>();

  /** Called when the replica has been added to its server. */
  void of(RaftServer.Division itsDivision) {
    division = itsDivision;
  }

  void applies(long index) {
    applying = index;
  }

  void hasApplied() {
    applying = -1;
  }

  /** Called when the replica asks another member for a vote, of any kind. */
  public void asksForVote() {
    votesAsked.incrementAndGet();
  }

  /**
   * The number of votes that the replica has asked for, while it is a candidate; empty otherwise. A
   * candidate asks again and again.
   */
  public OptionalLong electionStep() {
    RaftServer.Division now = division;
    return now != null && now.getInfo().isAlive() && now.getInfo().isCandidate()
        ? OptionalLong.of(votesAsked.get())
        : OptionalLong.empty();
  }

  /** The index of the entry that is being applied; empty while there is none. */
  public OptionalLong applyStep() {
    long now = applying;
    return now < 0 ? OptionalLong.empty() : OptionalLong.of(now);
  }

  /** The last forced index of the journal, while there is more to force; empty otherwise. */
  public OptionalLong journalStep() {
    RaftServer.Division now = division;
    if (now == null) {
      return OptionalLong.empty();
    }
    long forced = now.getRaftLog().getFlushIndex();
    return journalled > forced ? OptionalLong.of(forced) : OptionalLong.empty();
  }

  /** Returns the watchdog's probe while it asks this replica's journal; empty otherwise. */
  public OptionalLong probeStep(OptionalLong probe) {
    return probing ? probe : OptionalLong.empty();
  }

  /** Asks the journal for its end. May block for as long as Ratis changes the journal in memory. */
  public void probeJournal() {
    RaftServer.Division now = division;
    if (now == null || !now.getInfo().isAlive()) {
      return;
    }
    probing = true;
    try {
      journalled = now.getRaftLog().getNextIndex() - 1;
    } catch (IllegalStateException e) {
      journalled = -1; // Ratis has closed its journal meanwhile
    } finally {
      probing = false;
    }
  }

  /** Records that a part of the replica has stalled, or goes on. */
  public void stalled(String what, boolean standsStill) {
    if (standsStill) {
      stalled.add(what);
    } else {
      stalled.remove(what);
    }
  }

  /** The names of the stalled parts, for people; empty if there are none. */
  public String stalled() {
    return String.join(", ", stalled);
  }
}
