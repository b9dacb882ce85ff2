package io.ottla.cluster.runtime;

import static io.ottla.cluster.runtime.TestDeployment.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.serving.append.Event;
import io.ottla.service.admin.TopicRequest;
import io.ottla.service.admin.Topics;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AlterTopicTest {
  @TempDir Path data;

  @Test
  void concurrentChangesToDifferentSettingsAreAllApplied() throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c1", 1);
      deployment.createTopic("t", 1);
      var topics = new Topics(deployment.deployment());
      for (int i = 1; i <= 20; i++) {
        long retentionBytes = i;
        int maxRecordBytes = i;
        var retentionUpdate =
            CompletableFuture.runAsync(
                () ->
                    topics.alter(
                        alterRequest(OptionalLong.of(retentionBytes), OptionalInt.empty())),
                Thread::startVirtualThread);
        topics.alter(alterRequest(OptionalLong.empty(), OptionalInt.of(maxRecordBytes)));
        retentionUpdate.join();

        TopicConfig config =
            deployment
                .deployment()
                .onlineClusters()
                .getFirst()
                .view()
                .topic("t")
                .orElseThrow()
                .config();
        assertThat(config.retentionBytes()).isEqualTo(retentionBytes);
        assertThat(config.maxRecordBytes()).isEqualTo(maxRecordBytes);
      }
    }
  }

  /** Otherwise the old settings could delete events that are published after the response. */
  @Test
  void leadersApplyChangeBeforeAlterReturns() throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c1", 1);
      var id = new PartitionId(deployment.createTopic("t", 1).topicId(), 0);
      var topics = new Topics(deployment.deployment());
      LeaderReplica leader = leaderReplica(deployment);
      for (int i = 1; i <= 20; i++) {
        topics.alter(alterRequest(OptionalLong.of(i), OptionalInt.empty()));

        assertThat(leader.configs().get(id).retentionBytes()).isEqualTo(i);
      }
    }
  }

  @Test
  void enforcesSmallRetentionBytesWithDefaultSegmentSize() throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c1", 1);
      UUID id = deployment.createTopic("t", 1).topicId();
      new Topics(deployment.deployment())
          .alter(alterRequest(OptionalLong.of(1_000_000), OptionalInt.empty()));
      var produce = new ProduceEvents(deployment.deployment(), InstantSource.system());
      byte[] randomBytes = new byte[100_000];
      new Random(1).nextBytes(randomBytes);
      var event = new Event(0, null, ByteBuffer.wrap(randomBytes), List.of(), Event.NO_TIMESTAMP);

      for (int i = 0; i < 30; i++) {
        value(
            produce.produce(
                new ProduceRequest(
                    Optional.empty(),
                    "t",
                    List.of(event),
                    HangTimeout.DURATION,
                    Optional.empty())));
      }

      await()
          .untilAsserted(() ->
              assertThat(
                      leaderReplica(deployment).reader().logInfo(id, 0).orElseThrow().sizeBytes())
                  .isBetween(1_000_000L, 1_300_000L));
    }
  }

  private static LeaderReplica leaderReplica(TestDeployment deployment) {
    return TestDeployment.awaitLeaderReplica(
        deployment.deployment().onlineClusters().getFirst().dataGroup(1));
  }

  private static TopicRequest alterRequest(
      OptionalLong retentionBytes, OptionalInt maxRecordBytes) {
    return new TopicRequest(
        Optional.empty(),
        "t",
        OptionalInt.empty(),
        config ->
            config
                .withRetentionBytes(retentionBytes.orElse(config.retentionBytes()))
                .withMaxRecordBytes(maxRecordBytes.orElse(config.maxRecordBytes())));
  }
}
