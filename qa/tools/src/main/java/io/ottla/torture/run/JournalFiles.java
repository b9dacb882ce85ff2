package io.ottla.torture.run;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;

/**
 * A snapshot of the active journal files of one broker. Immutable.
 *
 * @param activeFiles the file currently being written in each journal
 */
public record JournalFiles(Set<Path> activeFiles) {
  public JournalFiles {
    activeFiles = Set.copyOf(activeFiles);
  }

  /** Scans a broker directory. The broker may be running. */
  public static JournalFiles of(Path brokerDirectory) throws IOException {
    Set<Path> activeFiles = new HashSet<>();
    try (DirectoryStream<Path> groups = Files.newDirectoryStream(brokerDirectory.resolve("raft"))) {
      for (Path group : groups) {
        try (DirectoryStream<Path> files =
            Files.newDirectoryStream(group.resolve("current"), "log_inprogress_*")) {
          files.forEach(activeFiles::add);
        }
      }
    }
    return new JournalFiles(activeFiles);
  }

  /** Returns how many journals have rolled to a new file since the earlier snapshot. */
  public int rolledSince(JournalFiles earlier) {
    Set<Path> newFiles = new HashSet<>(activeFiles);
    newFiles.removeAll(earlier.activeFiles);
    return newFiles.size();
  }
}
