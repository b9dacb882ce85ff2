package io.ottla.client.wire;

import io.ottla.client.wire.InMemoryServer.RecordedRequest;
import io.ottla.client.wire.InMemoryServer.Reply;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Fakes the consumer endpoints for a single-partition topic and one consumer at a time. A cursor is
 * the next offset. Thread-safe.
 */
public final class FakeTopic {
  final List<String> events = new ArrayList<>();
  public Long committed;
  private final InMemoryServer server;
  private long lastConsumerId;

  public FakeTopic(InMemoryServer server) {
    this.server = server;
    server.stub("POST /consumer", (request, number) -> createConsumer());
    server.stub("GET /events", (request, number) -> poll(request));
    server.stub("POST /offset", (request, number) -> commit(request));
    server.stub(
        "POST /consumer/1/heartbeat",
        (request, number) ->
            Reply.of(200, Map.of("assignment", List.of(Map.of("topic", "t", "partition", 0)))));
    server.stub("DELETE /consumer/1", (request, number) -> Reply.of(204, new byte[0]));
  }

  /** Appends an event, given as the raw JSON fields that follow its offset and timestamp. */
  public synchronized void add(String jsonFields) {
    events.add(jsonFields);
  }

  private synchronized Reply createConsumer() {
    return Reply.of(201, Map.of("consumer_id", ++lastConsumerId, "assignment", List.of()));
  }

  /** Returns up to {@code max_events} events from the cursor or the committed offset. */
  public synchronized Reply poll(RecordedRequest request) {
    Map<String, String> parameters = parameters(request);
    int from =
        (int)
            (parameters.containsKey("cursor")
                ? Long.parseLong(parameters.get("cursor"))
                : Objects.requireNonNullElse(committed, 0L));
    int maxEvents = Integer.parseInt(parameters.get("max_events"));
    int to = Math.min(events.size(), from + maxEvents);
    StringBuilder response = new StringBuilder("{\"consumer_id\":1,\"group\":\"g\",\"events\":[");
    for (int i = from; i < to; i++) {
      response.append(i > from ? "," : "");
      response.append("{\"topic\":\"t\",\"partition\":0,\"offset\":").append(i);
      response.append(",\"uid\":\"u").append(i).append("\"");
      response.append(",\"timestamp\":7,").append(events.get(i)).append('}');
    }
    response.append("],\"assignment\":[{\"topic\":\"t\",\"partition\":0}],\"unknown\":[{}]");
    response.append(",\"cursor\":\"").append(to).append("\"}");
    return Reply.of(200, response.toString().getBytes(StandardCharsets.UTF_8));
  }

  private synchronized Reply commit(RecordedRequest request) {
    Object cursor = request.json().get("cursor");
    committed =
        request.json().containsKey("offsets")
            ? parseOffset(request)
            : Long.valueOf((String) cursor);
    return Reply.of(200, Map.of("committed", List.of()));
  }

  private static long parseOffset(RecordedRequest request) {
    List<?> offsets = (List<?>) request.json().get("offsets");
    return (Long) ((Map<?, ?>) offsets.get(0)).get("offset");
  }

  /**
   * Returns the request parameters from the JSON body or, if there is no body, from the query
   * string.
   */
  public static Map<String, String> parameters(RecordedRequest request) {
    Map<String, String> parameters = new HashMap<>();
    if (!request.body().isEmpty()) {
      request.json().forEach((name, value) -> parameters.put(name, value.toString()));
      return parameters;
    }
    for (String parameter : request.target().getRawQuery().split("&", -1)) {
      String[] parts = parameter.split("=", 2);
      parameters.put(parts[0], URLDecoder.decode(parts[1], StandardCharsets.UTF_8));
    }
    return parameters;
  }

  InMemoryServer server() {
    return server;
  }
}
