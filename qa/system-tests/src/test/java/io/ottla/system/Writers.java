package io.ottla.system;

import io.ottla.driver.Api;
import io.ottla.testkit.LoadPause;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Concurrent writers that publish unique values and record each outcome in a {@link History}. A
 * writer runs until it is stopped, its connection fails or it gets a non-retriable error. Values
 * are never resent, so any stored duplicate is a server bug.
 */
public final class Writers {
  private static final int DEFAULT_WRITERS = 8;
  private static final int BATCH_SIZE = 200;

  private final Api api;
  private final String topic;
  private final History history;
  private final AtomicLong counter;
  private final List<Thread> threads = new ArrayList<>();
  private volatile boolean stopping;

  private Writers(Api api, String topic, History history, AtomicLong counter) {
    this.api = api;
    this.topic = topic;
    this.history = history;
    this.counter = counter;
  }

  /** Starts throttled writers that each send 7 events per request. */
  public static Writers start(
      Api api, String topic, History history, AtomicLong counter, Rate rate) {
    Writers writers = new Writers(api, topic, history, counter);
    for (int i = 0; i < rate.writers(); i++) {
      writers.threads.add(Thread.ofVirtual().start(() -> writers.writeLoop(7, rate.pause())));
    }
    return writers;
  }

  /** The number of writers, and the pause between the requests of each writer. */
  public record Rate(int writers, Duration pause) {}

  /**
   * Publishes the given number of events and blocks until all are acknowledged.
   *
   * @throws IOException if a request fails
   */
  public static void produce(
      Api api, String topic, History history, AtomicLong counter, int eventCount)
      throws IOException, InterruptedException {
    Writers writers = new Writers(api, topic, history, counter);
    for (int remaining = eventCount; remaining > 0; remaining -= BATCH_SIZE) {
      List<String> values = writers.nextValues(Math.min(remaining, BATCH_SIZE));
      Api.Reply reply = api.post("/events", writers.publishRequest(values));
      reply.expect(201);
      writers.recordOutcomes(values, reply);
    }
  }

  /**
   * Starts unthrottled writers. Half of them send single events and the other half send batches.
   *
   * @param counter the source of the unique number in each value
   */
  public static Writers start(Api api, String topic, History history, AtomicLong counter) {
    Writers writers = new Writers(api, topic, history, counter);
    for (int i = 0; i < DEFAULT_WRITERS; i++) {
      int eventCount = i % 2 == 0 ? 1 : 7;
      writers.threads.add(
          Thread.ofVirtual().start(() -> writers.writeLoop(eventCount, Duration.ZERO)));
    }
    return writers;
  }

  private void writeLoop(int eventCount, Duration pause) {
    try {
      while (!stopping && send(eventCount)) {
        LoadPause.pause(pause);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Sends one request and returns whether the writer should continue. */
  private boolean send(int eventCount) throws InterruptedException {
    List<String> values = nextValues(eventCount);
    try {
      return recordOutcomes(values, api.post("/events", publishRequest(values)));
    } catch (IOException | RuntimeException e) {
      values.forEach(history::recordUnknown);
      return false;
    } catch (InterruptedException e) {
      values.forEach(history::recordUnknown);
      throw e;
    }
  }

  private List<String> nextValues(int count) {
    return Stream.generate(() -> "value-" + counter.incrementAndGet()).limit(count).toList();
  }

  private ObjectNode publishRequest(List<String> values) {
    ObjectNode request = Api.object().put("topic", topic);
    ArrayNode events = request.putArray("events");
    for (String value : values) {
      events.addObject().put("key", value).put("value", value);
    }
    return request;
  }

  /**
   * Records the outcome of each value. Returns false if the request failed with a non-retriable
   * error.
   */
  private boolean recordOutcomes(List<String> values, Api.Reply reply) {
    if (reply.body().has("events")) {
      for (int i = 0; i < values.size(); i++) {
        JsonNode result = reply.body().required("events").required(i);
        if (result.has("error")) {
          recordFailure(values.get(i), result.path("error"));
        } else {
          history.recordAcked(
              values.get(i),
              result.required("partition").asInt(),
              result.required("offset").asLong());
        }
      }
      return true;
    }
    values.forEach(value -> recordFailure(value, reply.body()));
    return reply.body().path("retriable").asBoolean(false);
  }

  private void recordFailure(String value, JsonNode problem) {
    JsonNode mayBeAppended = problem.path("may_be_appended");
    if (mayBeAppended.isBoolean() && !mayBeAppended.asBoolean()) {
      history.recordRejected(value);
    } else {
      history.recordUnknown(value);
    }
  }

  /** Stops the writers and blocks until their in-flight requests have completed. */
  public void stop() throws InterruptedException {
    stopping = true;
    for (Thread thread : threads) {
      thread.join();
    }
  }
}
