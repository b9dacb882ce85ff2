package io.ottla.cluster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.cluster.serving.append.Event;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Clusters.StopMode;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.service.produce.ProduceEvents.ProduceResult;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests elections that fail because votes cannot be persisted, for example on a full disk. */
@Tag("merge")
class VoteWriteFailureTest {

  @TempDir private Path data;

  @Test
  void electsLeaderOnceVotesCanBePersistedAgain() throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c1", 3);
      deployment.createTopic("t", 3);
      assertThat(publish(deployment, HangTimeout.DURATION)).isInstanceOf(ServiceResult.Ok.class);
      List<Path> blockers = blockVoteWrites();

      new Clusters(deployment.deployment()).stopBroker("c1", 1, StopMode.CRASH, Consent.FORCE);
      await()
          .during(Duration.ofSeconds(3))
          .until(() ->
              publish(deployment, Duration.ofMillis(100)) instanceof ServiceResult.Rejected<?>);
      for (Path blocker : blockers) {
        Files.delete(blocker);
      }

      await().until(() -> publish(deployment, HangTimeout.DURATION) instanceof ServiceResult.Ok<?>);
      await().until(() -> runningBrokers(deployment) == 2);
    }
  }

  private static long runningBrokers(TestDeployment deployment) {
    return deployment.deployment().onlineClusters().getFirst().brokers().stream()
        .filter(broker -> broker.state() == BrokerState.RUNNING)
        .count();
  }

  /**
   * Makes vote writes fail by creating directories at the paths of their temporary files. Returns
   * those directories.
   */
  private List<Path> blockVoteWrites() throws IOException {
    List<Path> blockers = new ArrayList<>();
    for (int broker = 1; broker <= 3; broker++) {
      try (Stream<Path> groups = Files.list(data.resolve("c1/broker-" + broker + "/raft"))) {
        for (Path group : groups.toList()) {
          if (Files.exists(group.resolve("current/raft-meta"))) {
            blockers.add(Files.createDirectory(group.resolve("current/raft-meta.tmp")));
          }
        }
      }
    }
    assertThat(blockers).hasSize(12);
    return blockers;
  }

  /** Publishes one event to the partition whose initial leader is broker 1. */
  private static ServiceResult<ProduceResult> publish(TestDeployment deployment, Duration timeout) {
    ByteBuffer bytes = ByteBuffer.wrap("x".getBytes(StandardCharsets.UTF_8));
    var event = new Event(0, null, bytes, List.of(), Event.NO_TIMESTAMP);
    return new ProduceEvents(deployment.deployment(), InstantSource.system())
        .produce(
            new ProduceRequest(Optional.empty(), "t", List.of(event), timeout, Optional.empty()));
  }
}
