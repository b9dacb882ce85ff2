package io.ottla.testkit;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The memory of a server's process after a garbage collection. Immutable.
 *
 * @param heapBytes the used part of the heap, which holds reachable objects
 * @param residentBytes the resident memory of the whole process
 */
public record ServerMemory(long heapBytes, long residentBytes) {
  /** The last line of a histogram: the numbers of all objects and of their bytes. */
  private static final Pattern TOTAL = Pattern.compile("(?m)^Total +\\d+ +(\\d+)");

  /** A line of a histogram for the gaps that dead objects have left. */
  private static final Pattern GAPS =
      Pattern.compile("(?m)^ *\\d+: +\\d+ +(\\d+) +\\S*jdk\\.internal\\.vm\\.Filler");

  /**
   * Measures a process after two collections, since one may leave objects that another thread was
   * about to release. Only objects that are in use count, and not what the process allocates
   * meanwhile.
   */
  public static ServerMemory of(long pid) throws IOException, InterruptedException {
    String id = Long.toString(pid);
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    run(List.of(jcmd, id, "GC.run"));
    long heapBytes = totalBytes(run(List.of(jcmd, id, "GC.class_histogram")));
    long residentKilobytes = Long.parseLong(run(List.of("ps", "-o", "rss=", "-p", id)).strip());
    return new ServerMemory(heapBytes, residentKilobytes << 10);
  }

  /** Returns the bytes of all objects that a histogram of {@code jcmd} counts, without the gaps. */
  static long totalBytes(String histogram) throws IOException {
    Matcher total = TOTAL.matcher(histogram);
    if (!total.find()) {
      throw new IOException("jcmd does not say how much of the heap is used: " + histogram);
    }
    long gapBytes =
        GAPS.matcher(histogram).results().mapToLong(gap -> Long.parseLong(gap.group(1))).sum();
    return Long.parseLong(total.group(1)) - gapBytes;
  }

  private static String run(List<String> command) throws IOException, InterruptedException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (process.waitFor() != 0) {
      throw new IOException(command + " failed: " + printed);
    }
    return printed;
  }
}
