package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.journal.JournalPrefix;
import io.ottla.replication.journal.JournalScan;
import io.ottla.replication.journal.JournalStatus;
import io.ottla.testkit.Seeds;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that manual recovery and server startup, which have separate journal readers, get the same
 * result for the same journal.
 */
class JournalPrefixTest {
  private static final SystemDisk DISK = new SystemDisk();

  @TempDir Path directory;

  /** The term of each entry that was written, by index. */
  private final List<Long> terms = new ArrayList<>();

  /**
   * Writes segment files as Ratis does: each term starts a new segment, and the last segment is
   * open.
   */
  private void writeRandomJournal(Path journal, Random random) throws IOException {
    terms.clear();
    Files.createDirectories(journal);
    int segmentCount = 1 + random.nextInt(4);
    long term = 1;
    for (int segment = 0; segment < segmentCount; segment++) {
      int firstIndex = terms.size();
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      out.writeBytes("RaftLog1".getBytes(StandardCharsets.US_ASCII));
      boolean isOpen = segment == segmentCount - 1;
      for (int remaining = random.nextInt(isOpen ? 0 : 1, 5); remaining > 0; remaining--) {
        int index = terms.size();
        byte[] payload = new byte[random.nextInt(40)];
        out.writeBytes(
            JournalScanTest.entryBytes(term, index, index - 1L, term * 1_000_003, payload));
        terms.add(term);
      }
      out.writeBytes(new byte[isOpen ? random.nextInt(3) * 50 : 0]);
      String name =
          isOpen ? "log_inprogress_" + firstIndex : "log_" + firstIndex + "-" + (terms.size() - 1);
      Files.write(journal.resolve(name), out.toByteArray());
      term += random.nextInt(2);
    }
  }

  private TermIndex randomCheckpoint(Random random) {
    int index = random.nextInt(-1, terms.size());
    return index < 0 ? TermIndex.INITIAL_VALUE : TermIndex.valueOf(terms.get(index), index);
  }

  @Test
  void recoveryAndStartupScanAgreeOnRandomlyDamagedJournals() throws Exception {
    long seed = Seeds.current();
    Random random = new Random(seed);
    for (int round = 0; round < 100; round++) {
      Path journal = directory.resolve(round + "/current");
      writeRandomJournal(journal, random);
      TermIndex checkpoint = randomCheckpoint(random);
      List<String> faults = new ArrayList<>();
      for (int remaining = random.nextInt(3); remaining > 0; remaining--) {
        List<Path> files = DISK.list(journal);
        if (!files.isEmpty()) {
          faults.add(ReplicaDamage.damageRandomly(files.get(random.nextInt(files.size())), random));
        }
      }
      String context =
          "seed=%d round=%d checkpoint=%s %s".formatted(seed, round, checkpoint, faults);

      JournalPrefix prefix = JournalPrefix.find(DISK, journal, checkpoint);
      Path copy = Files.createDirectories(directory.resolve(round + "/copy/current"));
      prefix.write(copy);
      JournalStatus status = JournalScan.validate(DISK, journal, checkpoint);

      assertThat(prefix.damage().isPresent())
          .as("%s recovery=%s startup=%s", context, prefix.damage(), status)
          .isEqualTo(status.dataLoss().isPresent());
      if (status.dataLoss().isEmpty()) {
        assertThat(prefix.lastEntry()).as(context).isEqualTo(status.lastEntry());
      }
      JournalStatus copyStatus = JournalScan.validate(DISK, copy, checkpoint);
      assertThat(copyStatus.dataLoss()).as("copy: %s", context).isEmpty();
      assertThat(copyStatus.lastEntry()).as("copy: %s", context).isEqualTo(prefix.lastEntry());
      DISK.deleteTree(journal.getParent());
    }
  }
}
