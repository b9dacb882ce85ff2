package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.runtime.FaultInjectingDisk;
import io.ottla.platform.disk.DiskSpace;
import io.ottla.storage.bucket.MemoryStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a restore checks the space on the disks first, and needs none in the bucket. */
@Tag("merge")
class RestoreSpaceTest {
  private static final long MIB = 1 << 20;

  private final FaultInjectingDisk disk = new FaultInjectingDisk();

  /** A disk of 1,000 MiB has a reserve of 100 MiB. */
  private void setSpaceAboveReserve(long sizeMib) {
    disk.setSpace(_ -> new DiskSpace((100 + sizeMib) * MIB, 1_000 * MIB, (900 - sizeMib) * MIB));
  }

  @Test
  void restoreNeedsSpaceForAllReplicas(@TempDir Path data, @TempDir Path backups)
      throws IOException {
    try (var server = EmbeddedDeployment.open(data, disk, Optional.empty())) {
      Api api = server.api();
      api.post("/cluster", "{\"name\":\"c\",\"num_brokers\":3}").ok(201);
      api.post("/topic", "{\"name\":\"t\",\"partitions\":1,\"compression\":\"none\"}").ok(201);
      api.post("/events", "{\"topic\":\"t\",\"value\":\"" + "x".repeat(800_000) + "\"}").ok(201);
      TestBackup backup = TestBackup.create(api, "c", backups);
      setSpaceAboveReserve(2);

      Api.Response topic = backup.restore(api, "topics=t&as=u");
      api.delete("/cluster/c").ok(204);
      Api.Response cluster = backup.restore(api, "");

      assertThat(List.of(topic.status(), cluster.status())).containsExactly(507, 507);
      assertThat(List.of(topic.text(), cluster.text())).allMatch(text -> text.contains("3 MiB"));
      setSpaceAboveReserve(3);
      backup.restore(api, "").ok(201);
      backup.restore(api, "topics=t&as=u").ok(201);
    }
  }

  @Test
  void clusterIsRestoredFromAFullBucket(@TempDir Path directory) throws IOException {
    MemoryStore bucket = new MemoryStore();
    Duration retention = Duration.ofDays(1);
    try (var lost = SecondServerTest.open(directory.resolve("lost"), bucket, retention)) {
      SecondServerTest.createHistory(lost.api());
    }
    bucket.limitToCurrentSize();

    try (var replacement = SecondServerTest.open(directory.resolve("new"), bucket, retention)) {
      replacement.api().restore("{}").ok(201);

      SecondServerTest.assertHistoryIsReadable(replacement.api());
    }
  }
}
