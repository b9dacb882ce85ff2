package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Request;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Manages incoming webhooks, as described in {@code docs/jobs/incoming-webhooks.md}. Obtained from
 * {@link OttlaAdmin#incomingWebhooks}, whose rules for timeouts and errors apply. Thread-safe.
 */
@Experimental
public final class IncomingWebhooks {
  private final ClusterClient client;

  IncomingWebhooks(ClusterClient client) {
    this.client = client;
  }

  /**
   * Creates an incoming webhook.
   *
   * @param name the name
   * @param topic the topic that receives the events
   * @param verification {@code standard_webhooks}, {@code github}, {@code stripe}, {@code shopify},
   *     {@code slack}, {@code hmac}, {@code gitlab} or {@code password}
   * @param secret the provider's secret, 16 to 256 printable ASCII characters
   * @param settings the other settings accepted by {@code POST /incoming-webhook}
   * @return its description
   */
  public IncomingWebhookDescription create(
      String name, String topic, String verification, String secret, Settings settings) {
    Request request =
        Request.post("incoming-webhook")
            .field("name", name)
            .field("topic", topic)
            .field("verification", verification)
            .field("secret", secret);
    return IncomingWebhookDescription.of(client.send(settings.addTo(request)));
  }

  /**
   * {@return the incoming webhooks}
   *
   * @param topic the topic that they write to; null for all
   */
  public List<IncomingWebhookDescription> list(@Nullable String topic) {
    return client.listAll(
        () -> Request.get("incoming-webhook").query("topic", topic),
        "incoming_webhooks",
        IncomingWebhookDescription::of);
  }

  /**
   * {@return a description of the incoming webhook}
   *
   * @param name the name
   */
  public IncomingWebhookDescription describe(String name) {
    return IncomingWebhookDescription.of(client.send(Request.get("incoming-webhook", name)));
  }

  /**
   * Changes the incoming webhook. A new {@code secret} starts a rotation.
   *
   * @param name the name
   * @param changes the settings accepted by {@code PATCH /incoming-webhook/NAME}
   * @return its description after the change
   */
  public IncomingWebhookDescription alter(String name, Settings changes) {
    return IncomingWebhookDescription.of(
        client.send(changes.addTo(Request.patch("incoming-webhook", name))));
  }

  /**
   * Deletes the incoming webhook. Its events stay in their topic.
   *
   * @param name the name
   */
  public void delete(String name) {
    client.delete(Request.delete("incoming-webhook", name));
  }
}
