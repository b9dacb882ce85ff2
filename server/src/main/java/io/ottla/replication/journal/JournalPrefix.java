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
 * The entries of a journal that follow a checkpoint without a gap, up to the first entry that is
 * not intact. Looking changes no file. Immutable.
 */
public final class JournalPrefix {
  private final Disk disk;
  private final TermIndex end;
  private final List<FileEntries> pieces;
  private final Optional<String> damage;

  /** The entries of one file, which all have the same term. */
  private record FileEntries(Path path, long first, long last, int position, int endPosition) {}

  private JournalPrefix(
      Disk disk, TermIndex end, List<FileEntries> pieces, Optional<String> damage) {
    this.disk = disk;
    this.end = end;
    this.pieces = List.copyOf(pieces);
    this.damage = damage;
  }

  /**
   * Finds the entries that follow a checkpoint.
   *
   * @param journal the directory of the files; it may be missing
   * @param checkpoint the place of the newest whole checkpoint, {@link TermIndex#INITIAL_VALUE} if
   *     there is none
   */
  public static JournalPrefix find(Disk disk, Path journal, TermIndex checkpoint)
      throws IOException {
    List<JournalFile> segments = JournalFile.list(disk, journal);
    List<FileEntries> pieces = new ArrayList<>();
    TermIndex end = checkpoint;
    long next = checkpoint.getIndex() + 1;
    int at = 0;
    while (at + 1 < segments.size() && segments.get(at + 1).first() <= next) {
      at++;
    }
    Optional<String> damage = Optional.empty();
    for (; at < segments.size() && damage.isEmpty(); at++) {
      JournalFile segment = segments.get(at);
      if (segment.first() > next) {
        damage = Optional.of("journal has a gap between " + next + " and " + segment.first());
        break;
      }
      SegmentWalk walk = SegmentWalk.of(disk, segment);
      long first = segment.first();
      int position = Entries.MAGIC.length;
      if (walk.next() < next) {
        // Damaged below the checkpoint: the entries above it may still be there.
        position = walk.find(next);
        first = next;
        if (position >= 0) {
          walk.goOn(position);
        }
      }
      if (position >= 0 && walk.next() > next) {
        pieces.add(
            new FileEntries(segment.path(), first, walk.next() - 1, position, walk.cutPosition()));
        next = walk.next();
        end = walk.last().orElseThrow();
      }
      damage = damageBehind(walk, next);
    }
    return new JournalPrefix(disk, end, pieces, damage);
  }

  /** Returns a sign that more entries were there, if there is one. A torn tail is no such sign. */
  private static Optional<String> damageBehind(SegmentWalk walk, long next) {
    JournalFile segment = walk.segment;
    if (segment.isOpen()) {
      return walk.committedBehind(next);
    }
    return segment.last() < next
        ? Optional.empty()
        : Optional.of(segment.name() + " is damaged at entry " + next);
  }

  /** The last entry; the checkpoint's place if there is none. */
  public TermIndex end() {
    return end;
  }

  /** Returns whether there is no entry above the checkpoint. */
  public boolean isEmpty() {
    return pieces.isEmpty();
  }

  /** The sign that committed entries are missing behind the end; empty if there is none. */
  public Optional<String> damage() {
    return damage;
  }

  /**
   * Writes a journal with exactly these entries, and perhaps some that the checkpoint covers.
   *
   * @param journal an empty directory; its names are durable when this returns
   */
  public void write(Path journal) throws IOException {
    for (FileEntries piece : pieces) {
      ByteArrayOutputStream kept = new ByteArrayOutputStream();
      kept.writeBytes(Entries.MAGIC);
      byte[] bytes = disk.readAll(piece.path());
      kept.write(bytes, piece.position(), piece.endPosition() - piece.position());
      disk.writeDurably(
          journal.resolve(JournalFile.name(piece.first(), piece.last())), kept.toByteArray());
    }
  }
}
