package io.ottla.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ShortDelaySchedulerTest {
  private static final long MIN_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private final ShortDelayScheduler scheduler = new ShortDelayScheduler();

  @Test
  void everyTaskRunsAfterMinimumDelay() throws InterruptedException {
    int rounds = 20;
    AtomicInteger earlyRuns = new AtomicInteger();
    for (int round = 0; round < rounds; round++) {
      runAll(1 + 1_000 * (round % 3), earlyRuns); // Mix single tasks with bursts.
    }

    assertThat(earlyRuns).hasValue(0);
  }

  private void runAll(int taskCount, AtomicInteger earlyRuns) throws InterruptedException {
    CountDownLatch completed = new CountDownLatch(taskCount);
    for (int i = 0; i < taskCount; i++) {
      long submitNanos = System.nanoTime();
      scheduler.execute(
          () -> {
            if (System.nanoTime() - submitNanos < MIN_DELAY_NANOS) {
              earlyRuns.incrementAndGet();
            }
            completed.countDown();
          });
    }

    assertThat(completed.await(30, TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void failingTaskDoesNotAffectOtherTasks() throws InterruptedException {
    CountDownLatch completed = new CountDownLatch(2);
    scheduler.execute(
        () -> {
          scheduler.execute(completed::countDown);
          throw new AssertionError("thrown by the test");
        });
    scheduler.execute(completed::countDown);

    assertThat(completed.await(30, TimeUnit.SECONDS)).isTrue();
  }
}
