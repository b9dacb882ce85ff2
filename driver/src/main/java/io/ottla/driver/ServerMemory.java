package io.ottla.driver;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The memory usage of a server process after garbage collection. Immutable.
 *
 * @param heapBytes the total size of reachable objects
 * @param residentBytes the resident set size of the process
 */
public record ServerMemory(long heapBytes, long residentBytes) {
  /** Matches the last line of a class histogram: the total instance count and bytes. */
  private static final Pattern TOTAL = Pattern.compile("(?m)^Total +\\d+ +(\\d+)");

  /**
   * Matches histogram lines for filler objects, which the collector leaves in place of dead
   * objects.
   */
  private static final Pattern FILLERS =
      Pattern.compile("(?m)^ *\\d+: +\\d+ +(\\d+) +\\S*jdk\\.internal\\.vm\\.Filler");

  /**
   * Measures a process after two collections, since the first may retain objects that another
   * thread was about to release. Counts only live objects, so concurrent allocation does not
   * inflate the result.
   */
  public static ServerMemory measure(long pid) throws IOException, InterruptedException {
    String id = Long.toString(pid);
    long heapBytes = totalBytes(histogram(id));
    long residentKilobytes = Long.parseLong(run(List.of("ps", "-o", "rss=", "-p", id)).strip());
    return new ServerMemory(heapBytes, residentKilobytes << 10);
  }

  /** Measures the heap like {@link #measure}, unless the class has a live instance. */
  public static OptionalLong heapBytesUnlessLive(long pid, Class<?> type)
      throws IOException, InterruptedException {
    String histogram = histogram(Long.toString(pid));
    return histogram.lines().anyMatch(line -> line.endsWith(" " + type.getName()))
        ? OptionalLong.empty()
        : OptionalLong.of(totalBytes(histogram));
  }

  private static String histogram(String pid) throws IOException, InterruptedException {
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    run(List.of(jcmd, pid, "GC.run"));
    return run(List.of(jcmd, pid, "GC.class_histogram"));
  }

  /** Returns the total bytes in a {@code jcmd} class histogram, excluding filler objects. */
  static long totalBytes(String histogram) throws IOException {
    Matcher total = TOTAL.matcher(histogram);
    if (!total.find()) {
      throw new IOException("no total in the jcmd class histogram: " + histogram);
    }
    long fillerBytes =
        FILLERS
            .matcher(histogram)
            .results()
            .mapToLong(filler -> Long.parseLong(filler.group(1)))
            .sum();
    return Long.parseLong(total.group(1)) - fillerBytes;
  }

  private static String run(List<String> command) throws IOException, InterruptedException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (process.waitFor() != 0) {
      throw new IOException(command + " failed: " + output);
    }
    return output;
  }
}
