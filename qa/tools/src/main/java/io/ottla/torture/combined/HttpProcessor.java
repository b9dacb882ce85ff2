package io.ottla.torture.combined;

import io.ottla.driver.Api;
import io.ottla.torture.combined.Coverage.Feature;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Polls jobs as a member of a consumer group, and commits each cursor in a transaction. One step is
 * the lifetime of one consumer, which is replaced whenever its position is in doubt.
 */
final class HttpProcessor implements Client {
  private static final Subscriber GROUP = Subscriber.HTTP_GROUP;
  private static final Duration THINK_TIME = Duration.ofSeconds(1);
  private static final int POLLS_PER_CONSUMER = 30;

  private final ClientContext context;

  HttpProcessor(ClientContext context) {
    this.context = context;
  }

  @Override
  public void step() throws IOException, InterruptedException {
    ObjectNode settings =
        Api.object()
            .put("group", GROUP.id())
            .put("from", "earliest")
            .put("auto_commit", false)
            .put("session_timeout_ms", 10_000);
    settings.putArray("topics").add(Event.JOBS);
    long consumerId =
        context.http.post("/consumer", settings).expect(201).required("consumer_id").asLong();
    consume(consumerId);
    context.http.send(node -> node.delete("/consumer/" + consumerId));
  }

  private void consume(long consumerId) throws IOException, InterruptedException {
    String path = "/events?max_events=100&wait_ms=1000&consumer_id=" + consumerId;
    long tick = context.ledger.tick();
    Api.Reply reply = context.http.get(path);
    // A poll that a paused node forwards late can supersede the current one, which then gets a 409.
    while (reply.status() != 409) {
      JsonNode response = reply.expect(200);
      String cursor = response.required("cursor").asString();
      List<Observation> jobs = Observation.allOf(response);
      context.ledger.recordDelivery(GROUP, jobs, tick, System.currentTimeMillis());
      if (!jobs.isEmpty()) {
        ObjectNode input = Api.object().put("consumer_id", consumerId).put("cursor", cursor);
        if (!context.commit(context.newTransaction(GROUP, jobs), input)) {
          return;
        }
        context.coverage.add(Feature.TRANSACTION_WITH_CURSOR);
      }
      if (context.chance(POLLS_PER_CONSUMER)) {
        return;
      }
      context.think(THINK_TIME);
      reply = context.http.get(path + "&cursor=" + Api.urlEncode(cursor));
    }
  }
}
