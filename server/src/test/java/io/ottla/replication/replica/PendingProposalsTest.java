package io.ottla.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.Proposal;
import io.ottla.replication.api.ReplicationGroup.RoundOutcome;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PendingProposalsTest {
  private static final ByteBuffer RESULT = ByteBuffer.wrap(new byte[] {7});

  private final PendingProposals rounds = new PendingProposals();

  /** One of that leader's term at that index, whose leader is gone. */
  private Proposal orphan(long term, long index) {
    Proposal round = new Proposal(term, ByteBuffer.allocate(1));
    assertThat(round.place(index)).isTrue();
    rounds.add(index, round);
    round.failed("its leader is gone");
    return round;
  }

  private static RoundOutcome outcome(Proposal round) throws Exception {
    return round.outcome().get(20, TimeUnit.SECONDS);
  }

  @Test
  void theEntryAtItsPlaceIsItself() throws Exception {
    Proposal round = orphan(3, 10);

    rounds.committed(3, 10, RESULT);

    assertThat(outcome(round)).isEqualTo(new RoundOutcome.Applied(10, RESULT));
  }

  @Test
  void aLaterTermAtItsIndexOrBeforeItMeansThatItIsNowhere() throws Exception {
    Proposal there = orphan(3, 10);
    Proposal behind = orphan(3, 12);

    rounds.committed(4, 10, null);

    assertThat(outcome(there)).isInstanceOf(RoundOutcome.NotAppended.class);
    assertThat(outcome(behind)).isInstanceOf(RoundOutcome.NotAppended.class);
  }

  @Test
  void whatProvesNothingLeavesItOpen() {
    Proposal round = orphan(3, 10);

    rounds.committed(2, 10, RESULT); // an older entry that a replica applies late
    rounds.committed(3, 9, RESULT);
    rounds.committed(3, 11, RESULT);
    rounds.committed(4, 11, null); // its own place was applied before, by another replica

    assertThat(round.outcome()).isNotDone();
  }

  @Test
  void itsLeadersAnswerComesFirstWhileThereIsALeader() throws Exception {
    Proposal round = new Proposal(3, ByteBuffer.allocate(1));
    assertThat(round.place(10)).isTrue();
    rounds.add(10, round);

    rounds.committed(3, 10, RESULT);
    assertThat(round.outcome()).isNotDone();

    round.failed("its leader is gone");
    assertThat(outcome(round)).isEqualTo(new RoundOutcome.Applied(10, RESULT));
  }

  @Test
  void withoutAPlaceItIsNotAppendedAndNeverGetsOne() throws Exception {
    Proposal round = new Proposal(3, ByteBuffer.allocate(1));

    round.failed("its leader is gone");

    assertThat(outcome(round)).isInstanceOf(RoundOutcome.NotAppended.class);
    assertThat(round.place(10)).isFalse();
  }

  @Test
  void whenNobodyIsLeftWhoCouldTellItIsUnknownAtOnce() throws Exception {
    Proposal round = orphan(3, 10);

    rounds.abandon("its leader is gone");

    assertThat(outcome(round)).isInstanceOf(RoundOutcome.Unknown.class);
  }
}
