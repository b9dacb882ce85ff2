package io.ottla.demo;

import io.ottla.driver.Api;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A consumer that the server creates implicitly on the first poll. Each later poll continues from
 * the cursor of the previous response. Not thread-safe.
 */
final class Consumer {
  /** The longest that the server allows, because the consumer is idle between chapters. */
  private static final Duration SESSION_TIMEOUT = Duration.ofHours(1);

  private final Target target;
  private final List<Delivery> deliveries = new ArrayList<>();
  private final List<String> offsetErrors = new ArrayList<>();
  private final Map<Integer, Long> nextOffsets = new TreeMap<>();
  private long id = -1;
  private String group = "";
  private String cursor = "";
  private int polls;

  Consumer(Target target) {
    this.target = target;
  }

  /** Polls until {@code isDone} returns true. Throws if the wait for another event expires. */
  void readUntil(BooleanSupplier isDone) throws IOException, InterruptedException {
    Wait wait = new Wait();
    while (!isDone.getAsBoolean()) {
      if (poll() > 0) {
        wait = new Wait();
      } else if (wait.hasExpired()) {
        throw new IOException("no events received for " + Wait.TIMEOUT);
      }
    }
  }

  private int poll() throws IOException, InterruptedException {
    String path = target.path("/events") + "&max_events=500&wait_ms=100&auto_commit=false";
    if (id >= 0) {
      path += "&consumer_id=" + id + "&cursor=" + URLEncoder.encode(cursor, StandardCharsets.UTF_8);
    } else {
      path += "&session_timeout_ms=" + SESSION_TIMEOUT.toMillis();
    }
    Api.Reply reply = target.api().get(path);
    polls++;
    JsonNode body = reply.expect(200);
    id = body.required("consumer_id").asLong();
    group = body.required("group").asString();
    cursor = body.required("cursor").asString();
    JsonNode events = body.required("events");
    for (JsonNode event : events) {
      recordDelivery(Delivery.of(event));
    }
    return events.size();
  }

  private void recordDelivery(Delivery delivery) {
    long expected = nextOffsets.getOrDefault(delivery.partition(), 0L);
    if (delivery.offset() != expected) {
      offsetErrors.add(
          "partition "
              + delivery.partition()
              + ": got offset "
              + delivery.offset()
              + ", expected "
              + expected);
    }
    nextOffsets.put(delivery.partition(), delivery.offset() + 1);
    deliveries.add(delivery);
  }

  /** Commits everything read so far, using the position tracked by the server. */
  JsonNode commit() throws IOException, InterruptedException {
    return commit(Api.object().put("consumer_id", id));
  }

  /**
   * Commits everything read so far, using the cursor. This does not depend on a server-side
   * position.
   */
  JsonNode commitByCursor() throws IOException, InterruptedException {
    return commit(Api.object().put("consumer_id", id).put("cursor", cursor));
  }

  private JsonNode commit(ObjectNode request) throws IOException, InterruptedException {
    Wait wait = new Wait();
    Api.Reply reply = target.api().post("/offset", request);
    // A new coordinator learns the position from the cursor of the next poll.
    while (reply.body().path("code").asString("").equals("position_lost") && wait.backOff()) {
      poll();
      reply = target.api().post("/offset", request);
    }
    return reply.expect(200).required("committed");
  }

  /** Fetches this consumer's offsets from the server, one entry per partition. */
  JsonNode fetchOffsets() throws IOException, InterruptedException {
    return target.api().get("/offset?consumer_id=" + id).expect(200).required("partitions");
  }

  List<Delivery> deliveries() {
    return deliveries;
  }

  /** Returns a description of each skipped or repeated offset; empty if there was none. */
  List<String> offsetErrors() {
    return offsetErrors;
  }

  /** Returns the next offset to read, by partition. */
  Map<Integer, Long> nextOffsets() {
    return nextOffsets;
  }

  long id() {
    return id;
  }

  String group() {
    return group;
  }

  int polls() {
    return polls;
  }
}
