package io.ottla.cluster.maintenance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.replication.api.ErasureDeadline;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.PartitionReplica;
import io.ottla.storage.log.Logs;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests erasure on a disk that is nearly full. */
class ErasureSweeperTest {
  @TempDir private Path data;

  @Test
  void copyThatFillsTheDiskIsDiscardedUnlessItIsComplete() throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c", 1);
      deployment.createTopic("t", 1);
      Cluster cluster = deployment.deployment().onlineClusters().getFirst();
      DataGroup group = cluster.dataGroup(1);
      UUID topicId = cluster.view().topic("t").orElseThrow().id();
      PartitionReplica replica =
          TestDeployment.awaitLeaderReplica(group).partition(topicId, 0).orElseThrow();
      for (int i = 0; i < 8; i++) {
        submit(
            group,
            new DataCommand.AppendAt(topicId, 0, i, Logs.batch(0, "x".repeat(900_000)), List.of()));
      }
      ErasureSweeper sweeper = sweeperWithoutSpaceForACopy(cluster, replica);

      submit(group, new DataCommand.AdvanceLogStartOffset(topicId, 0, 1));
      sweeper.sweep();

      assertThat(replica.segments()).as("the copy has rolled the segment").hasSize(2);
      assertThat(replica.segments().getFirst().baseOffset()).isZero();
      assertThat(replica.hasErasureCopy()).isFalse();
      await().until(() -> sweeper.overdue().isPositive());

      submit(group, new DataCommand.AdvanceLogStartOffset(topicId, 0, 7));
      sweeper.sweep();

      assertThat(replica.segments().getFirst().baseOffset()).isEqualTo(7);
      assertThat(sweeper.overdue()).isZero();
    }
  }

  private static void submit(DataGroup group, DataCommand command) {
    var _ = group.accumulator().submitAndAwait(List.of(command));
  }

  private static ErasureSweeper sweeperWithoutSpaceForACopy(
      Cluster cluster, PartitionReplica replica) {
    DataGroup group =
        override(
            DataGroup.class,
            cluster.dataGroup(1),
            "diskFullReason",
            () -> replica.hasErasureCopy() ? Optional.of("the disk is full") : Optional.empty());
    return new ErasureSweeper(
        override(ServingCluster.class, cluster, "dataGroups", () -> List.of(group)),
        new ErasureDeadline(Duration.ofMillis(1)));
  }

  /** Returns a view of an object in which one method has another result. */
  private static <T> T override(Class<T> type, T delegate, String methodName, Supplier<?> result) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) ->
                method.getName().equals(methodName)
                    ? result.get()
                    : method.invoke(delegate, arguments)));
  }
}
