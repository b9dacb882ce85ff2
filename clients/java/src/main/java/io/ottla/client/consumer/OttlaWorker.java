package io.ottla.client.consumer;

import io.ottla.client.Experimental;
import io.ottla.client.OttlaException;
import io.ottla.client.ServerAddress;
import io.ottla.client.Stable;
import io.ottla.client.wire.Retries;
import io.ottla.client.wire.Transport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Processes the events of a queue. Each event is delivered at least once, to one worker at a time.
 * Its lease is renewed while the handler runs. Retriable network and server failures are retried
 * indefinitely. The full contract is in {@code docs/internals/workers.md}.
 *
 * <pre>{@code
 * OttlaWorker.of(url, "senders").concurrency(8).run(job -> send(job.event().valueText()));
 * }</pre>
 *
 * <p>A worker must be configured and run by a single thread, and can run only once. Any thread may
 * close it.
 */
@Stable
public final class OttlaWorker implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(OttlaWorker.class.getName());

  private final ServerAddress server;
  private final String queue;
  private final CountDownLatch closed = new CountDownLatch(1);
  private @Nullable String cluster;
  private int concurrency = 1;
  private long maxJobs = Long.MAX_VALUE;
  private boolean stopsWhenIdle;
  private boolean raw;
  private Duration stopTimeout = Retries.STOP_TIMEOUT;
  private BiConsumer<String, @Nullable Throwable> warnings =
      (message, failure) -> LOG.log(System.Logger.Level.WARNING, message, failure);

  /** Application code that processes one event. */
  @FunctionalInterface
  public interface JobHandler {
    /**
     * Processes the event. Returning normally accepts it, so the handler must first wait for any
     * future that it creates.
     *
     * @param job the event and its lease
     * @throws Exception to have the event retried by the queue's retry policy. {@link RetryLater}
     *     chooses the delay, {@link Postpone} uses no attempt, and {@link Rejected} dead-letters
     *     the event. Any failure is logged
     */
    void handle(Job job) throws Exception;
  }

  /** Thrown by a handler to replace the queue's backoff for one retry. This uses an attempt. */
  public static final class RetryLater extends Exception {
    private static final long serialVersionUID = 1;

    /** The time until the retry. */
    private final Duration delay;

    /**
     * Creates the exception.
     *
     * @param delay up to 30 days; otherwise the worker logs a warning and uses the queue's backoff
     * @param reason the reason shown among the queue's recent failures
     * @throws IllegalArgumentException if the delay is negative
     */
    public RetryLater(Duration delay, String reason) {
      super(reason);
      if (delay.isNegative()) {
        throw new IllegalArgumentException("invalid retry delay: " + delay);
      }
      this.delay = delay;
    }

    /** {@return the time until the retry} */
    public Duration delay() {
      return delay;
    }
  }

  /**
   * Thrown by a handler that cannot start yet, for example at a rate limit. This uses no attempt,
   * and is not logged.
   */
  public static final class Postpone extends Exception {
    private static final long serialVersionUID = 1;

    /** The time until the next delivery. */
    private final Duration delay;

    /** Whether the other jobs of the queue wait too. */
    private final boolean holdsQueue;

    /**
     * Creates the exception.
     *
     * @param delay up to 30 days; otherwise the worker logs a warning and the attempt fails
     * @param reason the reason shown in the job's history
     * @throws IllegalArgumentException if the delay is negative
     */
    public Postpone(Duration delay, String reason) {
      this(delay, reason, false);
    }

    private Postpone(Duration delay, String reason, boolean holdsQueue) {
      super(reason);
      if (delay.isNegative()) {
        throw new IllegalArgumentException("invalid delay: " + delay);
      }
      this.delay = delay;
      this.holdsQueue = holdsQueue;
    }

    /**
     * {@return an exception that also stops the queue's deliveries to all workers}
     *
     * @param delay as in the constructor. The queue is held for this time, but at most for a day
     * @param reason the reason shown in the job's history
     * @throws IllegalArgumentException if the delay is negative
     */
    @Experimental
    public static Postpone holdingQueue(Duration delay, String reason) {
      return new Postpone(delay, reason, true);
    }

    boolean holdsQueue() {
      return holdsQueue;
    }

    /** {@return the time until the next delivery} */
    public Duration delay() {
      return delay;
    }
  }

  /** Thrown by a handler to dead-letter an event that can never be processed. */
  public static final class Rejected extends Exception {
    private static final long serialVersionUID = 1;

    /**
     * Creates the exception.
     *
     * @param reason the reason shown in the dead-letter list
     */
    public Rejected(String reason) {
      super(reason);
    }
  }

  private OttlaWorker(ServerAddress server, String queue) {
    this.server = server;
    this.queue = queue;
  }

  /**
   * {@return a new worker, which does not connect until it is run}
   *
   * @param url the server URL
   * @param queue the queue name
   */
  public static OttlaWorker of(String url, String queue) {
    return of(ServerAddress.of(url), queue);
  }

  /**
   * {@return a new worker, which does not connect until it is run}
   *
   * @param server the server address and credentials
   * @param queue the queue name
   */
  public static OttlaWorker of(ServerAddress server, String queue) {
    return new OttlaWorker(server, queue);
  }

  /**
   * Sets the queue's cluster.
   *
   * @param name the cluster name; null to let the server choose
   * @return this worker
   */
  public OttlaWorker cluster(@Nullable String name) {
    cluster = name;
    return this;
  }

  /**
   * Sets the number of events processed concurrently.
   *
   * @param threads 1 to 1000; 1 by default
   * @return this worker
   */
  public OttlaWorker concurrency(int threads) {
    if (threads < 1 || threads > 1000) {
      throw new IllegalArgumentException("concurrency must be from 1 to 1000, not " + threads);
    }
    concurrency = threads;
    return this;
  }

  /**
   * Makes {@link #run} return after a number of jobs. Each delivery counts, whatever its outcome.
   *
   * @param count at least 1; unlimited by default
   * @return this worker
   */
  @Experimental
  public OttlaWorker maxJobs(long count) {
    if (count < 1) {
      throw new IllegalArgumentException("maxJobs must be at least 1, not " + count);
    }
    maxJobs = count;
    return this;
  }

  /**
   * Sets whether {@link #run} returns once no handler is running, and the server confirms that no
   * job is due or that the queue is paused.
   *
   * @param stops false by default
   * @return this worker
   */
  @Experimental
  public OttlaWorker stopWhenIdle(boolean stops) {
    stopsWhenIdle = stops;
    return this;
  }

  /**
   * Sets whether values with a schema id are delivered as stored, instead of as JSON.
   *
   * @param isRaw false by default
   * @return this worker
   */
  public OttlaWorker raw(boolean isRaw) {
    raw = isRaw;
    return this;
  }

  /**
   * Redirects the warnings about failed jobs, lost leases and retried requests. By default, they go
   * to the {@link System.Logger} named after this class.
   *
   * @param listener receives a message, and the handler's exception or null. It is called on the
   *     worker's threads, and must not throw
   * @return this worker
   */
  public OttlaWorker onWarning(BiConsumer<String, @Nullable Throwable> listener) {
    warnings = listener;
    return this;
  }

  /** Lets a test shorten the time for the last requests. */
  OttlaWorker stopTimeout(Duration timeout) {
    stopTimeout = timeout;
    return this;
  }

  /**
   * Processes events, blocking until the worker is closed or ends by itself, and all handlers have
   * returned. The remaining requests then have eight seconds. An interrupt closes the worker and is
   * passed on to the running handlers. Their events go back to the queue, even if they then return
   * normally.
   *
   * @param handler called on the worker's threads
   * @throws OttlaException on a non-retriable error, or if the calling thread is interrupted
   */
  public void run(JobHandler handler) {
    // Each loop needs one thread for the handler, one for lease renewals and one to give jobs back.
    // One more enforces time limits and the deadline of a stop, and another ends the polls.
    var executor =
        new ScheduledThreadPoolExecutor(
            3 * concurrency + 2, Transport.daemonThreadFactory("ottla-worker"));
    executor.setRemoveOnCancelPolicy(true);
    try (Transport transport = new Transport(server)) {
      var client = new QueueClient(transport, cluster, queue, raw, warnings);
      var conditions = new StopConditions(concurrency, maxJobs, stopsWhenIdle);
      var takes = new TakeCombiner(client, conditions, closed);
      List<WorkerLoop> loops = new ArrayList<>();
      for (int i = 0; i < concurrency; i++) {
        loops.add(new WorkerLoop(client, takes, conditions, executor, handler, closed));
      }
      runAll(loops, takes, executor, transport);
    } finally {
      close();
      executor.shutdownNow();
    }
  }

  private void runAll(
      List<WorkerLoop> loops,
      TakeCombiner takes,
      ScheduledExecutorService executor,
      Transport transport) {
    CompletableFuture<Void> ended =
        CompletableFuture.allOf(
                loops.stream()
                    .map(loop -> CompletableFuture.runAsync(loop, executor))
                    .toArray(CompletableFuture<?>[]::new))
            .whenComplete((result, thrown) -> close());
    executor.execute(() -> endPollsOnceClosed(takes));
    InterruptedException interrupt = awaitHandlers(loops);
    var _ = executor.schedule(transport::abort, stopTimeout.toNanos(), TimeUnit.NANOSECONDS);
    Throwable failure =
        ended.handle((result, thrown) -> thrown == null ? null : thrown.getCause()).join();
    if (interrupt != null) {
      if (failure != null) {
        interrupt.addSuppressed(failure);
      }
      throw Transport.interrupted(interrupt);
    }
    if (failure != null) {
      throw failure instanceof OttlaException error
          ? error
          : OttlaException.of("worker_failed", "The worker failed: " + failure, failure);
    }
  }

  private void endPollsOnceClosed(TakeCombiner takes) {
    try {
      closed.await();
      while (true) {
        takes.endPolls();
        Thread.sleep(TakeCombiner.END_POLLS_INTERVAL_MS);
      }
    } catch (InterruptedException e) {
      // All loops have ended.
    }
  }

  /**
   * Waits until the worker is closed, which a failed loop does too, and all handlers have returned.
   *
   * @return the interrupt that was passed on to the handlers; null if there was none
   */
  private @Nullable InterruptedException awaitHandlers(List<WorkerLoop> loops) {
    InterruptedException interrupt = null;
    while (true) {
      try {
        closed.await();
        for (WorkerLoop loop : loops) {
          loop.awaitHandler();
        }
        return interrupt;
      } catch (InterruptedException e) {
        interrupt = e;
        close();
        loops.forEach(WorkerLoop::interruptHandler);
      }
    }
  }

  /**
   * Signals {@link #run} to return once the running handlers have ended. No handler starts
   * afterwards, and a failure of a running one uses no attempt. Does not block, so a shutdown hook
   * must also wait for {@code run} to return.
   */
  @Override
  public void close() {
    closed.countDown();
  }
}
