package io.ottla.torture.damage;

import io.ottla.driver.Api;
import io.ottla.driver.FreePorts;
import io.ottla.torture.history.ReplicaFiles;
import io.ottla.torture.run.ServerUnderTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import tools.jackson.databind.JsonNode;

/**
 * A server started on damaged files. It may work, fail to start, or never become ready. Not
 * thread-safe.
 */
final class DamagedServer implements AutoCloseable {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(20);

  private final Process process;
  private final Api api;
  private final Path data;
  private final Path log;
  private final long startedNanos = System.nanoTime();

  private DamagedServer(Process process, Api api, Path data, Path log) {
    this.process = process;
    this.api = api;
    this.data = data;
    this.log = log;
  }

  /** Launches the server without waiting. The process may exit immediately. */
  static DamagedServer launch(Path directory, Path data) throws IOException {
    ServerUnderTest server = new ServerUnderTest(directory, data, List.of());
    int port = FreePorts.find(1).getFirst();
    Process process = server.launch(port);
    Api api = new Api(URI.create("http://127.0.0.1:" + port), REQUEST_TIMEOUT);
    return new DamagedServer(process, api, data, server.log());
  }

  Api api() {
    return api;
  }

  Duration uptime() {
    return Duration.ofNanos(System.nanoTime() - startedNanos);
  }

  boolean hasExited() {
    return !process.isAlive();
  }

  int exitCode() {
    return process.exitValue();
  }

  String output() throws IOException {
    return Files.exists(log)
        ? new String(Files.readAllBytes(log), StandardCharsets.UTF_8)
        : "nothing";
  }

  /** A condition to wait for. */
  @FunctionalInterface
  interface Condition {
    /** Returns why the condition is not met, if it is not. */
    Optional<String> check() throws IOException, InterruptedException;
  }

  /**
   * Polls until the condition is met, the server exits, or its uptime exceeds {@code maxUptime}.
   *
   * @return the reason, if the condition was not met
   */
  Optional<String> await(Condition condition, Duration maxUptime) throws InterruptedException {
    while (true) {
      Optional<String> error;
      try {
        error = condition.check();
      } catch (IOException | UncheckedIOException e) {
        error = Optional.of(e.toString());
      }
      if (error.isEmpty()) {
        return error;
      }
      if (hasExited()) {
        return Optional.of("the server exited with code " + exitCode());
      }
      if (uptime().compareTo(maxUptime) > 0) {
        return error;
      }
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
  }

  Optional<String> checkReady() throws IOException, InterruptedException {
    Api.Reply reply = api.get("/health/ready");
    return reply.status() == 200 ? Optional.empty() : Optional.of(reply.body().toString());
  }

  Optional<String> checkLive() throws IOException, InterruptedException {
    return api.get("/health/live").status() == 200 ? Optional.empty() : Optional.of("not live");
  }

  /**
   * Checks that all brokers are running, and that all replicas are caught up and have identical
   * files. Returns the errors, if there are any.
   */
  Optional<String> checkInSync() throws IOException, InterruptedException {
    List<String> errors = new ArrayList<>();
    Api.Reply cluster = api.get("/cluster/" + BaseDeployment.CLUSTER);
    if (cluster.status() != 200) {
      errors.add("cluster request failed: " + cluster);
    }
    for (JsonNode broker : cluster.body().path("brokers")) {
      if (!broker.path("state").asString("").equals("running")) {
        errors.add("broker " + broker.path("id") + " is " + broker.path("state"));
      }
    }
    List<String> topics = new ArrayList<>(BaseDeployment.TOPICS.keySet());
    topics.add("__consumer_offsets");
    for (String topic : topics) {
      Api.Reply reply = api.get("/topic/" + topic);
      JsonNode partitions = reply.body().path("partition_details");
      if (reply.status() != 200 || partitions.isEmpty()) {
        errors.add(topic + ": " + reply);
      }
      for (JsonNode partition : partitions) {
        JsonNode replicas = partition.path("replica_details");
        if (replicas.size() < 3) {
          errors.add(
              topic
                  + "-"
                  + partition.path("partition")
                  + " has only "
                  + replicas.size()
                  + " replicas");
        }
        for (JsonNode replica : replicas) {
          if (!replica.path("end_offset").equals(partition.path("end_offset"))) {
            errors.add(
                topic
                    + "-"
                    + partition.path("partition")
                    + " has an out-of-sync replica: "
                    + replica);
          }
        }
      }
    }
    if (errors.isEmpty()) {
      errors.addAll(
          new ReplicaFiles(data.resolve(BaseDeployment.CLUSTER), 3, BaseDeployment.TOPICS)
              .differences());
    }
    return errors.isEmpty() ? Optional.empty() : Optional.of(String.join("; ", errors));
  }

  /** Kills the server. */
  @Override
  public void close() {
    api.close();
    process.destroyForcibly();
    try {
      process.waitFor(10, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
