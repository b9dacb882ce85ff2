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
 * Works off a queue. Each event goes to one worker at a time, and at least once. The lease of an
 * event is renewed while its handler runs. Failures of the network and of the server are retried
 * without a limit.
 *
 * <pre>{@code
 * OttlaWorker.of(url, "senders").parallel(8).run(event -> send(event.valueText()));
 * }</pre>
 *
 * One thread sets a worker up and runs it once. Any thread may close it.
 */
public final class OttlaWorker implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(OttlaWorker.class.getName());

  /** A worker notices between two requests that it is closed. */
  private static final int WAIT_MS = 2000;

  private static final int MAX_REASON_CHARS = 200;
  private static final int WARN_EVERY = 30;

  private final ServerAddress server;
  private final String queue;
  private final CountDownLatch closed = new CountDownLatch(1);
  private @Nullable String cluster;
  private int parallel = 1;

  /** The work on one event. */
  @FunctionalInterface
  public interface EventHandler {
    /**
     * Does the work. A return accepts the event.
     *
     * @param event the event
     * @throws Exception to have the event come again later; a {@link RejectedEvent} makes it a dead
     *     letter
     */
    void handle(ConsumerRecord event) throws Exception;
  }

  /** Says that an event can never be done. */
  public static final class RejectedEvent extends Exception {
    private static final long serialVersionUID = 1;

    /**
     * Creates a rejection.
     *
     * @param reason what the list of dead letters shows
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
   * {@return a worker that has sent nothing yet}
   *
   * @param url the server's URL
   * @param queue the queue's name
   */
  public static OttlaWorker of(String url, String queue) {
    return of(ServerAddress.of(url), queue);
  }

  /**
   * {@return a worker that has sent nothing yet}
   *
   * @param server the server's URL with credentials for it
   * @param queue the queue's name
   */
  public static OttlaWorker of(ServerAddress server, String queue) {
    return new OttlaWorker(server, queue);
  }

  /**
   * {@return this worker}
   *
   * @param name the queue's cluster; null if only one can be meant
   */
  public OttlaWorker cluster(@Nullable String name) {
    cluster = name;
    return this;
  }

  /**
   * {@return this worker}
   *
   * @param threads the number of events that are handled at a time, from 1 to 1000; 1 by default
   */
  public OttlaWorker parallel(int threads) {
    if (threads < 1 || threads > 1000) {
      throw new IllegalArgumentException("parallel must be from 1 to 1000, not " + threads);
    }
    parallel = threads;
    return this;
  }

  /**
   * Handles events until the worker is closed and all handlers have ended.
   *
   * @param handler called on the worker's threads
   * @throws OttlaException if the server refuses for good, or if this thread is interrupted
   */
  public void run(EventHandler handler) {
    // Each handler has a thread, and so have its renewals.
    var threads = new ScheduledThreadPoolExecutor(2 * parallel, Transport.daemons("ottla-worker"));
    threads.setRemoveOnCancelPolicy(true);
    try (Transport transport = new Transport(server)) {
      Callable<Void> lane = new Lane(transport, threads, handler);
      for (Future<Void> ended : threads.invokeAll(Collections.nCopies(parallel, lane))) {
        ended.get();
      }
    } catch (InterruptedException e) {
      throw Transport.interrupted(e);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof OttlaException refusal
          ? refusal
          : OttlaException.of("worker_failed", "The worker failed: " + e.getCause(), e);
    } finally {
      close();
      threads.shutdownNow();
    }
  }

  /** Lets {@link #run} return once the events in work are done. Does not wait for that. */
  @Override
  public void close() {
    closed.countDown();
  }

  /** Takes and handles one event after the other. Stateless. */
  private final class Lane implements Callable<Void> {
    private final Transport transport;
    private final ScheduledThreadPoolExecutor timer;
    private final EventHandler handler;

    Lane(Transport transport, ScheduledThreadPoolExecutor timer, EventHandler handler) {
      this.transport = transport;
      this.timer = timer;
      this.handler = handler;
    }

    @Override
    public Void call() throws InterruptedException {
      String id = UUID.randomUUID().toString();
      Map<String, String> verdict = Map.of();
      int failures = 0;
      try {
        while (!closed.await(
            failures == 0 ? 0 : Backoff.DEFAULT.nanos(failures), TimeUnit.NANOSECONDS)) {
          try {
            Request take = request("take", verdict).field("id", id).field("wait_ms", WAIT_MS);
            PageParser.Parsed job = PageParser.read(transport.send(take).orThrow());
            verdict = job.events().isEmpty() ? Map.of() : handle(job);
            failures = 0;
          } catch (OttlaException e) {
            if (!e.retriable()) {
              throw e;
            }
            if (failures++ % WARN_EVERY == 0) {
              LOG.log(System.Logger.Level.WARNING, "Retrying: " + e.getMessage());
            }
          }
        }
        if (!verdict.isEmpty()) {
          ack(verdict);
        }
        return null;
      } finally {
        close();
      }
    }

    private Map<String, String> handle(PageParser.Parsed job) {
      String lease = job.rest().text("lease");
      long everyMs = job.rest().number("lease_ms") / 3;
      Future<?> renewals =
          timer.scheduleWithFixedDelay(
              () -> ack(Map.of("renew", lease)), everyMs, everyMs, TimeUnit.MILLISECONDS);
      try {
        handler.handle(job.events().get(0).record());
        return Map.of("accept", lease);
      } catch (Exception e) {
        String text = e.getMessage() == null ? e.toString() : e.getMessage();
        int[] kept = text.codePoints().limit(MAX_REASON_CHARS).toArray();
        return Map.of(
            e instanceof RejectedEvent ? "reject" : "release",
            lease,
            "reason",
            new String(kept, 0, kept.length));
      } finally {
        renewals.cancel(false);
      }
    }

    /** Sends a verdict once. If it is lost, the event comes again. */
    private void ack(Map<String, String> verdict) {
      try {
        transport.send(request("ack", verdict)).orThrow();
      } catch (OttlaException e) {
        LOG.log(System.Logger.Level.WARNING, "The event may come again: " + e.getMessage());
      }
    }

    private Request request(String verb, Map<String, String> verdict) {
      Request request = Request.post("queue", queue, verb).query("cluster", cluster);
      verdict.forEach(request::field);
      return request;
    }
  }
}
