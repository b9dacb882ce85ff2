package io.ottla.torture.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class GroupLedgerTest {
  private final Findings findings = new Findings();
  private final GroupLedger ledger = new GroupLedger("g", findings);

  @Test
  void acceptsValidRebalanceAndCommits() {
    ledger.recordAssignment(1, 1, Set.of(0, 1), 10);
    commit(1, 1, 0, 5, 20, 5);
    ledger.recordAssignment(2, 2, Set.of(1), 30);
    ledger.recordAssignment(1, 2, Set.of(0), 31);
    commit(2, 2, 1, 7, 40, 7);

    ledger.verifyCommitted(ledger.ackedOffsets(), Map.of(0, 5L, 1, 9L));

    assertThat(findings.lines()).isEmpty();
    assertThat(ledger.highestAttempted(1)).isEqualTo(7);
    assertThat(ledger.commitCount()).isEqualTo(2);
  }

  @Test
  void detectsTwoOwnersInOneGeneration() {
    ledger.recordAssignment(1, 3, Set.of(0, 1), 10);
    ledger.recordAssignment(2, 3, Set.of(1), 11);

    assertThat(findings.counts()).containsOnlyKeys(Anomaly.OVERLAP);
  }

  @Test
  void detectsCommitFromStaleGeneration() {
    ledger.recordAssignment(1, 1, Set.of(0), 10);
    ledger.recordAssignment(2, 2, Set.of(0), 20);

    commit(1, 1, 0, 5, 30, 5);

    assertThat(findings.counts()).containsOnlyKeys(Anomaly.ZOMBIE_COMMIT);
  }

  @Test
  void acceptsCommitSentBeforeNewOwnerWasObserved() {
    ledger.recordAssignment(1, 1, Set.of(0), 10);
    ledger.recordAssignment(2, 2, Set.of(0), 40);

    commit(1, 1, 0, 5, 30, 5);

    assertThat(findings.lines()).isEmpty();
  }

  @Test
  void detectsRegressedOrMissingCommittedOffset() {
    commit(1, 1, 0, 5, 10, 5);
    Map<Integer, Long> lowerBounds = ledger.ackedOffsets();

    ledger.verifyCommitted(lowerBounds, Map.of(0, 4L));
    ledger.verifyCommitted(lowerBounds, Map.of());

    assertThat(findings.counts()).containsEntry(Anomaly.COMMIT_LOST_OR_REWOUND, 2);
  }

  @Test
  void detectsCommitResponseWithLowerOffset() {
    commit(1, 1, 0, 5, 10, 4);

    assertThat(findings.counts()).containsOnlyKeys(Anomaly.COMMIT_LOST_OR_REWOUND);
  }

  private void commit(
      long consumer, int generation, int partition, long offset, long sentAt, long returnedOffset) {
    Map<Integer, Long> offsets = Map.of(partition, offset);
    var commit = new GroupLedger.Commit(consumer, generation, offsets, offsets, sentAt);
    ledger.recordAttempt(commit);
    ledger.recordAck(commit, Map.of(partition, returnedOffset));
  }
}
