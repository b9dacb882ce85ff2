package io.ottla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.driver.Api;
import io.ottla.driver.LocalNodes;
import io.ottla.driver.ServerProcess;
import io.ottla.system.TestServer;
import io.ottla.testkit.HangTimeout;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.AlterConfigsRequest;
import org.apache.kafka.common.requests.IncrementalAlterConfigsRequest;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.OffsetFetchRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Utils;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests Kafka clients against three nodes, each of which serves the Kafka port of its broker. */
@Tag("soak")
class KafkaNodesIT {
  private static final int NODES = 3;
  private static final int RECORDS = 200;
  private static final String TOPIC = "orders";

  @AutoClose private LocalNodes nodes;
  @TempDir private Path directory;

  @BeforeEach
  void startNodes() throws IOException, InterruptedException {
    List<ServerProcess.Command> commands = new ArrayList<>();
    for (int id = 1; id <= NODES; id++) {
      Path nodeDirectory = Files.createDirectory(directory.resolve("node-" + id));
      commands.add(
          new TestServer(nodeDirectory)
              .command(
                  "--port",
                  "0",
                  "--data-dir",
                  nodeDirectory.resolve("data").toString(),
                  "--kafka-auto-create-topics"));
    }
    nodes = LocalNodes.start(commands, HangTimeout.DURATION);
    try (Api api = api(1)) {
      api.post("/cluster", Api.object().put("name", "c1").put("kafka_port", 0)).expect(201);
    }
  }

  private Api api(int node) {
    return new Api(nodes.node(node).url());
  }

  /** Waits until all nodes have reported their Kafka ports, and returns the broker addresses. */
  private List<String> awaitBrokerAddresses() {
    return Awaitility.await()
        .until(
            () -> {
              List<String> addresses = new ArrayList<>();
              try (Api api = api(2)) {
                for (JsonNode broker : api.get("/cluster/c1").expect(200).required("brokers")) {
                  if (broker.has("kafka_port")) {
                    addresses.add("127.0.0.1:" + broker.required("kafka_port").asInt());
                  }
                }
              }
              return addresses;
            },
            addresses -> addresses.size() == NODES);
  }

  private int controllerId() throws IOException, InterruptedException {
    try (Api api = api(1)) {
      for (JsonNode node : api.get("/node").expect(200).required("nodes")) {
        if (node.required("controller").asBoolean()) {
          return node.required("id").asInt();
        }
      }
    }
    throw new IOException("no node is the controller");
  }

  private static void send(KafkaProducer<String, String> producer, int firstValue)
      throws Exception {
    for (int i = firstValue; i < firstValue + RECORDS; i++) {
      var _ = producer.send(new ProducerRecord<>(TOPIC, Integer.toString(i), Integer.toString(i)));
    }
    producer.flush();
  }

  @Test
  void clientsBootstrapFromNonControllerAndSurviveControllerFailure() throws Exception {
    List<String> addresses = awaitBrokerAddresses();
    int controllerId = controllerId();
    String otherAddress = addresses.get(controllerId % NODES);

    try (Admin admin = Admin.create(Map.of("bootstrap.servers", otherAddress))) {
      assertThat(admin.describeCluster().nodes().get(HangTimeout.SECONDS, TimeUnit.SECONDS))
          .hasSize(NODES);
      NewTopic topic = new NewTopic(TOPIC, 3, (short) -1);
      admin.createTopics(List.of(topic)).all().get(HangTimeout.SECONDS, TimeUnit.SECONDS);
    }
    Map<String, Object> settings =
        Map.of("bootstrap.servers", otherAddress, "delivery.timeout.ms", 120_000);
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      send(producer, 0);
      nodes.node(controllerId).kill();
      send(producer, RECORDS);
    }

    assertThat(consumeAll(otherAddress)).hasSize(2 * RECORDS);
  }

  /** Clients never try another broker for these requests, so a disconnect causes a timeout. */
  @Test
  void everyBrokerRejectsChangesOfItsOwnConfigs() {
    List<String> addresses = awaitBrokerAddresses();
    for (int id = 1; id <= NODES; id++) {
      for (var type : List.of(ConfigResource.Type.BROKER, ConfigResource.Type.BROKER_LOGGER)) {
        for (var request : alterRequests(new ConfigResource(type, Integer.toString(id)))) {
          assertThat(errorsOf(addresses.get(id - 1), request))
              .as("%s of %s %d", request.apiKey(), type, id)
              .contains(Set.of(Errors.INVALID_CONFIG));
        }
      }
    }
  }

  private static List<AbstractRequest> alterRequests(ConfigResource resource) {
    var config = new AlterConfigsRequest.Config(List.of());
    return List.of(
        new AlterConfigsRequest.Builder(Map.of(resource, config), false).build(),
        new IncrementalAlterConfigsRequest.Builder(
                List.of(resource), Map.of(resource, List.of()), false)
            .build());
  }

  @Test
  void deleteRecordsSucceedsOnLeadersOtherThanController() throws Exception {
    try (Api api = api(1);
        Admin admin = Admin.create(Map.of("bootstrap.servers", awaitBrokerAddresses()))) {
      api.post("/topic", Api.object().put("name", TOPIC).put("partitions", NODES)).expect(201);
      for (int partitionId = 0; partitionId < NODES; partitionId++) {
        var event = Api.object().put("topic", TOPIC).put("partition", partitionId).put("value", 1);
        api.post("/events", event).expect(201);
        var partition = new TopicPartition(TOPIC, partitionId);

        var deletion =
            admin
                .deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(1)))
                .lowWatermarks()
                .get(partition);

        assertThat(deletion.get(HangTimeout.SECONDS, TimeUnit.SECONDS).lowWatermark()).isEqualTo(1);
      }
    }
  }

  @Test
  void allNodesHonorADeclaredFactorAndARejectedCreation() throws Exception {
    List<String> addresses = awaitBrokerAddresses();
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", addresses.getFirst()))) {
      admin.createTopics(List.of(new NewTopic("declared", 1, (short) 1))).all().get();
      var replicas = Optional.of(new NewPartitionReassignment(List.of(1, 2)));
      admin
          .alterPartitionReassignments(Map.of(new TopicPartition("declared", 0), replicas))
          .all()
          .get();
      var rejected = admin.createTopics(List.of(new NewTopic("rejected", 1, (short) 4)));
      assertThatThrownBy(rejected.all()::get).hasMessageContaining("at most 3");
    }

    for (String address : addresses) {
      Map<String, Object> settings = Map.of("bootstrap.servers", address);
      try (var consumer =
          new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
        assertThat(consumer.partitionsFor("rejected")).isEmpty();
        assertThat(consumer.partitionsFor("declared").getFirst().replicas()).hasSize(2);
        Awaitility.await()
            .until(() ->
                consumer.partitionsFor("__consumer_offsets").stream()
                    .allMatch(partition -> partition.inSyncReplicas().length == 3));
      }
    }
  }

  @Test
  void topicIsAutoCreatedThroughAnyNode() throws Exception {
    for (String address : awaitBrokerAddresses()) {
      Map<String, Object> settings = Map.of("bootstrap.servers", address);
      try (KafkaProducer<String, String> producer =
          new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
        var record = new ProducerRecord<String, String>(address.replace(':', '-'), "x");

        assertThat(producer.send(record).get(HangTimeout.SECONDS, TimeUnit.SECONDS).offset())
            .isZero();
      }
    }
  }

  /**
   * An isolated node stays in the leader role for another second. It must not serve offsets in that
   * time, because it may just have resumed from a pause during which the other nodes elected a new
   * leader.
   */
  @Test
  void isolatedLeaderServesNeitherOffsetFetchNorListOffsets() throws Exception {
    List<String> addresses = awaitBrokerAddresses();
    try (Api api = api(1)) {
      api.post("/topic", Api.object().put("name", TOPIC).put("partitions", 1)).expect(201);
    }
    List<AbstractRequest> requests =
        List.of(
            OffsetFetchRequest.Builder.forTopicNames(
                    new OffsetFetchRequestData()
                        .setGroups(
                            List.of(
                                new OffsetFetchRequestGroup()
                                    .setGroupId(groupIdInFirstDataGroup())
                                    .setTopics(null))),
                    false)
                .build((short) 8),
            ListOffsetsRequest.Builder.forConsumer(false, IsolationLevel.READ_UNCOMMITTED)
                .setTargetTimes(
                    List.of(
                        new ListOffsetsTopic()
                            .setName(TOPIC)
                            .setPartitions(List.of(new ListOffsetsPartition().setTimestamp(-1)))))
                .build((short) 5));
    int leaderId = 1; // broker 1 is the preferred leader of a cluster's first partition
    String address = addresses.get(leaderId - 1);
    for (AbstractRequest request : requests) {
      Awaitility.await().until(() -> succeeds(address, request));
    }

    for (int followerId : List.of(leaderId % NODES + 1, (leaderId + 1) % NODES + 1)) {
      new ProcessBuilder("kill", "-STOP", "" + nodes.node(followerId).pid()).start().waitFor();
    }

    assertThat(requests.parallelStream().filter(request -> succeeds(address, request))).isEmpty();
  }

  private static String groupIdInFirstDataGroup() {
    return Stream.iterate("g", name -> name + "g")
        .filter(name ->
            Utils.toPositive(Utils.murmur2(name.getBytes(StandardCharsets.UTF_8))) % NODES == 0)
        .findFirst()
        .orElseThrow();
  }

  /** Sends the request and returns whether the broker responds without an error. */
  private static boolean succeeds(String address, AbstractRequest request) {
    return errorsOf(address, request).filter(Set.of(Errors.NONE)::containsAll).isPresent();
  }

  /** Sends the request and returns the response's errors, or empty if the broker disconnects. */
  private static Optional<Set<Errors>> errorsOf(String address, AbstractRequest request) {
    RequestHeader header = new RequestHeader(request.apiKey(), request.version(), "test", 1);
    ByteBuffer bytes = request.serializeWithHeader(header);
    try (Socket socket =
        new Socket(InetAddress.getLoopbackAddress(), Integer.parseInt(address.split(":", 2)[1]))) {
      socket.setSoTimeout(HangTimeout.MILLIS);
      DataOutputStream out = new DataOutputStream(socket.getOutputStream());
      out.writeInt(bytes.remaining());
      out.write(bytes.array(), bytes.arrayOffset(), bytes.remaining());
      DataInputStream in = new DataInputStream(socket.getInputStream());
      ByteBuffer response = ByteBuffer.wrap(in.readNBytes(in.readInt()));
      return Optional.of(AbstractResponse.parseResponse(response, header).errorCounts().keySet());
    } catch (EOFException e) {
      return Optional.empty();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Set<String> consumeAll(String bootstrapServer) {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers", bootstrapServer, "group.id", "g", "auto.offset.reset", "earliest");
    Set<String> values = new HashSet<>();
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(TOPIC));
      Awaitility.await()
          .until(() -> {
            for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(500))) {
              values.add(record.value());
            }
            return values.size() >= 2 * RECORDS;
          });
    }
    return values;
  }
}
