package io.ottla.system.groups;

import io.ottla.driver.Api;
import io.ottla.driver.LineStream;
import io.ottla.system.groups.GroupHistory.Assignment;
import io.ottla.system.groups.GroupHistory.Commit;
import io.ottla.system.groups.GroupHistory.CommitType;
import io.ottla.system.groups.GroupHistory.DeliveredEvent;
import io.ottla.system.groups.GroupHistory.Outcome;
import io.ottla.system.groups.GroupHistory.Span;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A consumer group member that uses the HTTP API directly. It keeps its consumer id and latest
 * cursor, and records its join, polls and commits in a {@link GroupHistory}. Not thread-safe.
 */
final class GroupMember {
  private final long id;
  private final String topic;
  private final GroupHistory history;
  private int lastResponseIndex;
  private Optional<String> cursor = Optional.empty();
  private Assignment assignment;

  /** Offset after the last delivered event, by partition. */
  private final Map<Integer, Long> positions = new TreeMap<>();

  private GroupMember(
      long id, String topic, GroupHistory history, int joinResponseIndex, Assignment assignment) {
    this.id = id;
    this.topic = topic;
    this.history = history;
    this.lastResponseIndex = joinResponseIndex;
    this.assignment = assignment;
  }

  /** Parameters for joining a group. */
  record JoinRequest(String topic, String group, Duration sessionTimeout, boolean autoCommit) {
    ObjectNode body() {
      ObjectNode body = Api.object().put("group", group).put("auto_commit", autoCommit);
      body.putArray("topics").add(topic);
      return body.put("session_timeout_ms", sessionTimeout.toMillis());
    }
  }

  /**
   * Creates a consumer in the group.
   *
   * @throws IOException if the request fails or the response status is not 201
   */
  static GroupMember join(Api api, JoinRequest request, GroupHistory history)
      throws IOException, InterruptedException {
    long sentAtNanos = System.nanoTime();
    JsonNode response = api.post("/consumer", request.body()).expect(201);
    Span time = new Span(sentAtNanos, System.nanoTime());
    long id = response.required("consumer_id").asLong();
    Assignment assignment = parseAssignment(response);
    int responseIndex =
        history.recordResponse(
            id, time, GroupHistory.NO_CURSOR, Optional.of(assignment), List.of());
    return new GroupMember(id, request.topic(), history, responseIndex, assignment);
  }

  long id() {
    return id;
  }

  /** Returns the assignment from the latest join or poll response. */
  Assignment assignment() {
    return assignment;
  }

  boolean hasCursor() {
    return cursor.isPresent();
  }

  /** Returns the offset after the last delivered event, by partition. */
  Map<Integer, Long> positions() {
    return positions;
  }

  /** Polls from the committed offsets. */
  Api.Reply pollWithoutCursor(Api api, String limits) throws IOException, InterruptedException {
    return poll(api, GroupHistory.NO_CURSOR, "&" + limits);
  }

  /** Polls from the cursor of the latest response, if there is one. */
  Api.Reply poll(Api api, String limits) throws IOException, InterruptedException {
    return cursor.isEmpty()
        ? pollWithoutCursor(api, limits)
        : poll(api, lastResponseIndex, "&cursor=" + cursor.get() + "&" + limits);
  }

  private Api.Reply poll(Api api, int baseResponse, String query)
      throws IOException, InterruptedException {
    long sentAtNanos = System.nanoTime();
    Optional<Api.Reply> reply = Optional.empty();
    try {
      reply = Optional.of(api.get("/events?consumer_id=" + id + query));
    } finally {
      Span time = new Span(sentAtNanos, System.nanoTime());
      if (reply.filter(response -> response.status() == 200).isPresent()) {
        onPollResponse(time, baseResponse, reply.get().body());
      } else {
        history.recordIncompletePoll(id, time);
      }
    }
    return reply.get();
  }

  private void onPollResponse(Span time, int baseResponse, JsonNode response) {
    List<DeliveredEvent> events = new ArrayList<>();
    response.required("events").forEach(event -> events.add(parseEvent(event)));
    assignment = parseAssignment(response);
    lastResponseIndex =
        history.recordResponse(id, time, baseResponse, Optional.of(assignment), events);
    cursor = Optional.of(response.required("cursor").asString());
    positions.keySet().removeIf(partition -> !assignment.owns(partition));
    events.forEach(event -> positions.put(event.partition(), event.offset() + 1));
  }

  /**
   * Reads a stream for the given duration, then disconnects. Only events that precede a cursor
   * count as delivered; those after the last cursor will be redelivered.
   */
  void follow(Api api, Duration duration) throws IOException {
    long sentAtNanos = System.nanoTime();
    String query = "&follow=true&cursors=true" + cursor.map(text -> "&cursor=" + text).orElse("");
    String path = "/events?topic=" + topic + "&consumer_id=" + id + query;
    try (LineStream lines =
        LineStream.open(api.url(), path, Map.of("Accept", "application/x-ndjson"))) {
      if (lines.status() == 200) {
        readUntil(lines, sentAtNanos, sentAtNanos + duration.toNanos());
      }
    } finally {
      history.recordIncompletePoll(id, new Span(sentAtNanos, System.nanoTime()));
    }
  }

  private void readUntil(LineStream lines, long sentAtNanos, long deadlineNanos)
      throws IOException {
    List<DeliveredEvent> events = new ArrayList<>();
    int baseResponse = cursor.isPresent() ? lastResponseIndex : GroupHistory.NO_CURSOR;
    while (true) {
      long remainingNanos = deadlineNanos - System.nanoTime();
      Optional<String> line =
          remainingNanos <= 0 ? Optional.empty() : readLine(lines, remainingNanos);
      if (line.isEmpty()) {
        return;
      }
      if (line.get().isEmpty()) {
        continue; // keep-alive
      }
      JsonNode json = Api.parse(line.get());
      if (json.has("cursor")) {
        Span time = new Span(sentAtNanos, System.nanoTime());
        lastResponseIndex =
            history.recordResponse(id, time, baseResponse, Optional.empty(), events);
        baseResponse = lastResponseIndex;
        cursor = Optional.of(json.required("cursor").asString());
        events.forEach(event -> positions.put(event.partition(), event.offset() + 1));
        events.clear();
      } else {
        events.add(parseEvent(json));
      }
    }
  }

  /** Returns the next line, or empty at the end of the stream or on timeout. */
  private static Optional<String> readLine(LineStream lines, long timeoutNanos) throws IOException {
    try {
      return lines.readLine(Duration.ofNanos(timeoutNanos));
    } catch (SocketTimeoutException e) {
      return Optional.empty();
    }
  }

  /** Commits the position that the coordinator tracks for this member. */
  Api.Reply commitPosition(Api api) throws IOException, InterruptedException {
    return commit(api, CommitType.POSITION, lastResponseIndex, Map.of(), body());
  }

  Api.Reply commitCursor(Api api) throws IOException, InterruptedException {
    return commit(
        api,
        CommitType.CURSOR,
        lastResponseIndex,
        Map.of(),
        body().put("cursor", cursor.orElseThrow()));
  }

  Api.Reply commitOffsets(Api api, Map<Integer, Long> offsets)
      throws IOException, InterruptedException {
    ObjectNode body = body();
    ArrayNode array = body.putArray("offsets");
    offsets.forEach((partition, offset) ->
        array.addObject().put("topic", topic).put("partition", partition).put("offset", offset));
    return commit(api, CommitType.OFFSETS, GroupHistory.NO_CURSOR, Map.copyOf(offsets), body);
  }

  private ObjectNode body() {
    return Api.object().put("consumer_id", id);
  }

  private Api.Reply commit(
      Api api,
      CommitType commitType,
      int baseResponse,
      Map<Integer, Long> requested,
      ObjectNode body)
      throws IOException, InterruptedException {
    long sentAtNanos = System.nanoTime();
    Optional<Api.Reply> reply = Optional.empty();
    try {
      reply = Optional.of(api.post("/offset", body));
    } finally {
      Span time = new Span(sentAtNanos, System.nanoTime());
      Outcome outcome = reply.map(response -> outcome(response.status())).orElse(Outcome.UNKNOWN);
      Map<Integer, Long> committed =
          outcome == Outcome.ACKED
              ? parseOffsets(reply.get().body().required("committed"), "offset")
              : Map.of();
      history.recordCommit(
          new Commit(id, time, commitType, baseResponse, requested, outcome), committed);
    }
    return reply.get();
  }

  private static Outcome outcome(int status) {
    return switch (status / 100) {
      case 2 -> Outcome.ACKED;
      case 4 -> Outcome.FAILED;
      default -> Outcome.UNKNOWN;
    };
  }

  Api.Reply heartbeat(Api api) throws IOException, InterruptedException {
    return api.post("/consumer/" + id + "/heartbeat", Api.object());
  }

  Api.Reply leave(Api api) throws IOException, InterruptedException {
    return api.delete("/consumer/" + id);
  }

  /** Fetches the committed offsets of a group and records them in the history. */
  static Map<Integer, Long> fetchCommittedOffsets(
      Api api, String group, String topic, GroupHistory history)
      throws IOException, InterruptedException {
    long sentAtNanos = System.nanoTime();
    JsonNode response = api.get("/offset?group=" + group + "&topic=" + topic).expect(200);
    Map<Integer, Long> committed = parseOffsets(response.required("partitions"), "committed");
    history.recordOffsetFetch(new Span(sentAtNanos, System.nanoTime()), committed);
    return committed;
  }

  /** Returns the value of {@code field} by partition, omitting rows where it is not a number. */
  static Map<Integer, Long> parseOffsets(JsonNode rows, String field) {
    Map<Integer, Long> offsets = new TreeMap<>();
    for (JsonNode row : rows) {
      if (row.path(field).isNumber()) {
        offsets.put(row.required("partition").asInt(), row.required(field).asLong());
      }
    }
    return offsets;
  }

  private static DeliveredEvent parseEvent(JsonNode event) {
    return new DeliveredEvent(
        event.required("partition").asInt(),
        event.required("offset").asLong(),
        event.required("value").asString());
  }

  private static Assignment parseAssignment(JsonNode response) {
    return new Assignment(
        response.required("generation").asInt(),
        parsePartitions(response.required("assignment")),
        parsePartitions(response.path("revoking")));
  }

  private static Set<Integer> parsePartitions(JsonNode rows) {
    Set<Integer> partitions = new TreeSet<>();
    rows.forEach(row -> partitions.add(row.required("partition").asInt()));
    return partitions;
  }
}
