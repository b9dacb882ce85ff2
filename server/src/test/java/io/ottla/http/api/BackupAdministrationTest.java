package io.ottla.http.api;

import static io.ottla.http.api.TieredTopic.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.backup.restore.SavedBuckets;
import io.ottla.cluster.node.membership.Build;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.storage.bucket.BucketSettings;
import io.ottla.storage.bucket.FaultyStore;
import io.ottla.storage.bucket.FaultyStore.Fault;
import io.ottla.storage.bucket.MemoryStore;
import io.ottla.storage.bucket.Operation;
import io.ottla.storage.bucket.TestBucketSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** Tests how backups are listed, monitored and deleted over HTTP. */
class BackupAdministrationTest {
  private static final String CLUSTER = "{\"name\":\"c1\",\"num_brokers\":1}";

  @RegisterExtension static final SharedDeployment WITHOUT_BUCKET = new SharedDeployment();

  private final MemoryStore objects = new MemoryStore();
  private final FaultyStore store = new FaultyStore(objects);

  @TempDir private Path directory;

  private static JsonNode backup(Api api) {
    return api.get("/backup").ok(200).get("clusters").get(0);
  }

  private static String durability(Api api) {
    return api.get("/cluster/c1").ok(200).get("durability").asString();
  }

  @Test
  @Tag("soak")
  void outageIsVisibleUntilItEnds() throws IOException {
    try (var server = EmbeddedDeployment.openWithBucket(directory, store)) {
      Api api = server.api();
      api.post("/cluster", CLUSTER).ok(201);
      api.post("/cluster/c1/backup", "{}").ok(200);

      store.inject(Fault.UNAVAILABLE);
      api.post("/topic", "{\"name\":\"t\"}").ok(201);
      await()
          .untilAsserted(() -> {
            assertThat(backup(api).toString()).contains("failing", "injected fault");
            assertThat(backup(api).get("lag_ms").asLong()).isPositive();
            assertThat(durability(api))
                .contains("its backup is failing, and the newest restore point");
            assertThat(api.get("/metrics").text())
                .contains("ottla_backup_failing{cluster=\"c1\"} 1");
          });
      MetricsPage.awaitProblem("backup_failing", api, "c1");
      assertThat(backup(api).get("newest_restore_point").isString()).isTrue();
      api.delete("/backup/c1").problem(503, "bucket_unavailable");

      store.heal();
      await()
          .untilAsserted(() ->
              assertThat(durability(api))
                  .contains("can be restored from the bucket", "up to date"));
    }
  }

  @Test
  @Tag("soak")
  void backupCanBeDeletedOnlyIfNoClusterUsesIt() throws IOException {
    try (var server = EmbeddedDeployment.openWithBucket(directory, store)) {
      Api api = server.api();
      api.post("/cluster", CLUSTER).ok(201);
      api.post("/cluster/c1/backup", "{}").ok(200);
      api.delete("/backup/c1?force=true").problem(409, "backup_in_use");
      assertThat(api.delete("/cluster/c1").status()).isEqualTo(204);
      await().until(() -> backup(api).get("state").asString().equals("deleted"));

      api.restore("{\"drill\":true}").ok(201);
      assertThat(api.get("/restore").ok(200).findValuesAsString("state"))
          .containsExactly("succeeded");
      assertThat(backup(api).get("state").asString()).isEqualTo("drill");
      api.delete("/backup/c1").problem(409, "backup_in_use");
      assertThat(api.delete("/cluster/c1").status()).isEqualTo(204);

      assertThat(api.delete("/backup/c1").status()).isEqualTo(204);
      assertThat(objects.list("")).isEmpty();
      api.restore("{}").problem(404, "backup_not_found");
      assertThat(api.get("/restore").ok(200).findValuesAsString("state"))
          .containsExactly("failed", "succeeded");
    }
  }

  @Test
  void clientsCreateNoClusterWhileADeletedOneCanBeRestored() throws IOException {
    try (var server = EmbeddedDeployment.openWithBucket(directory, store)) {
      Api api = server.api();
      api.post("/cluster", CLUSTER).ok(201);
      api.post("/cluster/c1/backup", "{}").ok(200);
      assertThat(api.delete("/cluster/c1").status()).isEqualTo(204);
      await().until(() -> backup(api).get("state").asString().equals("deleted"));

      api.post("/topic", "{\"name\":\"t\"}").problem(503, "not_ready");

      api.post("/cluster", CLUSTER).ok(201);
    }
  }

  @Test
  void backupOfAnOlderBuildIsListedAndDeletedOnlyByForce() throws IOException {
    MemoryStore old = SavedBuckets.read("/bucket-without-version.zip");
    int objectCount = old.list("").size();
    try (var server = EmbeddedDeployment.openWithBucket(directory, old)) {
      Api api = server.api();

      assertThat(backup(api).toString()).contains("\"main\"", "unsupported", "an older build");
      assertThat(api.post("/topic", "{\"name\":\"t\"}").text()).contains("an older build");
      api.delete("/backup/main").problem(409, "backup_in_use");
      assertThat(old.list("")).hasSize(objectCount);

      assertThat(api.delete("/backup/main?force=true").status()).isEqualTo(204);
      assertThat(old.list("")).isEmpty();
    }
  }

  @Test
  @Tag("soak")
  void backupOfAnotherDeploymentIsDeletedOnlyByForce() throws IOException {
    try (var lost = EmbeddedDeployment.openWithBucket(directory.resolve("lost"), store)) {
      lost.api().post("/cluster", CLUSTER).ok(201);
      lost.api().post("/cluster/c1/backup", "{}").ok(200);
    }
    try (var server = EmbeddedDeployment.openWithBucket(directory.resolve("new"), store)) {
      Api api = server.api();
      JsonNode listed = backup(api);

      assertThat(listed.get("state").asString()).isEqualTo("detached");
      api.delete("/backup/c1").problem(409, "backup_in_use");
      assertThat(backup(api)).isEqualTo(listed);
      assertThat(api.delete("/backup/c1-" + listed.get("id").asString() + "?force=true").status())
          .isEqualTo(204);
      api.delete("/backup/c1").problem(404, "backup_not_found");
    }
  }

  @Test
  @Tag("soak")
  void failedGarbageCollectionIsVisibleWhileRestorePointsContinue() throws IOException {
    BucketSettings bucket =
        TestBucketSettings.withBackupRetention(TestBucketSettings.of(store), Duration.ofSeconds(1));
    try (var server = EmbeddedDeployment.open(directory, settings(bucket))) {
      Api api = server.api();
      api.post("/cluster", CLUSTER).ok(201);
      api.post("/cluster/c1/backup", "{}").ok(200);

      store.inject(
          Fault.UNAVAILABLE,
          request -> request.operation() == Operation.LIST && request.key().matches("c1-[^/]+/"));

      await()
          .untilAsserted(() -> {
            assertThat(backup(api).toString()).contains("active", "garbage collection failed");
            assertThat(api.get("/cluster/c1").text()).contains("\"has_error\":true");
            assertThat(api.get("/metrics").text())
                .contains("ottla_backup_failing{cluster=\"c1\"} 1");
          });
    }
  }

  @Test
  @Tag("soak")
  void anyNodeReportsTheProgressOfBackupCopyAndDeletion() throws Exception {
    InstantSource clock = InstantSource.system();
    store.inject(Fault.STALL, request -> request.key().contains("/segment/"));
    // Prevents snapshots until every data group has events.
    AtomicBoolean isAvailable = new AtomicBoolean();
    store.inject(Fault.UNAVAILABLE, _ -> !isAvailable.get());
    try (var nodes =
        EmbeddedNodes.bootstrap(
            directory,
            settings(TestBucketSettings.of(store)),
            Build.CURRENT,
            clock,
            clock,
            clock)) {
      nodes.createCluster("c1");
      Api api = nodes.api(nodes.controllerId() % 3 + 1);
      api.post("/topic", "{\"name\":\"t\",\"partitions\":3}").ok(201);
      for (int partition = 0; partition < 3; partition++) {
        api.post("/events", "{\"topic\":\"t\",\"value\":1,\"partition\":" + partition + "}")
            .ok(201);
      }
      isAvailable.set(true);

      // The metadata group's snapshot may be waiting behind a stalled one.
      assertProgress(
          api,
          "uploading snapshots, [34] left",
          () -> api.post("/cluster/c1/backup", "{}").ok(200));

      store.inject(Fault.STALL, request -> request.key().contains("/segment/"));
      assertProgress(
          api,
          "copying objects",
          () -> api.post("/cluster/c1/backup?to=" + directory.resolve("copy"), "{}").ok(200));

      assertThat(api.delete("/cluster/c1").status()).isEqualTo(204);
      await().until(() -> backup(api).get("state").asString().equals("deleted"));
      store.inject(Fault.STALL, request -> request.key().contains("/segment/"));
      assertProgress(
          api,
          "deleting objects",
          () -> assertThat(api.delete("/backup/c1?force=true").status()).isEqualTo(204));
    }
  }

  /** Broker 1 leads from node 2, while broker 2 is on another node and the controller has none. */
  @Test
  @Tag("soak")
  void backsUpAndRestoresAfterTheMetadataLeaderHasMoved() throws Exception {
    InstantSource clock = InstantSource.system();
    BrokerSettings settings = settings(TestBucketSettings.of(store));
    try (var nodes =
        EmbeddedNodes.bootstrap(directory, settings, Build.CURRENT, clock, clock, clock)) {
      nodes.createCluster("c1");
      nodes.api(1).post("/topic", "{\"name\":\"t\",\"partitions\":1}").ok(201);
      nodes.api(1).post("/events", "{\"topic\":\"t\",\"value\":1}").ok(201);
      nodes.moveBroker(2, nodes.addNode(directory, settings));
      nodes.moveBroker(1, 2);
      nodes.moveControllerTo(1);
      eventually(() ->
          assertThat(nodes.deployment(2).onlineClusters())
              .anyMatch(cluster -> cluster.locator().knownLeader(0).orElse(0) == 2));

      Api api = nodes.api(1);
      api.post("/cluster/c1/backup", "{}").ok(200);
      api.restore("{\"cluster\":\"c1\",\"topics\":\"t\",\"as\":\"copy\"}").ok(201);

      assertThat(api.get("/events?topic=copy&partition=0&offset=0").ok(200).get("events"))
          .hasSize(1);
    }
  }

  /** Checks the progress of a request that the store has stalled, and then lets it finish. */
  private void assertProgress(Api api, String phasePattern, Runnable request) {
    CompletableFuture<Void> response =
        CompletableFuture.runAsync(request, Thread::startVirtualThread);
    await()
        .failFast(() -> assertThat(response).isNotDone())
        .untilAsserted(() -> {
          JsonNode progress = api.get("/backup/c1/progress").ok(200);
          assertThat(progress.get("phase").asString()).matches(phasePattern);
          assertThat(progress.get("done_bytes").asLong())
              .isLessThan(progress.get("total_bytes").asLong());
        });
    store.heal();
    response.join();
    api.get("/backup/c1/progress").problem(404, "backup_not_found");
  }

  private static BrokerSettings settings(BucketSettings bucket) {
    Duration interval = Duration.ofMillis(200);
    return new BrokerSettings(ReplicationSettings.production(), 100, 50, interval, interval)
        .withBucket(TestBucketSettings.withBackupInterval(bucket, interval));
  }

  @ParameterizedTest
  @CsvSource({
    "/restore?at=yesterday, at",
    "/restore?from=relative, from",
    "/restore?from=s3:/name, from",
    "/restore?topics=, topics",
    "/restore?topics=t&drill=true, drill",
    "/restore?into=c&take_over=true, take_over",
    "/restore?topics=t&rewind=true, rewind",
    "/restore?rewind=true&at=2020-01-01T00:00:00Z, cluster",
    "/restore?rewind=true&cluster=c1, at",
    "/restore?commits=false, commits",
    "/restore?queues=replay, queues",
    "/cluster/c1/backup?to=/b&take_over=true, take_over"
  })
  void rejectsInvalidOrInapplicableFields(String target, String field) {
    WITHOUT_BUCKET.api().post(target, "{}").invalid(field);
  }

  @Test
  void explainsMissingBucket() {
    Api api = WITHOUT_BUCKET.api();

    api.get("/backup").problem(409, "no_bucket");
    api.delete("/backup/c1").problem(409, "no_bucket");
    api.get("/backup?from=" + directory.resolve("none")).invalid("from");
    assertThat(
            api.post("/backup/list?from=" + directory.resolve("none"), "{}")
                .ok(200)
                .get("error")
                .asString())
        .contains("does not exist");
  }
}
