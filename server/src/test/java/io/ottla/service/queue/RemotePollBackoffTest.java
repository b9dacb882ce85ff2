package io.ottla.service.queue;

import static io.ottla.service.queue.RemotePollBackoff.INTERVAL_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.UUID;
import org.junit.jupiter.api.Test;

class RemotePollBackoffTest {
  private final RemotePollBackoff backoff = new RemotePollBackoff();
  private final UUID queue = new UUID(0, 1);

  @Test
  void pollsAreNotDelayedUntilATakeComesBackEmpty() {
    backoff.onPoll(queue, 0);
    backoff.onTake(new UUID(0, 2), false, 0);

    assertThat(backoff.remainingNanos(queue, 1)).isZero();
  }

  @Test
  void emptyTakeSpacesAllPollsUntilATakeSucceeds() {
    backoff.onTake(queue, false, 0);
    assertThat(backoff.remainingNanos(queue, 1)).isEqualTo(INTERVAL_NANOS - 1);
    assertThat(backoff.remainingNanos(queue, 3 * INTERVAL_NANOS)).isZero();

    backoff.onPoll(queue, 3 * INTERVAL_NANOS);
    assertThat(backoff.remainingNanos(queue, 3 * INTERVAL_NANOS)).isEqualTo(INTERVAL_NANOS);

    backoff.onTake(queue, true, 3 * INTERVAL_NANOS);
    assertThat(backoff.remainingNanos(queue, 3 * INTERVAL_NANOS)).isZero();
  }
}
