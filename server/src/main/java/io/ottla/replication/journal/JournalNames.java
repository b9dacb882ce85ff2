package io.ottla.replication.journal;

import io.ottla.platform.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Makes the names of a journal's files survive a power cut. Ratis forces the content of its files,
 * but never their directory, and it does not force a cut.
 *
 * <h2>Always true</h2>
 *
 * When an entry counts as forced, its file's name has been forced since the file got that name. The
 * cuts that were made before the entry was written have been forced, too.
 *
 * <h2>Threads</h2>
 *
 * The journal's own thread forces; any thread may announce a cut. The monitor guards the cut's
 * note, and is held while the note is written.
 */
public final class JournalNames {
  private static final long NOWHERE = Long.MAX_VALUE;

  private final Disk disk;
  private final Path journal;
  private final AtomicLong cutsMade = new AtomicLong();
  private final AtomicReference<Cuts> cuts = new AtomicReference<>(new Cuts(0, List.of()));

  /** True once the names of the directories above the files are forced. */
  private boolean placeForced;

  /** The open file whose name is forced; null while there is none. */
  private @Nullable Path open;

  /** The first index of the {@link TruncationMarker} on disk; {@link #NOWHERE} if there is none. */
  private volatile long notedFrom;

  /**
   * The known cuts of a journal at one moment. Immutable. Two instances are equal only if no cut
   * was announced or forced between them.
   *
   * @param forced the number of cuts that were forced
   * @param pending for each later cut, the first index that it removes
   */
  public record Cuts(long forced, List<Long> pending) {
    /**
     * Returns the last index that no pending cut touches. Above it, Ratis' index of forced entries
     * may refer to entries that were cut off. Other entries may have taken their places in memory.
     */
    public long untouchedUpTo() {
      return pending.stream().mapToLong(from -> from - 1).min().orElse(Long.MAX_VALUE);
    }

    private Cuts announced(long from) {
      List<Long> more = new ArrayList<>(pending);
      more.add(from);
      return new Cuts(forced, List.copyOf(more));
    }

    private Cuts forced(long made) {
      return new Cuts(made, List.copyOf(pending.subList((int) (made - forced), pending.size())));
    }
  }

  private JournalNames(Disk disk, Path journal, long notedFrom) {
    this.disk = disk;
    this.journal = journal;
    this.notedFrom = notedFrom;
  }

  /**
   * Opens the names of a journal of which nothing counts as forced yet.
   *
   * @param journal the directory of the files
   */
  public static JournalNames open(Disk disk, Path journal) throws IOException {
    return new JournalNames(
        disk,
        journal,
        TruncationMarker.read(disk, journal).map(TruncationMarker::from).orElse(NOWHERE));
  }

  /**
   * Forces the names of new files and the pending cuts. Must be called before written entries count
   * as forced. If the open file is the same as before and nothing was cut off, this only checks one
   * name. That is enough: a file is renamed when it is closed, and only a cut removes a file that
   * has entries.
   *
   * @param lastIndex the last index that is written and will count as forced
   */
  public void force(long lastIndex) throws IOException {
    long made = cutsMade.get();
    boolean cut = !cuts.get().pending().isEmpty() || notedFrom != NOWHERE;
    if (!cut && open != null && disk.exists(open)) {
      return;
    }
    open = null;
    Path newest = null;
    for (JournalFile segment : JournalFile.list(disk, journal)) {
      newest = segment.isOpen() ? segment.path() : newest;
    }
    if (cut) {
      JournalScan.force(disk, journal);
    }
    if (placeForced) {
      disk.forceDirectory(journal);
    } else {
      forcePlace(disk, journal);
      placeForced = true;
    }
    open = newest;
    if (cut) {
      cuts.updateAndGet(now -> now.forced(made));
      if (lastIndex >= notedFrom) {
        notePending();
      }
    }
  }

  /** Has the note name the cuts that are still to be made, as the others have entries behind. */
  private synchronized void notePending() throws IOException {
    long untouched = cuts.get().untouchedUpTo();
    if (untouched == Long.MAX_VALUE) {
      TruncationMarker.remove(disk, journal);
      notedFrom = NOWHERE;
    } else {
      note(untouched + 1);
    }
  }

  private synchronized void note(long from) throws IOException {
    // The engine has written the leader's term before it cuts. Without a term, nothing is
    // explained.
    long term = VoteFile.term(disk, journal).orElse(0L);
    new TruncationMarker(from, term).write(disk, journal);
    notedFrom = from;
  }

  private synchronized void noteAlso(long from) throws IOException {
    if (from < notedFrom) {
      note(from);
    }
  }

  /** The known cuts of the journal now. */
  public Cuts cuts() {
    return cuts.get();
  }

  /**
   * Forces the names of a journal's files, and of the directories between them and the broker's
   * directory.
   */
  public static void forcePlace(Disk disk, Path journal) throws IOException {
    Path raft = journal.getParent().getParent();
    disk.forceDirectory(journal);
    disk.forceDirectory(journal.getParent());
    disk.forceDirectory(raft);
    disk.forceDirectory(raft.getParent());
  }

  /**
   * Announces a cut of the journal, which is noted durably when this returns.
   *
   * @param from the first index that the cut removes
   * @return a future that the journal's thread asks once it has cut its files; until then, each
   *     {@link #force} forces everything
   */
  public CompletableFuture<Void> willCut(long from) {
    cuts.updateAndGet(now -> now.announced(from));
    try {
      noteAlso(from);
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e); // fails the journal, as any failed write does
    }
    return new CompletableFuture<>() {
      @Override
      public Void get() {
        cutsMade.incrementAndGet();
        return null;
      }
    };
  }
}
