package io.ottla.replication.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class RebuildThreadsTest {
  private final RebuildThreads threads = new RebuildThreads();
  private final AtomicInteger begun = new AtomicInteger();
  private final CountDownLatch goesOn = new CountDownLatch(1);

  private void rebuild() {
    begun.incrementAndGet();
    try {
      goesOn.await();
    } catch (InterruptedException e) {
      throw new AssertionError("a rebuild is never interrupted", e);
    }
  }

  @Test
  void oneGroupIsRebuiltOnceAtATimeAndOthersBesideIt() {
    threads.start(1, 1, this::rebuild);
    threads.start(1, 1, this::rebuild);
    threads.start(1, 2, this::rebuild);
    Awaitility.await().until(() -> begun.get() == 2);
    goesOn.countDown();
    threads.join();

    assertThat(begun).hasValue(2);
    threads.start(1, 1, this::rebuild);
    threads.join();
    assertThat(begun).hasValue(3);
  }

  @Test
  void aRebuildThatEndsWithAnErrorDoesNotKeepTheNextFromStarting() {
    threads.start(
        1,
        1,
        () -> {
          Thread.currentThread().setUncaughtExceptionHandler((_, _) -> {});
          throw new OutOfMemoryError("in a rebuild");
        });
    threads.join();
    goesOn.countDown();

    threads.start(1, 1, this::rebuild);

    threads.join();
    assertThat(begun).hasValue(1);
  }

  @Test
  void aBrokerEndsOnlyWhenItsRebuildsHaveEndedEvenIfItIsInterrupted() {
    threads.start(1, 1, this::rebuild);
    CompletableFuture<Boolean> joined = new CompletableFuture<>();
    Thread joining =
        Thread.ofPlatform()
            .start(
                () -> {
                  threads.join();
                  joined.complete(Thread.currentThread().isInterrupted());
                });
    Awaitility.await().until(() -> joining.getState() == Thread.State.WAITING);
    joining.interrupt();
    Awaitility.await()
        .until(() -> !joining.isInterrupted() && joining.getState() == Thread.State.WAITING);
    assertThat(joined).isNotDone();

    goesOn.countDown();

    assertThat(joined).succeedsWithin(Duration.ofSeconds(20)).isEqualTo(true);
  }
}
