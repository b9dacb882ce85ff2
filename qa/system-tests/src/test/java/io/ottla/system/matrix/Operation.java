package io.ottla.system.matrix;

import static io.ottla.system.matrix.MatrixAssertions.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;

/**
 * A row of the matrix. The server may reject a change to a topic, so cells find the response in
 * {@link TestTopic#lastChange}.
 */
enum Operation {
  /** Retention removes all that it may, and is then set back to a week. */
  RETENTION,
  /** Compaction is enabled. Cells wait for its effect. */
  COMPACTION,
  /** All events are deleted. */
  DELETE_RECORDS,
  /** The topic is deleted, and another one of the same name is created. */
  RECREATE_TOPIC,
  /** The topic grows from one partition to three. */
  ADD_PARTITIONS,
  /** The topic is backed up, deleted and restored. */
  RESTORE,
  /** The server is killed, loses its data directory, and is restored from its bucket. */
  RESTORE_CLUSTER,
  /** Closed segments are offloaded, and a restart then empties all caches. */
  OFFLOAD,
  /** The server shuts down cleanly and starts again. */
  RESTART,
  /** The server is killed, and then each broker in turn loses its disk and is rebuilt. */
  CRASH_AND_REBUILD,
  /** Free disk space is below the reserve, and stays there while the cells are verified. */
  DISK_FULL,
  /** Cells search the topic. */
  SEARCH,
  /** A stream of server-sent events is opened at offset 0, and stays open. */
  STREAM,
  /** Cells try to use the feature's objects with other tokens. */
  FOREIGN_ACCESS,
  /** Another token holds as much replicated state as it can, in every data group. */
  STATE_LIMITS;

  void perform(MatrixServer server, List<Feature> features) throws Exception {
    switch (this) {
      case RETENTION -> {
        forEach(features, feature -> feature.topic.alter("{'retention_hours':0.001,'force':true}"));
        forEach(features, Operation::awaitRetention);
        forEach(features, feature -> feature.topic.alter("{'retention_hours':168}").expect(200));
      }
      case COMPACTION -> {
        forEach(features, Feature::allowCompaction);
        forEach(
            features, feature -> feature.topic.alter("{'cleanup_policy':'compact','force':true}"));
      }
      case DELETE_RECORDS -> forEach(features, feature -> feature.topic.deleteEvents());
      case RECREATE_TOPIC -> forEach(features, feature -> feature.topic.recreate());
      case ADD_PARTITIONS ->
          forEach(
              features,
              feature -> feature.topic.alter("{'partitions':3,'force':true}").expect(200));
      case RESTORE -> forEach(features, feature -> feature.topic.backUpAndRestore(""));
      case RESTORE_CLUSTER -> server.loseDiskAndRestore();
      case OFFLOAD -> {
        server.restart("--tiering-local-retention=0s", "--backup-interval=200ms");
        forEach(features, feature -> awaitOffloading(feature.topic));
        server.restart();
      }
      case RESTART -> server.restart();
      case CRASH_AND_REBUILD -> server.crashAndRebuild();
      case DISK_FULL -> server.restartWithFullDisk();
      case STREAM -> forEach(features, feature -> feature.topic.openStream());
      case STATE_LIMITS -> new StateFiller(server).fill();
      case SEARCH, FOREIGN_ACCESS -> {}
    }
  }

  /** Ends a condition that would make other rows fail. */
  void undo(MatrixServer server) throws Exception {
    if (this == DISK_FULL) {
      server.restart();
    }
  }

  private static void awaitRetention(Feature feature) throws Exception {
    TestTopic topic = feature.topic;
    topic.lastChange().expect(200);
    eventually(() ->
        assertThat(topic.offset("start_offset"))
            .isGreaterThanOrEqualTo(
                Math.min(feature.heldOffset(), topic.offset("last_stable_offset"))));
  }

  /** One snapshot has all closed segments of a partition, so they are offloaded together. */
  private static void awaitOffloading(TestTopic topic) throws Exception {
    if (topic.hasOffloadableSegment()) {
      eventually(() -> assertThat(topic.offset("replica_details/0/remote_bytes")).isPositive());
    }
  }

  private interface Step {
    void apply(Feature feature) throws Exception;
  }

  private static void forEach(List<Feature> features, Step step) throws Exception {
    for (Feature feature : features) {
      step.apply(feature);
    }
  }
}
