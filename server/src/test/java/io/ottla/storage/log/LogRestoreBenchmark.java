package io.ottla.storage.log;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.storage.segment.OpenFileCache;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures the time to restore logs with large active segments, first with checkpointed indexes and
 * then without indexes, which requires scanning every batch header. Run manually through {@code
 * main}.
 *
 * <p>Arguments: number of logs, size of each log in MiB, record size in bytes.
 */
final class LogRestoreBenchmark {
  private static final Logger LOG = LoggerFactory.getLogger(LogRestoreBenchmark.class);
  private static final LogConfig CONFIG =
      new LogConfig(128 << 20, Long.MAX_VALUE, LogConfig.DEFAULT_INDEX_INTERVAL_BYTES);

  private LogRestoreBenchmark() {}

  public static void main(String[] arguments) throws IOException {
    int logCount = Integer.parseInt(arguments[0]);
    long logBytes = Long.parseLong(arguments[1]) << 20;
    String value = "x".repeat(Integer.parseInt(arguments[2]));
    Disk disk = new SystemDisk();
    Path directory = Files.createTempDirectory("restore-speed");
    try {
      List<LogCheckpoint> checkpoints = new ArrayList<>();
      for (int i = 0; i < logCount; i++) {
        checkpoints.add(populateLog(disk, directory.resolve("t-" + i), logBytes, value));
      }
      measure("with indexes", disk, directory, checkpoints);
      for (int i = 0; i < logCount; i++) {
        for (Path file : disk.list(directory.resolve("t-" + i))) {
          if (file.toString().endsWith("index")) {
            disk.delete(file);
          }
        }
      }
      measure("without indexes", disk, directory, checkpoints);
    } finally {
      disk.deleteTree(directory);
    }
  }

  private static LogCheckpoint populateLog(Disk disk, Path directory, long logBytes, String value)
      throws IOException {
    try (PartitionLog log = PartitionLog.create(disk, directory, CONFIG, new OpenFileCache(1))) {
      for (int i = 0; log.sizeBytes() < logBytes; i++) {
        log.append(Logs.batch(i, value), 1, i);
      }
      LogCapture capture = log.capture();
      capture.flush();
      return capture.checkpoint();
    }
  }

  private static void measure(
      String scenario, Disk disk, Path directory, List<LogCheckpoint> checkpoints)
      throws IOException {
    OpenFileCache openFiles = new OpenFileCache(1_000);
    long startNanos = System.nanoTime();
    for (int i = 0; i < checkpoints.size(); i++) {
      PartitionLog.restore(disk, directory.resolve("t-" + i), CONFIG, openFiles, checkpoints.get(i))
          .close();
    }
    LOG.info(
        "restored logs: scenario={} logs={} elapsedMs={}",
        scenario,
        checkpoints.size(),
        (System.nanoTime() - startNanos) / 1_000_000);
  }
}
