package io.ottla.service.webhook;

import java.time.Duration;
import java.time.InstantSource;

/** Creates webhook clients with the system clock and the timeouts of a test. */
public final class TestWebhookClients {
  private TestWebhookClients() {}

  public static WebhookClient of(EndpointPolicy policy, Duration timeout) {
    return of(policy, timeout, WebhookClient.OPTIONAL_BODY_TIMEOUT);
  }

  static WebhookClient of(EndpointPolicy policy, Duration timeout, Duration optionalBodyTimeout) {
    return new WebhookClient(policy, InstantSource.system(), timeout, optionalBodyTimeout);
  }
}
