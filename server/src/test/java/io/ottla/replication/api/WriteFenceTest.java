package io.ottla.replication.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class WriteFenceTest {
  private final WriteFence fence = new WriteFence();

  @Test
  void awaitsTheProposalsThatHavePassedAndRejectsLaterOnes() throws InterruptedException {
    CompletableFuture<ProposalOutcome> passed = fence.pass(CompletableFuture::new);

    fence.setCondition(() -> true);

    assertThat(fence.pass(WriteFenceTest::fail).join())
        .isInstanceOf(ProposalOutcome.NotAppended.class);
    assertThat(fence.awaitPassed(Duration.ZERO)).isFalse();
    passed.complete(new ProposalOutcome.Applied(1, "result"));
    assertThat(fence.awaitPassed(Duration.ZERO)).isTrue();
  }

  @Test
  void submissionThatThrowsIsNotAwaited() throws InterruptedException {
    assertThatIllegalStateException().isThrownBy(() -> fence.pass(WriteFenceTest::fail).join());

    assertThat(fence.awaitPassed(Duration.ZERO)).isTrue();
  }

  private static CompletableFuture<ProposalOutcome> fail() {
    throw new IllegalStateException("submitted");
  }
}
