package io.ottla.http.api;

import static io.ottla.http.api.MetricsPage.awaitProblem;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.runtime.FaultInjectingDisk;
import io.ottla.platform.disk.DiskSpace;
import io.ottla.platform.time.GuardedClock;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.monitoring.ProblemScope;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import tools.jackson.databind.JsonNode;

/** Tests {@code GET /problems} and {@code GET /disks}. */
@Tag("merge")
@Execution(ExecutionMode.SAME_THREAD)
class ProblemsTest {
  private static final FaultInjectingDisk DISK = new FaultInjectingDisk();

  @AutoClose private static EmbeddedDeployment server;
  private static Api api;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    setFreeMegabytes(900);
    server = EmbeddedDeployment.open(directory, DISK);
    api = server.api();
    post("/cluster", "{'name':'c1','num_brokers':1}").ok(201);
    post("/cluster", "{'name':'c10','num_brokers':1}").ok(201);
  }

  @Test
  void deadLettersAreAProblemOfTheirQueueUntilTheyAreDiscarded() {
    Instant start = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    createQueueWithDeadLetter("mails");

    JsonNode problem = api.get("/problems?type=queue&name=mails").ok(200).at("/problems/0");

    assertThat(problem.toString())
        .contains(
            "\"code\":\"dead_letters\",\"severity\":\"warning\"",
            "\"resource\":{\"type\":\"queue\",\"cluster\":\"c1\",\"name\":\"mails\"}",
            "ottla job list --state dead --by-error --cluster c1 mails");
    assertThat(Instant.parse(problem.required("since").asString())).isBetween(start, Instant.now());
    assertThat(codes("cluster=c10")).isEmpty();
    assertThat(codes("type=webhook&name=mails")).isEmpty();
    api.send("PATCH", "/queue/mails", "{\"paused\":true}").ok(200);
    assertThat(codes("name=mails")).containsExactly("dead_letters", "paused");
    post("/queue/mails/discard", "{'all':true}").ok(200);
    assertThat(codes("name=mails")).containsExactly("paused");
  }

  @Test
  void callerSeesOnlyTheProblemsOfWhatItMayDescribe() {
    createQueueWithDeadLetter("secret");
    createLaggingGroup("private");
    post(
            "/incoming-webhook",
            "{'name':'hidden','topic':'secret','verification':'github','secret':'0123456789abcdef'}")
        .ok(201);
    post("/ingest/hidden", "{}").ok(401);

    assertThat(namesSeenBy("admin")).contains("secret", "private", "hidden", "");
    awaitProblem("group_lagging", api, "private");
    awaitProblem("rejecting_requests", api, "hidden");
    assertThat(namesSeenBy("consume:private")).containsExactly("private");
    assertThat(namesSeenBy("consume:private@other")).isEmpty();
    assertThat(namesSeenBy("consume:other")).isEmpty();
    assertThat(namesSeenBy("consume:c10/*")).isEmpty();
  }

  @Test
  void fullDiskIsOneErrorOfItsClusterAfterAWarning() {
    String cluster = "cluster=c1&type=cluster";
    try {
      setFreeMegabytes(150);
      awaitCodes(cluster, "disk_low");
      awaitProblem("disk_low", api, "c1");

      setFreeMegabytes(90);
      awaitCodes(cluster, "publishing_rejected");
      awaitProblem("publishing_rejected", api, "c1");

      JsonNode since = api.get("/problems?" + cluster).ok(200).at("/problems/0/since");
      assertThat(since.isString()).isTrue();
    } finally {
      setFreeMegabytes(900);
      awaitCodes("type=cluster");
    }
  }

  @Test
  void fullDiskOfOneBrokerOfThreeIsAWarning(@TempDir Path directory) throws IOException {
    var disk = new FaultInjectingDisk();
    try (var three = EmbeddedDeployment.open(directory, disk)) {
      three.api().post("/cluster", "{\"name\":\"c3\",\"num_brokers\":3}").ok(201);

      disk.setSpace(path ->
          new DiskSpace(path.endsWith("broker-1") ? 90_000_000 : 900_000_000, 1_000_000_000));

      awaitProblem("disk_full", three.api(), "c3");
    }
  }

  @Test
  void fullDiskIsAnErrorBeforeTheFirstCluster(@TempDir Path directory) throws IOException {
    var disk = new FaultInjectingDisk();
    try (var empty = EmbeddedDeployment.open(directory, disk)) {
      disk.setSpace(_ -> new DiskSpace(90_000_000, 1_000_000_000));
      empty.api().post("/topic", "{\"name\":\"first\"}").problem(507, "disk_full");

      assertThat(empty.api().get("/problems").ok(200).at("/problems/0").toString())
          .contains("publishing_rejected", "cannot create a cluster", "disk_reserve");

      disk.setSpace(_ -> new DiskSpace(900_000_000, 1_000_000_000));
      assertThat(empty.api().get("/problems").ok(200).get("problems")).isEmpty();
    }
  }

  @Test
  void resourcesWithoutALeaderAreReportedAsNotChecked() {
    post("/topic", "{'cluster':'c10','name':'down','partitions':1}").ok(201);
    post("/queue", "{'cluster':'c10','name':'down','topics':['down']}").ok(201);
    post("/cluster/c10/brokers/1/stop?force=true", "{}").ok(200);
    try {
      assertThat(codes("cluster=c10")).startsWith("cluster_unavailable").contains("broker_down");
      assertThat(api.get("/problems?cluster=c10").ok(200).at("/problems/0").toString())
          .contains("ottla recover", "ottla node recover-cells");
      assertThat(codes("cluster=c10&type=queue&name=down")).containsExactly("not_checked");
      assertThat(codes("cluster=c10&type=group")).containsExactly("not_checked");
      assertThat(codes("cluster=c1")).doesNotContain("not_checked", "broker_down");
      assertThat(api.get("/transaction?cluster=c10").text()).contains("no_leader");
      awaitProblem("cluster_unavailable", api, "c10");
      awaitProblem("broker_down", api, "c10");
      awaitProblem("not_checked", api, "c10");
    } finally {
      post("/cluster/c10/brokers/1/start", "{}").ok(200);
      awaitCodes("cluster=c10");
    }
  }

  @Test
  void invalidScopeIsAnError() {
    api.get("/problems?type=queue&name=").invalid("name");
    api.get("/problems?type=queues").invalid("type");
    api.get("/problems?cluster=none").problem(404, "cluster_not_found");
  }

  @Test
  void diskListsJournalsAndTheLargestTopicsAndASizeLimitExplainsItself() {
    post("/topic", "{'name':'large','partitions':1,'compression':'none'}").ok(201);
    post("/events?topic=large", "{'value':'" + "x".repeat(100_000) + "'}").ok(201);

    JsonNode disk = api.get("/disks").ok(200).at("/disks/0");

    assertThat(disk.at("/largest_topics/0/name").asString()).isEqualTo("large");
    assertThat(disk.at("/largest_topics/0/size_bytes").asLong()).isBetween(100_000L, 101_000L);
    assertThat(disk.get("event_bytes").asLong()).isGreaterThan(100_000);
    assertThat(disk.get("journal_bytes").asLong()).isPositive();
    assertThat(disk.get("free_bytes").asLong()).isEqualTo(900_000_000);
    assertThat(api.get("/topic/large").ok(200).has("retention_note")).isFalse();
    assertThat(
            api.send("PATCH", "/topic/large", "{\"retention_bytes\":2048}")
                .ok(200)
                .path("retention_note")
                .asString(""))
        .contains("although the size limit is 2.0 KiB", "whole segments");
  }

  @Test
  void diskBehindASymbolicLinkListsItsTopics(@TempDir Path directory) throws IOException {
    Path volume = Files.createDirectory(directory.resolve("volume"));
    Path link = Files.createSymbolicLink(directory.resolve("link"), volume);
    try (var linked = EmbeddedDeployment.open(link.resolve("data"))) {
      linked.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
      linked.api().post("/topic", "{\"name\":\"orders\"}").ok(201);
      linked.api().post("/events?topic=orders", "{\"value\":1}").ok(201);

      JsonNode disk = linked.api().get("/disks").ok(200).at("/disks/0");

      assertThat(disk.get("journal_bytes").asLong()).isPositive();
      assertThat(disk.get("largest_topics").toString()).contains("orders");
    }
  }

  private static void createQueueWithDeadLetter(String name) {
    post("/topic", "{'name':'%s','partitions':1}".formatted(name)).ok(201);
    post("/queue", "{'name':'%s','topics':['%s']}".formatted(name, name)).ok(201);
    post("/events?topic=" + name, "{'value':1}").ok(201);
    JsonNode job = post("/queue/" + name + "/take", "{'wait_ms':50000}").ok(200);
    post("/queue/" + name + "/ack", "{'reject':'" + job.get("lease").asString() + "'}").ok(200);
  }

  private static void createLaggingGroup(String name) {
    post("/topic", "{'name':'%s','partitions':1}".formatted(name)).ok(201);
    post("/events?topic=" + name, "{'value':1}").ok(201);
    api.get(
            "/events?topic=%s&group=%s&auto_commit=false&session_timeout_ms=600000"
                .formatted(name, name))
        .ok(200);
    GuardedClock clock = server.deployment().clusters().getFirst().clock();
    clock.catchUpTo(clock.millis() + Duration.ofMinutes(2).toMillis());
    awaitCodes("name=" + name, "group_lagging");
  }

  private static List<String> namesSeenBy(String permissions) {
    return server
        .services()
        .describeProblems(Permissions.parse(permissions))
        .list(ProblemScope.ALL, List.of("insecure"))
        .problems()
        .stream()
        .map(problem -> problem.resource().name())
        .toList();
  }

  private static void setFreeMegabytes(long free) {
    DISK.setSpace(_ -> new DiskSpace(free * 1_000_000, 1_000_000_000));
  }

  private static List<String> codes(String query) {
    return api.get("/problems?" + query).ok(200).findValuesAsString("code");
  }

  private static void awaitCodes(String query, String... expected) {
    await().untilAsserted(() -> assertThat(codes(query)).containsExactly(expected));
  }

  private static Api.Response post(String path, String body) {
    return api.post(path, body.replace('\'', '"'));
  }
}
