package io.ottla.replication.journal;

import io.ottla.platform.disk.Disk;
import io.ottla.replication.journal.Entries.EntryFilter;
import io.ottla.replication.journal.Entries.EntryHeader;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * Scans a journal segment from its start to the <em>stop position</em>, the first position without
 * an intact next entry. Not thread-safe.
 *
 * <p>Ratis starts a new segment for each term, so all entries in a segment have the same term and
 * the same {@link Envelope} stamp.
 */
final class SegmentScanner {
  /** Minimum size of an entry including framing. */
  private static final int MIN_ENTRY_BYTES = 8;

  /**
   * Limits the bytes checksummed while searching, as a multiple of the file size. When the stamp is
   * unknown, a crafted payload could look like the start of an entry at every position.
   */
  private static final long CHECKSUM_BUDGET_FACTOR = 16;

  final JournalFile segment;
  final byte[] bytes;
  private int stopPosition;
  private int declaredEndPosition;
  private long checksummedBytes;
  private long nextIndex;
  private long term;

  private OptionalLong stamp = OptionalLong.empty();
  private OptionalLong wallTimeMs = OptionalLong.empty();

  private SegmentScanner(JournalFile segment, byte[] bytes) {
    this.segment = segment;
    this.bytes = bytes;
    this.nextIndex = segment.firstIndex();
  }

  static SegmentScanner scan(Disk disk, JournalFile segment) throws IOException {
    SegmentScanner scanner = new SegmentScanner(segment, disk.readAll(segment.path()));
    if (Entries.startsWithMagic(scanner.bytes)) {
      scanner.scanFrom(Entries.MAGIC.length);
    }
    return scanner;
  }

  /**
   * Resumes scanning at the given position, where the entry with index {@link #nextIndex} is
   * expected.
   */
  void scanFrom(int position) {
    stopPosition = position;
    while (true) {
      Optional<EntryHeader> entry =
          Entries.readIntact(bytes, stopPosition, EntryFilter.index(nextIndex));
      if (entry.isEmpty()) {
        return;
      }
      stopPosition = entry.get().nextPosition();
      nextIndex++;
      if (nextIndex == segment.lastIndex() + 1) {
        declaredEndPosition = stopPosition;
      }
      term = entry.get().term();
      if (entry.get().stamp().isPresent()) {
        stamp = entry.get().stamp();
        wallTimeMs = entry.get().wallTimeMs();
      }
    }
  }

  /** Returns when the leader wrote the last proposal before the stop position, if there is one. */
  OptionalLong lastWallTimeMs() {
    return wallTimeMs;
  }

  int stopPosition() {
    return stopPosition;
  }

  /**
   * Returns the position after the last entry that a closed segment's file name declares, or 0 if
   * the segment is not intact up to there.
   */
  int declaredEndPosition() {
    return declaredEndPosition;
  }

  /** Returns the index of the first corrupt or missing entry. */
  long nextIndex() {
    return nextIndex;
  }

  /**
   * Returns whether the segment is closed and contains exactly the entries that its file name
   * declares.
   */
  boolean isIntact() {
    return !segment.isOpen() && nextIndex == segment.lastIndex() + 1;
  }

  /** Returns the last intact entry before the stop position, or empty if there is none. */
  Optional<TermIndex> lastEntry() {
    return nextIndex > segment.firstIndex() && term > 0
        ? Optional.of(TermIndex.valueOf(term, nextIndex - 1))
        : Optional.empty();
  }

  /**
   * Searches past the stop position for an intact entry with the given index. If it is found,
   * {@link #scanFrom} can resume from there.
   *
   * @return the byte position of the entry, or -1 if it was not found
   */
  int skipTo(long index) {
    int position = findIntactEntry(Math.max(stopPosition, 1), filterFor(index, index));
    if (position >= 0) {
      nextIndex = index;
    }
    return position;
  }

  /**
   * Returns the position of the first intact, matching entry at or after {@code startPosition}, or
   * -1 if there is none or the checksum budget is exhausted.
   */
  private int findIntactEntry(int startPosition, EntryFilter filter) {
    for (int position = startPosition;
        position < bytes.length && checksummedBytes < checksumBudgetBytes();
        position++) {
      Optional<EntryHeader> entry =
          bytes[position] == 0 ? Optional.empty() : Entries.readUnverified(bytes, position, filter);
      if (entry.isPresent()) {
        checksummedBytes += entry.get().nextPosition() - position;
        if (Entries.isIntact(bytes, position, entry.get())) {
          return position;
        }
      }
    }
    return -1;
  }

  private long checksumBudgetBytes() {
    return CHECKSUM_BUDGET_FACTOR * bytes.length;
  }

  private EntryFilter filterFor(long minIndex, long maxIndex) {
    return term > 0
        ? new EntryFilter(minIndex, maxIndex, term, term, stamp)
        : new EntryFilter(minIndex, maxIndex, 1, Long.MAX_VALUE, stamp);
  }

  /**
   * Searches past the stop position for an intact entry whose commit index shows that the corrupt
   * entry was committed.
   *
   * <p>A client payload may contain bytes that look like an entry, but they lack the stamp of the
   * preceding entries. If no preceding entry has a stamp, the bytes within the corrupt entry's
   * declared length cannot be trusted and are skipped.
   *
   * @return a description of the data loss, or empty if there is no such entry
   */
  Optional<String> findCommitEvidence(long corruptIndex) {
    long maxIndex = corruptIndex + (bytes.length - stopPosition) / MIN_ENTRY_BYTES + 1;
    EntryFilter filter = filterFor(corruptIndex + 1, maxIndex);

    int position =
        stamp.isEmpty() && stopPosition > 0
            ? Entries.declaredEndPosition(bytes, stopPosition)
            : stopPosition;
    while ((position = findIntactEntry(position, filter)) >= 0) {
      EntryHeader entry = Entries.readUnverified(bytes, position, filter).orElseThrow();
      if (entry.commitIndex() >= corruptIndex && entry.commitIndex() < entry.index()) {
        return Optional.of(
            "entry "
                + corruptIndex
                + " is corrupt, and entry "
                + entry.index()
                + " shows that it was committed");
      }
      position = entry.nextPosition();
    }
    return Optional.empty();
  }
}
