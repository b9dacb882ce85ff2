package io.ottla.torture.run;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;

/**
 * The files to which the journals of one broker are written at a moment. Immutable.
 *
 * @param newest the newest file of each journal
 */
public record JournalFiles(Set<Path> newest) {
  public JournalFiles {
    newest = Set.copyOf(newest);
  }

  /** Looks at the files of a broker that may be running. */
  public static JournalFiles of(Path broker) throws IOException {
    Set<Path> newest = new HashSet<>();
    try (DirectoryStream<Path> groups = Files.newDirectoryStream(broker.resolve("raft"))) {
      for (Path group : groups) {
        try (DirectoryStream<Path> files =
            Files.newDirectoryStream(group.resolve("current"), "log_inprogress_*")) {
          files.forEach(newest::add);
        }
      }
    }
    return new JournalFiles(newest);
  }

  /** Returns how many journals have begun another file since an earlier look. */
  public int begunSince(JournalFiles earlier) {
    Set<Path> begun = new HashSet<>(newest);
    begun.removeAll(earlier.newest);
    return begun.size();
  }
}
