package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.driver.BucketDirectories;
import io.ottla.driver.FreePorts;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests what Kafka and HTTP clients find on a server with an empty data directory. */
class NewServerTest {
  private static final String CLUSTER =
      "{'name':'%1$s','num_brokers':3,'log_directory':'%1$s','partitions':3,"
          + "'retention_policies':168}";

  @TempDir private Path directory;

  private static List<String> brokersAt(String bootstrap) throws Exception {
    try (Admin admin = InProcessServer.admin(bootstrap)) {
      return admin.describeCluster().nodes().get().stream()
          .map(node -> node.host() + ":" + node.port())
          .toList();
    }
  }

  private static void sendFiveRequests(InProcessServer server, String cluster) throws Exception {
    server.post("/cluster", CLUSTER.formatted(cluster)).expect(201);
    server.post("/cluster", CLUSTER.formatted(cluster)).expect(409);
    JsonNode topic =
        server.post("/topic", "{'name':'orders','cluster':'%s'}".formatted(cluster)).expect(201);
    server.post("/events", "{'topic':'orders','key':'u42','value':1}").expect(201);
    JsonNode events = server.api().get("/events?topic=orders").expect(200);
    server.post("/offset", "{'consumer_id':1}").expect(200);

    assertThat(topic.required("partitions").asInt()).isEqualTo(3);
    assertThat(events.required("events")).hasSize(1);
    assertThat(clusters(server)).hasSize(1);
  }

  private static JsonNode clusters(InProcessServer server) throws Exception {
    return server.api().get("/cluster").expect(200).required("clusters");
  }

  @Test
  void devServerCreatesTopicsWithOnePartitionAndKeepsThem() throws Exception {
    String topic = "__debezium-heartbeat.shop";
    try (var server = InProcessServer.start(directory, "--dev")) {
      assertThat(clusters(server)).hasSize(1);
      try (var producer = server.producer(Map.of())) {
        producer.send(new ProducerRecord<>(topic, "1")).get();

        assertThat(producer.partitionsFor(topic))
            .singleElement()
            .satisfies(partition -> assertThat(partition.replicas()).hasSize(1));
      }
      server.post("/cluster", CLUSTER.formatted("main")).expect(409);
      server.post("/events", "{'topic':'%s','value':2}".formatted(topic)).expect(201);
      assertThat(server.api().get("/events?topic=" + topic).expect(200).required("events"))
          .hasSize(2);
    }
  }

  @Test
  void devServerAcceptsTheReplicationFactorOfAProductionManifest() throws Exception {
    String manifest = "{'yaml':'topics: [{name: orders, replication_factor: 3}]'}";
    try (var server = InProcessServer.start(directory, "--dev")) {
      server.post("/manifest", manifest).expect(200);

      assertThat(server.post("/manifest", manifest).expect(200).required("changes")).isEmpty();
    }
  }

  @Test
  void kafkaConnectionCreatesNothingAndTheFiveRequestsWork() throws Exception {
    int port = FreePorts.find(3).getFirst();
    try (var server = InProcessServer.start(directory, "--kafka-port=" + port)) {
      assertThatThrownBy(() -> new Socket(InetAddress.getLoopbackAddress(), port).close())
          .isInstanceOf(ConnectException.class);
      assertThat(server.wiring().describeKafkaEndpoints()).containsExactly("Kafka: no cluster yet");

      sendFiveRequests(server, "c1");

      assertThat(brokersAt("127.0.0.1:" + port)).hasSize(3);
    }
  }

  @Test
  void clusterCreatedAtStartupIsPermanentAndAdvertisesTheAddressesOfEachListener()
      throws Exception {
    List<Integer> ports = FreePorts.find(3);
    String extra = "--kafka-extra-listeners=" + ports.getFirst() + "=localhost";
    try (var server = InProcessServer.start(directory, extra, "--create-cluster")) {
      String bootstrap = server.bootstrap();

      assertThat(brokersAt("127.0.0.1:" + ports.getFirst()))
          .containsExactlyInAnyOrderElementsOf(
              ports.stream().map(port -> "localhost:" + port).toList());
      assertThat(brokersAt(bootstrap)).hasSize(3).contains(bootstrap);
      server.post("/cluster", CLUSTER.formatted("main")).expect(409);
      server.post("/cluster", "{'name':'other','num_brokers':1}").expect(201);

      assertThat(clusters(server)).hasSize(2);
    }
  }

  @Test
  @Tag("soak")
  void serverThatLostItsDiskCreatesNoDefaultCluster(@TempDir Path bucket, @TempDir Path newDisk)
      throws Exception {
    BucketDirectories.initialize(bucket);
    try (var server = InProcessServer.start(directory, "--bucket=" + bucket)) {
      server.post("/cluster", "{'name':'shop','num_brokers':1}").expect(201);
      server.post("/topic", "{'name':'t'}").expect(201);
      server.post("/cluster/shop/backup", "{}").expect(200);
    }

    try (var server = InProcessServer.start(newDisk, "--bucket=" + bucket, "--dev")) {
      assertThat(server.post("/topic", "{'name':'t'}").expect(503).toString())
          .contains("ottla restore");

      server.restore("{'take_over':true}").expect(201);
      server.api().get("/topic/t?cluster=shop").expect(200);
    }
  }

  @Test
  @Tag("soak")
  void oneOffCopyInTheBucketPreventsAnUnrequestedCluster(
      @TempDir Path bucket, @TempDir Path newDisk) throws Exception {
    BucketDirectories.initialize(bucket);
    try (var server = InProcessServer.start(directory, "--dev")) {
      server.post("/topic", "{'name':'t'}").expect(201);
      server.post("/cluster/main/backup", "{'to':'%s'}".formatted(bucket)).expect(200);
    }

    try (var server = InProcessServer.start(newDisk, "--bucket=" + bucket, "--dev")) {
      assertThat(server.post("/topic", "{'name':'t'}").expect(503).toString())
          .contains("ottla restore");
      assertThat(clusters(server)).isEmpty();

      server.restore("{'from':'%s'}".formatted(bucket)).expect(201);
      server.api().get("/topic/t").expect(200);
    }
  }

  @Test
  void devServerCreatesATopicOnFirstUseAfterRejectingItsReplicationFactor() throws Exception {
    try (var server = InProcessServer.start(directory, "--dev");
        Admin admin = InProcessServer.admin(server.bootstrap());
        var producer = server.producer(Map.of())) {
      assertThatThrownBy(
              () -> admin.createTopics(List.of(new NewTopic("t", 1, (short) 3))).all().get())
          .hasCauseInstanceOf(InvalidReplicationFactorException.class);

      assertThat(producer.send(new ProducerRecord<>("t", "1")).get().offset()).isZero();
    }
  }

  @Test
  void busyExtraListenerPortStopsDevServer() throws Exception {
    try (var other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String flag = "--kafka-extra-listeners=" + other.getLocalPort() + "=localhost";

      assertThatThrownBy(() -> InProcessServer.start(directory, flag, "--dev").close())
          .hasMessageContaining("--kafka-extra-listeners");
    }
  }

  @Test
  @Tag("soak")
  void replicationFactorCanBeRaisedWithAnyOfTheBrokers() throws Exception {
    try (var server = InProcessServer.start(directory)) {
      server.post("/cluster", "{'name':'main','num_brokers':6}").expect(201);
      server.post("/topic", "{'name':'t','partitions':1,'replication_factor':1}").expect(201);

      try (Admin admin = InProcessServer.admin(server.bootstrap())) {
        assertThatThrownBy(() -> reassign(admin, List.of(1, 7)))
            .hasMessageContaining("places replicas automatically");
        reassign(admin, List.of(1, 4));
      }

      assertThat(server.api().get("/topic/t").expect(200).required("replication_factor").asInt())
          .isEqualTo(2);
    }
  }

  private static void reassign(Admin admin, List<Integer> replicas) throws Exception {
    var target = Optional.of(new NewPartitionReassignment(replicas));
    admin.alterPartitionReassignments(Map.of(new TopicPartition("t", 0), target)).all().get();
  }

  @Test
  void busyKafkaPortIsReportedAndStopsDevServer() throws Exception {
    try (var other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String flag = "--kafka-port=" + other.getLocalPort();

      assertThatThrownBy(() -> InProcessServer.start(directory, flag, "--dev"))
          .hasMessageContaining("--kafka-port");
      try (var server = InProcessServer.start(directory, flag, "--create-cluster")) {
        assertThat(server.wiring().describeKafkaEndpoints())
            .containsExactly("Kafka: port " + other.getLocalPort() + " is in use for cluster main");
      }
    }
  }

  @Test
  @Tag("soak")
  void threeNodesCreateOneClusterAtStartupAndEachAdvertisesExtraListenersOfItsPeers()
      throws Exception {
    List<Integer> ports = FreePorts.find(3);
    List<InProcessServer> nodes =
        startNodes("--kafka-extra-listeners=" + ports.getFirst() + "=localhost");
    try {
      List<String> expected = ports.stream().map(port -> "localhost:" + port).toList();
      JsonNode first = nodes.getFirst().api().get("/node").expect(200).at("/nodes/0");
      String otherNode = expected.get(first.required("controller").asBoolean() ? 1 : 0);
      Awaitility.await()
          .untilAsserted(() -> assertThat(brokersAt(otherNode)).hasSameElementsAs(expected));

      assertThat(clusters(nodes.getFirst())).hasSize(1);
      try (Admin admin = InProcessServer.admin(otherNode)) {
        admin.createTopics(List.of(new NewTopic("t", 3, (short) 3))).all().get();
        assertThat(admin.describeMetadataQuorum().quorumInfo().get().voters())
            .hasSize(3)
            .allMatch(voter -> voter.logEndOffset() > 0);
      }
    } finally {
      for (InProcessServer node : nodes) {
        node.close();
      }
    }
  }

  private List<InProcessServer> startNodes(String flag) throws Exception {
    List<String> peers = FreePorts.find(3).stream().map(port -> "127.0.0.1:" + port).toList();
    List<Callable<InProcessServer>> starts = new ArrayList<>();
    for (String peer : peers) {
      Path data = directory.resolve("node-" + starts.size());
      starts.add(() ->
          InProcessServer.start(
              data,
              flag,
              "--create-cluster",
              "--peer=" + peer,
              "--join=" + String.join(",", peers)));
    }
    try (ExecutorService executor = Executors.newCachedThreadPool()) {
      return executor.invokeAll(starts).stream().map(Future::resultNow).toList();
    }
  }
}
