package io.ottla.benchmarks.race;

import io.ottla.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A stock Kafka cluster: three processes in combined broker and controller mode, with the heap size
 * and JVM options of the Kafka launch scripts. Not thread-safe.
 */
final class KafkaBrokers implements SystemUnderTest {
  private static final Duration START_TIMEOUT = Duration.ofMinutes(5);
  private static final String CLUSTER_ID = "b3R0bGEtcmFjZS1rYWZrYQ";

  private final Path jars;
  private final Path directory;
  private final Map<String, String> settings;
  private final int firstPort = FreePorts.find(BROKERS).getFirst();
  private final int firstControllerPort = FreePorts.find(BROKERS).getFirst();
  private final Process[] processes = new Process[BROKERS];

  private KafkaBrokers(Path jars, Path directory, Map<String, String> settings) throws IOException {
    this.jars = jars;
    this.directory = directory;
    this.settings = settings;
  }

  /**
   * Starts three brokers and waits until they accept connections.
   *
   * @param jars directory with the jars of the Kafka release
   * @param directory a new data directory
   * @param settings additional broker settings, which override the defaults of this class
   */
  static KafkaBrokers start(Path jars, Path directory, Map<String, String> settings)
      throws IOException, InterruptedException {
    KafkaBrokers brokers = new KafkaBrokers(jars, directory, settings);
    for (int id = 1; id <= BROKERS; id++) {
      Path file = brokers.configFile(id);
      Files.createDirectories(file.getParent());
      Files.write(file, brokers.configLines(id));
      JavaProgram.ofKafka(jars, "kafka.tools.StorageTool")
          .withFastStartup()
          .run(START_TIMEOUT, List.of("format", "-t", CLUSTER_ID, "-c", file.toString()));
    }
    brokers.launch();
    for (int id = 1; id <= BROKERS; id++) {
      Ports.awaitOpen(brokers.port(id), START_TIMEOUT);
    }
    return brokers;
  }

  private List<String> configLines(int id) {
    Map<String, String> properties = new TreeMap<>();
    properties.put("process.roles", "broker,controller");
    properties.put("node.id", Integer.toString(id));
    properties.put(
        "controller.quorum.voters",
        IntStream.rangeClosed(1, BROKERS)
            .mapToObj(voter -> voter + "@127.0.0.1:" + controllerPort(voter))
            .collect(Collectors.joining(",")));
    properties.put(
        "listeners",
        "PLAINTEXT://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d"
            .formatted(port(id), controllerPort(id)));
    properties.put("controller.listener.names", "CONTROLLER");
    properties.put("log.dirs", directory.resolve("broker-" + id).resolve("data").toString());
    properties.put("default.replication.factor", "3");
    properties.put("min.insync.replicas", "2");
    properties.put("offsets.topic.replication.factor", "3");
    properties.put("transaction.state.log.replication.factor", "3");
    properties.put("transaction.state.log.min.isr", "2");
    properties.put("group.initial.rebalance.delay.ms", "0");
    properties.putAll(settings);
    return properties.entrySet().stream()
        .map(entry -> entry.getKey() + "=" + entry.getValue())
        .toList();
  }

  private int port(int id) {
    return firstPort + id - 1;
  }

  private int controllerPort(int id) {
    return firstControllerPort + id - 1;
  }

  private Path configFile(int id) {
    return directory.resolve("broker-" + id).resolve("server.properties");
  }

  @Override
  public String bootstrapServers() {
    return IntStream.rangeClosed(1, BROKERS)
        .mapToObj(id -> "127.0.0.1:" + port(id))
        .collect(Collectors.joining(","));
  }

  @Override
  public void createTopic(String name, int partitions, boolean fsync)
      throws IOException, InterruptedException {
    List<String> arguments =
        new ArrayList<>(
            List.of("--bootstrap-server", bootstrapServers(), "--create", "--topic", name));
    arguments.addAll(List.of("--partitions", Integer.toString(partitions)));
    arguments.addAll(List.of("--replication-factor", Integer.toString(BROKERS)));
    if (fsync) {
      // The topic-level equivalent of log.flush.interval.messages.
      arguments.addAll(List.of("--config", "flush.messages=1"));
    }
    JavaProgram.ofKafka(jars, "org.apache.kafka.tools.TopicCommand")
        .withFastStartup()
        .run(START_TIMEOUT, arguments);
  }

  @Override
  public List<ProcessHandle> processes() {
    return Arrays.stream(processes).map(Process::toHandle).toList();
  }

  @Override
  public void checkAlive() throws IOException {
    for (int id = 1; id <= BROKERS; id++) {
      if (!processes[id - 1].isAlive() || !Ports.acceptsConnections(port(id))) {
        throw new IOException("Kafka broker " + id + " is down; see " + logFile(id));
      }
    }
  }

  private Path logFile(int id) {
    return directory.resolve("broker-" + id).resolve("server.log");
  }

  @Override
  public void crash(int broker) throws InterruptedException {
    processes[broker - 1].destroyForcibly().waitFor();
  }

  @Override
  public void restart(int broker) throws IOException, InterruptedException {
    launch(broker);
    Ports.awaitOpen(port(broker), START_TIMEOUT);
  }

  @Override
  public void stop() throws IOException, InterruptedException {
    // Signal all brokers first: one that stops on its own waits for the others to take over.
    for (Process process : processes) {
      process.destroy();
    }
    for (Process process : processes) {
      if (!process.waitFor(60, TimeUnit.SECONDS)) {
        throw new IOException("Kafka did not stop within 60 s");
      }
    }
  }

  @Override
  public void launch() throws IOException {
    for (int id = 1; id <= BROKERS; id++) {
      launch(id);
    }
  }

  private void launch(int id) throws IOException {
    processes[id - 1] =
        JavaProgram.ofKafka(jars, "kafka.Kafka", "-Xms1G", "-Xmx1G")
            .start(logFile(id), List.of(configFile(id).toString()));
  }

  @Override
  public void close() {
    for (Process process : processes) {
      if (process != null) {
        process.destroyForcibly().onExit().join();
      }
    }
  }
}
