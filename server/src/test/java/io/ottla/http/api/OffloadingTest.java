package io.ottla.http.api;

import static io.ottla.http.api.TieredTopic.EVENTS;
import static io.ottla.http.api.TieredTopic.eventually;
import static io.ottla.http.api.TieredTopic.range;
import static io.ottla.http.api.TieredTopic.valuesOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.runtime.FaultInjectingDisk;
import io.ottla.http.api.DamagedBucket.Damage;
import io.ottla.platform.disk.DiskSpace;
import io.ottla.storage.bucket.TestBucketSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the conditions under which the bucket becomes the only copy of a segment. */
@Tag("merge")
class OffloadingTest {
  private static final String ENABLE = "{\"configs\":{\"remote.storage.enable\":true}}";

  private final DamagedBucket bucket = new DamagedBucket();

  @TempDir private Path directory;

  @Test
  void fullDiskOffloadsOnlyTheTopicsThatAskForIt() throws IOException {
    var disk = new FaultInjectingDisk();
    try (var server = EmbeddedDeployment.open(directory, disk, Optional.of(bucket.settings()))) {
      Api api = server.api();
      api.post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
      TieredTopic older = TieredTopic.create(api, "older");
      TieredTopic chosen = TieredTopic.create(api, "chosen");
      api.send("PATCH", "/topic/chosen", ENABLE).ok(200);

      disk.setSpace(_ -> new DiskSpace(150L << 20, 1L << 30));

      chosen.awaitOffloaded();
      assertThat(older.sizes("remote_bytes")).containsOnly(0L);
    }
  }

  @Test
  void topicOverridesTheDefaultsOfTheServer() throws IOException {
    try (var server = DamagedBucket.create(directory, bucket.settings())) {
      Api api = server.api();
      TieredTopic.create(api, "disabled");
      TieredTopic.create(api, "later");
      TieredTopic.create(api, "default");
      api.send("PATCH", "/topic/disabled", "{\"configs\":{\"remote.storage.enable\":false}}")
          .ok(200);
      api.send("PATCH", "/topic/later", "{\"configs\":{\"local.retention.ms\":3600000}}").ok(200);
    }

    try (var server = DamagedBucket.open(directory, TieredTopic.eagerSettings(bucket.store))) {
      Api api = server.api();
      eventually(() -> api.get("/topic/default").ok(200));
      new TieredTopic(api, "default").awaitOffloaded();
      assertThat(new TieredTopic(api, "disabled").sizes("remote_bytes")).containsOnly(0L);
      assertThat(new TieredTopic(api, "later").sizes("remote_bytes")).containsOnly(0L);

      api.send("PATCH", "/topic/later", "{\"configs\":{\"local.retention.ms\":0}}").ok(200);

      new TieredTopic(api, "later").awaitOffloaded();
    }
  }

  @Test
  void offloadingIsRefusedWithoutABucket() throws IOException {
    try (var server = EmbeddedDeployment.open(directory)) {
      Api api = server.api();
      api.post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
      api.post("/topic", "{\"name\":\"t\"}").ok(201);

      assertThat(api.send("PATCH", "/topic/t", ENABLE).text()).contains("has no bucket");
    }
  }

  @Test
  void flippedBitInAnUploadedSegmentLosesNoEvent() throws IOException {
    try (var server =
        DamagedBucket.create(
            directory,
            TestBucketSettings.withLocalRetention(bucket.settings(), Optional.empty()))) {
      TieredTopic topic = TieredTopic.create(server.api(), "t");
      DamagedBucket.awaitSnapshot(server, topic, 4);
      bucket.damageSegment(Damage.FLIPPED_BIT, topic, 0);
    }

    try (var server = DamagedBucket.open(directory, TieredTopic.eagerSettings(bucket.store))) {
      var topic = new TieredTopic(server.api(), "t");
      eventually(() -> assertThat(topic.sizes("remote_bytes")).anyMatch(bytes -> bytes > 2000));

      assertThat(valuesOf(topic.read("offset=0"))).isEqualTo(range(0, EVENTS));
    }
  }
}
