package io.ottla.testkit;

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
 * The packaged server as a process, with the cluster {@code c1} of three brokers for Kafka's
 * clients. All ports stay the same when the process is started again. With {@code -Dottla.nodes=6},
 * it is six processes with a broker each, of which the first is asked and killed. One owner at a
 * time.
 */
public final class KafkaCluster implements AutoCloseable {
  private static final int NODES = Integer.getInteger("ottla.nodes", 1);

  /** The number of brokers. */
  public static final int BROKERS = Math.max(3, NODES);

  private static final String NAME = "c1";
  private static final Duration START_LIMIT = Duration.ofMinutes(3);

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

  /** Starts a server whose data and log are in an existing directory, and creates its cluster. */
  public static KafkaCluster start(Path directory) throws IOException, InterruptedException {
    return start(directory, "127.0.0.1");
  }

  /**
   * Starts a server and creates its cluster.
   *
   * @param host the address that clients are told. If it is not 127.0.0.1, somebody there has to
   *     pass their connections on
   */
  public static KafkaCluster start(Path directory, String host)
      throws IOException, InterruptedException {

    KafkaCluster cluster = NODES == 1 ? alone(directory, host) : onNodes(directory, host);
    try {
      var wanted = Api.object().put("name", NAME).put("num_brokers", BROKERS);
      cluster.api.post("/cluster", wanted.put("kafka_port", cluster.firstPort)).expect(201);
    } catch (IOException | InterruptedException e) {
      cluster.close();
      throw e;
    }
    return cluster;
  }

  private static KafkaCluster alone(Path directory, String host)
      throws IOException, InterruptedException {
    int port = FreePorts.find(1 + BROKERS).getFirst();
    ServerProcess.Command command = command(directory, host).onPort(port);
    ServerProcess process = ServerProcess.start(command, START_LIMIT);
    process.killAtExit();
    return new KafkaCluster(command, process, host, port + 1);
  }

  private static KafkaCluster onNodes(Path directory, String host)
      throws IOException, InterruptedException {
    List<ServerProcess.Command> commands = new ArrayList<>();
    for (int id = 1; id <= NODES; id++) {
      commands.add(command(Files.createDirectory(directory.resolve("node-" + id)), host));
    }
    LocalNodes all = LocalNodes.start(commands, START_LIMIT);
    KafkaCluster cluster =
        new KafkaCluster(all.command(1), all.node(1), host, FreePorts.find(NODES).getFirst());
    cluster.nodes = Optional.of(all);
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

  /** The server's HTTP interface. */
  public Api api() {
    return api;
  }

  /** The address of the server's HTTP interface. */
  public URI url() {
    return process.url();
  }

  /** The port of the first broker; those of the others follow. */
  public int firstPort() {
    return firstPort;
  }

  /** Returns the data directory of a broker's process, given the directory of {@link #start}. */
  public static Path dataOf(Path directory, int broker) {
    return (NODES == 1 ? directory : directory.resolve("node-" + broker)).resolve("data");
  }

  /** The addresses that Kafka's clients are given. */
  public String bootstrapServers() {
    return IntStream.range(firstPort, firstPort + BROKERS)
        .mapToObj(port -> host + ":" + port)
        .collect(Collectors.joining(","));
  }

  /** Creates a topic with the default settings. */
  public void createTopic(String name, int partitions) throws IOException, InterruptedException {
    api.post("/topic", Api.object().put("name", name).put("partitions", partitions)).expect(201);
  }

  /** Returns the broker that leads a topic's first partition; 0 while there is none. */
  public int leaderOf(String topic) throws IOException, InterruptedException {
    var partitions = api.get("/topic/" + topic).expect(200).required("partitions");
    return partitions.required(0).path("leader").asInt(0);
  }

  /** Ends a broker as if its machine were lost. */
  public void crash(int broker) throws IOException, InterruptedException {
    api.post(path(broker, "stop"), Api.object().put("mode", "crash")).expect(200);
  }

  /** Stops a broker that first hands its leaderships over. */
  public void stop(int broker) throws IOException, InterruptedException {
    api.post(path(broker, "stop"), Api.object().put("mode", "clean")).expect(200);
  }

  /** Starts a stopped or crashed broker again. */
  public void revive(int broker) throws IOException, InterruptedException {
    api.post(path(broker, "start"), Api.object()).expect(200);
  }

  private static String path(int broker, String action) {
    return "/cluster/%s/brokers/%d/%s".formatted(NAME, broker, action);
  }

  /** Kills the process with SIGKILL, and starts it again on its data. */
  public void killAndStartAgain() throws IOException, InterruptedException {
    process.kill();
    process = ServerProcess.start(command, START_LIMIT);
    process.killAtExit();
  }

  @Override
  public void close() {
    api.close();
    process.close();
    nodes.ifPresent(LocalNodes::close);
  }
}
