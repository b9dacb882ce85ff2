package io.ottla.platform.concurrent;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** In tests, {@link IdleTracker#MAX_SLEEP} exceeds their timeout, so a lost wakeup fails them. */
class IdleTrackerTest {
  private static final Duration INTERVAL = Duration.ofNanos(1_000);
  private static final int CHANGES = 300;

  private final IdleTracker tracker = new IdleTracker(Duration.ZERO);
  private final AtomicInteger runs = new AtomicInteger();
  private final AtomicInteger pending = new AtomicInteger();
  private final Semaphore completed = new Semaphore(0);

  @Test
  void activityWakesTheParentOnceButNoSibling() {
    IdleTracker busy = tracker.newChild();
    IdleTracker sibling = tracker.newChild();
    long laterNanos = System.nanoTime() + 1;
    assertThat(tracker.addWakeupIfIdle(laterNanos, runs::incrementAndGet)).isTrue();
    assertThat(sibling.addWakeupIfIdle(laterNanos, pending::incrementAndGet)).isTrue();

    busy.markActive();
    busy.markActive();

    assertThat(runs).hasValue(1);
    assertThat(pending).hasValue(0);
  }

  @Test
  void delayedTaskMayNotSleepAfterActivityThatHasEnded() {
    long lastRunNanos = System.nanoTime();

    tracker.markActive();

    assertThat(tracker.addWakeupIfIdle(lastRunNanos, () -> {})).isFalse();
  }

  @Test
  void recurringTaskRunsForEachChangeAndNotOtherwise() throws InterruptedException {
    try (var task = RecurringTask.onDemand("test", INTERVAL, tracker, this::completePending)) {
      task.start(Thread.ofPlatform().daemon());

      assertNoChangeIsLost(tracker::markActive);
      assertNoChangeIsLost(task::wakeUp);

      // Activity that races with a run can cause a second one.
      assertThat(runs).hasValueLessThanOrEqualTo(3 * CHANGES + 2);
    }
  }

  @Test
  void ioTaskRunsForEachChangeAndNotOtherwise() throws InterruptedException {
    IoScheduler scheduler = new IoScheduler("test");
    scheduler.schedulePeriodic(INTERVAL, tracker, this::completePending, _ -> {});

    assertNoChangeIsLost(tracker::markActive);

    scheduler.close();
    assertThat(runs).hasValueLessThanOrEqualTo(2 * CHANGES + 2);
  }

  @Test
  void idleTasksRunAtTheirDeadlines() throws InterruptedException {
    RecurringTask.Step step =
        () -> {
          completed.release();
          return Duration.ofMillis(1);
        };
    IoScheduler scheduler = new IoScheduler("test");
    scheduler.schedulePeriodic(INTERVAL, tracker, step::run, _ -> {});
    completed.acquire(5);
    scheduler.close();
    completed.drainPermits();

    try (var task = RecurringTask.onDemand("test", INTERVAL, step)) {
      task.start(Thread.ofVirtual());
      completed.acquire(5);
    }
  }

  @Test
  void failedRunIsRetriedWithoutAnotherEvent() throws InterruptedException {
    RecurringTask.Step step =
        () -> {
          if (runs.incrementAndGet() == 2) {
            throw new IllegalStateException("injected");
          }
          completed.release();
          return IdleTracker.MAX_SLEEP;
        };
    try (var task = RecurringTask.onDemand("test", INTERVAL, step)) {
      task.start(Thread.ofVirtual());
      completed.acquire();

      task.wakeUp();

      completed.acquire();
    }
  }

  @Test
  void firstFailureIsReportedAndCancelsScheduledIoTask() throws InterruptedException {
    IoScheduler scheduler = new IoScheduler("failing");
    scheduler.schedulePeriodic(
        INTERVAL,
        tracker,
        () -> {
          runs.incrementAndGet();
          throw new OutOfMemoryError();
        },
        _ -> completed.release());
    completed.acquire();

    tracker.markActive();
    scheduler.scheduleOnce(Duration.ofMillis(10), completed::release, _ -> {});
    completed.acquire();

    scheduler.close();
    assertThat(runs).hasValue(1);
  }

  private Duration completePending() {
    runs.incrementAndGet();
    completed.release(pending.getAndSet(0));
    return IdleTracker.MAX_SLEEP;
  }

  /** Each change races with the task, which is going to sleep after the previous one. */
  private void assertNoChangeIsLost(Runnable signal) throws InterruptedException {
    for (int i = 0; i < CHANGES; i++) {
      pending.incrementAndGet();
      signal.run();
      completed.acquire();
    }
  }
}
