package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.consumer.JsonEvent;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Response;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;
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
   * {@return a page of the jobs in a state, sorted by topic, partition and offset}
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
            .query("limit", limit)
            .query("cursor", cursor));
  }

  /**
   * {@return the selected jobs, with their histories}
   *
   * @param queue the queue name
   * @param selector the jobs
   */
  public List<JobDescription> describe(String queue, JobSelector selector) {
    List<JobDescription> jobs = new ArrayList<>();
    String cursor = null;
    do {
      Request request = Request.get("queue", queue, "jobs").query("cursor", cursor);
      Listing<JobDescription> page = readJobs(selector.fields().addToQuery(request));
      jobs.addAll(page.items());
      cursor = page.nextCursor();
    } while (cursor != null);
    return List.copyOf(jobs);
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
        Request.post("queue", queue, "reschedule").field("due_at", dueAt.toString()), selector);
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
   * Requeues the selected dead letters for delivery.
   *
   * @param queue the queue name
   * @param selector the jobs
   * @return the number of requeued jobs, which omits those that are in another state
   */
  public SettledJobs redrive(String queue, JobSelector selector) {
    return settle(queue, "redrive", selector.fields());
  }

  /**
   * Requeues all dead letters for delivery.
   *
   * @param queue the queue name
   * @return the number of requeued jobs
   */
  public SettledJobs redriveAll(String queue) {
    return settle(queue, "redrive", Settings.NONE.with("all", true));
  }

  /**
   * Discards dead letters, or an event that blocks an ordered queue. They remain in their topics.
   *
   * @param queue the queue name
   * @param selector the jobs
   * @return the number of discarded jobs, which omits those that are in another state
   */
  public SettledJobs discard(String queue, JobSelector selector) {
    return settle(queue, "discard", selector.fields());
  }

  /**
   * Discards all dead letters. They remain in their topics.
   *
   * @param queue the queue name
   * @return the number of discarded jobs
   */
  public SettledJobs discardAll(String queue) {
    return settle(queue, "discard", Settings.NONE.with("all", true));
  }

  private SettledJobs settle(String queue, String action, Settings selection) {
    return SettledJobs.of(client.send(selection.addTo(Request.post("queue", queue, action))));
  }

  private ChangedJobs change(Request request, JobSelector selector) {
    return ChangedJobs.of(client.send(selector.fields().addTo(request)));
  }

  private Listing<JobDescription> readJobs(Request request) {
    Response response = client.call(request, Function.identity());
    // The events are parsed separately, to preserve the exact bytes of their values.
    Iterator<JsonEvent> events = JsonEvent.parseAll(response.body()).iterator();
    Fields page = Fields.of(response).require("events");
    return new Listing<>(
        page.objects("events", job -> JobDescription.of(events.next(), job)),
        page.optionalText("next_cursor"));
  }
}
