package io.ottla.replication.journal;

import io.ottla.platform.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A journal segment file, as described by its file name. Immutable.
 *
 * @param firstIndex the index of the first entry
 * @param lastIndex the index of the last entry (inclusive), or -1 for an open segment
 */
record JournalFile(Path path, long firstIndex, long lastIndex) {
  private static final Pattern NAME_PATTERN =
      Pattern.compile("log_(?:inprogress_(\\d{1,18})(?:\\..*)?|(\\d{1,18})-(\\d{1,18}))");

  boolean isOpen() {
    return lastIndex < 0;
  }

  String name() {
    return path.getFileName().toString();
  }

  /** Returns the file name of a segment with the given index range. */
  static String name(long firstIndex, long lastIndex) {
    return lastIndex < 0 ? "log_inprogress_" + firstIndex : "log_" + firstIndex + "-" + lastIndex;
  }

  /** Lists a journal's segments in index order, omitting zero-length open segments. */
  static List<JournalFile> list(Disk disk, Path journal) throws IOException {
    return list(disk, journal, /* includesOpen= */ true);
  }

  private static List<JournalFile> list(Disk disk, Path journal, boolean includesOpen)
      throws IOException {
    List<JournalFile> segments = new ArrayList<>();
    for (Path path : disk.list(journal)) {
      Matcher matcher = NAME_PATTERN.matcher(path.getFileName().toString());
      if (!matcher.matches()) {
        continue;
      }
      if (matcher.group(1) == null) {
        segments.add(
            new JournalFile(
                path, Long.parseLong(matcher.group(2)), Long.parseLong(matcher.group(3))));
      } else if (includesOpen && disk.sizeBytes(path) > 0) {
        segments.add(new JournalFile(path, Long.parseLong(matcher.group(1)), -1));
      }
    }
    segments.sort(Comparator.comparingLong(JournalFile::firstIndex));
    return segments;
  }

  /** Lists the closed segments in index order. Safe while the journal is being written. */
  static List<JournalFile> listClosed(Disk disk, Path journal) throws IOException {
    return list(disk, journal, /* includesOpen= */ false);
  }
}
