package io.ottla.replication.replica;

import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.api.WriteBarrier;
import io.ottla.replication.api.WriteFence;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.protocol.RaftPeerId;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The view of a group shared by all brokers in this process. Tracks the local leader and the
 * pending proposals, whose outcome any local replica can report. Thread-safe.
 */
public final class LocalReplicationGroup implements ReplicationGroup {
  private static final Logger LOG = LoggerFactory.getLogger(LocalReplicationGroup.class);

  private final int number;
  private final IdleTracker idleTracker;
  private final WriteBarrier writeBarrier;
  private final WriteFence writeFence;
  private final AtomicReference<@Nullable Leader> leader = new AtomicReference<>();
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private final PendingProposals pendingProposals = new PendingProposals();
  private final Set<GroupReplica> replicas = ConcurrentHashMap.newKeySet();

  private record Leader(GroupReplica replica, Leadership leadership) {}

  public LocalReplicationGroup(
      int number, IdleTracker idleTracker, WriteBarrier writeBarrier, WriteFence writeFence) {
    this.writeFence = writeFence;
    this.writeBarrier = writeBarrier;
    this.idleTracker = idleTracker;
    this.number = number;
  }

  @Override
  public int number() {
    return number;
  }

  @Override
  public Optional<Leadership> leadership() {
    Leader current = leader.get();
    return current == null ? Optional.empty() : Optional.of(current.leadership());
  }

  @Override
  public CompletableFuture<ProposalOutcome> submit(long term, ByteBuffer payload) {
    return writeFence.pass(() -> submitUnfenced(term, payload));
  }

  /**
   * Like {@link #submit}, but ignores the {@link WriteFence}, as the backup's own commands must.
   */
  public CompletableFuture<ProposalOutcome> submitUnfenced(long term, ByteBuffer payload) {
    Leader current = leader.get();
    if (current == null || current.leadership().term() != term) {
      return CompletableFuture.completedFuture(
          new ProposalOutcome.NotAppended("this node is not the leader in term " + term));
    }
    if (payload.remaining() > MAX_PAYLOAD_BYTES) {
      return CompletableFuture.completedFuture(
          new ProposalOutcome.NotAppended(
              "payload of " + payload.remaining() + " bytes is too large"));
    }
    idleTracker.markActive();
    writeBarrier.pass();
    return current.replica().submit(term, payload);
  }

  /**
   * Blocks until a local replica is confirmed to have been the leader at the time of this call. On
   * success, every previously acked entry has been applied locally.
   *
   * @return false if there is no local leader or the confirmation timed out
   */
  public boolean confirmLeadership(Duration timeout) throws InterruptedException {
    Leader current = leader.get();
    return current != null
        && current.replica().leadershipConfirmation().await(current.leadership().term(), timeout);
  }

  /**
   * Blocks until the local leader of each group is confirmed as of {@code sinceNanos} or later. A
   * deposed leader steps down when it receives the responses and then needs no confirmation. All
   * groups are checked in parallel.
   *
   * @param sinceNanos a time on the {@link System#nanoTime} scale
   * @return false if a leader was neither confirmed nor deposed within the timeout
   */
  public static boolean confirmLeaders(
      Collection<LocalReplicationGroup> groups, long sinceNanos, Duration timeout)
      throws InterruptedException {
    long startNanos = System.nanoTime();
    while (true) {
      List<Leader> unconfirmed = new ArrayList<>();
      for (LocalReplicationGroup group : groups) {
        Leader current = group.leader.get();
        if (current != null
            && !current
                .replica()
                .leadershipConfirmation()
                .checkOrRequest(current.leadership().term(), sinceNanos, System.nanoTime())) {
          unconfirmed.add(current);
        }
      }
      if (unconfirmed.isEmpty() || System.nanoTime() - startNanos >= timeout.toNanos()) {
        return unconfirmed.isEmpty();
      }
      for (Leader pending : unconfirmed) {
        pending
            .replica()
            .leadershipConfirmation()
            .awaitResponses(pending.leadership().term(), sinceNanos);
      }
    }
  }

  /**
   * Returns the peer id of the local or remote leader according to the local replicas, or empty if
   * it is unknown. Never blocks.
   */
  public Optional<RaftPeerId> knownLeader() {
    return replicas.stream().flatMap(replica -> replica.leaderId().stream()).findAny();
  }

  @Override
  public void onLeadershipChange(Runnable listener) {
    listeners.add(listener);
  }

  IdleTracker idleTracker() {
    return idleTracker;
  }

  /** Returns the proposals that have been appended to a journal but have no outcome yet. */
  PendingProposals pendingProposals() {
    return pendingProposals;
  }

  /** Registers a local replica, which can then report committed entries. */
  void addReplica(GroupReplica replica) {
    replicas.add(replica);
    idleTracker.markActive();
  }

  /**
   * Unregisters a replica. If it was the last one, the pending proposals are abandoned, because
   * their outcomes can no longer be determined.
   */
  void removeReplica(GroupReplica replica, String reason) {
    idleTracker.markActive();
    if (replicas.remove(replica) && replicas.isEmpty()) {
      pendingProposals.abandon(reason);
    }
  }

  /**
   * Records that the replica accepts proposals in the given term. Ignored if the current leader has
   * a higher term.
   */
  void onLeaderReady(GroupReplica replica, long term) {
    Leader next = new Leader(replica, new Leadership(replica.brokerId(), term));
    Leader previous =
        leader.getAndUpdate(
            current -> current != null && current.leadership().term() > term ? current : next);
    if (previous == null || previous.leadership().term() <= term) {
      LOG.debug("became leader: group={} broker={} term={}", number, replica.brokerId(), term);
      notifyListenersAsync();
    }
  }

  /** Records that the replica has stepped down or stopped. */
  void onLeadershipLost(GroupReplica replica) {
    Leader previous =
        leader.getAndUpdate(
            current -> current != null && current.replica() == replica ? null : current);
    if (previous != null && previous.replica() == replica) {
      LOG.debug("lost leadership: group={} broker={}", number, replica.brokerId());
      notifyListenersAsync();
    }
  }

  /**
   * Calls the listeners on a separate thread, because Ratis holds locks while it reports leadership
   * changes.
   */
  private void notifyListenersAsync() {
    idleTracker.markActive();
    Thread.startVirtualThread(this::callListeners);
  }

  private void callListeners() {
    for (Runnable listener : listeners) {
      try {
        listener.run();
      } catch (Throwable e) { // A failing listener must not affect the others.
        LOG.error("leadership listener failed: group={}", number, e);
      }
    }
  }
}
