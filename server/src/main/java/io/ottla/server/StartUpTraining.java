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
 * Runs a server through the first steps of most servers, and under a short load. Java records the
 * classes that this needs and which of the code is hot, and keeps them in a cache ({@code
 * -XX:AOTCacheOutput}, JEP 514 and 515). Servers start with this cache.
 */
public final class StartUpTraining {
  /** The bound of the whole training, whichever of its steps hangs. */
  private static final Duration DONE_WITHIN = Duration.ofMinutes(2);

  private static final Duration READY_WITHIN = Duration.ofMinutes(1);
  private static final Duration ANSWER_WITHIN = Duration.ofSeconds(30);

  /** How long each load takes. Loads of 6 and 12 s made servers no quicker. */
  private static final Duration LOAD = Duration.ofSeconds(1);

  private static final Pattern KAFKA_PORT = Pattern.compile("\"kafka_port\":(\\d+)");

  private StartUpTraining() {}

  /**
   * Runs the training, which needs no arguments. A failure does not fail the build: the cache knows
   * less or is missing, and servers start without it.
   */
  public static void main(String[] arguments) throws InterruptedException {
    if (!Thread.ofPlatform()
        .name("training")
        .start(StartUpTraining::tryToTrain)
        .join(DONE_WITHIN)) {
      System.err.println("ottla: the training is given up after " + DONE_WITHIN);
    }
    System.exit(0); // a thread that a failed server left would keep the launcher waiting
  }

  private static void tryToTrain() {
    try {
      train();
    } catch (IOException
        | InterruptedException
        | InvalidConfigurationException
        | RuntimeException
        | Error e) {
      System.err.println("ottla: the training ends early: " + e);
    }
  }

  private static void train()
      throws IOException, InterruptedException, InvalidConfigurationException {
    Path directory = Files.createTempDirectory("ottla-training-");
    try {
      Path file =
          Files.writeString(
              directory.resolve("ottla.yaml"), "port: 0\nkafka_port: off\ndata_dir: data\n");
      Configuration configuration =
          Configuration.read(
              SettingFlags.commandLine(new Main()).parseArgs("--config", file.toString()),
              Map.of()); // the variables may name a real server's data
      Logging.install(configuration);
      runOnce(configuration, true);
      runOnce(configuration, false); // a start that recovers
    } finally {
      new SystemDisk().deleteTree(directory);
    }
  }

  private static void runOnce(Configuration configuration, boolean isFirst)
      throws IOException, InterruptedException {
    Wiring wiring = Wiring.open(configuration, () -> {}, () -> false);
    try (HttpClient client = HttpClient.newHttpClient()) {
      awaitReady(wiring);
      URI url = URI.create("http://127.0.0.1:" + wiring.port() + "/");
      if (isFirst) {
        post(client, url, "cluster", "{\"name\":\"c\",\"kafka_port\":0}");
        post(client, url, "topic", "{\"name\":\"t\"}");
      }
      post(client, url, "events", "{\"topic\":\"t\",\"key\":\"k\",\"value\":{\"a\":1}}");
      post(client, url, "events", "{\"topic\":\"t\",\"events\":[{\"value\":\"x\"},{\"value\":1}]}");
      get(client, url, "events?topic=t&partition=0&offset=0");
      get(client, url, "topic/t");
      if (isFirst) {
        load(client, url);
      }
      get(client, url, "health/live");
    } finally {
      wiring.close();
    }
  }

  private static void awaitReady(Wiring wiring) throws IOException {
    long startedNanos = System.nanoTime();
    while (!wiring.reasonsNotReady().isEmpty()) {
      if (System.nanoTime() - startedNanos > READY_WITHIN.toNanos()) {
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
            .timeout(ANSWER_WITHIN)
            .POST(BodyPublishers.ofString(json))
            .build();
    expectSuccess(client.send(request, BodyHandlers.ofString()));
  }

  private static String get(HttpClient client, URI url, String path)
      throws IOException, InterruptedException {
    HttpRequest request = HttpRequest.newBuilder(url.resolve(path)).timeout(ANSWER_WITHIN).build();
    HttpResponse<String> response = client.send(request, BodyHandlers.ofString());
    expectSuccess(response);
    return response.body();
  }

  private static void load(HttpClient client, URI url) throws IOException, InterruptedException {
    Matcher port = KAFKA_PORT.matcher(get(client, url, "cluster"));
    if (!port.find()) {
      throw new IOException("no port for Kafka's clients");
    }
    KafkaLoad.run("127.0.0.1:" + port.group(1), "t", LOAD);
    new TrainingLoad(client, url, LOAD).run("t");
  }

  private static void expectSuccess(HttpResponse<String> response) throws IOException {
    if (response.statusCode() >= 300) {
      throw new IOException(response.uri() + ": " + response.statusCode() + " " + response.body());
    }
  }
}
