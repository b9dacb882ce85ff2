package io.ottla.torture.matrix;

import io.ottla.testkit.Api;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.Findings;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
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
    positionsByTopic.computeIfAbsent(topic, _ -> new ConcurrentHashMap<>()).put(value, position);
  }

  Set<String> topics() {
    return Set.copyOf(positionsByTopic.keySet());
  }

  /** Returns the positions of the events that have been acknowledged so far, by value. */
  Map<String, Position> acknowledged(String topic) {
    return Map.copyOf(positionsByTopic.getOrDefault(topic, Map.of()));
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
    if (!page.path("leader").asBoolean(true)) {
      throw new IOException("the partition has no leader");
    }
    return page;
  }

  /** Records an anomaly unless the replicas of all partitions are equal. */
  void verifyReplicas(Deployment deployment) throws IOException, InterruptedException {
    JsonNode comparison = deployment.await("all replicas are compared", Ledger::compareReplicas);
    if (!comparison.required("equal").asBoolean()) {
      findings.add(Anomaly.DIVERGENCE, comparison.toString());
    }
  }

  private static JsonNode compareReplicas(Api node) throws IOException, InterruptedException {
    JsonNode comparison = node.get("/cluster/" + Deployment.CLUSTER + "/check").expect(200);
    if (!comparison.required("complete").asBoolean()) {
      throw new IOException("the comparison is incomplete: " + comparison);
    }
    return comparison;
  }

  void compare(String topic, Map<String, Position> expected, Map<Position, String> stored) {
    Set<String> values = new HashSet<>();
    stored.forEach(
        (position, value) -> {
          if (!values.add(value)) {
            report(Anomaly.DUPLICATE, topic, value, position);
          }
        });
    expected.forEach(
        (value, position) -> {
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
