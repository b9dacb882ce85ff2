package io.ottla.platform.concurrent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class IdleTrackerTest {
  private static final Duration INTERVAL = Duration.ofMillis(1);
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final IdleTracker idleTracker = new IdleTracker(Duration.ofMillis(200));
  private final AtomicInteger runs = new AtomicInteger();

  @Test
  void activityWakesAllWaiters() {
    await().until(idleTracker::isIdle);
    var waiters = List.of(idleTracker.whenActive(), idleTracker.whenActive());
    assertThat(waiters).noneMatch(Future::isDone);

    idleTracker.markActive();

    assertThat(waiters).allMatch(Future::isDone);
  }

  @Test
  void recurringTaskRunsAtFullRateOnlyWhileActive() {
    try (var task = new RecurringTask("counting", INTERVAL, idleTracker, runs::incrementAndGet)) {
      task.start(Thread.ofVirtual());

      assertBacksOffAndResumes();
    }
  }

  @Test
  void scheduledIoTaskRunsAtFullRateOnlyWhileActive() throws IOException {
    IoScheduler scheduler = new IoScheduler("counting");
    scheduler.schedulePeriodic(INTERVAL, idleTracker, runs::incrementAndGet, _ -> {});

    assertBacksOffAndResumes();

    await().until(idleTracker::isIdle);
    assertThat(scheduler.call(() -> "done")).isEqualTo("done");
    scheduler.close();
  }

  @Test
  void scheduledIoTaskStillRunsOccasionallyWhileIdle() {
    await().until(idleTracker::isIdle);
    IoScheduler scheduler = new IoScheduler("counting");

    scheduler.schedulePeriodic(INTERVAL, idleTracker, runs::incrementAndGet, _ -> {});

    await().atMost(TIMEOUT).until(() -> runs.get() > 1);
    scheduler.close();
  }

  @Test
  void firstFailureIsReportedAndCancelsScheduledIoTask() {
    IoScheduler scheduler = new IoScheduler("failing");

    scheduler.schedulePeriodic(
        INTERVAL,
        IdleTracker.ALWAYS_ACTIVE,
        () -> {
          throw new OutOfMemoryError();
        },
        _ -> runs.incrementAndGet());

    await().during(Duration.ofMillis(200)).until(() -> runs.get() == 1);
    scheduler.close();
  }

  /** Unless activity wakes it up, the task cannot run 50 times within the timeout. */
  private void assertBacksOffAndResumes() {
    await().until(idleTracker::isIdle);
    await().pollInterval(Duration.ofMillis(200)).until(() -> runs.getAndSet(0) == 0);

    await()
        .atMost(TIMEOUT)
        .until(
            () -> {
              idleTracker.markActive();
              return runs.get() > 50;
            });
  }
}
