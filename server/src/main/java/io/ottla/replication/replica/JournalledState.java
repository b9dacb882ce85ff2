package io.ottla.replication.replica;

import io.ottla.platform.disk.Disk;
import io.ottla.replication.journal.JournalNames;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.jspecify.annotations.Nullable;

/**
 * The part of a replica's state that its journal uses. Ratis asks the state to force its own data
 * before the journal is forced. This class then forces the names of the journal's files.
 */
abstract class JournalledState extends BaseStateMachine {
  private final Disk disk;
  private volatile @Nullable JournalNames names;

  /** The thread that writes the journal; null before it has forced anything. */
  private volatile @Nullable Thread writer;

  private volatile boolean forcesNames;
  private volatile boolean isWoken;

  JournalledState(Disk disk) {
    this.disk = disk;
  }

  private JournalNames names() {
    return Objects.requireNonNull(names, "not initialized");
  }

  /** Called before the journal is opened. */
  @Override
  public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage storage)
      throws IOException {
    super.initialize(server, groupId, storage);
    names = JournalNames.open(disk, storage.getStorageDir().getCurrentDir().toPath());
  }

  /**
   * Forces the names of the journal's files. Called on the journal's thread, which forces its file
   * afterwards. An {@code Error} would end that thread, so none is thrown.
   */
  @Override
  public CompletableFuture<Void> flush(long index) {
    forcesNames = true;
    writer = Thread.currentThread();
    try {
      names().force(index);
      return CompletableFuture.completedFuture(null);
    } catch (Throwable e) {
      return CompletableFuture.failedFuture(e);
    } finally {
      forcesNames = false;
    }
  }

  /**
   * Ends the pause of a closed journal's thread. That thread looks for work only once a second, and
   * the close waits for it. It is interrupted only while it waits and gets no more work. Used when
   * a replica is taken out, and at the end of a broker.
   *
   * <p>A thread that was just given a last write looks the same as one that waits. That write then
   * fails, as in a crash. It is never acked, since the replica has left the network.
   */
  void wake(Supplier<RaftLog> journal) {
    Thread writing = writer;
    if (writing != null
        && !forcesNames
        && !journal.get().isOpened()
        && writing.getState() == Thread.State.TIMED_WAITING) {
      isWoken = true;
      writing.interrupt();
    }
  }

  /**
   * Returns whether {@link #wake} has interrupted the journal. A failed write then says nothing
   * about the disk.
   */
  boolean isWoken() {
    return isWoken;
  }

  /** Returns whether no thread writes the journal any more. */
  boolean isWriterGone() {
    Thread writing = writer;
    return writing == null || !writing.isAlive();
  }

  /**
   * Returns the last entry of the journal that is certainly forced; null if there is none.
   *
   * <p>Always true: the result covers every entry that was in the journal at the call and may have
   * been acked by then. Only entries that are being cut off are excepted. An entry that was written
   * in the place of another one does not count as forced because the other one was.
   *
   * <p>Ratis counts forced entries only after its index of forced entries covers them. For a
   * moment, an entry that this index covers may be missing in memory: it is being added, or has
   * just been cut off. Then the last entry that is present counts. It is as good as forced, because
   * it lies below the index.
   *
   * <p>Never waits for a lock that is held during a write (see {@code RaftSettings}).
   *
   * @throws IllegalStateException while the journal is not open
   */
  @Nullable TermIndex forced(RaftLog journal) {
    JournalNames now = names;
    if (now == null) {
      return null;
    }
    while (true) {
      JournalNames.Cuts cuts = now.cuts();
      TermIndex found = lastUpTo(journal, Math.min(journal.getFlushIndex(), cuts.untouchedUpTo()));
      if (cuts.equals(now.cuts())) {
        return found;
      }
    }
  }

  private static @Nullable TermIndex lastUpTo(RaftLog journal, long index) {
    TermIndex found = journal.getTermIndex(index);
    if (found == null) {
      TermIndex last = journal.getLastEntryTermIndex();
      // If there is more by now, the entry was being added, or it was purged.
      found = last != null && last.getIndex() <= index ? last : journal.getTermIndex(index);
    }
    return found;
  }

  @Override
  public CompletableFuture<Void> truncate(long index) {
    return names().willCut(index);
  }
}
