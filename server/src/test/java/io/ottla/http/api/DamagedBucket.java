package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.backup.ClusterArchiver;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.cluster.backup.archive.Snapshot;
import io.ottla.cluster.runtime.FaultInjectingDisk;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.storage.bucket.BucketSettings;
import io.ottla.storage.bucket.FaultyStore;
import io.ottla.storage.bucket.MemoryStore;
import io.ottla.storage.bucket.ObjectInfo;
import io.ottla.storage.bucket.StoredObjects;
import io.ottla.storage.bucket.TestBucketSettings;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import tools.jackson.databind.JsonNode;

/** A bucket whose stored objects a test damages, and the servers that use it. Thread-safe. */
final class DamagedBucket {
  /** The ways in which an object is damaged. */
  enum Damage {
    FLIPPED_BIT,
    TRUNCATED,
    REMOVED
  }

  /** Lies within the first batch of a {@link TieredTopic}'s segment. */
  private static final int FIRST_BATCH_POSITION_BYTES = 200;

  final MemoryStore objects = new MemoryStore();
  final FaultyStore store = new FaultyStore(objects);

  /** Returns the default settings, except that restore points follow each other quickly. */
  BucketSettings settings() {
    return TestBucketSettings.of(store, Duration.ofMillis(100));
  }

  static EmbeddedDeployment open(Path directory, BucketSettings settings) throws IOException {
    return EmbeddedDeployment.open(directory, new FaultInjectingDisk(), Optional.of(settings));
  }

  /** Opens a new server, and creates cluster {@code c1} with one broker. */
  static EmbeddedDeployment create(Path directory, BucketSettings settings) throws IOException {
    EmbeddedDeployment server = open(directory, settings);
    server.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
    return server;
  }

  static ClusterArchiver archiverOf(EmbeddedDeployment server) {
    return server.deployment().onlineClusters().getFirst().backup();
  }

  static Api.Response backUp(Api api, String fields) {
    return api.post("/cluster/c1/backup", "{" + fields + "}");
  }

  /** Returns the entry of the only cluster in {@code GET /backup}. */
  static JsonNode status(Api api) {
    return api.get("/backup").ok(200).required("clusters").required(0);
  }

  /** Checks that a queue or webhook counts these jobs as lost, and none as skipped or waiting. */
  static void assertLostJobs(JsonNode queue, int count) {
    assertThat(queue.required("expired").asInt()).as("%s", queue).isEqualTo(count);
    assertThat(List.of("aborted", "filtered", "scheduled", "dead"))
        .allSatisfy(field -> assertThat(queue.required(field).asInt()).as(field).isZero());
    assertThat(queue.required("status").asString()).isEqualTo("losing_events");
  }

  /**
   * Waits for a committed snapshot in which a topic has this many local segments, with all the
   * events that it has now.
   */
  static Snapshot awaitSnapshot(EmbeddedDeployment server, TieredTopic topic, int segments)
      throws IOException {
    ClusterArchiver archiver = archiverOf(server);
    String id = topic.id();
    SegmentSummary newest =
        groupOf(server, topic).localLeader().orElseThrow().partitions().stream()
            .filter(partition -> partition.topicId().toString().equals(id))
            .flatMap(partition -> partition.segments().stream())
            .filter(segment -> segment.sizeBytes() > 0)
            .toList()
            .getLast();
    archiver.requestSnapshot(1);
    TieredTopic.eventually(() ->
        assertThat(archiver.committedSnapshot(1).stream().flatMap(s -> s.partitions().stream()))
            .filteredOn(partition -> partition.topicId().toString().equals(id))
            .filteredOn(partition -> partition.partition() >= 0) // not its id log
            .singleElement()
            .matches(partition -> partition.files().size() == segments)
            .matches(partition -> partition.objectOf(newest).isPresent()));
    return archiver.committedSnapshot(1).orElseThrow();
  }

  private static DataGroup groupOf(EmbeddedDeployment server, TieredTopic topic) {
    ServingCluster cluster = server.deployment().onlineClusters().getFirst();
    return cluster.dataGroup(cluster.view().topic(topic.name()).orElseThrow(), 0);
  }

  /** Waits until the bucket has the only copy of a topic's closed segments. */
  static void awaitOnlyCopy(EmbeddedDeployment server, TieredTopic topic) {
    topic.awaitOffloaded();
    DataGroup group = groupOf(server, topic);
    // Files are deleted after two checkpoints with an entry between them. A snapshot takes one.
    var noEffect = new DataCommand.RollSegment(UUID.fromString(topic.id()), 0, 0);
    TieredTopic.eventually(() -> {
      var _ = group.accumulator().submitAndAwait(List.of(noEffect));
      archiverOf(server).requestSnapshot(group.number());
      assertThat(group.localLeader().orElseThrow().partitions())
          .allMatch(partition -> partition.obsoleteBytes() == 0);
    });
  }

  /**
   * Waits until a restore point has a snapshot with all entries of the topic's group. No earlier
   * request for a snapshot can then cause another restore point.
   */
  static void awaitIdleBackup(EmbeddedDeployment server, TieredTopic topic) {
    int group = groupOf(server, topic).number();
    TieredTopic.eventually(() -> {
      archiverOf(server).requestSnapshot(group);
      RestorePoint point = assertDoesNotThrow(() -> archiverOf(server).backUpNow(false));
      assertThat(point.groups())
          .filteredOn(cut -> cut.group() == group)
          .singleElement()
          .matches(cut -> cut.snapshot().index() == cut.index());
    });
  }

  List<String> keysContaining(String text) throws IOException {
    return objects.list("").stream()
        .map(ObjectInfo::key)
        .filter(key -> key.contains(text))
        .toList();
  }

  /** Damages the objects of a segment of partition 0, at its first batch. */
  void damageSegment(Damage damage, TieredTopic topic, int baseOffset) throws IOException {
    List<String> keys = keysContaining("%s/0/%020d.log".formatted(topic.id(), baseOffset));
    assertThat(keys).isNotEmpty();
    for (String key : keys) {
      damage(damage, key, FIRST_BATCH_POSITION_BYTES);
    }
  }

  /** Flips a bit at a position, truncates the object there, or removes it. */
  void damage(Damage damage, String key, int positionBytes) throws IOException {
    byte[] bytes = StoredObjects.read(objects, key);
    switch (damage) {
      case FLIPPED_BIT -> {
        bytes[positionBytes] ^= 1;
        objects.overwrite(key, bytes);
      }
      case TRUNCATED -> objects.overwrite(key, Arrays.copyOf(bytes, positionBytes));
      case REMOVED -> objects.delete(key);
    }
  }

  /** Removes the objects of all clusters. */
  void empty() throws IOException {
    for (String key : keysContaining("/")) {
      objects.delete(key);
    }
  }
}
