package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.storage.bucket.FaultyStore;
import io.ottla.storage.bucket.FaultyStore.Fault;
import io.ottla.storage.bucket.MemoryStore;
import java.io.IOException;
import java.nio.file.Path;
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
  void outageIsVisibleUntilItEnds() throws IOException {
    try (var server = EmbeddedDeployment.openWithBucket(directory, store)) {
      Api api = server.api();
      api.post("/cluster", CLUSTER).ok(201);
      api.post("/cluster/c1/backup", "{}").ok(200);

      store.inject(Fault.UNAVAILABLE);
      api.post("/topic", "{\"name\":\"t\"}").ok(201);
      await()
          .atMost(EmbeddedNodes.TIMEOUT)
          .untilAsserted(
              () -> {
                assertThat(backup(api).toString()).contains("failing", "injected fault");
                assertThat(backup(api).get("lag_ms").asLong()).isPositive();
                assertThat(durability(api))
                    .contains("its backup is failing, and the newest restore point");
                assertThat(api.get("/metrics").text())
                    .contains("ottla_backup_failing{cluster=\"c1\"} 1");
              });
      api.delete("/backup/c1").problem(503, "bucket_unavailable");

      store.heal();
      await()
          .atMost(EmbeddedNodes.TIMEOUT)
          .untilAsserted(
              () ->
                  assertThat(durability(api))
                      .contains("can be restored from the bucket", "up to date"));
    }
  }

  @Test
  void backupCanBeDeletedOnlyIfNoClusterUsesIt() throws IOException {
    try (var server = EmbeddedDeployment.openWithBucket(directory, store)) {
      Api api = server.api();
      api.post("/cluster", CLUSTER).ok(201);
      api.post("/cluster/c1/backup", "{}").ok(200);
      api.delete("/backup/c1?force=true").problem(409, "backup_in_use");
      assertThat(api.delete("/cluster/c1").status()).isEqualTo(204);
      await()
          .atMost(EmbeddedNodes.TIMEOUT)
          .until(() -> backup(api).get("state").asString().equals("deleted"));

      api.post("/restore", "{\"drill\":true}").ok(201);
      assertThat(api.get("/restore").ok(200).get("state").asString()).isEqualTo("succeeded");
      assertThat(backup(api).get("state").asString()).isEqualTo("drill");
      api.delete("/backup/c1").problem(409, "backup_in_use");
      assertThat(api.delete("/cluster/c1").status()).isEqualTo(204);

      assertThat(api.delete("/backup/c1").status()).isEqualTo(204);
      assertThat(objects.list("")).isEmpty();
      api.post("/restore", "{}").problem(404, "backup_not_found");
      assertThat(api.get("/restore").ok(200).get("state").asString()).isEqualTo("failed");
    }
  }

  @Test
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

  @ParameterizedTest
  @CsvSource({
    "/restore?at=yesterday, at",
    "/restore?from=relative, from",
    "/restore?from=s3:/name, from",
    "/restore?topics=, topics",
    "/restore?topics=t&drill=true, drill",
    "/restore?into=c&take_over=true, take_over",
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
    assertThat(api.get("/backup?from=" + directory.resolve("none")).ok(200).get("error").asString())
        .contains("does not exist");
  }
}
