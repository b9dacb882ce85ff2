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
 * A stock Ottla server: one process with a three-broker cluster and a Kafka listener for each
 * broker. Not thread-safe.
 */
final class OttlaBrokers implements SystemUnderTest {
  static final String CLUSTER = "race";
  private static final Duration START_TIMEOUT = Duration.ofMinutes(5);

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
   * Starts the server, waits until it accepts connections, and creates the cluster.
   *
   * @param ottlaHome root of a checkout in which the server has been built
   * @param directory a new data directory
   */
  static OttlaBrokers start(Path ottlaHome, Path directory)
      throws IOException, InterruptedException {
    Files.createDirectories(directory);
    PackagedServer packaged = PackagedServer.find(ottlaHome);
    List<String> options = new ArrayList<>(packaged.jvmOptions());
    options.remove("-XX:TieredStopAtLevel=1"); // long-running, so enable C2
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
    Ports.awaitOpen(port, START_TIMEOUT);
    try (Api api = new Api(brokers.url, START_TIMEOUT)) {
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

  /** Returns the base URL of the HTTP API. */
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
  public void createTopic(String name, int partitions, boolean fsync)
      throws IOException, InterruptedException {
    try (Api api = new Api(url, START_TIMEOUT)) {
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
    try (Api api = new Api(url, START_TIMEOUT)) {
      var brokers = api.get("/cluster/" + CLUSTER).expect(200).required("brokers");
      for (var broker : brokers) {
        if (!broker.required("state").asString().equals("running")) {
          throw new IOException("broker is not running: " + broker + "; see " + command.log());
        }
      }
    }
  }

  @Override
  public void crash(int broker) throws IOException, InterruptedException {
    try (Api api = new Api(url, START_TIMEOUT)) {
      api.post(path(broker, "stop"), Api.object().put("mode", "crash")).expect(200);
    }
  }

  @Override
  public void restart(int broker) throws IOException, InterruptedException {
    try (Api api = new Api(url, START_TIMEOUT)) {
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
