package io.ottla.replication.journal;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.Disk.OpenMode;
import io.ottla.platform.disk.DiskFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Validates a journal before its replica may vote. Ratis truncates the open segment at the first
 * corrupt entry, even if committed entries follow it. A replica that lost entries this way could
 * help elect a leader that lacks them. Not thread-safe.
 *
 * <p>Only entries after the checkpoint are required, since only they are replayed. Corrupt entries
 * that the checkpoint covers are removed, so that Ratis never reads them.
 *
 * <p>Corruption at the very end, with no intact entry after it, is indistinguishable from a torn
 * tail. {@link AckWatermarks} detects that kind of loss.
 *
 * <p>Entries carry a random stamp that is chosen for each leader term, so an event whose payload
 * resembles an entry does not make the journal look corrupt. A truncation that a power failure has
 * interrupted is completed if later entries exist, and otherwise undone. Without that, the replica
 * would be considered lost.
 */
public final class JournalScan {
  /** Maximum size of a journal entry. */
  public static final int MAX_ENTRY_BYTES = 4 * 1024 * 1024;

  private static final Logger LOG = LoggerFactory.getLogger(JournalScan.class);

  private final Disk disk;
  private final TermIndex checkpoint;
  private final JournalRepair repair;
  private final List<JournalFile> segments;

  private JournalScan(
      Disk disk, TermIndex checkpoint, JournalRepair repair, List<JournalFile> segments) {
    this.disk = disk;
    this.checkpoint = checkpoint;
    this.repair = repair;
    this.segments = segments;
  }

  /**
   * Returns when a leader wrote the last intact proposal of a journal, by that leader's clock.
   * Modifies no files.
   *
   * @param lastIndex the index after which segments are ignored
   * @return empty if the journal has no proposal, because a checkpoint covers all of them
   */
  public static Optional<Instant> lastProposalTime(Disk disk, Path journal, long lastIndex)
      throws IOException {
    for (JournalFile segment : JournalFile.list(disk, journal).reversed()) {
      OptionalLong timeMs =
          segment.firstIndex() <= lastIndex
              ? SegmentScanner.scan(disk, segment).lastWallTimeMs()
              : OptionalLong.empty();
      if (timeMs.isPresent()) {
        return Optional.of(Instant.ofEpochMilli(timeMs.getAsLong()));
      }
    }
    return Optional.empty();
  }

  /**
   * Determines the journal's last entry and whether committed entries have been lost. May modify
   * the journal to repair it or to recover from an interrupted truncation.
   *
   * @param journal the segment directory
   * @param checkpoint the position of the latest intact checkpoint, or {@link
   *     TermIndex#INITIAL_VALUE} if there is none
   */
  public static JournalStatus validate(Disk disk, Path journal, TermIndex checkpoint)
      throws IOException {
    JournalRepair repair = new JournalRepair(disk, journal);
    repair.finish();
    TruncationRecovery.recover(disk, repair, journal);
    List<JournalFile> segments = new ArrayList<>(JournalFile.list(disk, journal));
    return new JournalScan(disk, checkpoint, repair, segments).validate();
  }

  /**
   * Returns whether a crash interrupted a repair of the journal. The next validation finishes the
   * repair.
   */
  public static boolean hasUnfinishedRepair(Disk disk, Path journal) throws IOException {
    return new JournalRepair(disk, journal).isUnfinished();
  }

  /**
   * Fsyncs all segments of a journal and its directory. A killed process may have written entries
   * without an fsync, and they would be considered durable once they are read back.
   *
   * <p>Segments are fsynced from last to first, so that a truncation becomes durable only after the
   * entries written after it. Otherwise, a power failure in between would lose both the old and the
   * new entries.
   */
  public static void force(Disk disk, Path journal) throws IOException {
    for (JournalFile segment : JournalFile.list(disk, journal).reversed()) {
      try (DiskFile file = disk.open(segment.path(), OpenMode.READ_WRITE)) {
        file.force();
      }
    }
    disk.forceDirectory(journal);
  }

  private JournalStatus validate() throws IOException {
    if (segments.isEmpty()) {
      return JournalStatus.empty(checkpoint);
    }
    int start = findReplayStartSegment();
    if (start < 0) {
      return JournalStatus.ofDataLoss(
          "journal starts at "
              + segments.getFirst().firstIndex()
              + ", but the checkpoint ends at "
              + checkpoint.getIndex());
    }
    start -= quarantineCorruptSegmentsBefore(start);
    SegmentScanner scanner = SegmentScanner.scan(disk, segments.get(start));
    if (scanner.nextIndex() <= checkpoint.getIndex()) {
      return validateCorruptStart(scanner, start);
    }
    return validateFrom(scanner, start);
  }

  /**
   * Returns the list index of the last segment that starts at or before the first entry to replay,
   * or -1 if there is none.
   */
  private int findReplayStartSegment() {
    int start = -1;
    while (start + 1 < segments.size()
        && segments.get(start + 1).firstIndex() <= checkpoint.getIndex() + 1) {
      start++;
    }
    return start;
  }

  /**
   * Quarantines the last corrupt segment before {@code start} and all earlier segments. They are
   * retained only for lagging followers, but must be intact because Ratis reads them.
   *
   * @return the number of quarantined segments
   */
  private int quarantineCorruptSegmentsBefore(int start) throws IOException {
    long nextIndex = segments.get(start).firstIndex();
    for (int i = start - 1; i >= 0; i--) {
      JournalFile segment = segments.get(i);
      SegmentScanner scanner = SegmentScanner.scan(disk, segment);
      if (!scanner.isIntact() || scanner.nextIndex() != nextIndex) {
        LOG.warn(
            "journal is corrupt before its checkpoint: file={} entry={} checkpoint={}",
            segment.path(),
            scanner.nextIndex(),
            checkpoint);
        repair.quarantine(segments.subList(0, i + 1));
        segments.subList(0, i + 1).clear();
        return i + 1;
      }
      nextIndex = segment.firstIndex();
    }
    return 0;
  }

  /**
   * Validates a journal whose first corrupt entry is at or before the checkpoint. The entries after
   * the checkpoint must be intact.
   */
  private JournalStatus validateCorruptStart(SegmentScanner scanner, int start) throws IOException {
    JournalFile segment = scanner.segment;
    long replayIndex = checkpoint.getIndex() + 1;
    boolean mayExtendPastCheckpoint = segment.isOpen() || segment.lastIndex() >= replayIndex;
    int position = mayExtendPastCheckpoint ? scanner.skipTo(replayIndex) : -1;
    if (position >= 0) {
      scanner.scanFrom(position);
      JournalStatus status = validateFrom(scanner, start);
      if (status.dataLoss().isEmpty()) {
        repair.rewrite(segment, replayIndex, scanner.bytes, position, scanner.stopPosition());
      }
      return status;
    }
    if (mayExtendPastCheckpoint && !segment.isOpen()) {
      return JournalStatus.ofDataLoss(segment.name() + " is corrupt at entry " + replayIndex);
    }
    Optional<String> dataLoss =
        mayExtendPastCheckpoint ? scanner.findCommitEvidence(replayIndex) : Optional.empty();
    if (dataLoss.isPresent()) {
      return JournalStatus.ofDataLoss(dataLoss.get());
    }
    if (start + 1 < segments.size()) {
      return JournalStatus.ofDataLoss(
          "journal has a gap between "
              + scanner.nextIndex()
              + " and "
              + segments.get(start + 1).firstIndex());
    }
    LOG.warn(
        "journal is corrupt before its checkpoint and has no later entries: file={} entry={}",
        segment.path(),
        scanner.nextIndex());
    repair.quarantine(
        segments.stream().filter(s -> s.firstIndex() <= segment.firstIndex()).toList());
    return JournalStatus.empty(checkpoint);
  }

  /**
   * Validates the segments from {@code start} on, in which every entry is required. Earlier
   * segments are known to be intact. Each term starts a new segment; while that segment is empty,
   * the journal ends in the previous one.
   */
  private JournalStatus validateFrom(SegmentScanner firstScanner, int start) throws IOException {
    SegmentScanner scanner = firstScanner;
    TermIndex lastEntry = checkpoint;
    boolean empty = start == 0;
    for (int i = start; ; ) {
      JournalFile segment = scanner.segment;
      if (!segment.isOpen() && !scanner.isIntact()) {
        return JournalStatus.ofDataLoss(
            segment.name() + " is corrupt at entry " + scanner.nextIndex());
      }
      if (segment.isOpen()) {
        Optional<String> dataLoss = scanner.findCommitEvidence(scanner.nextIndex());
        if (dataLoss.isPresent()) {
          return JournalStatus.ofDataLoss(dataLoss.get());
        }
      }
      if (scanner.lastEntry().isPresent()) {
        lastEntry = scanner.lastEntry().get();
        empty = false;
      }
      if (++i == segments.size()) {
        return empty ? JournalStatus.empty(checkpoint) : JournalStatus.intact(lastEntry);
      }
      if (segments.get(i).firstIndex() != scanner.nextIndex()) {
        return JournalStatus.ofDataLoss(
            "journal has a gap between "
                + scanner.nextIndex()
                + " and "
                + segments.get(i).firstIndex());
      }
      scanner = SegmentScanner.scan(disk, segments.get(i));
    }
  }
}
