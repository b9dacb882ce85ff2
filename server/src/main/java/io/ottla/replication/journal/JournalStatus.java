package io.ottla.replication.journal;

import java.util.Optional;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * The result of validating a journal. Immutable.
 *
 * @param lastEntry the last entry, or the checkpoint's position if the journal is empty
 * @param empty whether the journal has no entries
 * @param dataLoss a description of confirmed data loss; if present, the replica must not vote
 */
public record JournalStatus(TermIndex lastEntry, boolean empty, Optional<String> dataLoss) {
  static JournalStatus intact(TermIndex lastEntry) {
    return new JournalStatus(lastEntry, false, Optional.empty());
  }

  static JournalStatus empty(TermIndex checkpoint) {
    return new JournalStatus(checkpoint, true, Optional.empty());
  }

  static JournalStatus ofDataLoss(String reason) {
    return new JournalStatus(TermIndex.INITIAL_VALUE, false, Optional.of(reason));
  }
}
