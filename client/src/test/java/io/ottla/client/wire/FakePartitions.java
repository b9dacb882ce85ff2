package io.ottla.client.wire;

import io.ottla.client.wire.InMemoryServer.Received;
import io.ottla.client.wire.InMemoryServer.Reply;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The server's side of reading topic {@code t} without a consumer. Values are numbers, 100 times
 * the partition and the offset; an event's time is its offset. Thread-safe.
 */
public final class FakePartitions {
  public final Map<Integer, Long> committed = new TreeMap<>();
  private final Map<Integer, Integer> starts = new TreeMap<>();
  private final Map<Integer, Integer> ends = new TreeMap<>();
  private String topicId = "first";
  private int leaderless;

  public FakePartitions(InMemoryServer server, int partitions) {
    for (int partition = 0; partition < partitions; partition++) {
      starts.put(partition, 0);
      ends.put(partition, 0);
    }
    server.script("GET /topic/t", (request, number) -> describe());
    server.script("GET /events", (request, number) -> read(request));
    server.script("GET /offset", (request, number) -> offsets());
    server.script("POST /offset", (request, number) -> commit(request));
  }

  public synchronized void append(int partition, int count) {
    ends.merge(partition, count, Integer::sum);
    notifyAll();
  }

  public synchronized void removeBefore(int partition, int offset) {
    starts.put(partition, offset);
  }

  /** The partition is recovered without its last events. */
  public synchronized void loseAllFrom(int partition, int offset) {
    ends.put(partition, offset);
    notifyAll();
  }

  /** The topic is deleted, and created again with as many events. */
  public synchronized void makeAgain() {
    topicId = "second";
    notifyAll();
  }

  /** The next answers about partition 0 come from a replica that has no events yet. */
  public synchronized void answerWithoutLeader(int answers) {
    leaderless = answers;
  }

  private synchronized Reply describe() {
    if (leaderless > 0) {
      leaderless--;
      Map<String, Object> stale =
          new LinkedHashMap<>(Map.of("partition", 0, "start_offset", 0, "end_offset", 0));
      stale.put("leader", null);
      return Reply.of(200, Map.of("name", "t", "cluster", "c1", "partitions", List.of(stale)));
    }
    List<Object> partitions = new ArrayList<>();
    ends.forEach(
        (partition, end) ->
            partitions.add(
                Map.of(
                    "partition",
                    partition,
                    "leader",
                    1,
                    "start_offset",
                    starts.get(partition),
                    "end_offset",
                    end)));
    return Reply.of(200, Map.of("name", "t", "cluster", "c1", "partitions", partitions));
  }

  public synchronized Reply read(Received request) throws InterruptedException {
    if (leaderless > 0) {
      leaderless--;
      return Reply.of(200, Map.of("events", List.of(), "next_offset", 0, "leader", false));
    }
    Map<String, String> query = FakeTopic.query(request);
    int partition = Integer.parseInt(query.get("partition"));
    int offset =
        query.containsKey("offset")
            ? Integer.parseInt(query.get("offset"))
            : Math.min(Integer.parseInt(query.get("from")), ends.get(partition));
    if (offset < starts.get(partition)) {
      Map<String, Object> problem = InMemoryServer.error("offset_out_of_range", false, null);
      problem.put("start_offset", starts.get(partition));
      return Reply.of(410, problem);
    }
    long endMillis =
        System.nanoTime() / 1_000_000 + Long.parseLong(query.getOrDefault("wait_ms", "0"));
    long leftMillis = endMillis - System.nanoTime() / 1_000_000;
    while (offset == ends.get(partition) && leftMillis > 0) {
      wait(leftMillis);
      leftMillis = endMillis - System.nanoTime() / 1_000_000;
    }
    boolean isBeyondEnd = offset > ends.get(partition);
    int most = Integer.parseInt(query.get("max_events"));
    int to = isBeyondEnd ? offset : Math.min(ends.get(partition), offset + most);
    List<Object> events = new ArrayList<>();
    for (int i = offset; i < to; i++) {
      events.add(
          Map.of(
              "topic", "t",
              "partition", partition,
              "offset", i,
              "timestamp", i,
              "value", 100 * partition + i));
    }
    Map<String, Object> answer = new LinkedHashMap<>();
    answer.put("events", events);
    answer.put("next_offset", to);
    answer.put("topic_id", topicId);
    if (isBeyondEnd) {
      answer.put("beyond_end", true);
    }
    return Reply.of(200, answer);
  }

  private synchronized Reply offsets() {
    if (committed.isEmpty()) {
      return Reply.problem(404, "group_not_found", false, null);
    }
    List<Object> rows = new ArrayList<>();
    ends.forEach(
        (partition, end) -> {
          Map<String, Object> row = new LinkedHashMap<>();
          row.put("topic", "t");
          row.put("partition", partition);
          row.put("committed", committed.get(partition));
          rows.add(row);
        });
    return Reply.of(200, Map.of("partitions", rows));
  }

  private synchronized Reply commit(Received request) {
    for (Object one : (List<?>) request.json().get("offsets")) {
      Map<?, ?> members = (Map<?, ?>) one;
      committed.put(((Long) members.get("partition")).intValue(), (Long) members.get("offset"));
    }
    return Reply.of(200, Map.of());
  }
}
