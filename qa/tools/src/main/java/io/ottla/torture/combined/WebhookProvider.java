package io.ottla.torture.combined;

import io.ottla.driver.Api;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import tools.jackson.databind.JsonNode;

/**
 * Delivers numbered events to an incoming webhook, twice each and after a forged request. Event n
 * must then be at offset n of the webhook's own topic.
 */
final class WebhookProvider implements Client {
  /** The name of the topic and of the webhook. */
  static final String NAME = "provider";

  private static final String SECRET = "the-secret-of-the-provider";
  private static final Duration THINK_TIME = Duration.ofSeconds(1);

  private final ClientContext context;
  private long deliveredCount;

  WebhookProvider(ClientContext context) {
    this.context = context;
  }

  @Override
  public void step() throws IOException, InterruptedException {
    context.think(THINK_TIME);
    if (deliveredCount == 0) {
      createWebhook();
    }
    deliver("a-guess", -1).expect(401);
    deliver(SECRET, deliveredCount).expect(200);
    JsonNode redelivery = deliver(SECRET, deliveredCount).expect(200);
    JsonNode page =
        context
            .http
            .get("/events?topic=" + NAME + "&partition=0&offset=" + deliveredCount)
            .expect(200);
    if (redelivery.required("repeated_count").asInt() != 1
        || !page.findValuesAsString("number").equals(List.of(Long.toString(deliveredCount)))) {
      throw new IOException(
          "expected event " + deliveredCount + " once: " + redelivery + ", " + page);
    }
    deliveredCount++;
  }

  private void createWebhook() throws IOException, InterruptedException {
    Api.Reply reply =
        context.http.post(
            "/incoming-webhook",
            Api.object()
                .put("name", NAME)
                .put("topic", NAME)
                .put("verification", "password")
                .put("secret", SECRET)
                .put("id_from", "/number"));
    // An earlier attempt may have succeeded without a response.
    if (reply.status() != 409) {
      reply.expect(201);
    }
  }

  private Api.Reply deliver(String secret, long number) throws IOException, InterruptedException {
    return context.http.send(
        node -> node.postWithToken("/ingest/" + NAME, secret, Api.object().put("number", number)));
  }
}
