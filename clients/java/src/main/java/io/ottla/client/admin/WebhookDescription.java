package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The configuration and state of an outgoing webhook. Immutable.
 *
 * @param queue its name, topics, retry policy and event counts
 * @param state {@code sending}, {@code throttled}, {@code down}, {@code suspended} or {@code
 *     paused}
 * @param url the endpoint; null unless the caller manages the webhook
 * @param secret the signing secret; null unless the caller manages the webhook
 * @param headers the custom request headers; empty unless the caller manages the webhook
 * @param forwardHeaders the names of the event headers that are sent too
 * @param restricted whether the URL is untrusted, so that only {@code restricted_webhook_hosts}
 *     allows a private address
 * @param strictFilter whether the filter does not match where it needs a missing field
 * @param loggedAttempts the number of attempts in the log
 * @param successRate the share of them that succeeded, from 0 to 1; null if there are none
 * @param lastAttempt the latest attempt, or null
 * @param json the JSON document that the server returned
 */
@Experimental
public record WebhookDescription(
    QueueDescription queue,
    String state,
    @Nullable String url,
    @Nullable String secret,
    Map<String, String> headers,
    List<String> forwardHeaders,
    boolean restricted,
    boolean strictFilter,
    long loggedAttempts,
    @Nullable Double successRate,
    @Nullable DeliveryAttempt lastAttempt,
    String json) {
  static WebhookDescription of(Fields fields) {
    return new WebhookDescription(
        QueueDescription.of(fields),
        fields.text("state"),
        fields.optionalText("url"),
        fields.optionalText("secret"),
        fields.textMap("headers"),
        fields.texts("forward_headers"),
        fields.flag("restricted"),
        fields.has("strict_filter") && fields.flag("strict_filter"),
        fields.number("logged_attempts"),
        fields.has("success_rate") ? fields.decimal("success_rate") : null,
        fields.has("last_attempt") ? DeliveryAttempt.of(fields.object("last_attempt")) : null,
        fields.json());
  }

  /** {@return the name and state} Omits the URL, secret and headers, so that it is safe to log. */
  @Override
  public String toString() {
    return "WebhookDescription[name=" + queue.name() + ", state=" + state + "]";
  }
}
