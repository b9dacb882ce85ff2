package io.ottla.replication.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.model.RecoveryModel.Bounds;
import io.ottla.replication.model.RecoveryModel.Loss;
import io.ottla.testkit.Explorer;
import io.ottla.testkit.Explorer.Found;
import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * No acked entry is lost while at most one of three replicas lacks its data, whatever the order of
 * steps. {@code -Dottla.model.terms=3 -Dottla.model.entries=3 -Dottla.model.lost=2} sets other
 * bounds for all ways of losing data. That takes minutes, and some GB of heap.
 */
@Execution(ExecutionMode.SAME_THREAD) // one after the other, since each needs 100 MB
@Tag("slow")
class RecoveryModelTest {
  /** The conditions that the model does not need beside the others. */
  private static final Set<Condition> SPARE =
      EnumSet.of(
          Condition.LINKS_ARE_CLOSED, Condition.ALL_TELL_THEIR_TERM, Condition.VOTES_FOR_ITSELF);

  private static Found explore(Set<Condition> without, int terms, int entries, Loss loss) {
    Bounds bounds =
        new Bounds(
            Integer.getInteger("ottla.model.terms", terms),
            Integer.getInteger("ottla.model.entries", entries),
            Integer.getInteger("ottla.model.lost", 1),
            loss);
    Found found =
        Explorer.explore(new RecoveryModel(EnumSet.complementOf(EnumSet.copyOf(without)), bounds));
    System.out.printf("%s without %s: %,d states%n", bounds, without, found.states());
    return found;
  }

  private static void assertHolds(int terms, int entries, Loss loss) {
    assertThat(explore(EnumSet.noneOf(Condition.class), terms, entries, loss).counterexample())
        .isEmpty();
  }

  private static void assertNeeded(Condition condition, int terms, int entries, Loss loss) {
    assertThat(explore(EnumSet.of(condition), terms, entries, loss).counterexample()).isNotEmpty();
  }

  @Test
  void nothingIsLostWithADisk() {
    assertHolds(3, 2, Loss.DISK);
  }

  @Test
  void nothingIsLostWithAJournal() {
    assertHolds(2, 2, Loss.JOURNAL);
  }

  @Test
  void nothingIsLostWhenANodeIsReplacedThatStillRuns() {
    assertHolds(2, 2, Loss.REPLACED);
  }

  @Test
  void aReplicaThatLostItsDataMustNotVote() {
    assertNeeded(Condition.LOST_DOES_NOT_VOTE, 2, 2, Loss.DISK);
  }

  @Test
  void aFollowerIsNoSourceForALostReplica() {
    assertNeeded(Condition.SOURCE_LEADS, 2, 3, Loss.DISK);
  }

  @Test
  void aLeaderThatWasDeposedIsNoSource() {
    assertNeeded(Condition.LEAD_IS_PROVEN, 3, 2, Loss.DISK);
  }

  @Test
  void aCopyMustHaveWhatTheLeaderCanStillCommit() {
    assertNeeded(Condition.COPY_HAS_THE_JOURNAL, 2, 3, Loss.DISK);
  }

  @Test
  void theOthersMustRefuseAReplacedNodeFirst() {
    assertNeeded(Condition.FORMER_IS_REFUSED, 2, 2, Loss.REPLACED);
  }

  @Test
  void aCheckpointMustNotReplaceAJournalThatHasMore() {
    assertNeeded(Condition.COPY_IS_JUDGED, 2, 2, Loss.DISK);
  }

  /** They stay in the product, as they cost nothing. If this fails, one of them is needed now. */
  @Test
  void threeConditionsAreSpare() {
    assertThat(explore(SPARE, 3, 2, Loss.DISK).counterexample()).isEmpty();
  }
}
