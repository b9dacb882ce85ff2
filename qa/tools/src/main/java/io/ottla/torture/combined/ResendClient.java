package io.ottla.torture.combined;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.ottla.driver.Api;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.node.ObjectNode;

/**
 * Publishes events to a webhook of its own, and resends each one. After every acknowledged resend,
 * the endpoint must receive the event again.
 */
final class ResendClient implements Client {
  /** The name of the topic, which has one partition, of the webhook, and of the endpoint's path. */
  static final String NAME = "resends";

  private static final Duration THINK_TIME = Duration.ofSeconds(1);
  private static final Duration DELIVERY_TIMEOUT = Duration.ofMinutes(5);

  private final ClientContext context;

  /** One permit for each request that the endpoint has received, by offset. */
  private final Map<Long, Semaphore> requests = new ConcurrentHashMap<>();

  ResendClient(ClientContext context, HttpServer endpoints) {
    this.context = context;
    endpoints.createContext("/" + NAME, this::receive);
  }

  @Override
  public void step() throws IOException, InterruptedException {
    context.think(THINK_TIME);
    ObjectNode event = Api.object().put("topic", NAME).put("id", context.newName()).put("value", 1);
    long offset = context.http.post("/events", event).expect(201).required("offset").asLong();
    awaitRequest(offset, "published");

    context.think(THINK_TIME);
    requestsFor(offset).drainPermits();
    Api.Reply reply =
        context.http.post("/webhook/" + NAME + "/resend", Api.object().put("offset", offset));
    // The event is still pending if a fault has delayed its acknowledgement.
    if (reply.expect(200).required("count").asInt() > 0) {
      awaitRequest(offset, "resent");
    }
  }

  private void awaitRequest(long offset, String action) throws IOException, InterruptedException {
    if (!requestsFor(offset).tryAcquire(DELIVERY_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
      throw new IOException("offset " + offset + " was " + action + ", but not delivered");
    }
  }

  private void receive(HttpExchange exchange) throws IOException {
    try (exchange) {
      String offset = Objects.requireNonNull(exchange.getRequestHeaders().getFirst("ottla-offset"));
      requestsFor(Long.parseLong(offset)).release();
      exchange.sendResponseHeaders(204, -1);
    }
  }

  private Semaphore requestsFor(long offset) {
    return requests.computeIfAbsent(offset, _ -> new Semaphore(0));
  }
}
