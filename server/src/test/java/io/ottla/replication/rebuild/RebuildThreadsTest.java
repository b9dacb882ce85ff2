package io.ottla.replication.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.HangTimeout;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class RebuildThreadsTest {
  private final RebuildThreads threads = new RebuildThreads();
  private final AtomicInteger startedCount = new AtomicInteger();
  private final CountDownLatch resume = new CountDownLatch(1);

  private void rebuild() {
    startedCount.incrementAndGet();
    try {
      resume.await();
    } catch (InterruptedException e) {
      throw new AssertionError("a rebuild must not be interrupted", e);
    }
  }

  @Test
  void runsOneRebuildPerGroupAndDifferentGroupsConcurrently() {
    threads.start(1, 1, this::rebuild);
    threads.start(1, 1, this::rebuild);
    threads.start(1, 2, this::rebuild);
    Awaitility.await().until(() -> startedCount.get() == 2);
    resume.countDown();
    threads.join();

    assertThat(startedCount).hasValue(2);
    threads.start(1, 1, this::rebuild);
    threads.join();
    assertThat(startedCount).hasValue(3);
  }

  @Test
  void errorInRebuildDoesNotBlockNextRebuild() {
    threads.start(
        1,
        1,
        () -> {
          Thread.currentThread().setUncaughtExceptionHandler((_, _) -> {});
          throw new OutOfMemoryError("injected rebuild error");
        });
    threads.join();
    resume.countDown();

    threads.start(1, 1, this::rebuild);

    threads.join();
    assertThat(startedCount).hasValue(1);
  }

  @Test
  void joinWaitsForRebuildsEvenIfInterrupted() {
    threads.start(1, 1, this::rebuild);
    CompletableFuture<Boolean> interruptedAfterJoin = new CompletableFuture<>();
    Thread joiningThread =
        Thread.ofPlatform()
            .start(() -> {
              threads.join();
              interruptedAfterJoin.complete(Thread.currentThread().isInterrupted());
            });
    Awaitility.await().until(() -> joiningThread.getState() == Thread.State.WAITING);
    joiningThread.interrupt();
    Awaitility.await()
        .until(() ->
            !joiningThread.isInterrupted() && joiningThread.getState() == Thread.State.WAITING);
    assertThat(interruptedAfterJoin).isNotDone();

    resume.countDown();

    assertThat(interruptedAfterJoin).succeedsWithin(HangTimeout.DURATION).isEqualTo(true);
  }
}
