package io.ottla.server;

import io.ottla.kafka.warmup.KafkaLoad;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.server.config.Configuration;
import io.ottla.server.config.InvalidConfigurationException;
import io.ottla.server.config.SettingFlags;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The training run for the JVM's ahead-of-time cache ({@code -XX:AOTMode=record}, JEP 514 and 515).
 * It sends typical first requests and a short load to a single server, and then to three nodes. The
 * JVM records the loaded classes and method profiles, which speed up later server startups.
 */
public final class StartUpTraining {
  /** The timeout for the entire training run, in case any step hangs. */
  private static final Duration TRAINING_TIMEOUT = Duration.ofMinutes(2);

  private static final Duration READY_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);

  /** The duration of each load phase. Durations of 6 s and 12 s gave no further speedup. */
  private static final Duration LOAD_DURATION = Duration.ofSeconds(1);

  /** Omits the load and the nodes, so that the cache can be created in the smallest memory. */
  private static final boolean IS_BRIEF = Boolean.getBoolean("ottla.training.brief");

  private static final Pattern KAFKA_PORT = Pattern.compile("\"kafka_port\":(\\d+)");

  private StartUpTraining() {}

  /**
   * Runs the training; arguments are ignored. It exits with 0 even after a failure, because an
   * incomplete cache still speeds up servers.
   */
  public static void main(String[] arguments) throws InterruptedException {
    if (!Thread.ofPlatform()
        .name("training")
        .start(StartUpTraining::tryTrain)
        .join(TRAINING_TIMEOUT)) {
      System.err.println("ottla: the training run timed out after " + TRAINING_TIMEOUT);
    }
    System.exit(0); // threads leaked by a failed server would otherwise block the launcher
  }

  private static void tryTrain() {
    try {
      train();
    } catch (IOException
        | InterruptedException
        | InvalidConfigurationException
        | RuntimeException
        | Error e) {
      System.err.println("ottla: the training run failed: " + e);
    }
  }

  private static void train()
      throws IOException, InterruptedException, InvalidConfigurationException {
    Path directory = Files.createTempDirectory("ottla-training-");
    try {
      Configuration configuration =
          configure(directory, "server", "dev: true\ncreate_cluster: false\n");
      Logging.install(configuration);
      runOnce(configuration, true);
      runOnce(configuration, false); // restart to exercise recovery
      if (!IS_BRIEF) {
        runNodes(directory);
      }
    } finally {
      new SystemDisk().deleteTree(directory);
    }
  }

  /**
   * Writes and reads the configuration file of a server with free ports and additional YAML
   * settings.
   */
  static Configuration configure(Path directory, String name, String settings)
      throws IOException, InvalidConfigurationException {
    Path file = directory.resolve(name + ".yaml");
    Files.writeString(file, "port: 0\nkafka: {port: 0}\ndata_dir: " + name + "\n" + settings);
    return Configuration.read(
        SettingFlags.commandLine(new Main()).parseArgs("--config", file.toString()),
        Map.of()); // ignore the environment, which may point to real data
  }

  private static void runNodes(Path directory)
      throws IOException, InterruptedException, InvalidConfigurationException {
    try (TrainingNodes deployment = TrainingNodes.start(directory);
        HttpClient client = newClient()) {
      for (Wiring node : deployment.nodes()) {
        awaitReady(node);
      }
      URI url = urlOf(deployment.nodes().getFirst());
      post(client, url, "topic", "{\"name\":\"t\"}");
      generateLoad(client, url, "t");
    }
  }

  /** By default, each request would ask for an upgrade to HTTP/2, as few other clients do. */
  private static HttpClient newClient() {
    return HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  }

  private static URI urlOf(Wiring server) {
    return URI.create("http://127.0.0.1:" + server.port() + "/");
  }

  private static void runOnce(Configuration configuration, boolean isFirstRun)
      throws IOException, InterruptedException {
    Wiring wiring = Wiring.open(configuration, _ -> {}, () -> false);
    try (HttpClient client = newClient()) {
      awaitReady(wiring);
      URI url = urlOf(wiring);
      if (isFirstRun) {
        post(client, url, "cluster", "{\"name\":\"c\"}");
        post(client, url, "topic", "{\"name\":\"t\"}");
      }
      post(client, url, "events", "{\"topic\":\"t\",\"key\":\"k\",\"value\":{\"a\":1}}");
      post(client, url, "events", "{\"topic\":\"t\",\"events\":[{\"value\":\"x\"},{\"value\":1}]}");
      get(client, url, "events?topic=t&partition=0&offset=0");
      get(client, url, "topic/t");
      if (isFirstRun && !IS_BRIEF) {
        generateLoad(client, url, "created-on-first-use");
      }
      get(client, url, "health/live");
    } finally {
      wiring.close();
    }
  }

  private static void awaitReady(Wiring wiring) throws IOException {
    long startedNanos = System.nanoTime();
    while (!wiring.reasonsNotReady().isEmpty()) {
      if (System.nanoTime() - startedNanos > READY_TIMEOUT.toNanos()) {
        throw new IOException("not ready: " + wiring.reasonsNotReady());
      }
      LockSupport.parkNanos(10_000_000);
    }
  }

  private static void post(HttpClient client, URI url, String path, String json)
      throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(url.resolve(path))
            .header("Content-Type", "application/json")
            .timeout(REQUEST_TIMEOUT)
            .POST(BodyPublishers.ofString(json))
            .build();
    send(client, request);
  }

  private static String get(HttpClient client, URI url, String path)
      throws IOException, InterruptedException {
    return send(client, HttpRequest.newBuilder(url.resolve(path)).timeout(REQUEST_TIMEOUT).build());
  }

  private static void generateLoad(HttpClient client, URI url, String kafkaTopic)
      throws IOException, InterruptedException {
    Matcher portMatcher = KAFKA_PORT.matcher(get(client, url, "cluster"));
    if (!portMatcher.find()) {
      throw new IOException("the cluster has no Kafka port");
    }
    KafkaLoad.run("127.0.0.1:" + portMatcher.group(1), kafkaTopic, LOAD_DURATION);
    post(client, url, "queue", "{\"name\":\"q\",\"topics\":[\"t\"]}");
    TrainingLoad load = new TrainingLoad(client, url, LOAD_DURATION);
    load.publishAndRead("t");
    load.work("q");
  }

  /** Returns the response body, or throws unless the request has succeeded. */
  static String send(HttpClient client, HttpRequest request)
      throws IOException, InterruptedException {
    HttpResponse<String> response = client.send(request, BodyHandlers.ofString());
    if (response.statusCode() >= 300) {
      throw new IOException(response.uri() + ": " + response.statusCode() + " " + response.body());
    }
    return response.body();
  }
}
