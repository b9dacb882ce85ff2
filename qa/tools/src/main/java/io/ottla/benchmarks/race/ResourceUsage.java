package io.ottla.benchmarks.race;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The counters of the server processes and their descendants at one instant, as described in
 * proc(5). Immutable.
 *
 * @param nanos when they were read, by {@link System#nanoTime}
 * @param clientCpu CPU time of this process, which generates the load
 * @param switchesByThread voluntary and involuntary context switches, by thread id
 * @param compilerNanosByThread CPU time of the JIT compiler, by thread id; empty without a JVM
 */
record ResourceUsage(
    long nanos,
    Duration cpu,
    Duration clientCpu,
    Map<String, Long> switchesByThread,
    Map<String, Long> compilerNanosByThread,
    long residentKibibytes) {
  private static final Pattern SWITCHES = Pattern.compile("ctxt_switches:\\s+(\\d+)");
  private static final Pattern PROPORTIONAL = Pattern.compile("(?m)^Pss:\\s+(\\d+)");

  static ResourceUsage read(List<ProcessHandle> servers) throws IOException {
    Map<String, Long> switches = new HashMap<>();
    Map<String, Long> compilerNanos = new HashMap<>();
    long residentKibibytes = 0;
    Duration cpu = Duration.ZERO;
    for (ProcessHandle server : servers) {
      List<ProcessHandle> family = Stream.concat(Stream.of(server), server.descendants()).toList();
      for (ProcessHandle member : family) {
        Path process = Path.of("/proc", Long.toString(member.pid()));
        try {
          cpu = cpu.plus(cpuTimeWithEndedChildren(process));
          // Shared pages, such as the buffers of PostgreSQL's processes, must count only once.
          residentKibibytes += sumFields(process.resolve("smaps_rollup"), PROPORTIONAL);
          readThreads(process, switches, compilerNanos);
        } catch (IOException e) {
          // A descendant may exit at any time, and counts as alive until its parent has reaped it.
          if (member.equals(server)) {
            throw e;
          }
        }
      }
    }
    return new ResourceUsage(
        System.nanoTime(),
        cpu,
        cpuTime(ProcessHandle.current()),
        Map.copyOf(switches),
        Map.copyOf(compilerNanos),
        residentKibibytes);
  }

  private static void readThreads(
      Path process, Map<String, Long> switches, Map<String, Long> compilerNanos)
      throws IOException {
    try (DirectoryStream<Path> threads = Files.newDirectoryStream(process.resolve("task"))) {
      for (Path thread : threads) {
        try {
          String id = thread.getFileName().toString();
          switches.put(id, sumFields(thread.resolve("status"), SWITCHES));
          if (Files.readString(thread.resolve("comm")).contains("Compiler")) {
            String schedstat = Files.readString(thread.resolve("schedstat"));
            compilerNanos.put(id, Long.parseLong(schedstat.split(" ", -1)[0]));
          }
        } catch (IOException e) {
          // The thread has exited.
        }
      }
    }
  }

  /** Sums the fields utime, stime, cutime and cstime, which count hundredths of a second. */
  private static Duration cpuTimeWithEndedChildren(Path process) throws IOException {
    String stat = Files.readString(process.resolve("stat"));
    String[] afterName = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    return Duration.ofMillis(
        10 * Arrays.stream(afterName, 11, 15).mapToLong(Long::parseLong).sum());
  }

  static Duration cpuTime(ProcessHandle process) {
    return process.info().totalCpuDuration().orElseThrow();
  }

  private static long sumFields(Path file, Pattern field) throws IOException {
    return field
        .matcher(Files.readString(file))
        .results()
        .mapToLong(match -> Long.parseLong(match.group(1)))
        .sum();
  }

  double secondsSince(ResourceUsage before) {
    return (nanos - before.nanos) / 1e9;
  }

  /**
   * Returns the usage since an earlier reading, in a modifiable map. The context switches and
   * compiler time of threads that have exited in the meantime are not counted.
   *
   * @param records the number of records processed in that time, which may be 0
   */
  Map<Metric, Double> since(ResourceUsage before, long records) {
    long switches = growth(before.switchesByThread, switchesByThread);
    double cpuNanos = cpu.minus(before.cpu).toNanos();
    Map<Metric, Double> metrics = new EnumMap<>(Metric.class);
    metrics.put(Metric.CPU, 100 * cpuNanos / (nanos - before.nanos));
    metrics.put(Metric.SWITCHES, switches / secondsSince(before));
    metrics.put(Metric.MEMORY, residentKibibytes / 1024.0);
    if (records > 0) {
      metrics.put(Metric.CPU_PER_RECORD, cpuNanos / 1e3 / records);
    }
    if (!compilerNanosByThread.isEmpty()) {
      long compilerNanos = growth(before.compilerNanosByThread, compilerNanosByThread);
      metrics.put(Metric.COMPILER_CPU, 100.0 * compilerNanos / (nanos - before.nanos));
      if (records > 0) {
        metrics.put(
            Metric.CPU_PER_RECORD_WITHOUT_COMPILER, (cpuNanos - compilerNanos) / 1e3 / records);
      }
    }
    return metrics;
  }

  private static long growth(Map<String, Long> before, Map<String, Long> after) {
    return after.entrySet().stream()
        .mapToLong(thread -> thread.getValue() - before.getOrDefault(thread.getKey(), 0L))
        .sum();
  }

  /** Returns the CPU usage of this process since an earlier reading, in percent of a core. */
  double clientCpuPercentSince(ResourceUsage before) {
    return 100.0 * clientCpu.minus(before.clientCpu).toNanos() / (nanos - before.nanos);
  }
}
