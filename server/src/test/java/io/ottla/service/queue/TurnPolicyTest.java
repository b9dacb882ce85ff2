package io.ottla.service.queue;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.service.queue.TurnSimulation.Delivery;
import io.ottla.service.queue.TurnSimulation.Partition;
import io.ottla.state.queue.ThrottleCommand;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the limits and priorities of a whole queue, with a simulated clock. */
@Tag("merge")
class TurnPolicyTest {
  private static final int BACKLOG = 50_000;

  private static TurnSimulation withBacklogIn(int partitions) {
    var queue = new TurnSimulation(Seeds.current(), 0, 0, 0);
    queue.partitions.reversed().stream()
        .limit(partitions)
        .forEach(each -> each.endOffset = BACKLOG);
    return queue;
  }

  @ParameterizedTest
  @CsvSource({"10,1,1", "10,3,1", "1000,1,20", "1000,3,20"})
  void backlogUsesNineTenthsOfTheRateAndNeverMore(int rate, int partitions, int batchSize) {
    TurnSimulation queue = withBacklogIn(partitions);
    queue.batchSize = batchSize;
    queue.configure(rate, 0);

    queue.run(5000);

    assertThat(queue.busiestSecondSince(0)).isLessThanOrEqualTo(rate);
    assertThat(queue.deliveries.size()).isGreaterThanOrEqualTo(5 * rate * 9 / 10);
    assertThat(queue.deliveries.stream().map(Delivery::partition).distinct()).hasSize(partitions);
  }

  @ParameterizedTest
  @CsvSource({"1,3", "5,1", "5,3"})
  void backlogUsesNineTenthsOfTheMaximumInFlightAndNeverMore(int maxInFlight, int partitions) {
    TurnSimulation queue = withBacklogIn(partitions);
    queue.jobMs = 200;
    queue.configure(0, maxInFlight);

    assertThat(queue.run(5000)).isEqualTo(maxInFlight);
    assertThat(queue.busyJobMs).isGreaterThanOrEqualTo(5000L * maxInFlight * 9 / 10);
  }

  @Test
  void urgentJobIsAmongTheNextFiveDeliveries() {
    var queue = new TurnSimulation(Seeds.current(), 0, 0, 1);
    queue.partitions.stream().limit(2).forEach(bulk -> bulk.endOffset = BACKLOG);
    queue.configure(10, 0);

    for (int i = 0; i < 10; i++) {
      queue.run(130);
      int before = queue.deliveries.size();
      queue.partitions.getLast().endOffset++;
      queue.run(600);

      assertThat(queue.deliveries.stream().skip(before).limit(5).map(Delivery::partition))
          .contains(2);
    }
  }

  @Test
  void lowerPrioritiesShareAnEighthOfTheTurns() {
    var queue = new TurnSimulation(Seeds.current(), 2, 1, 0);
    queue.partitions.forEach(each -> each.endOffset = BACKLOG);
    queue.configure(100, 0);

    queue.run(13_500);

    var counts = queue.deliveries.stream().collect(groupingBy(Delivery::partition, counting()));
    assertThat(counts).containsOnlyKeys(0, 1, 2);
    assertThat(counts.get(0)).isBetween(1050L, 1200L);
  }

  @Test
  void urgentJobsThatEachPublishTheNextDoNotStarveTheOthers() {
    var queue = new TurnSimulation(Seeds.current(), 0, 1);
    queue.partitions.getFirst().endOffset = BACKLOG;
    Partition urgent = queue.partitions.getLast();
    queue.configure(10, 0);

    for (int step = 0; step < 100; step++) {
      queue.run(30);
      urgent.endOffset = 1 + queue.deliveries.stream().filter(job -> job.partition() == 1).count();
    }

    var counts =
        queue.deliveries.stream().skip(2).collect(groupingBy(Delivery::partition, counting()));
    assertThat(counts).containsOnlyKeys(0, 1);
    assertThat(counts.get(1)).isGreaterThan(counts.get(0));
  }

  @Test
  void partitionThatNoWorkerCanReachDoesNotKeepTheTurn() {
    var queue = new TurnSimulation(Seeds.current(), 1, 0);
    queue.partitions.forEach(each -> each.endOffset = BACKLOG);
    queue.isReachable = partition -> partition.priority == 0;
    queue.configure(100, 0);

    queue.run(3000);

    assertThat(queue.deliveries).hasSizeGreaterThan(20);
  }

  @Test
  void heldPartitionDoesNotKeepTheTurn() {
    var queue = new TurnSimulation(Seeds.current(), 1, 0);
    queue.partitions.forEach(each -> each.endOffset = BACKLOG);
    queue.partitions.getFirst().apply(new ThrottleCommand.Hold(1, 60_000));
    queue.configure(100, 0);

    queue.run(1000);

    assertThat(queue.deliveries)
        .hasSizeGreaterThan(90)
        .allMatch(delivery -> delivery.partition() == 1);
  }

  @Test
  void holdKeepsItsLengthAcrossAClockStep() {
    var queue = new TurnSimulation(Seeds.current(), 0);
    Partition partition = queue.partitions.getFirst();
    partition.endOffset = BACKLOG;
    partition.apply(new ThrottleCommand.Hold(1, 500));

    partition.skewMs = 3_600_000;
    queue.run(500);
    assertThat(queue.deliveries).isEmpty();
    queue.run(1);
    assertThat(queue.deliveries).isNotEmpty();
  }

  @Test
  void limitsHoldWithLostAndLateCommandsFailoversClockStepsAndChanges() throws IOException {
    var random = new SplittableRandom(Seeds.current());
    var queue = new TurnSimulation(Seeds.current(), 0, 0, 1, 2);
    queue.isUnreliable = true;
    queue.jobMs = 40;
    for (int phase = 0; phase < 6; phase++) {
      int rate = random.nextInt(5, 200);
      int maxInFlight = random.nextInt(6);
      queue.configure(rate, maxInFlight);
      long startMs = queue.nowMs;
      long allowed = maxInFlight == 0 ? Long.MAX_VALUE : Math.max(maxInFlight, queue.inFlight());
      for (int step = 0; step < 30; step++) {
        Partition partition = queue.partitions.get(random.nextInt(4));
        switch (random.nextInt(5)) {
          case 0 -> partition.failOver();
          case 1 -> partition.skewMs += random.nextBoolean() ? 60_000 : -60_000;
          default -> partition.endOffset += random.nextInt(10);
        }
        assertThat(queue.run(100)).isLessThanOrEqualTo(allowed);
      }
      assertThat(queue.busiestSecondSince(startMs)).isBetween(1, rate + 1);
    }

    queue.configure(0, 0);
    queue.run(5000);
    assertThat(queue.deliveries)
        .hasSize((int) queue.partitions.stream().mapToLong(each -> each.endOffset).sum());
  }
}
