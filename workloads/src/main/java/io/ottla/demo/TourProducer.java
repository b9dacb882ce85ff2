package io.ottla.demo;

import io.ottla.driver.Api;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Publishes batches sequentially, and retries every event that was not acknowledged. Not
 * thread-safe.
 */
final class TourProducer {
  private final Target target;
  private final Ledger ledger;
  private Duration maxLatency = Duration.ZERO;
  private int attempts;
  private int offsetsAckedTwice;

  TourProducer(Target target, Ledger ledger) {
    this.target = target;
    this.ledger = ledger;
  }

  /** Publishes a batch and blocks until all of its events are committed. */
  void publish(List<Earthquake> batch) throws IOException, InterruptedException {
    Wait wait = new Wait();
    List<Earthquake> pending = trySend(batch);
    while (!pending.isEmpty()) {
      if (!wait.backOff()) {
        throw new IOException(pending.size() + " events were not committed within " + Wait.TIMEOUT);
      }
      pending = trySend(pending);
    }
    maxLatency = Collections.max(List.of(maxLatency, wait.elapsed()));
  }

  /** Returns the latency of the slowest batch, including retries. */
  Duration maxLatency() {
    return maxLatency;
  }

  int attempts() {
    return attempts;
  }

  int offsetsAckedTwice() {
    return offsetsAckedTwice;
  }

  /** Sends a batch once and returns the events that must be retried. */
  private List<Earthquake> trySend(List<Earthquake> batch)
      throws InterruptedException, IOException {
    attempts++;
    Api.Reply reply;
    try {
      reply = target.api().withoutRetries().post("/events", buildRequest(batch));
    } catch (ConnectException e) {
      throw new IOException("the server is not running", e);
    } catch (IOException e) {
      batch.forEach(ledger::markInDoubt);
      return batch;
    }
    if (!reply.body().has("events")) {
      return prepareRetry(batch, reply.body());
    }
    List<Earthquake> pending = new ArrayList<>();
    for (int i = 0; i < batch.size(); i++) {
      JsonNode result = reply.body().path("events").path(i);
      if (result.has("error")) {
        pending.addAll(prepareRetry(List.of(batch.get(i)), result.path("error")));
      } else if (!ledger.recordAck(
          batch.get(i), result.required("partition").asInt(), result.required("offset").asLong())) {
        offsetsAckedTwice++;
      }
    }
    return pending;
  }

  private List<Earthquake> prepareRetry(List<Earthquake> batch, JsonNode problem)
      throws IOException {
    if (!problem.path("retriable").asBoolean(false)) {
      throw new IOException("publish failed with a non-retriable error: " + problem);
    }
    JsonNode mayBeAppended = problem.path("may_be_appended");
    if (!mayBeAppended.isBoolean() || mayBeAppended.asBoolean()) {
      batch.forEach(ledger::markInDoubt);
    }
    return batch;
  }

  private ObjectNode buildRequest(List<Earthquake> batch) {
    ObjectNode request = Api.object().put("topic", target.topic()).put("cluster", target.cluster());
    ArrayNode events = request.putArray("events");
    for (Earthquake earthquake : batch) {
      events.addObject().put("key", earthquake.key()).set("value", earthquake.value());
    }
    return request;
  }
}
