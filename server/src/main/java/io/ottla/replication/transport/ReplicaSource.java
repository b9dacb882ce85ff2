package io.ottla.replication.transport;

import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.replication.copy.TransferSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * Another broker's latest checkpoint and its files, pinned while a replica is rebuilt from them.
 * Closing the source unpins the checkpoint. Not thread-safe.
 */
public interface ReplicaSource extends AutoCloseable {
  /**
   * The condition that a checkpoint must satisfy to replace a replica. Immutable.
   *
   * <p>Leaders rely on everything that the replica has acked, so the checkpoint must cover every
   * entry in the replica's journal (its Raft log) that is or will be committed. Let the journal end
   * at term t and index i, and the checkpoint at term T and index c. All entries up to (T, c) have
   * been applied and are therefore committed. Let X be a journal entry with index j ≤ i and term s
   * ≤ t that is eventually committed.
   *
   * <ul>
   *   <li>If c ≥ i, then j ≤ c. Only one entry is ever committed at an index, so the checkpoint
   *       covers X.
   *   <li>If T &gt; t, then T &gt; s. Terms never decrease along the committed entries, which
   *       include (T, c), so j &lt; c and the checkpoint covers X.
   * </ul>
   *
   * <p>Either condition is sufficient, regardless of which member is the leader or whether it is
   * ready. A leader is ready once it has applied an entry of its own term.
   *
   * <p>A replica that has lost its journal may have acked more than is known. Only a ready leader
   * can then determine which of those acks were counted, and only after confirming its leadership.
   * It has committed and applied all entries of earlier terms, and its match indexes bound the acks
   * counted in its own term.
   *
   * @param journalEnd the last known entry that the replica may have acked
   * @param mayHaveAckedMore whether the replica may also have acked later entries
   */
  record Requirement(TermIndex journalEnd, boolean mayHaveAckedMore) {
    public boolean isMetBy(TermIndex checkpoint) {
      return checkpoint.getIndex() >= journalEnd.getIndex()
          || checkpoint.getTerm() > journalEnd.getTerm();
    }
  }

  Checkpoint checkpoint();

  /** Returns the id of the broker that holds the checkpoint. */
  int brokerId();

  /**
   * Reads from a file that the checkpoint references, until the target is full or the file ends.
   *
   * @return the number of bytes read, or 0 at the end of the file
   * @throws java.nio.file.NoSuchFileException if the file has been deleted, in which case the
   *     caller must start over with a newer checkpoint
   */
  int read(PinnedFile file, ByteBuffer target, long positionBytes) throws IOException;

  /**
   * Returns the CRC-32 of the bytes that {@link #read} would return, without transferring them.
   *
   * @param lengthBytes at most {@link TransferSource#CHUNK_BYTES}
   */
  default int checksum(PinnedFile file, long positionBytes, int lengthBytes) throws IOException {
    ByteBuffer chunk = ByteBuffer.allocate(lengthBytes);
    read(file, chunk, positionBytes);
    return TransferSource.checksum(chunk.flip());
  }

  @Override
  void close();
}
