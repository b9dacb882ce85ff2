package io.ottla.service.coordinator;

import static io.ottla.cluster.runtime.TestDeployment.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.platform.time.GuardedClock.TimeSource;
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
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Consumers are old by the clock that their registration was noted with, and by no other. */
class ClockOfConsumersTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final Duration SESSION = Duration.ofSeconds(45);

  /** In which coordinators look several times who is silent. */
  private static final Duration TICKS = Duration.ofSeconds(1);

  @TempDir Path data;

  private final Time time = new Time();

  /** A wall clock that goes on while the machine sleeps, and a monotonic one that does not. */
  private static final class Time implements TimeSource {
    private final AtomicLong watchedMs = new AtomicLong();
    private final AtomicLong asleepMs = new AtomicLong();

    @Override
    public Instant instant() {
      return Instant.ofEpochMilli(System.currentTimeMillis() + watchedMs.get() + asleepMs.get());
    }

    @Override
    public long nanoTime() {
      return System.nanoTime() + Duration.ofMillis(watchedMs.get()).toNanos();
    }
  }

  /** The cluster's guarded clock stays behind the wall clock by the ten days, as is right. */
  @Test
  void aConsumerIsNotOldBecauseTheMachineSleptBeforeTheStart() throws IOException {
    try (var deployment = TestDeployment.open(time, data)) {
      deployment.createCluster("c1", 1);
      time.asleepMs.addAndGet(Duration.ofDays(10).toMillis());
    }
    try (var deployment = TestDeployment.open(time, data);
        var coordinators = GroupCoordinators.start(deployment.deployment())) {
      deployment.awaitReady();
      time.watchedMs.addAndGet(Duration.ofHours(3).toMillis());
      ServingCluster cluster = deployment.deployment().clusters().getFirst();
      long joining = register(cluster);

      coordinators.forgetStrays();
      assertThat(cluster.view().consumer(joining)).isPresent();

      time.watchedMs.addAndGet(OrphanConsumerCleaner.AGE.toMillis() + 60_000);
      coordinators.forgetStrays();
      assertThat(cluster.view().consumer(joining)).isEmpty();
    }
  }

  @Test
  void aMemberStaysOneWhileTheWallClockJumps() throws IOException {
    try (var deployment = TestDeployment.open(time, data);
        var coordinators = GroupCoordinators.start(deployment.deployment())) {
      deployment.createCluster("c1", 1);
      deployment.createTopic("t", 2);
      deployment.awaitReady();
      var settings =
          new ConsumerSettings(List.of("t"), new StartFrom.Earliest(), SESSION.toMillis(), false);
      value(
          new Consumers(deployment.deployment(), coordinators)
              .create(
                  new Consumers.NewConsumer(
                      Optional.empty(), Optional.of("g"), settings, MemberClient.UNKNOWN)));
      var groups = new DescribeConsumerGroups(deployment.deployment(), coordinators);
      GroupDescription before = value(groups.one(Optional.empty(), "g"));
      assertThat(before.members().getFirst().active()).isTrue();

      long aYear = Duration.ofDays(365).toMillis();
      for (long jumpMs : new long[] {aYear, -aYear, -System.currentTimeMillis()}) {
        time.asleepMs.set(jumpMs);
        await()
            .during(TICKS)
            .atMost(TIMEOUT)
            .until(() -> value(groups.one(Optional.empty(), "g")).equals(before));
      }

      time.watchedMs.addAndGet(SESSION.toMillis());
      await()
          .atMost(TIMEOUT)
          .until(() -> !value(groups.one(Optional.empty(), "g")).members().getFirst().active());
    }
  }

  @Test
  void aSessionEndsWhileTheDeploymentIsIdle() throws IOException {
    try (var deployment = TestDeployment.open(time, data);
        var coordinators = GroupCoordinators.start(deployment.deployment())) {
      deployment.createCluster("c1", 1);
      deployment.createTopic("t", 2);
      var settings =
          new ConsumerSettings(List.of("t"), new StartFrom.Earliest(), SESSION.toMillis(), false);
      value(
          new Consumers(deployment.deployment(), coordinators)
              .create(
                  new Consumers.NewConsumer(
                      Optional.empty(), Optional.of("g"), settings, MemberClient.UNKNOWN)));
      GroupView applied =
          coordinators
              .of(deployment.deployment().clusters().getFirst(), "g")
              .groups()
              .orElseThrow();
      await().atMost(TIMEOUT).until(deployment.deployment().activity()::isIdle);

      time.watchedMs.addAndGet(SESSION.toMillis());

      await()
          .atMost(TIMEOUT)
          .until(
              () ->
                  applied.group("g").orElseThrow().members().values().stream()
                      .noneMatch(Member::active));
    }
  }

  private static long register(ServingCluster cluster) {
    MetadataCommand command = new MetadataCommand.RegisterConsumer(Optional.empty());
    var registered = (MetadataResult.ConsumerRegistered) value(cluster.submit(command, TIMEOUT));
    return registered.consumer().id();
  }
}
