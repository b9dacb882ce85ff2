package io.ottla.benchmarks.race;

import io.ottla.testkit.Api;
import io.ottla.testkit.FreePorts;
import io.ottla.testkit.PackagedServer;
import io.ottla.testkit.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Ottla as it ships: one process with a cluster of three brokers, each with a port for Kafka's
 * clients. One owner at a time.
 */
final class OttlaBrokers implements Contestant {
  static final String CLUSTER = "race";
  private static final Duration START_LIMIT = Duration.ofMinutes(5);

  private final ServerProcess.Command command;
  private final URI url;
  private final int firstPort;
  private Process process;

  private OttlaBrokers(ServerProcess.Command command, int port) throws IOException {
    this.command = command;
    this.url = URI.create("http://127.0.0.1:" + port);
    this.firstPort = FreePorts.find(BROKERS).getFirst();
    this.process = start(command);
  }

  /**
   * Starts the server, creates the cluster, and waits until it takes connections.
   *
   * @param home the checkout, whose server is built
   * @param directory a new directory for the data
   */
  static OttlaBrokers start(Path home, Path directory) throws IOException, InterruptedException {
    Files.createDirectories(directory);
    PackagedServer packaged = PackagedServer.find(home);
    List<String> options = new ArrayList<>(packaged.jvmOptions());
    options.remove("-XX:TieredStopAtLevel=1"); // this one runs for longer than seconds
    int port = FreePorts.find(1).getFirst();
    OttlaBrokers brokers =
        new OttlaBrokers(
            new ServerProcess.Command(
                packaged.classPath(),
                options,
                List.of(
                    "--port",
                    Integer.toString(port),
                    "--data-dir",
                    directory.resolve("data").toString()),
                directory,
                directory.resolve("server.log")),
            port);
    Ports.awaitOpen(port, START_LIMIT);
    try (Api api = new Api(brokers.url, START_LIMIT)) {
      api.post(
              "/cluster",
              Api.object()
                  .put("name", CLUSTER)
                  .put("num_brokers", BROKERS)
                  .put("kafka_port", brokers.firstPort))
          .expect(201);
    }
    return brokers;
  }

  private static Process start(ServerProcess.Command command) throws IOException {
    Process process = command.launch();
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    return process;
  }

  /** The address for Ottla's own clients. */
  URI url() {
    return url;
  }

  @Override
  public String bootstrapServers() {
    return IntStream.range(firstPort, firstPort + BROKERS)
        .mapToObj(port -> "127.0.0.1:" + port)
        .collect(Collectors.joining(","));
  }

  @Override
  public void createTopic(String name, int partitions, boolean forced)
      throws IOException, InterruptedException {
    try (Api api = new Api(url, START_LIMIT)) {
      var topic = Api.object().put("name", name).put("cluster", CLUSTER);
      api.post("/topic", topic.put("partitions", partitions)).expect(201);
    }
  }

  @Override
  public List<ProcessHandle> processes() {
    return List.of(process.toHandle());
  }

  @Override
  public void checkAlive() throws IOException, InterruptedException {
    try (Api api = new Api(url, START_LIMIT)) {
      var brokers = api.get("/cluster/" + CLUSTER).expect(200).required("brokers");
      for (var broker : brokers) {
        if (!broker.required("state").asString().equals("running")) {
          throw new IOException("a broker is gone: " + broker + "; see " + command.log());
        }
      }
    }
  }

  @Override
  public void crash(int broker) throws IOException, InterruptedException {
    try (Api api = new Api(url, START_LIMIT)) {
      api.post(path(broker, "stop"), Api.object().put("mode", "crash")).expect(200);
    }
  }

  @Override
  public void revive(int broker) throws IOException, InterruptedException {
    try (Api api = new Api(url, START_LIMIT)) {
      api.post(path(broker, "start"), Api.object()).expect(200);
    }
  }

  private static String path(int broker, String action) {
    return "/cluster/%s/brokers/%d/%s".formatted(CLUSTER, broker, action);
  }

  @Override
  public void stop() throws InterruptedException {
    process.destroy();
    process.waitFor();
  }

  @Override
  public void launch() throws IOException {
    process = start(command);
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
