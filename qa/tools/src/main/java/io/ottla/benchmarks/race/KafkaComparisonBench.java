package io.ottla.benchmarks.race;

import io.ottla.benchmarks.load.PositiveCount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * {@code qa/benchmarks/race}: compares Ottla and Kafka under the same load, in alternating runs.
 */
@Command(
    name = "race",
    hidden = true, // qa/benchmarks/race downloads Kafka first
    description =
        "Compares Ottla with Kafka, with three brokers each, in alternating runs. Prints the"
            + " medians, excluding warm-up rounds.")
public final class KafkaComparisonBench implements Callable<Integer> {
  private static final Path PAYLOAD_FILE = Path.of("examples/earthquakes.ndjson");

  @Spec private CommandSpec spec;

  @Option(names = "--kafka", required = true, hidden = true)
  private Path jars = Path.of("");

  @Option(
      names = "--scenario",
      split = ",",
      description =
          "Scenario to run: produce-100, produce-200, produce-1000, produce-json, partitions-30,"
              + " partitions-300, latency-2000, latency-20000, end-to-end, consume, share,"
              + " transactions, failover or restart. May be repeated. Default: all.")
  private List<String> scenarios = List.of();

  @Option(
      names = "--entrant",
      split = ",",
      description =
          "Setups to compare: kafka, kafka-fsync (log.flush.interval.messages=1), ottla (with"
              + " the Kafka client) or ottla-http (with the Ottla client). Default: all.")
  private Set<BenchSetup> setups = EnumSet.allOf(BenchSetup.class);

  @Option(
      names = "--rounds",
      converter = PositiveCount.class,
      defaultValue = "3",
      description = "Number of measured rounds. Default: ${DEFAULT-VALUE}.")
  private int rounds;

  @Option(
      names = "--warm-up",
      defaultValue = "3",
      description =
          "Warm-up rounds for the first scenario; later scenarios have one. JIT compilation in"
              + " three brokers takes about a minute under load. Default: ${DEFAULT-VALUE}.")
  private int warmUpRounds;

  @Option(
      names = "--seconds",
      defaultValue = "10",
      description =
          "Approximate run time per setup and round, in seconds. Default: ${DEFAULT-VALUE}.")
  private int seconds;

  @Option(
      names = "--kafka-setting",
      description = "Kafka broker setting, as NAME=VALUE. May be repeated.")
  private Map<String, String> kafkaSettings = Map.of();

  @Option(
      names = "--producer-setting",
      description =
          "Kafka producer setting for both systems, as NAME=VALUE, such as batch.size=131072."
              + " May be repeated.")
  private List<String> producerSettings = List.of();

  private static List<ComparisonScenario> allScenarios() throws IOException {
    Path ottlaHome = Path.of(System.getProperty("ottla.home", "."));
    Path payloadFile = ottlaHome.resolve(PAYLOAD_FILE);
    int lineBytes = (int) (Files.size(payloadFile) / Files.readAllLines(payloadFile).size());
    return List.of(
        new ThroughputScenario("produce-100", ProducerLoad.randomValues(100), 3),
        new ThroughputScenario("produce-200", ProducerLoad.randomValues(200), 3),
        new TransactionScenario("transactions", 200),
        new ThroughputScenario("produce-1000", ProducerLoad.randomValues(1_000), 3),
        new ThroughputScenario(
            "produce-json", new ProducerLoad(lineBytes, payloadFile, -1, 5, 0), 3),
        new ThroughputScenario("partitions-30", ProducerLoad.randomValues(200), 30),
        new ThroughputScenario("partitions-300", ProducerLoad.randomValues(200), 300),
        new FixedRateScenario("latency-2000", 2_000),
        new FixedRateScenario("latency-20000", 20_000),
        new EndToEndScenario("end-to-end"),
        new ConsumeScenario("consume", 1_000_000),
        new ShareGroupScenario("share", 1_000_000),
        new OutageScenario("failover", false),
        new OutageScenario("restart", true));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    Map<String, ComparisonScenario> scenariosByName = new LinkedHashMap<>();
    allScenarios().forEach(scenario -> scenariosByName.put(scenario.name(), scenario));
    for (String name : scenarios) {
      if (!scenariosByName.containsKey(name)) {
        throw new ParameterException(
            spec.commandLine(),
            "unknown scenario " + name + "; expected one of " + scenariosByName.keySet());
      }
    }
    scenariosByName.keySet().removeIf(name -> !scenarios.isEmpty() && !scenarios.contains(name));

    Path parent = Files.createDirectories(Path.of("ottla-data").toAbsolutePath());
    Path directory = Files.createTempDirectory(parent, "race-");
    boolean withKafka = setups.stream().anyMatch(BenchSetup::isKafka);
    boolean withOttla = !setups.stream().allMatch(BenchSetup::isKafka);
    Path ottlaHome = Path.of(System.getProperty("ottla.home", "."));
    try (KafkaBrokers kafka =
            withKafka ? KafkaBrokers.start(jars, directory.resolve("kafka"), kafkaSettings) : null;
        OttlaBrokers ottla =
            withOttla ? OttlaBrokers.start(ottlaHome, directory.resolve("ottla")) : null) {
      ComparisonHarness harness =
          new ComparisonHarness(jars, kafka, ottla, Duration.ofSeconds(seconds), producerSettings);
      int discardedRounds = warmUpRounds;
      for (ComparisonScenario scenario : scenariosByName.values()) {
        runScenario(harness, scenario, discardedRounds);
        discardedRounds = 1;
      }
    }
    deleteRecursively(directory);
    return 0;
  }

  private void runScenario(
      ComparisonHarness harness, ComparisonScenario scenario, int discardedRounds)
      throws IOException, InterruptedException {
    ScenarioResults results = new ScenarioResults(scenario.name());
    List<BenchSetup> order = new ArrayList<>(setups);
    for (int round = 1 - discardedRounds; round <= rounds; round++) {
      for (BenchSetup setup : order) {
        Map<String, Double> metrics = scenario.run(harness, setup);
        harness.system(setup).checkAlive();
        System.err.printf("%s round %d %s %s%n", scenario.name(), round, setup, metrics);
        if (round > 0) {
          results.add(setup, metrics);
        }
      }
      // Rotate the order, because later runs may benefit from a warmer machine.
      Collections.rotate(order, 1);
    }
    results.print(List.copyOf(setups), System.out);
  }

  private static void deleteRecursively(Path directory) throws IOException {
    try (Stream<Path> paths = Files.walk(directory)) {
      for (Path path : paths.sorted(Collections.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }
}
