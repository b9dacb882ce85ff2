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
 * Settles a cut of the journal that a power cut has interrupted, before the journal is judged. A
 * later leader makes a replica cut off entries that were never committed. Ratis then shortens their
 * file and renames it, but forces neither change. So the file may have its new name and still hold
 * the entries.
 *
 * <p>Entries behind a cut count as forced only once the cut is forced (see {@link JournalNames}). A
 * cut with entries behind it is finished. Any other cut is undone, so that the replica has
 * everything that was ever noted of it.
 */
final class TruncationRecovery {
  private static final Logger LOG = LoggerFactory.getLogger(TruncationRecovery.class);

  private TruncationRecovery() {}

  /** Finishes or undoes the cut. One owner at a time. May be interrupted anywhere and repeated. */
  static void settle(Disk disk, JournalRepair mender, Path journal) throws IOException {
    List<JournalFile> segments = JournalFile.list(disk, journal);
    int newestClosed = segments.size() - 1;
    while (newestClosed >= 0 && segments.get(newestClosed).isOpen()) {
      newestClosed--;
    }
    if (newestClosed < 0) {
      return;
    }
    JournalFile segment = segments.get(newestClosed);
    SegmentWalk walk = SegmentWalk.of(disk, segment);
    if (walk.next() <= segment.last() + 1) {
      return;
    }
    List<JournalFile> behind = segments.subList(newestClosed + 1, segments.size());
    boolean isFollowed = false;
    for (JournalFile each : behind) {
      isFollowed |= SegmentWalk.of(disk, each).last().isPresent();
    }
    LOG.warn(
        "journal was being cut when the power went: file={} end={}; the cut is {}",
        segment.path(),
        walk.next() - 1,
        isFollowed ? "finished" : "undone");
    if (isFollowed) {
      try (DiskFile file = disk.open(segment.path(), OpenMode.READ_WRITE)) {
        file.truncate(walk.namedEndPosition());
        file.force();
      }
    } else {
      mender.setAside(behind);
      disk.rename(
          segment.path(), journal.resolve(JournalFile.name(segment.first(), walk.next() - 1)));
      disk.forceDirectory(journal);
    }
  }
}
