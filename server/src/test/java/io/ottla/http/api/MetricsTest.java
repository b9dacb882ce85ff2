package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that {@code GET /metrics} reflects the requests that the server has handled. */
class MetricsTest {
  @RegisterExtension static final SharedDeployment SERVER = new SharedDeployment();

  private final Api api = SERVER.api();

  @BeforeAll
  static void createCluster() {
    SERVER.api().post("/cluster", "{\"name\":\"m\",\"num_brokers\":1}").ok(201);
  }

  @Test
  void countsEventsAndBytesByTopic() {
    api.post("/topic", "{\"name\":\"counted\"}").ok(201);
    MetricsPage before = MetricsPage.read(api);

    api.post("/events", "{\"topic\":\"counted\",\"key\":\"ab\",\"value\":[1,2]}").ok(201);
    api.post(
            "/events",
            "{\"topic\":\"counted\",\"events\":[{\"value\":1},{\"value\":2},{\"value\":3}]}")
        .ok(201);
    api.get("/events?topic=counted&group=g").ok(200);

    MetricsPage after = MetricsPage.read(api);
    assertThat(before.value("ottla_topic_published_events_total", "topic", "counted")).isZero();
    assertThat(after.value("ottla_topic_published_events_total", "topic", "counted")).isEqualTo(4);
    assertThat(after.value("ottla_topic_published_bytes_total", "topic", "counted")).isEqualTo(10);
    assertThat(after.value("ottla_topic_read_events_total", "topic", "counted")).isEqualTo(4);
    assertThat(after.value("ottla_topic_read_bytes_total", "topic", "counted")).isEqualTo(10);
    assertThat(after.value("ottla_topic_disk_bytes", "topic", "counted")).isPositive();
  }

  @Test
  void filtersMetricsByName() {
    String filtered =
        api.get("/metrics?names=ottla_ready,ottla_http_requests_total,ottla_none").text();

    assertThat(filtered.lines().filter(line -> !line.startsWith("#")))
        .anyMatch(line -> line.startsWith("ottla_ready"))
        .anyMatch(line -> line.startsWith("ottla_http_requests_total"))
        .allMatch(line -> line.matches("ottla_(ready|http_requests_total)\\b.*"));
  }

  @Test
  void groupLagCountsUncommittedEvents() {
    api.post("/topic", "{\"name\":\"lagging\"}").ok(201);
    for (int i = 0; i < 5; i++) {
      api.post("/events", "{\"topic\":\"lagging\",\"partition\":1,\"value\":1}").ok(201);
    }
    String consumer =
        api.get("/events?topic=lagging&group=slow&max_events=3&auto_commit=false")
            .ok(200)
            .get("consumer_id")
            .asString();

    assertThat(slowGroupLag()).isEqualTo(5);
    api.post("/offset", "{\"consumer_id\":" + consumer + "}").ok(200);
    assertThat(slowGroupLag()).isEqualTo(2);
  }

  private double slowGroupLag() {
    return MetricsPage.read(api)
        .value("ottla_consumer_group_lag_events", "group", "slow", "topic", "lagging");
  }

  @Test
  void consumersWithoutNamedGroupHaveNoLagSeries() {
    api.post("/topic", "{\"name\":\"alone\"}").ok(201);

    api.get("/events?topic=alone").ok(200);

    assertThat(MetricsPage.read(api).find("ottla_consumer_group_lag_events", "topic", "alone"))
        .isEmpty();
  }

  @Test
  void removesSeriesOfDeletedTopic() {
    api.post("/topic", "{\"name\":\"going\"}").ok(201);
    api.post("/events", "{\"topic\":\"going\",\"value\":1}").ok(201);
    assertThat(api.get("/metrics").text()).contains("\"going\"");

    assertThat(api.delete("/topic/going").status()).isEqualTo(204);

    await().untilAsserted(() -> assertThat(api.get("/metrics").text()).doesNotContain("\"going\""));
  }

  @Test
  void labelsRequestsByRouteAndNeverByClientInput() {
    api.get("/topic/made-up-1").problem(404, "topic_not_found");
    api.get("/made-up-2").problem(404, "route_not_found");
    api.send("MADEUP", "/topic", null).problem(405, "method_not_allowed");

    MetricsPage page = MetricsPage.read(api);
    assertThat(
            page.value(
                "ottla_http_requests_total",
                "method",
                "GET",
                "route",
                "/topic/{name}",
                "status",
                "404"))
        .isPositive();
    assertThat(page.value("ottla_http_requests_total", "route", "none", "status", "404"))
        .isPositive();
    assertThat(page.value("ottla_http_requests_total", "route", "none", "status", "405"))
        .isPositive();
    assertThat(page.value("ottla_http_problems_total", "code", "route_not_found")).isPositive();
    assertThat(page.toString()).doesNotContain("made-up").doesNotContain("MADEUP");
  }

  @Test
  void recordsLatencyOfPublishesAndPolls() {
    api.post("/topic", "{\"name\":\"timed\"}").ok(201);
    MetricsPage before = MetricsPage.read(api);

    api.post("/events", "{\"topic\":\"timed\",\"value\":1}").ok(201);
    api.get("/events?topic=timed").ok(200);

    MetricsPage after = MetricsPage.read(api);
    assertThat(increase(before, after, "ottla_publish_duration_seconds_count")).isPositive();
    assertThat(increase(before, after, "ottla_poll_duration_seconds_count")).isPositive();
  }

  /** If the latency included the wait of 300 ms, no poll could be this fast. */
  @Test
  void pollLatencyExcludesLongPollWait() {
    api.post("/topic", "{\"name\":\"quiet\"}").ok(201);

    await()
        .untilAsserted(() -> {
          MetricsPage before = MetricsPage.read(api);
          api.get("/events?topic=quiet&wait_ms=300").ok(200);
          MetricsPage after = MetricsPage.read(api);

          assertThat(increase(before, after, "ottla_poll_duration_seconds_count")).isPositive();
          assertThat(increase(before, after, "ottla_poll_duration_seconds_sum"))
              .isBetween(0.0, 0.2);
        });
  }

  private static double increase(MetricsPage before, MetricsPage after, String name) {
    return after.value(name) - before.value(name);
  }

  /** An alert can detect the first error only if the series already exists. */
  @Test
  void exportsInternalErrorCounterBeforeFirstError() {
    assertThat(api.getAs("*/*", "/metrics").text())
        .contains("ottla_http_problems_total{code=\"internal_error\"}");
  }

  @Test
  void negotiatesOpenMetricsFormat() {
    String accept = "application/openmetrics-text;version=1.0.0,text/plain;version=0.0.4;q=0.5";

    Api.Response openMetrics = api.getAs(accept, "/metrics");
    Api.Response text = api.getAs("*/*", "/metrics");

    assertThat(openMetrics.contentType()).startsWith("application/openmetrics-text; version=1.0.0");
    assertThat(openMetrics.text())
        .endsWith("# EOF\n")
        .contains("# UNIT ottla_publish_duration_seconds");
    assertThat(text.contentType()).startsWith("text/plain; version=0.0.4");
    assertThat(text.text()).doesNotContain("# EOF");
  }

  @Test
  void leaderlessGroupDoesNotHideOtherMetrics() {
    api.post("/cluster", "{\"name\":\"broken\"}").ok(201);
    api.post("/topic", "{\"name\":\"unled\",\"cluster\":\"broken\"}").ok(201);
    api.post("/cluster/broken/brokers/2/stop?force=true", "{\"mode\":\"crash\"}").ok(200);
    api.post("/cluster/broken/brokers/3/stop?force=true", "{\"mode\":\"crash\"}").ok(200);

    await()
        .untilAsserted(() -> {
          MetricsPage page = MetricsPage.read(api);
          assertThat(hasLeader(page, "broken")).isZero();
          assertThat(hasLeader(page, "m")).isEqualTo(1);
          assertThat(page.value("ottla_ready")).isZero();
          assertThat(page.value("ottla_broker_up", "cluster", "broken", "broker", "2")).isZero();
        });
    assertThat(api.delete("/cluster/broken").status()).isEqualTo(204);
  }

  private static double hasLeader(MetricsPage page, String cluster) {
    return page.value("ottla_raft_group_has_leader", "cluster", cluster, "raft_group", "1");
  }

  @Test
  void standaloneServerHasNoMultiNodeMetrics() {
    assertThat(MetricsPage.read(api).sampleNames())
        .noneMatch(name -> name.startsWith("ottla_node_") || name.startsWith("ottla_forwarded_"));
  }
}
