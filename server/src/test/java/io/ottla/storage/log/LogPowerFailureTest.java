package io.ottla.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.codec.BinaryWriter;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.platform.disk.SimulatedDisk.PowerFailureException;
import io.ottla.storage.record.Compression;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.storage.segment.ReadResult;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Injects repeated power failures at arbitrary writes, fsyncs, renames and deletions. After
 * restoring the last durable checkpoint and replaying, the log must be byte-identical to a
 * reference log that had no failures.
 */
class LogPowerFailureTest {
  private static final Path BROKER_DIR = Path.of("/broker");
  private static final Path LOG_DIR = BROKER_DIR.resolve("liked-0");
  private static final Path CHECKPOINT_FILE = BROKER_DIR.resolve("checkpoint");
  private static final int SIMULATIONS = 60;
  private static final int OPERATIONS = 120;

  /** The effect of one replicated entry on a log. */
  private interface Operation {
    void applyTo(PartitionLog log) throws IOException;
  }

  @Test
  void recoveredLogMatchesLogWithoutPowerFailures() throws IOException {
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
    private final LogConfig config;
    private final List<Operation> operations = new ArrayList<>();
    private final SimulatedDisk disk = new SimulatedDisk();
    private final OpenFileCache openFiles = new OpenFileCache(2);
    private int appliedCount;
    private PartitionLog log;

    Simulation(Random random) {
      this.random = random;
      this.config = new LogConfig(200 + random.nextInt(1500), 1 + random.nextInt(40), 150);
    }

    void run() throws IOException {
      generateOperations();
      disk.createDirectories(BROKER_DIR);
      disk.forceDirectory(Path.of("/"));
      disk.writeDurably(CHECKPOINT_FILE, new byte[0]);
      boolean running = true;
      while (running) {
        if (random.nextInt(4) > 0) {
          disk.failPowerAfter(random.nextInt(150));
        }
        try {
          recover();
          applyRemainingOperations();
          running = false;
        } catch (PowerFailureException e) {
          disk.powerCycle(random);
        }
      }
      assertThat(Logs.readFiles(disk, LOG_DIR, ".log")).isEqualTo(referenceFiles());
      log.close();
    }

    private void generateOperations() {
      RandomRecords records = new RandomRecords(random);
      int timeMs = 0;
      for (int i = 0; i < OPERATIONS; i++) {
        timeMs += random.nextInt(5);
        int appendTimeMs = timeMs;
        int epoch = i / 30;
        int kind = random.nextInt(12);
        ByteBuffer batch =
            RandomRecords.buildBatch(
                random.nextBoolean() ? Compression.LZ4 : Compression.NONE,
                records.generate(1 + random.nextInt(3)));
        double fraction = random.nextBoolean() ? 1 : random.nextDouble();
        Compression compression = random.nextBoolean() ? Compression.LZ4 : Compression.NONE;
        int salt = random.nextInt(4);
        operations.add(
            switch (kind) {
              case 0 ->
                  log ->
                      log.advanceLogStartOffset(
                          log.startOffset()
                              + (long) (fraction * (log.endOffset() - log.startOffset())));
              case 1, 2 -> log -> compact(log, fraction, compression, salt);
              default -> log -> log.append(batch, epoch, appendTimeMs);
            });
      }
    }

    /**
     * Compacts segments and records that are chosen deterministically, so that a replay gives the
     * same result.
     */
    private static void compact(
        PartitionLog log, double fraction, Compression compression, int salt) throws IOException {
      int closedSegments = log.segments().size() - 1;
      if (closedSegments > 0) {
        int first = (int) (fraction / 2 * closedSegments);
        int count = 1 + (int) (fraction * (closedSegments - first - 1));
        boolean compacted =
            Logs.compact(log, first, count, compression, offset -> (offset * 7 + salt) % 4 > 0);
        assertThat(compacted).isTrue();
      }
    }

    private void recover() throws IOException {
      byte[] checkpointBytes = disk.readAll(CHECKPOINT_FILE);
      if (checkpointBytes.length == 0) {
        appliedCount = 0;
        log = PartitionLog.create(disk, LOG_DIR, config, openFiles);
        return;
      }
      ByteBuffer in = ByteBuffer.wrap(checkpointBytes);
      appliedCount = in.getInt();
      log =
          PartitionLog.restore(
              disk, LOG_DIR, config, openFiles, LogCheckpointTest.CODEC.decode(in));
      assertThat(log.capture().checkpoint()).isEqualTo(expectedCheckpoint(appliedCount));
    }

    private void applyRemainingOperations() throws IOException {
      while (appliedCount < operations.size()) {
        operations.get(appliedCount).applyTo(log);
        appliedCount++;
        if (random.nextInt(10) == 0) {
          checkpoint(random.nextInt(operations.size() - appliedCount + 1));
        }
        if (random.nextInt(5) == 0 && log.startOffset() < log.endOffset()) {
          assertThat(log.read(log.startOffset(), 500)).isInstanceOf(ReadResult.Batches.class);
        }
      }
      checkpoint(0);
    }

    /**
     * Takes a checkpoint, applying the given number of operations (at most 5) between capturing and
     * persisting it.
     */
    private void checkpoint(int interleavedOperations) throws IOException {
      LogCapture capture = log.capture();
      byte[] bytes =
          BinaryWriter.encode(
              out -> LogCheckpointTest.CODEC.write(capture.checkpoint(), out.putInt(appliedCount)));
      for (int i = Math.min(interleavedOperations, 5); i > 0; i--) {
        operations.get(appliedCount).applyTo(log);
        appliedCount++;
      }
      capture.flush();
      disk.writeDurably(CHECKPOINT_FILE, bytes);
      Logs.deleteObsoleteFiles(capture);
    }

    private LogCheckpoint expectedCheckpoint(int operationCount) throws IOException {
      try (PartitionLog model = replay(operationCount, new SimulatedDisk())) {
        return model.capture().checkpoint();
      }
    }

    private Map<String, ByteBuffer> referenceFiles() throws IOException {
      SimulatedDisk referenceDisk = new SimulatedDisk();
      try (PartitionLog model = replay(operations.size(), referenceDisk)) {
        Logs.deleteObsoleteFiles(model.capture());
        assertThat(Logs.readAll(log, 300)).isEqualTo(Logs.readAll(model, 3000));
      }
      return Logs.readFiles(referenceDisk, LOG_DIR, ".log");
    }

    private PartitionLog replay(int operationCount, SimulatedDisk referenceDisk)
        throws IOException {
      PartitionLog model =
          PartitionLog.create(referenceDisk, LOG_DIR, config, new OpenFileCache(9));
      for (Operation operation : operations.subList(0, operationCount)) {
        operation.applyTo(model);
      }
      return model;
    }
  }
}
