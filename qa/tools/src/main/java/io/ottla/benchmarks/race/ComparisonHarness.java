package io.ottla.benchmarks.race;

import io.ottla.benchmarks.race.JavaProgram.ProgramResult;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds the running systems under test and launches load generators against them. Not thread-safe.
 */
final class ComparisonHarness {
  private static final Duration LOAD_TIMEOUT = Duration.ofMinutes(10);

  private final Path jars;
  private final @Nullable SystemUnderTest kafka;
  private final @Nullable OttlaBrokers ottla;
  private final Set<String> createdTopics = new HashSet<>();
  private final Duration runTime;
  private final List<String> producerSettings;

  /**
   * Creates a harness.
   *
   * @param jars directory with the jars of the Kafka release, which contain its tools
   * @param kafka the Kafka cluster, or null if no setup uses it
   * @param ottla the Ottla cluster, or null if no setup uses it
   * @param runTime approximate duration of one run
   * @param producerSettings {@code NAME=VALUE} overrides for every Kafka producer
   */
  ComparisonHarness(
      Path jars,
      @Nullable SystemUnderTest kafka,
      @Nullable OttlaBrokers ottla,
      Duration runTime,
      List<String> producerSettings) {
    this.jars = jars;
    this.kafka = kafka;
    this.ottla = ottla;
    this.runTime = runTime;
    this.producerSettings = List.copyOf(producerSettings);
  }

  /**
   * The result and CPU cost of a producer run.
   *
   * @param serverCpu total CPU time of the brokers
   * @param clientCpu CPU time of the producer process, including its startup
   */
  record ProducerRun(ProducerLoad.ProduceResult result, Duration serverCpu, Duration clientCpu) {}

  Duration runTime() {
    return runTime;
  }

  SystemUnderTest system(BenchSetup setup) {
    SystemUnderTest system = setup.isKafka() ? kafka : ottla;
    if (system == null) {
      throw new IllegalStateException(setup + " is not running");
    }
    return system;
  }

  /** Returns the name of the topic for a setup and scenario, creating the topic on first use. */
  String ensureTopic(BenchSetup setup, String scenario, int partitions)
      throws IOException, InterruptedException {
    String name = scenario + "." + setup;
    if (createdTopics.add(name)) {
      system(setup).createTopic(name, partitions, setup == BenchSetup.KAFKA_FSYNC);
    }
    return name;
  }

  /** Returns whether the topic has not been created yet. */
  boolean isNewTopic(String topic) {
    return !createdTopics.contains(topic);
  }

  /**
   * Sends records with the client of the given setup. Throws unless all of them are acknowledged.
   */
  ProducerRun produce(
      BenchSetup setup, String topic, ProducerLoad load, long records, Consumer<String> onLine)
      throws IOException, InterruptedException {
    SystemUnderTest system = system(setup);
    Duration cpuBefore = system.cpuTime();
    ProgramResult programResult;
    if (setup == BenchSetup.OTTLA_HTTP && ottla != null) {
      JavaProgram program =
          new JavaProgram(
              System.getProperty("java.class.path"),
              OttlaProducerPerformance.class.getName(),
              List.of("-Xmx512M", "-XX:+UseG1GC"));
      programResult =
          program.run(
              LOAD_TIMEOUT,
              load.ottlaClientArguments(ottla.url().toString(), topic, records),
              onLine);
    } else {
      List<String> arguments = load.kafkaToolArguments(system.bootstrapServers(), topic, records);
      arguments.addAll(producerSettings); // later values override earlier ones
      programResult = runKafkaTool("ProducerPerformance", arguments, onLine);
    }
    return new ProducerRun(
        ProducerLoad.parseResult(programResult.output()),
        system.cpuTime().minus(cpuBefore),
        programResult.cpuTime());
  }

  /** Runs a Kafka command-line tool. Throws if it fails or times out. */
  ProgramResult runKafkaTool(String name, List<String> arguments, Consumer<String> onLine)
      throws IOException, InterruptedException {
    return JavaProgram.ofKafka(jars, "org.apache.kafka.tools." + name, "-Xmx512M")
        .run(LOAD_TIMEOUT, arguments, onLine);
  }
}
