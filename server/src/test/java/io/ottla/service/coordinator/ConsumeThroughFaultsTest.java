package io.ottla.service.coordinator;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static io.ottla.service.coordinator.ConsumerFixture.LONG_WAIT;
import static io.ottla.service.coordinator.ConsumerFixture.texts;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Clusters.StopMode;
import io.ottla.service.consumer.offset.CommitRequest;
import io.ottla.service.consumer.offset.CommitResult;
import io.ottla.service.consumer.poll.PollResult;
import io.ottla.service.coordinator.ConsumerFixture.Poll;
import io.ottla.state.datagroup.DataCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests consumers across broker crashes, restarts and the deletion of unread events. */
@Execution(ExecutionMode.CONCURRENT)
class ConsumeThroughFaultsTest {
  @TempDir Path dataDirectory;

  @Test
  void consumerResumesFromCommittedOffsetAfterRestart() throws IOException {
    long consumerId;
    String cursor;
    try (ConsumerFixture fixture = ConsumerFixture.open(dataDirectory)) {
      fixture.deployment.createCluster("c1", 1);
      fixture.deployment.createTopic("t", 1);
      fixture.publish("t", 0, "a", "b", "c");
      PollResult first =
          fixture.poll(Poll.subscribe("t").withManualCommit().withLimits(1, Duration.ZERO));
      consumerId = first.consumerId();
      value(fixture.tryCommit(consumerId));
      PollResult second = fixture.poll(Poll.forConsumer(consumerId).withLimits(1, Duration.ZERO));
      cursor = second.cursor();
    }

    try (ConsumerFixture fixture = ConsumerFixture.open(dataDirectory)) {
      fixture.deployment.awaitReady();

      assertThat(error(fixture.tryCommit(consumerId)).code()).isEqualTo(ErrorCode.POSITION_LOST);
      assertThat(fixture.committedOffset(consumerId, 0)).isEqualTo(1);
      assertThat(texts(fixture.poll(Poll.forConsumer(consumerId)))).containsExactly("b", "c");
      assertThat(texts(fixture.poll(Poll.forConsumer(consumerId).withCursor(cursor))))
          .containsExactly("c");
      assertThat(value(fixture.tryCommit(consumerId)).committed())
          .containsExactly(new CommitResult.Committed("t", 0, 3));
    }
  }

  @Test
  void consumerContinuesAfterCoordinatorBrokerCrashes() throws IOException {
    try (ConsumerFixture fixture = ConsumerFixture.open(dataDirectory)) {
      fixture.deployment.createCluster("c1", 3);
      fixture.deployment.createTopic("t", 3);
      for (int partition = 0; partition < 3; partition++) {
        fixture.publish("t", partition, "a" + partition, "b" + partition);
      }
      PollResult first = fixture.poll(Poll.subscribe("t").withManualCommit());
      long consumerId = first.consumerId();
      value(fixture.tryCommit(consumerId));
      int leader = coordinatorBroker(fixture, first.group());
      var pendingPoll =
          ConsumerFixture.runAsync(
              () -> fixture.tryPoll(Poll.forConsumer(consumerId).withLimits(10, LONG_WAIT)));
      await()
          .until(() ->
              TestPolls.isWaiting(
                  fixture.coordinators.runtimeFor(cluster(fixture), first.group()).polls(),
                  consumerId));

      new Clusters(fixture.deployment.deployment())
          .stopBroker("c1", leader, StopMode.CRASH, Consent.FORCE);
      for (int partition = 0; partition < 3; partition++) {
        fixture.publish("t", partition, "c" + partition);
      }

      List<String> received = new ArrayList<>();
      if (pendingPoll.join() instanceof ServiceResult.Ok<PollResult>(PollResult result)) {
        received.addAll(texts(result));
      }
      await()
          .until(() -> {
            if (fixture.tryPoll(fixture.nextPoll(consumerId))
                instanceof ServiceResult.Ok<PollResult>(PollResult result)) {
              received.addAll(texts(result));
            }
            return received.size() >= 3;
          });
      assertThat(received).containsExactlyInAnyOrder("c0", "c1", "c2");
      assertThat(retryUntilOk(() -> fixture.tryCommit(consumerId)).committed()).hasSize(3);
      assertThat(fixture.committedOffset(consumerId, 0)).isEqualTo(3);
    }
  }

  @Test
  @Tag("merge")
  void commitWaitsForNewCoordinatorLeader() throws IOException {
    try (ConsumerFixture fixture = ConsumerFixture.open(dataDirectory)) {
      fixture.deployment.createCluster("c1", 3);
      fixture.deployment.createTopic("t", 3);
      fixture.publish("t", 0, "a", "b");
      PollResult first = fixture.poll(Poll.subscribe("t").withManualCommit());
      long consumerId = first.consumerId();
      int leader = coordinatorBroker(fixture, first.group());

      new Clusters(fixture.deployment.deployment())
          .stopBroker("c1", leader, StopMode.CRASH, Consent.FORCE);

      var commitRequest = new CommitRequest.UpToCursor(consumerId, first.cursor());
      assertThat(fixture.commitService.commit(commitRequest).committed()).hasSize(3);
    }
  }

  @Test
  @Tag("merge")
  void describeRequestsWaitForNewCoordinatorLeader() throws IOException {
    try (ConsumerFixture fixture = ConsumerFixture.open(dataDirectory)) {
      fixture.deployment.createCluster("c1", 3);
      fixture.deployment.createTopic("t", 3);
      PollResult first = fixture.poll(Poll.subscribe("t").withManualCommit());
      long consumerId = first.consumerId();
      int leader = coordinatorBroker(fixture, first.group());

      new Clusters(fixture.deployment.deployment())
          .stopBroker("c1", leader, StopMode.CRASH, Consent.FORCE);

      assertThat(fixture.describeGroups.describe(Optional.empty(), first.group()).partitions())
          .hasSize(3);
      assertThat(fixture.describeConsumers.describe(consumerId).membership().assignment())
          .hasSize(3);
    }
  }

  @Test
  void pollReportsSkippedRangeIfPositionIsBeforeLogStart() throws IOException {
    try (ConsumerFixture fixture = ConsumerFixture.open(dataDirectory)) {
      fixture.deployment.createCluster("c1", 1);
      fixture.deployment.createTopic("t", 1);
      fixture.publish("t", 0, "a", "b", "c");
      long consumerId = fixture.poll(Poll.subscribe("t").withLimits(1, Duration.ZERO)).consumerId();
      ServingCluster cluster = cluster(fixture);
      var trim =
          new DataCommand.AdvanceLogStartOffset(cluster.view().topic("t").orElseThrow().id(), 0, 3);
      cluster.dataGroup(1).accumulator().submit(List.of(trim)).join();
      fixture.publish("t", 0, "d");

      PollResult result = fixture.poll(fixture.nextPoll(consumerId));

      assertThat(texts(result)).containsExactly("d");
      assertThat(result.skipped())
          .containsExactly(new PollResult.Skipped(new PollResult.NamedPartition("t", 0), 1, 3));
    }
  }

  private static int coordinatorBroker(ConsumerFixture fixture, String group) {
    ServingCluster cluster = cluster(fixture);
    int dataGroupNumber = GroupCoordinators.dataGroupOf(group, cluster.dataGroups().size());
    return await()
        .until(cluster.dataGroup(dataGroupNumber).replication()::leadership, Optional::isPresent)
        .orElseThrow()
        .brokerId();
  }

  private static ServingCluster cluster(ConsumerFixture fixture) {
    return fixture.deployment.deployment().clusters().getFirst();
  }

  private static <T> T retryUntilOk(Supplier<ServiceResult<T>> operation) {
    return await()
        .until(
            () -> operation.get() instanceof ServiceResult.Ok<T>(T value) ? value : null,
            value -> value != null);
  }
}
