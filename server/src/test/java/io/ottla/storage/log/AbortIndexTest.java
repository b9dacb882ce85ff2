package io.ottla.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.state.datagroup.KafkaBatches;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.TestRecords;
import io.ottla.storage.segment.LogFile;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.storage.segment.ReadResult;
import io.ottla.storage.segment.ReadTarget;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/**
 * Tests the aborted transactions of a log against retention, compaction, crashes and corruption.
 */
class AbortIndexTest {
  private static final LogConfig CONFIG = new LogConfig(1 << 20, Long.MAX_VALUE, 4096);
  private static final Path DIRECTORY = Path.of("/log");
  private static final Path OTHER_DIRECTORY = Path.of("/other");
  private static final Path INDEX = DIRECTORY.resolve("00000000000000000000.abortindex");
  private static final List<Long> EVEN_OFFSETS =
      LongStream.range(0, 300).map(i -> 2 * i).boxed().toList();

  private final SimulatedDisk disk = new SimulatedDisk();

  @Test
  void readersSeeExactlyTheCommittedOffsets() throws IOException {
    long seed = Seeds.current();
    System.out.println("seed " + seed);
    Random random = new Random(seed);
    PartitionLog log = create(DIRECTORY);
    Map<Long, List<Long>> open = new HashMap<>();
    NavigableSet<Long> committed = new TreeSet<>();

    for (int step = 0; step < 3000; step++) {
      long producer = random.nextInt(1 + random.nextInt(5));
      switch (random.nextInt(40)) {
        case 0, 1 -> log.rollIfNotEmpty();
        case 2 ->
            log.advanceLogStartOffset(Math.max(0, log.lastStableOffset() - random.nextInt(300)));
        case 3 -> compact(log, random.nextInt(log.segments().size()));
        case 4 -> log = crashAfterCheckpoint(log, random);
        case 5, 6, 7 ->
            assertThat(readCommitted(log, random.nextInt(600)))
                .containsExactlyElementsOf(
                    committed.subSet(log.startOffset(), log.lastStableOffset()));
        default -> {
          if (random.nextInt(3) > 0) {
            open.computeIfAbsent(producer, _ -> new ArrayList<>()).add(write(log, producer));
          } else if (open.containsKey(producer)) {
            boolean commit = random.nextBoolean();
            log.endTransaction(producer, commit);
            List<Long> offsets = open.remove(producer);
            committed.addAll(commit ? offsets : List.of());
          }
        }
      }
    }
  }

  private PartitionLog crashAfterCheckpoint(PartitionLog log, Random random) throws IOException {
    LogCheckpoint checkpoint = checkpoint(log);
    write(log, 0);
    log.endTransaction(0, false);
    log.advanceLogStartOffset(log.lastStableOffset());
    disk.powerCycle(random);
    return restore(DIRECTORY, checkpoint);
  }

  @Test
  void checkpointReferencesTheFileInsteadOfListingAborts() throws IOException {
    LogCheckpoint checkpoint = checkpoint(withOddOffsetsAborted(DIRECTORY));

    assertThat(checkpoint.openTransactions()).isEmpty();
    assertThat(checkpoint.files()).hasSize(2).contains(new LogFile(INDEX.getFileName(), 300 * 36));
  }

  @Test
  void retentionAndCompactionDeleteTheFileAfterTheNextCheckpoint() throws IOException {
    PartitionLog trimmed = withOddOffsetsAborted(DIRECTORY);
    PartitionLog compacted = withOddOffsetsAborted(OTHER_DIRECTORY);

    trimmed.advanceLogStartOffset(trimmed.endOffset());
    compacted.rollIfNotEmpty();
    compact(compacted, 0);

    for (PartitionLog log : List.of(trimmed, compacted)) {
      Path file = log.directory().resolve(INDEX.getFileName());
      assertThat(disk.exists(file)).isTrue();
      assertThat(checkpoint(log).abortIndexes()).isEmpty();
      assertThat(disk.exists(file)).isFalse();
    }
    assertThat(readCommitted(compacted, 5000)).isEqualTo(EVEN_OFFSETS);
  }

  @Test
  void checkBeforeABackupFindsCorruptionUntilAScrubRepairsIt() throws IOException {
    PartitionLog log = withOddOffsetsAborted(DIRECTORY);
    var summary = checkpoint(log).abortIndexes().getFirst();
    corruptIndex();
    assertThat(OfflineSegments.isIntact(disk, INDEX, summary)).isFalse();

    log.repair().setSource(sourceOf(withOddOffsetsAborted(OTHER_DIRECTORY)));
    var _ = log.repair().scrub(Optional.empty(), Long.MAX_VALUE);

    assertThat(OfflineSegments.isIntact(disk, INDEX, summary)).isTrue();
  }

  @Test
  void lostFileFailsReadsUntilAnotherReplicaSuppliesIt() throws IOException {
    LogCheckpoint checkpoint = checkpoint(withOddOffsetsAborted(DIRECTORY));
    byte[] original = disk.readAll(INDEX);
    disk.delete(INDEX);
    PartitionLog log = restore(DIRECTORY, checkpoint);
    assertThatThrownBy(() -> readCommitted(log, 5000))
        .isInstanceOf(CorruptBatchException.class)
        .hasMessageContaining("abortindex");

    PartitionLog ahead = withOddOffsetsAborted(OTHER_DIRECTORY);
    write(ahead, 1);
    ahead.endTransaction(1, false);
    log.repair().setSource(sourceOf(ahead));

    assertThat(readCommitted(log, 1 << 20)).isEqualTo(EVEN_OFFSETS);
    assertThat(disk.readAll(INDEX)).isEqualTo(original);
  }

  @Test
  void scrubberAndRebuildRepairACorruptEntry() throws IOException {
    PartitionLog log = withOddOffsetsAborted(DIRECTORY);
    log.repair().setSource(sourceOf(withOddOffsetsAborted(OTHER_DIRECTORY)));
    LogCheckpoint checkpoint = checkpoint(log);
    byte[] original = disk.readAll(INDEX);

    corruptIndex();
    assertThat(log.repair().scrub(Optional.empty(), Long.MAX_VALUE).repairedCount()).isOne();
    assertThat(disk.readAll(INDEX)).isEqualTo(original);

    corruptIndex();
    RepairSource oldFiles = OfflineSegments.asRepairSource(disk, OTHER_DIRECTORY, checkpoint);
    assertThat(OfflineSegments.verifyAndRepair(disk, INDEX, checkpoint, oldFiles).repairedCount())
        .isOne();
    assertThat(disk.readAll(INDEX)).isEqualTo(original);
  }

  @Test
  void segmentDigestReportsACorruptEntry() throws IOException {
    PartitionLog log = withOddOffsetsAborted(DIRECTORY);
    var segment = checkpoint(log).segments().getFirst();
    assertThat(log.repair().digest(segment).orElseThrow().corruptRanges()).isEmpty();

    corruptIndex();

    assertThat(log.repair().digest(segment).orElseThrow().corruptRanges())
        .extracting(range -> range.position().fileName() + "@" + range.position().positionBytes())
        .containsExactly(INDEX.getFileName() + "@7200");
  }

  @Test
  void corruptEntryThatADigestFoundIsRepairedOnceACopyIsAvailable() throws IOException {
    PartitionLog log = withOddOffsetsAborted(DIRECTORY);
    var segment = checkpoint(log).segments().getFirst();
    byte[] original = disk.readAll(INDEX);
    corruptIndex();
    assertThat(log.repair().digest(segment).orElseThrow().corruptRanges()).hasSize(1);
    assertThat(log.repair().retryRepairs()).isZero();

    log.repair().setSource(sourceOf(withOddOffsetsAborted(OTHER_DIRECTORY)));

    assertThat(log.repair().retryRepairs()).isOne();
    assertThat(disk.readAll(INDEX)).isEqualTo(original);
  }

  @Test
  void childOfASplitKeepsItsAbortsWhenTheParentRestarts() throws IOException {
    PartitionLog parent = withOddOffsetsAborted(DIRECTORY);
    write(parent, 1);
    write(parent, 2);
    parent.rollIfNotEmpty();
    parent.endTransaction(1, false);
    LogCheckpoint checkpoint = checkpoint(parent);
    disk.createDirectories(OTHER_DIRECTORY);
    checkpoint.linkInto(disk, disk::link, DIRECTORY, OTHER_DIRECTORY);
    PartitionLog child = restore(OTHER_DIRECTORY, checkpoint);

    child.endTransaction(2, false);
    restore(DIRECTORY, checkpoint).close();

    assertThat(readCommitted(child, 5000)).isEqualTo(EVEN_OFFSETS);
  }

  private void corruptIndex() throws IOException {
    try (DiskFile file = disk.open(INDEX, Disk.OpenMode.READ_WRITE)) {
      file.write(ByteBuffer.wrap(new byte[] {42}), 200 * 36);
    }
  }

  private static RepairSource sourceOf(PartitionLog peer) {
    return (position, isValid) -> {
      try {
        return peer.repair().batchAt(position).filter(isValid);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    };
  }

  private PartitionLog create(Path directory) throws IOException {
    return PartitionLog.create(disk, directory, CONFIG, new OpenFileCache(4));
  }

  private PartitionLog restore(Path directory, LogCheckpoint checkpoint) throws IOException {
    return PartitionLog.restore(disk, directory, CONFIG, new OpenFileCache(4), checkpoint);
  }

  private PartitionLog withOddOffsetsAborted(Path directory) throws IOException {
    PartitionLog log = create(directory);
    for (int i = 0; i < 600; i++) {
      log.endTransaction(1, write(log, 1) % 2 == 0);
    }
    return log;
  }

  private static long write(PartitionLog log, long producer) throws IOException {
    log.transactions().begin(producer, log.endOffset());
    return log.append(KafkaBatches.transactional(producer, 0, 0, "v"), 1, 1000);
  }

  /** Compacts one segment unless it is the active one, and retains all its committed records. */
  private static void compact(PartitionLog log, int segment) throws IOException {
    if (segment + 1 < log.segments().size()) {
      long from = log.segments().get(segment).baseOffset();
      long to = log.segments().get(segment + 1).baseOffset();
      RetainedOffsets.Builder retained = new RetainedOffsets.Builder(from);
      LongStream.range(from, to).forEach(retained::retain);
      log.compact(new Compaction(from, to, Compression.NONE, retained.build()));
    }
  }

  private static LogCheckpoint checkpoint(PartitionLog log) throws IOException {
    LogCapture capture = log.capture();
    capture.flush();
    Logs.deleteObsoleteFiles(capture);
    return capture.checkpoint();
  }

  private static List<Long> readCommitted(PartitionLog log, int maxBytes) throws IOException {
    List<Long> offsets = new ArrayList<>();
    long offset = log.startOffset();
    while (offset < log.lastStableOffset()) {
      var read = (ReadResult.Batches) log.reader().readCommitted(offset, maxBytes, ReadTarget.HEAP);
      for (RecordBatch batch : RecordBatches.iterate(read.bytes())) {
        TestRecords.of(batch).forEach(record -> offsets.add(record.offset()));
        offset = batch.nextOffset();
      }
    }
    offsets.removeIf(read -> read < log.startOffset());
    return offsets;
  }
}
