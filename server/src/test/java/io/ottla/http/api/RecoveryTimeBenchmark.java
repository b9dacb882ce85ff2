package io.ottla.http.api;

import static io.ottla.cluster.runtime.TestDeployment.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.backup.ClusterArchiver;
import io.ottla.cluster.backup.archive.GroupCut;
import io.ottla.cluster.backup.restore.RestoreProgress;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.admin.backup.BackupSelector;
import io.ottla.service.admin.backup.RestoreBackup;
import io.ottla.service.admin.backup.TestRestores;
import io.ottla.storage.bucket.BucketSettings;
import io.ottla.storage.bucket.DirectoryStore;
import io.ottla.storage.bucket.FaultyStore;
import io.ottla.storage.bucket.TestBucketSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Measures the restore of three brokers with 1 GiB of local events and 160 offloaded segments, from
 * a bucket that takes 30 ms per request. Runs only if selected by name.
 *
 * <p>With the default segment size, that many segments hold 20 GiB. Here they are small. Their size
 * has no effect, because the benchmark fails if the restore reads one.
 */
class RecoveryTimeBenchmark {
  private static final Duration REQUEST_LATENCY = Duration.ofMillis(30);
  private static final int LOCAL_MIB = Integer.getInteger("ottla.restore.mib", 1024);
  private static final int OFFLOADED_SEGMENTS = 160;
  private static final int EVENT_BYTES = 8192;
  private static final int EVENTS_PER_REQUEST = 80;

  @Test
  void restore(@TempDir Path directory) throws IOException {
    Path bucket = directory.resolve("bucket");
    String offloadedTopicId;
    List<JsonNode> endOffsets;
    try (var server =
        open(directory.resolve("lost"), TieredTopic.eagerSettings(new DirectoryStore(bucket)))) {
      offloadedTopicId = fillOffloadedTopic(server.api());
    }
    try (var server =
        open(directory.resolve("lost"), TestBucketSettings.of(new DirectoryStore(bucket)))) {
      endOffsets = fillLocalTopic(server);
    }
    new SystemDisk().deleteTree(directory.resolve("lost"));
    var slow = new FaultyStore(new DirectoryStore(bucket));
    slow.addLatency(REQUEST_LATENCY);

    try (var server = open(directory.resolve("restored"), TestBucketSettings.of(slow))) {
      var newest = new BackupSelector(Optional.empty(), Optional.empty(), Optional.empty(), false);
      var restores = new TestRestores(server.services().restoreBackup());
      measure(
          "a cluster of " + LOCAL_MIB + " MiB",
          slow,
          () -> restores.cluster(newest, true, false, RestoreProgress.NONE));

      assertThat(
              slow.requests().stream()
                  .map(FaultyStore.Request::key)
                  .filter(key -> key.contains(offloadedTopicId))
                  .distinct())
          .as("only the active segment, which may also be uploaded again")
          .hasSizeBetween(1, 2);
      assertThat(server.api().get("/topic/local").ok(200).findValues("end_offset"))
          .isEqualTo(endOffsets);
      assertThat(
              new TieredTopic(server.api(), "old").read("max_events=1").ok(200).required("events"))
          .hasSize(1);

      var request =
          new RestoreBackup.RestoreRequest(
              Optional.empty(),
              List.of("old"),
              Optional.of("copy"),
              Optional.empty(),
              false,
              false);
      measure(
          "its offloaded topic of 100 MiB",
          slow,
          () -> restores.topics(newest, request, RestoreProgress.NONE));
    }
  }

  private static void measure(
      String label, FaultyStore bucket, Supplier<ServiceResult<?>> restore) {
    int earlierRequests = bucket.requests().size();
    Duration startCpu = cpuTime();
    long startNanos = System.nanoTime();
    value(restore.get());
    System.out.printf(
        Locale.ROOT,
        "restored %s: %.1f s, %.1f s of CPU, %d requests%n",
        label,
        (System.nanoTime() - startNanos) / 1e9,
        cpuTime().minus(startCpu).toMillis() / 1e3,
        bucket.requests().size() - earlierRequests);
  }

  private static String fillOffloadedTopic(Api api) {
    api.post("/cluster", "{\"name\":\"c\",\"num_brokers\":3}").ok(201);
    createTopic(api, "old", 1, 1 << 20);
    for (int i = 0; i <= OFFLOADED_SEGMENTS; i++) {
      publish(api, "old", 0);
    }
    var topic = new TieredTopic(api, "old");
    TieredTopic.eventually(
        () -> assertThat(topic.sizes("local_bytes")).allMatch(bytes -> bytes < 1 << 20));
    return topic.id();
  }

  /** Leaves half of the events in snapshots, and half in the WAL. Returns the end offsets. */
  private static List<JsonNode> fillLocalTopic(EmbeddedDeployment server) {
    Api api = server.api();
    TieredTopic.eventually(() -> api.get("/health/ready").ok(200));
    createTopic(api, "local", 3, 128 << 20);
    ClusterArchiver backup = server.deployment().onlineClusters().getFirst().backup();
    long requests = Math.ceilDiv((long) LOCAL_MIB << 20, EVENTS_PER_REQUEST * EVENT_BYTES);
    for (int i = 0; i < requests; i++) {
      publish(api, "local", i % 3);
      if (i == requests / 2) {
        for (GroupCut cut : backup.backUpNow(false).groups()) {
          backup.requestSnapshot(cut.group());
          await()
              .atMost(Duration.ofMinutes(3))
              .until(() ->
                  backup.backUpNow(false).groups().get(cut.group()).snapshot().index()
                      >= cut.index());
        }
      }
    }
    backup.backUpNow(false);
    return api.get("/topic/local").ok(200).findValues("end_offset");
  }

  private static void createTopic(Api api, String name, int partitions, int segmentBytes) {
    api.post(
            "/topic",
            "{\"name\":\"%s\",\"partitions\":%s,\"segment_bytes\":%s,\"compression\":\"none\"}"
                .formatted(name, partitions, segmentBytes))
        .ok(201);
  }

  private static void publish(Api api, String topic, int partition) {
    String event =
        "{\"partition\":" + partition + ",\"value\":\"" + "x".repeat(EVENT_BYTES) + "\"}";
    String events = String.join(",", Collections.nCopies(EVENTS_PER_REQUEST, event));
    api.post("/events", "{\"topic\":\"" + topic + "\",\"events\":[" + events + "]}").ok(201);
  }

  private static EmbeddedDeployment open(Path directory, BucketSettings bucket) throws IOException {
    return EmbeddedDeployment.open(
        directory, TestDeployment.productionSettings().withBucket(bucket));
  }

  private static Duration cpuTime() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
  }
}
