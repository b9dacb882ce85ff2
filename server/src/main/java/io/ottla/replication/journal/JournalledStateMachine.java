package io.ottla.replication.journal;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.FsyncException;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.jspecify.annotations.Nullable;

/**
 * Base state machine that hooks into journal writes. Ratis calls {@link #flush} before it fsyncs
 * the journal, and this class uses that callback to fsync the journal's directory and truncations.
 */
public abstract class JournalledStateMachine extends BaseStateMachine {
  private static final String FLUSH_FAILURE_PREFIX = "Failed to flush ";
  private static final int MAX_CAUSE_DEPTH = 32;

  private final Disk disk;
  private volatile @Nullable JournalSyncer syncer;

  protected JournalledStateMachine(Disk disk) {
    this.disk = disk;
  }

  private JournalSyncer syncer() {
    return Objects.requireNonNull(syncer, "not initialized");
  }

  /** Called before the journal is opened. */
  @Override
  public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage storage)
      throws IOException {
    super.initialize(server, groupId, storage);
    syncer = JournalSyncer.open(disk, storage.getStorageDir().getCurrentDir().toPath());
  }

  /**
   * Fsyncs the journal's directory entries and truncations. Called on the journal writer thread
   * before it fsyncs the segment. Never throws, since an {@code Error} would terminate that thread.
   */
  @Override
  public CompletableFuture<Void> flush(long index) {
    try {
      syncer().sync(index);
      return CompletableFuture.completedFuture(null);
    } catch (Throwable e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /**
   * Wraps a journal failure in an {@link FsyncException} if it occurred in a flush, and otherwise
   * returns it unchanged. A Ratis flush writes into preallocated space and then fsyncs, so a full
   * disk normally fails the preallocation instead.
   */
  protected static Throwable classifyFailure(Throwable failure) {
    boolean isFlushFailure =
        Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
            .limit(MAX_CAUSE_DEPTH)
            .anyMatch(cause -> String.valueOf(cause.getMessage()).startsWith(FLUSH_FAILURE_PREFIX));
    return isFlushFailure ? new FsyncException(failure) : failure;
  }

  /**
   * Returns the last journal entry known to be durable, or null if there is none.
   *
   * <p>Invariant: the result covers every entry that was in the journal and may have been acked at
   * the time of the call, except entries that are being truncated. An entry that replaces a
   * truncated one does not inherit its durability.
   *
   * <p>Ratis counts an entry as durable only once its flush index covers it. The entry at the flush
   * index may briefly be missing from memory, because it is being added or has just been truncated.
   * The last entry in memory is then used, which is safe because it is below the flush index.
   *
   * <p>Never blocks on a lock that is held during a write (see {@code RaftSettings}).
   *
   * @throws IllegalStateException if the journal is not open
   */
  protected @Nullable TermIndex findLastDurable(RaftLog journal) {
    JournalSyncer currentSyncer = syncer;
    if (currentSyncer == null) {
      return null;
    }
    while (true) {
      JournalSyncer.Truncations truncations = currentSyncer.truncations();
      TermIndex entry =
          lastEntryUpTo(
              journal, Math.min(journal.getFlushIndex(), truncations.lastUnaffectedIndex()));
      if (truncations.equals(currentSyncer.truncations())) {
        return entry;
      }
    }
  }

  private static @Nullable TermIndex lastEntryUpTo(RaftLog journal, long index) {
    TermIndex entry = journal.getTermIndex(index);
    if (entry == null) {
      TermIndex last = journal.getLastEntryTermIndex();
      // If the journal now extends past the index, the entry was being added or has been purged.
      entry = last != null && last.getIndex() <= index ? last : journal.getTermIndex(index);
    }
    return entry;
  }

  @Override
  public CompletableFuture<Void> truncate(long index) {
    return syncer().prepareTruncation(index);
  }
}
