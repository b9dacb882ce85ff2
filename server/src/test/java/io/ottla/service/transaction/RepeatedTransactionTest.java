package io.ottla.service.transaction;

import static io.ottla.cluster.runtime.TestDeployment.value;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.serving.append.Event;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.produce.AllocateProducerId;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.produce.TransactionEvents.TopicEvent;
import io.ottla.service.transaction.PublishAndCommit.CommittedTransaction;
import io.ottla.service.transaction.PublishAndCommit.TransactionRequest;
import io.ottla.state.metadata.MetadataCommand.AlterTopic;
import io.ottla.state.metadata.Topic;
import io.ottla.state.transaction.TransactionOutbox.PartSequence;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests retries of transactions while the coordinator cannot deliver to one data group. */
class RepeatedTransactionTest {
  private static final int COORDINATOR = 1;
  private static final int UNAVAILABLE = 2;

  private static final List<TopicEvent> EVENTS =
      List.of(new TopicEvent("t", new Event(null, null, null, List.of(), 1)));

  @Test
  void retryWaitsOnlyForTheParticipantsOfItsOriginal(@TempDir Path data) throws IOException {
    try (var server = TestDeployment.open(data)) {
      server.createCluster("c1", 3);
      server.createTopic("t", 4);
      server.awaitPreferredLeaders();
      var deployment = server.deployment();
      ServingCluster cluster = deployment.clusters().getFirst();
      PublishAndCommit service = newService(deployment);
      var outbox =
          TestDeployment.awaitLeaderReplica(cluster.dataGroup(COORDINATOR)).transactions().outbox();
      cluster.dataGroup(UNAVAILABLE).accumulator().close();
      Map<String, Boolean> isBlockedByKey = new HashMap<>();
      for (String key : keysOfCoordinator(cluster)) {
        int before = outbox.pendingFor(UNAVAILABLE, PartSequence.NONE, Integer.MAX_VALUE).size();
        publish(service, key, Duration.ZERO);
        isBlockedByKey.put(
            key,
            outbox.pendingFor(UNAVAILABLE, PartSequence.NONE, Integer.MAX_VALUE).size() > before);
      }
      assertThat(isBlockedByKey).containsValues(true, false);

      isBlockedByKey.forEach((key, isBlocked) -> {
        CommittedTransaction retry =
            publish(service, key, isBlocked ? Duration.ZERO : HangTimeout.DURATION);
        assertThat(retry.isDuplicate()).isTrue();
        assertThat(retry.isReadable()).as(key).isNotEqualTo(isBlocked);
      });

      Topic topic = cluster.view().topic("t").orElseThrow();
      cluster.submit(new AlterTopic(topic.id(), topic.config(), 5), HangTimeout.DURATION);
      isBlockedByKey.values().removeIf(isBlocked -> !isBlocked);
      assertThat(isBlockedByKey.keySet())
          .noneMatch(key -> publish(service, key, Duration.ZERO).isReadable());
    }
  }

  @Test
  void findsTheAncestorsOfAGroupAcrossSplits() {
    assertThat(Outboxes.ancestorsOf(2, List.of())).isEmpty();
    assertThat(Outboxes.ancestorsOf(2, List.of(3, 6))).isEmpty();
    assertThat(Outboxes.ancestorsOf(8, List.of(3, 6))).containsExactly(2);
    assertThat(Outboxes.ancestorsOf(11, List.of(3, 6))).containsExactly(5, 2);
  }

  /** A single node cannot split, so this treats group 3 as a child of group 1. */
  @Test
  void retryAtAChildGroupWaitsForTheOutboxOfItsParent(@TempDir Path data) throws IOException {
    try (var server = TestDeployment.open(data)) {
      server.createCluster("c1", 3);
      server.createTopic("t", 4);
      server.awaitPreferredLeaders();
      ServingCluster cluster = server.deployment().clusters().getFirst();
      PublishAndCommit service = newService(server.deployment());
      long beforeMs = cluster.clock().millis() - 10_000;
      var outboxes = new Outboxes(cluster, Outboxes.ancestorsOf(3, List.of(1)));
      assertThat(outboxes.awaitDelivery(Long.MAX_VALUE, System.nanoTime())).isTrue();

      cluster.dataGroup(UNAVAILABLE).accumulator().close();
      keysOfCoordinator(cluster).forEach(key -> publish(service, key, Duration.ZERO));

      assertThat(outboxes.awaitDelivery(cluster.clock().millis(), System.nanoTime())).isFalse();
      assertThat(outboxes.awaitDelivery(beforeMs, System.nanoTime()))
          .as("later transactions are not awaited")
          .isTrue();
    }
  }

  private static PublishAndCommit newService(Deployment deployment) {
    return new PublishAndCommit(
        deployment,
        new ProduceEvents(deployment, InstantSource.system()),
        null,
        new TransactionCoordinators(deployment, new AllocateProducerId(deployment)),
        MemoryReservation.unbounded());
  }

  private static List<String> keysOfCoordinator(ServingCluster cluster) {
    return IntStream.range(0, 60)
        .mapToObj(n -> "key-" + n)
        .filter(key -> GroupCoordinators.dataGroupOf(cluster, key).number() == COORDINATOR)
        .toList();
  }

  private static CommittedTransaction publish(
      PublishAndCommit service, String key, Duration timeout) {
    return value(
        service.publish(
            new TransactionRequest(
                Optional.empty(), EVENTS, Optional.empty(), Optional.of(key), timeout)));
  }
}
