package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Clients that close their connection, over real ones: nothing they had not read is lost. */
@Timeout(60)
class VanishingClientsTest {
  private static final ObjectMapper MAPPER = new ObjectMapper();

  /** In which a stream that commits 20 ms behind would have committed often. */
  private static final Duration MANY_INTERVALS = Duration.ofSeconds(1);

  @RegisterExtension static final SharedDeployment served = new SharedDeployment();

  private static final Api api = served.api();
  private static int topics;
  private String topic;

  @BeforeAll
  static void createCluster() {
    api.post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @BeforeEach
  void createTopic() {
    await().until(() -> served.requestsUnderWay() == 0); // of the test before
    topic = "t" + topics++;
    api.post("/topic", "{\"name\":\"" + topic + "\",\"partitions\":1}").ok(201);
  }

  private void publish(int from, int to) {
    List<String> events =
        IntStream.range(from, to)
            .mapToObj(i -> "{\"value\":\"" + i + "-" + "x".repeat(1_000) + "\"}")
            .toList();
    api.post("/events", "{\"topic\":\"" + topic + "\",\"events\":" + events + "}").ok(201);
  }

  /** A client that takes from its socket only the bytes that it wants. */
  private static final class Client implements AutoCloseable {
    private final Socket socket;
    private final InputStream in;

    Client(String target, String accept) throws IOException {
      socket = new Socket(InetAddress.getLoopbackAddress(), served.port());
      in = socket.getInputStream();
      send(target, accept);
    }

    void send(String target, String accept) throws IOException {
      String request =
          "GET %s HTTP/1.1\r\nHost: 127.0.0.1\r\nAccept: %s\r\n\r\n".formatted(target, accept);
      socket.getOutputStream().write(request.getBytes(UTF_8));
    }

    /** The next line that holds all of these; nothing behind it is read. */
    String line(String... words) throws IOException {
      while (true) {
        StringBuilder line = new StringBuilder();
        for (int next = in.read(); next != '\n'; next = in.read()) {
          if (next < 0) {
            throw new AssertionError("the server has closed: " + line);
          }
          line.append((char) next);
        }
        if (List.of(words).stream().allMatch(line.toString()::contains)) {
          return line.toString();
        }
      }
    }

    /** The next answer's document. */
    JsonNode answer() throws IOException {
      int lengthBytes = Integer.parseInt(line("Content-Length").replaceAll("\\D", ""));
      while (!line().isBlank()) {
        // the other headers
      }
      return MAPPER.readTree(in.readNBytes(lengthBytes));
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }

  private long committed(String group) {
    JsonNode partition =
        api.get("/offset?group=" + group + "&topic=" + topic).ok(200).get("partitions").get(0);
    return partition.get("committed").asLong(0);
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void aStreamCommitsWhatItsReaderHasReadAndNoMore() throws IOException {
    publish(0, 20);
    String path = "/events?follow=true&auto_commit_interval_ms=20&group=slow&topic=" + topic;
    String consumer;
    try (Client client = new Client(path, "application/x-ndjson")) {
      consumer = client.line("Ottla-Consumer-Id").replaceAll("\\D", "");
      client.line("\"offset\":19,");
      await().until(() -> committed("slow") == 20);

      publish(20, 320);
      client.line("\"offset\":24,");
      await()
          .during(MANY_INTERVALS)
          .atMost(Duration.ofSeconds(20))
          .until(() -> committed("slow") <= 25);
    }
    api.delete("/consumer/" + consumer);

    JsonNode next = api.get("/events?group=slow&topic=" + topic).ok(200).get("events");
    assertThat(next.get(0).get("offset").asLong()).isBetween(20L, 25L);
    assertThat(next).hasSizeGreaterThanOrEqualTo(295);
  }

  @Test
  void aLongPollOfAClientThatIsGoneEnds() throws IOException {
    String consumer = api.get("/events?topic=" + topic).ok(200).get("consumer_id").asString();
    String path = "/events?wait_ms=60000&consumer_id=" + consumer;
    try (Client _ = new Client(path, "application/json")) {
      await().until(() -> served.requestsUnderWay() == 1);
    }

    await().atMost(Duration.ofSeconds(20)).until(() -> served.requestsUnderWay() == 0);
    publish(0, 1);
    assertThat(api.get("/events?consumer_id=" + consumer).ok(200).get("events")).hasSize(1);
  }

  /** Watching the client takes nothing from what it sends next, whether early or late. */
  @Test
  void aConnectionGoesOnAfterALongPoll() throws IOException {
    String json = "application/json";
    try (Client client = new Client("/events?wait_ms=60000&topic=" + topic, json)) {
      await().until(() -> served.requestsUnderWay() == 1);
      publish(0, 1);
      JsonNode first = client.answer();
      assertThat(first.get("events")).hasSize(1);

      client.send("/events?wait_ms=60000&consumer_id=" + first.get("consumer_id").asLong(), json);
      client.send("/health/live", json);
      publish(1, 2);

      assertThat(client.answer().get("events").get(0).get("offset").asInt()).isEqualTo(1);
      assertThat(client.answer().isObject()).isTrue();
    }
  }
}
