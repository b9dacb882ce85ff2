package io.ottla.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.Proposal;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.testkit.HangTimeout;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PendingProposalsTest {
  private static final ByteBuffer RESULT = ByteBuffer.wrap(new byte[] {7});

  private final PendingProposals pendingProposals = new PendingProposals();

  /** Adds a proposal that was assigned an index before its leader failed. */
  private Proposal addOrphanedProposal(long term, long index) {
    Proposal proposal = new Proposal(term, ByteBuffer.allocate(1));
    assertThat(proposal.tryAssignIndex(index)).isTrue();
    pendingProposals.add(index, proposal);
    proposal.fail("leader failed");
    return proposal;
  }

  private static ProposalOutcome awaitOutcome(Proposal proposal) throws Exception {
    return proposal.outcome().get(HangTimeout.SECONDS, TimeUnit.SECONDS);
  }

  @Test
  void commitWithSameTermAndIndexResolvesAsApplied() throws Exception {
    Proposal proposal = addOrphanedProposal(3, 10);

    pendingProposals.onCommitted(3, 10, RESULT);

    assertThat(awaitOutcome(proposal)).isEqualTo(new ProposalOutcome.Applied(10, RESULT));
  }

  @Test
  void commitOfLaterTermAtOrBeforeIndexResolvesAsNotAppended() throws Exception {
    Proposal atSameIndex = addOrphanedProposal(3, 10);
    Proposal atLaterIndex = addOrphanedProposal(3, 12);

    pendingProposals.onCommitted(4, 10, null);

    assertThat(awaitOutcome(atSameIndex)).isInstanceOf(ProposalOutcome.NotAppended.class);
    assertThat(awaitOutcome(atLaterIndex)).isInstanceOf(ProposalOutcome.NotAppended.class);
  }

  @Test
  void inconclusiveCommitsLeaveProposalPending() {
    Proposal proposal = addOrphanedProposal(3, 10);

    pendingProposals.onCommitted(2, 10, RESULT); // An entry of an earlier term, applied late.
    pendingProposals.onCommitted(3, 9, RESULT);
    pendingProposals.onCommitted(3, 11, RESULT);
    pendingProposals.onCommitted(4, 11, null); // Another replica has already applied index 10.

    assertThat(proposal.outcome()).isNotDone();
  }

  @Test
  void outcomeFromOtherReplicaIsUsedOnlyAfterLeaderFails() throws Exception {
    Proposal proposal = new Proposal(3, ByteBuffer.allocate(1));
    assertThat(proposal.tryAssignIndex(10)).isTrue();
    pendingProposals.add(10, proposal);

    pendingProposals.onCommitted(3, 10, RESULT);
    assertThat(proposal.outcome()).isNotDone();

    proposal.fail("leader failed");
    assertThat(awaitOutcome(proposal)).isEqualTo(new ProposalOutcome.Applied(10, RESULT));
  }

  @Test
  void proposalThatFailsBeforeIndexAssignmentIsNeverAppended() throws Exception {
    Proposal proposal = new Proposal(3, ByteBuffer.allocate(1));

    proposal.fail("leader failed");

    assertThat(awaitOutcome(proposal)).isInstanceOf(ProposalOutcome.NotAppended.class);
    assertThat(proposal.tryAssignIndex(10)).isFalse();
  }

  @Test
  void abandonResolvesPendingProposalsAsUnknown() throws Exception {
    Proposal proposal = addOrphanedProposal(3, 10);

    pendingProposals.abandon("leader failed");

    assertThat(awaitOutcome(proposal)).isInstanceOf(ProposalOutcome.Unknown.class);
  }
}
