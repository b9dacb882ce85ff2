package io.ottla.state.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks what a queue whose jobs all fail leaves to the other queues of its data group. */
class QueueMemoryTest {
  /** About the limit of the smallest server, in which one queue can have 5,900 retrying jobs. */
  private static final long LIMIT_BYTES = 120_000;

  private static final int HOUR_MS = 3_600_000;
  private static final long OWNER = 1;
  private static final long OTHER_OWNER = 2;

  private final JobFixture group = new JobFixture(LIMIT_BYTES);
  private long lastSourceId;

  @BeforeEach
  void publishBacklog() {
    group.rules = new QueueRules(HOUR_MS, new RetryPolicy(40, HOUR_MS, HOUR_MS), false, 0);
    for (int i = 0; i < 8000; i++) {
      group.publish(0);
    }
  }

  @ParameterizedTest
  @CsvSource({"1, 0", "4, 0", "40, 0", "1, 30", "4, 30", "40, 30"})
  void stalledQueueLeavesATenthToAnotherQueueOfItsOwner(int partitions, int idleQueues) {
    List<QueueKey> failing = open(OWNER, partitions);
    failUntilStalled(failing);
    for (int i = 0; i < idleQueues; i++) {
      open(OWNER, 4);
    }
    group.restartReplica();

    assertThat(failUntilStalled(open(OWNER, 1))).isGreaterThan(590);
  }

  @Test
  void stalledQueuesOfOneOwnerLeaveATwentiethToAnotherOwnerWithIdleQueues() {
    for (int i = 0; i < 30; i++) {
      open(OTHER_OWNER, 4);
    }
    List<List<QueueKey>> failing = List.of(open(OWNER, 4), open(OWNER, 4), open(OWNER, 4));
    failing.forEach(this::failUntilStalled);
    group.splitReplica();

    assertThat(failUntilStalled(open(OTHER_OWNER, 1))).isGreaterThan(295);
  }

  @Test
  void partitionsOfOtherQueuesDoNotReduceTheGuaranteedShare() {
    List<QueueKey> small = open(OWNER, 1);
    List.of(open(OWNER, 20), open(OWNER, 20)).forEach(this::failUntilStalled);

    assertThat(failUntilStalled(small)).isGreaterThan(450);
  }

  @Test
  void stalledPartitionLeavesSpaceToTheOtherPartitionsOfItsQueue() {
    List<QueueKey> queue = open(OWNER, 2);

    assertThat(failUntilStalled(queue.subList(0, 1))).isGreaterThan(5000);
    assertThat(failUntilStalled(queue.subList(1, 2))).isGreaterThan(700);
  }

  private List<QueueKey> open(long owner, int partitions) {
    long sourceId = ++lastSourceId;
    List<QueueKey> keys =
        IntStream.range(0, partitions)
            .mapToObj(partition -> new QueueKey(new UUID(3, sourceId), partition, sourceId))
            .toList();
    keys.forEach(key -> group.apply(key, Opens.of(0, false, owner)));
    return keys;
  }

  /** Fills one partition after the other, and returns the number of jobs that have failed. */
  private long failUntilStalled(List<QueueKey> partitions) {
    long jobs = 0;
    for (QueueKey key : partitions) {
      group.key = key;
      for (var taken = take(); !taken.isEmpty(); taken = take()) {
        for (DeliveryRange range : taken) {
          group.ack(
              new Ack(AckType.RELEASE, range.lease(), range.first(), range.end(), HOUR_MS, ""));
          jobs += range.count();
        }
      }
      assertThat(group.query(QueueView::counts).stalledPartitions()).isEqualTo(1);
    }
    return jobs;
  }

  private List<DeliveryRange> take() {
    return group.take(1000).delivered();
  }
}
