package io.ottla.storage.log;

import java.io.ByteArrayOutputStream;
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
        .filter(
            line ->
                line.startsWith("Found ")
                    || line.startsWith("Mismatches in")
                    || line.startsWith("The following indexed offsets are not found")
                    || line.contains("isvalid: false")
                    || (line.contains(" is followed by ")
                        && !line.startsWith("  -1 is followed by ")))
        .toList();
  }

  /**
   * Runs the tool on the files in a log directory that have one of the given suffixes, and returns
   * its combined stdout and stderr.
   */
  static String dump(Path directory, List<String> suffixes, String... options) throws Exception {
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
    PrintStream capture = new PrintStream(output, true, StandardCharsets.UTF_8);
    System.setOut(capture);
    System.setErr(capture);
    try {
      DumpLogSegments.main(arguments.toArray(String[]::new));
    } finally {
      System.setOut(stdout);
      System.setErr(stderr);
    }
    return output.toString(StandardCharsets.UTF_8);
  }
}
