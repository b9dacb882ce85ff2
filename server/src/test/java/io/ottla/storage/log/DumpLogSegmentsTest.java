package io.ottla.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.storage.segment.ReadResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Validates Ottla's segments and indexes with Kafka's {@code DumpLogSegments} tool. */
class DumpLogSegmentsTest {
  private static final LogConfig CONFIG = new LogConfig(60_000, 3_600_000, 1_000);

  private static final List<Compression> COMPRESSIONS = List.of(Compression.values());

  @TempDir private Path tempDir;
  private Path directory;

  @BeforeEach
  void populateLog() throws Exception {
    directory = tempDir.resolve("liked-0");
    Random random = new Random(11);
    RandomRecords records = new RandomRecords(random);
    try (PartitionLog log =
        PartitionLog.create(new SystemDisk(), directory, CONFIG, new OpenFileCache(4))) {
      for (int i = 0; i < 200; i++) {
        Compression compression = COMPRESSIONS.get(random.nextInt(COMPRESSIONS.size()));
        log.append(
            RandomRecords.buildBatch(compression, records.generate(1 + random.nextInt(30))),
            i / 50,
            i);
      }
      LogCapture capture = log.capture();
      capture.flush();
      assertThat(log.segments()).hasSizeGreaterThan(3);
    }
  }

  @Test
  void allBatchesAreValid() throws Exception {
    String output =
        KafkaLogTool.dump(directory, List.of(".log"), "--deep-iteration", "--print-data-log");

    assertThat(output.lines().filter(line -> line.contains("isvalid: true")).count())
        .isEqualTo(200);
    assertThat(KafkaLogTool.errorLines(output)).isEmpty();
  }

  @Test
  void batchesAreValidAfterErasures() throws Exception {
    Path erased = tempDir.resolve("erased-0");
    Random random = new Random(12);
    RandomRecords records = new RandomRecords(random);
    try (PartitionLog log =
        PartitionLog.create(new SystemDisk(), erased, CONFIG, new OpenFileCache(4))) {
      for (Compression compression : COMPRESSIONS) {
        for (int count : List.of(1, 1, 1, 30, 30)) {
          log.append(RandomRecords.buildBatch(compression, records.generate(count)), 0, 0);
        }
        log.rollIfNotEmpty();
        assertThat(log.eraser().erase(Logs.randomErasure(log, random))).isTrue();
      }
      log.capture().flush();
      Logs.deleteObsoleteFiles(log.capture());
    }

    String output = KafkaLogTool.dump(erased, List.of(".log"), "--deep-iteration");

    assertThat(output).contains("isvalid: true");
    assertThat(KafkaLogTool.errorLines(output))
        .as("only offsets are missing")
        .allMatch(line -> line.contains(" is followed by "));
  }

  @Test
  void indexEntriesMatchTheirBatches() throws Exception {
    String output = KafkaLogTool.dump(directory, List.of(".index", ".timeindex"));

    assertThat(output).contains("position: ").contains("timestamp: ");
    assertThat(output)
        .doesNotContain("Mismatch")
        .doesNotContain("Found")
        .doesNotContain("Index timestamp mismatch");
  }

  @Test
  void indexesPassKafkaSanityCheck() throws Exception {
    String output =
        KafkaLogTool.dump(directory, List.of(".index", ".timeindex"), "--index-sanity-check");

    assertThat(output.lines().filter(line -> line.contains("passed sanity check")).count())
        .isGreaterThan(7);
  }

  @Test
  void compactedSegmentsAndIndexesAreValid() throws Exception {
    Path compacted = tempDir.resolve("compacted-0");
    int batchCount = 0;
    try (PartitionLog log =
        PartitionLog.create(new SystemDisk(), compacted, CONFIG, new OpenFileCache(4))) {
      RandomRecords records = new RandomRecords(new Random(12));
      for (int i = 0; i < 200; i++) {
        log.append(RandomRecords.buildBatch(Compression.LZ4, records.generate(20)), i / 5, i);
      }
      int closedSegments = log.segments().size() - 1;
      assertThat(Logs.compact(log, 0, 1, Compression.NONE, offset -> false)).isTrue();
      assertThat(
              Logs.compact(
                  log, 1, closedSegments - 2, Compression.ZSTD, offset -> offset % 50 < 20))
          .isTrue();
      LogCapture capture = log.capture();
      capture.flush();
      Logs.deleteObsoleteFiles(capture);
      for (long offset = 0; offset < log.endOffset(); ) {
        for (RecordBatch batch :
            RecordBatches.iterate(((ReadResult.Batches) log.read(offset, 1 << 20)).bytes())) {
          offset = batch.nextOffset();
          batchCount++;
        }
      }
    }

    String output =
        KafkaLogTool.dump(compacted, List.of(".log"), "--deep-iteration", "--print-data-log");
    assertThat(output).contains("count: 0 ").contains(".1.log");
    assertThat(output.lines().filter(line -> line.contains("isvalid: true"))).hasSize(batchCount);
    // With deep iteration, the tool reports every offset gap, as it does for compacted Kafka logs.
    assertThat(KafkaLogTool.errorLines(output))
        .allMatch(line -> line.contains(" is followed by "))
        .hasSizeGreaterThan(20);
    assertThat(KafkaLogTool.errorLines(KafkaLogTool.dump(compacted, List.of(".log")))).isEmpty();
    // The tool expects the segment of an index to have no compaction count in its file name.
    Path renamedCopy = Files.createDirectory(tempDir.resolve("plain-0"));
    try (var files = Files.list(compacted)) {
      for (Path file : files.toList()) {
        Files.copy(file, renamedCopy.resolve(file.getFileName().toString().replace(".1.", ".")));
      }
    }
    String indexOutput = KafkaLogTool.dump(renamedCopy, List.of(".index", ".timeindex"));
    assertThat(indexOutput).contains("position: ").contains("timestamp: ");
    assertThat(KafkaLogTool.errorLines(indexOutput)).isEmpty();
    assertThat(indexOutput).doesNotContain("Mismatch").doesNotContain("not found");
  }
}
