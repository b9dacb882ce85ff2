package io.ottla.platform.concurrent;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class UninterruptiblesTest {
  @Test
  void keepsWaitingWhenInterruptedAndRestoresInterruptFlag() throws Exception {
    CountDownLatch latch = new CountDownLatch(1);
    AtomicBoolean waitCompleted = new AtomicBoolean();
    AtomicBoolean interrupted = new AtomicBoolean();
    Thread thread =
        Thread.ofPlatform()
            .start(() -> {
              Uninterruptibles.await(latch::await);
              waitCompleted.set(latch.getCount() == 0);
              interrupted.set(Thread.currentThread().isInterrupted());
            });
    Awaitility.await().until(() -> thread.getState() == Thread.State.WAITING);

    thread.interrupt();
    Awaitility.await().until(() -> !thread.isInterrupted());
    latch.countDown();
    thread.join();

    assertThat(waitCompleted).isTrue();
    assertThat(interrupted).isTrue();
  }
}
