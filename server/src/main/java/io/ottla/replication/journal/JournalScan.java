package io.ottla.replication.journal;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.Disk.OpenMode;
import io.ottla.platform.disk.DiskFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Judges a journal before its replica may vote. Ratis itself cuts the open file at the first
 * damaged entry, even if committed entries follow. A replica that lost them could help to elect a
 * leader without them. One owner at a time.
 *
 * <p>Only entries above the checkpoint count, since only they are replayed. Damage up to the
 * checkpoint is taken out of the journal, so that Ratis never reads it.
 *
 * <p>Damage in the very last entries, with no intact entry behind it, looks like a torn tail. The
 * broker's notes reveal such a loss (see {@link AckWatermarks}).
 */
public final class JournalScan {
  /** The size of the largest entry. */
  public static final int ENTRY_LIMIT_BYTES = 4 * 1024 * 1024;

  private static final Logger LOG = LoggerFactory.getLogger(JournalScan.class);

  private final Disk disk;
  private final TermIndex checkpoint;
  private final JournalRepair mender;
  private final List<JournalFile> segments;

  private JournalScan(
      Disk disk, TermIndex checkpoint, JournalRepair mender, List<JournalFile> segments) {
    this.disk = disk;
    this.checkpoint = checkpoint;
    this.mender = mender;
    this.segments = segments;
  }

  /**
   * Finds out which entries the journal holds, and whether it has lost committed ones.
   *
   * @param journal the directory of the files
   * @param checkpoint the place of the newest whole checkpoint, {@link TermIndex#INITIAL_VALUE} if
   *     there is none
   */
  public static JournalStatus judge(Disk disk, Path journal, TermIndex checkpoint)
      throws IOException {
    JournalRepair mender = new JournalRepair(disk, journal);
    mender.finish();
    TruncationRecovery.settle(disk, mender, journal);
    List<JournalFile> segments = new ArrayList<>(JournalFile.list(disk, journal));
    return new JournalScan(disk, checkpoint, mender, segments).judge();
  }

  /**
   * Returns whether a killed process was mending the journal. The next judgement finishes that
   * work.
   */
  public static boolean isHalfMended(Disk disk, Path journal) throws IOException {
    return new JournalRepair(disk, journal).isUnfinished();
  }

  /**
   * Forces all files of a journal and its directory. A killed process may have written entries
   * without forcing them. Once read, they would count as forced.
   *
   * <p>The last file comes first. So a cut is durable only after the entries that were written
   * behind it. Otherwise a power cut in between would leave neither the old entries nor the new.
   */
  public static void force(Disk disk, Path journal) throws IOException {
    for (JournalFile segment : JournalFile.list(disk, journal).reversed()) {
      try (DiskFile file = disk.open(segment.path(), OpenMode.READ_WRITE)) {
        file.force();
      }
    }
    disk.forceDirectory(journal);
  }

  private JournalStatus judge() throws IOException {
    if (segments.isEmpty()) {
      return JournalStatus.empty(checkpoint);
    }
    int start = startOfWhatCounts();
    if (start < 0) {
      return JournalStatus.lost(
          "journal begins at "
              + segments.getFirst().first()
              + ", checkpoint ends at "
              + checkpoint.getIndex());
    }
    start -= takeOutDamageBefore(start);
    SegmentWalk walk = SegmentWalk.of(disk, segments.get(start));
    if (walk.next() <= checkpoint.getIndex()) {
      return judgeDamagedStart(walk, start);
    }
    return judgeFrom(walk, start);
  }

  /**
   * Returns the list position of the last file that begins at or before the first entry above the
   * checkpoint, or -1.
   */
  private int startOfWhatCounts() {
    int start = -1;
    while (start + 1 < segments.size()
        && segments.get(start + 1).first() <= checkpoint.getIndex() + 1) {
      start++;
    }
    return start;
  }

  /**
   * Takes the last damaged file before {@code start} out of the journal, with all files before it.
   * Such files serve followers that lag. Ratis reads them, so they must be whole. Returns the
   * number of files that were taken out.
   */
  private int takeOutDamageBefore(int start) throws IOException {
    long next = segments.get(start).first();
    for (int i = start - 1; i >= 0; i--) {
      JournalFile segment = segments.get(i);
      SegmentWalk walk = SegmentWalk.of(disk, segment);
      if (!walk.isWhole() || walk.next() != next) {
        LOG.warn(
            "journal is damaged below its checkpoint: file={} entry={} checkpoint={}",
            segment.path(),
            walk.next(),
            checkpoint);
        mender.setAside(segments.subList(0, i + 1));
        segments.subList(0, i + 1).clear();
        return i + 1;
      }
      next = segment.first();
    }
    return 0;
  }

  /**
   * Judges a journal whose first damage lies at or below the checkpoint. The entries above the
   * checkpoint must still be there.
   */
  private JournalStatus judgeDamagedStart(SegmentWalk walk, int start) throws IOException {
    JournalFile segment = walk.segment;
    long first = checkpoint.getIndex() + 1;
    boolean holdsMore = segment.isOpen() || segment.last() >= first;
    int position = holdsMore ? walk.find(first) : -1;
    if (position >= 0) {
      walk.goOn(position);
      JournalStatus judged = judgeFrom(walk, start);
      if (judged.loss().isEmpty()) {
        mender.rewrite(segment, first, walk.bytes, position, walk.cutPosition());
      }
      return judged;
    }
    if (holdsMore && !segment.isOpen()) {
      return JournalStatus.lost(segment.name() + " is damaged at entry " + first);
    }
    Optional<String> behind = holdsMore ? walk.committedBehind(first) : Optional.empty();
    if (behind.isPresent()) {
      return JournalStatus.lost(behind.get());
    }
    if (start + 1 < segments.size()) {
      return JournalStatus.lost(
          "journal has a gap between " + walk.next() + " and " + segments.get(start + 1).first());
    }
    LOG.warn(
        "journal is damaged below its checkpoint and holds nothing above: file={} entry={}",
        segment.path(),
        walk.next());
    mender.setAside(segments.stream().filter(s -> s.first() <= segment.first()).toList());
    return JournalStatus.empty(checkpoint);
  }

  /**
   * Judges the journal from this file on, where every entry counts. The files before it are whole.
   * A new term begins a new file, and until that file has an entry, the journal ends in the file
   * before.
   */
  private JournalStatus judgeFrom(SegmentWalk walk, int start) throws IOException {
    SegmentWalk now = walk;
    TermIndex end = checkpoint;
    boolean empty = start == 0;
    for (int i = start; ; ) {
      JournalFile segment = now.segment;
      if (!segment.isOpen() && !now.isWhole()) {
        return JournalStatus.lost(segment.name() + " is damaged at entry " + now.next());
      }
      if (segment.isOpen()) {
        Optional<String> behind = now.committedBehind(now.next());
        if (behind.isPresent()) {
          return JournalStatus.lost(behind.get());
        }
      }
      if (now.last().isPresent()) {
        end = now.last().get();
        empty = false;
      }
      if (++i == segments.size()) {
        return empty ? JournalStatus.empty(checkpoint) : JournalStatus.whole(end);
      }
      if (segments.get(i).first() != now.next()) {
        return JournalStatus.lost(
            "journal has a gap between " + now.next() + " and " + segments.get(i).first());
      }
      now = SegmentWalk.of(disk, segments.get(i));
    }
  }
}
