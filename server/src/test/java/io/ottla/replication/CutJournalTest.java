package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.journal.AckWatermarks;
import io.ottla.replication.journal.JournalNames;
import io.ottla.replication.journal.TruncationMarker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A replica has the entries 0 to 5, and has acked entry 6. */
class CutJournalTest {
  @TempDir Path directory;

  private final Disk disk = new SystemDisk();
  private final GroupSpec spec = new GroupSpec(1, UUID.randomUUID(), List.of(1, 2, 3), 1);
  private Path journal;

  @BeforeEach
  void sixEntriesAreLeft() throws IOException {
    journal = new ReplicaFiles(directory, spec).journal();
    Files.createDirectories(journal);
    Files.write(journal.resolve("log_inprogress_0"), JournalScanTest.file(0, 6));
    Files.writeString(journal.resolve("raft-meta"), "term=2\nvotedFor=\n");
    try (AckWatermarks notes = AckWatermarks.open(disk, directory, 1)) {
      notes.change(spec.id(), note -> note.withEnd(TermIndex.valueOf(1, 6)));
    }
  }

  private Optional<String> loss() throws IOException {
    return new StartedReplicas(disk, UUID.randomUUID(), List.of(spec), _ -> directory)
        .start(List.of(1))
        .getFirst()
        .loss();
  }

  @Test
  void aReplicaThatHasLessThanItAckedHasLostIt() throws IOException {
    assertThat(loss()).hasValueSatisfying(loss -> assertThat(loss).contains("has acked"));
  }

  @Test
  void aReplicaWhoseLeaderHadTheEntryCutOffHasLostNothing() throws IOException {
    var _ = JournalNames.open(disk, journal).willCut(6);

    assertThat(loss()).isEmpty();
    assertThat(loss()).as("the second start").isEmpty();
  }

  @Test
  void aCutExcusesNoLossBelowIt() throws IOException {
    var _ = JournalNames.open(disk, journal).willCut(7);
    assertThat(loss()).isPresent();

    var _ = JournalNames.open(disk, journal).willCut(6);
    Files.write(journal.resolve("log_inprogress_0"), JournalScanTest.file(0, 5));
    assertThat(loss()).isPresent();
  }

  @Test
  void aCutExcusesNothingOnceAnEntryBehindItCountsAsForced() throws Exception {
    JournalNames names = JournalNames.open(disk, journal);
    names.willCut(6).get();

    names.force(5);
    assertThat(TruncationMarker.read(disk, journal)).isPresent();

    names.force(6);
    assertThat(TruncationMarker.read(disk, journal)).isEmpty();
    assertThat(loss()).isPresent();
  }

  @Test
  void aCutOfTheLastRunExcusesNothingOnceAnEntryBehindItCountsAsForced() throws Exception {
    JournalNames.open(disk, journal).willCut(6).get();

    JournalNames names = JournalNames.open(disk, journal);
    names.force(6);

    assertThat(TruncationMarker.read(disk, journal)).isEmpty();
  }

  @Test
  void ofSeveralCutsThoseThatAreStillToBeMadeStayNoted() throws Exception {
    JournalNames names = JournalNames.open(disk, journal);
    names.willCut(6).get();
    var later = names.willCut(8);
    assertThat(TruncationMarker.read(disk, journal)).contains(new TruncationMarker(6, 2));

    names.force(9);
    assertThat(TruncationMarker.read(disk, journal)).contains(new TruncationMarker(8, 2));

    later.get();
    names.force(8);
    assertThat(TruncationMarker.read(disk, journal)).isEmpty();
  }

  @Test
  void anOldCopyOfTheNoteExcusesNoLaterLoss() throws Exception {
    JournalNames.open(disk, journal).willCut(6).get();
    try (AckWatermarks notes = AckWatermarks.open(disk, directory, 1)) {
      notes.change(spec.id(), note -> note.withEnd(TermIndex.valueOf(2, 9)));
    }

    assertThat(loss()).isPresent();
  }

  @Test
  void aDamagedNoteExcusesNothing() throws Exception {
    JournalNames.open(disk, journal).willCut(6).get();
    Path note = journal.resolveSibling("cut");
    byte[] bytes = Files.readAllBytes(note);
    bytes[7] ^= 1;
    Files.write(note, bytes);

    assertThat(loss()).isPresent();
  }
}
