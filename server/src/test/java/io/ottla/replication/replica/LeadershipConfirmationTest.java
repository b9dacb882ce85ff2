package io.ottla.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.HangTimeout;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class LeadershipConfirmationTest {
  private static final Duration LONG_TIMEOUT = HangTimeout.DURATION;
  private static final Duration SHORT_TIMEOUT = Duration.ofMillis(50);

  private final LeadershipConfirmation confirmation = new LeadershipConfirmation(3);

  @Test
  void singleMemberGroupNeedsNoResponse() throws InterruptedException {
    assertThat(new LeadershipConfirmation(1).await(1, SHORT_TIMEOUT)).isTrue();
  }

  @Test
  void responseToEarlierRequestDoesNotConfirmLeadership() throws InterruptedException {
    confirmation.recordResponse("b", 5, System.nanoTime());

    assertThat(confirmation.await(5, SHORT_TIMEOUT)).isFalse();
  }

  @Test
  void threeMemberGroupNeedsOneFollowerResponse() throws InterruptedException {
    confirmation.addHeartbeatTrigger(() -> confirmation.recordResponse("b", 5, System.nanoTime()));

    assertThat(confirmation.await(5, LONG_TIMEOUT)).isTrue();
  }

  @Test
  void fiveMemberGroupNeedsTwoFollowerResponses() throws InterruptedException {
    LeadershipConfirmation fiveMembers = new LeadershipConfirmation(5);
    fiveMembers.addHeartbeatTrigger(() -> fiveMembers.recordResponse("b", 5, System.nanoTime()));
    assertThat(fiveMembers.await(5, SHORT_TIMEOUT)).isFalse();

    fiveMembers.addHeartbeatTrigger(() -> fiveMembers.recordResponse("c", 5, System.nanoTime()));

    assertThat(fiveMembers.await(5, LONG_TIMEOUT)).isTrue();
  }

  @Test
  void ignoresResponsesFromOtherTerms() throws InterruptedException {
    confirmation.addHeartbeatTrigger(() -> confirmation.recordResponse("b", 4, System.nanoTime()));
    assertThat(confirmation.await(5, SHORT_TIMEOUT)).isFalse();

    confirmation.addHeartbeatTrigger(() -> confirmation.recordResponse("b", 6, System.nanoTime()));

    assertThat(confirmation.await(5, SHORT_TIMEOUT)).isFalse();
  }

  @Test
  void responseWakesWaitingThread() throws Exception {
    CountDownLatch heartbeatRequested = new CountDownLatch(1);
    confirmation.addHeartbeatTrigger(heartbeatRequested::countDown);
    CompletableFuture<Boolean> confirmed = new CompletableFuture<>();
    Thread waiter =
        Thread.ofVirtual()
            .start(() -> {
              try {
                confirmed.complete(confirmation.await(5, LONG_TIMEOUT));
              } catch (InterruptedException e) {
                confirmed.completeExceptionally(e);
              }
            });
    heartbeatRequested.await();

    confirmation.recordResponse("c", 5, System.nanoTime());

    assertThat(confirmed.get()).isTrue();
    waiter.join();
  }

  @Test
  void readsShareOnlyHeartbeatsThatWereTriggeredAfterTheyArrived() {
    AtomicInteger heartbeats = new AtomicInteger();
    confirmation.addHeartbeatTrigger(heartbeats::incrementAndGet);

    for (long arrivalNanos = 0; arrivalNanos <= 10; arrivalNanos++) {
      assertThat(confirmation.checkOrRequest(5, arrivalNanos, 10)).isFalse();
    }
    assertThat(heartbeats).hasValue(1);
    confirmation.recordResponse("b", 5, 10);

    assertThat(confirmation.checkOrRequest(5, 10, 12)).isTrue();
    assertThat(confirmation.checkOrRequest(5, 11, 12)).isFalse();
    assertThat(heartbeats).hasValue(2);
  }

  @Test
  void heartbeatIsRepeatedInANewTermAndIfItGetsNoResponse() {
    AtomicInteger heartbeats = new AtomicInteger();
    confirmation.addHeartbeatTrigger(heartbeats::incrementAndGet);

    confirmation.checkOrRequest(5, 0, 0);
    confirmation.checkOrRequest(6, 0, 0);
    confirmation.checkOrRequest(6, 0, Duration.ofMillis(100).toNanos());

    assertThat(heartbeats).hasValue(3);
  }

  @Test
  void removedAppenderIsNotTriggered() throws InterruptedException {
    Runnable heartbeatTrigger = () -> confirmation.recordResponse("b", 5, System.nanoTime());
    confirmation.addHeartbeatTrigger(heartbeatTrigger);
    confirmation.removeHeartbeatTrigger(heartbeatTrigger);

    assertThat(confirmation.await(5, SHORT_TIMEOUT)).isFalse();
  }
}
