package io.ottla.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ShortDelaySchedulerTest {
  private static final long SHORTEST_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private final ShortDelayScheduler soon = new ShortDelayScheduler();

  @Test
  void eachTaskRunsOnceAndNotAtOnce() throws InterruptedException {
    int rounds = 20;
    AtomicInteger early = new AtomicInteger();
    for (int round = 0; round < rounds; round++) {
      runAll(1 + 1_000 * (round % 3), early); // some come alone, most come while others wait
    }

    assertThat(early).hasValue(0);
  }

  private void runAll(int tasks, AtomicInteger early) throws InterruptedException {
    CountDownLatch ran = new CountDownLatch(tasks);
    for (int i = 0; i < tasks; i++) {
      long plannedNanos = System.nanoTime();
      soon.execute(
          () -> {
            if (System.nanoTime() - plannedNanos < SHORTEST_NANOS) {
              early.incrementAndGet();
            }
            ran.countDown();
          });
    }

    assertThat(ran.await(30, TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void aTaskThatFailsDoesNotStopOthers() throws InterruptedException {
    CountDownLatch ran = new CountDownLatch(2);
    soon.execute(
        () -> {
          soon.execute(ran::countDown);
          throw new AssertionError("thrown by the test");
        });
    soon.execute(ran::countDown);

    assertThat(ran.await(30, TimeUnit.SECONDS)).isTrue();
  }
}
