package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.consumer.ConsumerRecord;
import io.ottla.client.consumer.PageParser;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Response;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Inspects and changes the jobs of queues and webhooks, as described in {@code
 * docs/jobs/managing-jobs.md}. An id or position that matches nothing fails with {@code
 * job_not_found}. A change by conditions may take several requests, so it can fail after it has
 * changed some jobs. Obtained from {@link OttlaAdmin#jobs}, whose rules for timeouts and errors
 * apply. Thread-safe.
 */
@Experimental
public final class Jobs {
  private final ClusterClient client;
  private final boolean isDryRun;

  Jobs(ClusterClient client) {
    this(client, false);
  }

  private Jobs(ClusterClient client, boolean isDryRun) {
    this.client = client;
    this.isDryRun = isDryRun;
  }

  /**
   * {@return a client that only counts the jobs that it would cancel, reschedule, redrive, discard
   * or resend} It rejects other changes with an {@link IllegalStateException}.
   */
  public Jobs dryRun() {
    return new Jobs(client, true);
  }

  /**
   * {@return a page of the selected jobs, sorted by topic, partition and offset}
   *
   * @param queue the queue name
   * @param selector the jobs
   * @param limit the maximum size of the page, 1 to 1000
   * @param cursor the cursor from the previous page; null for the first page
   */
  public Listing<JobDescription> list(
      String queue, JobSelector selector, int limit, @Nullable String cursor) {
    Request request = Request.get("queue", queue, "jobs").query("limit", limit);
    return readJobs(selector.fields().addToQuery(request.query("cursor", cursor)));
  }

  /**
   * {@return the number of selected jobs for each last error, the most frequent first} Jobs without
   * an error are counted under the empty string.
   *
   * @param queue the queue name
   * @param selector conditions, such as the state {@code dead}
   */
  public Map<String, Long> countByError(String queue, JobSelector selector) {
    Map<String, Long> counts = new TreeMap<>();
    String cursor = null;
    do {
      Request request = Request.get("queue", queue, "jobs").query("view", "summary");
      Fields page = client.send(selector.fields().addToQuery(request.query("cursor", cursor)));
      for (Fields group : page.require("errors").objects("errors")) {
        String error = Objects.requireNonNullElse(group.optionalText("error"), "");
        counts.merge(error, group.number("count"), Long::sum);
      }
      cursor = page.optionalText("next_cursor");
    } while (cursor != null);
    Map<String, Long> sorted = new LinkedHashMap<>();
    counts.entrySet().stream()
        .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
        .forEachOrdered(group -> sorted.put(group.getKey(), group.getValue()));
    return Collections.unmodifiableMap(sorted);
  }

  /**
   * {@return the selected jobs, with their histories and outcomes if they are selected by id or
   * position}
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
   * Cancels waiting jobs, or discards dead letters. Safe to repeat. A job in flight is skipped, or
   * fails with {@code job_not_waiting} if it is selected by id or position.
   *
   * @param queue the queue name
   * @param selector the jobs
   * @return the cancelled jobs
   */
  public ChangedJobs cancel(String queue, JobSelector selector) {
    return change(queue, "cancel", selector.fields());
  }

  /**
   * Makes waiting jobs due after a delay. They keep their attempts.
   *
   * @param queue the queue name
   * @param selector the jobs
   * @param delay zero to run them now; up to 30 days
   * @return the rescheduled jobs
   */
  public ChangedJobs reschedule(String queue, JobSelector selector, Duration delay) {
    return change(queue, "reschedule", selector.fields().with("delay_ms", delay.toMillis()));
  }

  /**
   * Makes waiting jobs due at a time. They keep their attempts.
   *
   * @param queue the queue name
   * @param selector the jobs
   * @param dueAt up to 30 days ahead
   * @return the rescheduled jobs
   */
  public ChangedJobs reschedule(String queue, JobSelector selector, Instant dueAt) {
    return change(queue, "reschedule", selector.fields().with("due_at", dueAt.toString()));
  }

  /**
   * Dead-letters the unfinished jobs of a key, except one in flight. The queue must be ordered by
   * key.
   *
   * @param queue the queue name
   * @param topic one of the queue's topics; null for all
   * @param key the key. The server rejects text that may stand for a key with a schema
   * @return the result
   */
  public ClearedKey clearKey(String queue, @Nullable String topic, String key) {
    return clearKey(queue, topic, "key", key);
  }

  /**
   * Like {@link #clearKey(String, String, String)}, for a key's stored bytes.
   *
   * @param queue the queue name
   * @param topic one of the queue's topics; null for all
   * @param key the key, including any schema id
   * @return the result
   */
  public ClearedKey clearKey(String queue, @Nullable String topic, byte[] key) {
    return clearKey(queue, topic, "key_base64", Base64.getEncoder().encodeToString(key));
  }

  private ClearedKey clearKey(String queue, @Nullable String topic, String field, String key) {
    rejectDryRun("clearKey");
    return ClearedKey.of(
        client.send(
            Request.post("queue", queue, "clear-key").field("topic", topic).field(field, key)));
  }

  /**
   * Delivers events again that match the filter of a queue or webhook. This may repeat a finished
   * job, and never doubles an unfinished one. A range can take several requests, so some events may
   * have been queued if it fails. Each request after the first is retried for two minutes, also
   * while the queue is full.
   *
   * @param queue the queue name
   * @param selector the events
   * @return the totals
   */
  public ResentEvents resend(String queue, ResendSelector selector) {
    return selector.send(client, "queue", queue, isDryRun);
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
   * Discards dead letters, or an event that blocks an ordered queue. They remain in their topics.
   *
   * @param queue the queue name
   * @param selector the jobs
   * @return the number of discarded jobs, which omits those that are in another state
   */
  public SettledJobs discard(String queue, JobSelector selector) {
    return settle(queue, "discard", selector.fields());
  }

  private SettledJobs settle(String queue, String action, Settings fields) {
    return SettledJobs.of(sendPages(queue, action, fields, "count"));
  }

  private ChangedJobs change(String queue, String action, Settings fields) {
    return ChangedJobs.of(sendPages(queue, action, fields, "jobs"));
  }

  private JobPages sendPages(String queue, String action, Settings fields, String requiredField) {
    List<Fields> pages = new ArrayList<>();
    String cursor = null;
    do {
      Settings body = fields.with("dry_run", isDryRun ? true : null).with("cursor", cursor);
      Fields page = client.send(body.addTo(Request.post("queue", queue, action)));
      pages.add(page.require(requiredField));
      cursor = page.optionalText("next_cursor");
    } while (cursor != null);
    return new JobPages(pages);
  }

  private void rejectDryRun(String operation) {
    if (isDryRun) {
      throw new IllegalStateException(operation + " has no dry run");
    }
  }

  private Listing<JobDescription> readJobs(Request request) {
    Response response = client.call(request, Function.identity());
    // The events are parsed separately, to preserve the exact bytes of their values.
    Iterator<ConsumerRecord> events = PageParser.jsonEvents(response.body()).iterator();
    Fields page = Fields.of(response).require("events");
    return new Listing<>(
        page.objects("events", job -> JobDescription.of(events.next(), job)),
        page.optionalText("next_cursor"));
  }
}
