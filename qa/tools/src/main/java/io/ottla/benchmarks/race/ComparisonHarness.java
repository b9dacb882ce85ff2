package io.ottla.benchmarks.race;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;

/** Runs scenarios against one system, and saves their results as they arrive. Not thread-safe. */
final class ComparisonHarness {
  private static final int MAX_SETTLE_SECONDS = 5;

  /** How a load reaches the servers. Each protocol has its own code for the JVM to compile. */
  enum Protocol {
    KAFKA,
    HTTP,
    JOBS,
    IDLE_WORKERS,
    WAITING_READERS,
    CATCH_UP,
    WEBHOOKS
  }

  /** Measures a workload for about the given time. */
  interface Round {
    Map<Metric, Double> measure(Duration duration) throws IOException, InterruptedException;
  }

  private final SystemUnderTest system;
  private final RaceOptions options;
  private final Path resultsFile;
  private final Set<Protocol> warmProtocols = EnumSet.noneOf(Protocol.class);
  private String scenarioName = "";

  ComparisonHarness(SystemUnderTest system, RaceOptions options, Path resultsFile) {
    this.system = system;
    this.options = options;
    this.resultsFile = resultsFile;
  }

  SystemUnderTest system() {
    return system;
  }

  RaceOptions options() {
    return options;
  }

  String scenarioName() {
    return scenarioName;
  }

  void run(String name, ComparisonScenario scenario) throws IOException, InterruptedException {
    scenarioName = name;
    scenario.run(this);
    system.checkAlive();
  }

  /** Returns the time that a warm system gets to adapt to a new load. */
  Duration settleTime() {
    return Duration.ofSeconds(Math.min(options.warmUpSeconds, MAX_SETTLE_SECONDS));
  }

  /** Returns the time for a load's warm-up, which is long for the first load on a protocol. */
  Duration nextWarmUpTime(Protocol protocol) {
    return warmProtocols.add(protocol) ? Duration.ofSeconds(options.warmUpSeconds) : settleTime();
  }

  /** Runs a discarded round, and then the measured ones. */
  void warmUpAndMeasure(Protocol protocol, Round round) throws IOException, InterruptedException {
    round.measure(nextWarmUpTime(protocol));
    measure(round);
  }

  void measure(Round round) throws IOException, InterruptedException {
    for (int i = 0; i < options.rounds; i++) {
      save(round.measure(Duration.ofSeconds(options.seconds)));
    }
  }

  /**
   * Appends metrics of the current scenario and the servers' age to the results file, and prints
   * them.
   */
  void save(Map<Metric, Double> measured) throws IOException {
    Map<Metric, Double> metrics = new TreeMap<>(measured);
    metrics.put(Metric.AGE, system.age().toMillis() / 1e3);
    Results.append(resultsFile, scenarioName, system.entrant(), metrics);
    StringJoiner line = new StringJoiner(" ", system.entrant() + " " + scenarioName + ": ", "");
    metrics.forEach((metric, value) ->
        line.add(metric.name().toLowerCase(Locale.ROOT) + "=" + Report.format(value)));
    System.err.println(line);
  }

  /**
   * Creates a topic with three partitions that contains at least {@code records} records of 200
   * bytes.
   */
  void fillTopic(String topic, long records) throws IOException, InterruptedException {
    system.topics().ensureExists(topic, SystemUnderTest.BROKERS);
    try (RunningProducer producer =
        RunningProducer.start(this, topic, ProducerLoad.unthrottled(200))) {
      while (producer.acknowledged() < records) {
        Thread.sleep(100);
      }
    }
  }

  /** Runs a Kafka command-line tool against the system, and returns its output. */
  String runKafkaTool(String name, String arguments) throws IOException, InterruptedException {
    String all = "--bootstrap-server " + system.bootstrapServers() + " " + arguments;
    return JavaProgram.ofKafka(options.kafkaJars, "org.apache.kafka.tools." + name, "-Xmx512M")
        .run(List.of(all.split(" ", -1)));
  }
}
