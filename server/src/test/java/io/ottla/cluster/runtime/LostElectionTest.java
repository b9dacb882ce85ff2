package io.ottla.cluster.runtime;

import static io.ottla.cluster.runtime.TestDeployment.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.append.Event;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Clusters.StopMode;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.service.produce.ProduceEvents.ProduceResult;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Elections that die because a vote cannot be written, as on a full disk. */
class LostElectionTest {
  private static final Duration BACK_WITHIN = Duration.ofSeconds(20);

  @TempDir private Path data;

  @Test
  void aGroupWhoseVotesCouldNotBeWrittenElectsOnceTheyCan() throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c1", 3);
      deployment.createTopic("t", 3);
      assertThat(publish(deployment, Duration.ofSeconds(10))).isInstanceOf(ServiceResult.Ok.class);
      List<Path> obstacles = obstructVotes();

      value(new Clusters(deployment.deployment()).stopBroker("c1", 1, StopMode.CRASH));
      await()
          .during(Duration.ofSeconds(3))
          .atMost(Duration.ofSeconds(6))
          .until(
              () ->
                  publish(deployment, Duration.ofMillis(100)) instanceof ServiceResult.Rejected<?>);
      for (Path obstacle : obstacles) {
        Files.delete(obstacle);
      }

      await()
          .atMost(BACK_WITHIN)
          .until(() -> publish(deployment, Duration.ofMillis(500)) instanceof ServiceResult.Ok<?>);
      await().atMost(BACK_WITHIN).until(() -> running(deployment) == 2);
    }
  }

  private static long running(TestDeployment deployment) {
    return deployment.deployment().all().getFirst().brokers().stream()
        .filter(broker -> broker.state() == BrokerState.RUNNING)
        .count();
  }

  /** Directories where the votes' temporary files belong. */
  private List<Path> obstructVotes() throws IOException {
    List<Path> obstacles = new ArrayList<>();
    for (int broker = 1; broker <= 3; broker++) {
      try (Stream<Path> groups = Files.list(data.resolve("c1/broker-" + broker + "/raft"))) {
        for (Path group : groups.toList()) {
          if (Files.exists(group.resolve("current/raft-meta"))) {
            obstacles.add(Files.createDirectory(group.resolve("current/raft-meta.tmp")));
          }
        }
      }
    }
    assertThat(obstacles).hasSize(12);
    return obstacles;
  }

  /** To the partition whose group broker 1 leads. */
  private static ServiceResult<ProduceResult> publish(TestDeployment deployment, Duration timeout) {
    ByteBuffer bytes = ByteBuffer.wrap("x".getBytes(StandardCharsets.UTF_8));
    var event = new Event(0, null, bytes, List.of(), Event.NO_TIMESTAMP);
    return new ProduceEvents(deployment.deployment(), InstantSource.system())
        .produce(
            new ProduceRequest(Optional.empty(), "t", List.of(event), timeout, Optional.empty()));
  }
}
