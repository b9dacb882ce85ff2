package io.ottla.torture;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ottla.driver.Api;
import io.ottla.driver.BucketDirectories;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.MachineNetwork;
import io.ottla.torture.nodes.Machine;
import io.ottla.torture.nodes.NodeUnderTest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests three nodes whose firewalls block some of their connections, while Raft keeps its majority.
 * All tests share one deployment, and each fault lasts until the next test begins.
 */
@Tag("soak")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Execution(ExecutionMode.SAME_THREAD)
class OneWayLinkIT {
  private static final List<Integer> NODES = List.of(1, 2, 3);
  private static final int PARTITIONS = 3;
  private static final int KAFKA_PORT = 9092;
  private static final int KAFKA_REQUEST_TIMEOUT_MILLIS = 5_000;
  private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);
  private static final String READY = "/health/ready";

  /** Written once a second, so they span many checks of the leader balancer. */
  private static final int RESTORE_POINTS_WITHOUT_ELECTION = 4;

  private final List<NodeUnderTest> nodes = new ArrayList<>();
  private final List<Api> apis = new ArrayList<>();
  private MachineNetwork network;

  enum Blocked {
    ALL_CALLERS,
    ONE_CALLER,
    ITS_CALLS,
    /** Packets from one peer are dropped, so that neither of the two can call the other. */
    PACKETS_OF_ONE_PEER
  }

  enum Victim {
    CONTROLLER,
    METADATA_LEADER
  }

  @BeforeAll
  void start(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory)
      throws IOException, InterruptedException {
    assumeTrue(MachineNetwork.isSupported(), "a network namespace for each node requires root");
    BucketDirectories.initialize(directory.resolve("bucket"));
    network = MachineNetwork.create(NODES.size());
    for (int id : NODES) {
      var node =
          new NodeUnderTest(
              id,
              Machine.of(network, NODES.size()),
              directory.resolve("node-" + id),
              List.of("-XX:TieredStopAtLevel=1"));
      node.addArguments("--bucket", directory.resolve("bucket").toString());
      node.addArguments("--backup-interval", "1s");
      nodes.add(node);
      apis.add(new Api(node.url()));
      node.launch();
    }
    var cluster =
        Api.object()
            .put("name", "main")
            .put("num_brokers", NODES.size())
            .put("kafka_port", KAFKA_PORT);
    var topic = Api.object().put("name", "t").put("partitions", PARTITIONS);
    eventually(() -> assertThat(api(1).post("/cluster", cluster).status()).isIn(201, 409));
    eventually(() -> assertThat(api(1).post("/topic", topic).status()).isIn(201, 409));
  }

  @AfterAll
  void stop() throws InterruptedException {
    apis.forEach(Api::close);
    for (NodeUnderTest node : nodes) {
      node.kill();
    }
    if (network != null) {
      network.close();
    }
  }

  /** Also checks that leadership returns to the preferred brokers after each fault. */
  @BeforeEach
  void heal() throws IOException, InterruptedException {
    network.heal();
    for (int id : NODES) {
      eventually(() -> {
        api(id).get(READY + "?scope=node").expect(200);
        assertThat(api(id).get(READY).body().toString()).doesNotContain("cannot connect");
        assertThat(groupsLedBy(id)).isNotEmpty();
      });
    }
    eventually(() -> nodeOf(Victim.METADATA_LEADER));
  }

  @Order(1)
  @ParameterizedTest
  @CsvSource({
    "ALL_CALLERS, CONTROLLER",
    "ALL_CALLERS, METADATA_LEADER",
    "ONE_CALLER, CONTROLLER",
    "ONE_CALLER, METADATA_LEADER",
    "ITS_CALLS, METADATA_LEADER",
    "PACKETS_OF_ONE_PEER, METADATA_LEADER"
  })
  void leadershipMovesToNodesThatAllCanCallAndStaysThere(Blocked blocked, Victim role)
      throws IOException, InterruptedException, ExecutionException {
    int victim = nodeOf(role);
    List<Integer> others = NODES.stream().filter(id -> id != victim).toList();
    List<Integer> serving = blocked == Blocked.ITS_CALLS ? others : NODES;

    // The client knows only a node that cannot call the leaders, and has their old addresses.
    int behindLink = blocked == Blocked.ITS_CALLS ? victim : others.getFirst();

    try (KafkaProducer<String, String> producer = newProducer(List.of(behindLink))) {
      writeToAllPartitions(producer);
      block(blocked, victim, others);
      writeToAllPartitions(producer);
      awaitNoLeaderOn(victim);
      writeToAllPartitions(producer);
    }

    writeAndReadWithNewKafkaClients(serving.contains(behindLink) ? List.of(behindLink) : NODES);
    eventually(() -> requireService(serving));
    eventually(() -> api(others.getFirst()).post("/cluster/main/backup", Api.object()).expect(200));
    eventually(() -> requireNoElectionDuringRestorePoints(serving));
    if (!serving.contains(victim)) {
      eventually(() -> api(victim).get(READY).expect(503));
      assertThat(publish(victim, 0).expect(503).toString()).contains("has no reachable leader");
    }
  }

  @Order(2)
  @Test
  void nodeIsNotReadyWhileItCannotCallALeaderThatHasNoSuccessor()
      throws IOException, InterruptedException {
    NodeUnderTest full = nodes.getLast();
    assertThat(full.stop(HangTimeout.DURATION)).isTrue();
    full.addArguments("--disk-reserve", "1024TiB");
    full.launch();
    eventually(() -> api(full.id()).get(READY + "?scope=node").expect(200));

    network.blockConnections(2, 1, Machine.PEER_PORT);

    eventually(() ->
        assertThat(api(1).get(READY).expect(503).path("reasons").toString())
            .contains("no reachable leader", "cannot connect to node 2"));
    api(1).get(READY + "?scope=node").expect(503);
    api(2).get(READY).expect(200);
  }

  private void block(Blocked blocked, int victim, List<Integer> others)
      throws IOException, InterruptedException {
    boolean affectsOnePeer =
        blocked == Blocked.ONE_CALLER || blocked == Blocked.PACKETS_OF_ONE_PEER;
    for (int other : affectsOnePeer ? others.subList(0, 1) : others) {
      switch (blocked) {
        case ALL_CALLERS, ONE_CALLER -> network.blockConnections(victim, other, Machine.PEER_PORT);
        case ITS_CALLS -> network.blockConnections(other, victim, Machine.PEER_PORT);
        case PACKETS_OF_ONE_PEER -> network.blockInbound(victim, other);
      }
    }
  }

  private void awaitNoLeaderOn(int victim) {
    eventually(() -> {
      assertThat(groupsLedBy(victim)).isEmpty();
      assertThat(isController(victim)).isFalse();
    });
  }

  private Map<String, Object> kafkaSettings(List<Integer> bootstrapNodes) {
    return Map.of(
        "bootstrap.servers",
        bootstrapNodes.stream()
            .map(id -> network.address(id) + ":" + (KAFKA_PORT + id - 1))
            .toList(),
        "request.timeout.ms",
        KAFKA_REQUEST_TIMEOUT_MILLIS);
  }

  private KafkaProducer<String, String> newProducer(List<Integer> bootstrapNodes) {
    return new KafkaProducer<>(
        kafkaSettings(bootstrapNodes), new StringSerializer(), new StringSerializer());
  }

  /** Relies only on the producer's own retries. Returns the values that it has written. */
  private static Set<String> writeToAllPartitions(KafkaProducer<String, String> producer)
      throws InterruptedException, ExecutionException {
    Set<String> values = new HashSet<>();
    for (int partition = 0; partition < PARTITIONS; partition++) {
      String value = UUID.randomUUID().toString();
      producer.send(new ProducerRecord<>("t", partition, null, value)).get();
      values.add(value);
    }
    return values;
  }

  /** The consumer joins a group and commits, which needs the metadata and a coordinator. */
  private void writeAndReadWithNewKafkaClients(List<Integer> bootstrapNodes)
      throws InterruptedException, ExecutionException {
    Map<String, Object> settings = new HashMap<>(kafkaSettings(bootstrapNodes));
    settings.put("group.id", UUID.randomUUID().toString());
    settings.put("auto.offset.reset", "earliest");
    try (var producer = newProducer(bootstrapNodes);
        var consumer =
            new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      Set<String> unread = writeToAllPartitions(producer);
      consumer.subscribe(List.of("t"));
      await()
          .pollInSameThread()
          .untilAsserted(() -> {
            consumer.poll(POLL_TIMEOUT).forEach(event -> unread.remove(event.value()));
            assertThat(unread).isEmpty();
          });
      consumer.commitSync();
    }
  }

  private void requireService(List<Integer> ids) throws IOException, InterruptedException {
    for (int id : ids) {
      api(id).get(READY).expect(200);
      api(id).get("/topic/t").expect(200);
      for (int partition = 0; partition < PARTITIONS; partition++) {
        publish(id, partition).expect(201);
      }
    }
  }

  private void requireNoElectionDuringRestorePoints(List<Integer> serving)
      throws IOException, InterruptedException {
    List<String> before = termsAndControllers();
    for (int i = 0; i < RESTORE_POINTS_WITHOUT_ELECTION; i++) {
      String previous = newestRestorePoint(serving.getFirst());
      requireService(serving);
      eventually(() -> assertThat(newestRestorePoint(serving.getFirst())).isNotEqualTo(previous));
    }
    assertThat(termsAndControllers()).isEqualTo(before);
  }

  private String newestRestorePoint(int id) throws IOException, InterruptedException {
    return api(id)
        .get("/backup")
        .expect(200)
        .required("clusters")
        .get(0)
        .required("newest_restore_point")
        .toString();
  }

  private List<String> termsAndControllers() throws IOException, InterruptedException {
    List<String> lines = new ArrayList<>();
    for (int id : NODES) {
      metrics(id, "ottla_replica_term").forEach(lines::add);
      lines.add("controller=" + isController(id));
    }
    return lines;
  }

  private int nodeOf(Victim role) throws IOException, InterruptedException {
    for (int id : NODES) {
      if (role == Victim.CONTROLLER
          ? isController(id)
          : groupsLedBy(id).stream().anyMatch(line -> line.contains("raft_group=\"0\""))) {
        return id;
      }
    }
    throw new IOException("no node is the " + role);
  }

  private boolean isController(int id) throws IOException, InterruptedException {
    return metrics(id, "ottla_node_controller")
        .anyMatch(line -> line.contains("node=\"" + id + "\"") && isSet(line));
  }

  private List<String> groupsLedBy(int id) throws IOException, InterruptedException {
    return metrics(id, "ottla_replica_leader").filter(OneWayLinkIT::isSet).toList();
  }

  private Stream<String> metrics(int id, String name) throws IOException, InterruptedException {
    return api(id).text("/metrics").lines().filter(line -> line.startsWith(name + "{"));
  }

  private static boolean isSet(String sample) {
    return Double.parseDouble(sample.substring(sample.lastIndexOf(' ') + 1)) == 1;
  }

  private Api.Reply publish(int id, int partition) throws IOException, InterruptedException {
    return api(id)
        .post(
            "/events?timeout_ms=3000",
            Api.object().put("topic", "t").put("partition", partition).put("value", 1));
  }

  private Api api(int id) {
    return apis.get(id - 1);
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().ignoreExceptionsInstanceOf(IOException.class).untilAsserted(assertion);
  }
}
