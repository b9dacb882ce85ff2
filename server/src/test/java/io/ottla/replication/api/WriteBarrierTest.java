package io.ottla.replication.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.testkit.HangTimeout;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class WriteBarrierTest {
  private final WriteBarrier barrier = new WriteBarrier();
  private final UUID id = UUID.randomUUID();

  @Test
  void proposalWaitsUntilTheCurrentHoldIsReleased() throws InterruptedException {
    barrier.hold(id, Duration.ofDays(1));
    barrier.release(UUID.randomUUID());
    Thread proposal = Thread.startVirtualThread(barrier::pass);
    await().until(() -> proposal.getState() == Thread.State.TIMED_WAITING);

    barrier.release(id);

    assertThat(proposal.join(HangTimeout.DURATION)).isTrue();
  }

  @Test
  void holdExpiresWithoutARelease() throws InterruptedException {
    barrier.hold(id, Duration.ofMillis(1));

    assertThat(Thread.startVirtualThread(barrier::pass).join(HangTimeout.DURATION)).isTrue();
    barrier.release(id);
    assertThat(barrier.durations().snapshot().sum()).isEqualTo(1_000_000);
  }
}
