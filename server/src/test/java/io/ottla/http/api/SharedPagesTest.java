package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests how partitions share a page. In topic {@code t}, partitions 0 to 5 have a backlog, and 6
 * and 7 have one event each.
 */
class SharedPagesTest {
  private static final int BACKLOG_EVENTS = 600;

  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  private static final Api api = deployment.api();

  @BeforeAll
  static void createTopic() {
    api.post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
    createTopic("t", 8);
    IntStream.range(0, 8)
        .forEach(number -> publish("t", number, number < 6 ? BACKLOG_EVENTS : 1, 1));
  }

  private static void createTopic(String name, int partitions) {
    api.post("/topic", "{\"name\":\"%s\",\"partitions\":%d}".formatted(name, partitions)).ok(201);
  }

  private static void publish(String topic, int partition, int count, int valueChars) {
    String event =
        "{\"partition\":%d,\"value\":\"%s\"}".formatted(partition, "x".repeat(valueChars));
    String events = String.join(",", Collections.nCopies(count, event));
    api.post("/events", "{\"topic\":\"%s\",\"events\":[%s]}".formatted(topic, events)).ok(201);
  }

  private static List<Integer> partitionsOf(JsonNode page) {
    return page.get("events").valueStream().map(event -> event.get("partition").asInt()).toList();
  }

  private static void assertShared(List<Integer> partitions) {
    assertThat(partitions.subList(0, 2)).containsExactlyInAnyOrder(6, 7);
    assertThat(partitions.stream().distinct()).hasSize(6);
  }

  @ParameterizedTest
  @ValueSource(strings = {"max_events=100", "max_bytes=10000", "max_events=100&filter=true"})
  void pageBeginsWithThePartitionsWithoutBacklog(String limit) {
    assertShared(partitionsOf(api.get("/events?topic=t&partition=all&" + limit).ok(200)));
  }

  @Test
  void memberGetsASharedPage() {
    JsonNode member = api.post("/consumer", "{\"topics\":[\"t\"],\"from\":\"earliest\"}").ok(201);

    JsonNode page =
        api.get("/events?max_events=100&consumer_id=" + member.get("consumer_id")).ok(200);

    assertShared(partitionsOf(page));
  }

  @Test
  void partitionsThatAreFarBehindShareAPageOnlyIfAnotherHasEvents() {
    createTopic("far", 3);
    publish("far", 0, 5000, 1);
    publish("far", 1, 5000, 1);
    String path = "/events?topic=far&partition=all&max_events=100";
    assertThat(partitionsOf(api.get(path).ok(200)).stream().distinct()).hasSize(1);

    publish("far", 2, 1, 1);

    assertThat(partitionsOf(api.get(path).ok(200))).hasSize(100).startsWith(2);
  }

  @Test
  void pagesAreFullAndReturnEachEventOnceInOrder() {
    String path = "/events?topic=t&partition=all&max_events=250";
    int[] nextOffsets = new int[8];
    List<Integer> sizes = new ArrayList<>();

    JsonNode page = api.get(path).ok(200);
    while (!page.get("events").isEmpty()) {
      sizes.add(page.get("events").size());
      for (JsonNode event : page.get("events")) {
        assertThat(event.get("offset").asInt())
            .isEqualTo(nextOffsets[event.get("partition").asInt()]++);
      }
      page = api.get(path + "&cursor=" + page.get("cursor").asString()).ok(200);
    }

    assertThat(nextOffsets).containsExactly(600, 600, 600, 600, 600, 600, 1, 1);
    assertThat(sizes.subList(0, sizes.size() - 1)).containsOnly(250);
  }

  @Test
  void eventsAboveTheSizeLimitArriveWhileAnotherPartitionAlwaysHasANewEvent() {
    createTopic("large", 2);
    publish("large", 0, BACKLOG_EVENTS, 200);
    List<Integer> partitions = new ArrayList<>();

    String cursor = "";
    for (int i = 0; i < 10; i++) {
      publish("large", 1, 1, 1);
      JsonNode page = api.get("/events?topic=large&partition=all&max_bytes=200" + cursor).ok(200);
      partitions.addAll(partitionsOf(page));
      cursor = "&cursor=" + page.get("cursor").asString();
    }

    assertThat(partitions).contains(0, 1);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 8})
  void idlePartitionsDoNotSkewTheTurnsOfTheOthers(int maxEvents) {
    String topic = "sparse" + maxEvents;
    createTopic(topic, 32);
    publish(topic, 0, 5000, 1);
    publish(topic, 1, 5000, 1);
    String path = "/events?topic=%s&partition=all&max_events=%d".formatted(topic, maxEvents);
    int[] turns = new int[2];

    String cursor = "";
    for (int i = 0; i < 40; i++) {
      JsonNode page = api.get(path + cursor).ok(200);
      turns[partitionsOf(page).getFirst()]++;
      cursor = "&cursor=" + page.get("cursor").asString();
    }

    assertThat(Math.min(turns[0], turns[1])).isGreaterThanOrEqualTo(10);
  }
}
