package io.ottla.cluster.maintenance;

import static io.ottla.cluster.runtime.Interceptors.intercept;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.replication.api.ErasureDeadline;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.partition.TestPartitionConfigs;
import io.ottla.storage.log.Logs;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Counts the partitions that maintenance tasks read. Each test creates its own task. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.SAME_THREAD)
class MaintenanceCostTest {
  private static final int PARTITIONS = 20;
  private static final Duration DAY = Duration.ofDays(1);

  private final AtomicInteger reads = new AtomicInteger();
  private TestDeployment deployment;
  private Cluster cluster;
  private ServingCluster counting;
  private UUID topicId;

  @BeforeAll
  void start(@TempDir Path data) throws IOException {
    deployment = TestDeployment.open(data);
    deployment.createCluster("c", 1);
    deployment.createTopic("t", PARTITIONS);
    cluster = deployment.deployment().onlineClusters().getFirst();
    topicId = cluster.view().topic("t").orElseThrow().id();
    LeaderReplica leader =
        intercept(
            LeaderReplica.class,
            leader(),
            (method, result) -> {
              reads.addAndGet(
                  switch (method) {
                    case "partition" -> 1;
                    case "configs", "partitions" -> PARTITIONS;
                    default -> 0;
                  });
              return result;
            });
    DataGroup group =
        intercept(
            DataGroup.class,
            cluster.dataGroup(1),
            (method, result) -> method.equals("localLeader") ? Optional.of(leader) : result);
    counting =
        intercept(
            ServingCluster.class,
            cluster,
            (method, result) -> method.equals("dataGroups") ? List.of(group) : result);
  }

  @AfterAll
  void stop() throws IOException {
    deployment.close();
  }

  @Test
  void retentionReadsOnlyChangedPartitions() {
    awaitReadsPerAppend(new RetentionSweeper(counting, cluster.clock())::sweep, 1);
  }

  @Test
  void erasureReadsOnlyChangedPartitions() {
    awaitReadsPerAppend(new ErasureSweeper(counting, ErasureDeadline.DEFAULT)::sweep, 1);
  }

  @Test
  void compactionReadsOnlyChangedPartitions() {
    try (var compactor =
        new Compactor(
            counting, cluster.clock(), DAY, DAY, ErasureDeadline.DEFAULT, new IdleTracker())) {
      awaitReadsPerAppend(compactor::sweep, 1);
    }
  }

  @Test
  void convergedReconcilerReadsNoPartitionsButRevertsADelayedCommand() {
    try (var reconciler = new Reconciler(counting, () -> {}, IdleTracker.ALWAYS_ACTIVE)) {
      reconciler.start();
      awaitReadsPerAppend(
          () -> {
            long passes = reconciler.completedPasses();
            await().until(() -> reconciler.completedPasses() > passes);
          },
          0);
      var configs = leader().configs();

      submit(
          new DataCommand.AlterPartition(
              topicId, 1, TestPartitionConfigs.of(600, Long.MAX_VALUE, -1, -1, false)));

      await().until(() -> leader().configs().equals(configs));
    }
  }

  /** The first run of a task in each term reads all partitions, so this waits for a later one. */
  private void awaitReadsPerAppend(Runnable task, int expected) {
    await()
        .untilAsserted(() -> {
          reads.set(0);
          submit(new DataCommand.Append(topicId, 0, Logs.batch(0, "x"), Optional.empty()));
          task.run();
          task.run();
          assertThat(reads).hasValue(expected);
        });
  }

  private LeaderReplica leader() {
    return TestDeployment.awaitLeaderReplica(cluster.dataGroup(1));
  }

  private void submit(DataCommand command) {
    var _ = cluster.dataGroup(1).accumulator().submitAndAwait(List.of(command));
  }
}
