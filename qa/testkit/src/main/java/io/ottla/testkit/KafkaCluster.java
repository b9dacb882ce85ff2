package io.ottla.testkit;

import io.ottla.driver.Api;
import io.ottla.driver.FreePorts;
import io.ottla.driver.LocalNodes;
import io.ottla.driver.PackagedServer;
import io.ottla.driver.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Runs the packaged server as a child process, with a three-broker cluster {@code c1} for Kafka
 * clients. All ports are stable across restarts. Not thread-safe.
 *
 * <p>With {@code -Dottla.nodes=6}, it runs six processes with one broker each. HTTP requests and
 * kills then target the first process.
 */
public final class KafkaCluster implements AutoCloseable {
  private static final int NODES = Integer.getInteger("ottla.nodes", 1);

  /** The number of brokers. */
  public static final int BROKERS = Math.max(3, NODES);

  private static final String NAME = "c1";
  private static final Duration START_TIMEOUT = Duration.ofMinutes(3);

  private final ServerProcess.Command command;
  private final String host;
  private final int firstPort;
  private final Api api;
  private ServerProcess process;
  private Optional<LocalNodes> nodes = Optional.empty();

  private KafkaCluster(
      ServerProcess.Command command, ServerProcess process, String host, int firstPort) {
    this.command = command;
    this.process = process;
    this.host = host;
    this.firstPort = firstPort;
    this.api = new Api(process.url());
  }

  /**
   * Starts a server and creates the cluster. Data and logs go to the given directory, which must
   * exist.
   */
  public static KafkaCluster start(Path directory) throws IOException, InterruptedException {
    return start(directory, "127.0.0.1");
  }

  /**
   * Starts a server and creates the cluster.
   *
   * @param host the advertised host. Unless it is 127.0.0.1, a proxy at that address must forward
   *     connections to the brokers
   */
  public static KafkaCluster start(Path directory, String host)
      throws IOException, InterruptedException {

    KafkaCluster cluster =
        NODES == 1 ? startSingleNode(directory, host) : startMultiNode(directory, host);
    try {
      var request = Api.object().put("name", NAME).put("num_brokers", BROKERS);
      cluster.api.post("/cluster", request.put("kafka_port", cluster.firstPort)).expect(201);
    } catch (IOException | InterruptedException e) {
      cluster.close();
      throw e;
    }
    return cluster;
  }

  private static KafkaCluster startSingleNode(Path directory, String host)
      throws IOException, InterruptedException {
    int port = FreePorts.find(1 + BROKERS).getFirst();
    ServerProcess.Command command = command(directory, host).withPort(port);
    ServerProcess process = ServerProcess.start(command, START_TIMEOUT);
    process.killAtExit();
    return new KafkaCluster(command, process, host, port + 1);
  }

  private static KafkaCluster startMultiNode(Path directory, String host)
      throws IOException, InterruptedException {
    List<ServerProcess.Command> commands = new ArrayList<>();
    for (int id = 1; id <= NODES; id++) {
      commands.add(command(Files.createDirectory(directory.resolve("node-" + id)), host));
    }
    LocalNodes localNodes = LocalNodes.start(commands, START_TIMEOUT);
    KafkaCluster cluster =
        new KafkaCluster(
            localNodes.command(1), localNodes.node(1), host, FreePorts.find(NODES).getFirst());
    cluster.nodes = Optional.of(localNodes);
    return cluster;
  }

  private static ServerProcess.Command command(Path directory, String host) {
    PackagedServer packaged = PackagedServer.find(Path.of("../.."));
    return new ServerProcess.Command(
        packaged.classPath(),
        packaged.jvmOptions(),
        List.of(
            "--port",
            "0",
            "--data-dir",
            directory.resolve("data").toString(),
            "--kafka-advertised",
            host),
        directory,
        directory.resolve("server.log"));
  }

  /** Returns a client for the server's HTTP API. */
  public Api api() {
    return api;
  }

  /** Returns the URL of the server's HTTP API. */
  public URI url() {
    return process.url();
  }

  /** Returns the first broker's port. Broker ports are consecutive. */
  public int firstPort() {
    return firstPort;
  }

  /**
   * Returns the data directory of a broker's process, given the directory passed to {@link #start}.
   */
  public static Path dataDirectory(Path directory, int broker) {
    return (NODES == 1 ? directory : directory.resolve("node-" + broker)).resolve("data");
  }

  /** Returns the {@code bootstrap.servers} value for Kafka clients. */
  public String bootstrapServers() {
    return IntStream.range(firstPort, firstPort + BROKERS)
        .mapToObj(port -> host + ":" + port)
        .collect(Collectors.joining(","));
  }

  /** Creates a topic with the default settings. */
  public void createTopic(String name, int partitions) throws IOException, InterruptedException {
    api.post("/topic", Api.object().put("name", name).put("partitions", partitions)).expect(201);
  }

  /** Returns the broker id of the leader of partition 0, or 0 if it has no leader. */
  public int leaderOf(String topic) throws IOException, InterruptedException {
    var partitions = api.get("/topic/" + topic).expect(200).required("partition_details");
    return partitions.required(0).path("leader").asInt(0);
  }

  /** Stops a broker abruptly, simulating a machine failure. */
  public void crash(int broker) throws IOException, InterruptedException {
    api.post(path(broker, "stop"), Api.object().put("mode", "crash").put("force", true))
        .expect(200);
  }

  /** Stops a broker cleanly, after transferring leadership. */
  public void stop(int broker) throws IOException, InterruptedException {
    api.post(path(broker, "stop"), Api.object().put("mode", "clean").put("force", true))
        .expect(200);
  }

  /** Restarts a stopped or crashed broker. */
  public void restart(int broker) throws IOException, InterruptedException {
    api.post(path(broker, "start"), Api.object()).expect(200);
  }

  private static String path(int broker, String action) {
    return "/cluster/%s/brokers/%d/%s".formatted(NAME, broker, action);
  }

  /** Kills the process with SIGKILL and restarts it on the same data directory. */
  public void killAndRestart() throws IOException, InterruptedException {
    process.kill();
    process = ServerProcess.start(command, START_TIMEOUT);
    process.killAtExit();
  }

  @Override
  public void close() {
    api.close();
    process.close();
    nodes.ifPresent(LocalNodes::close);
  }
}
