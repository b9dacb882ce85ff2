package io.ottla.cli.dump;

import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.ConsoleCommand;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.platform.disk.Disk.OpenMode;
import io.ottla.platform.disk.DiskFile;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordScanner;
import io.ottla.storage.segment.SegmentVerifier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code ./ottla dump}: prints the events of segment files. */
@Command(
    name = "dump",
    description = {
      "Prints the events of a log file as JSON lines, without a server.",
      "A corrupt batch is reported on standard error and skipped, and the exit code is then 1. The"
          + " output includes the events of aborted transactions, and deleted events that have not"
          + " been erased yet.",
      "Stability: experimental."
    })
public final class DumpCommand extends ConsoleCommand {
  /** The end of the name of a directory with an id log. */
  private static final Pattern ID_LOG = Pattern.compile("-\\d+\\.ids(\\.[0-9a-f-]{36}[.\\w]*)?$");

  @Parameters(
      paramLabel = "FILE",
      arity = "1..*",
      description = "Log files, such as ottla-data/main/broker-1/topics/orders-0/*.log.")
  private List<Path> files;

  private boolean foundCorruption;

  @Override
  public Integer call() throws IOException {
    for (Path path : files) {
      if (Files.isDirectory(path)) {
        throw CommandFailure.usage(path + " is a directory; name the *.log files of a partition");
      }
      if (!Files.exists(path)) {
        throw CommandFailure.notFound("no such file: " + path);
      }
      if (ID_LOG.matcher(path.toAbsolutePath().getParent().toString()).find()) {
        throw CommandFailure.usage(path + " holds hashes of ids, and no events; leave it out");
      }
      if (!Files.isRegularFile(path)) {
        throw CommandFailure.usage(path + " is not a regular file; save its content in one first");
      }
    }
    for (Path path : files) {
      try (DiskFile file = new SystemDisk().open(path, OpenMode.READ)) {
        dump(path, SegmentVerifier.ofFile(file, path));
      }
    }
    return foundCorruption ? ExitCode.FAILED : ExitCode.OK;
  }

  private void dump(Path path, SegmentVerifier batches) throws IOException {
    while (batches.next()) {
      if (!batches.isIntact()) {
        reportCorruption(path, batches, batches.corruptRange().reason());
        continue;
      }
      if (batches.batch().baseOffset() != batches.offset()) {
        reportUnexpectedOffset(path, batches);
      }
      try {
        RecordScanner records = batches.batch().scanner();
        while (records.next()) {
          console().printLine(RecordJson.of(records.record()));
        }
      } catch (CorruptBatchException e) {
        reportCorruption(path, batches, String.valueOf(e.getMessage()));
      }
    }
  }

  private void reportUnexpectedOffset(Path path, SegmentVerifier batches) {
    foundCorruption = true;
    console().flush();
    console()
        .printMessage(
            "%s: the batch at position %s starts at offset %s instead of %s"
                .formatted(
                    path, batches.positionBytes(), batches.batch().baseOffset(), batches.offset()));
  }

  private void reportCorruption(Path path, SegmentVerifier range, String reason) {
    foundCorruption = true;
    console().flush();
    boolean isEntireFile =
        range.positionBytes() == 0 && range.nextOffset() == SegmentVerifier.UNKNOWN_END;
    if (isEntireFile && !path.toString().endsWith(".log")) {
      console().printMessage(path + " is not a log file: it has no intact batch");
      return;
    }
    String offsets =
        range.nextOffset() == SegmentVerifier.UNKNOWN_END || range.nextOffset() <= range.offset()
            ? "offsets from " + range.offset()
            : "offsets " + range.offset() + " to " + (range.nextOffset() - 1);
    console()
        .printMessage(
            "%s: skipped %s corrupt bytes at position %s (%s): %s"
                .formatted(
                    path,
                    range.nextPositionBytes() - range.positionBytes(),
                    range.positionBytes(),
                    offsets,
                    reason));
  }
}
