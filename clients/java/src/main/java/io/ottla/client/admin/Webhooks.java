package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Manages outgoing webhooks, as described in {@code docs/jobs/webhooks.md}. Obtained from {@link
 * OttlaAdmin#webhooks}, whose rules for timeouts and errors apply. Thread-safe.
 */
@Experimental
public final class Webhooks {

  private final ClusterClient client;

  Webhooks(ClusterClient client) {
    this.client = client;
  }

  /**
   * Creates a webhook.
   *
   * @param name the name
   * @param topics the source topics
   * @param url the endpoint
   * @param settings the settings accepted by {@code POST /webhook}
   * @return the new webhook, with its signing secret
   */
  public WebhookDescription create(
      String name, List<String> topics, String url, Settings settings) {
    Request request =
        Request.post("webhook").field("name", name).field("topics", topics).field("url", url);
    return WebhookDescription.of(client.send(settings.addTo(request)));
  }

  /**
   * {@return a page of the webhooks, sorted by name}
   *
   * @param conditions any of {@code search}, {@code state} and {@code topic}
   * @param limit the maximum size of the page, 1 to 1000
   * @param cursor the cursor from the previous page; null for the first page
   */
  public Listing<WebhookDescription> list(Settings conditions, int limit, @Nullable String cursor) {
    Fields page = page(Request.get("webhook"), conditions, limit, cursor);
    return new Listing<>(
        page.require("webhooks").objects("webhooks", WebhookDescription::of),
        page.optionalText("next_cursor"));
  }

  /**
   * {@return a description of the webhook}
   *
   * @param name the name
   */
  public WebhookDescription describe(String name) {
    return WebhookDescription.of(client.send(Request.get("webhook", name)));
  }

  /**
   * Changes the webhook. A new {@code secret} starts a rotation.
   *
   * @param name the name
   * @param changes the settings accepted by {@code PATCH /webhook/NAME}
   * @return its description after the change
   */
  public WebhookDescription alter(String name, Settings changes) {
    return WebhookDescription.of(client.send(changes.addTo(Request.patch("webhook", name))));
  }

  /**
   * Deletes the webhook. Its events stay in their topic.
   *
   * @param name the name
   * @param force whether to proceed even if it has undelivered events or dead letters. Otherwise
   *     the request then fails with {@code data_loss_not_allowed}
   */
  public void delete(String name, boolean force) {
    client.delete(Request.delete("webhook", name).query("force", force ? true : null));
  }

  /**
   * {@return a page of the attempt log, newest first}
   *
   * @param name the name
   * @param conditions any of {@code outcome} ({@code succeeded} or {@code failed}), {@code id},
   *     {@code topic}, {@code partition} and {@code offset}
   * @param limit the maximum size of the page, 1 to 1000
   * @param cursor the cursor from the previous page; null for the first page
   */
  public Listing<DeliveryAttempt> attempts(
      String name, Settings conditions, int limit, @Nullable String cursor) {
    Fields page = page(Request.get("webhook", name, "attempts"), conditions, limit, cursor);
    return new Listing<>(
        page.require("attempts").objects("attempts", DeliveryAttempt::of),
        page.optionalText("next_cursor"));
  }

  /**
   * Sends a test message, and waits for the response.
   *
   * @param name the name
   * @return the attempt, which may have failed
   */
  public DeliveryAttempt test(String name) {
    return DeliveryAttempt.of(client.send(Request.post("webhook", name, "test")));
  }

  /**
   * Sends one event again. It must match the webhook's filter.
   *
   * @param name the name
   * @param topic the event's topic; may be null if the webhook has only one
   * @param partition the event's partition
   * @param offset the event's offset
   * @return whether it was queued or still pending
   */
  public ResentEvents resend(String name, @Nullable String topic, int partition, long offset) {
    return resend(name, ResendSelector.event(topic, partition, offset));
  }

  /**
   * Sends the matching events of a time range again, except cancelled ones. This can take several
   * requests, so some events may have been queued if it fails. Each request after the first is
   * retried for two minutes, also while the queue is full.
   *
   * @param name the name
   * @param topic one of the webhook's topics; null for all
   * @param since the first event timestamp, inclusive
   * @param until the last event timestamp, exclusive; null for no limit
   * @return the totals
   */
  public ResentEvents resend(
      String name, @Nullable String topic, Instant since, @Nullable Instant until) {
    return resend(name, ResendSelector.range(topic, since, until));
  }

  /**
   * Sends the selected events again, like {@link Jobs#resend}, which also has a dry run.
   *
   * @param name the name
   * @param selector the events
   * @return the totals
   */
  public ResentEvents resend(String name, ResendSelector selector) {
    return selector.send(client, "webhook", name, /* isDryRun= */ false);
  }

  private Fields page(Request request, Settings conditions, int limit, @Nullable String cursor) {
    return client.send(
        conditions.addToQuery(request).query("limit", limit).query("cursor", cursor));
  }
}
