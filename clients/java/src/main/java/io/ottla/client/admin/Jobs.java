package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.consumer.JsonEvent;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Response;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Inspects and changes the jobs of queues and webhooks, as described in {@code docs/queues.md}. A
 * selector that matches nothing fails with {@code job_not_found}. Obtained from {@link
 * OttlaAdmin#jobs}, whose rules for timeouts and errors apply. Thread-safe.
 */
@Experimental
public final class Jobs {
  private final ClusterClient client;

  Jobs(ClusterClient client) {
    this.client = client;
  }

  /**
   * {@return a page of the jobs in a state, sorted by partition and offset}
   *
   * @param queue the queue name
   * @param state {@code ready}, {@code scheduled}, {@code in_flight}, {@code retrying}, {@code
   *     blocked}, {@code unscanned} or {@code dead}
   * @param limit the maximum size of the page, 1 to 1000
   * @param cursor the cursor from the previous page; null for the first page
   */
  public Listing<JobDescription> list(
      String queue, String state, int limit, @Nullable String cursor) {
    return readJobs(
        Request.get("queue", queue, "jobs")
            .query("state", state)
            .query("max_events", limit)
            .query("cursor", cursor));
  }

  /**
   * {@return the selected jobs, with their histories}
   *
   * @param queue the queue name
   * @param selector the jobs
   */
  public List<JobDescription> describe(String queue, JobSelector selector) {
    return readJobs(selector.fields().addToQuery(Request.get("queue", queue, "job"))).items();
  }

  /**
   * Cancels waiting jobs, or discards dead letters. Safe to repeat. A job in flight fails with
   * {@code job_not_waiting}.
   *
   * @param queue the queue name
   * @param selector the jobs
   * @return the cancelled jobs
   */
  public ChangedJobs cancel(String queue, JobSelector selector) {
    return change(Request.post("queue", queue, "cancel"), selector);
  }

  /**
   * Makes waiting jobs due after a delay. They keep their attempts.
   *
   * @param queue the queue name
   * @param selector the jobs
   * @param delay zero to run them now; up to 30 days, and within the topic's retention
   * @return the rescheduled jobs
   */
  public ChangedJobs reschedule(String queue, JobSelector selector, Duration delay) {
    return change(
        Request.post("queue", queue, "reschedule").field("delay_ms", delay.toMillis()), selector);
  }

  /**
   * Makes waiting jobs due at a time. They keep their attempts.
   *
   * @param queue the queue name
   * @param selector the jobs
   * @param dueAt up to 30 days ahead, and within the topic's retention
   * @return the rescheduled jobs
   */
  public ChangedJobs reschedule(String queue, JobSelector selector, Instant dueAt) {
    return change(
        Request.post("queue", queue, "reschedule").field("due_at_ms", dueAt.toEpochMilli()),
        selector);
  }

  /**
   * Dead-letters the unfinished jobs of a key, except one in flight. The queue must be ordered by
   * key.
   *
   * @param queue the queue name
   * @param topic one of the queue's topics; null for all
   * @param key the key
   * @return the result
   */
  public ClearedKey clearKey(String queue, @Nullable String topic, byte[] key) {
    return ClearedKey.of(
        client.send(
            Request.post("queue", queue, "clear-key")
                .field("topic", topic)
                .field("key_base64", Base64.getEncoder().encodeToString(key))));
  }

  /**
   * {@return a page of up to 100 dead letters} Their JSON includes the fields {@code delivery} and
   * {@code reason}.
   *
   * @param queue the queue name
   * @param cursor the cursor from the previous page; null for the first page
   */
  public Listing<JsonEvent> deadLetters(String queue, @Nullable String cursor) {
    Response response =
        client.exchange(Request.get("queue", queue, "dead").query("cursor", cursor));
    return new Listing<>(
        JsonEvent.parseAll(response.body()), Fields.of(response).optionalText("cursor"));
  }

  /**
   * Delivers the events that match a queue's filter, and that its earlier filters have skipped.
   * Safe to repeat. Waits while the queue has no space, and fails after two minutes without
   * progress.
   *
   * @param queue the queue name
   * @return the number of events added
   */
  public long backfill(String queue) {
    long count = 0;
    Fields result;
    do {
      result = client.sendUntilQueued(Request.post("queue", queue, "backfill"));
      count += result.number("count");
    } while (!result.flag("complete"));
    return count;
  }

  /**
   * Requeues all dead letters for delivery.
   *
   * @param queue the queue name
   * @return the number of events requeued
   */
  public long redrive(String queue) {
    return client.send(Request.post("queue", queue, "redrive")).number("count");
  }

  /**
   * Discards a dead letter, or an event that blocks an ordered queue. It remains in its topic.
   *
   * @param queue the queue name
   * @param topic the event's topic
   * @param partition the event's partition
   * @param offset the event's offset
   * @return false if the event is neither a dead letter nor blocking, and so was not discarded
   */
  public boolean discard(String queue, String topic, int partition, long offset) {
    Map<String, Object> event = Map.of("topic", topic, "partition", partition, "offset", offset);
    Request request = Request.delete("queue", queue, "dead").field("events", List.of(event));
    return client.send(request).number("count") > 0;
  }

  private ChangedJobs change(Request request, JobSelector selector) {
    return ChangedJobs.of(client.send(selector.fields().addTo(request)));
  }

  private Listing<JobDescription> readJobs(Request request) {
    Response response = client.exchange(request);
    // The events are parsed separately, to preserve the exact bytes of their values.
    Iterator<JsonEvent> events = JsonEvent.parseAll(response.body()).iterator();
    Fields page = Fields.of(response);
    return new Listing<>(
        page.objects("events", job -> JobDescription.of(events.next(), job)),
        page.optionalText("cursor"));
  }
}
