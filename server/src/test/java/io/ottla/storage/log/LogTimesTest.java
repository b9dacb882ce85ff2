package io.ottla.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.segment.OpenFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogTimesTest {
  @TempDir private Path directory;

  @Test
  void withoutReadingRecordsTheOffsetOfATimeIsExactIfTimesAreEven() throws IOException {
    long seed = Long.getLong("ottla.seed", System.nanoTime());
    Random random = new Random(seed);
    try (PartitionLog log = create()) {
      long timeMs = 1_000;
      for (int i = 0; i < 100; i++) {
        timeMs += random.nextInt(50);
        log.append(evenBatch(timeMs, 1 + random.nextInt(20)), 1, 1);
        timeMs += 100;
      }
      assertThat(log.segments().size()).isGreaterThan(2);

      for (boolean isForced : new boolean[] {false, true}) {
        for (long time = 990; time <= timeMs; time += 1 + random.nextInt(20)) {
          assertThat(log.times().offsetNear(time))
              .as("seed %d time %d forced %s", seed, time, isForced)
              .isEqualTo(log.times().offsetForTimestamp(time));
        }
        log.capture().force();
      }
    }
  }

  @Test
  void theFirstTimeIsThatOfTheFirstRecordThatIsLeft() throws IOException {
    try (PartitionLog log = create()) {
      assertThat(log.times().firstTimestampMs(0)).isEmpty();
      for (int i = 0; i < 100; i++) {
        log.append(evenBatch(1_000 + i, 1), 1, 1);
      }
      assertThat(log.times().firstTimestampMs(0)).hasValue(1_000);
      assertThat(log.times().firstTimestampMs(77)).hasValue(1_077);
      assertThat(log.times().firstTimestampMs(1_000_000)).isEmpty();

      log.trimFront(77);

      assertThat(log.times().firstTimestampMs(0)).hasValue(1_077);
      assertThat(log.times().offsetNear(0)).hasValue(77);
      assertThat(log.times().offsetNear(1_078)).hasValue(78);
      assertThat(log.times().offsetNear(1_100)).isEmpty();
    }
  }

  @Test
  void aDamagedBatchMakesTheOffsetOnlyLessExact() throws IOException {
    try (PartitionLog log = create()) {
      for (int i = 0; i < 100; i++) {
        log.append(evenBatch(1_000 + i, 1), 1, 1);
      }
      int segments = log.segments().size();
      log.capture().force();
      Path first = directory.resolve("p-0/00000000000000000000.log");
      try (DiskFile file = new SystemDisk().open(first, Disk.OpenMode.READ_WRITE)) {
        file.write(ByteBuffer.wrap(new byte[300]), 0);
      }

      assertThat(segments).isGreaterThan(3);
      assertThat(log.times().offsetNear(1_001).orElseThrow())
          .isBetween(0L, log.segments().get(1).baseOffset());
      assertThat(log.times().offsetNear(1_099)).hasValue(99);
      assertThat(log.times().firstTimestampMs(0)).isPresent();
    }
  }

  private PartitionLog create() throws IOException {
    return PartitionLog.create(
        new SystemDisk(),
        directory.resolve("p-0"),
        new LogConfig(2_000, 1_000, 100),
        new OpenFiles(3));
  }

  /** Returns a batch whose records are 5 ms apart. */
  private static ByteBuffer evenBatch(long timeMs, int records) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.LZ4);
    for (int i = 0; i < records; i++) {
      builder.append(timeMs + 5L * i, null, null, List.of());
    }
    return builder.build();
  }
}
