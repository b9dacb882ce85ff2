package io.ottla.service.webhook;

import io.ottla.service.webhook.WebhookClient.DeliveryAttempt;

/** What the result of a webhook request implies about the event and about the endpoint. */
enum DeliveryOutcome {
  /** The endpoint processed the event. */
  ACCEPTED,

  /** The endpoint is reachable, but did not process this event. It may accept others. */
  REJECTED,

  /** The endpoint asked for fewer requests (RFC 6585, section 4; RFC 9110, section 10.2.3). */
  THROTTLED,

  /** There was no response, or one that reports that the application cannot be reached. */
  UNAVAILABLE,

  /** The endpoint wants no further requests. */
  GONE;

  static DeliveryOutcome of(DeliveryAttempt attempt) {
    if (attempt.status() / 100 == 2) {
      return ACCEPTED;
    }
    boolean hasRetryAfter = attempt.retryAfterMs() > 0;
    return switch (attempt.status()) {
      case 410 -> GONE;
      case 429 -> THROTTLED;
      case 0, 408, 502, 503, 504 -> hasRetryAfter ? THROTTLED : UNAVAILABLE;
      default -> hasRetryAfter ? THROTTLED : REJECTED;
    };
  }
}
