package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.LineStream;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * A plain HTTP client that loses one response after the server has sent it, and then repeats the
 * request. Each message of a stream counts as a response. Not thread-safe.
 *
 * <p>If the lost response named a new consumer, this class deletes that consumer, so that a test
 * need not wait for its session to time out.
 */
final class LossyClient {
  private static final ObjectMapper MAPPER = new ObjectMapper();

  private final Api api;
  private final URI url;
  private final int lostResponse;
  private final long deadlineNanos = System.nanoTime() + HangTimeout.DURATION.toNanos();
  private Runnable onLoss = () -> {};
  private int responses;

  /** The two formats of a stream. */
  enum StreamFormat {
    SSE,
    NDJSON
  }

  /** The events up to and including the next position of a stream. */
  private record Message(String position, List<JsonNode> events) {}

  /** Creates a client that loses the response with the given number, counted from 0. */
  LossyClient(SharedDeployment deployment, int lostResponse) {
    this.api = deployment.api();
    this.url = deployment.url();
    this.lostResponse = lostResponse;
  }

  /** Sets what happens between the loss and the repeated request. */
  void onLoss(Runnable action) {
    onLoss = action;
  }

  boolean hasLostResponse() {
    return responses > lostResponse;
  }

  JsonNode get(String path) {
    return succeed(() -> api.get(path), !path.contains("consumer_id="));
  }

  /** Posts a body in which single quotes stand for double quotes. */
  JsonNode post(String path, String body, String... headers) {
    byte[] json = body.replace('\'', '"').getBytes(UTF_8);
    return succeed(() -> api.post(path, json, headers), path.equals("/consumer"));
  }

  void delete(String path) {
    boolean isLost = losesNextResponse();
    assertThat(api.delete(path).status()).isEqualTo(204);
    if (isLost) {
      assertThat(api.delete(path).status()).isEqualTo(404);
    }
  }

  private JsonNode succeed(Supplier<Api.Response> request, boolean mayCreateConsumer) {
    Api.Response response = request.get();
    if (losesNextResponse()) {
      onLoss.run();
      if (mayCreateConsumer && response.json().has("consumer_id")) {
        expire(response.json().get("consumer_id").asString());
      }
      response = request.get();
    }
    assertThat(response.status()).as(response.text()).isIn(200, 201);
    return response.json();
  }

  private boolean losesNextResponse() {
    return responses++ == lostResponse;
  }

  private void expire(String consumerId) {
    assertThat(api.delete("/consumer/" + consumerId).status()).isEqualTo(204);
  }

  /**
   * Reads a stream until it has delivered {@code count} events. The loss swallows the rest of the
   * connection, as a proxy would, and the client reconnects with its last position, if it has one.
   */
  List<JsonNode> stream(StreamFormat format, String path, int count) throws IOException {
    List<JsonNode> events = new ArrayList<>();
    Optional<String> position = Optional.empty();
    while (events.size() < count) {
      try (LineStream stream = open(format, path, position)) {
        while (events.size() < count && !losesNextResponse()) {
          Message message = read(format, stream);
          position = Optional.of(message.position());
          events.addAll(message.events());
        }
        if (events.size() < count) {
          swallow(format, stream, count - events.size());
          if (position.isEmpty() && !path.contains("consumer_id=")) {
            stream.header("Ottla-Consumer-Id").ifPresent(this::expire);
          }
        }
      }
    }
    return events;
  }

  private void swallow(StreamFormat format, LineStream stream, int count) throws IOException {
    for (int swallowed = 0; swallowed < count; ) {
      swallowed += read(format, stream).events().size();
    }
  }

  private LineStream open(StreamFormat format, String path, Optional<String> position)
      throws IOException {
    String accept = format == StreamFormat.SSE ? "text/event-stream" : "application/x-ndjson";
    String query = format == StreamFormat.SSE ? "" : "&follow=true&cursors=true";
    String cursor = position.map(text -> "&cursor=" + text).orElse("");
    LineStream stream = LineStream.open(url, path + query + cursor, Map.of("Accept", accept));
    assertThat(stream.status()).isEqualTo(200);
    return stream;
  }

  private Message read(StreamFormat format, LineStream stream) throws IOException {
    return format == StreamFormat.SSE ? readSse(stream) : readNdjson(stream);
  }

  private Message readSse(LineStream stream) throws IOException {
    String line = readLine(stream);
    while (!line.startsWith("id: ")) {
      assertThat(line).doesNotStartWith("event: ");
      line = readLine(stream);
    }
    String data = readLine(stream).replaceFirst("^data: ", "");
    return new Message(
        line.substring("id: ".length()),
        data.isEmpty() ? List.of() : List.of(MAPPER.readTree(data)));
  }

  private Message readNdjson(LineStream stream) throws IOException {
    List<JsonNode> events = new ArrayList<>();
    JsonNode line = MAPPER.readTree(readLine(stream));
    while (!line.has("cursor")) {
      if (!line.isMissingNode()) {
        events.add(line);
      }
      line = MAPPER.readTree(readLine(stream));
    }
    return new Message(line.get("cursor").asString(), events);
  }

  private String readLine(LineStream stream) throws IOException {
    // Keep-alives would prevent a timeout of the socket.
    assertThat(System.nanoTime() - deadlineNanos).as("the stream has skipped events").isNegative();
    return stream.readLine(HangTimeout.DURATION).orElseThrow();
  }
}
