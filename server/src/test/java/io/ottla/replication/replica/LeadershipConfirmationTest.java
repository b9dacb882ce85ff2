package io.ottla.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.HangTimeout;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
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
            .start(
                () -> {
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
  void removedAppenderIsNotTriggered() throws InterruptedException {
    Runnable heartbeatTrigger = () -> confirmation.recordResponse("b", 5, System.nanoTime());
    confirmation.addHeartbeatTrigger(heartbeatTrigger);
    confirmation.removeHeartbeatTrigger(heartbeatTrigger);

    assertThat(confirmation.await(5, SHORT_TIMEOUT)).isFalse();
  }
}
