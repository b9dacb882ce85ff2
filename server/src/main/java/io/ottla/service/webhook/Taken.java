package io.ottla.service.webhook;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * An event whose request is waiting for a slot, or running. Thread-safe.
 *
 * @param atNanos the {@link System#nanoTime} of its take
 * @param released completes when the sender no longer holds the message
 */
record Taken(
    WebhookMessage message, LeasedEvent event, long atNanos, CompletableFuture<Void> released) {
  /** An event that has waited this long is given back, so that its lease outlasts any request. */
  static final Duration MAX_WAIT = Duration.ofMillis(500);

  Taken(WebhookMessage message, LeasedEvent event) {
    this(message, event, System.nanoTime(), new CompletableFuture<>());
  }

  boolean isStalled() {
    return System.nanoTime() - atNanos >= MAX_WAIT.toNanos();
  }

  boolean isLastAttempt() {
    return event.range().deliveries() >= event.partition().rules().retry().maxDeliveries();
  }
}
