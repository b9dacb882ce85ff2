package io.ottla.torture.run;

import io.ottla.driver.Api;
import io.ottla.driver.PackagedServer;
import io.ottla.driver.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The server under test, across restarts. It runs as a separate process on a free loopback port,
 * with one data directory. Confined to the fault injection thread.
 */
public final class ServerUnderTest {
  /** The exit code of a process terminated by SIGKILL. */
  public static final int SIGKILL_EXIT_CODE = 137;

  private static final Duration START_TIMEOUT = Duration.ofSeconds(90);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

  private final Path directory;
  private final Path dataDirectory;
  private final PackagedServer packaged;
  private final List<String> jvmOptions;
  private final Optional<ServerTokens> tokens;

  private Optional<ServerCertificate> certificate = Optional.empty();

  /** The most recently started process, or null before the first start. */
  private @Nullable ServerProcess process;

  /** Prepares a server without authentication. */
  public ServerUnderTest(Path directory, Path dataDirectory, List<String> extraJvmOptions) {
    this(directory, dataDirectory, extraJvmOptions, Optional.empty());
  }

  /**
   * Prepares a server without starting it.
   *
   * @param directory the server's working directory, which contains its log
   * @param extraJvmOptions JVM options to append to the defaults
   * @param tokens the tokens that the server accepts, or empty to disable authentication
   */
  public ServerUnderTest(
      Path directory,
      Path dataDirectory,
      List<String> extraJvmOptions,
      Optional<ServerTokens> tokens) {
    this.directory = directory;
    this.dataDirectory = dataDirectory;
    this.tokens = tokens;
    this.packaged = packaged();
    this.jvmOptions = new ArrayList<>(packaged.jvmOptions());
    jvmOptions.addAll(extraJvmOptions);
  }

  /** Returns the server build that all scenarios run. */
  public static PackagedServer packaged() {
    return PackagedServer.find(Path.of(System.getProperty("ottla.home", ".")));
  }

  /** Makes the server use TLS from its next start. */
  public void useTls(ServerCertificate files) {
    certificate = Optional.of(files);
  }

  private ServerProcess.Command command() {
    return command(0);
  }

  private ServerProcess.Command command(int port) {
    List<String> arguments = new ArrayList<>();
    arguments.addAll(List.of("--port", Integer.toString(port)));
    arguments.addAll(List.of("--data-dir", dataDirectory.toString()));
    tokens.ifPresent(
        serverTokens -> arguments.addAll(List.of("--token-file", serverTokens.file().toString())));
    certificate.ifPresent(files ->
        arguments.addAll(List.of("--tls-cert=" + files.certificate(), "--tls-key=" + files.key())));
    return new ServerProcess.Command(packaged.classPath(), jvmOptions, arguments, directory, log());
  }

  public Path log() {
    return directory.resolve("server.log");
  }

  public Path dataDirectory() {
    return dataDirectory;
  }

  /**
   * Starts the server and waits until it is ready.
   *
   * @return the time from launching the process until the server was ready
   */
  public Duration start() throws IOException, InterruptedException {
    return start(START_TIMEOUT);
  }

  /**
   * Starts the server and waits until it is ready. The timeout applies separately to the server's
   * ready line and to its health check.
   */
  public Duration start(Duration timeout) throws IOException, InterruptedException {
    long startedNanos = System.nanoTime();
    process = ServerProcess.start(command(), timeout);
    process.killAtExit();
    try (Api api = api()) {
      awaitReady(api, timeout);
    }
    return Duration.ofNanos(System.nanoTime() - startedNanos);
  }

  private static void awaitReady(Api api, Duration timeout)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (api.get("/health/ready").status() != 200) {
      if (System.nanoTime() > deadline) {
        throw new IOException("not ready: " + api.get("/health/ready").body());
      }
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
  }

  /**
   * Starts the server and kills it after the delay, to interrupt its startup or recovery.
   *
   * @return false if the process had already exited
   */
  public boolean killWhileStarting(Duration delay) throws IOException, InterruptedException {
    Process starting = command().launch();
    try {
      starting.waitFor(delay.toMillis(), TimeUnit.MILLISECONDS);
    } finally {
      starting.destroyForcibly().waitFor();
    }
    return starting.exitValue() == SIGKILL_EXIT_CODE;
  }

  /** Launches a server on the given port without waiting for it to become ready. */
  public Process launch(int port) throws IOException {
    ServerProcess.Command command = command(port);
    Process launched = command.launch();
    Runtime.getRuntime().addShutdownHook(new Thread(launched::destroyForcibly));
    return launched;
  }

  private ServerProcess requireProcess() {
    return Objects.requireNonNull(process, "the server was never started");
  }

  public Api api() {
    return new Api(url(), REQUEST_TIMEOUT);
  }

  /** Returns the server's URL, with a token in its user info if authentication is enabled. */
  public URI url() {
    URI url = requireProcess().url();
    return tokens.isEmpty()
        ? url
        : URI.create(url.toString().replace("//", "//user:" + tokens.get().user() + "@"));
  }

  public long pid() {
    return requireProcess().pid();
  }

  /**
   * Kills the server with SIGKILL.
   *
   * @return false if it had already exited or was never started
   */
  public boolean kill() throws InterruptedException {
    return process != null && process.kill() == SIGKILL_EXIT_CODE;
  }

  /** Waits for the server to exit. Returns its exit code, or empty on timeout. */
  public Optional<Integer> awaitExit(Duration timeout) throws InterruptedException {
    return requireProcess().awaitExit(timeout);
  }

  /**
   * Stops the server with SIGTERM, and kills it on timeout. Returns whether it exited with code 0
   * in time.
   */
  public boolean stop() throws InterruptedException {
    boolean clean = requireProcess().terminate(STOP_TIMEOUT).filter(code -> code == 0).isPresent();
    if (!clean) {
      requireProcess().kill();
    }
    return clean;
  }

  /**
   * Waits until all replicas of the topics have caught up.
   *
   * @return descriptions of the replicas that still lag at the timeout; empty on success
   */
  public List<String> awaitReplicas(List<String> topics, Duration timeout)
      throws IOException, InterruptedException {
    try (Api api = api()) {
      return awaitReplicas(api, topics, timeout);
    }
  }

  /** Like {@link #awaitReplicas(List, Duration)}, for the server that {@code api} connects to. */
  public static List<String> awaitReplicas(Api api, List<String> topics, Duration timeout)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (true) {
      List<String> lagging = new ArrayList<>();
      for (String topic : topics) {
        Api.Reply reply = api.get("/topic/" + topic);
        JsonNode partitions = reply.body().path("partition_details");
        if (reply.status() != 200 || partitions.isEmpty()) {
          lagging.add(topic + ": " + reply);
        }
        for (JsonNode partition : partitions) {
          lagging.addAll(laggingReplicas(topic, partition));
        }
      }
      if (lagging.isEmpty() || System.nanoTime() > deadline) {
        return lagging;
      }
      LockSupport.parkNanos(POLL_INTERVAL.multipliedBy(5).toNanos());
    }
  }

  private static List<String> laggingReplicas(String topic, JsonNode partition) {
    List<String> lagging = new ArrayList<>();
    int replicas = partition.path("replicas").size();
    JsonNode details = partition.path("replica_details");
    if (details.size() < replicas) {
      lagging.add(
          topic + "-" + partition.path("partition") + " is missing replicas, found: " + details);
    }
    for (JsonNode replica : details) {
      if (!replica.path("end_offset").equals(partition.path("end_offset"))) {
        lagging.add(
            topic + "-" + partition.path("partition") + " has an out-of-sync replica: " + replica);
      }
    }
    return lagging;
  }
}
