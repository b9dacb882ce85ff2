package io.ottla.client.wire;

import io.ottla.client.wire.InMemoryServer.Received;
import io.ottla.client.wire.InMemoryServer.Reply;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The server's side of a group with one member, number 1, of topic {@code t}: positions that move
 * with every answer, commits, and an assignment that the test changes. Values are numbers. A cursor
 * names the next offset of each partition. Thread-safe.
 */
public final class FakeGroup {
  public final Map<Integer, Long> committed = new TreeMap<>();
  public final Set<Integer> assigned = new TreeSet<>();
  public final Set<Integer> revoking = new TreeSet<>();
  private final Map<Integer, Integer> ends = new TreeMap<>();
  private final Map<Integer, Long> positions = new TreeMap<>();
  private String from = "earliest";

  /** A topic whose partitions are all the member's. */
  public FakeGroup(InMemoryServer server, int partitions) {
    for (int partition = 0; partition < partitions; partition++) {
      assigned.add(partition);
      ends.put(partition, 0);
    }
    server.script("POST /consumer", (request, number) -> create(request));
    server.script("GET /events", (request, number) -> poll(request));
    server.script("POST /consumer/1/heartbeat", (request, number) -> Reply.of(200, membership()));
    server.script("POST /consumer/1/seek", (request, number) -> seek(request));
    server.script("GET /offset", (request, number) -> progress());
    server.script("POST /offset", (request, number) -> commit(request));
    server.script("DELETE /consumer/1", (request, number) -> Reply.of(204, new byte[0]));
  }

  /** Appends so many events, whose values go on with 100 times the partition and the offset. */
  public synchronized void append(int partition, int count) {
    ends.merge(partition, count, Integer::sum);
  }

  /** Takes a partition from the member at once, as after its session's end. */
  public synchronized void takeAway(int partition) {
    assigned.remove(partition);
    positions.remove(partition);
  }

  private synchronized Reply create(Received request) {
    from = (String) request.json().get("from");
    Map<String, Object> answer = membership();
    return Reply.of(201, answer);
  }

  private synchronized Map<String, Object> membership() {
    Map<String, Object> members = new LinkedHashMap<>();
    members.put("consumer_id", 1);
    members.put("assignment", named(assigned));
    members.put("revoking", named(revoking));
    return members;
  }

  private static List<Object> named(Set<Integer> partitions) {
    return partitions.stream()
        .<Object>map(partition -> Map.of("topic", "t", "partition", partition))
        .toList();
  }

  /** Gives the next events, at most so many as asked for, and moves the positions. */
  public synchronized Reply poll(Received request) {
    Map<String, Object> asked = request.json();
    if (asked.get("cursor") instanceof String cursor) {
      positions.clear();
      positions.putAll(places(cursor));
    }
    positions.keySet().removeIf(one -> !assigned.contains(one) && !revoking.contains(one));
    List<Object> events = new ArrayList<>();
    for (int partition : assigned) {
      long offset = start(partition);

      while (offset < ends.get(partition) && events.size() < (Long) asked.get("max_events")) {
        events.add(event(partition, offset++));
      }
      positions.put(partition, offset);
    }
    Map<String, Object> answer = membership();
    answer.put("events", events);
    answer.put("cursor", cursor());
    return Reply.of(200, answer);
  }

  /** A place that is not the earliest is committed, as later starts may find it elsewhere. */
  private long start(int partition) {
    if (!positions.containsKey(partition)) {
      if (!committed.containsKey(partition) && from.equals("latest")) {
        committed.put(partition, (long) ends.get(partition));
      }
      positions.put(partition, committed.getOrDefault(partition, 0L));
    }
    return positions.get(partition);
  }

  private static Map<String, Object> event(int partition, long offset) {
    return Map.of(
        "topic",
        "t",
        "partition",
        partition,
        "offset",
        offset,
        "timestamp",
        7,
        "value",
        100L * partition + offset);
  }

  private String cursor() {
    List<String> places = new ArrayList<>();
    positions.forEach((partition, offset) -> places.add(partition + ":" + offset));
    return String.join(",", places);
  }

  private static Map<Integer, Long> places(String cursor) {
    Map<Integer, Long> places = new TreeMap<>();
    for (String place : cursor.split(",", -1)) {
      String[] parts = place.split(":", 2);
      places.put(Integer.valueOf(parts[0]), Long.valueOf(parts[1]));
    }
    return places;
  }

  private static Map<Integer, Long> offsets(Received request) {
    Map<Integer, Long> offsets = new TreeMap<>();
    for (Object one : (List<?>) request.json().get("offsets")) {
      Map<?, ?> members = (Map<?, ?>) one;
      offsets.put(((Long) members.get("partition")).intValue(), (Long) members.get("offset"));
    }
    return offsets;
  }

  private synchronized Reply seek(Received request) {
    Map<Integer, Long> offsets = new TreeMap<>();
    if (request.json().get("to") instanceof String to) {
      assigned.forEach(one -> offsets.put(one, to.equals("latest") ? (long) ends.get(one) : 0L));
    } else {
      offsets.putAll(offsets(request));
    }
    return ifOwned(offsets, () -> positions.putAll(offsets));
  }

  private synchronized Reply commit(Received request) {
    boolean byCursor = request.json().get("cursor") instanceof String;
    Map<Integer, Long> offsets =
        byCursor ? places((String) request.json().get("cursor")) : offsets(request);
    return ifOwned(
        offsets,
        () ->
            offsets.forEach(
                (partition, offset) ->
                    committed.merge(partition, offset, byCursor ? Math::max : (old, now) -> now)));
  }

  private Reply ifOwned(Map<Integer, Long> offsets, Runnable change) {
    Set<Integer> foreign = new TreeSet<>(offsets.keySet());
    foreign.removeAll(assigned);
    foreign.removeAll(revoking);
    if (!foreign.isEmpty()) {
      return Reply.problem(409, "not_assigned", false, null);
    }
    change.run();
    return Reply.of(200, Map.of());
  }

  private synchronized Reply progress() {
    List<Object> rows = new ArrayList<>();
    ends.forEach(
        (partition, end) -> {
          Map<String, Object> row = new LinkedHashMap<>();
          row.put("topic", "t");
          row.put("partition", partition);
          row.put("position", positions.get(partition));
          row.put("committed", committed.get(partition));
          rows.add(row);
        });
    return Reply.of(200, Map.of("partitions", rows));
  }
}
