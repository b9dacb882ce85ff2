package io.ottla.benchmarks.nodes;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * Holds each of some processes to a part of a processor, by version 1 of Linux' cgroups. One owner.
 */
final class CpuLimit implements AutoCloseable {
  private static final Path ROOT = Path.of("/sys/fs/cgroup/cpu");
  private static final int PERIOD_MICROS = 100_000;

  private final Map<Long, Path> groups = new HashMap<>();

  static boolean isPossible() {
    return Files.isWritable(ROOT.resolve("cgroup.procs"));
  }

  void hold(long pid, double processors) throws IOException {
    Path group = Files.createDirectory(ROOT.resolve("ottla-" + pid));
    groups.put(pid, group);
    Files.writeString(group.resolve("cgroup.procs"), Long.toString(pid));
    Files.writeString(
        group.resolve("cpu.cfs_quota_us"), Long.toString(Math.round(processors * PERIOD_MICROS)));
  }

  /** Returns the part of all periods in which the processes had to wait. */
  double throttled() throws IOException {
    Map<String, Double> sums = new HashMap<>();
    for (Path group : groups.values()) {
      for (String line : Files.readAllLines(group.resolve("cpu.stat"))) {
        String[] parts = line.split(" ", 2);
        sums.merge(parts[0], Double.valueOf(parts[1]), Double::sum);
      }
    }
    return sums.get("nr_throttled") / sums.get("nr_periods");
  }

  @Override
  public void close() throws IOException {
    for (Map.Entry<Long, Path> group : groups.entrySet()) {
      Files.writeString(ROOT.resolve("cgroup.procs"), group.getKey().toString());
      Files.delete(group.getValue());
    }
  }
}
