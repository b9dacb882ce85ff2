package io.ottla.demo;

import io.ottla.driver.Api;
import io.ottla.driver.DisconnectingProxy;
import java.io.IOException;
import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Demonstrates idempotent publishing: a producer retries after a lost response, and no event is
 * duplicated.
 */
final class RetryChapter {
  private static final int PARTITIONS = 3;

  private final Target target;
  private final Report report;

  RetryChapter(RetryingApi api, String cluster, Report report) {
    this.target = new Target(api, cluster, "retried");
    this.report = report;
  }

  void run(List<Earthquake> batch) throws IOException, InterruptedException {
    report.chapter("A response is lost, and the producer retries");
    target.createTopic(PARTITIONS);
    ObjectNode registration =
        Api.object().put("name", "seismograph").put("cluster", target.cluster());
    JsonNode producer = target.api().post("/producer", registration).expect(201);
    ObjectNode request = buildRequest(batch, producer.required("producer_id").asLong());
    Wait wait = new Wait();
    String outcome;
    long events;
    do { // the lost response may have been an error
      outcome = sendAndDropResponse(request);
      events = TopicState.await(target, _ -> true).eventCount();
    } while (events < batch.size() && wait.backOff());
    report.line("producer %s, sequence 0: %s".formatted(producer.path("producer_id"), outcome));
    report.line(
        "the topic has %d events, but the producer received no acknowledgement".formatted(events));
    JsonNode first = target.api().post("/events", request).expect(201);
    JsonNode second = target.api().post("/events", request).expect(201);
    report.check(
        first.path("events").size() == batch.size() && second.equals(first),
        "every retry returns the same offsets",
        second);
    long stored = TopicState.await(target, t -> t.eventCount() >= batch.size()).eventCount();
    report.check(
        stored == batch.size(),
        "each of the " + batch.size() + " events is stored exactly once",
        stored);
  }

  private ObjectNode buildRequest(List<Earthquake> batch, long producerId) {
    ObjectNode request =
        Api.object()
            .put("topic", target.topic())
            .put("cluster", target.cluster())
            .put("producer_id", producerId)
            .put("sequence", 0);
    ArrayNode events = request.putArray("events");
    for (Earthquake earthquake : batch) {
      events.addObject().put("key", earthquake.key()).set("value", earthquake.value());
    }
    return request;
  }

  /**
   * Sends the request through a proxy that disconnects in the middle of the response's status line.
   * Returns a description of the outcome.
   */
  private String sendAndDropResponse(ObjectNode request) throws IOException, InterruptedException {
    try (DisconnectingProxy proxy =
            DisconnectingProxy.open(target.api().url(), new DisconnectAfter("HTTP/1.1 ".length()));
        Api api = new Api(proxy.url(), Wait.TIMEOUT)) {
      return "status " + api.post("/events", request).status();
    } catch (IOException e) {
      return "no response";
    }
  }

  /**
   * Forwards requests intact, and drops the connection after the given number of response bytes.
   */
  private record DisconnectAfter(long responseBytes)
      implements DisconnectingProxy.DisconnectPolicy {
    @Override
    public long requestBytes() {
      return NEVER;
    }

    @Override
    public boolean shouldReset() {
      return true;
    }
  }
}
