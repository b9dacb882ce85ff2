package io.ottla.system.limits;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.ottla.driver.Api;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.concurrent.Semaphore;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Grows the attempt logs of the attacker's webhooks, with the longest ids and responses that are
 * logged. The admin creates the webhooks, because no grant allows a loopback endpoint.
 */
record AttemptLogFiller(Api admin, HttpServer endpoint, Semaphore requests)
    implements AutoCloseable {
  private static final String TOPIC = "attacker-webhooks";
  private static final int WEBHOOKS = 64;
  private static final int EVENTS_PER_STEP = 2 * Attacker.DATA_GROUPS;
  private static final int RESPONSE_BYTES = 256;

  static AttemptLogFiller create(SecuredServer server) throws Exception {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    HttpServer endpoint = HttpServer.create(address, WEBHOOKS * EVENTS_PER_STEP);
    var filler = new AttemptLogFiller(server.admin(), endpoint, new Semaphore(0));
    endpoint.createContext("/", filler::respond);
    endpoint.start();
    server.createTopic(TOPIC, Attacker.DATA_GROUPS).expect(201);
    for (int i = 0; i < WEBHOOKS; i++) {
      String name = TOPIC + "-" + i;
      ObjectNode webhook =
          Api.object()
              .put("name", name)
              .put("restricted", false)
              .put("url", "http://127.0.0.1:" + endpoint.getAddress().getPort());
      webhook.putArray("topics").add(TOPIC);
      server.admin().post("/webhook", webhook).expect(201);
      server
          .admin()
          .patch("/queue/" + name, Api.object().put("owner", "token:attacker"))
          .expect(200);
    }
    return filler;
  }

  /** Publishes events, and waits until all webhooks have sent them. */
  void grow(int step) throws Exception {
    ObjectNode batch = Api.object().put("topic", TOPIC);
    ArrayNode events = batch.putArray("events");
    for (int i = 0; i < EVENTS_PER_STEP; i++) {
      events
          .addObject()
          .put("partition", i % Attacker.DATA_GROUPS)
          .put("id", step + "-" + i + "x".repeat(250))
          .put("value", 1);
    }
    admin.post("/events", batch).expect(201);
    requests.acquire(WEBHOOKS * EVENTS_PER_STEP);
  }

  /** The body is invalid UTF-8, so each byte is stored as a three-byte replacement character. */
  private void respond(HttpExchange exchange) throws IOException {
    requests.release();
    byte[] body = new byte[RESPONSE_BYTES];
    Arrays.fill(body, (byte) 0xff);
    try (exchange) {
      exchange.sendResponseHeaders(200, body.length);
      exchange.getResponseBody().write(body);
    }
  }

  @Override
  public void close() {
    endpoint.stop(0);
  }
}
