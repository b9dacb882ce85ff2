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
 * Makes a journal's directory entries and truncations survive a power failure. Ratis fsyncs the
 * entries that it appends, but neither the segment directory nor a truncation.
 *
 * <h2>Invariant</h2>
 *
 * Before an entry is considered durable, the directory has been fsynced since the entry's segment
 * got its name, and all truncations that preceded the entry have been fsynced.
 *
 * <h2>Threads</h2>
 *
 * The journal writer thread calls {@link #sync}; any thread may call {@link #prepareTruncation}.
 * The monitor guards the truncation marker and is held while the marker is written.
 */
public final class JournalSyncer {
  private static final long NO_MARKER = Long.MAX_VALUE;

  private final Disk disk;
  private final Path journal;
  private final AtomicLong completedTruncations = new AtomicLong();
  private final AtomicReference<Truncations> truncations =
      new AtomicReference<>(new Truncations(0, List.of()));

  /** Whether the journal's parent directories have been fsynced. */
  private boolean parentsSynced;

  /** The open segment whose directory entry is durable, or null if there is none. */
  private @Nullable Path syncedOpenSegment;

  /** The first truncated index in the {@link TruncationMarker} on disk, or {@link #NO_MARKER}. */
  private volatile long markerIndex;

  /**
   * An immutable snapshot of a journal's truncations. Two snapshots are equal only if no truncation
   * was registered or fsynced between them.
   *
   * @param syncedCount the number of truncations that have been fsynced
   * @param pending the first index removed by each later truncation
   */
  public record Truncations(long syncedCount, List<Long> pending) {
    /**
     * Returns the last index that no pending truncation affects, or {@link Long#MAX_VALUE} if none
     * is pending. Above it, the Ratis flush index may refer to truncated entries that have since
     * been replaced in memory.
     */
    public long lastUnaffectedIndex() {
      return pending.stream().mapToLong(fromIndex -> fromIndex - 1).min().orElse(Long.MAX_VALUE);
    }

    private Truncations withPending(long fromIndex) {
      List<Long> updated = new ArrayList<>(pending);
      updated.add(fromIndex);
      return new Truncations(syncedCount, List.copyOf(updated));
    }

    private Truncations withSynced(long completedCount) {
      return new Truncations(
          completedCount,
          List.copyOf(pending.subList((int) (completedCount - syncedCount), pending.size())));
    }
  }

  private JournalSyncer(Disk disk, Path journal, long markerIndex) {
    this.disk = disk;
    this.journal = journal;
    this.markerIndex = markerIndex;
  }

  /**
   * Creates a syncer that assumes nothing has been fsynced yet.
   *
   * @param journal the segment directory
   */
  public static JournalSyncer open(Disk disk, Path journal) throws IOException {
    return new JournalSyncer(
        disk,
        journal,
        TruncationMarker.read(disk, journal).map(TruncationMarker::fromIndex).orElse(NO_MARKER));
  }

  /**
   * Fsyncs new directory entries and pending truncations. Must be called before written entries are
   * considered durable.
   *
   * <p>If the open segment is unchanged and nothing was truncated, this costs a single existence
   * check. That suffices because a segment is renamed when it is closed, and only a truncation
   * deletes a non-empty segment.
   *
   * @param lastIndex the last written index, which is about to be considered durable
   */
  public void sync(long lastIndex) throws IOException {
    long completedCount = completedTruncations.get();
    boolean hasTruncation = !truncations.get().pending().isEmpty() || markerIndex != NO_MARKER;
    if (!hasTruncation && syncedOpenSegment != null && disk.exists(syncedOpenSegment)) {
      return;
    }
    syncedOpenSegment = null;
    Path openSegment = null;
    for (JournalFile segment : JournalFile.list(disk, journal)) {
      openSegment = segment.isOpen() ? segment.path() : openSegment;
    }
    if (hasTruncation) {
      JournalScan.force(disk, journal);
    }
    if (parentsSynced) {
      disk.forceDirectory(journal);
    } else {
      syncDirectories(disk, journal);
      parentsSynced = true;
    }
    syncedOpenSegment = openSegment;
    if (hasTruncation) {
      truncations.updateAndGet(current -> current.withSynced(completedCount));
      if (lastIndex >= markerIndex) {
        advanceMarker();
      }
    }
  }

  /**
   * Limits the marker to the pending truncations, or removes it if there are none. Completed
   * truncations are already followed by new entries.
   */
  private synchronized void advanceMarker() throws IOException {
    long lastUnaffected = truncations.get().lastUnaffectedIndex();
    if (lastUnaffected == Long.MAX_VALUE) {
      TruncationMarker.remove(disk, journal);
      markerIndex = NO_MARKER;
    } else {
      writeMarker(lastUnaffected + 1);
    }
  }

  private synchronized void writeMarker(long fromIndex) throws IOException {
    // Ratis persists the leader's term before it truncates. If the term is unreadable, use 0: such
    // a marker never accounts for missing entries.
    long term = VoteFile.term(disk, journal).orElse(0L);
    new TruncationMarker(fromIndex, term).write(disk, journal);
    markerIndex = fromIndex;
  }

  private synchronized void extendMarker(long fromIndex) throws IOException {
    if (fromIndex < markerIndex) {
      writeMarker(fromIndex);
    }
  }

  /** Returns a snapshot of the journal's truncations. */
  public Truncations truncations() {
    return truncations.get();
  }

  /** Fsyncs the journal directory and its parents, up to and including the broker directory. */
  public static void syncDirectories(Disk disk, Path journal) throws IOException {
    Path raftDirectory = journal.getParent().getParent();
    disk.forceDirectory(journal);
    disk.forceDirectory(journal.getParent());
    disk.forceDirectory(raftDirectory);
    disk.forceDirectory(raftDirectory.getParent());
  }

  /**
   * Registers an upcoming truncation and durably records it in the marker.
   *
   * @param fromIndex the first index to be removed
   * @return a future whose {@code get()} the journal writer thread calls after truncating the
   *     segments; until then, every {@link #sync} fsyncs all segments
   */
  public CompletableFuture<Void> prepareTruncation(long fromIndex) {
    truncations.updateAndGet(current -> current.withPending(fromIndex));
    try {
      extendMarker(fromIndex);
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e); // Fails the journal, like any failed write.
    }
    return new CompletableFuture<>() {
      @Override
      public Void get() {
        completedTruncations.incrementAndGet();
        return null;
      }
    };
  }
}
