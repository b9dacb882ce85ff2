package io.ottla.benchmarks.race;

import io.ottla.benchmarks.race.JavaProgram.Ended;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The running systems, and the programs that load them. One owner at a time. */
final class Track {
  private static final Duration LOAD_LIMIT = Duration.ofMinutes(10);

  private final Path jars;
  private final @Nullable Contestant kafka;
  private final @Nullable OttlaBrokers ottla;
  private final Set<String> topics = new HashSet<>();
  private final Duration runTime;
  private final List<String> producerSettings;

  /**
   * Creates a track.
   *
   * @param jars the directory with the jars of Kafka's release, for its tools
   * @param kafka null if no entrant needs it
   * @param ottla null if no entrant needs it
   * @param runTime how long one entrant is loaded at a time, about
   * @param producerSettings {@code NAME=VALUE} for each of Kafka's producers
   */
  Track(
      Path jars,
      @Nullable Contestant kafka,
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
   * A load's result.
   *
   * @param serverCpu the processor time that all brokers took
   * @param loadCpu the processor time that the loading program took, with its start
   */
  record Loaded(Produce.ProduceResult result, Duration serverCpu, Duration loadCpu) {}

  Duration runTime() {
    return runTime;
  }

  Contestant system(Entrant entrant) {
    Contestant system = entrant.isKafka() ? kafka : ottla;
    if (system == null) {
      throw new IllegalStateException(entrant + " does not run");
    }
    return system;
  }

  /**
   * Returns the entrant's own topic for a scenario, which is created when it is first asked for.
   */
  String topic(Entrant entrant, String scenario, int partitions)
      throws IOException, InterruptedException {
    String name = scenario + "." + entrant;
    if (topics.add(name)) {
      system(entrant).createTopic(name, partitions, entrant == Entrant.KAFKA_FSYNC);
    }
    return name;
  }

  /** Returns whether a topic was not asked for yet. */
  boolean isNew(String topic) {
    return !topics.contains(topic);
  }

  /** Sends records with the entrant's client. Every one was acknowledged, or this fails. */
  Loaded produce(Entrant entrant, String topic, Produce load, long records, Consumer<String> onLine)
      throws IOException, InterruptedException {
    Contestant system = system(entrant);
    Duration cpuBefore = system.cpu();
    Ended ended;
    if (entrant == Entrant.OTTLA_HTTP && ottla != null) {
      JavaProgram program =
          new JavaProgram(
              System.getProperty("java.class.path"),
              ClientLoad.class.getName(),
              List.of("-Xmx512M", "-XX:+UseG1GC"));
      ended =
          program.run(
              LOAD_LIMIT, load.forOwnClient(ottla.url().toString(), topic, records), onLine);
    } else {
      List<String> arguments = load.forKafkasTool(system.bootstrapServers(), topic, records);
      arguments.addAll(producerSettings); // the last of two values holds
      ended = tool("ProducerPerformance", arguments, onLine);
    }
    return new Loaded(Produce.read(ended.output()), system.cpu().minus(cpuBefore), ended.cpu());
  }

  /** Runs one of Kafka's tools, which must end well. */
  Ended tool(String name, List<String> arguments, Consumer<String> onLine)
      throws IOException, InterruptedException {
    return JavaProgram.ofKafka(jars, "org.apache.kafka.tools." + name, "-Xmx512M")
        .run(LOAD_LIMIT, arguments, onLine);
  }
}
