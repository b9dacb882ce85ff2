package io.ottla.cluster.serving.dispatch;

import io.ottla.cluster.serving.append.TakeSource;
import io.ottla.cluster.serving.append.TakeSource.Take;
import io.ottla.cluster.serving.dispatch.LendRequest.Loan;
import io.ottla.cluster.serving.dispatch.LendRequest.PoolUpdate;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The workers of this node that wait for the same partitions of a queue. Local leaders claim them
 * in FIFO order. A remote leader has a few on loan in advance, and asks for more when it needs
 * them.
 *
 * <pre>{@code
 * available ─▶ claimed by a local leader, or lent to a remote one
 * claimed, lent ─▶ available    the take was empty, or the loan was recalled
 * any state ─▶ done             the take may have leased jobs, or the wait has ended
 * }</pre>
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>A worker's take is with at most one leader at a time.
 *   <li>A take that may have leased jobs is either passed to its worker or withdrawn.
 *   <li>While a leader lacks workers, they are recalled from the others.
 * </ul>
 *
 * <h2>Threads</h2>
 *
 * Thread-safe, and no method blocks. The monitor guards the pool, its workers and its links. While
 * it is held, other components are only signalled.
 */
public final class WorkerPool {
  /** With two, a leader still has a worker while the first is being replaced. */
  private static final int MAX_ADVANCE_LOANS = 2;

  /** How often, at most, new polls tell the leaders that the queue still has workers. */
  private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final AtomicLong IDS = new AtomicLong();

  private final BooleanSupplier isCurrent;
  private final List<Link> links;
  private final SequencedSet<Worker> available = new LinkedHashSet<>();

  /** The number of workers that are not done. */
  private int size;

  private WorkerLoad load = WorkerLoad.of(0);
  private long nextRefreshNanos = System.nanoTime();
  private boolean isClosed;

  /**
   * A data group with partitions of the pool.
   *
   * @param lender empty if the group's leader is always local
   */
  public record Target(
      JobDispatcher dispatcher, Optional<WorkerLender> lender, Subscription subscription) {}

  /**
   * Creates a pool, which subscribes when it gets its first worker. It must be closed.
   *
   * @param isCurrent returns false once the queue's settings or partitions have changed, which
   *     closes the pool; must not block
   */
  public WorkerPool(List<Target> targets, BooleanSupplier isCurrent) {
    this.isCurrent = isCurrent;
    this.links = targets.stream().map(Link::new).toList();
  }

  /**
   * Adds a worker, which is done at once if the pool is closed. The caller must close it.
   *
   * @param take a command without acknowledgements, whose take id has not been used
   * @param deadlineNanos the {@link System#nanoTime} at which the caller will stop waiting
   * @param wake signals that the worker is done; must not block
   */
  public synchronized Worker add(AckAndTake take, long deadlineNanos, Runnable wake) {
    var worker = new Worker(take, deadlineNanos, wake);
    size++;
    if (isClosed) {
      worker.finish();
      return worker;
    }
    available.add(worker);
    if (System.nanoTime() - nextRefreshNanos >= 0) {
      nextRefreshNanos = System.nanoTime() + REFRESH_NANOS;
      links.forEach(Link::announce);
    }
    rebalance();
    return worker;
  }

  public synchronized boolean isEmpty() {
    return size == 0;
  }

  /** Returns whether workers are waiting, and no leader has asked for one. */
  public synchronized boolean hasIdleWorkers() {
    for (Link link : links) {
      if (link.localDemand > 0 || link.remoteDemand > 0) {
        return false;
      }
    }
    return size > 0 && !isClosed;
  }

  /**
   * Returns whether the next job of any partition would find a worker. When that ends, the deferred
   * commands of the pool's data groups are proposed, since more workers may be waiting for them.
   */
  public synchronized boolean hasSpareWorkers() {
    int remoteLeaders = 0;
    for (Link link : links) {
      remoteLeaders += link.hasSession() ? 1 : 0;
    }
    return size > remoteLeaders;
  }

  /** Returns whether any of the leaders is local, or has answered the latest call. */
  public boolean hasLeader() {
    return links.stream()
        .anyMatch(link -> link.hasSession() || link.target.dispatcher().localLeader().isPresent());
  }

  /** Closes the pool if it is outdated, and returns whether it is still open. */
  public boolean validate() {
    if (!isCurrent.getAsBoolean()) {
      close();
    }
    synchronized (this) {
      return !isClosed;
    }
  }

  /** Ends the subscriptions, and the waits of all workers. */
  public synchronized void close() {
    if (!isClosed) {
      isClosed = true;
      List.copyOf(available).forEach(Worker::finish);
      links.forEach(Link::announce);
    }
  }

  /** Signals the leaders for which workers are available, and recalls those that are missing. */
  private void rebalance() {
    for (Link link : links) {
      if (available.isEmpty()) {
        recallFor(link);
      } else if (link.localDemand > 0) {
        link.localDemand = 0;
        link.target.dispatcher().update(link);
      } else if (link.hasSession() && link.needsLoan()) {
        link.signalLender(link.remoteDemand > 0 || link.lent.isEmpty());
      }
    }
  }

  private void recallFor(Link needy) {
    for (Link other : links) {
      long missing = other.equals(needy) ? 0 : needy.localDemand + needy.remoteDemand;
      for (Iterator<Worker> lent = other.lent.iterator(); missing > 0 && lent.hasNext(); ) {
        Worker worker = lent.next();
        other.recall(worker);
        missing -= worker.take.maxEvents();
      }
    }
  }

  /** One wait for a lease. */
  public final class Worker implements AutoCloseable {
    final long id = IDS.incrementAndGet();
    final AckAndTake take;
    private final Runnable wake;

    /** A later loan would probably have to be recalled, which costs calls. */
    private final long lendBeforeNanos;

    /** The link through which the worker was last claimed or lent. */
    private @Nullable Link link;

    private @Nullable ProposedTake outcome;
    private boolean isStopping;
    private volatile boolean isDone;

    private Worker(AckAndTake take, long deadlineNanos, Runnable wake) {
      this.take = take;
      this.wake = wake;
      this.lendBeforeNanos = deadlineNanos - (deadlineNanos - System.nanoTime()) / 2;
    }

    public boolean isDone() {
      return isDone;
    }

    /** Makes the worker done as soon as no leader has its take. It may still get a lease. */
    public void stop() {
      synchronized (WorkerPool.this) {
        isStopping = true;
        if (available.contains(this)) {
          finish();
          rebalance();
        } else if (link != null) {
          link.recall(this);
        }
      }
    }

    /** Removes the outcome, if there is one. The caller becomes responsible for its lease. */
    public Optional<ProposedTake> removeOutcome() {
      synchronized (WorkerPool.this) {
        Optional<ProposedTake> removed = Optional.ofNullable(outcome);
        outcome = null;
        return removed;
      }
    }

    /** Ends the wait. Any lease that was not removed, or that arrives later, is withdrawn. */
    @Override
    public void close() {
      synchronized (WorkerPool.this) {
        stop();
        finish();
        removeOutcome().ifPresent(this::withdraw);
      }
    }

    private void withdraw(ProposedTake proposed) {
      Objects.requireNonNull(link).target.dispatcher().withdraw(proposed.key(), take);
    }

    private void finish() {
      if (!isDone) {
        isDone = true;
        size--;
        available.remove(this);
        wake.run();
        if (!hasSpareWorkers()) {
          links.forEach(each -> each.target.dispatcher().flushDeferred());
        }
      }
    }

    /** Ends a claim or loan. Without a proposed take, the leader has returned the worker. */
    void onReturn(Optional<ProposedTake> proposed) {
      validate();
      synchronized (WorkerPool.this) {
        Objects.requireNonNull(link).endLoan(this);
        ProposedTake leased = proposed.filter(ProposedTake::mayHaveLeased).orElse(null);
        if (leased != null && (isDone || isClosed)) {
          withdraw(leased);
        } else if (leased != null) {
          outcome = leased;
          load = WorkerLoad.of(load.current() + 1.0 / size);
        }
        if (leased != null || isStopping || isClosed) {
          finish();
        } else {
          available.addFirst(this);
        }
        rebalance();
      }
    }

    /**
     * Ends a loan whose outcome is unknown.
     *
     * @return the action that withdraws the take, once the leader can no longer propose it
     */
    Runnable onLoanLost() {
      synchronized (WorkerPool.this) {
        Link lost = Objects.requireNonNull(link);
        lost.endLoan(this);
        finish();
        Target target = lost.target;
        return () ->
            target.subscription().keys().forEach(key -> target.dispatcher().withdraw(key, take));
      }
    }
  }

  /** The pool's state for one data group, wherever its leader is. */
  final class Link implements Subscriber {
    final long id = IDS.incrementAndGet();
    private final Target target;
    private final Set<Worker> lent = new LinkedHashSet<>();

    /** The lent workers that are to be returned. */
    private final Set<Worker> recalled = new HashSet<>();

    // The jobs for which the leader has asked for workers.
    private long localDemand;
    private long remoteDemand;

    private Link(Target target) {
      this.target = target;
    }

    @Override
    public Subscription subscription() {
      return target.subscription();
    }

    @Override
    public boolean isClosed() {
      return !validate();
    }

    @Override
    public boolean hasWorkers() {
      return !isEmpty();
    }

    @Override
    public double load() {
      synchronized (WorkerPool.this) {
        return load.current();
      }
    }

    @Override
    public @Nullable Take claim(QueueKey key) {
      validate();
      synchronized (WorkerPool.this) {
        if (available.isEmpty()) {
          return null;
        }
        Worker worker = available.removeFirst();
        worker.link = this;
        return new Take(
            key, worker.take, result -> worker.onReturn(Optional.of(ProposedTake.of(key, result))));
      }
    }

    @Override
    public void requestWorkers(long jobs) {
      synchronized (WorkerPool.this) {
        localDemand = jobs;
        rebalance();
      }
    }

    /** Like {@link #requestWorkers}, for a remote leader; 0 after its session has ended. */
    void setRemoteDemand(long jobs) {
      synchronized (WorkerPool.this) {
        remoteDemand = jobs;
        rebalance();
      }
    }

    /**
     * Lends the workers that the remote leader needs, and returns the update to send to it.
     *
     * @param isFirst whether the leader's session does not have the subscription yet
     * @param loans receives the workers, by id
     */
    PoolUpdate lend(boolean isFirst, Map<Long, Worker> loans) {
      synchronized (WorkerPool.this) {
        List<Loan> added = new ArrayList<>();
        while (needsLoan() && added.size() < TakeSource.MAX_TAKES) {
          Worker worker = remoteDemand > 0 ? available.getFirst() : selectForAdvanceLoan();
          available.remove(worker);
          worker.link = this;
          lent.add(worker);
          loans.put(worker.id, worker);
          remoteDemand = Math.max(0, remoteDemand - worker.take.maxEvents());
          added.add(new Loan(worker.id, ByteBuffer.wrap(worker.take.toBytes())));
        }
        if (!added.isEmpty()) {
          remoteDemand = 0; // The leader asks again if it needs more.
          rebalance();
        }
        return new PoolUpdate(
            id,
            isFirst ? Optional.of(subscription()) : Optional.empty(),
            isClosed,
            size > 0,
            load.current(),
            added,
            recalled.stream().map(worker -> worker.id).toList());
      }
    }

    /** Unless it is asked for, the last worker stays available to all of several leaders. */
    private boolean needsLoan() {
      return remoteDemand > 0
          ? !available.isEmpty()
          : available.size() > Math.min(1, links.size() - 1)
              && lent.size() - recalled.size() < Math.min(MAX_ADVANCE_LOANS, size / links.size());
    }

    private Worker selectForAdvanceLoan() {
      long nowNanos = System.nanoTime();
      for (Worker worker : available) {
        if (worker.lendBeforeNanos - nowNanos > 0) {
          return worker;
        }
      }
      return available.getLast();
    }

    private void recall(Worker worker) {
      if (lent.contains(worker) && recalled.add(worker)) {
        signalLender(true);
      }
    }

    private void endLoan(Worker worker) {
      lent.remove(worker);
      recalled.remove(worker);
    }

    private void announce() {
      target.dispatcher().update(this);
      target.lender().ifPresent(lender -> lender.setSubscribed(this, !isClosed));
    }

    private void signalLender(boolean isUrgent) {
      target.lender().orElseThrow().onChange(this, isUrgent);
    }

    private boolean hasSession() {
      return target.lender().isPresent() && target.lender().get().hasSession();
    }
  }
}
