package io.ottla.system.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.Api;
import io.ottla.driver.FreePorts;
import io.ottla.driver.ServerMemory;
import io.ottla.driver.ServerProcess;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.replica.GroupReplica.CapturedState;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.Tokens;
import io.ottla.state.limit.StateKind;
import io.ottla.system.TestServer;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A server process with the default heap, token authentication and one cluster. Not thread-safe.
 */
final class SecuredServer implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofMinutes(3);

  private final ServerProcess.Command command;
  private final int kafkaPort;
  private final Api admin;
  private ServerProcess process;

  /** The usage and the limit of one kind of state in one Raft group. */
  record Usage(long used, long limit) {
    /** Returns whether the problem {@code limit_near} would consider this usage high. */
    boolean isNearLimit() {
      return used > 0.75 * limit;
    }
  }

  private SecuredServer(
      ServerProcess.Command command, ServerProcess process, int kafkaPort, String adminToken) {
    this.command = command;
    this.process = process;
    this.kafkaPort = kafkaPort;
    this.admin = api(adminToken);
  }

  static SecuredServer start(Path directory, int brokerCount) throws Exception {
    Path tokenFile = directory.resolve("tokens.json");
    var tokens = new Tokens(new TokenFile(new SystemDisk(), tokenFile), InstantSource.system());
    String adminToken = tokens.create("admin", Permissions.ALL, Optional.empty()).secret().reveal();
    List<Integer> ports = FreePorts.find(2);
    int kafkaPort = ports.getLast();
    var base =
        new TestServer(directory)
            .command(
                "--port",
                ports.getFirst().toString(),
                "--data-dir",
                directory.resolve("data").toString(),
                "--token-file",
                tokenFile.toString(),
                "--kafka-port",
                Integer.toString(kafkaPort),
                "--kafka-advertised",
                "127.0.0.1:" + kafkaPort);
    List<String> options = new ArrayList<>(base.jvmOptions());
    options.addAll(List.of("-Xmx512m", "-XX:+ExitOnOutOfMemoryError"));
    var command =
        new ServerProcess.Command(
            base.classPath(), options, base.arguments(), directory, base.log());
    var server = new SecuredServer(command, launch(command), kafkaPort, adminToken);
    server
        .admin
        .post("/cluster", Api.object().put("name", "main").put("num_brokers", brokerCount))
        .expect(201);
    return server;
  }

  private static ServerProcess launch(ServerProcess.Command command) throws Exception {
    ServerProcess process = ServerProcess.start(command, TIMEOUT);
    process.killAtExit();
    return process;
  }

  /** Sends SIGKILL. Fails if the server had already exited. */
  void kill() throws Exception {
    assertThat(process.kill()).as("exit code").isEqualTo(137);
  }

  /** Starts the killed server on the same ports, and waits until every group has a leader. */
  void restart() throws Exception {
    process = launch(command);
    awaitReady();
  }

  private void awaitReady() {
    await().atMost(TIMEOUT).until(() -> admin.get("/health/ready").status() == 200);
  }

  Api admin() {
    return admin;
  }

  /** Returns a new HTTP client, which the caller closes. */
  Api api(String token) {
    return new Api(URI.create("http://user:" + token + "@" + process.url().getAuthority()));
  }

  /** Returns the port that serves all brokers. */
  int kafkaPort() {
    return kafkaPort;
  }

  /**
   * Returns a token without a role for the topics, groups and ids that start with {@code name-}.
   */
  String createToken(String name) throws Exception {
    String scope = name + "-*@" + name + "-*";
    ObjectNode request = Api.object().put("name", name);
    request.putArray("grants").add("produce:" + scope).add("consume:" + scope);
    return admin.post("/token", request).expect(201).get("token").asString();
  }

  Api.Reply createTopic(String name, int partitionCount) throws Exception {
    return admin.post("/topic", Api.object().put("name", name).put("partitions", partitionCount));
  }

  /** Returns the usage of a kind by Raft group, once every group has a leader. */
  Map<Integer, Usage> usage(StateKind kind) {
    JsonNode report =
        await()
            .atMost(TIMEOUT)
            .pollDelay(Duration.ZERO)
            .until(
                () -> admin.get("/limits"),
                reply ->
                    reply.status() == 200 && reply.body().get("unavailable_raft_groups").isEmpty())
            .body();
    Map<Integer, Usage> byGroup = new TreeMap<>();
    for (JsonNode entry : report.get("limits")) {
      if (entry.get("kind").asString().equals(kind.publicName())) {
        byGroup.put(
            entry.get("raft_group").asInt(),
            new Usage(entry.at("/usage/used").asLong(), entry.at("/usage/limit").asLong()));
      }
    }
    return byGroup;
  }

  /**
   * Returns the usage of a kind in each Raft group according to the metrics. Only leaders report
   * it, so this waits for any election to end.
   */
  List<Usage> gauges(StateKind kind, int groupCount) {
    return await("a sample of " + kind + " from each group")
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .until(() -> scrapeGauges(kind), gauges -> gauges.size() == groupCount);
  }

  private List<Usage> scrapeGauges(StateKind kind) throws Exception {
    String metrics = admin.text("/metrics");
    String unit = kind.unit() == StateKind.Unit.BYTES ? "bytes" : "entries";
    long[] used = samples(metrics, "ottla_state_used_" + unit, kind).toArray();
    long[] limits = samples(metrics, "ottla_state_limit_" + unit, kind).toArray();
    return IntStream.range(0, used.length).mapToObj(i -> new Usage(used[i], limits[i])).toList();
  }

  long rejectionCount(StateKind kind) throws Exception {
    return samples(admin.text("/metrics"), "ottla_state_rejections_total", kind).sum();
  }

  private static LongStream samples(String metrics, String name, StateKind kind) {
    return metrics
        .lines()
        .filter(line ->
            line.startsWith(name + "{") && line.contains("kind=\"" + kind.publicName() + "\""))
        .sorted()
        .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))));
  }

  /** Returns the live heap at a moment when no checkpoint is being taken. */
  long liveHeapBytes() {
    long bytes =
        await("a moment without a checkpoint")
            .atMost(TIMEOUT)
            .pollDelay(Duration.ZERO)
            .pollInterval(Duration.ofSeconds(5))
            .until(
                () -> ServerMemory.heapBytesUnlessLive(process.pid(), CapturedState.class),
                OptionalLong::isPresent)
            .orElseThrow();
    // The measurement pauses the server, which can cause elections.
    awaitReady();
    return bytes;
  }

  List<String> logLinesWith(String text) throws IOException {
    return Files.readAllLines(process.log()).stream().filter(line -> line.contains(text)).toList();
  }

  @Override
  public void close() {
    admin.close();
    process.close();
  }
}
