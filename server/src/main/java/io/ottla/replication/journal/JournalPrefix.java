package io.ottla.replication.journal;

import io.ottla.platform.disk.Disk;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * The longest contiguous run of intact journal entries after a checkpoint. Finding it modifies no
 * files. Immutable.
 */
public final class JournalPrefix {
  private final Disk disk;
  private final TermIndex lastEntry;
  private final List<SegmentRange> ranges;
  private final Optional<String> damage;

  /** A range of entries within one segment, all from the same term. */
  private record SegmentRange(
      Path path, long firstIndex, long lastIndex, int position, int endPosition) {}

  private JournalPrefix(
      Disk disk, TermIndex lastEntry, List<SegmentRange> ranges, Optional<String> damage) {
    this.disk = disk;
    this.lastEntry = lastEntry;
    this.ranges = List.copyOf(ranges);
    this.damage = damage;
  }

  /**
   * Scans a journal for the intact entries after a checkpoint.
   *
   * @param journal the segment directory, which need not exist
   * @param checkpoint the position of the latest intact checkpoint, or {@link
   *     TermIndex#INITIAL_VALUE} if there is none
   */
  public static JournalPrefix find(Disk disk, Path journal, TermIndex checkpoint)
      throws IOException {
    List<JournalFile> segments = JournalFile.list(disk, journal);
    List<SegmentRange> ranges = new ArrayList<>();
    TermIndex lastEntry = checkpoint;
    long nextIndex = checkpoint.getIndex() + 1;
    int i = 0;
    while (i + 1 < segments.size() && segments.get(i + 1).firstIndex() <= nextIndex) {
      i++;
    }
    Optional<String> damage = Optional.empty();
    for (; i < segments.size() && damage.isEmpty(); i++) {
      JournalFile segment = segments.get(i);
      if (segment.firstIndex() > nextIndex) {
        damage =
            Optional.of("journal has a gap between " + nextIndex + " and " + segment.firstIndex());
        break;
      }
      SegmentScanner scanner = SegmentScanner.scan(disk, segment);
      long firstIndex = segment.firstIndex();
      int position = Entries.MAGIC.length;
      if (scanner.nextIndex() < nextIndex) {
        // The checkpoint covers the corrupt entry. The entries after the checkpoint may still be
        // intact.
        position = scanner.skipTo(nextIndex);
        firstIndex = nextIndex;
        if (position >= 0) {
          scanner.scanFrom(position);
        }
      }
      if (position >= 0 && scanner.nextIndex() > nextIndex) {
        ranges.add(
            new SegmentRange(
                segment.path(),
                firstIndex,
                scanner.nextIndex() - 1,
                position,
                scanner.stopPosition()));
        nextIndex = scanner.nextIndex();
        lastEntry = scanner.lastEntry().orElseThrow();
      }
      damage = findDamageFrom(scanner, nextIndex);
    }
    return new JournalPrefix(disk, lastEntry, ranges, damage);
  }

  /**
   * Returns evidence that the segment has lost entries from the given index on, if any. A torn tail
   * is not such evidence.
   */
  private static Optional<String> findDamageFrom(SegmentScanner scanner, long nextIndex) {
    JournalFile segment = scanner.segment;
    if (segment.isOpen()) {
      return scanner.findCommitEvidence(nextIndex);
    }
    return segment.lastIndex() < nextIndex
        ? Optional.empty()
        : Optional.of(segment.name() + " is corrupt at entry " + nextIndex);
  }

  /** Returns the last entry, or the checkpoint's position if the prefix is empty. */
  public TermIndex lastEntry() {
    return lastEntry;
  }

  /** Returns whether no intact entry follows the checkpoint. */
  public boolean isEmpty() {
    return ranges.isEmpty();
  }

  /**
   * Returns evidence that committed entries are missing after the prefix, or empty if there is
   * none.
   */
  public Optional<String> damage() {
    return damage;
  }

  /**
   * Durably writes the prefix as a new journal, which may also contain entries covered by the
   * checkpoint.
   *
   * @param journal an empty directory
   */
  public void write(Path journal) throws IOException {
    for (SegmentRange range : ranges) {
      ByteArrayOutputStream contents = new ByteArrayOutputStream();
      contents.writeBytes(Entries.MAGIC);
      byte[] bytes = disk.readAll(range.path());
      contents.write(bytes, range.position(), range.endPosition() - range.position());
      disk.writeDurably(
          journal.resolve(JournalFile.name(range.firstIndex(), range.lastIndex())),
          contents.toByteArray());
    }
  }
}
