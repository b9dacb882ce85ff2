package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.Api;
import io.ottla.driver.FreePorts;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.Tokens;
import io.ottla.server.config.Configuration;
import io.ottla.server.config.SettingFlags;
import io.ottla.testkit.HangTimeout;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.SaslAuthenticateRequest;
import org.apache.kafka.common.requests.SaslHandshakeRequest;
import org.apache.kafka.common.utils.Utils;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Tests what clients see of a node that is isolated, has a full disk or has lost the controller
 * quorum. The nodes are complete servers in this process. A node is isolated by stopping its peers,
 * which it cannot distinguish from a network partition.
 */
@Tag("soak")
class NodeReadinessTest {
  private static final String READY = "/health/ready";
  private static final String IN_SYNC = "/health/ready?scope=node";

  /** Puts any disk below its reserve, but not below its floor. */
  private static final String FULL_DISK = "--disk-reserve=1024TiB";

  private final Map<Integer, Wiring> running = new ConcurrentHashMap<>();
  @TempDir private Path directory;
  private List<Integer> peerPorts;
  private List<Integer> kafkaPorts;
  private String adminToken;
  private String shopToken;

  @BeforeEach
  void startThreeNodes() throws Exception {
    peerPorts = FreePorts.find(5);
    kafkaPorts = FreePorts.find(4);
    Tokens tokens =
        new Tokens(new TokenFile(new SystemDisk(), tokenFile(1)), InstantSource.system());
    Permissions admin = Permissions.parse("admin");
    adminToken = tokens.create("me", admin, Optional.empty()).secret().reveal();
    shopToken = tokens.create("shop", admin, Optional.empty()).secret().reveal();
    for (int node = 2; node <= 5; node++) {
      Files.copy(tokenFile(1), tokenFile(node));
    }
    List<Callable<Wiring>> starts = List.of(() -> start(1), () -> start(2), () -> start(3));
    try (ExecutorService executor = Executors.newCachedThreadPool()) {
      for (Future<Wiring> started : executor.invokeAll(starts)) {
        started.get();
      }
    }
  }

  @AfterEach
  void stopAll() throws IOException {
    for (int node : List.copyOf(running.keySet())) {
      stop(node);
    }
  }

  @Test
  void readyLineNamesOwnKafkaAddressEvenWithoutBrokers() throws Exception {
    createTopic();
    start(4);
    eventually(() -> get(4, IN_SYNC).expect(200));

    running.forEach((node, wiring) ->
        assertThat(wiring.describeKafkaEndpoints())
            .containsExactly("Kafka: 127.0.0.1:" + kafkaPorts.get(node - 1) + " for cluster main"));
  }

  @Test
  void nodesStayReadyWhileAnotherClusterIsCreated() throws Exception {
    createTopic();
    for (int node : running.keySet()) {
      get(node, READY).expect(200);
    }

    try (ExecutorService executor = Executors.newSingleThreadExecutor()) {
      Future<?> creation =
          executor.submit(() -> create("/cluster", Api.object().put("name", "other")));
      do {
        for (int node : running.keySet()) {
          get(node, READY).expect(200);
        }
      } while (!creation.isDone());
      creation.get();
    }
  }

  @Test
  void isolatedNodeIsNotReadyAndSendsKafkaClientsElsewhere() throws Exception {
    createTopic();

    stop(1);
    stop(2);

    eventually(() -> assertThatThrownBy(() -> kafkaMetadata(3)).isInstanceOf(EOFException.class));
    eventually(() -> get(3, READY).expect(503));
    get(3, IN_SYNC).expect(503);
  }

  @Test
  void isolatedNodeAcceptsTokensOnlyForDiagnosis() throws Exception {
    createTopic();
    try (Socket kafka = connectKafka(3)) {
      stop(1);
      stop(2);

      assertThat(kafka.getInputStream().read()).as("end of the open connection").isEqualTo(-1);
    }
    JsonNode problem = publish(3, shopToken, 0).expect(503);
    assertThat(problem.path("isolated").asBoolean()).isTrue();
    assertThat(problem.path("may_be_appended").asString()).isEqualTo("false");
    publish(3, "created-meanwhile", 0).expect(503);

    stop(3);
    start(3);
    assertThat(get(3, "/limits").expect(503).path("isolated").asBoolean()).isTrue();
    get(3, "/node").expect(200);

    start(1);
    eventually(() -> publishToAllPartitions(3, 201));
  }

  @Test
  void nodeThatCannotWriteViewRejectsRevokedTokenAndIsNotReady() throws Exception {
    start(4);
    createTopic();
    Path view = blockWrites("node-4/.nodes.json");
    Path tokenLock = blockWrites("tokens-4.json.lock");

    revokeShopToken();

    eventually(() -> publish(4, shopToken, 0).expect(401));
    eventually(() -> assertThat(get(4, READY).expect(503).toString()).contains("not yet written"));
    assertThatThrownBy(() -> kafkaMetadata(4)).isInstanceOf(EOFException.class);

    Files.delete(view);
    Files.delete(tokenLock);
    eventually(() -> get(4, IN_SYNC).expect(200));
    publish(4, shopToken, 0).expect(401);
  }

  @Test
  void nodeThatCannotWriteViewDeletesCopyOfCancelledReassignment() throws Exception {
    createTopic();
    start(4, FULL_DISK); // With free space, the copy would be kept for a retry.
    eventually(() -> get(4, IN_SYNC).expect(200));
    blockWrites("node-4/.nodes.json");
    Path copy = Files.createDirectory(directory.resolve("node-4/main/broker-1.partial-1"));

    revokeShopToken(); // any change of the view triggers the cleanup

    eventually(() -> assertThat(copy).doesNotExist());
  }

  @Test
  void twoOfFourNodesStayReadyWithoutQuorumEvenAfterRestart() throws Exception {
    start(4);
    create("/cluster", Api.object().put("name", "other").put("num_brokers", 3));
    createTopic();
    List<Integer> hosts = new ArrayList<>();
    for (JsonNode node : get(1, "/node").expect(200).get("nodes")) {
      if (node.get("brokers").findValuesAsString("cluster").contains("main")) {
        hosts.add(node.get("id").asInt());
      }
    }
    assertThat(hosts).contains(4);
    int voter = hosts.getFirst();
    eventually(() -> assertThat(kafkaMetadata(4).brokers()).hasSize(4));

    stop(voter % 3 + 1);
    stop((voter + 1) % 3 + 1);

    eventually(() -> assertServesWithoutController(voter));
    eventually(() -> assertServesWithoutController(4));
    eventually(() ->
        assertThat(get(4, "/node").body().findValuesAsString("state"))
            .filteredOn("up"::equals)
            .hasSize(2));
    assertThat(kafkaMetadata(4).brokers()).as("last known addresses").hasSize(4);

    stopAll();
    start(voter);
    start(4);

    eventually(() -> assertServesWithoutController(voter));
    eventually(() -> assertServesWithoutController(4));
  }

  @Test
  void revocationSucceedsOnlyIfTheOtherNodesCannotKeepAcceptingTheToken() throws Exception {
    start(4);
    eventually(() -> get(4, "/token").expect(200));
    stop(3);
    stop(4);
    eventually(() -> get(1, "/token").expect(200));

    try (Api api = api(1, adminToken);
        Api revoked = api(2, shopToken)) {
      for (int attempt = 1; attempt <= 2; attempt++) {
        assertThat(api.delete("/token/shop").expect(503).toString())
            .contains("revocation_incomplete", "[3, 4]");
      }
      revoked.get("/caller").expect(401);

      start(4);
      eventually(() -> api.delete("/token/shop").expect(404));
    }

    stopAll();
    start(3);
    start(4);
    try (Api revoked = api(3, shopToken)) {
      eventually(() -> revoked.get("/limits").expect(401));
    }
  }

  @Test
  void isolatedNodesRecoverTheQuorumOnlyWithLocallyCreatedToken() throws Exception {
    start(4);
    start(5);
    eventually(() -> get(5, "/token").expect(200));
    eventually(() -> assertThat(get(4, "/node").expect(200).get("nodes")).hasSize(5));
    for (int node = 1; node <= 3; node++) {
      stop(node);
    }
    eventually(
        () -> assertThat(get(4, "/limits").body().toString()).contains("cannot verify tokens"));
    ObjectNode recovery = Api.object().put("execute", true);
    recovery.putArray("lost").add(1).add(2).add(3);

    try (Api api = api(4, adminToken)) {
      assertThat(api.post("/quorum/recover", recovery).expect(503).toString())
          .contains("--token-file FILE");
    }

    Tokens local =
        new Tokens(new TokenFile(new SystemDisk(), tokenFile(4)), InstantSource.system());
    String token =
        local.create("recovery", Permissions.parse("admin"), Optional.empty()).secret().reveal();
    try (Api api = api(4, token)) {
      api.post("/quorum/recover", recovery).expect(200);
    }
    eventually(() -> assertThat(get(5, "/token").expect(200).toString()).contains("recovery"));
  }

  @Test
  void oneDiskAtItsReserveRejectsNoEventsButTwoDo() throws Exception {
    createTopic();
    stop(2);
    start(2, FULL_DISK);
    eventually(() -> get(2, IN_SYNC).expect(200));

    eventually(() -> publishToAllPartitions(2, 201));

    stop(3);
    start(3, FULL_DISK);
    eventually(() -> get(3, IN_SYNC).expect(200));
    stop(1); // forces all leaderships onto the full disks
    eventually(() -> get(2, "/topic").expect(200));
    start(1);

    eventually(() -> assertLeadsEverything(1));
    eventually(() -> publishToAllPartitions(1, 507));
  }

  /** Makes writes to a file fail, by replacing it with a directory. */
  private Path blockWrites(String file) throws IOException {
    Files.deleteIfExists(directory.resolve(file));
    return Files.createDirectory(directory.resolve(file));
  }

  private void revokeShopToken() throws Exception {
    try (Api api = api(1, adminToken)) {
      assertThat(api.delete("/token/shop").status()).isBetween(200, 204);
    }
  }

  private void assertLeadsEverything(int node) throws Exception {
    JsonNode description = get(node, "/node").expect(200).get("nodes").get(node - 1);
    assertThat(description.get("controller").asBoolean()).isTrue();
    assertThat(kafkaMetadata(node).data().topics().find("t").partitions())
        .allMatch(partition -> partition.leaderId() == node);
  }

  private void assertServesWithoutController(int node) throws Exception {
    assertThat(get(node, READY).expect(200).toString()).contains("administration is unavailable");
    publishToAllPartitions(node, 201);
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().ignoreExceptionsInstanceOf(IOException.class).untilAsserted(assertion);
  }

  private Path tokenFile(int node) {
    return directory.resolve("tokens-" + node + ".json");
  }

  private String peerAddress(int node) {
    return "127.0.0.1:" + peerPorts.get(node - 1);
  }

  private Wiring start(int node, String... extraFlags) throws Exception {
    List<String> flags = new ArrayList<>(List.of(extraFlags));
    flags.add("--port=0");
    flags.add("--kafka-port=off");
    flags.add("--max-view-age=5s");
    flags.add("--data-dir=" + directory.resolve("node-" + node));
    flags.add("--token-file=" + tokenFile(node));
    flags.add("--peer=" + peerAddress(node));
    flags.add("--join=" + String.join(",", peerAddress(1), peerAddress(2), peerAddress(3)));
    CommandLine parser =
        new CommandLine(new SettingFlags.Transformer().transform(CommandSpec.create()));
    Configuration configuration =
        Configuration.read(parser.parseArgs(flags.toArray(String[]::new)), Map.of());
    Wiring wiring = Wiring.open(configuration, _ -> {}, () -> false);
    running.put(node, wiring);
    return wiring;
  }

  private void stop(int node) throws IOException {
    running.remove(node).close();
  }

  private Api api(int node, String token) {
    return new Api(URI.create("http://user:" + token + "@127.0.0.1:" + running.get(node).port()));
  }

  private Api.Reply get(int node, String path) throws Exception {
    try (Api api = api(node, adminToken)) {
      return api.get(path);
    }
  }

  private void createTopic() {
    create(
        "/cluster",
        Api.object()
            .put("name", "main")
            .put("num_brokers", 3)
            .put("kafka_port", kafkaPorts.getFirst()));
    create("/topic", Api.object().put("name", "t").put("cluster", "main").put("partitions", 3));
    running.keySet().forEach(node -> eventually(() -> get(node, IN_SYNC).expect(200)));
  }

  private void create(String path, JsonNode body) {
    try (Api api = api(1, adminToken)) {
      eventually(() -> assertThat(api.post(path, body).status()).isIn(201, 409));
    }
  }

  private Api.Reply publish(int node, String token, int partition) throws Exception {
    try (Api api = api(node, token)) {
      return api.post(
          "/events",
          Api.object()
              .put("cluster", "main")
              .put("topic", "t")
              .put("partition", partition)
              .put("value", 1));
    }
  }

  private void publishToAllPartitions(int node, int expectedStatus) throws Exception {
    for (int partition = 0; partition < 3; partition++) {
      publish(node, adminToken, partition).expect(expectedStatus);
    }
  }

  private MetadataResponse kafkaMetadata(int node) throws IOException {
    try (Socket socket = connectKafka(node)) {
      return (MetadataResponse)
          call(socket, new MetadataRequest.Builder(List.of("t"), false).build((short) 9));
    }
  }

  private Socket connectKafka(int node) throws IOException {
    byte[] credentials = ("\0me\0" + adminToken).getBytes(StandardCharsets.UTF_8);
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), kafkaPorts.get(node - 1));
    try {
      socket.setSoTimeout(HangTimeout.MILLIS);
      call(
          socket,
          new SaslHandshakeRequest(
              new SaslHandshakeRequestData().setMechanism("PLAIN"), (short) 1));
      call(
          socket,
          new SaslAuthenticateRequest(
              new SaslAuthenticateRequestData().setAuthBytes(credentials), (short) 1));
      return socket;
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  private static AbstractResponse call(Socket socket, AbstractRequest request) throws IOException {
    RequestHeader header = new RequestHeader(request.apiKey(), request.version(), "test", 1);
    byte[] bytes = Utils.toArray(request.serializeWithHeader(header));
    DataOutputStream out = new DataOutputStream(socket.getOutputStream());
    out.writeInt(bytes.length);
    out.write(bytes);
    DataInputStream in = new DataInputStream(socket.getInputStream());
    return AbstractResponse.parseResponse(ByteBuffer.wrap(in.readNBytes(in.readInt())), header);
  }
}
