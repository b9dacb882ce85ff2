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

/** {@code qa/benchmarks/race}: Ottla and Kafka under the same load, turn by turn. */
@Command(
    name = "race",
    hidden = true, // qa/benchmarks/race downloads Kafka first
    description =
        "Races Ottla against Kafka, three brokers each, turn by turn, and prints medians. The first"
            + " rounds warm all up and do not count.")
public final class RaceBench implements Callable<Integer> {
  private static final Path LINES = Path.of("examples/earthquakes.ndjson");

  @Spec private CommandSpec spec;

  @Option(names = "--kafka", required = true, hidden = true)
  private Path jars = Path.of("");

  @Option(
      names = "--scenario",
      split = ",",
      description =
          "May be repeated. Default: all, which are produce-100, produce-200, produce-1000,"
              + " produce-json, partitions-30, partitions-300, latency-2000, latency-20000,"
              + " end-to-end, consume, share, transactions, failover, restart.")
  private List<String> scenarios = List.of();

  @Option(
      names = "--entrant",
      split = ",",
      description =
          "kafka, kafka-fsync (log.flush.interval.messages=1), ottla (Kafka's client) or ottla-http"
              + " (Ottla's own client). Default: all.")
  private Set<Entrant> entrants = EnumSet.allOf(Entrant.class);

  @Option(
      names = "--rounds",
      converter = PositiveCount.class,
      defaultValue = "3",
      description = "Default: ${DEFAULT-VALUE}.")
  private int rounds;

  @Option(
      names = "--warm-up",
      defaultValue = "3",
      description =
          "Rounds of the first scenario that do not count. Others have one. Java compiles the code"
              + " of three brokers for about a minute under load. Default: ${DEFAULT-VALUE}.")
  private int warmUpRounds;

  @Option(
      names = "--seconds",
      defaultValue = "10",
      description = "How long each entrant is loaded in a round, about. Default: ${DEFAULT-VALUE}.")
  private int seconds;

  @Option(
      names = "--kafka-setting",
      description = "NAME=VALUE in the configuration of Kafka's brokers; may be repeated.")
  private Map<String, String> kafkaSettings = Map.of();

  @Option(
      names = "--producer-setting",
      description =
          "NAME=VALUE for Kafka's producer, whichever system it loads, such as batch.size=131072;"
              + " may be repeated.")
  private List<String> producerSettings = List.of();

  private static List<RaceScenario> all() throws IOException {
    Path home = Path.of(System.getProperty("ottla.home", "."));
    Path lines = home.resolve(LINES);
    int lineBytes = (int) (Files.size(lines) / Files.readAllLines(lines).size());
    return List.of(
        new FullSpeed("produce-100", Produce.letters(100), 3),
        new FullSpeed("produce-200", Produce.letters(200), 3),
        new TransactionRace("transactions", 200),
        new FullSpeed("produce-1000", Produce.letters(1_000), 3),
        new FullSpeed("produce-json", new Produce(lineBytes, lines, -1, 5, 0), 3),
        new FullSpeed("partitions-30", Produce.letters(200), 30),
        new FullSpeed("partitions-300", Produce.letters(200), 300),
        new FixedRate("latency-2000", 2_000),
        new FixedRate("latency-20000", 20_000),
        new EndToEnd("end-to-end"),
        new Consume("consume", 1_000_000),
        new ShareRace("share", 1_000_000),
        new OutageRace("failover", false),
        new OutageRace("restart", true));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    Map<String, RaceScenario> known = new LinkedHashMap<>();
    all().forEach(scenario -> known.put(scenario.name(), scenario));
    for (String name : scenarios) {
      if (!known.containsKey(name)) {
        throw new ParameterException(
            spec.commandLine(), "there is no scenario " + name + " among " + known.keySet());
      }
    }
    known.keySet().removeIf(name -> !scenarios.isEmpty() && !scenarios.contains(name));

    Path parent = Files.createDirectories(Path.of("ottla-data").toAbsolutePath());
    Path directory = Files.createTempDirectory(parent, "race-");
    boolean withKafka = entrants.stream().anyMatch(Entrant::isKafka);
    boolean withOttla = !entrants.stream().allMatch(Entrant::isKafka);
    Path home = Path.of(System.getProperty("ottla.home", "."));
    try (KafkaBrokers kafka =
            withKafka ? KafkaBrokers.start(jars, directory.resolve("kafka"), kafkaSettings) : null;
        OttlaBrokers ottla =
            withOttla ? OttlaBrokers.start(home, directory.resolve("ottla")) : null) {
      Track track = new Track(jars, kafka, ottla, Duration.ofSeconds(seconds), producerSettings);
      int uncounted = warmUpRounds;
      for (RaceScenario scenario : known.values()) {
        race(track, scenario, uncounted);
        uncounted = 1;
      }
    }
    delete(directory);
    return 0;
  }

  private void race(Track track, RaceScenario scenario, int uncounted)
      throws IOException, InterruptedException {
    Scores scores = new Scores(scenario.name());
    List<Entrant> order = new ArrayList<>(entrants);
    for (int round = 1 - uncounted; round <= rounds; round++) {
      for (Entrant entrant : order) {
        Map<String, Double> figures = scenario.run(track, entrant);
        track.system(entrant).checkAlive();
        System.err.printf("%s round %d %s %s%n", scenario.name(), round, entrant, figures);
        if (round > 0) {
          scores.add(entrant, figures);
        }
      }
      // Who begins changes, as the next one may find a warmer machine.
      Collections.rotate(order, 1);
    }
    scores.print(List.copyOf(entrants), System.out);
  }

  private static void delete(Path directory) throws IOException {
    try (Stream<Path> paths = Files.walk(directory)) {
      for (Path path : paths.sorted(Collections.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }
}
