package io.ottla.service.webhook;

import com.fasterxml.jackson.annotation.JsonValue;
import java.util.Locale;

/** Whether a webhook delivers events. If several states apply, the last one is reported. */
public enum WebhookState {
  /** Due events are sent at once. */
  SENDING,

  /** Requests wait, as the endpoint asked. */
  THROTTLED,

  /** A node has repeatedly failed to reach the endpoint, and sends only probes. */
  DOWN,

  /** A node is in safe mode, and sends nothing from the partitions that it leads. */
  SUSPENDED,

  /** Nothing is sent until the webhook is resumed. */
  PAUSED;

  static WebhookState of(boolean isDown, long throttledForMs) {
    if (isDown) {
      return DOWN;
    }
    return throttledForMs > 0 ? THROTTLED : SENDING;
  }

  WebhookState max(WebhookState other) {
    return compareTo(other) >= 0 ? this : other;
  }

  /** Returns the name used in the HTTP API, in metrics and between nodes. */
  @JsonValue
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
