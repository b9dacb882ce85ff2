package io.ottla.service.coordinator;

import static io.ottla.cluster.runtime.TestDeployment.value;
import static io.ottla.platform.result.Rejections.errorOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.time.GuardedClock.TimeSource;
import io.ottla.security.authorization.Owner;
import io.ottla.service.consumer.ConsumerSettings;
import io.ottla.service.consumer.Consumers;
import io.ottla.service.consumer.DescribeConsumerGroups;
import io.ottla.service.consumer.GroupDescription;
import io.ottla.state.group.model.GroupView;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a consumer's age is measured only with the clock that timestamped its registration.
 */
class ConsumerClockTest {
  /** Longer than a test may take, so that only moving the clock ends a session. */
  private static final Duration SESSION_TIMEOUT = Duration.ofHours(1);

  /** Long enough for the coordinators to check for expired sessions several times. */
  private static final Duration OBSERVATION_PERIOD = Duration.ofSeconds(1);

  @TempDir Path dataDirectory;

  private final SuspendableTime time = new SuspendableTime();

  /**
   * A time source whose wall clock advances while the machine is suspended, but whose monotonic
   * clock does not.
   */
  private static final class SuspendableTime implements TimeSource {
    private final AtomicLong elapsedMs = new AtomicLong();
    private final AtomicLong suspendedMs = new AtomicLong();

    @Override
    public Instant instant() {
      return Instant.ofEpochMilli(System.currentTimeMillis() + elapsedMs.get() + suspendedMs.get());
    }

    @Override
    public long nanoTime() {
      return System.nanoTime() + Duration.ofMillis(elapsedMs.get()).toNanos();
    }
  }

  /**
   * The cluster's guarded clock is expected to lag the wall clock by the ten days of suspension.
   */
  @Test
  void suspendBeforeRestartDoesNotAgeNewConsumer() throws IOException {
    try (var deployment = TestDeployment.open(time, dataDirectory)) {
      deployment.createCluster("c1", 1);
      time.suspendedMs.addAndGet(Duration.ofDays(10).toMillis());
    }
    try (var deployment = TestDeployment.open(time, dataDirectory);
        var coordinators = GroupCoordinators.start(deployment.deployment())) {
      deployment.awaitReady();
      time.elapsedMs.addAndGet(Duration.ofHours(3).toMillis());
      ServingCluster cluster = deployment.deployment().clusters().getFirst();
      long consumerId = registerConsumer(cluster);

      coordinators.deleteOrphanConsumers();
      assertThat(cluster.view().consumer(consumerId)).isPresent();

      time.elapsedMs.addAndGet(OrphanConsumerCleaner.MIN_AGE.toMillis() + 60_000);
      coordinators.deleteOrphanConsumers();
      assertThat(cluster.view().consumer(consumerId)).isEmpty();
    }
  }

  @Test
  void wallClockJumpDoesNotExpireSession() throws IOException {
    try (var deployment = TestDeployment.open(time, dataDirectory);
        var coordinators = GroupCoordinators.start(deployment.deployment())) {
      deployment.createCluster("c1", 1);
      deployment.createTopic("t", 2);
      deployment.awaitReady();
      var settings =
          new ConsumerSettings(
              List.of("t"),
              new StartFrom.Earliest(),
              SESSION_TIMEOUT.toMillis(),
              false,
              Optional.empty());
      new Consumers(deployment.deployment(), coordinators)
          .create(
              new Consumers.NewConsumer(
                  Optional.empty(), Optional.of("g"), settings, MemberClient.UNKNOWN));
      var groups = new DescribeConsumerGroups(deployment.deployment(), coordinators);
      GroupDescription initialDescription = groups.describe(Optional.empty(), "g");
      assertThat(initialDescription.members().getFirst().active()).isTrue();

      long yearMs = Duration.ofDays(365).toMillis();
      for (long jumpMs : new long[] {yearMs, -yearMs, -System.currentTimeMillis()}) {
        time.suspendedMs.set(jumpMs);
        await()
            .during(OBSERVATION_PERIOD)
            .untilAsserted(() ->
                assertThat(groups.describe(Optional.empty(), "g"))
                    .usingRecursiveComparison()
                    .ignoringFields("members.lastSeenMs")
                    .isEqualTo(initialDescription));
      }

      time.elapsedMs.addAndGet(SESSION_TIMEOUT.toMillis());
      await().until(() -> !groups.describe(Optional.empty(), "g").members().getFirst().active());
    }
  }

  @Test
  void deletingAGroupExpiresNoSessionRightAfterAPause() throws IOException {
    try (var fixture = ConsumerFixture.open(dataDirectory)) {
      fixture.deployment.createCluster("c1", 1);
      fixture.deployment.createTopic("t", 1);
      value(fixture.tryCreateConsumer(Optional.of("g"), "t"));

      fixture.pausedNanos.addAndGet(Duration.ofMinutes(1).toNanos());
      fixture.nowMs.addAndGet(Duration.ofMinutes(1).toMillis());

      assertThat(
              errorOf(() -> fixture.deleteGroup.delete(Optional.empty(), "g", Consent.DEFAULT))
                  .code())
          .isEqualTo(ErrorCode.GROUP_ACTIVE);
    }
  }

  @Test
  void sessionExpiresWhileDeploymentIsIdle() throws IOException {
    try (var deployment = TestDeployment.open(time, dataDirectory);
        var coordinators = GroupCoordinators.start(deployment.deployment())) {
      deployment.createCluster("c1", 1);
      deployment.createTopic("t", 2);
      var settings =
          new ConsumerSettings(
              List.of("t"),
              new StartFrom.Earliest(),
              SESSION_TIMEOUT.toMillis(),
              false,
              Optional.empty());
      new Consumers(deployment.deployment(), coordinators)
          .create(
              new Consumers.NewConsumer(
                  Optional.empty(), Optional.of("g"), settings, MemberClient.UNKNOWN));
      GroupView groupView =
          coordinators
              .runtimeFor(deployment.deployment().clusters().getFirst(), "g")
              .groups()
              .orElseThrow();
      await().until(deployment.deployment().idleTracker()::isIdle);

      time.elapsedMs.addAndGet(SESSION_TIMEOUT.toMillis());

      await()
          .until(() ->
              groupView.group("g").orElseThrow().members().values().stream()
                  .noneMatch(Member::active));
    }
  }

  private static long registerConsumer(ServingCluster cluster) {
    MetadataCommand command =
        new MetadataCommand.RegisterConsumer(Optional.empty(), Owner.ANONYMOUS);
    var registered =
        (MetadataResult.ConsumerRegistered) cluster.submit(command, HangTimeout.DURATION);
    return registered.consumer().id();
  }
}
