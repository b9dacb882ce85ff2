package io.ottla.replication.journal;

import java.util.Optional;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * The judgement of a replica's journal. Immutable.
 *
 * @param end the journal's last entry; the checkpoint's place if the journal holds none
 * @param empty whether the journal holds no entry
 * @param loss a description of a certain loss; if present, the replica must not vote
 */
public record JournalStatus(TermIndex end, boolean empty, Optional<String> loss) {
  static JournalStatus whole(TermIndex end) {
    return new JournalStatus(end, false, Optional.empty());
  }

  static JournalStatus empty(TermIndex checkpoint) {
    return new JournalStatus(checkpoint, true, Optional.empty());
  }

  static JournalStatus lost(String reason) {
    return new JournalStatus(TermIndex.INITIAL_VALUE, false, Optional.of(reason));
  }
}
