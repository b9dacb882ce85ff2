package io.ottla.torture.load;

import io.ottla.driver.Api;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.Findings;
import io.ottla.torture.history.GroupLedger;
import io.ottla.torture.history.History;
import io.ottla.torture.history.OffsetContinuityChecker;
import io.ottla.torture.history.PartitionRef;
import io.ottla.torture.run.RetryingRequests;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A consumer group member that polls by cursor and occasionally commits its latest cursor. At
 * random, it also stalls, or leaves and rejoins as a new member. Confined to the thread that runs
 * it.
 */
final class GroupMember implements Runnable {
  static final Duration SESSION_TIMEOUT = Duration.ofMillis(1_500);
  private static final long NO_CONSUMER = -1;

  private final WorkloadContext context;
  private final String topic;
  private final GroupLedger ledger;
  private final History history;
  private final SplittableRandom random;
  private final OffsetContinuityChecker continuity;
  private long consumerId = NO_CONSUMER;
  private @Nullable String cursor;

  /**
   * Set when a request got no response, or a node reported the outcome of a poll as unknown. The
   * server may still process that request after later ones.
   */
  private boolean hasRequestInDoubt;

  private int generation;
  private final Map<Integer, Long> polledOffsets = new HashMap<>();

  /** The offset after the highest event delivered to this member, by partition. */
  private final Map<Integer, Long> highestOffsets = new HashMap<>();

  GroupMember(WorkloadContext context, String topic, GroupLedger ledger, SplittableRandom random) {
    this.context = context;
    this.topic = topic;
    this.ledger = ledger;
    this.history = context.history();
    this.random = random;
    this.continuity =
        new OffsetContinuityChecker("a member of " + ledger.group(), history.findings());
  }

  @Override
  public void run() {
    try {
      while (!context.isStopped()) {
        runOnce();
        context.awaitNextRequest();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void runOnce() throws InterruptedException {
    try {
      int roll = random.nextInt(100);
      if (consumerId == NO_CONSUMER) {
        join();
      } else if (roll < 60 || cursor == null) {
        poll();
      } else if (roll < 92) {
        commit();
      } else if (roll < 96) {
        // Stall, often past the session timeout, and then commit anyway.
        WorkloadContext.sleep(
            SESSION_TIMEOUT.multipliedBy(50 + random.nextInt(100)).dividedBy(100));
        commit();
      } else {
        leave();
      }
    } catch (IOException e) {
      hasRequestInDoubt = true;
      WorkloadContext.backOff();
    }
  }

  private void join() throws IOException, InterruptedException {
    var request =
        Api.object()
            .put("group", ledger.group())
            .put("from", "earliest")
            .put("session_timeout_ms", SESSION_TIMEOUT.toMillis())
            .put("auto_commit", false);
    request.putArray("topics").add(topic);
    Api.Reply reply = context.api().post("/consumer", request);
    if (reply.status() == 201) {
      consumerId = reply.body().required("consumer_id").asLong();
      hasRequestInDoubt = false;
      cursor = null;
      polledOffsets.clear();
      continuity.reset();
      updateAssignment(reply.body());
    } else {
      handleError(reply, "");
    }
  }

  private void poll() throws IOException, InterruptedException {
    String query =
        "/events?consumer_id=%d&max_events=%d&wait_ms=%d%s"
            .formatted(
                consumerId,
                1 + random.nextInt(1_000),
                random.nextInt(200),
                cursor == null ? "" : "&cursor=" + cursor);
    Api.Reply reply = context.api().get(query);
    if (reply.status() == 200) {
      handlePollResponse(reply.body());
    } else {
      handleError(reply, hasRequestInDoubt ? "poll_superseded" : "");
      hasRequestInDoubt |= reply.body().path("code").asString("").equals("not_committed");
    }
  }

  private void handlePollResponse(JsonNode response) {
    int previousGeneration = generation;
    updateAssignment(response);
    if (generation != previousGeneration) {
      // Another member may have owned these partitions in the meantime.
      continuity.reset();
    }
    if (response.path("skipped").size() > 0) {
      history
          .findings()
          .add(Anomaly.EARLY_RETENTION, ledger.group() + ": " + response.path("skipped"));
    }
    polledOffsets.clear();
    for (JsonNode event : response.path("events")) {
      PartitionRef topicPartition = new PartitionRef(topic, event.path("partition").asInt());
      if (!continuity.hasPosition(topicPartition)) {
        verifyFirstOffset(topicPartition, event.path("offset").asLong());
      }
      long offset = history.recordRead(topicPartition, event, false);
      continuity.onEvent(topicPartition, offset);
      polledOffsets.put(topicPartition.partition(), offset + 1);
    }
    cursor = response.path("cursor").asString();
  }

  /**
   * Verifies that the first offset received for a partition skips no events. It must not exceed
   * both this member's earlier position and every attempted commit.
   */
  private void verifyFirstOffset(PartitionRef topicPartition, long offset) {
    long highest =
        Math.max(
            highestOffset(topicPartition), ledger.highestAttempted(topicPartition.partition()));
    if (offset > highest) {
      history
          .findings()
          .add(
              Anomaly.POLL_SKIP_OR_REWIND,
              "%s: consumer %d started at %s:%d, but no member committed past %d"
                  .formatted(ledger.group(), consumerId, topicPartition, offset, highest));
    }
  }

  /**
   * Returns the offset after the highest event previously delivered to this member, from which its
   * cursor may resume.
   */
  private long highestOffset(PartitionRef topicPartition) {
    return highestOffsets.getOrDefault(topicPartition.partition(), 0L);
  }

  private void updateAssignment(JsonNode response) {
    long now = System.nanoTime();
    polledOffsets.forEach((partition, next) -> highestOffsets.merge(partition, next, Math::max));
    generation = response.path("generation").asInt();
    Set<Integer> partitions = new HashSet<>();
    response.path("assignment").forEach(row -> partitions.add(row.path("partition").asInt()));
    response.path("revoking").forEach(row -> partitions.add(row.path("partition").asInt()));
    ledger.recordAssignment(consumerId, generation, partitions, now);
  }

  private void commit() throws IOException, InterruptedException {
    if (cursor == null) {
      return;
    }
    var commit =
        new GroupLedger.Commit(
            consumerId,
            generation,
            Map.copyOf(polledOffsets),
            Map.copyOf(highestOffsets),
            System.nanoTime());
    ledger.recordAttempt(commit);
    Api.Reply reply =
        context
            .api()
            .post("/offset", Api.object().put("consumer_id", consumerId).put("cursor", cursor));
    if (reply.status() / 100 == 2) {
      ledger.recordAck(commit, parseOffsets(reply.body().path("committed"), "offset"));
    } else {
      handleError(reply, "not_assigned");
    }
  }

  private void leave() throws IOException, InterruptedException {
    long leavingId = consumerId;
    consumerId = NO_CONSUMER;
    highestOffsets.clear();
    handleError(context.api().delete("/consumer/" + leavingId), "");
  }

  /**
   * Verifies that the group's committed offsets are at least those acknowledged earlier. A 404 is
   * allowed before the first commit; any other error is an anomaly.
   */
  static void verifyCommits(Api api, String topic, GroupLedger ledger, Findings findings)
      throws IOException, InterruptedException {
    Map<Integer, Long> ackedOffsets = ledger.ackedOffsets();
    String path = "/offset?group=" + ledger.group() + "&topic=" + topic;
    Api.Reply reply = RetryingRequests.get(api, path);
    switch (reply.status()) {
      case 200 ->
          ledger.verifyCommitted(
              ackedOffsets, parseOffsets(reply.body().path("partitions"), "committed"));
      case 404 -> ledger.verifyCommitted(ackedOffsets, Map.of());
      default -> findings.add(Anomaly.UNEXPECTED_RESPONSE, path + ": " + reply);
    }
  }

  private static Map<Integer, Long> parseOffsets(JsonNode rows, String field) {
    Map<Integer, Long> offsets = new TreeMap<>();
    for (JsonNode row : rows) {
      if (row.path(field).isNumber()) {
        offsets.put(row.path("partition").asInt(), row.path(field).asLong());
      }
    }
    return offsets;
  }

  /**
   * Backs off after an error response. Records an anomaly unless it is a 503, or a 409 with the
   * given code.
   */
  private void handleError(Api.Reply reply, String allowedConflict) {
    if (reply.status() / 100 == 2) {
      return;
    }
    String code = reply.body().path("code").asString("");
    if (reply.status() != 503 && !(reply.status() == 409 && code.equals(allowedConflict))) {
      history
          .findings()
          .add(Anomaly.UNEXPECTED_RESPONSE, ledger.group() + " " + consumerId + ": " + reply);
    }
    WorkloadContext.backOff();
  }
}
