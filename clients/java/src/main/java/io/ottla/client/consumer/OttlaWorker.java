package io.ottla.client.consumer;

import io.ottla.client.OttlaException;
import io.ottla.client.ServerAddress;
import io.ottla.client.wire.Backoff;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Transport;
import java.util.Collections;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Processes the events of a queue. Each event is delivered at least once, to one worker at a time.
 * Its lease is renewed while the handler runs. Retriable network and server failures are retried
 * indefinitely.
 *
 * <pre>{@code
 * OttlaWorker.of(url, "senders").parallel(8).run(event -> send(event.valueText()));
 * }</pre>
 *
 * <p>A worker must be configured and run by a single thread, and can run only once. Any thread may
 * close it.
 */
public final class OttlaWorker implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(OttlaWorker.class.getName());

  /** The long-poll timeout. Kept short because the closed flag is checked only between requests. */
  private static final int LONG_POLL_MS = 2000;

  private static final int MAX_REASON_CHARS = 200;
  private static final int FAILURES_PER_WARNING = 30;

  private final ServerAddress server;
  private final String queue;
  private final CountDownLatch closed = new CountDownLatch(1);
  private @Nullable String cluster;
  private int parallel = 1;

  /** Application code that processes one event. */
  @FunctionalInterface
  public interface EventHandler {
    /**
     * Processes the event. Returning normally acknowledges it.
     *
     * @param event the event
     * @throws Exception to have the event redelivered later; {@link RejectedEvent} dead-letters it
     *     instead
     */
    void handle(ConsumerRecord event) throws Exception;
  }

  /** Thrown by a handler to dead-letter an event that can never be processed. */
  public static final class RejectedEvent extends Exception {
    private static final long serialVersionUID = 1;

    /**
     * Creates the exception.
     *
     * @param reason the reason shown in the dead-letter list
     */
    public RejectedEvent(String reason) {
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
   * @param name the cluster name; may be null if unambiguous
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
  public OttlaWorker parallel(int threads) {
    if (threads < 1 || threads > 1000) {
      throw new IllegalArgumentException("parallel must be from 1 to 1000, not " + threads);
    }
    parallel = threads;
    return this;
  }

  /**
   * Processes events, blocking until the worker is closed and all handlers have returned.
   *
   * @param handler called on the worker's threads
   * @throws OttlaException on a non-retriable error, or if the calling thread is interrupted
   */
  public void run(EventHandler handler) {
    // Each loop needs one thread for the handler and one for lease renewals.
    var executor =
        new ScheduledThreadPoolExecutor(
            2 * parallel, Transport.daemonThreadFactory("ottla-worker"));
    executor.setRemoveOnCancelPolicy(true);
    try (Transport transport = new Transport(server)) {
      Callable<Void> loop = new WorkerLoop(transport, executor, handler);
      for (Future<Void> future : executor.invokeAll(Collections.nCopies(parallel, loop))) {
        future.get();
      }
    } catch (InterruptedException e) {
      throw Transport.interrupted(e);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof OttlaException error
          ? error
          : OttlaException.of("worker_failed", "The worker failed: " + e.getCause(), e);
    } finally {
      close();
      executor.shutdownNow();
    }
  }

  /** Signals {@link #run} to return once the in-flight events are processed. Does not block. */
  @Override
  public void close() {
    closed.countDown();
  }

  /**
   * Takes and processes one event at a time, sending each acknowledgement with the next take.
   * Stateless, so all threads run the same instance.
   */
  private final class WorkerLoop implements Callable<Void> {
    private final Transport transport;
    private final ScheduledThreadPoolExecutor timer;
    private final EventHandler handler;

    WorkerLoop(Transport transport, ScheduledThreadPoolExecutor timer, EventHandler handler) {
      this.transport = transport;
      this.timer = timer;
      this.handler = handler;
    }

    @Override
    public Void call() throws InterruptedException {
      String id = UUID.randomUUID().toString();
      Map<String, String> acknowledgement = Map.of();
      int failures = 0;
      try {
        while (!closed.await(
            failures == 0 ? 0 : Backoff.DEFAULT.delayNanos(failures), TimeUnit.NANOSECONDS)) {
          try {
            Request take =
                request("take", acknowledgement).field("id", id).field("wait_ms", LONG_POLL_MS);
            PageParser.Parsed job = PageParser.read(transport.send(take).orThrow());
            acknowledgement = job.events().isEmpty() ? Map.of() : handle(job);
            failures = 0;
          } catch (OttlaException e) {
            if (!e.retriable()) {
              throw e;
            }
            if (failures++ % FAILURES_PER_WARNING == 0) {
              LOG.log(System.Logger.Level.WARNING, "Take failed, retrying: " + e.getMessage());
            }
          }
        }
        if (!acknowledgement.isEmpty()) {
          ack(acknowledgement);
        }
        return null;
      } finally {
        close();
      }
    }

    private Map<String, String> handle(PageParser.Parsed job) {
      String lease = job.otherFields().text("lease");
      long renewIntervalMs = job.otherFields().number("lease_ms") / 3;
      Future<?> renewals =
          timer.scheduleWithFixedDelay(
              () -> ack(Map.of("renew", lease)),
              renewIntervalMs,
              renewIntervalMs,
              TimeUnit.MILLISECONDS);
      try {
        handler.handle(job.events().get(0).record());
        return Map.of("accept", lease);
      } catch (Exception e) {
        String message = e.getMessage() == null ? e.toString() : e.getMessage();
        int[] codePoints = message.codePoints().limit(MAX_REASON_CHARS).toArray();
        return Map.of(
            e instanceof RejectedEvent ? "reject" : "release",
            lease,
            "reason",
            new String(codePoints, 0, codePoints.length));
      } finally {
        renewals.cancel(false);
      }
    }

    /**
     * Sends an acknowledgement or lease renewal without retrying. If it is lost, the event may be
     * redelivered.
     */
    private void ack(Map<String, String> acknowledgement) {
      try {
        transport.send(request("ack", acknowledgement)).orThrow();
      } catch (OttlaException e) {
        LOG.log(
            System.Logger.Level.WARNING,
            "Acknowledgement failed, the event may be redelivered: " + e.getMessage());
      }
    }

    private Request request(String action, Map<String, String> acknowledgement) {
      Request request = Request.post("queue", queue, action).query("cluster", cluster);
      acknowledgement.forEach(request::field);
      return request;
    }
  }
}
