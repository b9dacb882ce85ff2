package io.ottla.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.Proposal;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.Seeds;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/**
 * Randomized test that compares proposal outcomes with the committed entries across leader changes.
 */
class ProposalOutcomesTest {
  /** A journal entry. The proposal is null for internal Ratis entries. */
  private record Entry(long term, Proposal proposal) {}

  private final PendingProposals pendingProposals = new PendingProposals();
  private final List<Proposal> submitted = new ArrayList<>();

  /** The current leader's journal. The first {@link #committedCount} entries never change. */
  private final List<Entry> journal = new ArrayList<>();

  private final int[] appliedCounts = new int[3];
  private int committedCount;
  private long term;

  private void electLeader(Random random) {
    // The new leader may lack any suffix of the uncommitted entries.
    int retainedCount = committedCount + random.nextInt(journal.size() - committedCount + 1);
    journal.subList(retainedCount, journal.size()).clear();
    term++;
    journal.add(new Entry(term, null));
  }

  private void submit(Random random) {
    Proposal proposal = new Proposal(term, ByteBuffer.allocate(1));
    submitted.add(proposal);
    if (random.nextInt(10) == 0) {
      proposal.fail("failed before index assignment");
    }
    if (proposal.tryAssignIndex(journal.size())) {
      pendingProposals.add(journal.size(), proposal);
      if (random.nextInt(10) > 0) { // Otherwise, the journal rejects the append.
        journal.add(new Entry(term, proposal));
      }
    }
  }

  private void commit(Random random) {
    int newCount = committedCount + random.nextInt(journal.size() - committedCount + 1);
    // A leader advances the commit index only to an entry of its own term.
    if (newCount > committedCount && journal.get(newCount - 1).term() == term) {
      committedCount = newCount;
    }
  }

  private void apply(int replica) {
    if (appliedCounts[replica] < committedCount) {
      int index = appliedCounts[replica]++;
      Entry entry = journal.get(index);
      pendingProposals.onCommitted(
          entry.term(), index, entry.proposal() == null ? null : result(index));
    }
  }

  private static ByteBuffer result(int index) {
    return ByteBuffer.allocate(4).putInt(index).flip();
  }

  @Test
  void outcomesMatchCommittedEntriesAcrossLeaderChanges() throws Exception {
    long seed = Seeds.current();
    Random random = new Random(seed);
    electLeader(random);
    for (int step = 0; step < 5_000; step++) {
      switch (random.nextInt(40)) {
        case 0 -> {
          electLeader(random);
          submitted.stream()
              .filter(proposal -> proposal.term() < term)
              .forEach(ProposalOutcomesTest::failProposal);
        }
        case 1, 2, 3, 4, 5 -> commit(random);
        case 6, 7, 8, 9, 10, 11, 12, 13, 14, 15 -> submit(random);
        default -> apply(random.nextInt(appliedCounts.length));
      }
    }
    electLeader(random);
    submitted.forEach(ProposalOutcomesTest::failProposal);
    committedCount = journal.size();
    for (int replica = 0; replica < appliedCounts.length; replica++) {
      while (appliedCounts[replica] < committedCount) {
        apply(replica);
      }
    }

    List<Proposal> committedProposals = journal.stream().map(Entry::proposal).toList();
    for (Proposal proposal : submitted) {
      int index = committedProposals.indexOf(proposal);
      ProposalOutcome outcome = proposal.outcome().get(HangTimeout.SECONDS, TimeUnit.SECONDS);
      if (index >= 0) {
        assertThat(outcome)
            .as("seed=%d index=%d", seed, index)
            .isEqualTo(new ProposalOutcome.Applied(index, result(index)));
      } else {
        assertThat(outcome).as("seed=%d", seed).isInstanceOf(ProposalOutcome.NotAppended.class);
      }
    }
  }

  private static void failProposal(Proposal proposal) {
    proposal.fail("leader failed");
  }
}
