package io.ottla.benchmarks.nodes;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** Limits processes to a fraction of a CPU each, using Linux cgroups v1. Not thread-safe. */
final class CpuLimit implements AutoCloseable {
  private static final Path ROOT = Path.of("/sys/fs/cgroup/cpu");
  private static final int PERIOD_MICROS = 100_000;

  private final Map<Long, Path> cgroupsByPid = new HashMap<>();

  static boolean isSupported() {
    return Files.isWritable(ROOT.resolve("cgroup.procs"));
  }

  void apply(long pid, double cpus) throws IOException {
    Path cgroup = Files.createDirectory(ROOT.resolve("ottla-" + pid));
    cgroupsByPid.put(pid, cgroup);
    Files.writeString(cgroup.resolve("cgroup.procs"), Long.toString(pid));
    Files.writeString(
        cgroup.resolve("cpu.cfs_quota_us"), Long.toString(Math.round(cpus * PERIOD_MICROS)));
  }

  /** Returns the fraction of scheduler periods in which the processes were throttled. */
  double throttledFraction() throws IOException {
    Map<String, Double> sums = new HashMap<>();
    for (Path cgroup : cgroupsByPid.values()) {
      for (String line : Files.readAllLines(cgroup.resolve("cpu.stat"))) {
        String[] parts = line.split(" ", 2);
        sums.merge(parts[0], Double.valueOf(parts[1]), Double::sum);
      }
    }
    return sums.get("nr_throttled") / sums.get("nr_periods");
  }

  @Override
  public void close() throws IOException {
    for (Map.Entry<Long, Path> cgroup : cgroupsByPid.entrySet()) {
      Files.writeString(ROOT.resolve("cgroup.procs"), cgroup.getKey().toString());
      Files.delete(cgroup.getValue());
    }
  }
}
