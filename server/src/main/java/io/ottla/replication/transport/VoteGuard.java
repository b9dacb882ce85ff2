package io.ottla.replication.transport;

import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.journal.AckWatermark;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restricts Raft elections so that a replica that has lost data cannot cause the loss of committed
 * entries.
 *
 * <p>Raft assumes that every replica retains the entries that it has acknowledged. Disk corruption
 * violates this assumption, and a corrupt replica could then form a majority with one that merely
 * lags. The guard therefore rejects a candidate whose log is less up to date than that of any
 * reachable member, or ends before the last entry known to be committed.
 *
 * <p>Invariant: the last entry that a member reports is at or after every entry that it has
 * acknowledged so far. Until a member participates in Raft, the last entry found by its startup
 * validation is used instead. A vote is thus allowed only for a candidate that has every entry that
 * these members have acknowledged. Members are queried for each vote, because a cached response
 * would violate the invariant.
 *
 * <p>The guard only rejects votes, so it cannot compromise Raft's safety. It never rejects the most
 * up-to-date member for lagging behind another.
 *
 * <p>Thread-safe: the monitor guards the fields and is never held across I/O or a call to a
 * replica.
 *
 * <p>Only fsynced entries are compared, so a leader with a hung disk does not block an election.
 * The query does not take the member's journal lock, which is held while the journal's queue is
 * full. A hung disk therefore blocks only its own broker. At cluster startup, voting waits for at
 * most 60 s until each starting broker has validated its replica or failed to start.
 */
public final class VoteGuard {
  private static final Logger LOG = LoggerFactory.getLogger(VoteGuard.class);
  private static final long STARTUP_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(60);
  private static final long LOG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final Set<Integer> startingBrokers = new HashSet<>();
  private final Set<Integer> publishedBrokers = new HashSet<>();
  private final Map<Integer, GroupState> groups = new HashMap<>();
  private final Map<String, Long> loggedAtNanos = new HashMap<>();
  private long startupBeganNanos;
  private boolean isShutDown;

  /** Not guarded by the monitor, because it is read for each append. */
  private volatile Set<Integer> standbyBrokers = Set.of();

  /**
   * State of one replication group, with members identified by broker id. Guarded by the monitor of
   * the enclosing {@link VoteGuard}.
   */
  private static final class GroupState {
    final Map<Integer, TermIndex> maxAckedEntries = new HashMap<>();
    final Map<Integer, TermIndex> validatedEntries = new HashMap<>();
    final Set<Integer> presentMembers = new HashSet<>();
    final Set<Integer> unverifiedMembers = new HashSet<>();
    TermIndex committed = TermIndex.INITIAL_VALUE;
    long term;

    void recordAcked(int member, TermIndex lastEntry) {
      maxAckedEntries.merge(member, lastEntry, AckWatermark::max);
    }
  }

  private GroupState groupState(int groupNumber) {
    return groups.computeIfAbsent(groupNumber, _ -> new GroupState());
  }

  /**
   * Registers brokers that are about to start. Votes in their groups block until their replicas
   * have been validated.
   */
  synchronized void onBrokersStarting(Collection<Integer> brokers) {
    startingBrokers.addAll(brokers);
    publishedBrokers.removeAll(brokers);
    startupBeganNanos = System.nanoTime();
  }

  /** Returns whether a broker is starting, and has not yet exceeded the time limit for that. */
  synchronized boolean isStarting(int broker) {
    return startingBrokers.contains(broker)
        && System.nanoTime() - startupBeganNanos < STARTUP_TIMEOUT_NANOS;
  }

  /** Records that a broker's startup has finished, successfully or not. */
  synchronized void onStartupFinished(int broker) {
    startingBrokers.remove(broker);
    notifyAll();
  }

  /**
   * Records the ack watermarks that a starting broker has read from its disk.
   *
   * @param specs the groups of which the broker is a member
   * @param watermarks the watermarks by group id; a group may have none
   */
  public synchronized void publishWatermarks(
      int broker, Collection<GroupSpec> specs, Map<UUID, AckWatermark> watermarks) {
    for (GroupSpec spec : specs) {
      AckWatermark watermark = watermarks.getOrDefault(spec.id(), AckWatermark.EMPTY);
      GroupState group = groupState(spec.number());
      group.recordAcked(broker, watermark.lastDurable());
      watermark.lastDurableByMember().forEach(group::recordAcked);
      group.committed = AckWatermark.max(group.committed, watermark.committed());
      group.term = Math.max(group.term, watermark.term());
      group.presentMembers.remove(broker);
    }
    publishedBrokers.add(broker);
    notifyAll();
  }

  /**
   * Blocks until every starting broker has published its ack watermarks or failed to start. After
   * one minute, logs an error and stops waiting for the remaining brokers.
   *
   * @throws IOException if the thread is interrupted
   */
  public void awaitWatermarks() throws IOException {
    awaitStartup("ack watermarks", () -> publishedBrokers.containsAll(startingBrokers));
  }

  private synchronized void awaitStartup(String phase, BooleanSupplier isDone) throws IOException {
    long startedNanos = System.nanoTime();
    while (!isDone.getAsBoolean()) {
      long remainingNanos = STARTUP_TIMEOUT_NANOS - (System.nanoTime() - startedNanos);
      if (remainingNanos <= 0) {
        LOG.error(
            "timed out waiting for starting brokers, continuing without them: awaited={}"
                + " brokers={}",
            phase,
            startingBrokers);
        startingBrokers.clear();
        notifyAll();
        return;
      }
      try {
        TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IOException("interrupted", e);
      }
    }
  }

  /**
   * Records that a replica's journal has been validated as intact. The replica is about to start.
   *
   * @param lastEntry the replica's last entry
   * @param isUnverified true if the replica has no ack watermark, so that it may have lost entries
   *     undetected
   */
  public synchronized void onReplicaValidated(
      int broker, int group, TermIndex lastEntry, boolean isUnverified) {
    GroupState state = groupState(group);
    state.validatedEntries.put(broker, lastEntry);
    state.presentMembers.add(broker);
    state.recordAcked(broker, lastEntry);
    if (isUnverified) {
      state.unverifiedMembers.add(broker);
    } else {
      state.unverifiedMembers.remove(broker);
    }
    notifyAll();
  }

  /** Records that a replica has lost data. It does not participate in Raft until it is rebuilt. */
  public synchronized void onReplicaLost(int broker, int group) {
    GroupState state = groupState(group);
    state.validatedEntries.remove(broker);
    state.unverifiedMembers.remove(broker);
    state.presentMembers.add(broker);
    notifyAll();
  }

  /**
   * Records that a validated replica participates in Raft. From now on, its last entry is queried
   * from the replica itself.
   */
  public synchronized void onReplicaStarted(int broker, int group) {
    groupState(group).validatedEntries.remove(broker);
  }

  /** Records that a broker has stopped, so that its replicas are no longer present. */
  synchronized void onBrokerStopped(int broker) {
    for (GroupState group : groups.values()) {
      group.validatedEntries.remove(broker);
      group.presentMembers.remove(broker);
    }
    notifyAll();
  }

  /**
   * Forgets what earlier directories in this process have recorded about some groups, as a restart
   * would. No local broker may be a running member of them.
   */
  public synchronized void forget(Collection<GroupSpec> specs) {
    specs.forEach(spec -> groups.remove(spec.number()));
  }

  /**
   * Sets the local brokers that are on standby. Such a broker rebuilds its replicas, but neither
   * votes, requests votes nor accepts entries, so its groups do not come to depend on it. A broker
   * must be put on standby before it starts.
   */
  public void setStandby(Set<Integer> brokers) {
    standbyBrokers = Set.copyOf(brokers);
  }

  /** Throws if the broker is on standby. */
  public void requireNotStandby(int broker) throws IOException {
    if (isStandby(broker)) {
      throw new IOException("broker " + broker + " is on standby until its rebuild has finished");
    }
  }

  /** Returns whether the broker is on standby; see {@link #setStandby}. */
  public boolean isStandby(int broker) {
    return standbyBrokers.contains(broker);
  }

  /** Rejects all subsequent votes. */
  synchronized void shutDown() {
    isShutDown = true;
  }

  /**
   * Marks a replica as verified, once it has been contacted by a ready leader and has applied the
   * committed entries.
   */
  public synchronized void markVerified(int broker, int group) {
    groupState(group).unverifiedMembers.remove(broker);
  }

  /**
   * Returns whether a replica started without an ack watermark and has not yet caught up with a
   * leader. Such a replica may vote or be elected only while all members are present.
   */
  public synchronized boolean isUnverified(int broker, int group) {
    return groupState(group).unverifiedMembers.contains(broker);
  }

  /**
   * Records a member's last fsynced entry, last committed entry and term. The recorded values never
   * decrease through this method.
   */
  public synchronized void recordProgress(
      int group, int member, TermIndex lastEntry, TermIndex committed, long term) {
    GroupState state = groupState(group);
    state.recordAcked(member, lastEntry);
    state.committed = AckWatermark.max(state.committed, committed);
    state.term = Math.max(state.term, term);
  }

  /**
   * Returns the last entry that a member may have acknowledged, according to all local brokers, or
   * {@link TermIndex#INITIAL_VALUE} if none is recorded.
   */
  public synchronized TermIndex maxAckedEntry(int group, int member) {
    return groupState(group).maxAckedEntries.getOrDefault(member, TermIndex.INITIAL_VALUE);
  }

  /**
   * Resets a replica's last acknowledged entry after this process has rebuilt it from a checkpoint.
   *
   * <p>The checkpoint covers all of the replica's entries that were or will be committed, so
   * entries past it can be disregarded. Otherwise, uncommitted entries of a newer term would make
   * every later startup conclude that the replica has lost acknowledged entries.
   */
  public synchronized void onReplicaRebuilt(int broker, int group, TermIndex checkpointEntry) {
    groupState(group).maxAckedEntries.put(broker, checkpointEntry);
  }

  /** Returns the highest term of a group that any local broker has recorded. */
  public synchronized long highestTerm(int group) {
    return groupState(group).term;
  }

  /**
   * Returns a copy of a broker's watermark with the group's last committed entry and the last
   * acknowledged entry of each member filled in.
   */
  public synchronized AckWatermark completeWatermark(int group, AckWatermark localWatermark) {
    GroupState state = groupState(group);
    return new AckWatermark(
        localWatermark.lastDurable(),
        state.committed,
        localWatermark.term(),
        localWatermark.voteChecksum(),
        state.maxAckedEntries);
  }

  /**
   * Checks whether a voter may grant its vote to a candidate. Blocks until all starting members of
   * the group have been validated, for at most one minute.
   *
   * @param candidateLastEntry the candidate's last entry
   * @param durableEntries supplies the last fsynced entry of each running member, by broker id
   * @throws IOException if the vote must be rejected
   */
  void checkVote(
      GroupSpec spec,
      int candidate,
      int voter,
      TermIndex candidateLastEntry,
      Supplier<Map<Integer, TermIndex>> durableEntries)
      throws IOException {
    requireNotStandby(candidate);
    requireNotStandby(voter);
    int groupNumber = spec.number();
    awaitStartup(
        "replica validation",
        () -> groupState(groupNumber).presentMembers.containsAll(startingMembers(spec)));
    // Read the validated entries first. A member is removed from them only once it can be queried,
    // so this order cannot miss a member.
    Map<Integer, TermIndex> lastEntries = validatedEntries(groupNumber);
    lastEntries.putAll(durableEntries.get());
    Optional<String> reason =
        rejectionReason(spec, candidate, voter, candidateLastEntry, lastEntries);
    if (reason.isPresent()) {
      throw new IOException("vote rejected: " + reason.get());
    }
  }

  private synchronized Map<Integer, TermIndex> validatedEntries(int group) {
    return new HashMap<>(groupState(group).validatedEntries);
  }

  private Set<Integer> startingMembers(GroupSpec spec) {
    Set<Integer> members = new HashSet<>(startingBrokers);
    members.retainAll(spec.memberBrokerIds());
    return members;
  }

  private synchronized Optional<String> rejectionReason(
      GroupSpec spec,
      int candidate,
      int voter,
      TermIndex candidateLastEntry,
      Map<Integer, TermIndex> lastEntries) {
    if (isShutDown) {
      return Optional.of("the cluster is shutting down");
    }
    GroupState group = groupState(spec.number());
    lastEntries.forEach(group::recordAcked);
    Map<Integer, TermIndex> others = new HashMap<>(lastEntries);
    others.remove(candidate);
    for (Map.Entry<Integer, TermIndex> other : others.entrySet()) {
      if (other.getValue().compareTo(candidateLastEntry) > 0) {
        // Not logged: this is normal when a lagging replica starts an election first. The more
        // up-to-date member would reject it anyway.
        return Optional.of(
            "the log of broker "
                + candidate
                + " ends at "
                + candidateLastEntry
                + ", but that of broker "
                + other.getKey()
                + " ends at "
                + other.getValue());
      }
    }
    if (group.committed.compareTo(candidateLastEntry) > 0) {
      return logAndReject(
          spec,
          "the log of broker "
              + candidate
              + " ends at "
              + candidateLastEntry
              + ", before the committed entry "
              + group.committed);
    }
    boolean isUnverified =
        group.unverifiedMembers.contains(candidate) || group.unverifiedMembers.contains(voter);
    if (isUnverified && !group.presentMembers.containsAll(spec.memberBrokerIds())) {
      return logAndReject(
          spec,
          "broker "
              + (group.unverifiedMembers.contains(candidate) ? candidate : voter)
              + " has no ack watermark, so all of "
              + spec.memberBrokerIds()
              + " must be present, but only "
              + group.presentMembers
              + " are");
    }
    return Optional.empty();
  }

  private Optional<String> logAndReject(GroupSpec spec, String reason) {
    long nowNanos = System.nanoTime();
    String key = spec.number() + reason;
    Long lastLoggedNanos = loggedAtNanos.get(key);
    if (lastLoggedNanos == null || nowNanos - lastLoggedNanos > LOG_INTERVAL_NANOS) {
      loggedAtNanos.clear();
      loggedAtNanos.put(key, nowNanos);
      LOG.warn("vote rejected: group={} reason={}", spec.logName(), reason);
    }
    return Optional.of(reason);
  }
}
