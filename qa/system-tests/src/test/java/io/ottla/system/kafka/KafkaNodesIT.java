package io.ottla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.system.TestServer;
import io.ottla.testkit.Api;
import io.ottla.testkit.LocalNodes;
import io.ottla.testkit.ServerProcess;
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
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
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

/** Kafka's clients and three nodes, each of which has the port of its broker. */
@Tag("slow")
class KafkaNodesIT {
  private static final int NODES = 3;
  private static final int RECORDS = 200;
  private static final String TOPIC = "orders";
  private static final Duration LONG = Duration.ofSeconds(60);

  @AutoClose private LocalNodes nodes;
  @TempDir private Path directory;

  @BeforeEach
  void threeNodes() throws IOException, InterruptedException {
    List<ServerProcess.Command> alone = new ArrayList<>();
    for (int id = 1; id <= NODES; id++) {
      Path home = Files.createDirectory(directory.resolve("node-" + id));
      alone.add(
          new TestServer(home)
              .command(
                  "--port",
                  "0",
                  "--data-dir",
                  home.resolve("data").toString(),
                  "--kafka-auto-create-topics"));
    }
    nodes = LocalNodes.start(alone, LONG);
    try (Api api = api(1)) {
      api.post("/cluster", Api.object().put("name", "c1").put("kafka_port", 0)).expect(201);
    }
  }

  private Api api(int node) {
    return new Api(nodes.node(node).url(), Duration.ofSeconds(20));
  }

  /** Returns the address of each node's broker, once all nodes have told theirs. */
  private List<String> addresses() {
    return Awaitility.await()
        .atMost(LONG)
        .until(
            () -> {
              List<String> found = new ArrayList<>();
              try (Api api = api(2)) {
                for (JsonNode broker : api.get("/cluster/c1").expect(200).required("brokers")) {
                  if (broker.has("kafka_port")) {
                    found.add("127.0.0.1:" + broker.required("kafka_port").asInt());
                  }
                }
              }
              return found;
            },
            found -> found.size() == NODES);
  }

  private int leading() throws IOException, InterruptedException {
    try (Api api = api(1)) {
      for (JsonNode node : api.get("/node").expect(200).required("nodes")) {
        if (node.required("leading").asBoolean()) {
          return node.required("id").asInt();
        }
      }
    }
    throw new IOException("no node leads");
  }

  private static void send(KafkaProducer<String, String> producer, int from) throws Exception {
    for (int i = from; i < from + RECORDS; i++) {
      var _ = producer.send(new ProducerRecord<>(TOPIC, Integer.toString(i), Integer.toString(i)));
    }
    producer.flush();
  }

  @Test
  void clientsFindTheLeadingNodeFromAnyOtherAndAgainAfterItsLoss() throws Exception {
    List<String> addresses = addresses();
    int leading = leading();
    String other = addresses.get(leading % NODES);

    try (Admin admin = Admin.create(Map.of("bootstrap.servers", other))) {
      assertThat(admin.describeCluster().nodes().get(1, TimeUnit.MINUTES)).hasSize(NODES);
      NewTopic topic = new NewTopic(TOPIC, 3, (short) -1);
      admin.createTopics(List.of(topic)).all().get(1, TimeUnit.MINUTES);
    }
    Map<String, Object> settings =
        Map.of("bootstrap.servers", other, "delivery.timeout.ms", 120_000);
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      send(producer, 0);
      nodes.node(leading).kill();
      send(producer, RECORDS);
    }

    assertThat(read(other)).hasSize(2 * RECORDS);
  }

  @Test
  void recordsAreDeletedAtEachLeaderAlsoIfItIsNotTheController() throws Exception {
    try (Api api = api(1);
        Admin admin = Admin.create(Map.of("bootstrap.servers", addresses()))) {
      api.post("/topic", Api.object().put("name", TOPIC).put("partitions", NODES)).expect(201);
      for (int number = 0; number < NODES; number++) {
        var event = Api.object().put("topic", TOPIC).put("partition", number).put("value", 1);
        api.post("/events", event).expect(201);
        var partition = new TopicPartition(TOPIC, number);

        var deleted =
            admin
                .deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(1)))
                .lowWatermarks()
                .get(partition);

        assertThat(deleted.get(1, TimeUnit.MINUTES).lowWatermark()).isEqualTo(1);
      }
    }
  }

  @Test
  void aTopicIsCreatedAtItsFirstUseWhicheverNodeIsAsked() throws Exception {
    for (String address : addresses()) {
      Map<String, Object> settings = Map.of("bootstrap.servers", address);
      try (KafkaProducer<String, String> producer =
          new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
        var record = new ProducerRecord<String, String>(address.replace(':', '-'), "x");

        assertThat(producer.send(record).get(1, TimeUnit.MINUTES).offset()).isZero();
      }
    }
  }

  /**
   * For all that the node knows, it has just woken from a pause, and the others have gone on
   * without it. It believes for another second that it leads.
   */
  @Test
  void aNodeThatHearsNoOtherOneTellsNeitherCommitsNorEnds() throws Exception {
    List<String> addresses = addresses();
    try (Api api = api(1)) {
      api.post("/topic", Api.object().put("name", TOPIC).put("partitions", 1)).expect(201);
    }
    List<AbstractRequest> reads =
        List.of(
            OffsetFetchRequest.Builder.forTopicNames(
                    new OffsetFetchRequestData()
                        .setGroups(
                            List.of(
                                new OffsetFetchRequestGroup()
                                    .setGroupId(groupOfFirstDataGroup())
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
    int leading = 1; // the first partition of a cluster is in the group that prefers broker 1
    String address = addresses.get(leading - 1);
    for (AbstractRequest read : reads) {
      Awaitility.await().atMost(LONG).until(() -> isAnswered(address, read));
    }

    for (int other : List.of(leading % NODES + 1, (leading + 1) % NODES + 1)) {
      new ProcessBuilder("kill", "-STOP", "" + nodes.node(other).pid()).start().waitFor();
    }

    assertThat(reads.parallelStream().filter(read -> isAnswered(address, read))).isEmpty();
  }

  private static String groupOfFirstDataGroup() {
    return Stream.iterate("g", name -> name + "g")
        .filter(
            name ->
                Utils.toPositive(Utils.murmur2(name.getBytes(StandardCharsets.UTF_8))) % NODES == 0)
        .findFirst()
        .orElseThrow();
  }

  /** Returns whether the broker answers without any error. */
  private static boolean isAnswered(String address, AbstractRequest request) {
    RequestHeader head = new RequestHeader(request.apiKey(), request.version(), "test", 1);
    ByteBuffer bytes = request.serializeWithHeader(head);
    try (Socket socket =
        new Socket(InetAddress.getLoopbackAddress(), Integer.parseInt(address.split(":", 2)[1]))) {
      socket.setSoTimeout((int) LONG.toMillis());
      DataOutputStream out = new DataOutputStream(socket.getOutputStream());
      out.writeInt(bytes.remaining());
      out.write(bytes.array(), bytes.arrayOffset(), bytes.remaining());
      DataInputStream in = new DataInputStream(socket.getInputStream());
      ByteBuffer answer = ByteBuffer.wrap(in.readNBytes(in.readInt()));
      return Set.of(Errors.NONE)
          .containsAll(AbstractResponse.parseResponse(answer, head).errorCounts().keySet());
    } catch (EOFException e) {
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Set<String> read(String server) {
    Map<String, Object> settings =
        Map.of("bootstrap.servers", server, "group.id", "g", "auto.offset.reset", "earliest");
    Set<String> values = new HashSet<>();
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(TOPIC));
      Awaitility.await()
          .atMost(LONG)
          .until(
              () -> {
                for (ConsumerRecord<String, String> record :
                    consumer.poll(Duration.ofMillis(500))) {
                  values.add(record.value());
                }
                return values.size() >= 2 * RECORDS;
              });
    }
    return values;
  }
}
