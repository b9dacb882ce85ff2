package io.ottla.replication.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.model.RecoveryModel.Bounds;
import io.ottla.replication.model.RecoveryModel.Loss;
import io.ottla.testkit.ModelChecker;
import io.ottla.testkit.ModelChecker.Result;
import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Model-checks that no interleaving loses an acked entry while at most one of three replicas lacks
 * its data.
 *
 * <p>To override the bounds of all tests, pass for example {@code -Dottla.model.terms=3
 * -Dottla.model.entries=3 -Dottla.model.lost=2}. Such a run takes minutes and several GB of heap.
 *
 * <p>Three of the rules are redundant in the model: the source closes its links to the lost
 * replica; a replica that lost its vote waits for all other members' terms; and it then votes for
 * itself. They are kept because they are cheap and the model is simpler than the implementation.
 *
 * <p>The model covers three replicas, three terms, journals of two or three entries, and one
 * failure: a lost disk, a lost journal with the vote intact, or a node replacement. Messages can be
 * delayed or lost, and processes can crash at any step.
 */
@Execution(ExecutionMode.SAME_THREAD) // each test needs 100 MB of heap
@Tag("soak")
class RecoveryModelTest {
  /**
   * Rules that are not required for safety in the model as long as all other rules are enforced.
   */
  private static final Set<SafetyRule> REDUNDANT_RULES =
      EnumSet.of(
          SafetyRule.LINKS_ARE_CLOSED,
          SafetyRule.ALL_PEERS_REPORT_TERM,
          SafetyRule.VOTES_FOR_ITSELF);

  private static Result explore(
      Set<SafetyRule> disabledRules, int maxTerm, int maxEntries, Loss loss) {
    Bounds bounds =
        new Bounds(
            Integer.getInteger("ottla.model.terms", maxTerm),
            Integer.getInteger("ottla.model.entries", maxEntries),
            Integer.getInteger("ottla.model.lost", 1),
            loss);
    Result result =
        ModelChecker.explore(
            new RecoveryModel(EnumSet.complementOf(EnumSet.copyOf(disabledRules)), bounds));
    System.out.printf("%s without %s: %,d states%n", bounds, disabledRules, result.states());
    return result;
  }

  private static void assertSafe(int maxTerm, int maxEntries, Loss loss) {
    assertThat(
            explore(EnumSet.noneOf(SafetyRule.class), maxTerm, maxEntries, loss).counterexample())
        .isEmpty();
  }

  private static void assertUnsafeWithout(SafetyRule rule, int maxTerm, int maxEntries, Loss loss) {
    assertThat(explore(EnumSet.of(rule), maxTerm, maxEntries, loss).counterexample()).isNotEmpty();
  }

  @Test
  void ackedEntriesSurviveDiskLoss() {
    assertSafe(3, 2, Loss.DISK);
  }

  @Test
  void ackedEntriesSurviveJournalLoss() {
    assertSafe(2, 2, Loss.JOURNAL);
  }

  @Test
  void ackedEntriesSurviveReplacementOfRunningNode() {
    assertSafe(2, 2, Loss.REPLACED);
  }

  @Test
  void replicaThatLostDataMustNotVote() {
    assertUnsafeWithout(SafetyRule.LOST_REPLICA_DOES_NOT_VOTE, 2, 2, Loss.DISK);
  }

  @Test
  void lostReplicaMustNotBeRebuiltFromFollower() {
    assertUnsafeWithout(SafetyRule.SOURCE_IS_LEADER, 2, 3, Loss.DISK);
  }

  @Test
  void lostReplicaMustNotBeRebuiltFromDeposedLeader() {
    assertUnsafeWithout(SafetyRule.LEADERSHIP_IS_CONFIRMED, 3, 2, Loss.DISK);
  }

  @Test
  void copyMustCoverEntriesThatLeaderCanStillCommit() {
    assertUnsafeWithout(SafetyRule.COPY_COVERS_SOURCE_JOURNAL, 2, 3, Loss.DISK);
  }

  @Test
  void replacedNodeMustBeFencedBeforeReplacementJoins() {
    assertUnsafeWithout(SafetyRule.REPLACED_NODE_IS_FENCED, 2, 2, Loss.REPLACED);
  }

  @Test
  void checkpointMustNotReplaceMoreUpToDateJournal() {
    assertUnsafeWithout(SafetyRule.COPY_COVERS_LOCAL_JOURNAL, 2, 2, Loss.DISK);
  }

  /**
   * The server still enforces these rules because they cost nothing. A failure means that one of
   * them has become necessary.
   */
  @Test
  void modelIsSafeWithoutRedundantRules() {
    assertThat(explore(REDUNDANT_RULES, 3, 2, Loss.DISK).counterexample()).isEmpty();
  }
}
