package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.journal.JournalPrefix;
import io.ottla.replication.journal.JournalScan;
import io.ottla.replication.journal.JournalStatus;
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
 * A recovery by hand and a start of the server read the same journal, each with code of its own.
 */
class JournalPrefixTest {
  private static final SystemDisk DISK = new SystemDisk();

  @TempDir Path directory;

  /** The term of each entry that was written, by index. */
  private final List<Long> terms = new ArrayList<>();

  /** Writes files as Ratis does: a new one for each term, and the last one is open. */
  private void write(Path journal, Random random) throws IOException {
    terms.clear();
    Files.createDirectories(journal);
    int files = 1 + random.nextInt(4);
    long term = 1;
    for (int file = 0; file < files; file++) {
      int first = terms.size();
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      out.writeBytes("RaftLog1".getBytes(StandardCharsets.US_ASCII));
      boolean open = file == files - 1;
      for (int left = random.nextInt(open ? 0 : 1, 5); left > 0; left--) {
        int index = terms.size();
        byte[] payload = new byte[random.nextInt(40)];
        out.writeBytes(JournalScanTest.entry(term, index, index - 1L, term * 1_000_003, payload));
        terms.add(term);
      }
      out.writeBytes(new byte[open ? random.nextInt(3) * 50 : 0]);
      String name = open ? "log_inprogress_" + first : "log_" + first + "-" + (terms.size() - 1);
      Files.write(journal.resolve(name), out.toByteArray());
      term += random.nextInt(2);
    }
  }

  private TermIndex checkpoint(Random random) {
    int index = random.nextInt(-1, terms.size());
    return index < 0 ? TermIndex.INITIAL_VALUE : TermIndex.valueOf(terms.get(index), index);
  }

  @Test
  void aRecoveryFindsWhatAStartWouldFindHoweverTheJournalIsDamaged() throws Exception {
    long seed = Long.getLong("ottla.seed", System.nanoTime());
    Random random = new Random(seed);
    for (int round = 0; round < 100; round++) {
      Path journal = directory.resolve(round + "/current");
      write(journal, random);
      TermIndex checkpoint = checkpoint(random);
      List<String> damage = new ArrayList<>();
      for (int left = random.nextInt(3); left > 0; left--) {
        List<Path> files = DISK.list(journal);
        if (!files.isEmpty()) {
          damage.add(Damage.atRandom(files.get(random.nextInt(files.size())), random));
        }
      }
      String what = "seed=%d round=%d checkpoint=%s %s".formatted(seed, round, checkpoint, damage);

      JournalPrefix found = JournalPrefix.find(DISK, journal, checkpoint);
      Path copy = Files.createDirectories(directory.resolve(round + "/copy/current"));
      found.write(copy);
      JournalStatus judged = JournalScan.judge(DISK, journal, checkpoint);

      assertThat(found.damage().isPresent())
          .as("%s found=%s judged=%s", what, found.damage(), judged)
          .isEqualTo(judged.loss().isPresent());
      if (judged.loss().isEmpty()) {
        assertThat(found.end()).as(what).isEqualTo(judged.end());
      }
      JournalStatus copied = JournalScan.judge(DISK, copy, checkpoint);
      assertThat(copied.loss()).as("copy: %s", what).isEmpty();
      assertThat(copied.end()).as("copy: %s", what).isEqualTo(found.end());
      DISK.deleteTree(journal.getParent());
    }
  }
}
