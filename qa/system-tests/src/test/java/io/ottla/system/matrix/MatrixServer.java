package io.ottla.system.matrix;

import static io.ottla.system.matrix.MatrixAssertions.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.BucketDirectories;
import io.ottla.driver.FreePorts;
import io.ottla.driver.PackagedServer;
import io.ottla.driver.ServerProcess;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.Tokens;
import io.ottla.state.limit.StateKind;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import tools.jackson.databind.JsonNode;

/** A server process with three brokers and three tokens. Its ports are stable across restarts. */
final class MatrixServer implements AutoCloseable {
  static final int BROKERS = 3;

  /** A duration for leases and transactions that must not time out. */
  static final int LONGER_THAN_TEST_MS = 3_000_000;

  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Path directory;
  private final int httpPort;
  private Caller admin;
  private Caller neighbor;
  private Caller outsider;
  private ServerProcess process;

  private MatrixServer(Path directory, int httpPort) {
    this.directory = directory;
    this.httpPort = httpPort;
  }

  static MatrixServer start(Path directory) throws Exception {
    var server = new MatrixServer(directory, FreePorts.find(1 + BROKERS).getFirst());
    server.admin = server.createToken("admin", "admin");
    server.neighbor = server.createToken("neighbor", "produce:*@neighbor-* consume:*@neighbor-*");
    server.outsider = server.createToken("outsider", "produce:outside consume:outside");
    server.launch();
    server.admin.ok("POST /cluster {'name':'main','num_brokers':%d}".formatted(BROKERS));
    server.admin.ok("POST /topic {'name':'outside','partitions':%d}".formatted(BROKERS));
    return server;
  }

  /** Returns the owner of all that the features arrange. */
  Caller admin() {
    return admin;
  }

  /**
   * Returns a caller for all topics, but only groups and transactional ids named {@code
   * neighbor-*}.
   */
  Caller neighbor() {
    return neighbor;
  }

  /** Returns a caller for all groups and transactional ids, but only the topic {@code outside}. */
  Caller outsider() {
    return outsider;
  }

  /** Returns the fields {@code used} and {@code limit} for each Raft group that stores the kind. */
  List<JsonNode> usage(StateKind kind) throws Exception {
    return admin
        .ok("GET /limits")
        .required("limits")
        .valueStream()
        .filter(entry -> entry.required("kind").asString().equals(kind.publicName()))
        .map(entry -> entry.required("usage"))
        .toList();
  }

  /** Returns the id of the broker that coordinates a transactional id. */
  int coordinatorOf(String transactionalId) throws IOException {
    var request =
        new FindCoordinatorRequestData()
            .setKeyType(CoordinatorType.TRANSACTION.id())
            .setKey(transactionalId);
    try (RawKafkaClient kafka = admin.connectToBroker(1)) {
      return ((FindCoordinatorResponseData) kafka.send(3, request).data()).nodeId();
    }
  }

  Path dataDirectory() {
    return directory.resolve("data");
  }

  void restart(String... extraArguments) throws Exception {
    stop();
    launch(extraArguments);
    awaitReady();
  }

  /**
   * Restarts with a reserve that exceeds the disk, and waits until all data groups reject events.
   */
  void restartWithFullDisk() throws Exception {
    stop();
    launch("--disk-reserve", 2 * Files.getFileStore(directory).getTotalSpace() + "B");
    for (int partition = 0; partition < BROKERS; partition++) {
      String read = "GET /events?topic=outside&offset=0&partition=" + partition;
      String publish =
          "POST /events {'topic':'outside','value':1,'partition':%d}".formatted(partition);
      eventually(() -> admin.ok(read));
      eventually(() -> assertThat(admin.send(publish).status()).isEqualTo(507));
    }
  }

  /** Kills the server, and then replaces every replica with a copy made from the others. */
  void crashAndRebuild() throws Exception {
    for (int broker = 1; broker <= BROKERS; broker++) {
      process.kill();
      Files.move(
          directory.resolve("data/main/broker-" + broker), directory.resolve("lost-" + broker));
      launch();
      awaitReady();
    }
    assertThat(admin.ok("GET /cluster/main/check").required("equal").asBoolean()).isTrue();
  }

  void loseDiskAndRestore() throws Exception {
    admin.ok("POST /cluster/main/backup {}");
    process.kill();
    Files.move(directory.resolve("data"), directory.resolve("lost-data"));
    launch();
    admin.restore("POST /restore {'take_over':true}").expect(201);
    awaitReady();
  }

  private Caller createToken(String name, String permissions) throws Exception {
    var tokens =
        new Tokens(
            new TokenFile(new SystemDisk(), directory.resolve("tokens.json")),
            InstantSource.system());
    String secret =
        tokens.create(name, Permissions.parse(permissions), Optional.empty()).secret().reveal();
    return new Caller(client, httpPort, httpPort + 1, secret);
  }

  private void launch(String... extraArguments) throws Exception {
    PackagedServer packaged = PackagedServer.find(Path.of("../.."));
    List<String> jvmOptions = new ArrayList<>(packaged.jvmOptions());
    // A small heap has low state limits, which take less time to reach.
    jvmOptions.add("-Xmx256m");
    List<String> arguments = new ArrayList<>(List.of(extraArguments));
    arguments.addAll(List.of("--port", Integer.toString(httpPort)));
    arguments.addAll(List.of("--kafka-port", Integer.toString(admin.kafkaPort())));
    arguments.addAll(List.of("--data-dir", "data", "--token-file", "tokens.json"));
    BucketDirectories.initialize(directory.resolve("bucket"));
    arguments.addAll(List.of("--bucket", directory.resolve("bucket").toString()));
    arguments.addAll(List.of("--kafka-advertised", "127.0.0.1"));
    var command =
        new ServerProcess.Command(
            packaged.classPath(),
            jvmOptions,
            arguments,
            directory,
            directory.resolve("server.log"));
    process = ServerProcess.start(command, Duration.ofMinutes(3));
    process.killAtExit();
  }

  private void stop() throws InterruptedException {
    assertThat(process.terminate(HangTimeout.DURATION)).as("exit code").isPresent();
  }

  private void awaitReady() {
    eventually(() -> {
      admin.ok("GET /health/ready?scope=node");
      assertThat(admin.ok("GET /cluster/main").required("brokers").valueStream())
          .extracting(broker -> broker.required("state").asString())
          .containsOnly("running");
    });
  }

  @Override
  public void close() {
    client.shutdownNow();
    process.close();
  }
}
