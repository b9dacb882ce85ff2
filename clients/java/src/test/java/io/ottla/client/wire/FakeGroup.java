package io.ottla.client.wire;

import io.ottla.client.wire.InMemoryServer.RecordedRequest;
import io.ottla.client.wire.InMemoryServer.Reply;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Fakes the server side of a consumer group whose only member, consumer 1, subscribes to topic
 * {@code t}. Tracks positions, which advance with every poll, committed offsets, and an assignment
 * that the test controls. A cursor encodes the next offset of each partition. Thread-safe.
 */
public final class FakeGroup {
  public final Map<Integer, Long> committed = new TreeMap<>();
  public final Set<Integer> assigned = new TreeSet<>();
  public final Set<Integer> revoking = new TreeSet<>();
  private final Map<Integer, Integer> endOffsets = new TreeMap<>();
  private final Map<Integer, Long> positions = new TreeMap<>();
  private Set<Integer> announced = Set.of();
  private String offsetReset = "earliest";
  private String key = "";

  /** Installs the group's endpoints on the server and assigns all partitions to the member. */
  public FakeGroup(InMemoryServer server, int partitions) {
    for (int partition = 0; partition < partitions; partition++) {
      assigned.add(partition);
      endOffsets.put(partition, 0);
    }
    server.stub("POST /consumer", (request, number) -> createConsumer(request));
    server.stub("GET /events", (request, number) -> poll(request));
    server.stub("POST /consumer/1/heartbeat", (request, number) -> Reply.of(200, membership()));
    server.stub("POST /offset", (request, number) -> commit(request));
    server.stub("POST /consumer/1/failure", (request, number) -> Reply.of(204, new byte[0]));
    server.stub("DELETE /consumer/1", (request, number) -> Reply.of(204, new byte[0]));
  }

  /** Appends {@code count} events, each with the value {@code 100 * partition + offset}. */
  public synchronized void append(int partition, int count) {
    endOffsets.merge(partition, count, Integer::sum);
  }

  /** Gives each event a key of this size, so that {@code max_bytes} limits a page. */
  public synchronized void padEvents(int keyBytes) {
    key = "k".repeat(keyBytes);
  }

  /** Removes a partition from the member immediately, as if its session had expired. */
  public synchronized void unassign(int partition) {
    assigned.remove(partition);
    positions.remove(partition);
  }

  /** Assigns a partition in which another member has committed the offset. */
  public synchronized void assign(int partition, long committedOffset) {
    committed.put(partition, committedOffset);
    assigned.add(partition);
  }

  /** Starts to revoke a partition, as if another member had joined. */
  public synchronized void revoke(int partition) {
    assigned.remove(partition);
    revoking.add(partition);
  }

  /** Returns a copy of the committed offsets. */
  public synchronized Map<Integer, Long> committedOffsets() {
    return Map.copyOf(committed);
  }

  private synchronized Reply createConsumer(RecordedRequest request) {
    offsetReset = (String) request.json().get("from");
    Map<String, Object> response = membership();
    return Reply.of(201, response);
  }

  public synchronized Map<String, Object> membership() {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("consumer_id", 1);
    fields.put("assignment", toJson(assigned));
    fields.put("revoking", toJson(revoking));
    return fields;
  }

  private static List<Object> toJson(Set<Integer> partitions) {
    return partitions.stream()
        .<Object>map(partition -> Map.of("topic", "t", "partition", partition))
        .toList();
  }

  /** Returns up to {@code max_events} events and advances the positions. */
  public synchronized Reply poll(RecordedRequest request) {
    Map<String, Object> body = request.json();
    if (body.get("auto_commit").equals(true) && body.get("cursor") instanceof String cursor) {
      Map<Integer, Long> offsets = parseCursor(cursor);
      offsets.keySet().removeIf(partition -> !isOwned(partition));
      offsets.forEach((partition, offset) -> committed.merge(partition, offset, Math::max));
    }
    // A poll releases the partitions that the previous one has announced.
    revoking.removeAll(announced);
    announced = Set.copyOf(revoking);
    positions.clear();
    if (body.get("cursor") instanceof String cursor) {
      positions.putAll(parseCursor(cursor));
    }
    positions.keySet().removeIf(partition -> !isOwned(partition));
    List<Object> events = new ArrayList<>();
    long maxEvents =
        Math.min((Long) body.get("max_events"), (Long) body.get("max_bytes") / (key.length() + 1));
    for (int partition : assigned) {
      long offset = resolvePosition(partition);
      while (offset < endOffsets.get(partition) && events.size() < maxEvents) {
        events.add(event(partition, offset++));
      }
      positions.put(partition, offset);
    }
    Map<String, Object> response = membership();
    response.put("events", events);
    response.put("cursor", encodeCursor());
    return Reply.of(200, response);
  }

  /**
   * Returns the position of a partition, initializing it if necessary. A start at {@code latest} is
   * committed, because it could resolve to a different offset later.
   */
  private long resolvePosition(int partition) {
    if (!positions.containsKey(partition)) {
      if (!committed.containsKey(partition) && offsetReset.equals("latest")) {
        committed.put(partition, (long) endOffsets.get(partition));
      }
      positions.put(partition, committed.getOrDefault(partition, 0L));
    }
    return positions.get(partition);
  }

  private Map<String, Object> event(int partition, long offset) {
    return Map.of(
        "topic",
        "t",
        "partition",
        partition,
        "offset",
        offset,
        "uid",
        "u",
        "timestamp",
        7,
        "key",
        key,
        "value",
        100L * partition + offset);
  }

  private String encodeCursor() {
    List<String> entries = new ArrayList<>();
    positions.forEach((partition, offset) -> entries.add(partition + ":" + offset));
    return String.join(",", entries);
  }

  private static Map<Integer, Long> parseCursor(String cursor) {
    Map<Integer, Long> offsets = new TreeMap<>();
    for (String entry : cursor.split(",", -1)) {
      String[] parts = entry.split(":", 2);
      offsets.put(Integer.valueOf(parts[0]), Long.valueOf(parts[1]));
    }
    return offsets;
  }

  private static Map<Integer, Long> parseOffsets(RecordedRequest request) {
    Map<Integer, Long> offsets = new TreeMap<>();
    for (Object entry : (List<?>) request.json().get("offsets")) {
      Map<?, ?> fields = (Map<?, ?>) entry;
      offsets.put(((Long) fields.get("partition")).intValue(), (Long) fields.get("offset"));
    }
    return offsets;
  }

  /** Handles {@code POST /offset}. */
  public synchronized Reply commit(RecordedRequest request) {
    boolean byCursor = request.json().get("cursor") instanceof String;
    Map<Integer, Long> offsets =
        request.json().containsKey("offsets")
            ? parseOffsets(request)
            : parseCursor((String) request.json().get("cursor"));
    return applyIfOwned(
        offsets,
        () ->
            offsets.forEach((partition, offset) ->
                committed.merge(
                    partition, offset, byCursor ? Math::max : (previous, updated) -> updated)));
  }

  private boolean isOwned(int partition) {
    return assigned.contains(partition) || revoking.contains(partition);
  }

  private Reply applyIfOwned(Map<Integer, Long> offsets, Runnable change) {
    if (!offsets.keySet().stream().allMatch(this::isOwned)) {
      return Reply.problem(409, "not_assigned", false, null);
    }
    change.run();
    return Reply.of(200, Map.of("committed", List.of()));
  }
}
