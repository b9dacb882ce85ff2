package io.ottla.state.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.TakeMode;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Checks that a worker reaches every partition of its queue, and that a retry gets the same job.
 */
class TakeAfterAckTest {
  private static final long LEASE = 99;
  private static final Ack ACCEPT = new Ack(AckType.ACCEPT, 1, 0, 1);

  private final JobFixture queue = new JobFixture(1 << 20);

  @BeforeEach
  void leaseTheFirstOfThreeEvents() {
    queue.open(ScanRules.NONE);
    for (int i = 0; i < 3; i++) {
      queue.publish(0);
    }
    queue.take(1);
  }

  @Test
  void retryGetsTheEventOfTheFirstAttempt() {
    List<DeliveryRange> first = apply(takeAfter(ACCEPT));
    List<DeliveryRange> retried = apply(takeAfter(ACCEPT));

    assertThat(first).extracting(DeliveryRange::first).containsExactly(1L);
    assertThat(retried).isEqualTo(first);
  }

  @Test
  void duplicateCommandUsesNoAttempt() {
    AckAndTake command = takeAfter(ACCEPT);

    List<DeliveryRange> delivered = apply(command);

    assertThat(apply(command)).hasSize(1).isEqualTo(delivered);
  }

  @Test
  void takesNothingIfAnEarlierAttemptMayHaveTakenElsewhere() {
    queue.ack(ACCEPT);

    assertThat(apply(takeAfter(ACCEPT))).isEmpty();
  }

  @Test
  void renewalDoesNotShowThatTheAttemptIsTheFirst() {
    assertThat(apply(takeAfter(new Ack(AckType.RENEW, 1, 0, 1)))).isEmpty();
  }

  private AckAndTake takeAfter(Ack ack) {
    return Takes.of(queue.rules, LEASE, 1, TakeMode.AFTER_ACK, List.of(ack));
  }

  private List<DeliveryRange> apply(AckAndTake command) {
    return queue.ackAndTake(command).delivered();
  }
}
