package io.ottla.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.HookedDisk;
import io.ottla.storage.log.LogCapture;
import io.ottla.storage.log.LogCheckpoint;
import io.ottla.storage.log.LogConfig;
import io.ottla.storage.log.Logs;
import io.ottla.storage.log.PartitionLog;
import io.ottla.storage.record.RecordBatch;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntToLongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests indexes that are too large for their buffer. Each batch but the first has an entry. */
class IndexFilesTest {
  private static final LogConfig CONFIG = new LogConfig(64 << 10, Long.MAX_VALUE, 1);
  private static final Path DIRECTORY = Path.of("/broker-1/liked-0");
  private static final String STEM = SegmentNames.stem(0, 0);

  private final SimulatedDisk disk = new SimulatedDisk();

  @Test
  void onlyTheLastEntriesAreOnTheHeap() throws IOException {
    disk.createDirectories(DIRECTORY);
    Segment segment = Segment.create(disk, DIRECTORY, new OpenFileCache(3), 0, 0, 1);
    int entryBytes = IndexType.OFFSET.entryBytes() + IndexType.TIME.entryBytes();

    for (int offset = 0; offset < 1_000; offset++) {
      ByteBuffer batch = Logs.batch(offset, "x");
      segment.append(batch.putLong(0, offset), 0);

      assertThat(heapBytesOfIndexes(segment))
          .isLessThanOrEqualTo(SparseIndex.MAX_BUFFERED_ENTRIES * entryBytes);
    }
    segment.seal();
    assertThat(heapBytesOfIndexes(segment)).isZero();
  }

  private static int heapBytesOfIndexes(Segment segment) throws IOException {
    return segment.withIndexes((_, indexes) -> indexes.heapBytes());
  }

  @Test
  void checkpointAndRestartLeaveEarlierEntriesAlone() throws IOException {
    Path index = DIRECTORY.resolve(STEM + SegmentNames.OFFSET_INDEX_SUFFIX);
    LogCheckpoint checkpoint;
    try (PartitionLog log = PartitionLog.create(disk, DIRECTORY, CONFIG, new OpenFileCache(3))) {
      append(log, 700);
      checkpoint(log);
      overwrite(index, 0, new byte[] {42});
      append(log, 100);
      checkpoint = checkpoint(log);
    }

    restore(disk, DIRECTORY, checkpoint).close();

    assertThat(disk.readAll(index)).startsWith(42).hasSize(799 * IndexType.OFFSET.entryBytes());
  }

  @Test
  void entryThatMisleadsTheSearchIsRebuilt() throws IOException {
    Path index = DIRECTORY.resolve(STEM + SegmentNames.OFFSET_INDEX_SUFFIX);
    try (PartitionLog log = PartitionLog.create(disk, DIRECTORY, CONFIG, new OpenFileCache(3))) {
      append(log, 1_000);
      byte[] intact = disk.readAll(index);
      int entries = intact.length / IndexType.OFFSET.entryBytes();
      overwrite(index, (entries - 20) * IndexType.OFFSET.entryBytes(), new byte[] {1});

      assertReads(log, entries - 1);

      assertThat(disk.readAll(index)).isEqualTo(intact);
    }
  }

  @Test
  void lookupAmongEvenlySpacedEntriesReadsTheLastEntryAndOneBlock() throws IOException {
    assertThat(maxReadsPerLookup(number -> 10L * number)).isEqualTo(2);
  }

  @Test
  void lookupAmongUnevenlySpacedEntriesReadsLogarithmicallyManyBlocks() throws IOException {
    assertThat(maxReadsPerLookup(number -> (1L << 40) + (long) number * number)).isLessThan(15);
    assertThat(maxReadsPerLookup(number -> number < 19_999 ? 2L * number : 1L << 60))
        .isLessThan(15);
  }

  /** Looks up keys at, and just below, the entries of a time index, and checks each result. */
  private int maxReadsPerLookup(IntToLongFunction keyOf) throws IOException {
    int entries = 20_000;
    var reads = new AtomicInteger();
    disk.createDirectories(DIRECTORY);
    var summary = new SegmentSummary(0, 0, 0, 0, -1, 0);
    var files =
        new SegmentFiles(
            counting(Disk.class, disk, reads), DIRECTORY, new OpenFileCache(3), summary);
    SparseIndex index = SparseIndex.empty(IndexType.TIME, files.index(IndexType.TIME, false));
    for (int number = 0; number < entries; number++) {
      index = index.append(keyOf.applyAsLong(number), number);
    }
    index = index.store(0);

    int maxReads = 0;
    for (int number = 1; number < entries; number += 7) {
      reads.set(0);
      assertThat(index.floorByKey(keyOf.applyAsLong(number)).value()).isEqualTo(number);
      maxReads = Math.max(maxReads, reads.get());
      assertThat(index.floorByKey(keyOf.applyAsLong(number) - 1).nextValue()).isEqualTo(number);
    }
    assertThat(index.floorByKey(keyOf.applyAsLong(0) - 1)).isNull();
    assertThat(index.last().number()).isEqualTo(entries - 1);
    return maxReads;
  }

  /** Returns a disk or file that counts the reads of files. */
  private static <T> T counting(Class<T> type, T target, AtomicInteger reads) {
    InvocationHandler handler =
        (_, method, arguments) -> {
          reads.addAndGet(method.getName().equals("read") ? 1 : 0);
          try {
            Object result = method.invoke(target, arguments);
            return result instanceof DiskFile file ? counting(DiskFile.class, file, reads) : result;
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  @Test
  void readsContinueIfAMissingIndexCannotBeWritten(@TempDir Path directory) throws IOException {
    LogCheckpoint checkpoint;
    try (PartitionLog log =
        PartitionLog.create(new SystemDisk(), directory, CONFIG, new OpenFileCache(3))) {
      append(log, 1_000);
      checkpoint = checkpoint(log);
    }
    Path index = directory.resolve(STEM + SegmentNames.OFFSET_INDEX_SUFFIX);
    Files.delete(index);
    var opened = new ArrayList<Path>();
    Disk full =
        HookedDisk.before((operation, path) -> {
          // The first attempt only finds that the file is missing.
          if (operation.equals("open")
              && path.equals(index)
              && opened.add(path)
              && opened.size() > 1) {
            throw new IOException("No space left on device");
          }
        });

    try (PartitionLog log = restore(full, directory, checkpoint)) {
      assertReads(log, 500);
    }
    assertThat(opened).hasSizeGreaterThan(1);
    assertThat(index).doesNotExist();
  }

  @Test
  void lookupsMatchAScanAcrossPowerFailuresAndCorruptIndexes() throws IOException {
    long seed = Seeds.current();
    var random = new Random(seed);
    List<Long> timestamps = new ArrayList<>();
    disk.createDirectoriesDurably(DIRECTORY);
    PartitionLog log = PartitionLog.create(disk, DIRECTORY, CONFIG, new OpenFileCache(3));
    LogCheckpoint checkpoint = checkpoint(log);
    for (int step = 0; step < TestScale.of(300, 3_000); step++) {
      switch (random.nextInt(12)) {
        case 0 -> checkpoint = checkpoint(log);
        case 1 -> {
          disk.powerCycle(random);
          log = restore(disk, DIRECTORY, checkpoint);
          timestamps.subList((int) log.endOffset(), timestamps.size()).clear();
        }
        case 2 -> corruptAnIndex(random);
        default -> {
          for (int count = random.nextInt(60); count > 0; count--) {
            timestamps.add(timestamps.size() + (long) random.nextInt(40));
            log.append(Logs.batch(timestamps.getLast(), "x"), 1, 1);
          }
        }
      }
      for (int lookup = 0; lookup < 3 && !timestamps.isEmpty(); lookup++) {
        long target = random.nextInt(timestamps.size());
        assertReads(log, target);
        OptionalLong expected =
            LongStream.range(Math.max(0, target - 40), timestamps.size())
                .filter(offset -> timestamps.get((int) offset) >= target)
                .findFirst();
        assertThat(Logs.offsetForTimestamp(log, target)).as("seed %d", seed).isEqualTo(expected);
      }
    }
  }

  private void corruptAnIndex(Random random) throws IOException {
    List<Path> indexes =
        disk.list(DIRECTORY).stream().filter(path -> path.toString().endsWith("index")).toList();
    if (indexes.isEmpty()) {
      return;
    }
    Path index = indexes.get(random.nextInt(indexes.size()));
    int position = random.nextInt((int) disk.sizeBytes(index) + 1);
    byte[] bytes = new byte[random.nextInt(1, 40)];
    switch (random.nextInt(4)) {
      case 0 -> disk.delete(index);
      case 1 -> overwrite(index, position, bytes);
      case 2 -> {
        random.nextBytes(bytes);
        overwrite(index, position, bytes);
      }
      default -> {
        try (DiskFile file = disk.open(index, Disk.OpenMode.READ_WRITE)) {
          file.truncate(position);
        }
      }
    }
  }

  private void overwrite(Path path, int positionBytes, byte[] bytes) throws IOException {
    try (DiskFile file = disk.open(path, Disk.OpenMode.READ_WRITE)) {
      file.write(ByteBuffer.wrap(bytes), positionBytes);
    }
  }

  private static void append(PartitionLog log, int batches) throws IOException {
    for (int i = 0; i < batches; i++) {
      log.append(Logs.batch(log.endOffset(), "x"), 1, 1);
    }
  }

  private static void assertReads(PartitionLog log, long offset) throws IOException {
    var batches = (ReadResult.Batches) log.read(offset, 1);
    assertThat(RecordBatch.wrap(batches.bytes()).baseOffset()).isEqualTo(offset);
  }

  private static LogCheckpoint checkpoint(PartitionLog log) throws IOException {
    LogCapture capture = log.capture();
    capture.flush();
    return capture.checkpoint();
  }

  private static PartitionLog restore(Disk disk, Path directory, LogCheckpoint checkpoint)
      throws IOException {
    return PartitionLog.restore(disk, directory, CONFIG, new OpenFileCache(3), checkpoint);
  }
}
