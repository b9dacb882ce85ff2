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
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Tests over real sockets that no unread event is lost when a client disconnects. */
class ClientDisconnectTest {
  private static final ObjectMapper MAPPER = new ObjectMapper();

  /** Long enough for many auto-commits at an interval of 20 ms. */
  private static final Duration OBSERVATION_PERIOD = Duration.ofSeconds(1);

  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  private static final Api api = deployment.api();
  private static int topicCounter;
  private String topic;

  @BeforeAll
  static void createCluster() {
    api.post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @BeforeEach
  void createTopic() {
    await().until(() -> deployment.inFlightRequests() == 0); // drain the previous test
    topic = "t" + topicCounter++;
    api.post("/topic", "{\"name\":\"" + topic + "\",\"partitions\":1}").ok(201);
  }

  private void publish(int from, int to) {
    List<String> events =
        IntStream.range(from, to)
            .mapToObj(i -> "{\"value\":\"" + i + "-" + "x".repeat(1_000) + "\"}")
            .toList();
    api.post("/events", "{\"topic\":\"" + topic + "\",\"events\":" + events + "}").ok(201);
  }

  /** An unbuffered HTTP client, which reads only the requested bytes from its socket. */
  private static final class Client implements AutoCloseable {
    private final Socket socket;
    private final InputStream in;

    Client(String target, String accept) throws IOException {
      socket = new Socket(InetAddress.getLoopbackAddress(), deployment.port());
      in = socket.getInputStream();
      send(target, accept);
    }

    void send(String target, String accept) throws IOException {
      String request =
          "GET %s HTTP/1.1\r\nHost: 127.0.0.1\r\nAccept: %s\r\n\r\n".formatted(target, accept);
      socket.getOutputStream().write(request.getBytes(UTF_8));
    }

    /** Returns the next line that contains all fragments, without reading past it. */
    String readLineContaining(String... fragments) throws IOException {
      while (true) {
        StringBuilder line = new StringBuilder();
        for (int next = in.read(); next != '\n'; next = in.read()) {
          if (next < 0) {
            throw new AssertionError("connection closed by the server after: " + line);
          }
          line.append((char) next);
        }
        if (List.of(fragments).stream().allMatch(line.toString()::contains)) {
          return line.toString();
        }
      }
    }

    /** Reads the next response and returns its JSON body. */
    JsonNode readResponse() throws IOException {
      int lengthBytes =
          Integer.parseInt(readLineContaining("Content-Length").replaceAll("\\D", ""));
      while (!readLineContaining().isBlank()) {
        // Skip the remaining headers.
      }
      return MAPPER.readTree(in.readNBytes(lengthBytes));
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }

  private long committedOffset(String group) {
    JsonNode partition =
        api.get("/offset?group=" + group + "&topic=" + topic).ok(200).get("partitions").get(0);
    return partition.get("committed").asLong(0);
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void streamAutoCommitsOnlyEventsThatClientHasRead() throws IOException {
    publish(0, 20);
    String path =
        "/events?follow=true&auto_commit=true&auto_commit_interval_ms=20&group=slow&topic=" + topic;
    String consumer;
    try (Client client = new Client(path, "application/x-ndjson")) {
      consumer = client.readLineContaining("Ottla-Consumer-Id").replaceAll("\\D", "");
      client.readLineContaining("\"offset\":19,");
      await().until(() -> committedOffset("slow") == 20);

      publish(20, 320);
      client.readLineContaining("\"offset\":24,");
      await().during(OBSERVATION_PERIOD).until(() -> committedOffset("slow") <= 25);
    }
    api.delete("/consumer/" + consumer);

    JsonNode next = api.get("/events?group=slow&topic=" + topic).ok(200).get("events");
    assertThat(next.get(0).get("offset").asLong()).isBetween(20L, 25L);
    assertThat(next).hasSizeGreaterThanOrEqualTo(295);
  }

  @Test
  void longPollEndsWhenClientDisconnects() throws IOException {
    String consumer = api.get("/events?topic=" + topic).ok(200).get("consumer_id").asString();
    String path = "/events?wait_ms=60000&consumer_id=" + consumer;
    api.post("/topic", "{\"name\":\"reference\",\"partitions\":1}").ok(201);
    ReferencePoll reference = ReferencePoll.start(api, "reference");

    try (Client _ = new Client(path, "application/json")) {
      await().until(() -> deployment.inFlightRequests() == 2);
    }

    await().until(() -> deployment.inFlightRequests() == 1);
    reference.assertStillWaiting();
    publish(0, 1);
    assertThat(api.get("/events?consumer_id=" + consumer).ok(200).get("events")).hasSize(1);
  }

  /** Disconnect detection must not consume bytes of the next request, whenever it arrives. */
  @Test
  void connectionIsReusableAfterLongPoll() throws IOException {
    String json = "application/json";
    try (Client client = new Client("/events?wait_ms=60000&topic=" + topic, json)) {
      await().until(() -> deployment.inFlightRequests() == 1);
      publish(0, 1);
      JsonNode first = client.readResponse();
      assertThat(first.get("events")).hasSize(1);

      client.send(
          "/events?wait_ms=60000&topic=" + topic + "&cursor=" + first.get("cursor").asString(),
          json);
      client.send("/health/live", json);
      publish(1, 2);

      assertThat(client.readResponse().get("events").get(0).get("offset").asInt()).isEqualTo(1);
      assertThat(client.readResponse().isObject()).isTrue();
    }
  }
}
