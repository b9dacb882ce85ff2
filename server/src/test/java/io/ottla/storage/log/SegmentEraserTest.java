package io.ottla.storage.log;

import static io.ottla.storage.log.TransactionalLogs.appendTransaction;
import static io.ottla.storage.log.TransactionalLogs.readCommitted;
import static io.ottla.storage.log.TransactionalLogs.valueAt;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests that erasure removes exactly the selected records, however much of it was prepared. */
class SegmentEraserTest {
  private static final LogConfig CONFIG = new LogConfig(900, Long.MAX_VALUE, 90);
  private static final Path LEADER = Path.of("/leader/t-0");
  private static final Path FOLLOWER = Path.of("/follower/t-0");

  private final Disk disk = new SimulatedDisk();

  @Test
  void replicasHaveIdenticalFilesWithExactlyTheRetainedRecords() {
    long seed = Seeds.current();
    for (int history = 0; history < 40; history++) {
      try {
        runRandomHistory(new Random(seed + history));
      } catch (IOException | RuntimeException | AssertionError e) {
        throw new AssertionError("seed " + (seed + history), e);
      }
    }
  }

  /** The follower restarts at random, and thereby loses its unfinished copies. */
  private void runRandomHistory(Random random) throws IOException {
    PartitionLog leader = create(LEADER);
    PartitionLog follower = create(FOLLOWER);
    Map<Long, String> committed = new TreeMap<>();
    Set<Long> removed = new HashSet<>();
    SegmentErasure erasure = SegmentErasure.NONE;
    for (int step = 0; step < 100; step++) {
      if (random.nextInt(8) == 0) {
        erasure = Logs.prefixErasure(leader, leader.startOffset());
        assertThat(Logs.prefixErasure(follower, follower.startOffset())).isEqualTo(erasure);
      } else if (random.nextInt(8) == 0) {
        erasure = Logs.randomErasure(leader, random);
      }
      long stepSeed = random.nextLong();
      Set<Long> before = new HashSet<>(committed.keySet());
      applyRandomStep(leader, new Random(stepSeed), step / 10, erasure, committed);
      applyRandomStep(follower, new Random(stepSeed), step / 10, erasure, committed);
      before.removeAll(committed.keySet());
      removed.addAll(before);
      follower = random.nextInt(5) == 0 ? restart(follower) : follower;
      committed.keySet().removeIf(key -> key < leader.startOffset());
      assertThat(readCommitted(leader)).isEqualTo(committed);
      assertThat(follower.segments()).isEqualTo(leader.segments());
    }

    for (PartitionLog log : List.of(leader, follower)) {
      Logs.erasePrefix(log, log.startOffset());
      Logs.deleteObsoleteFiles(log.capture());
      assertThat(readCommitted(log)).isEqualTo(committed);
      String content = String.join("", segmentFiles(log.directory()).values());
      for (long deleted = 0; deleted < log.startOffset(); deleted++) {
        assertThat(content).doesNotContain(valueAt(deleted));
      }
      removed.forEach(offset -> assertThat(content).doesNotContain(valueAt(offset)));
      log.eraser().start(SegmentErasure.NONE); // discards an unfinished copy
      log.close();
    }
    assertThat(segmentFiles(FOLLOWER)).isEqualTo(segmentFiles(LEADER));
  }

  private static void applyRandomStep(
      PartitionLog log,
      Random random,
      int epoch,
      SegmentErasure erasure,
      Map<Long, String> committed)
      throws IOException {
    switch (random.nextInt(12)) {
      case 0, 1 ->
          log.advanceLogStartOffset(
              Math.min(log.endOffset(), log.startOffset() + random.nextInt(8)));
      case 2, 3, 4 -> {
        log.eraser().start(erasure);
        log.eraser().advance(1 + random.nextInt(200));
      }
      case 5 -> Logs.erase(log, erasure, committed);
      case 6 -> {
        if (random.nextInt(6) == 0) {
          log.compact(
              new Compaction(
                  log.segments().getFirst().baseOffset(),
                  log.activeSegmentBaseOffset(),
                  Compression.NONE,
                  RetainedOffsets.ALL));
        }
      }
      default ->
          appendTransaction(log, 1 + random.nextInt(4), epoch, random.nextInt(4) > 0, committed);
    }
  }

  @Test
  void corruptSegmentFailsThePreparationButNotTheLog() throws IOException {
    try (PartitionLog log = create(LEADER)) {
      appendTransaction(log, 3, 0, true, new TreeMap<>());
      log.advanceLogStartOffset(1);
      Path segment = LEADER.resolve("00000000000000000000.log");
      try (DiskFile file = disk.open(segment, Disk.OpenMode.READ_WRITE)) {
        file.write(ByteBuffer.allocate(8), 70);
      }

      log.eraser().start(Logs.prefixErasure(log, 1));
      log.eraser().advance(1000);

      assertThat(log.eraser().takeFailure()).isPresent();
      assertThat(log.eraser().hasCopy()).isFalse();
      assertThat(segmentFiles(LEADER)).hasSameSizeAs(log.segments());
      assertThat(log.append(Logs.batch(0, "next"), 0, 0)).isEqualTo(3);
    }
  }

  /** Replicas with different codec versions would otherwise have different files. */
  @Test
  void partlyDeletedBatchIsNotCompressedAgain() throws IOException {
    String value = "x".repeat(10_000);
    var builder = new RecordBatchBuilder(Compression.GZIP);
    for (int i = 0; i < 2; i++) {
      builder.append(0, null, ISO_8859_1.encode(value), List.of());
    }
    try (PartitionLog log = create(LEADER)) {
      log.append(builder.build(), 0, 0);
      log.advanceLogStartOffset(1);

      Logs.erasePrefix(log, 1);

      assertThat(log.sizeBytes()).isGreaterThan(value.length());
      assertThat(readCommitted(log)).isEqualTo(Map.of(1L, value));
    }
  }

  @Test
  void rebuiltBatchKeepsTheRedundancyBetweenItsRecords() throws IOException {
    byte[] value = new byte[200_000];
    new Random(Seeds.current()).nextBytes(value);
    var builder = new RecordBatchBuilder(Compression.ZSTD);
    for (int i = 0; i < 10; i++) {
      builder.append(0, null, ByteBuffer.wrap(value), List.of());
    }
    try (PartitionLog log = create(LEADER)) {
      log.append(builder.build(), 0, 0);
      log.rollIfNotEmpty();
      long sizeBytes = log.sizeBytes();
      var retained = new RetainedOffsets.Builder(0);
      retained.remove(1);

      log.eraser().erase(SegmentErasure.of(log.segments(0, 0), 0, 10, retained.build()));

      assertThat(readCommitted(log)).hasSize(9);
      assertThat(log.sizeBytes()).isLessThan(2 * sizeBytes);
    }
  }

  @Test
  void neverErasesRecordsThatAreNotDeleted() throws IOException {
    try (PartitionLog log = create(LEADER)) {
      appendTransaction(log, 3, 0, true, new TreeMap<>());
      log.advanceLogStartOffset(1);

      assertThat(Logs.erasePrefix(log, 2)).isFalse();

      assertThat(readCommitted(log)).containsOnlyKeys(1L, 2L);
    }
  }

  @Test
  void erasureWaitsForAnOpenTransactionAndTakesEffectOnce() throws IOException {
    try (PartitionLog log = create(LEADER)) {
      log.transactions().begin(9, 0);
      appendTransaction(log, 3, 0, true, new TreeMap<>());
      log.rollIfNotEmpty();
      var retained = new RetainedOffsets.Builder(0);
      retained.remove(1);
      var erasure = SegmentErasure.of(log.segments(0, 0), 0, 3, retained.build());

      assertThat(log.eraser().erase(erasure)).isFalse();
      log.endTransaction(9, true);
      assertThat(log.eraser().erase(erasure)).isTrue();
      assertThat(log.eraser().erase(erasure)).isFalse();

      assertThat(readCommitted(log)).containsOnlyKeys(0L, 2L);
    }
  }

  private PartitionLog create(Path directory) throws IOException {
    return PartitionLog.create(disk, directory, CONFIG, new OpenFileCache(3));
  }

  private PartitionLog restart(PartitionLog log) throws IOException {
    LogCapture capture = log.capture();
    capture.flush();
    log.close();
    return PartitionLog.restore(
        disk, log.directory(), CONFIG, new OpenFileCache(3), capture.checkpoint());
  }

  private Map<Path, String> segmentFiles(Path directory) throws IOException {
    Map<Path, String> files = new TreeMap<>();
    for (Path file : disk.list(directory)) {
      if (file.toString().endsWith(".log")) {
        files.put(file.getFileName(), new String(disk.readAll(file), ISO_8859_1));
      }
    }
    return files;
  }
}
