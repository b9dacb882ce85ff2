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
 * Kafka as it ships: three processes, each a broker and a controller, with the heap and the options
 * of Kafka's own scripts. One owner at a time.
 */
final class KafkaBrokers implements Contestant {
  private static final Duration START_LIMIT = Duration.ofMinutes(5);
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
   * Starts three brokers and waits until they take connections.
   *
   * @param jars the directory with the release's jars
   * @param directory a new directory for the data
   * @param settings more settings for each broker, which override those that this class makes
   */
  static KafkaBrokers start(Path jars, Path directory, Map<String, String> settings)
      throws IOException, InterruptedException {
    KafkaBrokers brokers = new KafkaBrokers(jars, directory, settings);
    for (int id = 1; id <= BROKERS; id++) {
      Path file = brokers.configuration(id);
      Files.createDirectories(file.getParent());
      Files.write(file, brokers.lines(id));
      JavaProgram.ofKafka(jars, "kafka.tools.StorageTool")
          .brief()
          .run(START_LIMIT, List.of("format", "-t", CLUSTER_ID, "-c", file.toString()));
    }
    brokers.launch();
    for (int id = 1; id <= BROKERS; id++) {
      Ports.awaitOpen(brokers.port(id), START_LIMIT);
    }
    return brokers;
  }

  private List<String> lines(int id) {
    Map<String, String> all = new TreeMap<>();
    all.put("process.roles", "broker,controller");
    all.put("node.id", Integer.toString(id));
    all.put(
        "controller.quorum.voters",
        IntStream.rangeClosed(1, BROKERS)
            .mapToObj(voter -> voter + "@127.0.0.1:" + controllerPort(voter))
            .collect(Collectors.joining(",")));
    all.put(
        "listeners",
        "PLAINTEXT://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d"
            .formatted(port(id), controllerPort(id)));
    all.put("controller.listener.names", "CONTROLLER");
    all.put("log.dirs", directory.resolve("broker-" + id).resolve("data").toString());
    all.put("default.replication.factor", "3");
    all.put("min.insync.replicas", "2");
    all.put("offsets.topic.replication.factor", "3");
    all.put("transaction.state.log.replication.factor", "3");
    all.put("transaction.state.log.min.isr", "2");
    all.put("group.initial.rebalance.delay.ms", "0");
    all.putAll(settings);
    return all.entrySet().stream().map(one -> one.getKey() + "=" + one.getValue()).toList();
  }

  private int port(int id) {
    return firstPort + id - 1;
  }

  private int controllerPort(int id) {
    return firstControllerPort + id - 1;
  }

  private Path configuration(int id) {
    return directory.resolve("broker-" + id).resolve("server.properties");
  }

  @Override
  public String bootstrapServers() {
    return IntStream.rangeClosed(1, BROKERS)
        .mapToObj(id -> "127.0.0.1:" + port(id))
        .collect(Collectors.joining(","));
  }

  @Override
  public void createTopic(String name, int partitions, boolean forced)
      throws IOException, InterruptedException {
    List<String> arguments =
        new ArrayList<>(
            List.of("--bootstrap-server", bootstrapServers(), "--create", "--topic", name));
    arguments.addAll(List.of("--partitions", Integer.toString(partitions)));
    arguments.addAll(List.of("--replication-factor", Integer.toString(BROKERS)));
    if (forced) {
      // The topic's name for log.flush.interval.messages.
      arguments.addAll(List.of("--config", "flush.messages=1"));
    }
    JavaProgram.ofKafka(jars, "org.apache.kafka.tools.TopicCommand")
        .brief()
        .run(START_LIMIT, arguments);
  }

  @Override
  public List<ProcessHandle> processes() {
    return Arrays.stream(processes).map(Process::toHandle).toList();
  }

  @Override
  public void checkAlive() throws IOException {
    for (int id = 1; id <= BROKERS; id++) {
      if (!processes[id - 1].isAlive() || !Ports.takesConnections(port(id))) {
        throw new IOException("Kafka's broker " + id + " is gone; see " + log(id));
      }
    }
  }

  private Path log(int id) {
    return directory.resolve("broker-" + id).resolve("server.log");
  }

  @Override
  public void crash(int broker) throws InterruptedException {
    processes[broker - 1].destroyForcibly().waitFor();
  }

  @Override
  public void revive(int broker) throws IOException, InterruptedException {
    launch(broker);
    Ports.awaitOpen(port(broker), START_LIMIT);
  }

  @Override
  public void stop() throws IOException, InterruptedException {
    // Together: a broker alone would wait for the others to take over.
    for (Process process : processes) {
      process.destroy();
    }
    for (Process process : processes) {
      if (!process.waitFor(60, TimeUnit.SECONDS)) {
        throw new IOException("Kafka does not stop");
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
            .start(log(id), List.of(configuration(id).toString()));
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
