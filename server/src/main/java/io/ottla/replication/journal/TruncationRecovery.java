package io.ottla.replication.journal;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.Disk.OpenMode;
import io.ottla.platform.disk.DiskFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers from a journal truncation that a power failure interrupted. Runs before the journal is
 * validated. When a new leader makes a replica discard uncommitted entries, Ratis truncates and
 * renames the segment but fsyncs neither change. The segment may therefore have its new name and
 * still contain the old entries.
 *
 * <p>Entries written after a truncation are considered durable only once the truncation is fsynced
 * (see {@link JournalSyncer}). A truncation followed by new entries is completed. Any other is
 * rolled back, so that the replica has every entry that an ack watermark may refer to.
 */
final class TruncationRecovery {
  private static final Logger LOG = LoggerFactory.getLogger(TruncationRecovery.class);

  private TruncationRecovery() {}

  /**
   * Completes or rolls back an interrupted truncation. Safe to repeat after a crash at any point.
   * Requires exclusive access to the journal.
   */
  static void recover(Disk disk, JournalRepair repair, Path journal) throws IOException {
    List<JournalFile> segments = JournalFile.list(disk, journal);
    int lastClosed = segments.size() - 1;
    while (lastClosed >= 0 && segments.get(lastClosed).isOpen()) {
      lastClosed--;
    }
    if (lastClosed < 0) {
      return;
    }
    JournalFile segment = segments.get(lastClosed);
    SegmentScanner scanner = SegmentScanner.scan(disk, segment);
    if (scanner.nextIndex() <= segment.lastIndex() + 1) {
      return;
    }
    List<JournalFile> laterSegments = segments.subList(lastClosed + 1, segments.size());
    boolean hasLaterEntries = false;
    for (JournalFile laterSegment : laterSegments) {
      hasLaterEntries |= SegmentScanner.scan(disk, laterSegment).lastEntry().isPresent();
    }
    LOG.warn(
        "journal truncation was interrupted by a power failure: file={} lastIndex={}"
            + " truncation={}",
        segment.path(),
        scanner.nextIndex() - 1,
        hasLaterEntries ? "finished" : "undone");
    if (hasLaterEntries) {
      try (DiskFile file = disk.open(segment.path(), OpenMode.READ_WRITE)) {
        file.truncate(scanner.declaredEndPosition());
        file.force();
      }
    } else {
      repair.quarantine(laterSegments);
      disk.rename(
          segment.path(),
          journal.resolve(JournalFile.name(segment.firstIndex(), scanner.nextIndex() - 1)));
      disk.forceDirectory(journal);
    }
  }
}
