package io.ottla.torture.run;

import io.ottla.testkit.Api;
import io.ottla.testkit.PackagedServer;
import io.ottla.testkit.ServerProcess;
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
 * The server that is attacked, across its restarts. It is a process of its own on a free port of
 * the loopback interface, with one data directory. One owner, the attacker.
 */
public final class AttackedServer {
  /** The exit code of a process that SIGKILL ended. */
  public static final int KILLED = 137;

  private static final Duration START_TIMEOUT = Duration.ofSeconds(90);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration POLL = Duration.ofMillis(10);

  private final Path directory;
  private final Path dataDirectory;
  private final PackagedServer packaged;
  private final List<String> jvmOptions;
  private final Optional<ServerTokens> tokens;

  /** The process that was started last; null before the first start. */
  private @Nullable ServerProcess process;

  /** Creates a server that lets everybody in. */
  public AttackedServer(Path directory, Path dataDirectory, List<String> moreJvmOptions) {
    this(directory, dataDirectory, moreJvmOptions, Optional.empty());
  }

  /**
   * @param directory the server's working directory, with its log
   * @param moreJvmOptions the options behind those that every server gets
   * @param tokens the tokens without which the server lets nobody in; empty to let everybody in
   */
  public AttackedServer(
      Path directory,
      Path dataDirectory,
      List<String> moreJvmOptions,
      Optional<ServerTokens> tokens) {
    this.directory = directory;
    this.dataDirectory = dataDirectory;
    this.tokens = tokens;
    this.packaged = packaged();
    this.jvmOptions = new ArrayList<>(packaged.jvmOptions());
    jvmOptions.addAll(moreJvmOptions);
  }

  /** Returns the server that all attacks start. */
  public static PackagedServer packaged() {
    return PackagedServer.find(Path.of(System.getProperty("ottla.home", ".")));
  }

  private ServerProcess.Command command() {
    return command(0);
  }

  private ServerProcess.Command command(int port) {
    List<String> arguments = new ArrayList<>();
    arguments.addAll(List.of("--port", Integer.toString(port)));
    arguments.addAll(List.of("--data-dir", dataDirectory.toString()));
    tokens.ifPresent(used -> arguments.addAll(List.of("--tokens", used.file().toString())));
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
   * Starts the server and waits until it is ready. The timeout applies twice: to the server's own
   * message, and then to its health check.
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
      LockSupport.parkNanos(POLL.toNanos());
    }
  }

  /**
   * Starts the server and kills it while it starts or recovers.
   *
   * @return whether the kill ended the process
   */
  public boolean killWhileStarting(Duration after) throws IOException, InterruptedException {
    Process starting = command().launch();
    try {
      starting.waitFor(after.toMillis(), TimeUnit.MILLISECONDS);
    } finally {
      starting.destroyForcibly().waitFor();
    }
    return starting.exitValue() == KILLED;
  }

  /** Launches a server on that port. The server may never get ready. */
  public Process launch(int port) throws IOException {
    ServerProcess.Command command = command(port);
    Process launched = command.launch();
    Runtime.getRuntime().addShutdownHook(new Thread(launched::destroyForcibly));
    return launched;
  }

  private ServerProcess started() {
    return Objects.requireNonNull(process, "the server was never started");
  }

  public Api api() {
    return new Api(url(), REQUEST_TIMEOUT);
  }

  /** Returns the server's address, which contains a token if the server needs one. */
  public URI url() {
    URI url = started().url();
    return tokens.isEmpty()
        ? url
        : URI.create(url.toString().replace("//", "//user:" + tokens.get().user() + "@"));
  }

  public long pid() {
    return started().pid();
  }

  /**
   * Kills the server with SIGKILL.
   *
   * @return whether the signal ended the server; false if it had ended by itself, or never ran
   */
  public boolean kill() throws InterruptedException {
    return process != null && process.kill() == KILLED;
  }

  /**
   * Waits until the server ends by itself. Returns its exit code, or nothing if it still runs when
   * the time is over.
   */
  public Optional<Integer> awaitEnd(Duration timeout) throws InterruptedException {
    return started().awaitExit(timeout);
  }

  /**
   * Stops the server with SIGTERM and returns whether it ended cleanly and in time. Otherwise kills
   * it.
   */
  public boolean stop() throws InterruptedException {
    boolean clean = started().terminate(STOP_TIMEOUT).filter(code -> code == 0).isPresent();
    if (!clean) {
      started().kill();
    }
    return clean;
  }

  /**
   * Waits until every replica of every partition has all events.
   *
   * @return the partitions that are still behind when the time is over
   */
  public List<String> awaitReplicas(List<String> topics, Duration timeout)
      throws IOException, InterruptedException {
    try (Api api = api()) {
      return awaitReplicas(api, topics, timeout);
    }
  }

  /** Waits as {@link #awaitReplicas(List, Duration)} does, for any server. */
  public static List<String> awaitReplicas(Api api, List<String> topics, Duration timeout)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (true) {
      List<String> behind = new ArrayList<>();
      for (String topic : topics) {
        Api.Reply reply = api.get("/topic/" + topic);
        JsonNode partitions = reply.body().path("partitions");
        if (reply.status() != 200 || partitions.isEmpty()) {
          behind.add(topic + ": " + reply);
        }
        for (JsonNode partition : partitions) {
          behind.addAll(behind(topic, partition));
        }
      }
      if (behind.isEmpty() || System.nanoTime() > deadline) {
        return behind;
      }
      LockSupport.parkNanos(POLL.multipliedBy(5).toNanos());
    }
  }

  private static List<String> behind(String topic, JsonNode partition) {
    List<String> behind = new ArrayList<>();
    int replicas = partition.path("replicas").size();
    JsonNode details = partition.path("replica_details");
    if (details.size() < replicas) {
      behind.add(topic + "-" + partition.path("partition") + " has only " + details);
    }
    for (JsonNode replica : details) {
      if (!replica.path("end_offset").equals(partition.path("end_offset"))) {
        behind.add(topic + "-" + partition.path("partition") + " ends at " + replica);
      }
    }
    return behind;
  }
}
