package io.ottla.client.consumer;

import io.ottla.client.OttlaException;
import io.ottla.client.Stable;
import io.ottla.client.producer.ProducerRecord;
import java.util.List;
import java.util.Map;

/** An event that a queue has leased to an {@link OttlaWorker}. Thread-safe. */
@Stable
public final class Job {
  private final ConsumerRecord event;
  private final byte[] json;
  private final int delivery;
  private final Lease lease;

  Job(JsonEvent event, int delivery, Lease lease) {
    this.event = event.record();
    this.json = event.json();
    this.delivery = delivery;
    this.lease = lease;
  }

  /** {@return the event} */
  public ConsumerRecord event() {
    return event;
  }

  /** {@return the event's JSON object in UTF-8, as the server sent it} */
  public byte[] json() {
    return json.clone();
  }

  /** {@return the attempt number, starting at 1} */
  public int delivery() {
    return delivery;
  }

  /**
   * {@return whether the lease is known to be lost} Another worker may then have the event, and
   * this handler's result is ignored.
   */
  public boolean isLeaseLost() {
    return lease.isLost();
  }

  /**
   * {@return whether the handler has exceeded the queue's time limit} The lease is then lost, the
   * handler's thread is interrupted, and the attempt counts as failed.
   */
  public boolean isTimedOut() {
    return lease.isTimedOut();
  }

  /**
   * Atomically appends records and accepts this job, so that they are stored exactly once. They
   * continue the job's trace. Blocks, and retries for up to two minutes. Call it at most once, as
   * the handler's last step.
   *
   * @param results up to 4 MiB of records for topics of the same cluster, without ids
   * @throws OttlaException for example with code {@code lease_lost}. The handler should not catch
   *     it, because returning would accept the job without its results
   */
  public void acceptWith(List<ProducerRecord> results) {
    Map<String, String> trace = event.traceContext();
    lease.acceptWith(
        results.stream().map(result -> result.withTraceContext(trace).toJson()).toList());
  }

  /**
   * Registers an action for when the lease is lost, which includes the time limit. It runs on a
   * background thread, possibly after the handler has returned, or immediately if the lease is
   * already lost.
   *
   * @param action must not block; an exception that it throws is logged
   */
  public void onLeaseLost(Runnable action) {
    lease.onLost(action);
  }
}
