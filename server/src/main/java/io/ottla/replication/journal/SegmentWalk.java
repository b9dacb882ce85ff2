package io.ottla.replication.journal;

import io.ottla.platform.disk.Disk;
import io.ottla.replication.journal.Entries.EntryFilter;
import io.ottla.replication.journal.Entries.IntactEntry;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * A walk over a journal file's entries, from the beginning up to the cut. The cut is the first
 * place where no intact entry follows. One owner at a time.
 *
 * <p>All entries of a file have the same term, because Ratis begins a new file with each term. So
 * they have the same stamp, too.
 */
final class SegmentWalk {
  /** The least size of an entry with its frame. */
  private static final int LEAST_ENTRY_BYTES = 8;

  /**
   * The most bytes that are summed for checksums, as a multiple of the file's size. Without a
   * stamp, a client can make up bytes in which an entry seems to begin at each position.
   */
  private static final long MOST_SUMMED = 16;

  final JournalFile segment;
  final byte[] bytes;
  private int cutPosition;
  private int namedEndPosition;
  private long summedBytes;
  private long next;
  private long term;

  private OptionalLong stamp = OptionalLong.empty();

  private SegmentWalk(JournalFile segment, byte[] bytes) {
    this.segment = segment;
    this.bytes = bytes;
    this.next = segment.first();
  }

  static SegmentWalk of(Disk disk, JournalFile segment) throws IOException {
    SegmentWalk walk = new SegmentWalk(segment, disk.readAll(segment.path()));
    if (Entries.startWithMagic(walk.bytes)) {
      walk.goOn(Entries.MAGIC.length);
    }
    return walk;
  }

  /** Continues the walk at the position of the entry with the index {@link #next}. */
  void goOn(int position) {
    cutPosition = position;
    while (true) {
      Optional<IntactEntry> found = Entries.at(bytes, cutPosition, EntryFilter.index(next));
      if (found.isEmpty()) {
        return;
      }
      cutPosition = found.get().nextPosition();
      next++;
      if (next == segment.last() + 1) {
        namedEndPosition = cutPosition;
      }
      term = found.get().term();
      if (found.get().stamp().isPresent()) {
        stamp = found.get().stamp();
      }
    }
  }

  int cutPosition() {
    return cutPosition;
  }

  /** The position where a closed file ends by its name; 0 if the file is not intact up to there. */
  int namedEndPosition() {
    return namedEndPosition;
  }

  /** The index of the first entry that is damaged or missing. */
  long next() {
    return next;
  }

  /** Returns whether a closed file holds exactly the entries that its name says. */
  boolean isWhole() {
    return !segment.isOpen() && next == segment.last() + 1;
  }

  /** The last intact entry before the cut; empty if there is none. */
  Optional<TermIndex> last() {
    return next > segment.first() && term > 0
        ? Optional.of(TermIndex.valueOf(term, next - 1))
        : Optional.empty();
  }

  /**
   * Looks behind the cut for the intact entry with this index. The walk may continue from there.
   *
   * @return the entry's position, or -1
   */
  int find(long index) {
    int position = nextFrom(Math.max(cutPosition, 1), wanted(index, index));
    if (position >= 0) {
      next = index;
    }
    return position;
  }

  /**
   * Returns the position of the first intact entry with the wanted properties, at or behind {@code
   * from}; -1 if there is none.
   */
  private int nextFrom(int from, EntryFilter wanted) {
    for (int position = from; position < bytes.length && summedBytes < mostSummed(); position++) {
      Optional<IntactEntry> found =
          bytes[position] == 0 ? Optional.empty() : Entries.beginAt(bytes, position, wanted);
      if (found.isPresent()) {
        summedBytes += found.get().nextPosition() - position;
        if (Entries.isIntact(bytes, position, found.get())) {
          return position;
        }
      }
    }
    return -1;
  }

  private long mostSummed() {
    return MOST_SUMMED * bytes.length;
  }

  private EntryFilter wanted(long leastIndex, long mostIndex) {
    return term > 0
        ? new EntryFilter(leastIndex, mostIndex, term, term, stamp)
        : new EntryFilter(leastIndex, mostIndex, 1, Long.MAX_VALUE, stamp);
  }

  /**
   * Looks behind the cut for an intact entry whose leader knew the cut's entry to be committed.
   *
   * <p>A client's payload may hold bytes that look like an entry, but without the stamp of the
   * entries before the cut. If no entry with an envelope comes before the cut, bytes within the
   * damaged entry's own length prove nothing.
   */
  Optional<String> committedBehind(long cutIndex) {
    long mostIndex = cutIndex + (bytes.length - cutPosition) / LEAST_ENTRY_BYTES + 1;
    EntryFilter wanted = wanted(cutIndex + 1, mostIndex);

    int position =
        stamp.isEmpty() && cutPosition > 0 ? Entries.plausibleEnd(bytes, cutPosition) : cutPosition;
    while ((position = nextFrom(position, wanted)) >= 0) {
      IntactEntry entry = Entries.beginAt(bytes, position, wanted).orElseThrow();
      if (entry.commitIndex() >= cutIndex && entry.commitIndex() < entry.index()) {
        return Optional.of(
            "entry " + cutIndex + " is damaged and was committed, says entry " + entry.index());
      }
      position = entry.nextPosition();
    }
    return Optional.empty();
  }
}
