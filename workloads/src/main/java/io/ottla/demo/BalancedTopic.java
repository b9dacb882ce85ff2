package io.ottla.demo;

import io.ottla.driver.Api;
import java.io.IOException;
import java.util.List;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A topic whose events are distributed evenly over its partitions, so that group members get equal
 * load. Not thread-safe.
 */
final class BalancedTopic {
  static final int PARTITIONS = 6;

  private final Target target;
  private int published;

  private BalancedTopic(Target target) {
    this.target = target;
  }

  static BalancedTopic create(RetryingApi api, String cluster)
      throws IOException, InterruptedException {
    Target target = new Target(api, cluster, "shared");
    target.createTopic(PARTITIONS);
    return new BalancedTopic(target);
  }

  /** Publishes the events round-robin across the partitions. Their ids make retries safe. */
  void publish(List<Earthquake> earthquakes) throws IOException, InterruptedException {
    ObjectNode request = Api.object().put("topic", target.topic()).put("cluster", target.cluster());
    ArrayNode events = request.putArray("events");
    for (Earthquake earthquake : earthquakes) {
      events
          .addObject()
          .put("id", "event-" + published)
          .put("key", earthquake.key())
          .put("partition", published % PARTITIONS)
          .set("value", earthquake.value());
      published++;
    }
    target.api().post("/events", request).expect(201);
  }

  Target target() {
    return target;
  }

  /** Returns the number of events published so far. */
  int published() {
    return published;
  }
}
