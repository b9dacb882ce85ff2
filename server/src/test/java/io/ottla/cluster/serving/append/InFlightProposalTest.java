package io.ottla.cluster.serving.append;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.serving.append.Accumulator.InFlightProposal;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.testkit.HangTimeout;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class InFlightProposalTest {
  private static final Duration SHORT_TIMEOUT = Duration.ofMillis(1);
  private final CompletableFuture<ProposalOutcome> submission = new CompletableFuture<>();
  private final InFlightProposal proposal = new InFlightProposal(7, submission);

  @Test
  void abandonedProposalIsUnknownAndSubmissionStaysPending() {
    proposal.expireAfter(SHORT_TIMEOUT);

    assertThat(proposal.await()).isInstanceOf(ProposalOutcome.Unknown.class);
    assertThat(submission).isNotDone();
  }

  @Test
  void returnsOutcomeThatArrivesBeforeTimeout() {
    ProposalOutcome rejected = new ProposalOutcome.NotAppended("by the test");
    proposal.expireAfter(HangTimeout.DURATION);

    submission.complete(rejected);

    assertThat(proposal.await()).isEqualTo(rejected);
  }

  @Test
  void awaitReturnsOutcomeDespiteInterrupt() {
    ProposalOutcome rejected = new ProposalOutcome.NotAppended("by the test");
    CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS)
        .execute(() -> submission.complete(rejected));

    Thread.currentThread().interrupt();
    try {
      assertThat(proposal.await()).isEqualTo(rejected);
    } finally {
      var _ = Thread.interrupted();
    }
  }
}
