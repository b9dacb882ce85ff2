package io.ottla.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class LeadershipConfirmationTest {
  private static final Duration LONG = Duration.ofSeconds(20);
  private static final Duration SHORT = Duration.ofMillis(50);

  private final LeadershipConfirmation proof = new LeadershipConfirmation(3);

  @Test
  void aLeaderAloneNeedsNoAnswer() throws InterruptedException {
    assertThat(new LeadershipConfirmation(1).await(1, SHORT)).isTrue();
  }

  @Test
  void anAnswerToAnEarlierRequestProvesNothing() throws InterruptedException {
    proof.answered("b", 5, System.nanoTime());

    assertThat(proof.await(5, SHORT)).isFalse();
  }

  @Test
  void oneOfTwoFollowersIsEnough() throws InterruptedException {
    proof.add(() -> proof.answered("b", 5, System.nanoTime()));

    assertThat(proof.await(5, LONG)).isTrue();
  }

  @Test
  void ofFiveMembersTwoOthersMustAnswer() throws InterruptedException {
    LeadershipConfirmation ofFive = new LeadershipConfirmation(5);
    ofFive.add(() -> ofFive.answered("b", 5, System.nanoTime()));
    assertThat(ofFive.await(5, SHORT)).isFalse();

    ofFive.add(() -> ofFive.answered("c", 5, System.nanoTime()));

    assertThat(ofFive.await(5, LONG)).isTrue();
  }

  @Test
  void answersOfAnotherTermDoNotCount() throws InterruptedException {
    proof.add(() -> proof.answered("b", 4, System.nanoTime()));
    assertThat(proof.await(5, SHORT)).isFalse();

    proof.add(() -> proof.answered("b", 6, System.nanoTime()));

    assertThat(proof.await(5, SHORT)).isFalse();
  }

  @Test
  void anAnswerWakesWhoeverWaits() throws Exception {
    CountDownLatch asked = new CountDownLatch(1);
    proof.add(asked::countDown);
    CompletableFuture<Boolean> proven = new CompletableFuture<>();
    Thread waiting =
        Thread.ofVirtual()
            .start(
                () -> {
                  try {
                    proven.complete(proof.await(5, LONG));
                  } catch (InterruptedException e) {
                    proven.completeExceptionally(e);
                  }
                });
    asked.await();

    proof.answered("c", 5, System.nanoTime());

    assertThat(proven.get()).isTrue();
    waiting.join();
  }

  @Test
  void anAppenderThatHasEndedIsNotAsked() throws InterruptedException {
    Runnable asker = () -> proof.answered("b", 5, System.nanoTime());
    proof.add(asker);
    proof.remove(asker);

    assertThat(proof.await(5, SHORT)).isFalse();
  }
}
