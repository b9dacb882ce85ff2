package io.ottla.cluster.maintenance;

import static io.ottla.cluster.runtime.TestDeployment.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.backup.restore.RestoreProgress;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.DeploymentConfig;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.serving.append.Event;
import io.ottla.platform.time.GuardedClock.TimeSource;
import io.ottla.service.admin.TopicRequest;
import io.ottla.service.admin.Topics;
import io.ottla.service.admin.backup.BackupSelector;
import io.ottla.service.admin.backup.Backups;
import io.ottla.service.admin.backup.CreateBackup;
import io.ottla.service.admin.backup.RestoreBackup;
import io.ottla.service.admin.backup.TestRestores;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.produce.AppendBatches;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.service.produce.ProduceMetrics;
import io.ottla.service.produce.RegisterProducer;
import io.ottla.service.produce.SchemaBudget;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicSetting;
import io.ottla.state.partition.LogOffsets;
import io.ottla.storage.bucket.BucketUrl;
import io.ottla.storage.log.Logs;
import io.ottla.storage.record.BatchValidationResult;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests seven-day retention and producer expiry while the wall clock jumps. */
@Execution(ExecutionMode.CONCURRENT)
class ClockJumpTest {
  private static final int EVENTS = 30;
  private static final long EIGHT_DAYS_MS = Duration.ofDays(8).toMillis();
  private static final long YEAR_MS = Duration.ofDays(365).toMillis();

  @TempDir Path data;

  /** Simulated elapsed time, added to both the wall clock and the monotonic clock. */
  private final AtomicLong elapsedMs = new AtomicLong();

  /** Error of the wall clock. Does not affect the monotonic clock. */
  private final AtomicLong skewMs = new AtomicLong();

  private final class SkewedTime implements TimeSource {
    @Override
    public Instant instant() {
      return Instant.ofEpochMilli(System.currentTimeMillis() + elapsedMs.get() + skewMs.get());
    }

    @Override
    public long nanoTime() {
      return System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(elapsedMs.get());
    }
  }

  private final TimeSource time = new SkewedTime();

  private DeploymentConfig config() {
    DeploymentConfig defaults = TestDeployment.config(data);
    return TestDeployment.config(
        defaults.dataDirectories(),
        defaults.address(),
        defaults.disk(),
        time,
        defaults.settings(),
        defaults.reserve());
  }

  private TestDeployment open() throws IOException {
    TestDeployment deployment = TestDeployment.open(config());
    deployment.awaitReady();
    return deployment;
  }

  private void publish(TestDeployment deployment) {
    publish(deployment, Event.NO_TIMESTAMP);
  }

  private void publish(TestDeployment deployment, long timestampMs) {
    for (int i = 0; i < EVENTS; i++) {
      var event =
          new Event(0, null, ByteBuffer.wrap(new byte[] {(byte) i}), List.of(), timestampMs);
      value(
          new ProduceEvents(deployment.deployment(), time)
              .produce(
                  new ProduceRequest(
                      Optional.empty(),
                      "t",
                      List.of(event),
                      HangTimeout.DURATION,
                      Optional.empty())));
    }
  }

  private static LogOffsets offsets(TestDeployment deployment) {
    Cluster cluster = deployment.deployment().onlineClusters().getFirst();
    UUID topicId = cluster.view().topic("t").orElseThrow().id();
    return TestDeployment.awaitLeaderReplica(cluster.dataGroup(1))
        .reader()
        .offsets(topicId, 0)
        .orElseThrow();
  }

  /** Runs several retention sweeps and asserts that no event was deleted. */
  private static void assertAllRetained(TestDeployment deployment) {
    Cluster cluster = deployment.deployment().onlineClusters().getFirst();
    var sweeper = new RetentionSweeper(cluster, cluster.clock());
    for (int i = 0; i < 3; i++) {
      sweeper.sweep();
    }
    assertThat(offsets(deployment).logStartOffset()).isZero();
    assertThat(offsets(deployment).logEndOffset()).isEqualTo(EVENTS);
  }

  private static void awaitAllDeleted(TestDeployment deployment) {
    await().until(() -> offsets(deployment).logStartOffset() == EVENTS);
  }

  private void createClusterAndTopic(TestDeployment deployment) {
    deployment.createCluster("c1", 1);
    deployment.createTopic("t", 1);
  }

  @Test
  void eventsExpireByElapsedTimeAndNotByClockJump() throws IOException {
    try (var deployment = open()) {
      createClusterAndTopic(deployment);
      publish(deployment);

      for (long jumpMs : new long[] {EIGHT_DAYS_MS, YEAR_MS, -YEAR_MS}) {
        skewMs.set(jumpMs);
        assertAllRetained(deployment);
        skewMs.set(0);
        assertAllRetained(deployment);
      }

      elapsedMs.addAndGet(EIGHT_DAYS_MS);
      awaitAllDeleted(deployment);
    }
  }

  /** The second restore must remember the time before the first. */
  @Test
  void timeThatEventsSpendOnlyInABackupDoesNotCountTowardsRetention(@TempDir Path backups)
      throws IOException {
    try (var deployment = open()) {
      createClusterAndTopic(deployment);
      publish(deployment);

      restoreAfterHalfAYear(deployment.deployment(), backups.resolve("first"));
      restoreAfterHalfAYear(deployment.deployment(), backups.resolve("second"));
      elapsedMs.addAndGet(Duration.ofDays(6).toMillis());

      assertAllRetained(deployment);
    }
    try (var restarted = open()) {
      assertAllRetained(restarted);
      elapsedMs.addAndGet(EIGHT_DAYS_MS);
      awaitAllDeleted(restarted);
    }
  }

  private void restoreAfterHalfAYear(Deployment deployment, Path directory) {
    var location = new BucketUrl.Directory(directory);
    new CreateBackup(deployment, new Backups(deployment)).backUpTo("c1", location);
    deployment.deleteCluster("c1");
    elapsedMs.addAndGet(YEAR_MS / 2);
    var selector =
        new BackupSelector(Optional.of(location), Optional.empty(), Optional.empty(), false);
    try (var coordinators = GroupCoordinators.start(deployment)) {
      value(
          new TestRestores(new RestoreBackup(deployment, coordinators, time))
              .cluster(selector, false, false, RestoreProgress.NONE));
    }
  }

  @Test
  void timestampLimitsFollowTheWallClock() throws IOException {
    try (var deployment = open()) {
      deployment.createCluster("c1", 1);
      var topicRequest =
          new TopicRequest(
              Optional.empty(),
              "t",
              OptionalInt.of(1),
              config -> config.with(TopicSetting.MESSAGE_TIMESTAMP_AFTER_MAX_MS, "3600000"));
      new Topics(deployment.deployment()).create(topicRequest);
      Cluster cluster = deployment.deployment().onlineClusters().getFirst();
      Topic topic = cluster.view().topic("t").orElseThrow();

      skewMs.set(EIGHT_DAYS_MS);

      var batches = new AppendBatches(deployment.deployment(), new ProduceMetrics());
      assertThat(
              batches.validate(
                  cluster, topic, Logs.batch(time.millis(), "v"), true, new SchemaBudget()))
          .isInstanceOf(BatchValidationResult.Valid.class);
      publish(deployment, time.millis());
      assertAllRetained(deployment);
    }
  }

  @Test
  void eventsAckedWithClockAt1970AreRetainedForSevenDays() throws IOException {
    skewMs.set(-System.currentTimeMillis());
    try (var deployment = open()) {
      createClusterAndTopic(deployment);
      publish(deployment);
      skewMs.set(0);

      assertAllRetained(deployment);
      elapsedMs.addAndGet(EIGHT_DAYS_MS - Duration.ofDays(2).toMillis());
      assertAllRetained(deployment);
    }
    try (var deployment = open()) {
      assertAllRetained(deployment);
      elapsedMs.addAndGet(Duration.ofDays(2).toMillis());
      awaitAllDeleted(deployment);
    }
  }

  @Test
  void eventsAppendedWhileClockIsAheadExpireOnTime() throws IOException {
    try (var deployment = open()) {
      createClusterAndTopic(deployment);
      skewMs.set(YEAR_MS);
      publish(deployment);
      skewMs.set(0);

      elapsedMs.addAndGet(EIGHT_DAYS_MS);
      awaitAllDeleted(deployment);
    }
  }

  @Test
  void longDowntimeCountsTowardsRetentionOnceClockIsStable() throws IOException {
    try (var deployment = open()) {
      createClusterAndTopic(deployment);
      publish(deployment);
    }
    elapsedMs.addAndGet(3 * EIGHT_DAYS_MS);
    try (var deployment = open()) {
      assertAllRetained(deployment);
      elapsedMs.addAndGet(3 * EIGHT_DAYS_MS / 100);
      awaitAllDeleted(deployment);
    }
  }

  @Test
  void startupWithClockInWrongYearDeletesNothing() throws IOException {
    try (var deployment = open()) {
      createClusterAndTopic(deployment);
      publish(deployment);
    }
    skewMs.set(YEAR_MS);
    try (var deployment = open()) {
      assertAllRetained(deployment);
      elapsedMs.addAndGet(Duration.ofMinutes(9).toMillis());
      skewMs.set(0);
      assertAllRetained(deployment);
      elapsedMs.addAndGet(Duration.ofDays(6).toMillis());
      assertAllRetained(deployment);
      elapsedMs.addAndGet(Duration.ofDays(2).toMillis());
      awaitAllDeleted(deployment);
    }
  }

  @Test
  void missingClockFileDelaysDeletion() throws IOException {
    try (var deployment = open()) {
      createClusterAndTopic(deployment);
      publish(deployment);
    }
    try (var files = Files.walk(data)) {
      Path clockFile = files.filter(file -> file.endsWith("clock")).findFirst().orElseThrow();
      Files.delete(clockFile);
    }
    elapsedMs.addAndGet(EIGHT_DAYS_MS);
    try (var deployment = open()) {
      assertAllRetained(deployment);
      elapsedMs.addAndGet(EIGHT_DAYS_MS / 50);
      awaitAllDeleted(deployment);
    }
  }

  @Test
  void producersExpireByElapsedTimeAndNotByClockJump() throws IOException {
    try (var deployment = open()) {
      createClusterAndTopic(deployment);
      new RegisterProducer(deployment.deployment()).register(Optional.of("c1"), "p");
      Cluster cluster = deployment.deployment().onlineClusters().getFirst();

      skewMs.set(YEAR_MS);
      cluster.maintenance().producerExpiry().sweep();
      skewMs.set(0);
      assertThat(cluster.view().producers()).hasSize(1);

      elapsedMs.addAndGet(EIGHT_DAYS_MS);
      cluster.maintenance().producerExpiry().sweep();
      assertThat(cluster.view().producers()).isEmpty();
    }
  }
}
