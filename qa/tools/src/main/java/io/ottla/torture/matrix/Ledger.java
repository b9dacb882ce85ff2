package io.ottla.torture.matrix;

import io.ottla.driver.Api;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.Findings;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.LongStream;
import tools.jackson.databind.JsonNode;

/** The acknowledged events of a case, which are identified by their values. Thread-safe. */
final class Ledger {
  private static final int MAX_PRINTED_CHARS = 30;

  private final Findings findings;
  private final Map<String, Map<String, Position>> positionsByTopic = new ConcurrentHashMap<>();

  record Position(int partition, long offset) {}

  Ledger(Findings findings) {
    this.findings = findings;
  }

  void acknowledge(String topic, String value, Position position) {
    positions(topic).put(value, position);
  }

  private Map<String, Position> positions(String topic) {
    return positionsByTopic.computeIfAbsent(topic, _ -> new ConcurrentHashMap<>());
  }

  Set<String> topics() {
    return Set.copyOf(positionsByTopic.keySet());
  }

  /** Returns the positions of the events that have been acknowledged so far, by value. */
  Map<String, Position> acknowledged(String topic) {
    return Map.copyOf(positionsByTopic.getOrDefault(topic, Map.of()));
  }

  /** Returns the value of an acknowledged event. */
  String valueAt(String topic, Position position) {
    return acknowledged(topic).entrySet().stream()
        .filter(event -> event.getValue().equals(position))
        .findAny()
        .orElseThrow()
        .getKey();
  }

  /**
   * Stops expecting events of the history topic that have no intact copy. Records an anomaly unless
   * a response lists exactly these as {@code lost}.
   */
  void giveUp(JsonNode response, List<Position> expected) {
    Set<Position> listed = new HashSet<>();
    boolean hasOtherTopic = false;
    for (JsonNode range : response.path("lost")) {
      hasOtherTopic |= !range.required("topic").asString().equals(Workload.HISTORY_TOPIC);
      LongStream.rangeClosed(
              range.required("first_offset").asLong(), range.required("last_offset").asLong())
          .forEach(offset -> listed.add(new Position(range.required("partition").asInt(), offset)));
    }
    if (hasOtherTopic || !listed.equals(Set.copyOf(expected))) {
      findings.add(
          Anomaly.UNEXPECTED_RESPONSE, "expected the loss of " + expected + ": " + response);
    }
    positions(Workload.HISTORY_TOPIC).values().removeAll(expected);
  }

  void verifyAll(Deployment deployment) throws IOException, InterruptedException {
    for (String topic : topics()) {
      verify(deployment, topic);
    }
  }

  void verify(Deployment deployment, String topic) throws IOException, InterruptedException {
    verify(deployment, topic, acknowledged(topic));
  }

  /** Reads a topic, and records an anomaly for each event that is missing, moved or duplicated. */
  void verify(Deployment deployment, String topic, Map<String, Position> expected)
      throws IOException, InterruptedException {
    Map<Position, String> stored = new HashMap<>();
    for (int partition = 0; partition < Workload.PARTITIONS; partition++) {
      long offset = 0;
      JsonNode page;
      do {
        String path = "/events?topic=" + topic + "&partition=" + partition + "&offset=" + offset;
        page = deployment.await(path + " is read", node -> readFromLeader(node, path));
        for (JsonNode event : page.required("events")) {
          stored.put(
              new Position(partition, event.required("offset").asLong()),
              event.required("value").asString());
        }
        offset = page.required("next_offset").asLong();
      } while (!page.required("events").isEmpty());
    }
    compare(topic, expected, stored);
  }

  private static JsonNode readFromLeader(Api node, String path)
      throws IOException, InterruptedException {
    JsonNode page = node.get(path).expect(200);
    if (!page.path("from_leader").asBoolean(true)) {
      throw new IOException("the partition has no leader");
    }
    return page;
  }

  /** Records an anomaly unless the replicas of all partitions are equal. */
  void verifyReplicas(Deployment deployment) throws IOException, InterruptedException {
    String query = "";
    JsonNode comparison;
    do {
      String path = "/cluster/" + Deployment.CLUSTER + "/check" + query;
      comparison =
          deployment.await("all replicas are compared", node -> compareReplicas(node, path));
      if (!comparison.required("equal").asBoolean()) {
        findings.add(Anomaly.DIVERGENCE, comparison.toString());
      }
      query = "?cursor=" + Api.urlEncode(comparison.path("next_cursor").asString(""));
    } while (!comparison.required("complete").asBoolean());
  }

  /** Throws if a replica is missing. A comparison that has only run out of time has a cursor. */
  private static JsonNode compareReplicas(Api node, String path)
      throws IOException, InterruptedException {
    JsonNode comparison = node.get(path).expect(200);
    boolean canContinue =
        comparison.hasNonNull("cursor")
            && comparison.findValues("missing").stream().allMatch(JsonNode::isEmpty);
    if (!comparison.required("complete").asBoolean() && !canContinue) {
      throw new IOException("the comparison is incomplete: " + comparison);
    }
    return comparison;
  }

  void compare(String topic, Map<String, Position> expected, Map<Position, String> stored) {
    Set<String> values = new HashSet<>();
    stored.forEach((position, value) -> {
      if (!values.add(value)) {
        report(Anomaly.DUPLICATE, topic, value, position);
      }
    });
    expected.forEach((value, position) -> {
      if (!value.equals(stored.get(position))) {
        report(
            values.contains(value) ? Anomaly.INCONSISTENT_OFFSET : Anomaly.LOST_WRITE,
            topic,
            value,
            position);
      }
    });
  }

  private void report(Anomaly anomaly, String topic, String value, Position position) {
    String prefix = value.substring(0, Math.min(value.length(), MAX_PRINTED_CHARS));
    findings.add(
        anomaly,
        "%s at %s-%s:%s".formatted(prefix, topic, position.partition(), position.offset()));
  }
}
