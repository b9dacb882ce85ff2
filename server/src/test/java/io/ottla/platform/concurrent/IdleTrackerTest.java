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
  private static final Duration PAUSE = Duration.ofMillis(1);
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private final IdleTracker activity = new IdleTracker(Duration.ofMillis(200));
  private final AtomicInteger runs = new AtomicInteger();

  @Test
  void aNoteWakesAllWhoSleep() {
    await().until(activity::isIdle);
    var sleepers = List.of(activity.whenActive(), activity.whenActive());
    assertThat(sleepers).noneMatch(Future::isDone);

    activity.note();

    assertThat(sleepers).allMatch(Future::isDone);
  }

  @Test
  void aRecurringTaskKeepsItsPaceOnlyWhileSomethingHappens() {
    try (var task = new RecurringTask("counting", PAUSE, activity, runs::incrementAndGet)) {
      task.start(Thread.ofVirtual());

      assertSleepsAndWakes();
    }
  }

  @Test
  void aChoreKeepsItsPaceOnlyWhileSomethingHappens() throws IOException {
    IoScheduler chores = new IoScheduler("counting");
    chores.every(PAUSE, activity, runs::incrementAndGet, _ -> {});

    assertSleepsAndWakes();

    await().until(activity::isIdle);
    assertThat(chores.call(() -> "done")).isEqualTo("done");
    chores.close();
  }

  @Test
  void aChoreRunsFromTimeToTimeWithoutAnyNote() {
    await().until(activity::isIdle);
    IoScheduler chores = new IoScheduler("counting");

    chores.every(PAUSE, activity, runs::incrementAndGet, _ -> {});

    await().atMost(PATIENCE).until(() -> runs.get() > 1);
    chores.close();
  }

  @Test
  void theFirstFailureOfAChoreIsToldAndEndsIt() {
    IoScheduler chores = new IoScheduler("failing");

    chores.every(
        PAUSE,
        IdleTracker.CONSTANT,
        () -> {
          throw new OutOfMemoryError();
        },
        _ -> runs.incrementAndGet());

    await().during(Duration.ofMillis(200)).until(() -> runs.get() == 1);
    chores.close();
  }

  /** Without a note that wakes it, a task could not run 50 times within the patience. */
  private void assertSleepsAndWakes() {
    await().until(activity::isIdle);
    await().pollInterval(Duration.ofMillis(200)).until(() -> runs.getAndSet(0) == 0);

    await()
        .atMost(PATIENCE)
        .until(
            () -> {
              activity.note();
              return runs.get() > 50;
            });
  }
}
