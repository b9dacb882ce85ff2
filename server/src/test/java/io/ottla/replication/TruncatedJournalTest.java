package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.journal.AckWatermarks;
import io.ottla.replication.journal.JournalSyncer;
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

/**
 * Tests that startup uses the {@link TruncationMarker} to distinguish truncation by a leader from
 * data loss. In each test, the replica starts with entries 0 to 5 but has acknowledged entry 6.
 */
class TruncatedJournalTest {
  @TempDir Path directory;

  private final Disk disk = new SystemDisk();
  private final GroupSpec spec = new GroupSpec(1, UUID.randomUUID(), List.of(1, 2, 3), 1);
  private Path journal;

  @BeforeEach
  void setUp() throws IOException {
    journal = new ReplicaFiles(directory, spec).journal();
    Files.createDirectories(journal);
    Files.write(journal.resolve("log_inprogress_0"), JournalScanTest.segmentBytes(0, 6));
    Files.writeString(journal.resolve("raft-meta"), "term=2\nvotedFor=\n");
    try (AckWatermarks watermarks = AckWatermarks.open(disk, directory, 1)) {
      watermarks.update(spec.id(), watermark -> watermark.withLastDurable(TermIndex.valueOf(1, 6)));
    }
  }

  private Optional<String> detectLoss() throws IOException {
    return new StartupSimulator(disk, UUID.randomUUID(), List.of(spec), _ -> directory)
        .start(List.of(1))
        .getFirst()
        .loss();
  }

  @Test
  void reportsLossIfAcknowledgedEntryIsMissing() throws IOException {
    assertThat(detectLoss()).hasValueSatisfying(loss -> assertThat(loss).contains("has acked"));
  }

  @Test
  void reportsNoLossIfLeaderTruncatedEntry() throws IOException {
    var _ = JournalSyncer.open(disk, journal).prepareTruncation(6);

    assertThat(detectLoss()).isEmpty();
    assertThat(detectLoss()).as("second startup").isEmpty();
  }

  @Test
  void reportsLossBelowTruncationIndex() throws IOException {
    var _ = JournalSyncer.open(disk, journal).prepareTruncation(7);
    assertThat(detectLoss()).isPresent();

    var _ = JournalSyncer.open(disk, journal).prepareTruncation(6);
    Files.write(journal.resolve("log_inprogress_0"), JournalScanTest.segmentBytes(0, 5));
    assertThat(detectLoss()).isPresent();
  }

  @Test
  void markerIsRemovedOnceReplacementEntryIsFsynced() throws Exception {
    JournalSyncer syncer = JournalSyncer.open(disk, journal);
    syncer.prepareTruncation(6).get();

    syncer.sync(5);
    assertThat(TruncationMarker.read(disk, journal)).isPresent();

    syncer.sync(6);
    assertThat(TruncationMarker.read(disk, journal)).isEmpty();
    assertThat(detectLoss()).isPresent();
  }

  @Test
  void markerFromPreviousRunIsRemovedOnceReplacementEntryIsFsynced() throws Exception {
    JournalSyncer.open(disk, journal).prepareTruncation(6).get();

    JournalSyncer syncer = JournalSyncer.open(disk, journal);
    syncer.sync(6);

    assertThat(TruncationMarker.read(disk, journal)).isEmpty();
  }

  @Test
  void markerIsKeptForTruncationsThatAreStillPending() throws Exception {
    JournalSyncer syncer = JournalSyncer.open(disk, journal);
    syncer.prepareTruncation(6).get();
    var pendingTruncation = syncer.prepareTruncation(8);
    assertThat(TruncationMarker.read(disk, journal)).contains(new TruncationMarker(6, 2));

    syncer.sync(9);
    assertThat(TruncationMarker.read(disk, journal)).contains(new TruncationMarker(8, 2));

    pendingTruncation.get();
    syncer.sync(8);
    assertThat(TruncationMarker.read(disk, journal)).isEmpty();
  }

  @Test
  void staleMarkerDoesNotHideLaterLoss() throws Exception {
    JournalSyncer.open(disk, journal).prepareTruncation(6).get();
    try (AckWatermarks watermarks = AckWatermarks.open(disk, directory, 1)) {
      watermarks.update(spec.id(), watermark -> watermark.withLastDurable(TermIndex.valueOf(2, 9)));
    }

    assertThat(detectLoss()).isPresent();
  }

  @Test
  void corruptMarkerDoesNotHideLoss() throws Exception {
    JournalSyncer.open(disk, journal).prepareTruncation(6).get();
    Path markerFile = journal.resolveSibling("truncation");
    byte[] bytes = Files.readAllBytes(markerFile);
    bytes[7] ^= 1;
    Files.write(markerFile, bytes);

    assertThat(detectLoss()).isPresent();
  }
}
