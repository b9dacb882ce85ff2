package io.ottla.torture.load;

import io.ottla.driver.Api;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.History;
import io.ottla.torture.history.PartitionRef;
import java.io.IOException;
import java.net.ConnectException;
import java.net.http.HttpConnectTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A client that publishes a random mix of single events, batches, idempotent batches and NDJSON
 * uploads. Only idempotent batches are retried. It occasionally reads back an event right after its
 * acknowledgement. Confined to the thread that runs it.
 */
final class Producer implements Runnable {
  private static final int MAX_BATCH = 200;
  private static final int MAX_LINES = 600;
  private static final int READ_BACK_ONE_IN = 12;

  private final WorkloadContext context;
  private final History history;
  private final SplittableRandom random;
  private final int process;
  private OptionalLong producerId = OptionalLong.empty();
  private long sequence;

  Producer(WorkloadContext context, SplittableRandom random) {
    this.context = context;
    this.history = context.history();
    this.random = random;
    this.process = history.newProcess();
  }

  @Override
  public void run() {
    try {
      while (!context.isStopped()) {
        runOnce();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void runOnce() throws InterruptedException {
    context.awaitNextRequest();
    if (context.shouldThrottle()) {
      WorkloadContext.backOff();
    }
    int roll = random.nextInt(100);
    if (roll < 25) {
      publishSingle();
    } else if (roll < 65) {
      publishBatch();
    } else if (roll < 90) {
      publishIdempotent();
    } else {
      upload();
    }
  }

  private List<Long> newEvents(int count) {
    List<Long> ids = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      ids.add(history.newEvent(process));
    }
    return ids;
  }

  private void publishSingle() throws InterruptedException {
    String topic = context.randomTopic(random);
    List<Long> ids = newEvents(1);
    ObjectNode request = history.event(ids.getFirst()).put("topic", topic);
    try {
      Api.Reply reply = context.api().post("/events", request);
      PublishOutcome outcome = PublishOutcome.of(reply, history.findings());
      if (outcome == PublishOutcome.OK) {
        recordAck(ids.getFirst(), topic, reply.body());
        maybeReadBack(
            new PartitionRef(topic, reply.body().path("partition").asInt()), reply.body());
      } else {
        recordOutcome(ids, outcome, false);
        WorkloadContext.backOff();
      }
    } catch (IOException e) {
      recordOutcome(ids, outcomeOf(e), false);
      WorkloadContext.backOff();
    }
  }

  private void publishBatch() throws InterruptedException {
    String topic = context.randomTopic(random);
    List<Long> ids = newEvents(2 + random.nextInt(MAX_BATCH));
    sendBatch(buildRequest(topic, ids), topic, ids, false);
  }

  /**
   * Sends a batch once.
   *
   * @param maybeAppended whether an earlier attempt may have succeeded, in which case a failure of
   *     this one is not conclusive
   * @return true if no retry is needed, because all events were acknowledged or the error is
   *     permanent
   */
  private boolean sendBatch(ObjectNode request, String topic, List<Long> ids, boolean maybeAppended)
      throws InterruptedException {
    try {
      Api.Reply reply = context.api().post("/events", request);
      if (reply.status() == 201 || reply.body().has("events")) {
        return handleBatchResponse(topic, ids, reply, maybeAppended);
      }
      PublishOutcome outcome = PublishOutcome.of(reply, history.findings());
      recordOutcome(ids, outcome, maybeAppended);
      WorkloadContext.backOff();
      return checkFatalError(reply);
    } catch (IOException e) {
      recordOutcome(ids, outcomeOf(e), maybeAppended);
      WorkloadContext.backOff();
      return false;
    }
  }

  /**
   * Returns whether the error is permanent, and if so records an anomaly: this client sends only
   * valid requests, and the server never expires a producer id.
   */
  private boolean checkFatalError(Api.Reply reply) {
    boolean fatal = reply.status() / 100 == 4 && !reply.body().path("retriable").asBoolean(false);
    if (fatal) {
      reportUnexpected(reply);
      producerId = OptionalLong.empty();
    }
    return fatal;
  }

  private boolean handleBatchResponse(
      String topic, List<Long> ids, Api.Reply reply, boolean maybeAppended)
      throws InterruptedException {
    JsonNode results = reply.body().path("events");
    if (results.size() != ids.size()) {
      reportUnexpected(reply);
      return true;
    }
    boolean allAcked = true;
    for (int i = 0; i < ids.size(); i++) {
      JsonNode result = results.path(i);
      if (result.has("error")) {
        allAcked = false;
        PublishOutcome outcome =
            PublishOutcome.of(result.path("error"), reply.status(), history.findings());
        recordOutcome(List.of(ids.get(i)), outcome, maybeAppended);
      } else {
        recordAck(ids.get(i), topic, result);
      }
    }
    JsonNode last = results.path(ids.size() - 1);
    if (!last.has("error")) {
      maybeReadBack(new PartitionRef(topic, last.path("partition").asInt()), last);
    }
    return allAcked;
  }

  /**
   * Publishes a batch with a producer id and sequence number, and retries until the outcome is
   * final. The batch must be stored exactly once.
   */
  private void publishIdempotent() throws InterruptedException {
    if (producerId.isEmpty() && !register()) {
      return;
    }
    String topic = context.randomTopic(random);
    List<Long> ids = newEvents(1 + random.nextInt(MAX_BATCH / 2));
    ObjectNode request =
        buildRequest(topic, ids)
            .put("producer_id", producerId.getAsLong())
            .put("sequence", sequence++);
    boolean done = sendBatch(request, topic, ids, false);
    while (!done && !context.isStopped()) {
      boolean maybeAppended = !ids.stream().allMatch(history::hasFailed);
      ids.forEach(history::recordRetry);
      done = sendBatch(request, topic, ids, maybeAppended);
    }
    if (done && random.nextInt(10) == 0) {
      sendBatch(request, topic, ids, true);
    }
  }

  private boolean register() throws InterruptedException {
    try {
      ObjectNode request = Api.object().put("name", "torture-" + process);
      Api.Reply reply = context.api().post("/producer", request.put("cluster", Workload.CLUSTER));
      if (reply.status() == 201) {
        producerId = OptionalLong.of(reply.body().required("producer_id").asLong());
        return true;
      }
      if (reply.status() / 100 == 4) {
        reportUnexpected(reply);
      }
    } catch (IOException e) {
      // The server is down. Register on a later attempt.
    }
    WorkloadContext.backOff();
    return false;
  }

  /**
   * Uploads NDJSON to a single partition, so that the offset of each line can be derived from the
   * response.
   */
  private void upload() throws InterruptedException {
    PartitionRef partition = context.randomPartition(random);
    List<Long> ids = newEvents(1 + random.nextInt(MAX_LINES));
    StringBuilder body = new StringBuilder();
    for (long id : ids) {
      body.append(history.event(id).put("partition", partition.partition())).append('\n');
    }
    try {
      Api.Reply reply =
          context
              .api()
              .post(
                  "/events?topic=" + partition.topic(),
                  "application/x-ndjson",
                  body.toString().getBytes(StandardCharsets.UTF_8));
      handleUploadResponse(partition, ids, reply);
    } catch (IOException e) {
      recordOutcome(ids, outcomeOf(e), false);
      WorkloadContext.backOff();
    }
  }

  private void handleUploadResponse(PartitionRef partition, List<Long> ids, Api.Reply reply) {
    PublishOutcome outcome = PublishOutcome.of(reply, history.findings());
    JsonNode range = reply.body().path("partitions").path(Integer.toString(partition.partition()));
    int count = range.path("count").asInt(0);
    long firstOffset = range.path("first_offset").asLong(-1);
    boolean contiguous = range.path("last_offset").asLong() - firstOffset + 1 == count;
    if (count > ids.size() || (outcome == PublishOutcome.OK && count != ids.size())) {
      reportUnexpected(reply);
      return;
    }
    for (int i = 0; i < count; i++) {
      history.recordAck(ids.get(i), partition, contiguous ? firstOffset + i : -1);
    }
    if (outcome != PublishOutcome.OK) {
      recordOutcome(ids.subList(count, ids.size()), outcome, false);
      WorkloadContext.backOff();
    }
  }

  private static ObjectNode buildRequest(String topic, History history, List<Long> ids) {
    ObjectNode request = Api.object().put("topic", topic);
    ArrayNode events = request.putArray("events");
    ids.forEach(id -> events.add(history.event(id)));
    return request;
  }

  private ObjectNode buildRequest(String topic, List<Long> ids) {
    return buildRequest(topic, history, ids);
  }

  private void recordAck(long id, String topic, JsonNode result) {
    PartitionRef partition = new PartitionRef(topic, result.path("partition").asInt(-1));
    history.recordAck(id, partition, result.path("offset").asLong(-1));
  }

  private void recordOutcome(List<Long> ids, PublishOutcome outcome, boolean maybeAppended) {
    if (outcome == PublishOutcome.FAIL && !maybeAppended) {
      ids.forEach(history::recordFailure);
    }
  }

  /**
   * Returns the outcome of a request that got no response. If connecting failed, nothing was sent.
   */
  private static PublishOutcome outcomeOf(IOException e) {
    return e instanceof ConnectException || e instanceof HttpConnectTimeoutException
        ? PublishOutcome.FAIL
        : PublishOutcome.UNKNOWN;
  }

  /**
   * For a random sample of acknowledged events, verifies that an immediate read returns the event,
   * unless the partition has no leader.
   */
  private void maybeReadBack(PartitionRef partition, JsonNode ack) throws InterruptedException {
    if (random.nextInt(READ_BACK_ONE_IN) != 0) {
      return;
    }
    long offset = ack.path("offset").asLong(-1);
    try {
      Api.Reply reply = context.api().get(RandomReader.path(partition, offset, 1));
      if ((reply.status() == 200 && reply.body().path("from_leader").asBoolean(true))
          || reply.body().path("code").asString("").equals("offset_beyond_end")) {
        JsonNode events = reply.body().path("events");
        if (events.isEmpty()) {
          history
              .findings()
              .add(
                  Anomaly.STALE_READ,
                  partition
                      + ":"
                      + offset
                      + " was acked, but a later read returned "
                      + reply.body());
        }
        events.forEach(event -> history.recordRead(partition, event, false));
      }
    } catch (IOException e) {
      // The server is down, so there is nothing to verify.
    }
  }

  private void reportUnexpected(Api.Reply reply) {
    history.findings().add(Anomaly.UNEXPECTED_RESPONSE, reply.toString());
  }
}
