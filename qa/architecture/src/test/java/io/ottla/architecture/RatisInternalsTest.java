package io.ottla.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Limits how the server may depend on Ratis; see {@code docs/internals/ratis.md}. */
class RatisInternalsTest {
  private static final Path REPLICATION = Path.of("server/src/main/java/io/ottla/replication");

  /** Implementation packages, casts of a division, and the names of journal files. */
  private static final String INTERNALS =
      "ratis\\.server\\.(impl|metrics|util|raftlog\\.segmented)\\."
          + "|RaftLogBase|RaftStorageImpl|AwaitToRun|JvmPauseMonitor"
          + "|\\(Raft\\w+Protocol\\)"
          + "|\"(raft-meta(\\.\\w+)?\"|log_inprogress)";

  @Test
  void replicationUsesNoReflectionAndReadsNoStackTraces() throws IOException {
    assertThat(
            sourcesMatching(
                "java\\.lang\\.reflect|setAccessible|privateLookupIn|StackTrace|StackWalker"))
        .isEmpty();
  }

  @Test
  void serverReadsNoStackFrames() throws IOException {
    SourceTree tree = SourceTree.read();

    assertThat(tree.mainSources())
        .filteredOn(file -> file.startsWith("server"))
        .noneMatch(file -> tree.text(file).orElseThrow().contains("getStackTrace"));
  }

  @Test
  void onlyTheJournalPackageUsesRatisInternals() throws IOException {
    assertThat(sourcesMatching(INTERNALS).map(Path::getParent))
        .containsOnly(REPLICATION.resolve("journal"));
  }

  private static Stream<Path> sourcesMatching(String regex) throws IOException {
    SourceTree tree = SourceTree.read();
    Pattern pattern = Pattern.compile(regex);
    return tree.mainSources().stream()
        .filter(file -> file.startsWith(REPLICATION))
        .filter(file -> pattern.matcher(tree.text(file).orElseThrow()).find());
  }
}
