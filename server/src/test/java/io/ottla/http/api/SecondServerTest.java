package io.ottla.http.api;

import static io.ottla.http.api.TieredTopic.eventually;
import static io.ottla.http.api.TieredTopic.valuesOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.restore.BackupCopier;
import io.ottla.cluster.restore.RestoreProgress;
import io.ottla.cluster.runtime.BrokerSettings;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.storage.bucket.MemoryStore;
import io.ottla.storage.bucket.ObjectInfo;
import io.ottla.storage.bucket.ObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a second server with the same bucket cannot destroy the first one's events. */
@Tag("merge")
class SecondServerTest {
  private final MemoryStore store = new MemoryStore();

  @TempDir private Path directory;

  private EmbeddedDeployment open(String name, ObjectStore bucket) throws IOException {
    Duration interval = Duration.ofMillis(100);
    return EmbeddedDeployment.open(
        directory.resolve(name),
        new BrokerSettings(ReplicationSettings.production(), 100, 50, interval, interval)
            .withBucket(
                TieredTopic.eagerSettings(bucket).withBackupRetention(Duration.ofMillis(500))));
  }

  private static void createHistory(Api api) {
    api.post("/cluster", "{\"name\":\"c\",\"num_brokers\":1}").ok(201);
    TieredTopic.create(api, "t").awaitOffloaded();
    api.post("/cluster/c/backup", "{}").ok(200);
  }

  private static void assertHistoryIsReadable(Api api) {
    eventually(
        () ->
            assertThat(valuesOf(new TieredTopic(api, "t").read("offset=0")))
                .isEqualTo(TieredTopic.range(0, TieredTopic.EVENTS)));
  }

  @Test
  void oneOffBackupInTheBucketIsNotContinuedByARestore() throws IOException {
    MemoryStore copy = new MemoryStore();
    try (var production = open("production", store)) {
      createHistory(production.api());
    }
    assertThat(
            BackupCopier.copy(store, copy, Optional.empty(), Optional.empty(), RestoreProgress.NONE)
                .toOptional())
        .isPresent();
    List<ObjectInfo> before = copy.list("");

    try (var replacement = open("replacement", copy)) {
      assertThat(replacement.api().post("/restore", "{}").text()).contains("--from", "expire");
      assertThat(copy.list("")).isEqualTo(before);

      replacement.api().post("/restore?take_over=true", "{}").ok(201);
      assertHistoryIsReadable(replacement.api());
    }
  }
}
