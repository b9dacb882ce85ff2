package io.ottla.client.consumer;

import io.ottla.client.Experimental;
import io.ottla.client.OttlaException;
import io.ottla.client.Stable;
import io.ottla.client.producer.ProducerRecord;
import io.ottla.client.wire.Json;
import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** An event that a queue has leased to an {@link OttlaWorker}. Thread-safe. */
@Stable
public final class Job {
  private final ConsumerRecord event;
  private final byte[] json;
  private final int delivery;
  private final Claim lease;

  /** The lease as a handler sees it; see the methods of {@link Job}. */
  interface Claim {
    boolean isLost();

    boolean isTimedOut();

    void onLost(Runnable action);

    void acceptWith(List<ProducerRecord> results);
  }

  /** The lease of a job that no queue has delivered. */
  private record LocalClaim(Consumer<List<ProducerRecord>> onResults, AtomicBoolean accepted)
      implements Claim {
    @Override
    public boolean isLost() {
      return false;
    }

    @Override
    public boolean isTimedOut() {
      return false;
    }

    @Override
    public void onLost(Runnable action) {
      // It is never lost.
    }

    @Override
    public void acceptWith(List<ProducerRecord> results) {
      if (accepted.getAndSet(true)) {
        throw new IllegalStateException("the job has already been accepted");
      }
      onResults.accept(results);
    }
  }

  Job(ConsumerRecord event, byte[] json, int delivery, Claim lease) {
    this.event = event;
    this.json = json;
    this.delivery = delivery;
    this.lease = lease;
  }

  /**
   * Creates a job without a server, to test a handler. Its lease is never lost.
   *
   * @param event see {@link ConsumerRecord#builder}
   * @param delivery the attempt number, starting at 1
   * @param onResults receives the records that the handler passes to {@link #acceptWith}
   * @return the job
   * @throws IllegalArgumentException if the attempt number is less than 1
   */
  @Experimental
  public static Job of(
      ConsumerRecord event, int delivery, Consumer<List<ProducerRecord>> onResults) {
    if (delivery < 1) {
      throw new IllegalArgumentException("delivery must be at least 1, not " + delivery);
    }
    return new Job(
        event, toJson(event, delivery), delivery, new LocalClaim(onResults, new AtomicBoolean()));
  }

  /** Returns the fields with which the event would be published, and those that the server adds. */
  private static byte[] toJson(ConsumerRecord event, int delivery) {
    byte[] published =
        new ProducerRecord(
                event.topic(),
                event.partition(),
                event.timestamp(),
                event.key(),
                event.value(),
                event.headers(),
                null)
            .toJson();
    byte[] added =
        Json.write(Map.of("offset", event.offset(), "uid", event.uid(), "delivery", delivery));
    var json = new ByteArrayOutputStream();
    json.write(published, 0, published.length - 1); // without the closing brace
    json.write(',');
    json.write(added, 1, added.length - 1);
    return json.toByteArray();
  }

  /** {@return the event} */
  public ConsumerRecord event() {
    return event;
  }

  /** {@return the event's JSON object in UTF-8, as the server sent it} */
  @Experimental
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
    lease.acceptWith(results.stream().map(result -> result.withTraceContext(trace)).toList());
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
