package io.ottla.http.api;

import static io.ottla.driver.Api.urlEncode;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.EventSource;
import io.ottla.state.group.cursor.Cursor;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests filters on reads, streams, consumers and searches, and reads of all partitions. */
class FiltersTest {
  private static final String KEY_A = "&filter=" + urlEncode("key == 'a'");

  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();
  private static final Api api = deployment.api();

  private final String topic = "t-" + UUID.randomUUID();
  private final String events = "/events?topic=" + topic;

  @BeforeAll
  static void createCluster() {
    api.post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @BeforeEach
  void createTopic() {
    send("POST", "/topic", "{'name':'$','partitions':2}").ok(201);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/events?partition=0&", "/events?partition=all&", "/events?", "/search?"})
  void pagesReturnEachMatchOnce(String route) {
    publish(0, "a1", "b2", "a3", "a4", "b5");
    publish(0, "b6");
    publish(0, "b7", "a8", "b9");

    assertThat(
            valuesOf(
                readAll(
                    route
                        + (route.startsWith("/search") ? "limit" : "max_events")
                        + "=2&topic="
                        + topic
                        + KEY_A)))
        .containsExactlyInAnyOrder("a1", "a3", "a4", "a8");
  }

  @ParameterizedTest
  @ValueSource(strings = {"/events?partition=0&", "/events?partition=all&", "/events?", "/search?"})
  void mistakesAreReported(String route) {
    publish(0, "a1");
    String path = route + "topic=" + topic + "&filter=";

    assertThat(
            api.get(path + urlEncode("key == a"))
                .problem(422, "invalid_filter")
                .required("column")
                .asInt())
        .isEqualTo(8);
    assertThat(
            api.get(path + urlEncode("int(topic) == 1")).ok(200).required("filter_errors").asInt())
        .isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"&partition=0", "&partition=all", "&client_id=page"})
  void streamReportsEachFilterErrorOnce(String source) throws IOException {
    publish(0, "b1", "a2");
    String path = events + source + "&filter=" + urlEncode("key == 'a' || int(key) == 1");

    try (EventSource stream = EventSource.open(deployment.url(), path, "")) {
      assertThat(stream.readEvent(HangTimeout.DURATION).orElseThrow().data())
          .isEqualTo("{\"filter_errors\":1}");
      assertThat(nextValue(stream)).isEqualTo("a2");
      publish(0, "a3");
      assertThat(nextValue(stream)).isEqualTo("a3");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"&partition=0", "&partition=all"})
  void ndjsonStreamReportsFilterErrorsWithoutAMatch(String source) {
    publish(0, "b1", "b2");
    String path =
        events + source + "&follow=true&until=latest&filter=" + urlEncode("int(key) == 1");

    assertThat(api.getAs("application/x-ndjson", path).text().lines())
        .containsOnlyOnce("{\"filter_errors\":2}");
  }

  @Test
  void exportWhoseFilterFailsAtOnceIsRejected() {
    publish(0, "b1");

    api.get(events.replace("/events", "/export") + "&filter=" + urlEncode("int(key) == 1"))
        .problem(422, "invalid_filter");
  }

  @Test
  void longScanReturnsEmptyPagesAndStillFindsItsMatches() {
    publish(0, "a1");
    for (int i = 0; i < 35; i++) {
      api.post(
              events + "&partition=0",
              new byte[1_000_000],
              "Content-Type",
              "application/octet-stream")
          .ok(201);
    }
    publish(0, "a2");

    for (String path :
        List.of(
            events + "&partition=0", events + "&partition=all", events, "/search?topic=" + topic)) {
      List<JsonNode> pages = readAll(path + KEY_A);

      assertThat(valuesOf(pages)).as(path).containsExactlyInAnyOrder("a1", "a2");
      assertThat(pages.get(1).required("events")).as(path).isEmpty();
      assertThat(pages).hasSizeGreaterThan(2);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '`',
      value = {
        "&partition=0; key == 'a'",
        "&partition=all; key == 'a'",
        "&partition=all; key < 'b'",
        "&client_id=page; key == 'a'"
      })
  void streamResumesAfterItsLastEvent(String source, String filter) throws IOException {
    String path = events + source + "&filter=" + urlEncode(filter);
    String lastId;
    try (EventSource stream = EventSource.open(deployment.url(), path, "")) {
      publish(0, "b1", "a2", "b3", "a4");
      assertThat(nextValue(stream)).isEqualTo("a2");
      lastId = stream.lastId();
    }
    publish(0, "a5");

    try (EventSource stream = EventSource.open(deployment.url(), path, lastId)) {
      assertThat(List.of(nextValue(stream), nextValue(stream))).containsExactly("a4", "a5");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "&partition=all"})
  void streamSendsThePositionAfterEventsThatDoNotMatch(String source) throws IOException {
    publish(0, "b1");

    try (EventSource stream = EventSource.open(deployment.url(), events + source + KEY_A, "")) {
      stream.readBlock(HangTimeout.DURATION);

      assertThat(Cursor.decode(stream.lastId()).orElseThrow().positions().values())
          .extracting(Cursor.CursorPosition::nextOffset)
          .containsExactly(1L, 0L);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"key == 'a'", "key < 'b'"})
  void topicStreamFollowsNewPartitionsAndEndsWithItsTopic(String filter) throws IOException {
    publish(0, "a0");
    String path = events + "&partition=all&from=latest&filter=" + urlEncode(filter);
    try (EventSource stream = EventSource.open(deployment.url(), path, "")) {
      publish(1, "a1");
      assertThat(nextValue(stream)).isEqualTo("a1");

      send("PATCH", "/topic/$", "{'partitions':3}").ok(200);
      publish(2, "b2", "a3");
      assertThat(nextValue(stream)).isEqualTo("a3");

      api.delete("/topic/" + topic);
      assertThat(stream.readEvent(HangTimeout.DURATION).orElseThrow().data())
          .contains("topic_not_found");
      createTopic();
      api.get(path + "&cursor=" + stream.lastId()).problem(404, "topic_not_found");
    }
  }

  @Test
  void topicReadReportsDeletedEventsAndRejectsOtherCursors() {
    String path = events + "&partition=all";
    String cursor = api.get(path).ok(200).required("cursor").asString();
    publish(0, "a1");
    api.delete("/topic/" + topic + "/events?all=true").ok(200);

    assertThat(api.get(path + "&cursor=" + cursor).ok(200).required("skipped")).hasSize(1);
    api.get(path + "&cursor=" + api.get(events).ok(200).required("cursor").asString())
        .invalid("cursor");
    api.get(path + "&group=g").invalid("group");
    api.get(path + "&offset=0").invalid("offset");
  }

  @Test
  void consumerKeepsItsFilterAndItsGroupRejectsOthers() {
    publish(0, "a1", "b2");
    String id =
        createConsumer(",'filter':'key == \\'a\\''").ok(201).required("consumer_id").asString();

    assertThat(valuesOf(readAll("/events?consumer_id=" + id))).containsExactly("a1");
    assertThat(api.get("/consumer/" + id).ok(200).required("filter").asString())
        .isEqualTo("key == \"a\"");
    api.get("/events?filter=true&consumer_id=" + id).problem(409, "filter_differs");
    api.get(events + "&group=" + topic).problem(409, "filter_differs");
    createConsumer("").problem(409, "filter_differs");
    createConsumer(",'filter':'key =='").problem(422, "invalid_filter");
    createConsumer(",'filter':'key == \\'a\\''").ok(201);
  }

  @Test
  void expiredConsumerCannotReturnToAGroupWithAnotherFilter() {
    String id =
        send(
                "POST",
                "/consumer",
                "{'topics':['$'],'group':'$','filter':'false','session_timeout_ms':1000}")
            .ok(201)
            .required("consumer_id")
            .asString();
    await().until(() -> !api.get("/consumer/" + id).ok(200).required("active").asBoolean());
    createConsumer("").ok(201);

    api.get("/events?consumer_id=" + id).problem(409, "filter_differs");
    api.post("/consumer/" + id + "/heartbeat", null).problem(409, "filter_differs");
  }

  @Test
  void streamCommitsPastEventsThatDoNotMatch() throws IOException {
    publish(0, "b1");

    try (EventSource stream =
        EventSource.open(
            deployment.url(),
            events + "&auto_commit=true&auto_commit_interval_ms=0&group=" + topic + KEY_A,
            "")) {
      stream.readBlock(HangTimeout.DURATION);

      await()
          .untilAsserted(() ->
              assertThat(api.get("/offset?group=" + topic).ok(200).findValuesAsString("lag"))
                  .isNotEmpty()
                  .containsOnly("0"));
    }
  }

  @Test
  void transactionsCommitTheCursorsOfAFilteredConsumer() {
    String id =
        createConsumer(",'auto_commit':false,'filter':'key == \\'a\\''")
            .ok(201)
            .required("consumer_id")
            .asString();
    String poll = "/events?wait_ms=50000&consumer_id=" + id;

    for (String value : List.of("a1", "a2")) {
      publish(1, "b");
      publish(0, "b", value, "b");
      JsonNode page;
      do {
        page = api.get(poll).ok(200);
      } while (page.required("events").isEmpty());

      assertThat(valuesOf(List.of(page))).containsExactly(value);
      send(
              "POST",
              "/transaction",
              "{'consumer_id':%s,'cursor':%s,'events':[{'topic':'$','key':'b','value':1}]}"
                  .formatted(id, page.required("cursor")))
          .ok(201);
    }
  }

  private Api.Response createConsumer(String moreFields) {
    return send(
        "POST",
        "/consumer",
        "{'topics':['$'],'group':'$','session_timeout_ms':3600000" + moreFields + "}");
  }

  /** Reads pages until a search has no cursor, or a read is empty below its scan limit. */
  private static List<JsonNode> readAll(String path) {
    List<JsonNode> pages = new ArrayList<>();
    String position = "";
    while (true) {
      JsonNode page = api.get(path + position).ok(200);
      pages.add(page);
      JsonNode cursor = page.path(path.startsWith("/search") ? "next_cursor" : "cursor");
      boolean isLast =
          path.startsWith("/search")
              ? cursor.isNull()
              : page.required("events").isEmpty() && !page.has("scan_limit_reached");
      if (isLast) {
        return pages;
      }
      position =
          cursor.isString()
              ? "&cursor=" + cursor.asString()
              : "&offset=" + page.required("next_offset");
    }
  }

  private static List<String> valuesOf(List<JsonNode> pages) {
    return pages.stream().flatMap(page -> page.findValuesAsString("value").stream()).toList();
  }

  private static String nextValue(EventSource stream) throws IOException {
    return stream.readEvent(HangTimeout.DURATION).orElseThrow().json().required("value").asString();
  }

  /** Publishes one batch. Each key is the first letter of the value. */
  private void publish(int partition, String... values) {
    List<String> batch =
        Stream.of(values)
            .map(value ->
                "{'partition':%s,'key':'%s','value':'%s'}"
                    .formatted(partition, value.charAt(0), value))
            .toList();
    send("POST", "/events", "{'topic':'$','events':" + batch + "}").ok(201);
  }

  /** Single quotes stand for double quotes, and a dollar sign for the topic. */
  private Api.Response send(String method, String path, String body) {
    return api.send(method, path.replace("$", topic), body.replace('\'', '"').replace("$", topic));
  }
}
