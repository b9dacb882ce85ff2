package io.ottla.service;

import io.ottla.cluster.runtime.Deployment;
import io.ottla.service.webhook.EndpointPolicy;
import io.ottla.service.webhook.WebhookClient;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;

/** Creates {@link Services} for tests. */
public final class TestServices {
  private TestServices() {}

  /**
   * Starts services with the system clock and no named filters. Their webhooks cannot reach
   * loopback.
   */
  public static Services start(Deployment deployment) {
    var webhookClient =
        new WebhookClient(new EndpointPolicy(false, List.of(), List.of()), InstantSource.system());
    return Services.of(deployment, InstantSource.system(), webhookClient, Map.of());
  }
}
