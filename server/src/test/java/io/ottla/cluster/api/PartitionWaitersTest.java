package io.ottla.cluster.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.state.partition.PartitionId;
import io.ottla.testkit.HangTimeout;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class PartitionWaitersTest {
  private static final long TIMEOUT_NANOS = HangTimeout.DURATION.toNanos();

  private final PartitionWaiters waiters = new PartitionWaiters();
  private final UUID topic = UUID.randomUUID();

  @Test
  void wakeupBetweenRegisterAndAwaitIsNotLost() throws InterruptedException {
    try (var waiter = waiters.register(List.of(new PartitionId(topic, 0)))) {
      waiters.wake(topic, 0);

      assertThat(waiter.await(TIMEOUT_NANOS)).isTrue();
    }
  }

  @Test
  void appendToOtherPartitionDoesNotWakeWaiter() throws InterruptedException {
    try (var waiter = waiters.register(List.of(new PartitionId(topic, 0)))) {
      waiters.wake(topic, 1);
      waiters.wake(UUID.randomUUID(), 0);

      assertThat(waiter.await(0)).isFalse();
    }
  }

  @Test
  void waiterIsWokenByAnyOfItsPartitions() throws InterruptedException {
    try (var waiter =
        waiters.register(List.of(new PartitionId(topic, 0), new PartitionId(topic, 1)))) {
      waiters.wake(topic, 1);
      assertThat(waiter.await(TIMEOUT_NANOS)).isTrue();

      waiters.wake(topic, 0);
      assertThat(waiter.await(TIMEOUT_NANOS)).isTrue();
      assertThat(waiter.await(0)).isFalse();
    }
  }

  @Test
  void leadershipChangeWakesWaitingThread() throws InterruptedException {
    try (var waiter = waiters.register(List.of(new PartitionId(topic, 0)))) {
      Thread waker = Thread.ofVirtual().start(waiters::wakeAll);

      assertThat(waiter.await(TIMEOUT_NANOS)).isTrue();
      waker.join();
    }
  }

  @Test
  void shutdownInterruptsCurrentAndLaterWaits() throws InterruptedException {
    try (var waiter = waiters.register(List.of(new PartitionId(topic, 0)))) {
      Thread stopper = Thread.ofVirtual().start(waiters::shutdown);

      assertThatThrownBy(() -> waiter.await(TIMEOUT_NANOS))
          .isInstanceOf(InterruptedException.class);
      assertThatThrownBy(() -> waiter.await(TIMEOUT_NANOS))
          .isInstanceOf(InterruptedException.class);
      stopper.join();
    }
  }

  @Test
  void closedWaiterIsNotWoken() throws InterruptedException {
    var waiter = waiters.register(List.of(new PartitionId(topic, 0)));
    waiter.close();

    waiters.wake(topic, 0);

    assertThat(waiter.await(0)).isFalse();
  }
}
