package io.ottla.cluster.runtime.cluster;

import static io.ottla.platform.memory.TestBudgets.withPartitionReplicas;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.producer.KafkaProducerStates;
import io.ottla.state.producer.SequenceWindow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class StateBudgetTest {
  private static final Path DOCS = Path.of("../docs");
  private static final MemoryBudget DEFAULT = MemoryBudget.ofHeap(512L << 20);
  private static final StateBudget.Load ONE_CLUSTER = new StateBudget.Load(1, 3, 9);

  @ParameterizedTest
  @CsvSource({
    "90, 1, 3, 9",
    "131, 1, 3, 9",
    "131, 1, 3, 3",
    "192, 1, 3, 9",
    "256, 1, 3, 9",
    "512, 1, 3, 9",
    "512, 3, 9, 27",
    "512, 9, 9, 9",
    "512, 1, 3, 3",
    "4096, 1, 3, 9",
    "4096, 3, 9, 27"
  })
  void limitsOfAllReplicasFitTheBudget(long heapMib, int clusters, int groups, int replicas) {
    MemoryBudget budget = MemoryBudget.ofHeap(heapMib << 20);

    StateLimits limits =
        new StateBudget(budget)
            .limitsFor(groups / clusters, new StateBudget.Load(clusters, groups, replicas));

    long replicaBytes =
        StateKind.inScope(StateKind.Scope.DATA_GROUP).stream().mapToLong(limits::of).sum();
    long sharedBytes = limits.of(StateKind.TRANSACTION_OUTBOX);
    assertThat(replicas * (replicaBytes - sharedBytes) + groups * sharedBytes)
        .isLessThanOrEqualTo(budget.stateBytesFor(groups));
    assertThat(clusters * limits.of(StateKind.PARTITIONS) * replicas / groups)
        .isLessThanOrEqualTo(budget.partitionReplicas());
  }

  @Test
  void defaultHeapHoldsThreeDeploymentsOfFortyKafkaProducersOnTwoHundredPartitions() {
    StateLimits limits = new StateBudget(MemoryBudget.ofHeap(512L << 20)).limitsOfNewCluster(3);
    long bytesPerGroup = 3L * 40 * Math.ceilDiv(200, 3) * KafkaProducerStates.BYTES_PER_PRODUCER;

    assertThat(limits.check(StateKind.KAFKA_PRODUCER_STATE, "owner", 0, 0, bytesPerGroup))
        .isEmpty();
  }

  @Test
  void defaultHeapFitsFourThousandFilteredQueuesOnThreePartitions() {
    StateLimits limits = new StateBudget(DEFAULT).limitsFor(3, ONE_CLUSTER);

    assertThat(limits.check(StateKind.QUEUES, "owner", 0, 0, 2 * 4000)).isEmpty();
    assertThat(limits.check(StateKind.QUEUE_PARTITIONS, "owner", 0, 0, 2 * 12_000)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"0", "1", "30000", "69000"})
  void otherKindsLendWhatQueuesUseBeyondTheirOwnMemory(long excessReplicas) {
    var budget = new StateBudget(DEFAULT);
    StateLimits before = budget.limitsFor(3, ONE_CLUSTER);

    StateLimits after =
        budget.limitsFor(3, ONE_CLUSTER, DEFAULT.queuePartitionReplicas() + excessReplicas);

    long lentBytes =
        9
            * StateKind.inScope(StateKind.Scope.DATA_GROUP).stream()
                .mapToLong(kind -> before.of(kind) - after.of(kind))
                .sum();
    long borrowedBytes = excessReplicas * MemoryBudget.QUEUE_PARTITION_REPLICA_BYTES;
    assertThat(lentBytes)
        .isBetween(borrowedBytes, excessReplicas == 0 ? 0 : borrowedBytes + (12 << 20));
    assertThat(after.of(StateKind.QUEUE_STATE)).isEqualTo(before.of(StateKind.QUEUE_STATE));
  }

  @Test
  void documentedHeapFitsTenThousandFilteredQueuesOnThreePartitions() {
    // The serial collector does not report one survivor space as part of a heap of 1 GiB.
    StateLimits limits = new StateBudget(MemoryBudget.ofHeap(989L << 20)).limitsFor(3, ONE_CLUSTER);

    assertThat(limits.check(StateKind.QUEUES, "owner", 0, 0, 2 * 10_000)).isEmpty();
    assertThat(limits.check(StateKind.QUEUE_PARTITIONS, "owner", 0, 0, 2 * 30_000)).isEmpty();
  }

  @Test
  void documentedHeapFitsThousandProducersInHundredPartitions() {
    StateLimits limits =
        new StateBudget(MemoryBudget.ofHeap(3584L << 20)).limitsFor(3, ONE_CLUSTER);
    long groupBytes = 1_000L * Math.ceilDiv(100, 3) * SequenceWindow.MIN_BYTES;

    assertThat(limits.check(StateKind.HTTP_PRODUCER_STATE, "owner", 0, 0, groupBytes)).isEmpty();
  }

  @Test
  void nodeOffersOnlyTheBrokersThatLeaveSpaceForItsState(@TempDir Path data) throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c1", 1);
      StateBudget budget = new StateBudget(withPartitionReplicas(DEFAULT, 20));
      budget.add(deployment.deployment().resolveCluster(Optional.of("c1")));
      assertThat(budget.maxBrokersForState(3)).isEqualTo(3);

      deployment.createTopic("t", 3);

      // Four partitions fit into a quarter of the budget, but not into a seventh.
      assertThat(budget.maxBrokersForState(3)).isOne();
    }
  }

  @Test
  void smallestNodeSetsTheLimitsEvenWhileItIsUnreachable() {
    StateLimits small = new StateBudget(DEFAULT).limitsFor(3, ONE_CLUSTER);
    StateLimits large = new StateBudget(MemoryBudget.ofHeap(2L << 30)).limitsFor(3, ONE_CLUSTER);

    assertThat(StateBudget.combine(large, List.of(Optional.of(large), Optional.of(small))))
        .isEqualTo(small);
    assertThat(StateBudget.combine(small, List.of(Optional.of(large), Optional.empty())))
        .isEqualTo(small);
    assertThat(StateBudget.combine(large, List.of(Optional.of(small), Optional.empty())))
        .isEqualTo(small);
    assertThat(StateBudget.combine(small, List.of(Optional.of(large), Optional.of(large))))
        .isEqualTo(large);
  }

  @ParameterizedTest
  @EnumSource
  void guideListsTheErrorOfEveryKind(StateKind kind) throws IOException {
    assertThat(Files.readAllLines(DOCS.resolve("reference/limits.md")))
        .filteredOn(line -> line.startsWith("| `" + kind.publicName() + "` |"))
        .singleElement()
        .asString()
        .containsAnyOf("evicted", kind.errorCode().name().toLowerCase(Locale.ROOT));
  }
}
