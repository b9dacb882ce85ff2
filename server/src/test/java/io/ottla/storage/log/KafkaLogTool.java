package io.ottla.storage.log;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.kafka.tools.DumpLogSegments;

/** Runs Kafka's {@code DumpLogSegments} tool in this process. */
final class KafkaLogTool {
  private KafkaLogTool() {}

  /**
   * Returns the lines of a dump that report an error. Ignores the spurious offset gap that the tool
   * reports for every file that does not start at offset 0.
   */
  static List<String> errorLines(String output) {
    return output
        .lines()
        .filter(line ->
            line.startsWith("Found ")
                || line.startsWith("Mismatches in")
                || line.startsWith("The following indexed offsets are not found")
                || line.contains("isvalid: false")
                || (line.contains(" is followed by ") && !line.startsWith("  -1 is followed by ")))
        .toList();
  }

  /**
   * Runs the tool on the files in a log directory that have one of the given suffixes, and returns
   * its combined stdout and stderr.
   */
  static synchronized String dump(Path directory, List<String> suffixes, String... options)
      throws Exception {
    String files;
    try (var paths = Files.list(directory)) {
      files =
          paths
              .map(Path::toString)
              .filter(name -> suffixes.stream().anyMatch(name::endsWith))
              .sorted()
              .collect(Collectors.joining(","));
    }
    List<String> arguments = new ArrayList<>(List.of("--files", files));
    arguments.addAll(Arrays.asList(options));
    PrintStream stdout = System.out;
    PrintStream stderr = System.err;
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    System.setOut(captureCurrentThread(output, stdout));
    System.setErr(captureCurrentThread(output, stderr));
    try {
      DumpLogSegments.main(arguments.toArray(String[]::new));
    } finally {
      System.setOut(stdout);
      System.setErr(stderr);
    }
    return output.toString(StandardCharsets.UTF_8);
  }

  /**
   * Returns a stream that leaves the output of other threads, such as concurrent tests, in the
   * original stream.
   */
  private static PrintStream captureCurrentThread(OutputStream capture, OutputStream original) {
    Thread owner = Thread.currentThread();
    OutputStream byThread =
        new OutputStream() {
          @Override
          public void write(int b) throws IOException {
            write(new byte[] {(byte) b}, 0, 1);
          }

          @Override
          public void write(byte[] bytes, int offset, int length) throws IOException {
            (owner.equals(Thread.currentThread()) ? capture : original)
                .write(bytes, offset, length);
          }
        };
    return new PrintStream(byThread, true, StandardCharsets.UTF_8);
  }
}
