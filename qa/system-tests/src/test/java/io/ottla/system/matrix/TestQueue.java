package io.ottla.system.matrix;

import static io.ottla.system.matrix.MatrixAssertions.valuesOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** A queue that reads the topic of the same name. */
record TestQueue(Caller caller, String name) {
  private static final List<String> COUNTERS =
      List.of(
          "ready",
          "in_flight",
          "scheduled",
          "retrying",
          "dead",
          "accepted",
          "cancelled",
          "expired",
          "aborted",
          "dropped");

  String path() {
    return "/queue/" + name;
  }

  void create() throws Exception {
    caller.ok(
        "POST /queue {'name':'%s','topics':['%s'],'lease_ms':%d}"
            .formatted(name, name, MatrixServer.LONGER_THAN_TEST_MS));
  }

  void delete() throws Exception {
    caller.ok("DELETE " + path() + "?force=true");
  }

  /** Takes one event, checks its value, and returns its lease. */
  String take(String expected) throws Exception {
    JsonNode taken = take(1, 20_000);
    assertThat(valuesOf(taken)).containsExactly(expected);
    return taken.required("lease").asString();
  }

  JsonNode take(int maxEvents, int waitMs) throws Exception {
    return caller.ok(
        "POST %s/take {'max_events':%d,'wait_ms':%d}".formatted(path(), maxEvents, waitMs));
  }

  /** Sends acknowledgements, and checks that their leases were still held. */
  void acknowledge(ObjectNode request) throws Exception {
    assertThat(caller.ok("POST %s/ack %s".formatted(path(), request)).required("lost")).isEmpty();
  }

  void accept(String lease) throws Exception {
    acknowledge(Api.object().put("accept", lease));
  }

  /** Takes and accepts all available events, and checks that they are exactly the expected ones. */
  void assertDelivers(String... expected) throws Exception {
    List<String> delivered = new ArrayList<>();
    while (delivered.size() <= expected.length) {
      JsonNode taken = take(100, delivered.size() < expected.length ? 20_000 : 0);
      if (valuesOf(taken).isEmpty()) {
        break;
      }
      delivered.addAll(valuesOf(taken));
      accept(taken.required("lease").asString());
    }
    assertThat(delivered).containsExactlyInAnyOrder(expected);
  }

  /** Returns the counters that are not zero. */
  Map<String, Integer> counts() throws Exception {
    JsonNode status = caller.ok("GET " + path());
    Map<String, Integer> counts = new LinkedHashMap<>();
    COUNTERS.forEach(counter -> counts.put(counter, status.required(counter).asInt()));
    counts.values().removeIf(count -> count == 0);
    return counts;
  }

  /** Checks that the given counters have these values, and that all others are zero. */
  void assertCounts(Map<String, Integer> expected) throws Exception {
    assertThat(counts()).isEqualTo(expected);
  }
}
