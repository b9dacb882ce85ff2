package io.ottla.benchmarks.race;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class ResourceUsageTest {
  @Test
  void exitedThreadDoesNotCancelTheSwitchesOfOthers() {
    var before =
        new ResourceUsage(
            0, Duration.ofSeconds(1), Duration.ZERO, Map.of("1", 10L, "2", 9_000L), Map.of(), 0);
    var after =
        new ResourceUsage(
            2_000_000_000,
            Duration.ofSeconds(2),
            Duration.ZERO,
            Map.of("1", 40L, "3", 10L),
            Map.of(),
            2_048);

    assertThat(after.since(before, 1_000))
        .isEqualTo(
            Map.of(
                Metric.SWITCHES,
                20.0,
                Metric.CPU,
                50.0,
                Metric.CPU_PER_RECORD,
                1_000.0,
                Metric.MEMORY,
                2.0));
  }

  @Test
  void compilerTimeIsSubtractedFromTheCpuPerRecord() {
    var before =
        new ResourceUsage(0, Duration.ZERO, Duration.ZERO, Map.of(), Map.of("1", 100_000_000L), 0);
    var after =
        new ResourceUsage(
            2_000_000_000,
            Duration.ofSeconds(1),
            Duration.ZERO,
            Map.of(),
            Map.of("1", 500_000_000L),
            0);

    assertThat(after.since(before, 1_000))
        .containsEntry(Metric.COMPILER_CPU, 20.0)
        .containsEntry(Metric.CPU_PER_RECORD, 1_000.0)
        .containsEntry(Metric.CPU_PER_RECORD_WITHOUT_COMPILER, 600.0);
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void serverWithOneProcessCountsOnlyItsShareOfSharedPages() throws IOException {
    Process server = new ProcessBuilder("sh", "-c", "echo; read line").start();
    try {
      assertThat(server.getInputStream().read()).isEqualTo('\n');
      String status = Files.readString(Path.of("/proc/" + server.pid() + "/status"));
      long resident = Long.parseLong(status.replaceFirst("(?s).*VmRSS:\\s+(\\d+).*", "$1"));

      ResourceUsage usage = ResourceUsage.read(List.of(server.toHandle()));

      // It shares the C library with this process.
      assertThat(usage.residentKibibytes()).isPositive().isLessThan(resident);
    } finally {
      server.destroyForcibly();
    }
  }
}
