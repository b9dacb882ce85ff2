package io.ottla.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.Proposal;
import io.ottla.replication.api.ReplicationGroup.RoundOutcome;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** The outcomes of rounds under leaders that come and go, compared with what was committed. */
class RoundOutcomesTest {
  /** An entry of a journal; without a round if it is one of the engine's own. */
  private record Entry(long term, Proposal round) {}

  private final PendingProposals rounds = new PendingProposals();
  private final List<Proposal> submitted = new ArrayList<>();

  /** The journal of the present leader. Entries below {@link #committed} never change. */
  private final List<Entry> journal = new ArrayList<>();

  private final int[] applied = new int[3];
  private int committed;
  private long term;

  private void elect(Random random) {
    // A member without the latest entries may win, if they are not committed.
    int kept = committed + random.nextInt(journal.size() - committed + 1);
    journal.subList(kept, journal.size()).clear();
    term++;
    journal.add(new Entry(term, null));
  }

  private void submit(Random random) {
    Proposal round = new Proposal(term, ByteBuffer.allocate(1));
    submitted.add(round);
    if (random.nextInt(10) == 0) {
      round.failed("given up before it has a place");
    }
    if (round.place(journal.size())) {
      rounds.add(journal.size(), round);
      if (random.nextInt(10) > 0) { // otherwise the journal refuses it after that
        journal.add(new Entry(term, round));
      }
    }
  }

  private void commit(Random random) {
    int upTo = committed + random.nextInt(journal.size() - committed + 1);
    // A leader counts only entries of its own term.
    if (upTo > committed && journal.get(upTo - 1).term() == term) {
      committed = upTo;
    }
  }

  private void apply(int replica) {
    if (applied[replica] < committed) {
      int index = applied[replica]++;
      Entry entry = journal.get(index);
      rounds.committed(entry.term(), index, entry.round() == null ? null : result(index));
    }
  }

  private static ByteBuffer result(int index) {
    return ByteBuffer.allocate(4).putInt(index).flip();
  }

  @Test
  void anOutcomeSaysWhatWasCommittedWhoeverLeads() throws Exception {
    long seed = Long.getLong("ottla.seed", System.nanoTime());
    Random random = new Random(seed);
    elect(random);
    for (int step = 0; step < 5_000; step++) {
      switch (random.nextInt(40)) {
        case 0 -> {
          elect(random);
          submitted.stream().filter(round -> round.term() < term).forEach(RoundOutcomesTest::fail);
        }
        case 1, 2, 3, 4, 5 -> commit(random);
        case 6, 7, 8, 9, 10, 11, 12, 13, 14, 15 -> submit(random);
        default -> apply(random.nextInt(applied.length));
      }
    }
    elect(random);
    submitted.forEach(RoundOutcomesTest::fail);
    committed = journal.size();
    for (int replica = 0; replica < applied.length; replica++) {
      while (applied[replica] < committed) {
        apply(replica);
      }
    }

    List<Proposal> found = journal.stream().map(Entry::round).toList();
    for (Proposal round : submitted) {
      int index = found.indexOf(round);
      RoundOutcome outcome = round.outcome().get(20, TimeUnit.SECONDS);
      if (index >= 0) {
        assertThat(outcome)
            .as("seed=%d index=%d", seed, index)
            .isEqualTo(new RoundOutcome.Applied(index, result(index)));
      } else {
        assertThat(outcome).as("seed=%d", seed).isInstanceOf(RoundOutcome.NotAppended.class);
      }
    }
  }

  private static void fail(Proposal round) {
    round.failed("its leader is gone");
  }
}
