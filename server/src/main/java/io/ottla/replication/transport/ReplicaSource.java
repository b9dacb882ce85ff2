package io.ottla.replication.transport;

import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * Another broker's newest checkpoint, kept whole while a replica is rebuilt from it. One owner at a
 * time. Closing the source releases the checkpoint.
 */
public interface ReplicaSource extends AutoCloseable {
  /**
   * The least content of a checkpoint that may take a replica's place. Immutable.
   *
   * <p>Leaders count on everything that the replica has acked. So each entry of its journal that
   * was or will be committed must be in the checkpoint. Let the journal end at entry (t, i) and the
   * checkpoint at (T, c). The last entry of a checkpoint is committed, and so are all entries
   * before it, because they were applied. Let X be an entry of the journal, at index j ≤ i of term
   * s ≤ t, that is committed at some time.
   *
   * <ul>
   *   <li>If c ≥ i, then j ≤ c, and at each index there is only one committed entry: X is in the
   *       checkpoint.
   *   <li>If T &gt; t, then T &gt; s. Terms never fall along the committed entries, and (T, c) is
   *       one of them: j &lt; c, and X is in the checkpoint.
   * </ul>
   *
   * Nothing else is required: it does not matter who leads, or whether that leader is ready. A
   * replica whose journal is gone may have acked more than is known. Then only a ready leader can
   * tell which of its acks were counted, and only after it has proven that it still leads. All
   * entries of older terms are committed and applied there. Of its own term, the leader counts the
   * entries that it knows to match.
   *
   * @param journalEnd the last entry that the replica can have acked, as far as is known
   * @param lost whether the replica can have acked more than that
   */
  record Needed(TermIndex journalEnd, boolean lost) {
    public boolean isMetBy(TermIndex checkpoint) {
      return checkpoint.getIndex() >= journalEnd.getIndex()
          || checkpoint.getTerm() > journalEnd.getTerm();
    }
  }

  Checkpoint checkpoint();

  /** The id of the broker that holds the checkpoint. */
  int brokerId();

  /**
   * Reads a file that the checkpoint names.
   *
   * @return the bytes read, 0 at the end
   * @throws java.nio.file.NoSuchFileException if the file is gone; a newer checkpoint must then be
   *     taken
   */
  int read(PinnedFile file, ByteBuffer target, long positionBytes) throws IOException;

  @Override
  void close();
}
