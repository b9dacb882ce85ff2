package io.ottla.torture.combined;

import io.ottla.driver.Api;
import java.io.IOException;
import java.time.Duration;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Publishes batches of ids to a partition of its own, and repeats earlier ones, which have long
 * left the heap. Each batch must follow the previous one, and a repetition must get the same
 * offsets.
 */
final class BulkIdClient implements Client {
  /** The name of the topic. */
  static final String NAME = "ids";

  private static final int BATCH_EVENTS = 500;
  private static final Duration THINK_TIME = Duration.ofMillis(500);

  /** The server finds a batch with this many later ones only through its index. */
  private static final int INDEXED_AGE = 20;

  private final ClientContext context;
  private int batchCount;

  BulkIdClient(ClientContext context) {
    this.context = context;
  }

  @Override
  public void step() throws IOException, InterruptedException {
    context.think(THINK_TIME);
    if (batchCount == 0 && !hasIdLog()) {
      return;
    }
    publish(batchCount);
    batchCount++;

    int earlier = context.pick(batchCount);
    JsonNode response = publish(earlier);
    if (response.path("repeated_count").asInt(0) != BATCH_EVENTS) {
      throw new IOException("batch " + earlier + " was not recognized as a retry: " + response);
    }
    if (batchCount - earlier > INDEXED_AGE) {
      context.coverage.add(Coverage.Feature.REPEATED_OLD_IDS);
    }
  }

  /** Feature level 1 keeps ids for at most a day, and limits their rate. */
  private boolean hasIdLog() throws IOException, InterruptedException {
    JsonNode topic = context.http.get("/topic/" + NAME).expect(200);
    return topic.path("id_window_ms").asLong(0) > Duration.ofDays(1).toMillis();
  }

  private JsonNode publish(int batch) throws IOException, InterruptedException {
    int firstOffset = batch * BATCH_EVENTS;
    ObjectNode body = Api.object().put("topic", NAME);
    ArrayNode events = body.putArray("events");
    for (int offset = firstOffset; offset < firstOffset + BATCH_EVENTS; offset++) {
      events.addObject().put("id", "event-" + offset).put("value", offset);
    }
    JsonNode response = context.http.post("/events?results=partitions", body).expect(201);
    JsonNode stored = response.required("partitions").required("0");
    if (stored.required("first_offset").asInt() != firstOffset
        || stored.required("last_offset").asInt() != firstOffset + BATCH_EVENTS - 1) {
      throw new IOException("batch " + batch + " has the wrong offsets: " + response);
    }
    return response;
  }
}
