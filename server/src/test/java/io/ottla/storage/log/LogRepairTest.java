package io.ottla.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.storage.log.LogRepair.ScrubCursor;
import io.ottla.storage.log.LogRepair.ScrubResult;
import io.ottla.storage.record.BatchFormat;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.segment.BatchPosition;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.storage.segment.ReadResult;
import io.ottla.storage.segment.SegmentNames;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that corruption in one replica of a log is repaired from another replica, without changing
 * any other data.
 */
class LogRepairTest {
  private static final LogConfig CONFIG = new LogConfig(1_200, 1_000_000, 200);
  private static final int RECORDS = 60;

  private final Disk disk = new SimulatedDisk();
  private final OpenFileCache openFiles = new OpenFileCache(3);
  private final Path localDir = Path.of("/broker-1/liked-0");
  private final Path peerDir = Path.of("/broker-2/liked-0");
  private PartitionLog log;
  private PartitionLog peerLog;
  private List<String> values;
  private TreeMap<String, ByteBuffer> intactFiles;

  @BeforeEach
  void populateLogs() throws IOException {
    log = PartitionLog.create(disk, localDir, CONFIG, openFiles);
    peerLog = PartitionLog.create(disk, peerDir, CONFIG, openFiles);
    for (PartitionLog replica : List.of(log, peerLog)) {
      for (int i = 0; i < RECORDS; i++) {
        int epoch = 1 + i / 25;
        replica.append(Logs.batch(10L * i, "value-" + i, "twice-" + i), epoch, i);
      }
      replica.capture().flush();
    }
    values = Logs.readAll(log, 1000);
    intactFiles = new TreeMap<>(Logs.readFiles(disk, localDir, ".log"));
    assertThat(Logs.readFiles(disk, peerDir, ".log")).isEqualTo(intactFiles);
    assertThat(intactFiles).hasSizeGreaterThan(3);
  }

  @AfterEach
  void close() throws IOException {
    log.close();
    peerLog.close();
  }

  @Test
  void readRepairsCorruptionItEncounters() throws IOException {
    Random random = new Random(11);
    log.repair().setSource(repairSource(peerLog));
    for (int round = 0; round < 300; round++) {
      String name = corruptRandomSegment(random, localDir, round % 5);
      reopen();

      assertThat(Logs.readAll(log, 1 + random.nextInt(1_500)))
          .as("round %d", round)
          .isEqualTo(values);
      assertThat(Logs.readFiles(disk, localDir, ".log").get(name)).isEqualTo(intactFiles.get(name));
    }
    assertThat(log.repair().knownCorruptRanges()).isEmpty();
  }

  @Test
  void scrubRepairsAllCorruptionAndChangesNothingElse() throws IOException {
    Random random = new Random(12);
    log.repair().setSource(repairSource(peerLog));
    for (int round = 0; round < 200; round++) {
      corruptRandomSegment(random, localDir, round % 5);
      corruptRandomSegment(random, localDir, (round + 2) % 5);
      reopen();

      ScrubResult result = scrubAll(log, 700);

      assertThat(result.corruptCount()).as("round %d", round).isEqualTo(result.repairedCount());
      assertThat(Logs.readFiles(disk, localDir, ".log"))
          .as("round %d", round)
          .isEqualTo(intactFiles);
    }
  }

  @Test
  void replicasRepairEachOtherConcurrently() throws IOException {
    Random random = new Random(13);
    log.repair().setSource(repairSource(peerLog));
    peerLog.repair().setSource(repairSource(log));
    byte[] localGarbage = readSegment(localDir, 0);
    byte[] peerGarbage = readSegment(peerDir, 1);
    random.nextBytes(localGarbage);
    random.nextBytes(peerGarbage);
    writeSegment(localDir, 0, localGarbage);
    writeSegment(peerDir, 1, peerGarbage);

    Thread localScrubber = Thread.startVirtualThread(() -> scrub(log));
    Thread peerScrubber = Thread.startVirtualThread(() -> scrub(peerLog));
    join(localScrubber);
    join(peerScrubber);

    assertThat(Logs.readFiles(disk, localDir, ".log")).isEqualTo(intactFiles);
    assertThat(Logs.readFiles(disk, peerDir, ".log")).isEqualTo(intactFiles);
  }

  @Test
  void batchCorruptOnBothReplicasLeavesOthersReadable() throws IOException {
    log.repair().setSource(repairSource(peerLog));
    int batchBytes = Logs.batch(0, "value-0", "twice-0").remaining();
    for (int bit = 0; bit < 8 * batchBytes; bit += 3) {
      for (Path directory : List.of(localDir, peerDir)) {
        byte[] segmentBytes = readSegment(directory, 0);
        segmentBytes[2 * batchBytes + bit / 8] ^= (byte) (1 << bit % 8);
        writeSegment(directory, 0, segmentBytes);
      }
      reopen();

      assertThatThrownBy(() -> log.read(5, 1))
          .as("bit %d", bit)
          .isInstanceOf(CorruptBatchException.class)
          .hasMessageContaining("offset=5");
      for (int offset = 0; offset < 2 * RECORDS; offset++) {
        if (offset != 4 && offset != 5) {
          assertThat(log.read(offset, 1)).isInstanceOf(ReadResult.Batches.class);
        }
      }
      assertThat(log.repair().knownCorruptRanges()).hasSize(1);
      restoreFirstSegments();
    }
  }

  @Test
  void rejectsMismatchedReplacementBatch() throws IOException {
    byte[] intact = readSegment(localDir, 0);
    byte[] corrupted = intact.clone();
    corrupted[70] ^= 1;
    writeSegment(localDir, 0, corrupted);
    ByteBuffer wrongBatch = Logs.batch(0, "other-0", "wrong-0");
    wrongBatch.putLong(BatchFormat.BASE_OFFSET, 0).putInt(BatchFormat.LEADER_EPOCH, 7);
    log.repair().setSource((_, validator) -> Optional.of(wrongBatch).filter(validator));

    assertThatThrownBy(() -> log.read(0, 1)).isInstanceOf(CorruptBatchException.class);
    assertThat(readSegment(localDir, 0)).isEqualTo(corrupted);
  }

  @Test
  void compactionRepairsCorruptionItEncounters() throws IOException {
    log.repair().setSource(repairSource(peerLog));
    corruptRandomSegment(new Random(14), localDir, 3);
    byte[] corrupted = readSegment(localDir, 0);
    corrupted[100] ^= 1;
    writeSegment(localDir, 0, corrupted);
    reopen();

    for (PartitionLog replica : List.of(log, peerLog)) {
      assertThat(Logs.compact(replica, 0, 2, Compression.NONE, offset -> offset % 3 == 0)).isTrue();
      replica.capture().flush();
    }

    String compacted = SegmentNames.stem(0, 1) + SegmentNames.LOG_SUFFIX;
    assertThat(Logs.readFiles(disk, localDir, ".log").get(compacted))
        .isEqualTo(Logs.readFiles(disk, peerDir, ".log").get(compacted));
  }

  @Test
  void fsyncFailureDuringRepairFailsNextCheckpoint() throws IOException {
    byte[] corrupted = readSegment(localDir, 0);
    corrupted[80] ^= 1;
    writeSegment(localDir, 0, corrupted);
    AtomicBoolean failing = new AtomicBoolean();
    LogCheckpoint checkpoint = log.capture().checkpoint();
    log.close();
    log =
        PartitionLog.restore(
            withFailingFsync(disk, failing), localDir, CONFIG, openFiles, checkpoint);
    log.repair().setSource(repairSource(peerLog));
    log.capture().flush();
    failing.set(true);

    assertThatThrownBy(() -> log.read(0, 1_000)).hasMessageContaining("injected fsync failure");
    failing.set(false);
    var capture = log.capture();
    assertThatThrownBy(capture::flush).hasMessageContaining("an earlier write failed");
  }

  @Test
  void corruptLengthDoesNotCauseLargeAllocation() throws IOException {
    LogConfig largeSegments = new LogConfig(100 << 20, 1_000_000, 4096);
    Path directory = Path.of("/broker-1/large-0");
    try (PartitionLog largeLog = PartitionLog.create(disk, directory, largeSegments, openFiles)) {
      for (int i = 0; i < 20; i++) {
        largeLog.append(Logs.batch(i, "x".repeat(1 << 20)), 1, i);
      }
      Path file = directory.resolve(SegmentNames.stem(0, 0) + SegmentNames.LOG_SUFFIX);
      try (var segmentFile = disk.open(file, Disk.OpenMode.READ_WRITE)) {
        segmentFile.write(ByteBuffer.wrap(new byte[] {1}), BatchFormat.LENGTH);
      }
      var threadBean = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();

      long before = threadBean.getCurrentThreadAllocatedBytes();
      assertThatThrownBy(() -> largeLog.read(0, 1024)).isInstanceOf(CorruptBatchException.class);
      long allocatedBytes = threadBean.getCurrentThreadAllocatedBytes() - before;

      assertThat(allocatedBytes).isLessThan(8L << 20);
      assertThat(largeLog.read(1, 1024)).isInstanceOf(ReadResult.Batches.class);
    }
  }

  @Test
  void ignoresBatchEmbeddedInRecordValue() throws IOException {
    Path directory = Path.of("/broker-1/forged-0");
    try (PartitionLog forgedLog = PartitionLog.create(disk, directory, CONFIG, openFiles)) {
      ByteBuffer inner = Logs.batch(1, "forged");
      inner.putLong(BatchFormat.BASE_OFFSET, 1).putInt(BatchFormat.LEADER_EPOCH, 1);
      RecordBatchBuilder outer = new RecordBatchBuilder(Compression.NONE);
      outer.append(1, null, inner, List.of());
      outer.append(1, null, ByteBuffer.allocate(100), List.of());
      outer.append(1, null, ByteBuffer.allocate(100), List.of());
      forgedLog.append(outer.build(), 1, 1);
      forgedLog.append(Logs.batch(2, "honest"), 1, 2);
      Path file = directory.resolve(SegmentNames.stem(0, 0) + SegmentNames.LOG_SUFFIX);
      byte[] bytes = disk.readAll(file);
      bytes[BatchFormat.LENGTH] ^= 1;
      Logs.overwrite(disk, file, bytes);
      LogCheckpoint checkpoint = forgedLog.capture().checkpoint();
      try (PartitionLog restored =
          PartitionLog.restore(disk, directory, CONFIG, new OpenFileCache(3), checkpoint)) {
        assertThatThrownBy(() -> restored.read(1, 1)).isInstanceOf(CorruptBatchException.class);
        assertThat(restored.read(3, 1)).isInstanceOf(ReadResult.Batches.class);
      }
    }
  }

  private RepairSource repairSource(PartitionLog replica) {
    return new RepairSource() {
      @Override
      public Optional<ByteBuffer> find(BatchPosition position, Predicate<ByteBuffer> validator) {
        try {
          return replica.repair().batchAt(position).filter(validator);
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    };
  }

  /** Corrupts a random segment in one of five ways and returns its file name. */
  private String corruptRandomSegment(Random random, Path directory, int kind) throws IOException {
    List<String> names = List.copyOf(intactFiles.keySet());
    String name = names.get(random.nextInt(names.size()));
    byte[] bytes = disk.readAll(directory.resolve(name));
    int position = random.nextInt(bytes.length);
    switch (kind) {
      case 0 -> bytes[position] ^= (byte) (1 << random.nextInt(8));
      case 1 -> Arrays.fill(bytes, position, Math.min(bytes.length, position + 300), (byte) 0);
      case 2 -> bytes = Arrays.copyOf(bytes, position);
      case 3 -> Arrays.fill(bytes, 0, BatchFormat.HEADER_BYTES, (byte) random.nextInt());
      default -> random.nextBytes(bytes);
    }
    Logs.overwrite(disk, directory.resolve(name), bytes);
    return name;
  }

  /** Wraps a disk so that every file fsync throws while {@code failing} is set. */
  private static Disk withFailingFsync(Disk disk, AtomicBoolean failing) {
    return proxy(
        Disk.class,
        disk,
        result -> result instanceof DiskFile file ? withFailingFsync(file, failing) : result);
  }

  private static DiskFile withFailingFsync(DiskFile file, AtomicBoolean failing) {
    return (DiskFile)
        Proxy.newProxyInstance(
            DiskFile.class.getClassLoader(),
            new Class<?>[] {DiskFile.class},
            (_, method, arguments) -> {
              if (failing.get() && method.getName().equals("force")) {
                throw new IOException("injected fsync failure");
              }
              return invoke(file, method, arguments);
            });
  }

  private static <T> T proxy(Class<T> type, T delegate, UnaryOperator<Object> resultMapper) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> resultMapper.apply(invoke(delegate, method, arguments))));
  }

  private static Object invoke(Object delegate, Method method, Object[] arguments)
      throws Throwable {
    try {
      return method.invoke(delegate, arguments);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }

  private void reopen() throws IOException {
    LogCheckpoint checkpoint = log.capture().checkpoint();
    log.close();
    log = PartitionLog.restore(disk, localDir, CONFIG, openFiles, checkpoint);
    log.repair().setSource(repairSource(peerLog));
  }

  private static ScrubResult scrubAll(PartitionLog log, long maxBytes) throws IOException {
    int corrupt = 0;
    int repaired = 0;
    Optional<ScrubCursor> next = Optional.empty();
    do {
      ScrubResult step = log.repair().scrub(next, maxBytes);
      corrupt += step.corruptCount();
      repaired += step.repairedCount();
      next = step.next();
    } while (next.isPresent());
    return new ScrubResult(next, 0, corrupt, repaired);
  }

  private static void scrub(PartitionLog log) {
    try {
      scrubAll(log, 500);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void join(Thread thread) {
    try {
      thread.join();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private byte[] readSegment(Path directory, int segment) throws IOException {
    return disk.readAll(directory.resolve(List.copyOf(intactFiles.keySet()).get(segment)));
  }

  private void writeSegment(Path directory, int segment, byte[] bytes) throws IOException {
    String name = List.copyOf(intactFiles.keySet()).get(segment);
    try (var segmentFile = disk.open(directory.resolve(name), Disk.OpenMode.READ_WRITE)) {
      segmentFile.write(ByteBuffer.wrap(bytes), 0);
    }
  }

  private void restoreFirstSegments() throws IOException {
    for (Path directory : List.of(localDir, peerDir)) {
      writeSegment(directory, 0, intactFiles.firstEntry().getValue().array());
    }
  }
}
