package io.ottla.benchmarks.race;

import io.ottla.benchmarks.race.ProducerLoad.Client;
import io.ottla.testkit.MachineNetwork;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * The server processes of an entrant, each on its own simulated machine. Nodes are numbered from 1.
 * Not thread-safe.
 */
abstract class SystemUnderTest implements AutoCloseable {
  /** The number of brokers, which is also the replication factor of every topic. */
  static final int BROKERS = 3;

  static final String DATA_DIRECTORY = "data";
  static final int PEER_PORT = 9091;
  private static final int FIRST_KAFKA_PORT = 9092;
  private static final int HTTP_PORT = 8080;
  private static final Duration STOP_TIMEOUT = Duration.ofMinutes(1);

  private final Entrant entrant;
  private final MachineNetwork network;
  private final Path directory;
  private final Process[] processes;
  private long firstLaunchNanos;

  SystemUnderTest(Entrant entrant, MachineNetwork network, Path directory) {
    this.entrant = entrant;
    this.network = network;
    this.directory = directory;
    this.processes = new Process[entrant.nodes()];
  }

  /** Starts new nodes, and waits until topics can be created. */
  abstract void start() throws IOException, InterruptedException;

  /** Returns the command that runs a node. */
  abstract List<String> command(int node);

  /** Waits until all nodes serve requests. */
  abstract void awaitReady() throws IOException, InterruptedException;

  Entrant entrant() {
    return entrant;
  }

  MachineNetwork network() {
    return network;
  }

  List<Integer> nodes() {
    return IntStream.rangeClosed(1, processes.length).boxed().toList();
  }

  Path dataDirectory(int node) {
    return directory.resolve(DATA_DIRECTORY).resolve("node-" + node);
  }

  /** Returns the path of a node's log or configuration file, which outlives its data. */
  Path file(int node, String extension) {
    return directory.resolve("node-" + node + "." + extension);
  }

  /** Returns the address of a node's first broker, as {@code host:port}. */
  String kafkaAddress(int node) {
    return network.address(node) + ":" + (FIRST_KAFKA_PORT + node - 1);
  }

  /** Returns the base URL of a node's HTTP API. Only Ottla listens there. */
  URI url(int node) {
    return URI.create("http://" + network.address(node) + ":" + HTTP_PORT);
  }

  String bootstrapServers() {
    return nodes().stream().map(this::kafkaAddress).collect(Collectors.joining(","));
  }

  TopicAdmin topics() {
    return new TopicAdmin(bootstrapServers());
  }

  /** Creates a topic, or its closest equivalent, with three replicas unless it exists. */
  void ensureTopic(String topic, int partitions) throws IOException, InterruptedException {
    topics().ensureExists(topic, partitions);
  }

  /** Returns the number of records in a topic that nothing consumes. */
  long recordCount(String topic) throws IOException, InterruptedException {
    return topics().recordCount(topic);
  }

  /** Returns the number of nodes that order the writes to a topic. */
  int leaderNodeCount(String topic) throws IOException, InterruptedException {
    return Set.copyOf(topics().leaderHosts(topic)).size();
  }

  /** Connects a producer to a topic or queue. */
  RecordSender openSender(String topic, ProducerLoad load, RaceOptions options)
      throws IOException, InterruptedException {
    return load.client() == Client.OTTLA
        ? RecordSender.ofOttla(url(1), topic, load)
        : KafkaSender.open(bootstrapServers(), topic, load, options.producerSettings);
  }

  /** Returns a Kafka consumer without a group, at the start of a topic with three partitions. */
  Consumer<byte[], byte[]> openConsumer(String topic) {
    Consumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(
            Map.of("bootstrap.servers", bootstrapServers(), "auto.offset.reset", "earliest"),
            new ByteArrayDeserializer(),
            new ByteArrayDeserializer());
    consumer.assign(
        IntStream.range(0, BROKERS).mapToObj(p -> new TopicPartition(topic, p)).toList());
    return consumer;
  }

  /** Returns the time since the first node was first launched. */
  Duration age() {
    return Duration.ofNanos(System.nanoTime() - firstLaunchNanos);
  }

  BlockDevice device() {
    return new BlockDevice(directory);
  }

  ResourceUsage usage() throws IOException {
    checkAlive();
    return ResourceUsage.read(processes());
  }

  List<ProcessHandle> processes() {
    return Arrays.stream(processes).map(Process::toHandle).toList();
  }

  /** Throws unless every node is running. */
  void checkAlive() throws IOException {
    for (int node : nodes()) {
      if (!processes[node - 1].isAlive()) {
        throw new IOException("node " + node + " has exited; see " + file(node, "log"));
      }
    }
  }

  /** Starts all nodes that are not running, without waiting for them. */
  void launch() throws IOException {
    for (int node : nodes()) {
      if (processes[node - 1] == null || !processes[node - 1].isAlive()) {
        launch(node);
      }
    }
  }

  /** Starts a node that is not running, without waiting for it. The first node must come first. */
  void launch(int node) throws IOException {
    if (processes[0] == null) {
      firstLaunchNanos = System.nanoTime();
    }
    processes[node - 1] =
        new ProcessBuilder(Commands.prefixed(network.launcher(node), command(node)))
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(file(node, "log").toFile()))
            .start();
  }

  /** Sends SIGKILL to a node, and waits until it has exited. */
  void kill(int node) throws InterruptedException {
    processes[node - 1].destroyForcibly().waitFor();
  }

  /** Shuts down all nodes gracefully. */
  void stop() throws IOException, InterruptedException {
    // Signal all nodes first: one that stops on its own waits for the others to take over.
    for (Process process : processes) {
      process.destroy();
    }
    for (Process process : processes) {
      if (!process.waitFor(STOP_TIMEOUT)) {
        throw new IOException("a node did not stop within " + STOP_TIMEOUT);
      }
    }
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
