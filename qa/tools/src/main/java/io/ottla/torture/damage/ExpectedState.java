package io.ottla.torture.damage;

import io.ottla.driver.Api;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import tools.jackson.databind.JsonNode;

/**
 * The data read from a healthy server just before it was killed: all events of all partitions, and
 * the committed offsets of one group. Immutable.
 *
 * @param events the events by topic and partition, indexed by offset
 * @param committed the group's committed offsets, by partition
 */
record ExpectedState(Map<String, List<List<JsonNode>>> events, Map<Integer, Long> committed) {
  private static final int MAX_EVENTS = 5_000;

  /**
   * The result of comparing a partition, or a group's committed offsets, with the expected state.
   */
  sealed interface Comparison {
    /** All acknowledged data is present and unchanged. */
    record Match() implements Comparison {}

    /**
     * The server returned an explicit error, or only a prefix of a partition that has no leader.
     */
    record Rejected(String reason) implements Comparison {}

    /** The server returned wrong data or an unexpected error. */
    record Mismatch(String reason) implements Comparison {}
  }

  /** Reads the complete state from a healthy server. */
  static ExpectedState read(Api api, Map<String, Integer> topics, String group, String groupTopic)
      throws IOException, InterruptedException {
    Map<String, List<List<JsonNode>>> events = new TreeMap<>();
    for (var topic : topics.entrySet()) {
      List<List<JsonNode>> partitions = new ArrayList<>();
      for (int partition = 0; partition < topic.getValue(); partition++) {
        List<JsonNode> fetched = new ArrayList<>();
        while (true) {
          JsonNode response =
              api.get(eventsPath(topic.getKey(), partition, fetched.size())).expect(200);
          if (response.required("events").isEmpty()) {
            break;
          }
          response.required("events").forEach(fetched::add);
        }
        partitions.add(List.copyOf(fetched));
      }
      events.put(topic.getKey(), List.copyOf(partitions));
    }
    JsonNode rows = api.get(offsetsPath(group, groupTopic)).expect(200).required("partitions");
    return new ExpectedState(events, parseCommitted(rows));
  }

  private static String eventsPath(String topic, int partition, int offset) {
    return "/events?topic=%s&partition=%d&offset=%d&max_events=%d&max_bytes=8388608"
        .formatted(topic, partition, offset, MAX_EVENTS);
  }

  private static String offsetsPath(String group, String topic) {
    return "/offset?group=" + group + "&topic=" + topic;
  }

  private static Map<Integer, Long> parseCommitted(JsonNode rows) {
    Map<Integer, Long> committed = new TreeMap<>();
    for (JsonNode row : rows) {
      if (row.path("committed").isNumber()) {
        committed.put(row.path("partition").asInt(), row.path("committed").asLong());
      }
    }
    return committed;
  }

  /** Compares a partition with the expected events, starting at offset 0. */
  Comparison comparePartition(Api api, String topic, int partition)
      throws IOException, InterruptedException {
    List<JsonNode> expected = events.get(topic).get(partition);
    int offset = 0;
    while (offset < expected.size()) {
      Api.Reply reply = api.get(eventsPath(topic, partition, offset));
      if (reply.status() != 200) {
        return classifyError(reply, topic, partition, offset);
      }
      JsonNode fetched = reply.body().path("events");
      if (fetched.isEmpty()) {
        String reason =
            "%s-%d ends at offset %d, expected %d"
                .formatted(topic, partition, offset, expected.size());
        boolean hasLeader = reply.body().path("from_leader").asBoolean(true);
        return hasLeader
            ? new Comparison.Mismatch(reason)
            : new Comparison.Rejected(reason + ", without a leader");
      }
      for (JsonNode event : fetched) {
        if (offset < expected.size() && !event.equals(expected.get(offset))) {
          return new Comparison.Mismatch(
              "%s-%d returned %s, expected %s"
                  .formatted(topic, partition, event, expected.get(offset)));
        }
        offset++;
      }
    }
    return new Comparison.Match();
  }

  private static Comparison classifyError(
      Api.Reply reply, String topic, int partition, int offset) {
    String reason = "%s-%d:%d %s".formatted(topic, partition, offset, reply);
    boolean acceptable =
        reply.status() == 503
            || (reply.status() == 500
                && reply.body().path("code").asString("").equals("damaged_record"));
    return acceptable ? new Comparison.Rejected(reason) : new Comparison.Mismatch(reason);
  }

  /** Compares the group's committed offsets with the expected ones. */
  Comparison compareCommits(Api api, String group, String topic)
      throws IOException, InterruptedException {
    Api.Reply reply = api.get(offsetsPath(group, topic));
    if (reply.status() != 200) {
      String reason = "group " + group + ": " + reply;
      return reply.status() == 503
          ? new Comparison.Rejected(reason)
          : new Comparison.Mismatch(reason);
    }
    Map<Integer, Long> actual = parseCommitted(reply.body().path("partitions"));
    return actual.equals(committed)
        ? new Comparison.Match()
        : new Comparison.Mismatch(
            "group %s has offsets %s, expected %s".formatted(group, actual, committed));
  }
}
