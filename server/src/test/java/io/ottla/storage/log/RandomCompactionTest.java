package io.ottla.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.record.TestRecords;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.storage.segment.ReadResult;
import io.ottla.storage.segment.SegmentNames;
import io.ottla.storage.segment.SegmentSummary;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import org.junit.jupiter.api.Test;

/**
 * Runs random appends, compactions, trims and restores, and compares the log with an in-memory
 * model.
 */
class RandomCompactionTest {
  private static final Path LOG_DIR = Path.of("/broker/liked-0");
  private static final int SIMULATIONS = 25;
  private static final int STEPS = 60;
  private static final List<Compression> COMPRESSIONS = List.of(Compression.values());

  @Test
  void retainedRecordsMatchModel() throws IOException {
    long seed = Seeds.current();
    for (int iteration = 0; iteration < SIMULATIONS; iteration++) {
      try {
        new Simulation(new Random(seed + iteration)).run();
      } catch (IOException | RuntimeException | AssertionError e) {
        throw new AssertionError("seed %d".formatted(seed + iteration), e);
      }
    }
  }

  private static final class Simulation {
    private final Random random;
    private final RandomRecords generator;
    private final LogConfig config;
    private final SimulatedDisk disk = new SimulatedDisk();
    private final SimulatedDisk referenceDisk = new SimulatedDisk();
    private final OpenFileCache openFiles = new OpenFileCache(2);
    private final TreeMap<Long, StoredRecord> model = new TreeMap<>();
    private final PartitionLog referenceLog;
    private PartitionLog log;
    private int epoch;

    Simulation(Random random) throws IOException {
      this.random = random;
      this.generator = new RandomRecords(random);
      this.config = new LogConfig(300 + random.nextInt(4000), 1_000_000, 150);
      this.log = PartitionLog.create(disk, LOG_DIR, config, openFiles);
      this.referenceLog =
          PartitionLog.create(referenceDisk, LOG_DIR, config, new OpenFileCache(50));
    }

    void run() throws IOException {
      int compactions = 0;
      for (int step = 0; step < STEPS; step++) {
        switch (random.nextInt(12)) {
          case 0 -> trim();
          case 1, 2, 3 -> compactions += compact();
          case 4 -> restore();
          case 5 -> epoch++;
          default -> append(step);
        }
        if (step % 6 == 0) {
          verify();
        }
      }
      verify();
      assertThat(compactions).isPositive();
      log.close();
      referenceLog.close();
    }

    private void append(int timeMs) throws IOException {
      List<StoredRecord> records = generator.generate(1 + random.nextInt(8));
      ByteBuffer batch = RandomRecords.buildBatch(randomCompression(), records);
      long baseOffset = log.append(batch, epoch, timeMs);
      assertThat(referenceLog.append(batch, epoch, timeMs)).isEqualTo(baseOffset);
      for (StoredRecord record : TestRecords.of(RecordBatch.wrap(batch))) {
        long offset = baseOffset + record.offset();
        model.put(
            offset,
            new StoredRecord(
                offset, record.timestampMs(), record.key(), record.value(), record.headers()));
      }
    }

    private void trim() throws IOException {
      long offsetCount = log.endOffset() - log.startOffset();
      long newStartOffset = log.startOffset() + random.nextLong(offsetCount / 3 + 1);
      log.advanceLogStartOffset(newStartOffset);
      referenceLog.advanceLogStartOffset(newStartOffset);
      model.headMap(newStartOffset).clear();
    }

    private int compact() throws IOException {
      int closedSegments = log.segments().size() - 1;
      if (closedSegments == 0) {
        return 0;
      }
      int firstSegment = random.nextInt(closedSegments);
      int count = 1 + random.nextInt(closedSegments - firstSegment);
      LongPredicate retained =
          random.nextBoolean() ? latestPerKey() : randomSubset(random.nextLong());
      Compression compression = randomCompression();
      long fromOffset = log.segments().get(firstSegment).baseOffset();
      long toOffset = log.segments().get(firstSegment + count).baseOffset();
      assertThat(Logs.compact(log, firstSegment, count, compression, retained)).isTrue();
      assertThat(Logs.compact(referenceLog, firstSegment, count, compression, retained)).isTrue();
      model.subMap(fromOffset, toOffset).keySet().removeIf(offset -> !retained.test(offset));
      return 1;
    }

    private LongPredicate latestPerKey() {
      Map<ByteBuffer, Long> latest = new HashMap<>();
      for (StoredRecord record : model.values()) {
        if (record.key() != null) {
          latest.put(record.key(), record.offset());
        }
      }
      return offset -> {
        StoredRecord record = model.get(offset);
        return record == null || record.key() == null || latest.get(record.key()) == offset;
      };
    }

    private static LongPredicate randomSubset(long salt) {
      int threshold = Math.floorMod(salt, 5);
      return offset -> new Random(salt + offset).nextInt(4) < threshold;
    }

    private void restore() throws IOException {
      LogCapture capture = log.capture();
      capture.flush();
      if (random.nextBoolean()) {
        Logs.deleteObsoleteFiles(capture);
      }
      log.close();
      if (random.nextBoolean()) {
        for (Path file : disk.list(LOG_DIR)) {
          if (file.toString().endsWith("index")) {
            disk.delete(file);
          }
        }
      }
      log = PartitionLog.restore(disk, LOG_DIR, config, openFiles, capture.checkpoint());
    }

    private void verify() throws IOException {
      assertThat(log.capture().checkpoint()).isEqualTo(referenceLog.capture().checkpoint());
      List<SegmentSummary> segments = log.segments();
      for (SegmentSummary segment : segments) {
        Path file = LOG_DIR.resolve(SegmentNames.fileName(segment, SegmentNames.LOG_SUFFIX));
        assertThat(Arrays.copyOf(disk.readAll(file), (int) segment.sizeBytes()))
            .isEqualTo(referenceDisk.readAll(file));
      }
      assertThat(describe(read(log.startOffset(), 1 + random.nextInt(5000))))
          .isEqualTo(describe(model.values()));
      long fromOffset =
          log.startOffset() + random.nextLong(log.endOffset() - log.startOffset() + 1);
      assertThat(describe(read(fromOffset, 500)))
          .isEqualTo(describe(model.tailMap(fromOffset).values()));
      long timestampMs = 1_700_000_000_000L + random.nextInt(6000) - 1000;
      assertThat(Logs.offsetForTimestamp(log, timestampMs)).isEqualTo(firstAtOrAfter(timestampMs));
    }

    private OptionalLong firstAtOrAfter(long timeMs) {
      return model.values().stream()
          .filter(record -> record.timestampMs() >= timeMs)
          .mapToLong(StoredRecord::offset)
          .findFirst();
    }

    /**
     * Reads all records from the given offset, and asserts that the batches have no offset gaps or
     * overlaps.
     */
    private List<StoredRecord> read(long fromOffset, int maxBytes) throws IOException {
      List<StoredRecord> records = new ArrayList<>();
      long offset = fromOffset;
      while (offset < log.endOffset()) {
        ReadResult.Batches result = (ReadResult.Batches) log.read(offset, maxBytes);
        boolean isFirstBatch = true;
        for (RecordBatch batch : RecordBatches.iterate(result.bytes())) {
          if (isFirstBatch) {
            assertThat(batch.baseOffset()).isLessThanOrEqualTo(offset);
          } else {
            assertThat(batch.baseOffset()).isEqualTo(offset);
          }
          isFirstBatch = false;
          batch.verifyChecksum();
          for (StoredRecord record : TestRecords.of(batch)) {
            if (record.offset() >= fromOffset) {
              records.add(record);
            }
          }
          assertThat(batch.nextOffset()).isGreaterThan(offset);
          offset = batch.nextOffset();
        }
      }
      return records;
    }

    /**
     * Formats every field of each record as a string, so that header arrays are compared by value.
     */
    private static List<String> describe(Collection<StoredRecord> records) {
      return records.stream()
          .map(record ->
              "%d %d %s %s %s"
                  .formatted(
                      record.offset(),
                      record.timestampMs(),
                      hex(record.key()),
                      hex(record.value()),
                      record.headers().stream()
                          .map(header -> header.name() + Arrays.toString(header.value()))
                          .toList()))
          .toList();
    }

    private static String hex(ByteBuffer bytes) {
      if (bytes == null) {
        return "null";
      }
      byte[] copy = new byte[bytes.remaining()];
      bytes.duplicate().get(copy);
      return HexFormat.of().formatHex(copy) + ".";
    }

    private Compression randomCompression() {
      return COMPRESSIONS.get(random.nextInt(COMPRESSIONS.size()));
    }
  }
}
