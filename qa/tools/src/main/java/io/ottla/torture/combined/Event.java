package io.ottla.torture.combined;

import io.ottla.driver.Api;
import java.time.Instant;
import java.util.List;
import tools.jackson.databind.node.ObjectNode;

/**
 * An event that a client writes: a job, or a result of processing one. Immutable.
 *
 * @param name unique within a run, and sent as the event's value
 * @param dueAtMs the epoch time before which no queue may deliver the event, or 0 if not delayed
 * @param isPoison whether workers and webhook endpoints fail every delivery of the event
 */
record Event(String name, String topic, int partition, long dueAtMs, boolean isPoison) {
  static final String JOBS = "jobs";
  static final String RESULTS = "results";
  static final List<String> TOPICS = List.of(JOBS, RESULTS);
  static final int PARTITIONS = 3;

  private static final int KEYS = 8;

  String key() {
    return "key-" + Math.floorMod(name.hashCode(), KEYS);
  }

  boolean isJob() {
    return topic.equals(JOBS);
  }

  boolean isDelayed() {
    return dueAtMs != 0;
  }

  /** Returns the event as HTTP requests contain it. */
  ObjectNode toJson() {
    ObjectNode json =
        Api.object()
            .put("topic", topic)
            .put("partition", partition)
            .put("key", key())
            .put("value", name);
    return isDelayed() ? json.put("due_at", Instant.ofEpochMilli(dueAtMs).toString()) : json;
  }
}
