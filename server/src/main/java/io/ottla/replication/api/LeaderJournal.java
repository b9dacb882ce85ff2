package io.ottla.replication.api;

import io.ottla.platform.concurrent.ParallelIo;
import io.ottla.platform.disk.Disk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/**
 * The journal and checkpoints of a local replica that became the leader in {@link #term}, as a
 * backup reads them. It may have been deposed since. Thread-safe.
 */
public interface LeaderJournal {
  /** Returns the term of the leadership. */
  long term();

  /** Returns the index of the last entry, which may be uncommitted. Never blocks. */
  long lastIndex() throws IOException;

  /** Returns the index of the last committed entry. Never blocks. */
  long commitIndex();

  /** Returns whether the journal has an entry at this index. Never blocks. */
  boolean contains(long index) throws IOException;

  /**
   * Blocks until the entry at an index has been applied, and a majority has confirmed that there
   * was no later leader at the time of this call.
   *
   * @return false on timeout, or if the leadership has ended
   */
  boolean confirm(long index, Duration timeout) throws InterruptedException;

  /**
   * Returns a checksum of a committed entry. It covers the term and the term's random stamp, so it
   * differs between clones of a cluster.
   */
  int checksum(long index) throws IOException;

  /**
   * Reads the committed entries in {@code (afterIndex, lastIndex]}, except those internal to Raft.
   * Their payloads are {@linkplain ReplicatedState#withoutPadding without padding}.
   *
   * @throws MissingEntryException if one of them has been purged or is corrupt
   */
  void read(long afterIndex, long lastIndex, ParallelIo.IoConsumer<Entry> consumer)
      throws IOException;

  /** Takes a checkpoint, and pins its files. */
  PinnedCheckpoint pinCheckpoint() throws IOException;

  /**
   * A checkpoint whose files are retained until it is closed. A disk that is low on space or the
   * erasure deadline ends the retention early, so readers must expect files to disappear.
   *
   * @param directory the broker directory, to which the checkpoint's paths are relative
   * @param state the running state machine
   */
  record PinnedCheckpoint(
      Checkpoint checkpoint, Disk disk, Path directory, ReplicatedState state, Closeable pin)
      implements Closeable {
    @Override
    public void close() throws IOException {
      pin.close();
    }
  }
}
