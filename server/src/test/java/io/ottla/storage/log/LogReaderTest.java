package io.ottla.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.segment.OpenFiles;
import io.ottla.storage.segment.ReadResult;
import io.ottla.storage.segment.ReadTarget;
import io.ottla.storage.segment.TimedOffset;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogReaderTest {
  @TempDir private Path directory;

  @Test
  void batchesAreReadIntoTheGivenMemory() throws IOException {
    try (PartitionLog log = create()) {
      for (int i = 0; i < 50; i++) {
        log.append(Logs.batch(i, "value " + i), 1, 1);
      }
      ByteBuffer memory = ByteBuffer.allocateDirect(100_000);

      ReadResult read = log.reader().read(33, 500, bytes -> memory.slice(70, bytes));

      ReadResult expected = log.read(33, 500);
      assertThat(read).isEqualTo(expected);
      assertThat(((ReadResult.Batches) read).bytes().isDirect()).isTrue();
    }
  }

  @Test
  void aTargetThatIsTooSmallIsToldTheSize() throws IOException {
    try (PartitionLog log = create()) {
      log.append(Logs.batch(1, "a".repeat(50_000)), 1, 1);
      List<Integer> asked = new ArrayList<>();
      ReadTarget small =
          bytes -> {
            asked.add(bytes);
            if (bytes > 20_000) {
              throw new ReadTarget.TargetFullException(bytes);
            }
            return ByteBuffer.allocate(bytes);
          };

      assertThatThrownBy(() -> log.reader().read(0, 1, small))
          .isInstanceOfSatisfying(
              ReadTarget.TargetFullException.class,
              full ->
                  assertThat(full.wantedBytes())
                      .isEqualTo((int) log.sizeBytes())
                      .isEqualTo(asked.getLast()));
    }
  }

  @Test
  void theSizeFromAnOffsetIsKnownWithoutReading() throws IOException {
    try (PartitionLog log = create()) {
      int batchBytes = Logs.batch(1, "0123456789").remaining();
      for (int i = 0; i < 300; i++) {
        log.append(Logs.batch(i, "0123456789"), 1, 1);
      }
      assertThat(log.segments().size()).isGreaterThan(3);
      log.trimFront(45);

      for (int offset = 45; offset < 300; offset++) {
        assertThat(log.reader().sizeBytesFrom(offset))
            .as("offset %d", offset)
            .isBetween((300L - offset) * batchBytes, (300L - offset) * batchBytes + 400);
      }
      assertThat(log.reader().sizeBytesFrom(44)).isZero();
      assertThat(log.reader().sizeBytesFrom(300)).isZero();
    }
  }

  @Test
  void theLargestTimeIsThatOfTheRecordsThatAreLeft() throws IOException {
    long seed = Long.getLong("ottla.seed", System.nanoTime());
    Random random = new Random(seed);
    try (PartitionLog log = create()) {
      assertThat(log.times().latest()).isEmpty();
      List<Long> times = new ArrayList<>();
      while (times.size() < 200) {
        RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
        for (int i = random.nextInt(5); i >= 0; i--) {
          times.add((long) random.nextInt(1_000));
          builder.append(times.getLast(), null, null, List.of());
        }
        log.append(builder.build(), 1, 1);
      }

      for (int start = 0; start < times.size(); start++) {
        log.trimFront(start);
        assertThat(log.times().latest())
            .as("seed %d start %d", seed, start)
            .isEqualTo(latest(times, start));
      }
    }
  }

  private static Optional<TimedOffset> latest(List<Long> times, int start) {
    int best = start;
    for (int i = start; i < times.size(); i++) {
      best = times.get(i) > times.get(best) ? i : best;
    }
    return Optional.of(new TimedOffset(best, times.get(best)));
  }

  private PartitionLog create() throws IOException {
    return PartitionLog.create(
        new SystemDisk(),
        directory.resolve("p-0"),
        new LogConfig(2_000, 1_000, 100),
        new OpenFiles(3));
  }
}
