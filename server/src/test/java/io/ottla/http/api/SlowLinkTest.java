package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.storage.bucket.SlowLinkStore;
import io.ottla.storage.bucket.TestBucketSettings;
import io.ottla.testkit.LoadPause;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the backup on a connection that is 1.3 times as fast as a low rate of writes. */
@Tag("soak")
class SlowLinkTest {
  private static final int EVENT_BYTES = 16 << 10;
  private static final int EARLIER_EVENTS = 48;
  private static final int EVENTS_PER_SECOND = 4;
  private static final int LINK_BYTES_PER_SECOND = EVENT_BYTES * EVENTS_PER_SECOND * 13 / 10;

  /** The upload of the segment takes several times as long. */
  private static final Duration S3_TIMEOUT = Duration.ofSeconds(5);

  private static void publish(Api api, int events) {
    String event = "{\"topic\":\"t\",\"value\":\"%s\"}".formatted("x".repeat(EVENT_BYTES));
    for (int i = 0; i < events; i++) {
      api.post("/events", event).ok(201);
    }
  }

  /** Keeps the rate even if some publishes are late. */
  private static void publishUntil(Api api, AtomicBoolean isDone) throws InterruptedException {
    for (long dueNanos = System.nanoTime(); !isDone.get(); ) {
      publish(api, 1);
      dueNanos += Duration.ofSeconds(1).dividedBy(EVENTS_PER_SECOND).toNanos();
      LoadPause.pause(Duration.ofNanos(dueNanos - System.nanoTime()));
    }
  }

  @Test
  void snapshotAndWalAreUploadedWhileTheWritesContinue(@TempDir Path directory) throws Exception {
    var isDone = new AtomicBoolean();
    try (var store = new SlowLinkStore(S3_TIMEOUT);
        var server =
            EmbeddedDeployment.open(
                directory,
                TestDeployment.productionSettings().withBucket(TestBucketSettings.of(store)));
        var executor = Executors.newVirtualThreadPerTaskExecutor()) {
      Api api = server.api();
      api.post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
      api.post("/topic", "{\"name\":\"t\",\"partitions\":1,\"compression\":\"none\"}").ok(201);
      publish(api, EARLIER_EVENTS);
      DamagedBucket.backUp(api, "").ok(200);
      store.limitTo(LINK_BYTES_PER_SECOND);
      publish(api, 1);
      Future<?> writes =
          executor.submit(() -> {
            publishUntil(api, isDone);
            return null;
          });
      try {
        var identity = server.deployment().onlineClusters().getFirst().identity();
        ClusterArchive archive = ClusterArchive.of(store, identity);
        DamagedBucket.archiverOf(server).requestSnapshot(1);

        await()
            .pollInterval(Duration.ofSeconds(1))
            .untilAsserted(() ->
                assertThat(archive.newest().orElseThrow().groups().get(1).snapshot().mutableBytes())
                    .as("%s", DamagedBucket.status(api))
                    .isGreaterThan((EARLIER_EVENTS + 1) * EVENT_BYTES));
        DamagedBucket.backUp(api, "").ok(200);
        assertThat(DamagedBucket.status(api).required("state").asString()).isEqualTo("active");
      } finally {
        isDone.set(true);
      }
      writes.get();
    }
  }
}
