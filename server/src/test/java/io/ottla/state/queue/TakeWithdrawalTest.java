package io.ottla.state.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueCommand.TakeMode;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that a take which fails on the server does not end the lease of its retry. */
class TakeWithdrawalTest {
  private static final long LEASE = 99;

  private final JobFixture queue = new JobFixture(1 << 20);

  @BeforeEach
  void publishOneEvent() {
    queue.open(ScanRules.NONE);
    queue.publish(0);
  }

  @ParameterizedTest
  @CsvSource({"RETURN, 1", "RETURN, 2", "DEFER, 1", "DEFER, 2", "SKIP, 1", "REJECT, 1"})
  void withdrawalKeepsTheLeaseOfTheOtherAttempt(AckType type, int failedTakeId) {
    apply(take(1));
    apply(take(2));

    withdraw(failedTakeId, type);
    withdraw(failedTakeId, type);

    assertThat(queue.take(1).delivered()).isEmpty();
    assertThat(queue.ack(new Ack(AckType.ACCEPT, LEASE, 0, 1)).settledEvents()).isEqualTo(1L);
  }

  @Test
  void overlappingAttemptsThatAllFailUseNoDelivery() {
    queue.rules = new QueueRules(1000, new RetryPolicy(2, 0, 0), true, 1000);
    apply(take(1));
    for (int id = 2; id <= 20; id++) {
      assertThat(apply(take(id))).hasSize(1);
      withdraw(id - 1, AckType.RETURN);
    }
    queue.advance(queue.rules.timeLimitMs());
    withdraw(20, AckType.RETURN);

    assertThat(queue.take(1).delivered()).extracting(DeliveryRange::deliveries).containsExactly(1);
  }

  @Test
  void duplicatesDoNotAffectTheNextTakeOfASession() {
    apply(take(1, TakeMode.NEW, 1));
    withdraw(1, AckType.RETURN);
    List<DeliveryRange> delivered = apply(take(2, TakeMode.NEW, 1));

    withdraw(1, AckType.RETURN);

    assertThat(queue.take(1).delivered()).isEmpty();
    assertThat(apply(take(2, TakeMode.NEW, 1))).isEqualTo(delivered);
  }

  @Test
  void duplicateDoesNotAcknowledgeTheEventsThatItTook() {
    apply(take(1, TakeMode.NEW, 1));
    var release = new Ack(AckType.RELEASE, LEASE, 0, 1, 0, "");
    var command = new AckAndTake(queue.rules, LEASE, 1, TakeMode.NEW, false, List.of(release), 2);
    List<DeliveryRange> delivered = apply(command);

    assertThat(apply(command)).hasSize(1).isEqualTo(delivered);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void retryGetsTheLastDeliveryAgainUntilItsLeaseExpires(boolean isOrdered) {
    queue.rules = new QueueRules(1000, new RetryPolicy(1, 0, 0), isOrdered, 0);
    List<DeliveryRange> delivered = apply(take(1));

    assertThat(apply(take(2))).hasSize(1).isEqualTo(delivered);

    queue.advance(queue.rules.leaseMs());
    assertThat(apply(take(3))).isEmpty();
    assertThat(queue.query(QueueView::counts).dead()).isOne();
  }

  @Test
  void endlessRetriesDoNotKeepALease() {
    for (int id = 1; id <= TakeIds.MAX_COUNT; id++) {
      assertThat(apply(take(id))).extracting(DeliveryRange::deliveries).containsExactly(1);
    }
    queue.restartReplica();

    queue.advance(queue.rules.leaseMs() - 1);
    assertThat(apply(take(100))).isEmpty();
    queue.advance(1);

    assertThat(apply(take(101))).extracting(DeliveryRange::deliveries).containsExactly(2);
  }

  @Test
  void takesCountAsOneDeliveryUntilAllHaveWithdrawn() {
    List<Set<Integer>> takesByOffset =
        Stream.<Set<Integer>>generate(HashSet::new).limit(3).toList();
    queue.publish(0);
    queue.publish(0);
    var random = new SplittableRandom(1);
    for (int step = 0; step < 2000; step++) {
      int id = random.nextInt(1, 4);
      int first = random.nextInt(3);
      int end = random.nextInt(first, 3) + 1;
      switch (random.nextInt(8)) {
        case 0, 1, 2 -> {
          TakeMode mode = random.nextBoolean() ? TakeMode.NEW : TakeMode.WORKER_RETRY;
          for (DeliveryRange range : apply(take(id, mode, end))) {
            assertThat(range.deliveries()).isOne();
            takesByOffset
                .subList((int) range.first(), (int) range.end())
                .forEach(takes -> takes.add(id));
          }
        }
        case 3 -> queue.ack(new Ack(AckType.RENEW, LEASE, first, end));
        case 4 -> queue.restartReplica();
        default -> {
          apply(take(id).withdrawal(List.of(new Ack(AckType.RETURN, LEASE, first, end))));
          takesByOffset.subList(first, end).forEach(takes -> takes.remove(id));
        }
      }
      for (int offset = 0; offset < 3; offset++) {
        assertThat(leasedDeliveries(offset))
            .as("step %s", step)
            .isEqualTo(takesByOffset.get(offset).isEmpty() ? 0 : 1);
      }
    }
  }

  private int leasedDeliveries(long offset) {
    return queue.query(view -> view.state.leased.within(offset, offset + 1)).stream()
        .mapToInt(DeliveryRange::deliveries)
        .sum();
  }

  private AckAndTake take(int id) {
    return take(id, TakeMode.WORKER_RETRY, 1);
  }

  private AckAndTake take(int id, TakeMode mode, int maxEvents) {
    return new AckAndTake(queue.rules, LEASE, maxEvents, mode, false, List.of(), id);
  }

  private void withdraw(int takeId, AckType type) {
    apply(take(takeId).withdrawal(List.of(new Ack(type, LEASE, 0, 1))));
  }

  private List<DeliveryRange> apply(AckAndTake command) {
    return queue.ackAndTake(command).delivered();
  }
}
