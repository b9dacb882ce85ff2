package io.ottla.testkit;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The packaged server as a process, with the cluster {@code c1} of three brokers for Kafka's
 * clients. All ports stay the same when the process is started again. One owner at a time.
 */
public final class KafkaCluster implements AutoCloseable {
  /** The number of brokers. */
  public static final int BROKERS = 3;

  private static final String NAME = "c1";
  private static final Duration START_LIMIT = Duration.ofMinutes(3);

  private final ServerProcess.Command command;
  private final String host;
  private final int firstPort;
  private final Api api;
  private ServerProcess process;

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
    int port = FreePorts.find(1 + BROKERS).getFirst();
    PackagedServer packaged = PackagedServer.find(Path.of(".."));
    ServerProcess.Command command =
        new ServerProcess.Command(
            packaged.classPath(),
            packaged.jvmOptions(),
            List.of(
                "--port",
                Integer.toString(port),
                "--data-dir",
                directory.resolve("data").toString(),
                "--kafka-advertised",
                host),
            directory,
            directory.resolve("server.log"));
    ServerProcess process = ServerProcess.start(command, START_LIMIT);
    process.killAtExit();
    KafkaCluster cluster = new KafkaCluster(command, process, host, port + 1);
    try {
      var wanted = Api.object().put("name", NAME).put("num_brokers", BROKERS);
      cluster.api.post("/cluster", wanted.put("kafka_port", cluster.firstPort)).expect(201);
    } catch (IOException | InterruptedException e) {
      cluster.close();
      throw e;
    }
    return cluster;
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
  }
}
