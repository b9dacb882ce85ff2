package io.ottla.torture.run;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JournalFilesTest {
  @TempDir private Path brokerDirectory;

  @Test
  void countsOnlyJournalsThatRolledToNewSegment() throws IOException {
    Path openSegment = createJournal("first");
    createJournal("second");
    JournalFiles before = JournalFiles.of(brokerDirectory);
    assertEquals(0, JournalFiles.of(brokerDirectory).rolledSince(before));

    Files.move(openSegment, openSegment.resolveSibling("log_0-41"));
    assertEquals(0, JournalFiles.of(brokerDirectory).rolledSince(before));

    Files.createFile(openSegment.resolveSibling("log_inprogress_42"));
    assertEquals(1, JournalFiles.of(brokerDirectory).rolledSince(before));
  }

  private Path createJournal(String group) throws IOException {
    Path current =
        Files.createDirectories(brokerDirectory.resolve("raft").resolve(group).resolve("current"));
    return Files.createFile(current.resolve("log_inprogress_0"));
  }
}
