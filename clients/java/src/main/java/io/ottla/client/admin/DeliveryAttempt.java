package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A request that a webhook sent. Only the webhook's managers see {@code id}, {@code response} and
 * {@code error}. Immutable.
 *
 * @param at the time of the attempt
 * @param succeeded whether the endpoint accepted the event
 * @param status the HTTP status; 0 if there was no response
 * @param durationMs the duration, in milliseconds
 * @param test whether it was a test, which has no event
 * @param topic the event's topic; null for a test
 * @param partition the event's partition; null for a test
 * @param offset the event's offset; null for a test
 * @param delivery the attempt number; null for a test
 * @param id the id that the event was published with, or null
 * @param response the first 256 bytes of the response body, or null
 * @param error why there was no response, or null
 * @param json the JSON document that the server returned
 */
@Experimental
public record DeliveryAttempt(
    Instant at,
    boolean succeeded,
    int status,
    long durationMs,
    boolean test,
    @Nullable String topic,
    @Nullable Long partition,
    @Nullable Long offset,
    @Nullable Long delivery,
    @Nullable String id,
    @Nullable String response,
    @Nullable String error,
    String json) {
  static DeliveryAttempt of(Fields fields) {
    return new DeliveryAttempt(
        fields.instant("at"),
        fields.flag("succeeded"),
        fields.integer("status"),
        fields.number("duration_ms"),
        fields.flag("test"),
        fields.optionalText("topic"),
        fields.optionalNumber("partition"),
        fields.optionalNumber("offset"),
        fields.optionalNumber("delivery"),
        fields.optionalText("id"),
        fields.optionalText("response"),
        fields.optionalText("error"),
        fields.json());
  }
}
