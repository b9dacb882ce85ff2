package io.ottla.http.api;

import static io.ottla.http.api.TieredTopic.eventually;
import static io.ottla.http.api.TieredTopic.valuesOf;
import static io.ottla.service.monitoring.ProblemAssertions.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.backup.restore.BackupCopier;
import io.ottla.cluster.backup.restore.RestoreProgress;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.storage.bucket.MemoryStore;
import io.ottla.storage.bucket.ObjectInfo;
import io.ottla.storage.bucket.ObjectStore;
import io.ottla.storage.bucket.TestBucketSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests that a second server with the same bucket cannot destroy the first one's events. */
@Tag("merge")
class SecondServerTest {
  private final MemoryStore store = new MemoryStore();

  @TempDir private Path directory;

  private EmbeddedDeployment open(String name, ObjectStore bucket) throws IOException {
    return open(directory.resolve(name), bucket, Duration.ofMillis(500));
  }

  static EmbeddedDeployment open(Path data, ObjectStore bucket, Duration retention)
      throws IOException {
    Duration interval = Duration.ofMillis(100);
    return EmbeddedDeployment.open(
        data,
        new BrokerSettings(ReplicationSettings.production(), 100, 50, interval, interval)
            .withBucket(
                TestBucketSettings.withBackupRetention(
                    TieredTopic.eagerSettings(bucket), retention)));
  }

  static void createHistory(Api api) {
    api.post("/cluster", "{\"name\":\"c\",\"num_brokers\":1}").ok(201);
    TieredTopic.create(api, "t").awaitOffloaded();
    api.post("/cluster/c/backup", "{}").ok(200);
  }

  static void assertHistoryIsReadable(Api api) {
    eventually(() ->
        assertThat(valuesOf(new TieredTopic(api, "t").read("offset=0")))
            .isEqualTo(TieredTopic.range(0, TieredTopic.EVENTS)));
  }

  @Test
  void oneOffBackupInTheBucketIsNotContinuedByARestore() throws IOException {
    MemoryStore copy = new MemoryStore();
    try (var production = open("production", store)) {
      createHistory(production.api());
    }
    BackupCopier.copy(
        store, copy, Optional.empty(), Optional.empty(), RestoreProgress.NONE, _ -> {});
    List<ObjectInfo> before = copy.list("");

    try (var replacement = open("replacement", copy)) {
      assertThat(replacement.api().restore("{}").text()).contains("\\\"from\\\"", "expire");
      assertThat(copy.list("")).isEqualTo(before);

      replacement.api().restore("take_over=true", "{}").ok(201);
      assertHistoryIsReadable(replacement.api());
    }
  }

  @Test
  void restoreFromElsewhereTakesNoNameThatALiveBackupHas() throws IOException {
    Path copy = directory.resolve("copy");
    try (var production = open(directory.resolve("production"), store, Duration.ofDays(1));
        var staging = open("staging", store)) {
      createHistory(production.api());
      production.api().post("/cluster/c/backup?to=" + copy, "{}").ok(200);

      staging.api().restore("from=" + copy, "{}").problem(409, "cluster_exists");

      staging.api().restore("drill=true&from=" + copy, "{}").ok(201);
      staging.api().delete("/cluster/c").ok(204);
      assertThat(store.listDirectories("")).hasSize(1);
      production.api().delete("/cluster/c").ok(204);
      eventually(() -> assertThat(staging.api().get("/backup").text()).contains("deleted"));
      String deleted = store.listDirectories("").getFirst();
      staging.api().restore("from=" + copy, "{}").ok(201);
      staging.api().post("/cluster/c/backup", "{}").ok(200);
      production.api().restore("cluster=" + deleted, "{}").problem(409, "cluster_exists");
    }
  }

  @Test
  void onlyTheServerThatChecksABackupListsItsDamage() throws IOException {
    Path copy = directory.resolve("copy");
    try (var production = open(directory.resolve("production"), store, Duration.ofDays(1));
        var staging = open("staging", store)) {
      createHistory(production.api());
      production.api().post("/cluster/c/backup?to=" + copy, "{}").ok(200);

      assertThat(damageOf(production.api().get("/backup"))).isEqualTo("[]");
      assertThat(damageOf(production.api().post("/backup/list?from=" + copy, "{}")))
          .isEqualTo("null");
      assertThat(damageOf(staging.api().get("/backup"))).isEqualTo("null");
      staging.api().restore("drill=true", "{}").ok(201);
      assertThat(damageOf(staging.api().get("/backup"))).isEqualTo("null");
    }
  }

  private static String damageOf(Api.Response listing) {
    return listing.ok(200).required("clusters").required(0).required("damage").toString();
  }

  @Test
  void idleServerIsNotTakenOverWithoutForce() throws IOException {
    try (var production = open(directory.resolve("production"), store, Duration.ofDays(1));
        var staging = open("staging", store)) {
      createHistory(production.api());

      assertThat(staging.api().restore("{}").text()).contains("heartbeat", "take_over");

      production.api().post("/cluster/c/backup", "{}").ok(200);
      staging.api().restore("take_over=true", "{}").ok(201);
    }
  }

  @Test
  void plainBackupIsRestoredAndDeletedWithoutALease() throws IOException {
    try (var replacement = open(directory.resolve("replacement"), store, Duration.ofDays(1))) {
      Api api = replacement.api();
      try (var production = open(directory.resolve("production"), store, Duration.ofDays(1))) {
        production.api().post("/cluster", "{\"name\":\"c\",\"num_brokers\":1}").ok(201);
        production.api().post("/cluster/c/backup", "{}").ok(200);
        api.restore("{}").problem(429, "backup_running");
      }

      api.restore("{}").ok(201);
      api.post("/cluster/c/backup", "{}").ok(200);

      assertThat(objects("/lease/")).isEmpty();
      api.delete("/cluster/c").ok(204);
      eventually(() -> assertThat(api.get("/backup").text()).contains("deleted"));
      api.delete("/backup/c").ok(204);
      assertThat(store.list("")).isEmpty();
    }
  }

  @Test
  void eventsOfAStoppedServerSurviveAnyCleanUpUntilItIsRetired() throws IOException {
    try (var production = open("production", store)) {
      createHistory(production.api());
    }
    List<ObjectInfo> segments = objects("/segment/");
    try (var staging = open("staging", store)) {
      Api api = staging.api();
      api.restore("{}").ok(201);
      api.delete("/topic/t").ok(204);
      awaitCollection(api, store, store.listDirectories("").getFirst());
      assertThat(objects("/segment/")).containsAnyElementsOf(segments);
      api.delete("/cluster/c").ok(204);
      eventually(() -> assertThat(api.get("/backup").text()).contains("deleted"));
      api.delete("/backup/c").problem(409, "backup_in_use");

      try (var production = open("production", store)) {
        assertHistoryIsReadable(production.api());
        eventually(() -> assertThat(lease(api).get("state").asString()).isEqualTo("fenced"));
        api.delete("/backup/c/leases/" + lease(api).get("holder").asString())
            .problem(409, "backup_in_use");
      }

      String target = "/backup/c/leases/" + lease(api).get("holder").asString() + "?";
      PlanAssertions.assertPredicts(
          "retireLeaseHolder",
          query -> api.delete(target + query).text(),
          () -> lease(api).get("holder"),
          "data_deleted=1");
      assertThat(api.get("/backup/c/leases").ok(200).get("leases")).isEmpty();
      api.delete("/backup/c?force=true").ok(204);
      assertThat(store.list("")).isEmpty();
    }
  }

  @Test
  void movedServerWarnsOfDeletedEventsUntilItsPreviousHolderIsRetired() throws IOException {
    Duration retention = Duration.ofDays(1);
    String holder;
    try (var server = open(directory.resolve("before"), store, retention)) {
      createHistory(server.api());
      holder = lease(server.api()).get("holder").asString();
      assertThat(erasureWarning(server.api())).isEmpty();
    }
    Files.move(directory.resolve("before"), directory.resolve("after"));

    try (var server = open(directory.resolve("after"), store, retention)) {
      Api api = server.api();
      eventually(() -> assertThat(erasureWarning(api)).contains(holder, "ottla backup retire"));
      eventually(() -> assertThat(erasureMetric(api)).endsWith(" 1.0"));

      eventually(() -> api.delete("/backup/c/leases/" + holder).ok(204));

      eventually(
          () -> assertThat(erasureWarning(api) + erasureMetric(api)).matches("ottla_.* 0.0"));
    }
  }

  @Test
  void backupOfADeletedClusterRaisesTheMetricUntilItIsDeleted() throws IOException {
    try (var server = open("production", store)) {
      Api api = server.api();
      api.post("/cluster", "{\"name\":\"c\",\"num_brokers\":1}").ok(201);
      api.post("/cluster/c/backup", "{}").ok(200);
      api.delete("/cluster/c").ok(204);

      eventually(() -> assertThat(erasureMetric(api)).endsWith(" 1.0"));
      eventually(() -> assertThat(erasureWarning(api)).contains("ottla backup delete c-"));
      assertProblem(
          "backup_erasure_overdue", api.get("/problems").ok(200).findValuesAsString("code"));

      api.delete("/backup/c?force=true").ok(204);
      eventually(() -> assertThat(erasureMetric(api)).isEmpty());
    }
  }

  private static String erasureWarning(Api api) {
    return api.get("/backup").ok(200).at("/clusters/0/erasure_warning").stringValueOpt().orElse("");
  }

  private static String erasureMetric(Api api) {
    return api.get("/metrics")
        .text()
        .lines()
        .filter(line -> line.startsWith("ottla_backup_erasure_overdue{cluster=\"c\"}"))
        .findAny()
        .orElse("");
  }

  @Test
  void undoNeverRestoresTheEventsOfAnotherServer() throws IOException {
    Duration retention = Duration.ofDays(1);
    try (var production = open(directory.resolve("production"), store, retention)) {
      createHistory(production.api());
    }
    String stagingTime;
    try (var staging = open(directory.resolve("staging"), store, retention)) {
      staging.api().restore("{}").ok(201);
      eventually(() -> staging.api().post("/events", "{\"topic\":\"t\",\"value\":-1}").ok(201));
      stagingTime = staging.api().post("/cluster/c/backup", "{}").ok(200).get("time").asString();
    }
    try (var production = open(directory.resolve("production"), store, retention)) {
      Api api = production.api();
      assertHistoryIsReadable(api);
      api.delete("/topic/t").ok(204);

      api.restore("topics=t&at=" + stagingTime, "{}").problem(409, "backup_fenced");
      api.restore("topics=t&as=fenced", "{}").ok(201);
      new TieredTopic(api, "fenced").awaitReadableFrom(0);

      api.post("/cluster/c/backup?take_over=true", "{}").ok(200);
      Api.Response undo = api.restore("topics=t", "{}");
      undo.problem(409, "backup_fenced");
      String ownTime = undo.text().replaceFirst("(?s).*with \\W+at\\W+ (\\S+Z).*", "$1");
      api.restore("topics=t&at=" + ownTime, "{}").ok(201);
      assertHistoryIsReadable(api);
    }
  }

  @Test
  void restoreOfATopicElsewhereLeavesTheNameAndTheUndoToItsCluster() throws IOException {
    try (var production = open(directory.resolve("production"), store, Duration.ofDays(1));
        var staging = open("staging", store)) {
      createHistory(production.api());

      assertThat(staging.api().restore("topics=t", "{}").text())
          .contains("cluster_exists", "\\\"into\\\"");
      staging.api().restore("topics=t&into=test", "{}").ok(201);
      staging.api().post("/cluster/test/backup", "{}").ok(200);

      production.api().delete("/topic/t").ok(204);
      production.api().restore("topics=t", "{}").ok(201);
      assertHistoryIsReadable(production.api());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void eventsOfAStoppedServerSurviveAnyCleanUpOnItsClone(boolean isImage) throws IOException {
    try (var production = open("production", store)) {
      createHistory(production.api());
    }
    copyData(directory.resolve("production"), directory.resolve("clone"), isImage);

    try (var clone = open("clone", store)) {
      Api api = clone.api();
      assertHistoryIsReadable(api);
      api.delete("/topic/t").ok(204);
      api.post("/cluster/c/backup", "{}").ok(200);
      awaitCollection(api, store, store.listDirectories("").getFirst());
      api.delete("/cluster/c").ok(204);
      eventually(() -> assertThat(api.get("/backup").text()).contains("deleted"));
      api.delete("/backup/c").problem(409, "backup_in_use");
    }

    try (var production = open("production", store)) {
      assertHistoryIsReadable(production.api());
    }
  }

  /** An unrecognized copy has the lease of its original, which is deleted with the cluster. */
  @Test
  void backupWithOffloadedSegmentsIsDeletedOnlyByForce() throws IOException {
    try (var server = open(directory, store, Duration.ofDays(1))) {
      Api api = server.api();
      createHistory(api);
      api.delete("/cluster/c").ok(204);
      eventually(() -> assertThat(api.get("/backup").text()).contains("deleted"));

      assertThat(api.delete("/backup/c").text()).contains("backup_in_use", "offloaded");
      api.delete("/backup/c?force=true").ok(204);
    }
  }

  /**
   * Copies the data directory of a stopped server.
   *
   * @param isImage whether the copy gets the inode numbers, as that of a disk does
   */
  static void copyData(Path original, Path copy, boolean isImage) throws IOException {
    if (isImage) {
      copyTree(Files.move(original, copy), original);
    } else {
      copyTree(original, copy);
    }
  }

  private static void copyTree(Path from, Path to) throws IOException {
    try (Stream<Path> paths = Files.walk(from)) {
      for (Path path : paths.toList()) {
        Files.copy(path, to.resolve(from.relativize(path)));
      }
    }
  }

  private static JsonNode lease(Api api) {
    JsonNode leases = api.get("/backup/c/leases").ok(200).get("leases");
    assertThat(leases).hasSize(1);
    return leases.get(0);
  }

  private List<ObjectInfo> objects(String part) {
    return store.list("", "", Integer.MAX_VALUE).stream()
        .filter(object -> object.key().contains(part))
        .toList();
  }

  /** Waits until a whole garbage collection has run after all current snapshots have expired. */
  static void awaitCollection(Api api, MemoryStore bucket, String backup) throws IOException {
    String prefix = backup + "/snapshot/1/";
    for (int pass = 0; pass < 2; pass++) {
      List<ObjectInfo> snapshots = bucket.list(prefix);
      api.post("/topic", "{\"name\":\"" + UUID.randomUUID() + "\",\"partitions\":1}").ok(201);
      eventually(() -> assertThat(bucket.list(prefix)).doesNotContainAnyElementsOf(snapshots));
    }
  }
}
