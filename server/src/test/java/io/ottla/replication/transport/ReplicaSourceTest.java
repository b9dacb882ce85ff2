package io.ottla.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.transport.ReplicaSource.Requirement;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;

class ReplicaSourceTest {
  /**
   * Generates a committed log with non-decreasing terms. The journal is a prefix of it, followed by
   * uncommitted entries from other leaders.
   */
  @Test
  void acceptedCheckpointCoversAllCommittedJournalEntries() {
    int acceptedCount = 0;
    for (int seed = 0; seed < 20_000; seed++) {
      Random random = new Random(seed);
      List<Long> committed = randomTerms(random, 1, 1 + random.nextInt(20));
      int commonPrefixLength = random.nextInt(committed.size() + 1);
      long firstTerm = commonPrefixLength == 0 ? 1 : committed.get(commonPrefixLength - 1);
      List<Long> journal = new ArrayList<>(committed.subList(0, commonPrefixLength));
      journal.addAll(randomTerms(random, firstTerm, random.nextInt(6)));
      int checkpointIndex = random.nextInt(committed.size());
      TermIndex checkpoint = TermIndex.valueOf(committed.get(checkpointIndex), checkpointIndex);
      TermIndex journalEnd =
          journal.isEmpty()
              ? TermIndex.INITIAL_VALUE
              : TermIndex.valueOf(journal.getLast(), journal.size() - 1);

      if (new Requirement(journalEnd, false).isMetBy(checkpoint)) {
        assertThat(commonPrefixLength - 1).as("seed %d", seed).isLessThanOrEqualTo(checkpointIndex);
        acceptedCount++;
      } else {
        assertThat(checkpointIndex)
            .as("seed %d: checkpoint rejected unnecessarily", seed)
            .isLessThan(journal.size() - 1);
      }
    }
    assertThat(acceptedCount).isBetween(5_000, 19_000);
  }

  private static List<Long> randomTerms(Random random, long firstTerm, int count) {
    List<Long> terms = new ArrayList<>();
    long term = firstTerm;
    for (int i = 0; i < count; i++) {
      term += random.nextInt(4) == 0 ? 1 : 0;
      terms.add(term);
    }
    return terms;
  }
}
