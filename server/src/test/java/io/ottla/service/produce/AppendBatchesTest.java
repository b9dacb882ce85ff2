package io.ottla.service.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.runtime.TestTime;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.service.produce.AppendBatches.Batch;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.CommandResult.Appended;
import io.ottla.state.datagroup.CommandResult.Duplicate;
import io.ottla.state.datagroup.CommandResult.NotAppended;
import io.ottla.state.datagroup.CommandResult.Reason;
import io.ottla.state.datagroup.KafkaBatches;
import io.ottla.state.datagroup.StateUsages;
import io.ottla.state.limit.StateKind;
import io.ottla.state.metadata.Topic;
import io.ottla.storage.record.BatchValidationResult;
import io.ottla.testkit.HangTimeout;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AppendBatchesTest {
  private static final Duration DAY = Duration.ofHours(24);

  @TempDir private Path directory;
  private final AtomicLong nowMs = new AtomicLong(1_800_000_000_000L);
  private final ProduceMetrics metrics = new ProduceMetrics();

  @Test
  void producerStateSurvivesRestart() throws Exception {
    try (TestDeployment deployment = TestDeployment.open(directory)) {
      deployment.createCluster("c1", 1);
      deployment.createTopic("t", 1);
      assertThat(append(deployment, 0, 0, "a", "b")).isEqualTo(new Appended(0));
    }

    try (TestDeployment deployment = TestDeployment.open(directory)) {
      deployment.awaitReady();
      assertThat(append(deployment, 0, 0, "a", "b")).isEqualTo(new Duplicate(0));
      assertThat(append(deployment, 0, 2, "c")).isEqualTo(new Appended(2));
      assertThat(reason(append(deployment, 0, 9, "z"))).isEqualTo(Reason.SEQUENCE_GAP);
    }
    assertThat(metrics.traffic().topics().values())
        .as("duplicates are not counted")
        .singleElement()
        .satisfies(topic -> assertThat(topic.events()).isEqualTo(3));
  }

  @Test
  void rejectsProducerAsExpiredAfterOneIdleDay() throws Exception {
    try (TestDeployment deployment = TestDeployment.open(new TestTime(nowMs::get), directory)) {
      deployment.createCluster("c1", 1);
      deployment.createTopic("t", 1);
      Cluster cluster = deployment.deployment().onlineClusters().getFirst();
      assertThat(append(deployment, 0, 0, "a")).isEqualTo(new Appended(0));

      nowMs.addAndGet(DAY.toMillis() - 1_000);
      deployment.awaitReady();
      cluster.maintenance().producerExpiry().sweep();
      assertThat(append(deployment, 0, 1, "b")).isEqualTo(new Appended(1));

      nowMs.addAndGet(DAY.toMillis() + 1_000);
      TestDeployment.repeatUntil(
          () -> cluster.maintenance().producerExpiry().sweep(),
          () ->
              cluster.dataGroups().stream()
                  .allMatch(group ->
                      StateUsages.of(
                                  group.localLeader().orElseThrow(), StateKind.KAFKA_PRODUCER_STATE)
                              .used()
                          == 0));
      assertThat(reason(append(deployment, 0, 2, "c"))).isEqualTo(Reason.PRODUCER_EXPIRED);
      assertThat(append(deployment, 1, 0, "c")).isEqualTo(new Appended(2));
    }
  }

  /**
   * Appends a batch and, like a Kafka producer, retries during leader changes, which are expected
   * after startup.
   */
  private CommandResult append(
      TestDeployment deployment, int epoch, int sequence, String... values) {
    return Awaitility.await()
        .until(
            () -> appendOnce(deployment, epoch, sequence, values),
            result ->
                !(result instanceof NotAppended(Reason reason, var _)
                    && (reason == Reason.NO_LEADER || reason == Reason.TERM_CHANGED)));
  }

  private CommandResult appendOnce(
      TestDeployment deployment, int epoch, int sequence, String... values)
      throws InterruptedException {
    Cluster cluster = deployment.deployment().onlineClusters().getFirst();
    AppendBatches service = new AppendBatches(deployment.deployment(), metrics);
    Topic topic = service.writableTopic(cluster, "t");
    ByteBuffer bytes = KafkaBatches.batch(77, epoch, sequence, values);
    BatchValidationResult.Valid validation =
        (BatchValidationResult.Valid)
            service.validate(cluster, topic, bytes, true, new SchemaBudget());
    long deadlineNanos = System.nanoTime() + HangTimeout.DURATION.toNanos();
    return service
        .begin(cluster, List.of(new Batch(topic, 0, bytes, validation)), deadlineNanos)
        .await()
        .getFirst();
  }

  private static Reason reason(CommandResult result) {
    return ((NotAppended) result).reason();
  }
}
