package io.ottla.benchmarks;

import io.ottla.benchmarks.load.LoadResult;
import io.ottla.driver.Api;
import java.io.IOException;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/**
 * The topic that a benchmark writes to, with queries for its offsets and event count. Immutable.
 */
record BenchTopic(Api api, String cluster, String name) {
  static BenchTopic create(Api api, String cluster, String name, int partitions)
      throws IOException, InterruptedException {
    api.post(
            "/topic",
            Api.object().put("name", name).put("cluster", cluster).put("partitions", partitions))
        .expect(201);
    return new BenchTopic(api, cluster, name);
  }

  /** Returns the end offset of each partition. */
  long[] endOffsets() throws IOException, InterruptedException {
    JsonNode rows = describe().path("partition_details");
    long[] endOffsets = new long[rows.size()];
    for (JsonNode row : rows) {
      endOffsets[row.path("partition").asInt()] = row.path("end_offset").asLong();
    }
    return endOffsets;
  }

  private JsonNode describe() throws IOException, InterruptedException {
    return api.get("/topic/" + name + "?cluster=" + cluster).expect(200);
  }

  private long storedEvents() throws IOException, InterruptedException {
    JsonNode topic = describe();
    long events = 0;
    for (JsonNode partition : topic.path("partition_details")) {
      events += partition.path("end_offset").asLong() - partition.path("start_offset").asLong();
    }
    return events;
  }

  /**
   * Checks the stored event count against a load result. Every acknowledged event must be stored,
   * and any surplus must be covered by requests that returned an error. Any status other than 201
   * also counts as a problem.
   *
   * @return a description of the problem; empty if there is none
   */
  String verifyCounts(LoadResult result, int eventsPerRequest)
      throws IOException, InterruptedException {
    long stored = storedEvents();
    long acked = result.ackedEvents();
    long inDoubt =
        eventsPerRequest * result.errorCounts().values().stream().mapToLong(Long::longValue).sum();
    if (stored < acked || stored > acked + inDoubt) {
      return acked + " events acknowledged, " + inDoubt + " in doubt, but " + stored + " stored";
    }
    return describeErrors(result.errorCounts());
  }

  private static String describeErrors(Map<Integer, Long> otherStatuses) {
    return otherStatuses.isEmpty() ? "" : "responses other than 201: " + otherStatuses;
  }
}
