package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.platform.disk.SystemDisk;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Tests the detection and repair of bit flips in segment files on three nodes. Each test uses its
 * own topic.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("soak")
class MultiNodeCorruptionTest {
  private static final List<Integer> NODE_IDS = List.of(1, 2, 3);
  private static final int EVENT_COUNT = 5;
  private static final int CRC_POSITION = 17;

  @TempDir private static Path directory;
  private static EmbeddedNodes nodes;

  private String topic;
  private byte[] intactBytes;

  @BeforeAll
  static void startNodes() throws IOException, InterruptedException {
    InstantSource clock = InstantSource.system();
    nodes = EmbeddedNodes.bootstrap(directory, clock, clock, clock);
    nodes.createCluster("c1");
  }

  @AfterAll
  static void close() throws IOException {
    if (nodes != null) {
      nodes.close();
    }
  }

  @Test
  void readRepairsBatchFromOnlyIntactReplica() throws IOException {
    publish("read");
    int leader = leader();
    flipBit(leader, 2);
    flipBit(leader % 3 + 1, 2);

    assertThat(read(2).ok(200).toString()).contains("needle-2");

    assertThat(segment(leader)).hasBinaryContent(intactBytes);
  }

  @Test
  void repairsEventNearMaximumSize() throws IOException {
    topic = "large";
    createTopic();
    String value = "needle-0" + "x".repeat(3_000_000);
    nodes.api(1).post("/events", "{\"topic\":\"large\",\"value\":\"" + value + "\"}").ok(201);
    awaitReplication();

    flipBit(leader(), 0);

    assertThat(read(0).ok(200).toString().contains(value)).isTrue();
  }

  @Test
  void idsAreRepairedFromAnotherNode() throws IOException {
    topic = "ids";
    createTopic();
    String events =
        IntStream.range(0, 100)
            .mapToObj(i -> "{\"id\":\"" + i + "\",\"value\":0}")
            .collect(Collectors.joining(",", "[", "]"));
    nodes.api(1).post("/events?topic=ids", events).ok(201);
    Path file = brokerDirectory(leader()).resolve("topics/ids-0.ids/00000000000000000000.log");
    byte[] intact = Files.readAllBytes(file);
    Files.write(file, new byte[intact.length / 2], StandardOpenOption.WRITE);

    JsonNode retry = nodes.api(1).post("/events?topic=ids", events).ok(201);

    assertThat(retry.get("repeated_count").asInt()).isEqualTo(100);
    assertThat(file).hasBinaryContent(intact);
  }

  @Test
  void everyNodeRepairsCorruptionWithoutClientReads() throws IOException {
    publish("unread");

    for (int node : NODE_IDS) {
      flipBit(node, node);
    }

    awaitAllReplicasIntact();
  }

  @Test
  void checkFindsCorruptionOnAllNodesAndReadErrorHidesServerPaths() throws IOException {
    publish("everywhere");
    for (int node : NODE_IDS) {
      flipBit(node, 3);
    }

    JsonNode problem = read(3).problem(500, "damaged_record");
    assertThat(problem.get("detail").asString())
        .contains("file=everywhere-0/00000000000000000000.log")
        .doesNotContain(directory.toString());
    JsonNode damaged = checkReplicas().get("partitions").get(0).get("damaged");
    assertThat(damaged.valueStream().map(range -> range.get("broker").asInt()))
        .containsExactlyInAnyOrderElementsOf(NODE_IDS);
    assertThat(damaged.valueStream().map(range -> range.get("file").asString()))
        .containsOnly("topics/everywhere-0/00000000000000000000.log");
  }

  @Test
  void checkComparesTheStateOfRemoteReplicas() throws IOException {
    publish("state");

    JsonNode groups =
        await()
            .until(
                () ->
                    nodes.api(nodes.controllerId()).get("/cluster/c1/check").ok(200).get("groups"),
                checked ->
                    checked.valueStream().allMatch(group -> group.get("brokers").size() == 3));

    assertThat(groups).hasSize(3).allMatch(group -> group.get("differing").isEmpty());
  }

  @Test
  void checkReportsDivergentReplicaWithValidChecksums() throws IOException {
    publish("forged");
    int follower = leader() % 3 + 1;
    ByteBuffer batch =
        ByteBuffer.wrap(Arrays.copyOf(intactBytes, intactBytes.length / EVENT_COUNT));
    batch.put(positionOf(0), (byte) 'N');
    CRC32C checksum = new CRC32C();
    checksum.update(batch.duplicate().position(CRC_POSITION + Integer.BYTES));
    batch.putInt(CRC_POSITION, (int) checksum.getValue());
    overwrite(follower, 0, batch.array());

    JsonNode result = checkReplicas();

    assertThat(result.get("partitions").get(0).get("damaged")).isEmpty();
    assertThat(result.get("complete").asBoolean()).isTrue();
    assertThat(result.get("partitions").get(0).get("differing")).hasToString("[" + follower + "]");
  }

  @Test
  @Order(Integer.MAX_VALUE - 1)
  void nodeIsReadyAfterRebuildOfLostClusterDirectory() throws Exception {
    publish("whole");
    int lostNode = leader() % 3 + 1;
    nodes.stop(lostNode);
    new SystemDisk().deleteTree(brokerDirectory(lostNode).getParent());

    nodes.start(lostNode);
    nodes.awaitInSync();

    assertThat(nodes.deployment(lostNode).offlineClusters()).isEmpty();
    assertThat(segment(lostNode)).hasBinaryContent(intactBytes);
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void rebuildOfLostBrokerDirectoryDoesNotCopyCorruption() throws Exception {
    publish("rebuilt");
    int leader = leader();
    int lostNode = leader % 3 + 1;
    nodes.stop(lostNode);
    assertThat(checkReplicas().get("partitions").get(0).get("missing"))
        .hasToString("[" + lostNode + "]");
    new SystemDisk().deleteTree(brokerDirectory(lostNode));
    flipBit(leader, 1);
    flipBit(lostNode % 3 + 1, 3);

    nodes.start(lostNode);
    eventually(() -> nodes.api(lostNode).get("/health/ready?scope=node").ok(200));

    assertThat(segment(lostNode)).hasBinaryContent(intactBytes);
  }

  /**
   * Creates a topic, publishes each event in a separate batch, and waits until all replicas are
   * identical.
   */
  private void publish(String name) throws IOException {
    topic = name;
    createTopic();
    for (int i = 0; i < EVENT_COUNT; i++) {
      String event = "{\"topic\":\"%s\",\"value\":\"needle-%d %s\"}".formatted(name, i, name);
      nodes.api(1).post("/events", event).ok(201);
    }
    awaitReplication();
  }

  private void createTopic() {
    String settings =
        "{\"name\":\"%s\",\"partitions\":1,\"compression\":\"none\",\"max_record_bytes\":3145728}"
            .formatted(topic);
    eventually(() -> assertThat(nodes.api(1).post("/topic", settings).status()).isIn(201, 409));
  }

  /** Returns the id of the node that hosts the partition's leader. */
  private int leader() {
    return await()
        .until(
            () ->
                nodes
                    .api(nodes.controllerId())
                    .get("/topic/" + topic)
                    .json()
                    .at("/partition_details/0/leader")
                    .asInt(0),
            node -> node > 0);
  }

  private void awaitReplication() throws IOException {
    intactBytes = Files.readAllBytes(segment(leader()));
    awaitAllReplicasIntact();
  }

  private void awaitAllReplicasIntact() {
    await()
        .untilAsserted(() ->
            NODE_IDS.forEach(node -> assertThat(segment(node)).hasBinaryContent(intactBytes)));
  }

  private void flipBit(int node, int offset) throws IOException {
    int position = positionOf(offset);
    overwrite(node, position, (byte) (intactBytes[position] ^ 1));
  }

  private int positionOf(int offset) {
    return new String(intactBytes, StandardCharsets.ISO_8859_1).indexOf("needle-" + offset);
  }

  private void overwrite(int node, int position, byte... bytes) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(segment(node).toFile(), "rw")) {
      file.seek(position);
      file.write(bytes);
    }
  }

  private Api.Response read(int offset) {
    return nodes
        .api(leader())
        .get("/events?topic=" + topic + "&partition=0&max_events=1&offset=" + offset);
  }

  private JsonNode checkReplicas() {
    return nodes.api(nodes.controllerId()).get("/cluster/c1/check?topic=" + topic).ok(200);
  }

  private static Path brokerDirectory(int node) {
    return directory.resolve("node-" + node + "/c1/broker-" + node);
  }

  private Path segment(int node) {
    return brokerDirectory(node).resolve("topics/" + topic + "-0/00000000000000000000.log");
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().untilAsserted(assertion);
  }
}
