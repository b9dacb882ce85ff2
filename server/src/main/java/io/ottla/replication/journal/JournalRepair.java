package io.ottla.replication.journal;

import io.ottla.platform.disk.Disk;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes damage below a whole checkpoint from a journal. The work may be interrupted and resumed.
 * One owner at a time, before the replica starts.
 *
 * <h2>On disk</h2>
 *
 * <pre>{@code
 * current/mended-<name of a journal file>   forced; takes the place of all entries before its end
 * aside/…                                   what was taken out last; what was there before goes
 * }</pre>
 */
final class JournalRepair {
  private static final Logger LOG = LoggerFactory.getLogger(JournalRepair.class);
  private static final String MENDED = "mended-";

  private final Disk disk;
  private final Path journal;

  /** True once this judgement has taken files out. All of them are kept together. */
  private boolean hasTakenOut;

  JournalRepair(Disk disk, Path journal) {
    this.disk = disk;
    this.journal = journal;
  }

  /** Returns whether a killed process has left unfinished work here. */
  boolean isUnfinished() throws IOException {
    return disk.list(journal).stream()
        .map(path -> path.getFileName().toString())
        .anyMatch(name -> name.startsWith(MENDED) && !name.endsWith(".tmp"));
  }

  /** Puts mended files in place, including those that a killed process has left. */
  void finish() throws IOException {
    for (Path path : disk.list(journal)) {
      String name = path.getFileName().toString();
      if (name.startsWith(MENDED) && !name.endsWith(".tmp")) {
        Path place = journal.resolve(name.substring(MENDED.length()));
        long first = Long.parseLong(name.replaceFirst("\\D+", "").split("-", 2)[0]);
        setAside(JournalFile.list(disk, journal).stream().filter(s -> s.first() < first).toList());
        disk.rename(path, place);
        disk.forceDirectory(journal);
      }
    }
  }

  /**
   * Replaces a file and all files before it by the file's entries from the index {@code first} on.
   */
  void rewrite(JournalFile damaged, long first, byte[] bytes, int position, int end)
      throws IOException {
    ByteArrayOutputStream kept = new ByteArrayOutputStream();
    kept.writeBytes(Entries.MAGIC);
    kept.write(bytes, position, end - position);
    LOG.warn(
        "journal is damaged below its checkpoint, what is above is kept: file={} from={}",
        damaged.path(),
        first);
    disk.writeDurably(
        journal.resolve(MENDED + JournalFile.name(first, damaged.last())), kept.toByteArray());
    finish();
  }

  /** Moves files out of the journal, into {@code aside}. */
  void setAside(List<JournalFile> segments) throws IOException {
    if (segments.isEmpty()) {
      return;
    }
    Path aside = journal.resolveSibling("aside");
    if (!hasTakenOut) {
      disk.deleteTree(aside);
      hasTakenOut = true;
    }
    disk.createDirectories(aside);
    for (JournalFile segment : segments) {
      LOG.warn("journal file set aside: file={} to={}", segment.path(), aside);
      disk.rename(segment.path(), aside.resolve(segment.name()));
    }
    disk.forceDirectory(aside);
    disk.forceDirectory(journal);
    disk.forceDirectory(journal.getParent());
  }
}
