package io.ottla.cluster.serving.dispatch;

import io.ottla.cluster.serving.append.TakeSource.Take;
import io.ottla.cluster.serving.dispatch.LendRequest.Demand;
import io.ottla.cluster.serving.dispatch.LendRequest.EndedLoan;
import io.ottla.cluster.serving.dispatch.LendRequest.LendResponse;
import io.ottla.cluster.serving.dispatch.LendRequest.Loan;
import io.ottla.cluster.serving.dispatch.LendRequest.PoolUpdate;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.queue.QueueCommand;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.storage.segment.ReadTarget;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves the {@link LendRequest}s of other nodes on a data group's leader.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>A node has at most one open session, and no take of a closed session is claimed.
 *   <li>A take that may have leased jobs is either put into one response or withdrawn. From then
 *       on, the other node is responsible for it.
 * </ul>
 *
 * <h2>Threads</h2>
 *
 * Thread-safe. A session's monitor guards the session and its pools.
 */
public final class BorrowedWorkers {
  /** The duration of a long poll, and the time that the node then has for its next request. */
  private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** A job for a remote worker costs calls, so it gets one only if it has had clearly fewer. */
  private static final double REMOTE_LOAD_FACTOR = 1.5;

  private static final int READ_BYTES = 32 * 1024;
  private static final int MAX_RESPONSE_BATCH_BYTES = 256 * 1024;

  private final JobDispatcher dispatcher;
  private final Map<Integer, Session> sessions = new ConcurrentHashMap<>();

  public BorrowedWorkers(JobDispatcher dispatcher) {
    this.dispatcher = dispatcher;
  }

  /**
   * Handles a request, and blocks for up to two seconds.
   *
   * @param isLeader whether this node is still the leader in the request's term; must not block
   * @param disconnected completes if the request's connection closes, which ends the session
   * @throws IOException if the session has ended, or the request is malformed
   */
  public LendResponse handle(
      LendRequest request, BooleanSupplier isLeader, CompletableFuture<?> disconnected)
      throws IOException, InterruptedException {
    if (request.sequence() == 0) {
      var opened = new Session(request.session(), isLeader);
      Optional.ofNullable(sessions.put(request.node(), opened)).ifPresent(Session::close);
      opened.closeIfExpired();
      return new LendResponse(List.of(), List.of());
    }
    Session session = sessions.get(request.node());
    if (session == null || session.id != request.session()) {
      throw sessionEnded();
    }
    var _ = disconnected.thenRun(session::close);
    return addBatches(session.poll(request));
  }

  private static IOException sessionEnded() {
    return new IOException("the session for lending workers has ended");
  }

  /** Saves the other node a read barrier and a read for each lease. */
  private LendResponse addBatches(LendResponse response) {
    int maxBytes = MAX_RESPONSE_BATCH_BYTES / Math.max(1, response.ended().size());
    List<EndedLoan> ended = new ArrayList<>();
    for (EndedLoan loan : response.ended()) {
      ended.add(new EndedLoan(loan.worker(), loan.take().map(take -> addBatches(take, maxBytes))));
    }
    return new LendResponse(ended, response.demands());
  }

  private ProposedTake addBatches(ProposedTake take, int maxBytes) {
    LeaderReplica leader = dispatcher.localLeader().orElse(null);
    if (leader == null || take.result().isEmpty()) {
      return take;
    }
    QueueKey key = take.key();
    long offset = take.result().get().delivered().getFirst().first();
    ReadTarget target =
        sizeBytes -> {
          if (sizeBytes > maxBytes) {
            throw new ReadTarget.TargetFullException(sizeBytes);
          }
          return ByteBuffer.allocate(sizeBytes);
        };
    try {
      int readBytes = Math.min(READ_BYTES, maxBytes);
      PartitionRead read =
          leader
              .reader()
              .read(key.topicId(), key.partition(), offset, readBytes, target.withoutWaiting());
      return new ProposedTake(key, take.result(), Optional.of(read));
    } catch (IOException e) {
      return take; // The worker's node reads the events itself, and handles any failure.
    }
  }

  /** An ended loan that is in no response yet. */
  private record Unreported(EndedLoan loan, AckAndTake take) {}

  private final class Session {
    final long id;
    private final BooleanSupplier isLeader;
    private final Map<Long, Pool> pools = new HashMap<>();
    private final List<Unreported> unreported = new ArrayList<>();
    private final List<Demand> demands = new ArrayList<>();
    private long lastSequence;
    private long lastRequestNanos = System.nanoTime();
    private boolean isClosed;

    Session(long id, BooleanSupplier isLeader) {
      this.id = id;
      this.isLeader = isLeader;
    }

    synchronized LendResponse poll(LendRequest request) throws IOException, InterruptedException {
      lastRequestNanos = System.nanoTime();
      long deadlineNanos = lastRequestNanos + POLL_NANOS;
      // Concurrent requests use different connections, so one can overtake the other.
      if (!await(() -> lastSequence == request.sequence() - 1, deadlineNanos)) {
        close();
        throw sessionEnded();
      }
      lastSequence++;
      notifyAll();
      for (PoolUpdate update : request.updates()) {
        apply(update);
      }
      await(
          () -> lastSequence > request.sequence() || !unreported.isEmpty() || !demands.isEmpty(),
          deadlineNanos);
      var response =
          new LendResponse(
              unreported.stream().map(Unreported::loan).toList(), List.copyOf(demands));
      unreported.clear();
      demands.clear();
      return response;
    }

    /** Returns false on timeout, and throws if the session is closed. */
    private boolean await(BooleanSupplier condition, long deadlineNanos)
        throws IOException, InterruptedException {
      while (!isClosed && !condition.getAsBoolean() && deadlineNanos - System.nanoTime() > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
      }
      if (isClosed) {
        throw sessionEnded();
      }
      return condition.getAsBoolean();
    }

    private void apply(PoolUpdate update) throws IOException {
      update
          .subscription()
          .ifPresent(first -> pools.put(update.pool(), new Pool(update.pool(), first)));
      Pool pool = pools.get(update.pool());
      if (pool == null) {
        throw new IOException("unknown worker pool: id=" + update.pool());
      }
      pool.apply(update);
    }

    private void report(long worker, AckAndTake take, Optional<ProposedTake> proposed) {
      unreported.add(new Unreported(new EndedLoan(worker, proposed), take));
      if (isClosed) {
        withdrawUnreported();
      }
      notifyAll();
    }

    private void withdrawUnreported() {
      for (Unreported each : unreported) {
        each.loan().take().ifPresent(proposed -> dispatcher.withdraw(proposed.key(), each.take()));
      }
      unreported.clear();
    }

    /** Runs periodically until the session is closed. */
    synchronized void closeIfExpired() {
      if (isClosed || System.nanoTime() - lastRequestNanos > 2 * POLL_NANOS) {
        close();
      } else {
        // A stalled proposal must not keep workers from other leaders.
        pools.values().forEach(Pool::returnRecalled);
        var _ = ForkJoinPool.commonPool().schedule(this::closeIfExpired, 1, TimeUnit.SECONDS);
      }
    }

    synchronized void close() {
      isClosed = true;
      pools.values().forEach(dispatcher::update);
      pools.clear();
      withdrawUnreported();
      notifyAll();
    }

    /** The workers that one pool of the other node has lent. */
    private final class Pool implements Subscriber {
      private final long id;
      private final Subscription subscription;

      /** The takes that are not claimed, by worker id. */
      private final SequencedMap<Long, AckAndTake> loans = new LinkedHashMap<>();

      private List<Long> recalled = List.of();
      private WorkerLoad load = WorkerLoad.of(0);
      private boolean hasWorkers;
      private boolean hasRequestedWorkers;

      Pool(long id, Subscription subscription) {
        this.id = id;
        this.subscription = subscription;
      }

      void apply(PoolUpdate update) throws IOException {
        for (Loan loan : update.loans()) {
          if (!(QueueCommand.read(loan.take()) instanceof AckAndTake take)) {
            throw new IOException("the command of a loan is not a take");
          }
          loans.put(loan.worker(), take);
          hasRequestedWorkers = false;
        }
        recalled = update.recalled();
        load = WorkerLoad.of(update.load());
        hasWorkers = update.hasWorkers();
        if (update.isClosed()) {
          pools.remove(id);
          recalled = List.copyOf(loans.keySet());
          returnRecalled();
        }
        dispatcher.update(this);
      }

      void returnRecalled() {
        for (long worker : recalled) {
          AckAndTake take = loans.remove(worker);
          if (take != null) {
            report(worker, take, Optional.empty());
          }
        }
      }

      /** If recalls took effect earlier, two leaders could keep taking a worker from each other. */
      @Override
      public void afterDispatch() {
        synchronized (Session.this) {
          returnRecalled();
        }
      }

      @Override
      public Subscription subscription() {
        return subscription;
      }

      @Override
      public boolean isClosed() {
        synchronized (Session.this) {
          return !pools.containsKey(id);
        }
      }

      @Override
      public boolean hasWorkers() {
        synchronized (Session.this) {
          return hasWorkers;
        }
      }

      @Override
      public double load() {
        synchronized (Session.this) {
          return REMOTE_LOAD_FACTOR * load.current();
        }
      }

      @Override
      public @Nullable Take claim(QueueKey key) {
        boolean isSameTerm = isLeader.getAsBoolean();
        synchronized (Session.this) {
          if (!isSameTerm) {
            close();
          }
          if (isClosed() || loans.isEmpty()) {
            return null;
          }
          Map.Entry<Long, AckAndTake> loan = loans.pollFirstEntry();
          return new Take(
              key,
              loan.getValue(),
              result -> onResult(loan.getKey(), loan.getValue(), ProposedTake.of(key, result)));
        }
      }

      private void onResult(long worker, AckAndTake take, ProposedTake proposed) {
        synchronized (Session.this) {
          if (proposed.mayHaveLeased() || isClosed() || recalled.contains(worker)) {
            report(worker, take, Optional.of(proposed).filter(ProposedTake::mayHaveLeased));
          } else {
            loans.putFirst(worker, take);
            dispatcher.update(this);
          }
        }
      }

      @Override
      public void requestWorkers(long jobs) {
        synchronized (Session.this) {
          if (!hasRequestedWorkers && loans.isEmpty()) {
            hasRequestedWorkers = true;
            demands.add(new Demand(id, jobs));
            Session.this.notifyAll();
          }
        }
      }
    }
  }
}
