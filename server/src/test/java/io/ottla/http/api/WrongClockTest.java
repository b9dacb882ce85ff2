package io.ottla.http.api;

import static io.ottla.http.api.TieredTopic.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.backup.restore.RestoreProgress;
import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.cluster.node.membership.Build;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.cluster.serving.listener.ServerAddress;
import io.ottla.http.server.StableLeaders;
import io.ottla.http.server.TestHttpConfigs;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.time.GuardedClock;
import io.ottla.platform.time.GuardedClock.TimeSource;
import io.ottla.service.admin.backup.BackupSelector;
import io.ottla.service.admin.backup.TestRestores;
import io.ottla.storage.bucket.MemoryStore;
import io.ottla.storage.bucket.TestBucketSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Due times, leases and timestamps after a corrected clock, a suspension and a restore. */
@Tag("merge")
class WrongClockTest {
  private static final Duration HOUR = Duration.ofHours(1);
  private static final long HOUR_MS = HOUR.toMillis();

  @TempDir Path directory;

  /** The time that the test has skipped, and the part of it in which machines were suspended. */
  private record Skipped(Duration total, Duration suspended) {}

  private volatile Skipped skipped = new Skipped(Duration.ZERO, Duration.ZERO);

  /** The clocks of one machine. */
  private final class Machine implements TimeSource {
    private final boolean isSuspendable;
    volatile Duration error;

    Machine(Duration error, boolean isSuspendable) {
      this.error = error;
      this.isSuspendable = isSuspendable;
    }

    @Override
    public Instant instant() {
      return trueTime().plus(error);
    }

    @Override
    public long nanoTime() {
      Skipped now = skipped;
      return System.nanoTime()
          + now.total().toNanos()
          - (isSuspendable ? now.suspended().toNanos() : 0);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {-48, 48})
  void jobsRunAtTheirTimeAfterTheClockIsCorrected(int errorHours) throws IOException {
    var machine = new Machine(Duration.ofHours(errorHours), false);
    try (var server = open(machine, settings())) {
      createQueue(server.api());
      publish(server.api(), "'value':'leased'");
      assertThat(take(server.api())).containsExactly("leased");

      machine.error = Duration.ZERO;

      assertThat(take(server.api())).as("the lease goes on").isEmpty();
      skip(HOUR);
      assertThat(finish(server.api())).containsExactly("leased");
      assertJobsRunAtTheirTime(server.api());
      assertTimesAreTrue(server.api(), "before-restart");
      assertCommitTimesAreTrue(server.api(), "before-restart");
    }
    try (var server = open(machine, settings())) {
      eventually(() -> server.api().get("/queue/q").ok(200));
      assertJobsRunAtTheirTime(server.api());
      assertTimesAreTrue(server.api(), "after-restart");
    }
  }

  @Test
  void aSuspensionCountsForDueTimesButKeepsEventsAndTheirIds() throws IOException {
    try (var server = open(new Machine(Duration.ZERO, true), settings())) {
      Api api = server.api();
      createQueue(api);
      publish(api, "'id':'a','value':'delayed','delay_ms':" + HOUR_MS);
      post(api, "/producer", "{'name':'p'}").ok(201);
      JsonNode producers = api.get("/producer").ok(200);

      suspend(Duration.ofDays(365));

      assertThat(finish(api)).containsExactly("delayed");
      assertThat(api.get("/producer").ok(200).findValue("created_at"))
          .isNotNull()
          .isEqualTo(producers.findValue("created_at"));
      post(api, "/events", "{'topic':'t','id':'a','value':'delayed','delay_ms':" + HOUR_MS + "}");
      assertThat(api.get("/events?topic=t&partition=0").ok(200).required("events")).hasSize(1);
    }
  }

  @Test
  void loweringTheRetentionAfterDowntimeIsRefusedIfDeadLettersWouldExpire() throws IOException {
    var machine = new Machine(Duration.ZERO, false);
    try (var server = open(machine, settings())) {
      createQueue(server.api());
      publish(server.api(), "'value':'dead'");
      JsonNode taken = post(server.api(), "/queue/q/take", "{'wait_ms':50000}").ok(200);
      post(server.api(), "/queue/q/ack", "{'reject':" + taken.get("lease") + "}").ok(200);
    }
    skip(Duration.ofHours(10));
    try (var server = open(machine, settings())) {
      eventually(() -> server.api().get("/queue/q").ok(200));

      server.api().send("PATCH", "/topic/t", "{\"retention_hours\":2}").ok(409);
    }
  }

  @Test
  void aJobIsNotEarlyAfterTheClockHasPassedItsDueTimeAndReturned() throws IOException {
    var machine = new Machine(Duration.ZERO, false);
    try (var server = open(machine, settings())) {
      Api api = server.api();
      createQueue(api);
      publish(api, "'value':'waits','delay_ms':" + HOUR_MS);
      machine.error = Duration.ofDays(365);
      publish(api, "'value':'plain'");

      machine.error = Duration.ZERO;

      eventually(() -> assertThat(finish(api)).containsExactly("plain"));
      skip(HOUR.plusMinutes(1));
      assertThat(finish(api)).containsExactly("waits");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {-48, 48})
  void aRestoreContinuesDueTimesLeasesAndRetentionAfterACorrectedClock(int errorHours)
      throws IOException {
    var machine = new Machine(Duration.ofHours(errorHours), false);
    try (var server =
        open(machine, settings().withBucket(TestBucketSettings.of(new MemoryStore())))) {
      Api api = server.api();
      createQueue(api);
      machine.error = Duration.ZERO;
      publish(api, "'value':'leased'");
      assertThat(take(api)).containsExactly("leased");
      publish(api, "'value':'delayed','delay_ms':" + 2 * HOUR_MS);
      server.deployment().onlineClusters().getFirst().backup().backUpNow(false);
      server.deployment().deleteCluster("c");

      var newest = new BackupSelector(Optional.empty(), Optional.empty(), Optional.empty(), false);
      assertThat(
              new TestRestores(server.services().restoreBackup())
                  .cluster(newest, false, false, RestoreProgress.NONE)
                  .toOptional())
          .isPresent();

      eventually(() -> assertThat(take(api)).isEmpty());
      skip(HOUR);
      assertThat(finish(api)).containsExactly("leased");
      skip(HOUR);
      assertThat(finish(api)).containsExactly("delayed");
      assertJobsRunAtTheirTime(api);
      skip(Duration.ofHours(25));
      eventually(() ->
          assertThat(api.get("/events?topic=t&partition=0").ok(200).required("events")).isEmpty());
    }
  }

  @Test
  void oneNodeThatIsSuspendedOrWrongMovesNoJobAndIsReported() throws Exception {
    var odd = new Machine(Duration.ZERO, true);
    try (var nodes =
        EmbeddedNodes.bootstrap(
            directory,
            settings(),
            Build.CURRENT,
            new Machine(Duration.ZERO, false),
            new Machine(Duration.ZERO, false),
            odd)) {
      nodes.createCluster("c");
      post(nodes.api(1), "/topic", "{'name':'t','partitions':3}").ok(201);
      post(nodes.api(1), "/queue", "{'name':'q','topics':['t']}").ok(201);
      eventually(() ->
          assertThat(nodes.api(1).get("/topic/t").ok(200).findValuesAsString("leader"))
              .contains("3"));

      suspend(Duration.ofHours(3));
      assertJobsRunAtTheirTime(nodes);
      eventually(() ->
          assertThat(clockOf(nodes, 1).millis())
              .as("the ages agree")
              .isCloseTo(clockOf(nodes, 3).millis(), within(60_000L)));

      for (String direction : List.of("ahead of", "behind")) {
        odd.error = Duration.ofHours(direction.equals("behind") ? -3 : 3);
        assertJobsRunAtTheirTime(nodes);
        assertTimesAreTrue(nodes.api(3), direction.replace(' ', '-'));
        eventually(() ->
            assertThat(nodes.api(1).get("/health/ready").text())
                .contains("the clock of node 3 is 10800 s " + direction));
      }
      odd.error = Duration.ZERO;
      eventually(
          () -> assertThat(nodes.api(1).get("/health/ready").text()).doesNotContain("clock"));
    }
  }

  /** Publishes through the odd node and through another, to the partition that each node leads. */
  private void assertJobsRunAtTheirTime(EmbeddedNodes nodes) {
    awaitTrueTime(nodes);
    for (int partition = 0; partition < 3; partition++) {
      for (int node : List.of(1, 3)) {
        publish(
            nodes.api(node),
            "'partition':%d,'value':'j','delay_ms':%d".formatted(partition, HOUR_MS));
      }
    }
    assertThat(finish(nodes.api(1))).isEmpty();
    assertThat(finish(nodes.api(3))).isEmpty();
    skip(HOUR.plusMinutes(1));
    awaitTrueTime(nodes);
    List<String> delivered = new ArrayList<>();
    eventually(() -> {
      delivered.addAll(finish(nodes.api(3)));
      assertThat(delivered).hasSize(6);
    });
  }

  /** Skipped time reaches the other nodes with the next heartbeat. */
  private void awaitTrueTime(EmbeddedNodes nodes) {
    for (int node : nodes.ids()) {
      eventually(() -> assertIsNow(Instant.ofEpochMilli(clockOf(nodes, node).wallMs())));
    }
  }

  private static GuardedClock clockOf(EmbeddedNodes nodes, int node) {
    return nodes.deployment(node).onlineClusters().getFirst().clock();
  }

  private void assertJobsRunAtTheirTime(Api api) {
    publish(api, "'value':'past','due_at':'%s'".formatted(trueTime().minusSeconds(300)));
    publish(api, "'value':'future','due_at':'%s'".formatted(trueTime().plus(HOUR)));
    publish(api, "'value':'delay','delay_ms':" + HOUR_MS);
    assertThat(finish(api)).containsExactly("past");
    skip(HOUR.minusMinutes(10));
    assertThat(finish(api)).isEmpty();
    skip(Duration.ofMinutes(11));
    assertThat(finish(api)).containsExactlyInAnyOrder("future", "delay");
  }

  private void assertTimesAreTrue(Api api, String name) {
    assertIsNow(
        post(
                api,
                "/topic",
                "{'name':'%s','partitions':1,'timestamp_type':'log_append_time'}".formatted(name))
            .ok(201),
        "created_at");
    post(api, "/producer", "{'name':'p'}").ok(201);
    assertIsNow(api.get("/producer").ok(200), "created_at");
    post(api, "/topic", "{'name':'%s-plain','partitions':1}".formatted(name)).ok(201);
    for (String topic : List.of(name, name + "-plain")) {
      post(api, "/events", "{'topic':'%s','value':1}".formatted(topic)).ok(201);
      JsonNode events = api.get("/events?partition=0&topic=" + topic).ok(200);
      assertIsNow(Instant.ofEpochMilli(events.findValue("timestamp").asLong()));
    }
  }

  private void assertCommitTimesAreTrue(Api api, String topic) {
    JsonNode consumer = api.get("/events?topic=" + topic).ok(200).get("consumer_id");
    post(api, "/offset", "{'consumer_id':%s}".formatted(consumer)).ok(200);

    assertIsNow(
        await()
            .ignoreExceptionsInstanceOf(SQLException.class) // its tables may not exist yet
            .until(this::commitTimeInCatalog, Optional::isPresent)
            .orElseThrow());
  }

  private Optional<Instant> commitTimeInCatalog() throws SQLException {
    Path catalog = directory.resolve("c/broker-1/catalog.db");
    if (!Files.exists(catalog)) {
      return Optional.empty();
    }
    try (var connection = DriverManager.getConnection("jdbc:sqlite:" + catalog);
        var statement = connection.createStatement();
        var rows = statement.executeQuery("SELECT created_at FROM offset_commitments")) {
      return rows.next() ? Optional.of(Instant.parse(rows.getString(1))) : Optional.empty();
    }
  }

  private void assertIsNow(JsonNode response, String field) {
    assertIsNow(Instant.parse(response.findValue(field).asString()));
  }

  private void assertIsNow(Instant time) {
    assertThat(time).isCloseTo(trueTime(), within(5, ChronoUnit.MINUTES));
  }

  private Instant trueTime() {
    return Instant.now().plus(skipped.total());
  }

  private void skip(Duration time) {
    skipped = new Skipped(skipped.total().plus(time), skipped.suspended());
  }

  private void suspend(Duration time) {
    skipped = new Skipped(skipped.total().plus(time), skipped.suspended().plus(time));
  }

  private EmbeddedDeployment open(Machine machine, BrokerSettings settings) throws IOException {
    var address =
        new ServerAddress("127.0.0.1", 8080, TestDeployment.kafkaWithoutDefaultPort("127.0.0.1"));
    Deployment deployment =
        Deployment.open(
            TestDeployment.config(
                List.of(directory),
                address,
                new SystemDisk(),
                machine,
                settings,
                DiskReserve.automatic()),
            Optional::empty);
    return new EmbeddedDeployment(
        deployment,
        TestHttpConfigs.loopback(),
        EmbeddedDeployment.startServices(deployment, machine, Map.of()));
  }

  private static BrokerSettings settings() {
    return new BrokerSettings(
        StableLeaders.settings(),
        100,
        50,
        EmbeddedDeployment.RETENTION_INTERVAL,
        /* catalogInterval= */ Duration.ofSeconds(1));
  }

  private static void createQueue(Api api) {
    post(api, "/cluster", "{'name':'c','num_brokers':1}").ok(201);
    post(api, "/topic", "{'name':'t','partitions':1,'retention_hours':24}").ok(201);
    post(api, "/queue", "{'name':'q','topics':['t'],'lease_ms':1800000}").ok(201);
  }

  private static void publish(Api api, String fields) {
    post(api, "/events", "{'topic':'t'," + fields + "}").ok(201);
  }

  private static List<String> take(Api api) {
    return post(api, "/queue/q/take", "{'wait_ms':0}").ok(200).findValuesAsString("value");
  }

  /** Takes and accepts the jobs that are due, and returns their values. */
  private static List<String> finish(Api api) {
    List<String> values = new ArrayList<>();
    while (true) {
      JsonNode taken = post(api, "/queue/q/take", "{'wait_ms':0,'max_events':10}").ok(200);
      if (taken.required("events").isEmpty()) {
        return values;
      }
      values.addAll(taken.findValuesAsString("value"));
      post(api, "/queue/q/ack", "{'accept':" + taken.get("lease") + "}").ok(200);
    }
  }

  private static Api.Response post(Api api, String path, String body) {
    return api.send("POST", path, body.replace('\'', '"'));
  }
}
