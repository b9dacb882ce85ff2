package io.ottla.demo;

import io.ottla.testkit.Api;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Publishes batches sequentially, and retries every event that was not acknowledged. Not
 * thread-safe.
 */
final class TourProducer {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final long RETRY_BACKOFF_NANOS = Duration.ofMillis(50).toNanos();

  private final Target target;
  private final Ledger ledger;
  private long maxLatencyNanos;
  private int attempts;
  private int offsetsAckedTwice;

  TourProducer(Target target, Ledger ledger) {
    this.target = target;
    this.ledger = ledger;
  }

  /** Publishes a batch and blocks until all of its events are committed. */
  void publish(List<Earthquake> batch) throws IOException, InterruptedException {
    long startedNanos = System.nanoTime();
    List<Earthquake> pending = batch;
    while (!pending.isEmpty()) {
      pending = trySend(pending);
      long elapsedNanos = System.nanoTime() - startedNanos;
      if (!pending.isEmpty()) {
        if (elapsedNanos > TIMEOUT.toNanos()) {
          throw new IOException(pending.size() + " events were not committed within " + TIMEOUT);
        }
        LockSupport.parkNanos(RETRY_BACKOFF_NANOS);
      }
    }
    maxLatencyNanos = Math.max(maxLatencyNanos, System.nanoTime() - startedNanos);
  }

  /** Returns the latency of the slowest batch, including retries. */
  Duration maxLatency() {
    return Duration.ofNanos(maxLatencyNanos);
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
      reply = target.api().post("/events", buildRequest(batch));
    } catch (IOException e) {
      batch.forEach(ledger::markInDoubt);
      return batch;
    }
    if (reply.status() != 201 && reply.status() != 207) {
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
    JsonNode appended = problem.path("appended");
    if (!appended.isBoolean() || appended.asBoolean()) {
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
