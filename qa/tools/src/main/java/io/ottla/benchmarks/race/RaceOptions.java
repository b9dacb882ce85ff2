package io.ottla.benchmarks.race;

import io.ottla.benchmarks.load.PositiveCount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Option;

/** The options that determine how each entrant is measured. */
final class RaceOptions {
  /** The root of this checkout. */
  static final Path HOME = Path.of(System.getProperty("ottla.home", "."));

  private static final int DEFAULT_JOBS_PER_SECOND = 100;
  private static final int DEFAULT_PARTITIONS = 4_000;

  @Option(names = "--kafka", required = true, hidden = true)
  Path kafkaJars = Path.of("");

  @Option(
      names = "--rounds",
      converter = PositiveCount.class,
      defaultValue = "3",
      description = "Number of measured rounds per scenario. Default: ${DEFAULT-VALUE}.")
  int rounds;

  @Option(
      names = "--seconds",
      converter = PositiveCount.class,
      defaultValue = "7",
      description = "Duration of a round, or the time before a fault. Default: ${DEFAULT-VALUE}.")
  int seconds;

  @Option(
      names = "--warm-up",
      paramLabel = "<seconds>",
      converter = PositiveCount.class,
      defaultValue = "30",
      description =
          "Warm-up time for the first load on each protocol. Later loads get at most 5 seconds."
              + " Default: ${DEFAULT-VALUE}.")
  int warmUpSeconds;

  @Option(
      names = "--job-rate",
      converter = PositiveCount.class,
      description = "Jobs per second in job-delay*, wait-* and tail-*. Default: ${DEFAULT-VALUE}.")
  int jobsPerSecond = DEFAULT_JOBS_PER_SECOND;

  @Option(
      names = "--partitions",
      converter = PositiveCount.class,
      description = "Number of partitions in many-partitions. Default: ${DEFAULT-VALUE}.")
  int partitions = DEFAULT_PARTITIONS;

  /** Shortens the scenario {@code first-minute}, to test the benchmark itself. */
  @Option(
      names = "--first-minute-seconds",
      converter = PositiveCount.class,
      defaultValue = "60",
      hidden = true)
  int firstMinuteSeconds;

  @Option(
      names = "--launcher",
      description =
          "The ottla script of the checkout or installation to measure. Default: that of this"
              + " checkout.")
  Path launcher = HOME.resolve("ottla");

  @Option(
      names = "--kafka-heap",
      paramLabel = "<options>",
      defaultValue = "-Xms1G -Xmx1G",
      description =
          "Heap options of each Kafka broker. Default: ${DEFAULT-VALUE}, as in Kafka's start"
              + " script.")
  String kafkaHeap = "";

  @Option(
      names = "--kafka-setting",
      paramLabel = "NAME=VALUE",
      description = "Kafka broker setting. May be repeated.")
  Map<String, String> kafkaSettings = Map.of();

  @Option(
      names = "--producer-setting",
      paramLabel = "NAME=VALUE",
      description =
          "Kafka producer setting for all entrants, such as batch.size=131072. May be repeated.")
  Map<String, String> producerSettings = Map.of();

  /** Returns the launcher's own Java client, because a server may reject a newer one's requests. */
  List<String> clientJars() throws IOException {
    List<String> jars = new ArrayList<>();
    for (String name : List.of("cli/target/lib", "lib")) {
      Path directory = launcher.toRealPath().resolveSibling(name);
      if (Files.isDirectory(directory)) {
        try (var found = Files.newDirectoryStream(directory, "ottla-client-*.jar")) {
          found.forEach(jar -> jars.add(jar.toString()));
        }
      }
    }
    return jars;
  }

  /** Returns one line with the conditions of a run that starts now. */
  String describeRun() {
    return "Measured on %s with %s cores, Java %s and %s (%s)"
            .formatted(
                LocalDate.now(ZoneOffset.UTC),
                Runtime.getRuntime().availableProcessors(),
                Runtime.version().feature(),
                kafkaJars.getFileName(),
                kafkaHeap)
        + ", in %s rounds of %s s.".formatted(rounds, seconds)
        + (jobsPerSecond == DEFAULT_JOBS_PER_SECOND ? "" : " Jobs/s: " + jobsPerSecond + ".")
        + (partitions == DEFAULT_PARTITIONS ? "" : " Partitions: " + partitions + ".")
        + (kafkaSettings.isEmpty() ? "" : " Kafka settings: " + kafkaSettings + ".")
        + (producerSettings.isEmpty() ? "" : " Producer settings: " + producerSettings + ".");
  }
}
