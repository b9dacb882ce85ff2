package io.ottla.replication.replica;

import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.RoundOutcome;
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
 * A group, as seen from all brokers of this process. It remembers the replica that leads, and the
 * rounds that wait for an outcome from any replica. Thread-safe.
 */
public final class LocalReplicationGroup implements ReplicationGroup {
  private static final Logger LOG = LoggerFactory.getLogger(LocalReplicationGroup.class);

  private final int number;
  private final IdleTracker activity;
  private final AtomicReference<@Nullable Leader> leader = new AtomicReference<>();
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private final PendingProposals rounds = new PendingProposals();
  private final Set<GroupReplica> replicas = ConcurrentHashMap.newKeySet();

  private record Leader(GroupReplica replica, Leadership leadership) {}

  public LocalReplicationGroup(int number, IdleTracker activity) {
    this.activity = activity;
    this.number = number;
  }

  @Override
  public int number() {
    return number;
  }

  @Override
  public Optional<Leadership> leadership() {
    Leader now = leader.get();
    return now == null ? Optional.empty() : Optional.of(now.leadership());
  }

  @Override
  public CompletableFuture<RoundOutcome> submit(long term, ByteBuffer payload) {
    Leader now = leader.get();
    if (now == null || now.leadership().term() != term) {
      return CompletableFuture.completedFuture(
          new RoundOutcome.NotAppended("term " + term + " has no leader here"));
    }
    if (payload.remaining() > MAX_PAYLOAD_BYTES) {
      return CompletableFuture.completedFuture(
          new RoundOutcome.NotAppended(
              "payload of " + payload.remaining() + " bytes is too large"));
    }
    activity.markActive();
    return now.replica().submit(term, payload);
  }

  /**
   * Waits until it is proven that the replica here led at the time of this call. Everything that
   * was acked before was then applied here.
   *
   * @return false if no replica here leads, or if that could not be proven in time
   */
  public boolean stillLeads(Duration longest) throws InterruptedException {
    Leader now = leader.get();
    return now != null && now.replica().proof().await(now.leadership().term(), longest);
  }

  /**
   * Waits until each group that is led here is proven to have been so at that time or later. A
   * leader that was deposed learns this from the answers, and needs no proof any more. All groups
   * ask at once.
   *
   * @param sinceNanos by {@link System#nanoTime}
   * @return false if some leader was neither proven nor deposed in time
   */
  public static boolean proveLeaders(
      Collection<LocalReplicationGroup> groups, long sinceNanos, Duration longest)
      throws InterruptedException {
    long startNanos = System.nanoTime();
    while (true) {
      List<Leader> unproven = new ArrayList<>();
      for (LocalReplicationGroup group : groups) {
        Leader now = group.leader.get();
        if (now != null && !now.replica().proof().hasOrAsks(now.leadership().term(), sinceNanos)) {
          unproven.add(now);
        }
      }
      if (unproven.isEmpty() || System.nanoTime() - startNanos > longest.toNanos()) {
        return unproven.isEmpty();
      }
      for (Leader each : unproven) {
        each.replica().proof().awaitAnswers(each.leadership().term(), sinceNanos);
      }
    }
  }

  /**
   * Returns the name of the leader that the replicas here know, wherever it is. Empty while they
   * know none. Never blocks.
   */
  public Optional<RaftPeerId> knownLeader() {
    return replicas.stream().flatMap(replica -> replica.leader().stream()).findAny();
  }

  @Override
  public void onLeadershipChange(Runnable listener) {
    listeners.add(listener);
  }

  IdleTracker activity() {
    return activity;
  }

  /** The rounds that are in a journal and have no outcome yet. */
  PendingProposals rounds() {
    return rounds;
  }

  /** Adds a replica of this process, which can report what is committed. */
  void joined(GroupReplica replica) {
    replicas.add(replica);
    activity.markActive();
  }

  /**
   * Removes a replica, which reports nothing more. Without any replica, nobody can report the
   * outcomes of the open rounds, so they are abandoned.
   */
  void left(GroupReplica replica, String reason) {
    activity.markActive();
    if (replicas.remove(replica) && replicas.isEmpty()) {
      rounds.abandon(reason);
    }
  }

  /**
   * Called when the replica accepts entries in this term. Calls for an older term than the known
   * leader's are ignored.
   */
  void leads(GroupReplica replica, long term) {
    Leader next = new Leader(replica, new Leadership(replica.brokerId(), term));
    Leader before =
        leader.getAndUpdate(now -> now != null && now.leadership().term() > term ? now : next);
    if (before == null || before.leadership().term() <= term) {
      LOG.debug("leader: group={} broker={} term={}", number, replica.brokerId(), term);
      tellListeners();
    }
  }

  /** Called when the replica no longer leads, or is gone. */
  void stoppedLeading(GroupReplica replica) {
    Leader before =
        leader.getAndUpdate(now -> now != null && now.replica() == replica ? null : now);
    if (before != null && before.replica() == replica) {
      LOG.debug("no leader: group={} broker={}", number, replica.brokerId());
      tellListeners();
    }
  }

  /**
   * Calls the listeners on a thread of its own, because Ratis reports leaders while it holds its
   * locks.
   */
  private void tellListeners() {
    activity.markActive();
    Thread.startVirtualThread(this::callListeners);
  }

  private void callListeners() {
    for (Runnable listener : listeners) {
      try {
        listener.run();
      } catch (Throwable e) { // one listener must not keep the others from being called
        LOG.error("leadership listener failed: group={}", number, e);
      }
    }
  }
}
