package io.ottla.torture.run;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JournalFilesTest {
  @TempDir private Path broker;

  @Test
  void countsOnlyTheJournalsThatHaveBegunAnotherFile() throws IOException {
    Path full = journal("first");
    journal("second");
    JournalFiles before = JournalFiles.of(broker);
    assertEquals(0, JournalFiles.of(broker).begunSince(before));

    Files.move(full, full.resolveSibling("log_0-41"));
    assertEquals(0, JournalFiles.of(broker).begunSince(before));

    Files.createFile(full.resolveSibling("log_inprogress_42"));
    assertEquals(1, JournalFiles.of(broker).begunSince(before));
  }

  private Path journal(String group) throws IOException {
    Path current =
        Files.createDirectories(broker.resolve("raft").resolve(group).resolve("current"));
    return Files.createFile(current.resolve("log_inprogress_0"));
  }
}
