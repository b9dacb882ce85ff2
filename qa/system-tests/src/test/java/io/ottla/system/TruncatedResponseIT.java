package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.driver.LineStream;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/**
 * Tests that a consumer that disconnects in the middle of a response loses no events when it
 * retries with its previous cursor.
 */
@Tag("merge")
class TruncatedResponseIT {
  private static final int EVENTS = 600;
  private static final int DISCONNECTS = 12;
  private static final int SUPERSEDED = 409;
  private static final Map<String, String> NDJSON = Map.of("Accept", "application/x-ndjson");

  @RegisterExtension private static final SharedServer SERVER = new SharedServer();

  @AutoClose private static Api api;

  private final long seed = Seeds.current();
  private final SplittableRandom random = new SplittableRandom(seed);
  private final History produced = new History();
  private final AtomicLong counter = new AtomicLong();
  private String topic;

  /**
   * The number of polls abandoned before any response byte arrived. The server may start such a
   * poll late, in which case it supersedes a newer one.
   */
  private int possiblyLatePolls;

  @BeforeAll
  static void connect() {
    api = new Api(SERVER.url());
  }

  @BeforeEach
  void createTopic(TestInfo test) throws IOException, InterruptedException {
    topic = test.getTestMethod().orElseThrow().getName();
    api.post("/topic", Api.object().put("name", topic)).expect(201);
  }

  @Test
  void sameCursorReturnsSameEventsAfterDisconnects() throws IOException, InterruptedException {
    produce();
    JsonNode first = api.get("/events?topic=" + topic + "&max_events=200").expect(200);
    long consumerId = first.required("consumer_id").asLong();
    String path = pollPath(consumerId, first.required("cursor").asString()) + "&max_events=200";
    JsonNode complete = api.get(path).expect(200);
    assertThat(complete.required("events").size()).isEqualTo(200);

    for (int i = 0; i < DISCONNECTS; i++) {
      pollAndDisconnect(path, Map.of());

      assertThat(poll(path).required("events"))
          .as("seed %d", seed)
          .isEqualTo(complete.required("events"));
    }
    JsonNode next = poll(pollPath(consumerId, complete.required("cursor").asString()));
    assertThat(next.required("events").size()).isEqualTo(EVENTS - 400);
  }

  @Test
  void cursorOfEmptyFirstResponseRedeliversAllEvents() throws IOException, InterruptedException {
    JsonNode empty = api.get("/events?topic=" + topic).expect(200);
    assertThat(empty.required("events").size()).isZero();
    long consumerId = empty.required("consumer_id").asLong();
    produce();

    for (int i = 0; i < DISCONNECTS; i++) {
      pollAndDisconnect("/events?consumer_id=" + consumerId + "&max_events=100", Map.of());
    }

    String path = pollPath(consumerId, empty.required("cursor").asString());
    assertThat(poll(path + "&max_events=1000").required("events").size())
        .as("seed %d", seed)
        .isEqualTo(EVENTS);
  }

  @Test
  void pollWithoutCursorRedeliversAllEvents() throws IOException, InterruptedException {
    JsonNode empty = api.get("/events?topic=" + topic).expect(200);
    long consumerId = empty.required("consumer_id").asLong();
    produce();
    String path = "/events?consumer_id=" + consumerId + "&max_events=1000";

    for (int i = 0; i < DISCONNECTS; i++) {
      pollAndDisconnect(path, Map.of());
    }

    assertThat(poll(path).required("events").size()).as("seed %d", seed).isEqualTo(EVENTS);
  }

  @Test
  void sameCursorReturnsSameNdjsonLinesAfterDisconnects() throws IOException, InterruptedException {
    produce();
    JsonNode first = api.get("/events?topic=" + topic + "&max_events=200").expect(200);
    long consumerId = first.required("consumer_id").asLong();
    String path = pollPath(consumerId, first.required("cursor").asString()) + "&max_events=200";
    NdjsonResponse complete = pollNdjson(path);
    assertThat(complete.lines()).hasSize(200);

    for (int i = 0; i < DISCONNECTS; i++) {
      pollAndDisconnect(path, NDJSON);

      assertThat(pollNdjson(path)).as("seed %d", seed).isEqualTo(complete);
    }
    assertThat(pollNdjson(pollPath(consumerId, complete.cursor())).lines()).hasSize(EVENTS - 400);
  }

  /** The lines and the cursor of an NDJSON poll response. */
  private record NdjsonResponse(List<String> lines, String cursor) {}

  private NdjsonResponse pollNdjson(String path) throws IOException {
    List<String> lines = new ArrayList<>();
    try (LineStream stream = LineStream.open(SERVER.url(), path, NDJSON)) {
      if (stream.status() == SUPERSEDED && possiblyLatePolls-- > 0) {
        return pollNdjson(path);
      }
      assertThat(stream.status()).isEqualTo(200);
      Optional<String> line = stream.readLine(HangTimeout.DURATION);
      while (line.isPresent()) {
        lines.add(line.get());
        line = stream.readLine(HangTimeout.DURATION);
      }
      return new NdjsonResponse(lines, stream.header("Ottla-Cursor").orElseThrow());
    }
  }

  /** Polls, and retries if an abandoned poll started late and superseded this one. */
  private JsonNode poll(String path) throws IOException, InterruptedException {
    Api.Reply reply = api.get(path);
    while (reply.status() == SUPERSEDED && possiblyLatePolls-- > 0) {
      reply = api.get(path);
    }
    return reply.expect(200);
  }

  /**
   * Returns how many bytes to read before disconnecting. About one in four disconnects falls within
   * the response headers.
   */
  private int randomLimitBytes() {
    return random.nextInt(4) == 0 ? random.nextInt(120) : random.nextInt(20_000);
  }

  /**
   * Sends a poll and disconnects. Each late poll may supersede one other poll, including this one.
   */
  private void pollAndDisconnect(String path, Map<String, String> headers) throws IOException {
    byte[] received =
        DisconnectingClient.get(
            SERVER.url(), path, headers, randomLimitBytes(), random.nextBoolean());
    possiblyLatePolls += received.length == 0 ? 1 : 0;
    if (received.length > 12) {
      String status = new String(received, 0, 12, StandardCharsets.US_ASCII);
      if (status.equals("HTTP/1.1 " + SUPERSEDED) && possiblyLatePolls > 0) {
        possiblyLatePolls--;
      } else {
        assertThat(status).as("seed %d", seed).isEqualTo("HTTP/1.1 200");
      }
    }
  }

  private static String pollPath(long consumerId, String cursor) {
    return "/events?consumer_id=" + consumerId + "&cursor=" + cursor;
  }

  private void produce() throws IOException, InterruptedException {
    Writers.produce(api, topic, produced, counter, EVENTS);
  }
}
