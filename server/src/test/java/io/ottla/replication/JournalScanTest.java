package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.journal.Envelope;
import io.ottla.replication.journal.JournalScan;
import io.ottla.replication.journal.JournalStatus;
import io.ottla.testkit.Seeds;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JournalScanTest {
  private static final int PAYLOAD_BYTES = 500;
  private static final SystemDisk DISK = new SystemDisk();

  @TempDir Path directory;

  /**
   * Writes the journal of a single broker and returns its directory. Each entry carries a commit
   * index that shows that the previous entry was committed.
   */
  private Path writeJournal() throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 1, 1, ReplicationSettings.production()).startAll()) {
      for (int i = 0; i < 40; i++) {
        cluster.submitUntilApplied(1, "x".repeat(PAYLOAD_BYTES));
      }
      return new ReplicaFiles(cluster.brokerDirectory(1), cluster.network.spec(1)).journal();
    }
  }

  private static JournalStatus validate(Path journal, long checkpointIndex) throws IOException {
    return JournalScan.validate(
        DISK,
        journal,
        checkpointIndex < 0 ? TermIndex.INITIAL_VALUE : TermIndex.valueOf(1, checkpointIndex));
  }

  private static int endOfEntries(byte[] bytes) {
    int end = bytes.length;
    while (bytes[end - 1] == 0) {
      end--;
    }
    return end;
  }

  @Test
  void bitFlipIsDataLossInCommittedEntryButNotInLastEntry() throws Exception {
    long seed = Seeds.current();
    Random random = new Random(seed);
    Path journal = writeJournal();
    Path file = journal.resolve("log_inprogress_0");
    byte[] intact = Files.readAllBytes(file);
    int end = endOfEntries(intact);
    assertThat(validate(journal, -1).dataLoss()).isEmpty();
    // Skip the start of the file: before the first stamped entry, a corrupt length field can hide
    // the later entries that show what was committed.
    int minPosition = 1_000;

    for (int i = 0; i < 300; i++) {
      int position = minPosition + random.nextInt(end - minPosition);
      byte[] bytes = intact.clone();
      bytes[position] ^= (byte) (1 << random.nextInt(8));
      Files.write(file, bytes);

      boolean inLastEntry = position >= end - PAYLOAD_BYTES;
      boolean nearEntryBoundary = !inLastEntry && position >= end - PAYLOAD_BYTES - 200;
      if (!nearEntryBoundary) {
        assertThat(validate(journal, -1).dataLoss().isPresent())
            .as("seed %d: position %d of %d", seed, position, end)
            .isNotEqualTo(inLastEntry);
      }
    }
  }

  @Test
  void journalThatEndsBeforeCheckpointIsTreatedAsEmpty() throws Exception {
    Path journal = writeJournal();
    Path file = journal.resolve("log_inprogress_0");
    byte[] intact = Files.readAllBytes(file);

    Files.write(file, Arrays.copyOf(intact, endOfEntries(intact) / 2));

    assertThat(validate(journal, -1).dataLoss()).isEmpty();
    assertThat(validate(journal, 5).lastEntry().getIndex()).isBetween(15L, 25L);
    JournalStatus status = validate(journal, 38);
    assertThat(status.dataLoss()).isEmpty();
    assertThat(status.empty()).isTrue();
    assertThat(status.lastEntry().getIndex()).isEqualTo(38);
    assertThat(journal.resolveSibling("quarantined").resolve("log_inprogress_0")).exists();
  }

  @Test
  void repairRemovesCorruptionBeforeCheckpoint() throws Exception {
    Path journal = writeJournal();
    Path file = journal.resolve("log_inprogress_0");
    byte[] bytes = Files.readAllBytes(file);
    long lastIndex = validate(journal, -1).lastEntry().getIndex();
    bytes[3_000] ^= 1;
    Files.write(file, bytes);

    assertThat(validate(journal, 2).dataLoss()).isPresent();
    JournalStatus repairedStatus = validate(journal, 20);

    assertThat(repairedStatus.dataLoss()).isEmpty();
    assertThat(repairedStatus.lastEntry().getIndex()).isEqualTo(lastIndex);
    assertThat(journal.resolve("log_inprogress_21")).exists();
    assertThat(file).doesNotExist();
    assertThat(validate(journal, 20)).isEqualTo(repairedStatus);
  }

  /** A new term starts a new segment, and power can fail before its first entry is written. */
  @Test
  void emptyLastSegmentDoesNotHideEarlierSegments() throws IOException {
    Path journal = directory.resolve("begun").resolve("current");
    Files.createDirectories(journal);
    Files.write(journal.resolve("log_0-1"), segmentBytes(0, 2));

    for (int bytes : new int[] {0, 8, 4_096}) {
      byte[] emptySegment = Arrays.copyOf("RaftLog1".getBytes(StandardCharsets.US_ASCII), bytes);
      Files.write(journal.resolve("log_inprogress_2"), emptySegment);

      JournalStatus status = validate(journal, 1);

      assertThat(status.dataLoss()).as("%d bytes", bytes).isEmpty();
      assertThat(status.empty()).as("%d bytes", bytes).isFalse();
      assertThat(status.lastEntry()).as("%d bytes", bytes).isEqualTo(TermIndex.valueOf(1, 1));
    }
  }

  /**
   * Simulates a power failure while an entry is being truncated for a new leader: the segment has
   * been renamed, but still contains the entry.
   *
   * @param nextSegmentEntries the number of entries in the next segment
   */
  private Path writePartiallyTruncatedJournal(int nextSegmentEntries) throws IOException {
    Path journal = directory.resolve("cut-" + nextSegmentEntries).resolve("current");
    Files.createDirectories(journal);
    Files.write(journal.resolve("log_0-1"), segmentBytes(0, 3));
    Files.write(journal.resolve("log_inprogress_2"), segmentBytes(2, nextSegmentEntries));
    return journal;
  }

  static byte[] segmentBytes(int firstIndex, int entryCount) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.writeBytes("RaftLog1".getBytes(StandardCharsets.US_ASCII));
    for (int index = firstIndex; index < firstIndex + entryCount; index++) {
      out.writeBytes(entryBytes(index, index - 1, 7, new byte[300]));
    }
    return out.toByteArray();
  }

  @Test
  void interruptedTruncationIsRolledBackIfNoEntriesFollow() throws IOException {
    for (int checkpoint = -1; checkpoint <= 1; checkpoint++) {
      Path journal = writePartiallyTruncatedJournal(0);

      JournalStatus status = validate(journal, checkpoint);

      assertThat(status.dataLoss()).as("checkpoint %d", checkpoint).isEmpty();
      assertThat(status.lastEntry()).isEqualTo(TermIndex.valueOf(1, 2));
      assertThat(journal.resolve("log_0-2")).hasBinaryContent(segmentBytes(0, 3));
      assertThat(journal.resolve("log_inprogress_2")).doesNotExist();
      DISK.deleteTree(directory.resolve("cut-0"));
    }
  }

  @Test
  void interruptedTruncationIsCompletedIfEntriesFollow() throws IOException {
    for (int checkpoint = -1; checkpoint <= 2; checkpoint++) {
      Path journal = writePartiallyTruncatedJournal(2);

      JournalStatus status = validate(journal, checkpoint);

      assertThat(status.dataLoss()).as("checkpoint %d", checkpoint).isEmpty();
      assertThat(status.lastEntry()).isEqualTo(TermIndex.valueOf(1, 3));
      assertThat(journal.resolve("log_0-1")).hasBinaryContent(segmentBytes(0, 2));
      assertThat(journal.resolve("log_inprogress_2")).hasBinaryContent(segmentBytes(2, 2));
      DISK.deleteTree(directory.resolve("cut-2"));
    }
  }

  @Test
  void laterSegmentIsFsyncedBeforeTruncatedSegment() throws IOException {
    Path journal = writePartiallyTruncatedJournal(2);
    List<String> fsyncedFiles = new ArrayList<>();
    Disk disk =
        HookedDisk.before((operation, path) -> {
          if (operation.equals("open")) {
            fsyncedFiles.add(path.getFileName().toString());
          }
        });

    JournalScan.force(disk, journal);

    assertThat(fsyncedFiles).containsExactly("log_inprogress_2", "log_0-1");
  }

  @Test
  void quarantinesAllCorruptSegmentsBeforeCheckpoint() throws IOException {
    Path journal = directory.resolve("two").resolve("current");
    Files.createDirectories(journal);
    for (int firstIndex = 0; firstIndex < 4; firstIndex += 2) {
      byte[] bytes = segmentBytes(firstIndex, 2);
      bytes[100] ^= 1;
      Files.write(journal.resolve("log_" + firstIndex + "-" + (firstIndex + 1)), bytes);
    }

    JournalStatus status = validate(journal, 3);

    assertThat(status.dataLoss()).isEmpty();
    assertThat(status.empty()).isTrue();
    assertThat(journal.resolveSibling("quarantined").resolve("log_0-1")).exists();
    assertThat(journal.resolveSibling("quarantined").resolve("log_2-3")).exists();
  }

  @Test
  void interruptedRepairIsCompleted() throws Exception {
    Path journal = writeJournal();
    Path file = journal.resolve("log_inprogress_0");
    byte[] intact = Files.readAllBytes(file);
    byte[] bytes = intact.clone();
    bytes[3_000] ^= 1;
    Files.write(file, bytes);
    JournalStatus repairedStatus = validate(journal, 20);
    Files.move(journal.resolve("log_inprogress_21"), journal.resolve("repaired-log_inprogress_21"));
    Files.write(file, bytes);

    assertThat(validate(journal, 20)).isEqualTo(repairedStatus);
  }

  private static byte[] entryBytes(long index, long commitIndex, long stamp, byte[] payload) {
    return entryBytes(1, index, commitIndex, stamp, payload);
  }

  /** Serializes an entry in the Ratis segment format: varint length, protobuf message, CRC32C. */
  static byte[] entryBytes(long term, long index, long commitIndex, long stamp, byte[] payload) {
    Envelope envelope = new Envelope(term, commitIndex, 0, 0, stamp, ByteString.copyFrom(payload));
    byte[] entry =
        LogEntryProto.newBuilder()
            .setTerm(term)
            .setIndex(index)
            .setStateMachineLogEntry(
                StateMachineLogEntryProto.newBuilder().setLogData(envelope.toBytes()))
            .build()
            .toByteArray();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (int remaining = entry.length; ; remaining >>>= 7) {
      if (remaining < 0x80) {
        out.write(remaining);
        break;
      }
      out.write((remaining & 0x7f) | 0x80);
    }
    out.writeBytes(entry);
    CRC32C checksum = new CRC32C();
    checksum.update(out.toByteArray());
    out.writeBytes(ByteBuffer.allocate(4).putInt((int) checksum.getValue()).array());
    return out.toByteArray();
  }

  /** Writes a journal with {@code entryCount} intact entries followed by a torn one. */
  private Path writeTornJournal(int entryCount, long stamp, byte[] lastPayload) throws IOException {
    Path journal = directory.resolve("torn");
    DISK.deleteTree(journal);
    Files.createDirectories(journal);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.writeBytes("RaftLog1".getBytes(StandardCharsets.US_ASCII));
    for (int i = 0; i < entryCount; i++) {
      out.writeBytes(entryBytes(i, i - 1, stamp, new byte[300]));
    }
    byte[] lastEntry = entryBytes(entryCount, entryCount - 1, stamp, lastPayload);
    out.write(lastEntry, 0, lastEntry.length - 10);
    out.writeBytes(new byte[2_000]);
    Files.write(journal.resolve("log_inprogress_0"), out.toByteArray());
    return journal;
  }

  @Test
  void entryForgedInClientPayloadIsIgnored() throws Exception {
    for (int entryCount = 0; entryCount < 4; entryCount++) {
      ByteArrayOutputStream payload = new ByteArrayOutputStream();
      payload.writeBytes(new byte[100]);
      payload.writeBytes(entryBytes(5_000, 4_999, 77, new byte[10]));
      payload.writeBytes(entryBytes(entryCount + 1, entryCount, 77, new byte[10]));
      payload.writeBytes(new byte[20]);

      Path journal = writeTornJournal(entryCount, 4711, payload.toByteArray());

      assertThat(validate(journal, -1).dataLoss()).as("entries %d", entryCount).isEmpty();
    }
  }

  @Test
  void scanTimeIsBoundedForPayloadFullOfForgedHeaders() throws Exception {
    // Each header starts a 2 MB entry with a plausible index and an invalid checksum.
    byte[] entryHeader = Arrays.copyOf(entryBytes(1, 0, 77, new byte[2_000_000]), 16);
    byte[] payload = new byte[3_000_000];
    for (int i = 0; i + entryHeader.length < payload.length; i += entryHeader.length) {
      System.arraycopy(entryHeader, 0, payload, i, entryHeader.length);
    }
    Path journal = writeTornJournal(0, 77, payload);
    Path file = journal.resolve("log_inprogress_0");
    byte[] bytes = Files.readAllBytes(file);
    bytes[8] = 0x7f;
    Files.write(file, bytes);

    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    long cpuNanosBefore = threads.getCurrentThreadCpuTime();
    assertThat(validate(journal, -1).dataLoss()).isEmpty();

    assertThat(threads.getCurrentThreadCpuTime() - cpuNanosBefore)
        .as("CPU time, which does not depend on the load")
        .isLessThan(10_000_000_000L);
  }
}
