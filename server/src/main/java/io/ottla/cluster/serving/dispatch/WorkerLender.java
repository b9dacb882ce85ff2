package io.ottla.cluster.serving.dispatch;

import io.ottla.cluster.serving.dispatch.LendRequest.Demand;
import io.ottla.cluster.serving.dispatch.LendRequest.EndedLoan;
import io.ottla.cluster.serving.dispatch.LendRequest.LendResponse;
import io.ottla.cluster.serving.dispatch.LendRequest.PoolUpdate;
import io.ottla.cluster.serving.dispatch.WorkerPool.Link;
import io.ottla.cluster.serving.dispatch.WorkerPool.Worker;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Lends the waiting workers of all of this node's queues to the remote leader of one data group.
 * One {@link LendRequest} waits at the leader, and a second is sent only for an urgent change.
 *
 * <h2>Failure</h2>
 *
 * A failed call or a leadership change ends the session. Its workers start new waits at once. Their
 * takes may have leased jobs, so they are withdrawn, but only when they can no longer be proposed:
 * once a leader has accepted a new session, or the leader is local.
 *
 * <h2>Threads</h2>
 *
 * Thread-safe, and no method blocks. Each call has a virtual thread. The monitor guards the session
 * and the withdrawals. It is acquired before a pool's, so the methods that pools call do not use
 * it.
 */
public final class WorkerLender {
  private static final Logger LOG = LoggerFactory.getLogger(WorkerLender.class);
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /** The number of pools, partitions and loans after which a request takes no further update. */
  private static final int MAX_REQUEST_ITEMS = 2000;

  private final int node;
  private final Supplier<Optional<? extends RemoteLeader>> remoteLeader;
  private final BooleanSupplier isLeaderLocal;
  private final Set<Link> subscribed = ConcurrentHashMap.newKeySet();

  /** Whether a change must not wait for the end of the current long poll. */
  private final AtomicBoolean hasUrgentChange = new AtomicBoolean();

  private final List<Runnable> withdrawals = new ArrayList<>();
  private volatile @Nullable Session session;

  /** The leader of one term. */
  @FunctionalInterface
  public interface RemoteLeader {
    /** Sends a request at most once, and blocks for the response, for a few seconds at most. */
    LendResponse lend(LendRequest request) throws IOException;
  }

  private static final class Session {
    final long id = ThreadLocalRandom.current().nextLong();
    final RemoteLeader leader;
    final Set<Link> changed = ConcurrentHashMap.newKeySet();

    /** The links whose subscriptions the leader has, by id. */
    final Map<Long, Link> links = new HashMap<>();

    final Map<Long, Worker> loans = new HashMap<>();
    long nextSequence;
    int callsInFlight;
    volatile boolean isAccepted;

    Session(RemoteLeader leader) {
      this.leader = leader;
    }
  }

  private record Call(Session session, LendRequest request) {}

  /**
   * Creates a lender, which makes no calls while this node has no pools.
   *
   * @param remoteLeader returns the same object throughout a term, or empty if the leader is local
   *     or unknown; must not block
   */
  public WorkerLender(
      int node,
      Supplier<Optional<? extends RemoteLeader>> remoteLeader,
      BooleanSupplier isLeaderLocal) {
    this.node = node;
    this.remoteLeader = remoteLeader;
    this.isLeaderLocal = isLeaderLocal;
  }

  /** Must be called whenever the leader has changed, or has become known or unknown. */
  public void onLeadershipChange() {
    startThread();
  }

  boolean hasSession() {
    Session current = session;
    return current != null && current.isAccepted;
  }

  void setSubscribed(Link link, boolean isSubscribed) {
    onChange(link, isSubscribed ? subscribed.add(link) : subscribed.remove(link));
  }

  void onChange(Link link, boolean isUrgent) {
    Session current = session;
    if (current != null) {
      current.changed.add(link);
    }
    if (isUrgent && !hasUrgentChange.getAndSet(true)) {
      startThread();
    }
  }

  private void startThread() {
    Thread.ofVirtual().name("worker-lender").start(this::run);
  }

  private void run() {
    for (Call call = nextCall(); call != null; call = nextCall()) {
      try {
        onResponse(call.session(), call.session().leader.lend(call.request()));
      } catch (IOException | RuntimeException e) {
        LOG.atLevel(e instanceof IOException ? Level.DEBUG : Level.ERROR)
            .setCause(e)
            .log("failed to lend workers to a leader");
        end(call.session());
        LockSupport.parkNanos(RETRY_NANOS);
      }
    }
  }

  /** Returns null if there is nothing to send, or the thread of another call will send it. */
  private synchronized @Nullable Call nextCall() {
    RemoteLeader leader = remoteLeader.get().orElse(null);
    Session previous = session;
    if (previous != null && !previous.leader.equals(leader)) {
      end(previous);
    }
    Session current = session;
    if (current != null && current.callsInFlight >= (current.isAccepted ? 2 : 1)) {
      return null;
    }
    boolean isUrgent = hasUrgentChange.getAndSet(false);
    if (current == null) {
      return firstCall(leader);
    }
    if (current.callsInFlight > 0 && !isUrgent) {
      return null;
    }
    if (subscribed.isEmpty() && current.links.isEmpty() && current.loans.isEmpty()) {
      end(current);
      return null;
    }
    return newCall(current, collectUpdates(current));
  }

  private @Nullable Call firstCall(@Nullable RemoteLeader leader) {
    if (isLeaderLocal.getAsBoolean()) {
      runWithdrawals();
    }
    if (leader == null || (subscribed.isEmpty() && withdrawals.isEmpty())) {
      return null;
    }
    var opened = new Session(leader);
    session = opened;
    opened.changed.addAll(subscribed);
    return newCall(opened, List.of());
  }

  private Call newCall(Session current, List<PoolUpdate> updates) {
    current.callsInFlight++;
    return new Call(current, new LendRequest(node, current.id, current.nextSequence++, updates));
  }

  private List<PoolUpdate> collectUpdates(Session current) {
    List<PoolUpdate> updates = new ArrayList<>();
    int items = 0;
    for (Link link : List.copyOf(current.changed)) {
      if (items >= MAX_REQUEST_ITEMS) {
        onChange(link, true);
        break;
      }
      current.changed.remove(link);
      if (!link.isClosed() || current.links.containsKey(link.id)) {
        boolean isFirst = current.links.put(link.id, link) == null;
        PoolUpdate update = link.lend(isFirst, current.loans);
        if (update.isClosed()) {
          current.links.remove(link.id);
        }
        updates.add(update);
        items += 1 + update.loans().size() + (isFirst ? link.subscription().keys().size() : 0);
      }
    }
    return updates;
  }

  private synchronized void onResponse(Session responding, LendResponse response) {
    if (!responding.equals(session)) {
      return;
    }
    responding.callsInFlight--;
    responding.isAccepted = true;
    runWithdrawals();
    for (EndedLoan ended : response.ended()) {
      Objects.requireNonNull(responding.loans.remove(ended.worker())).onReturn(ended.take());
    }
    for (Demand demand : response.demands()) {
      Link link = responding.links.get(demand.pool());
      if (link != null) {
        link.setRemoteDemand(demand.jobs());
      }
    }
  }

  private synchronized void end(Session ended) {
    if (ended.equals(session)) {
      session = null;
      ended.loans.values().forEach(worker -> withdrawals.add(worker.onLoanLost()));
      ended.links.values().forEach(link -> link.setRemoteDemand(0));
    }
  }

  private void runWithdrawals() {
    withdrawals.forEach(Runnable::run);
    withdrawals.clear();
  }
}
