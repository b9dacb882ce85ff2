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
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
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

/** Bits flip in the segments of three nodes. Each test has a topic of its own. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
class RotOnNodesTest {
  private static final List<Integer> ALL = List.of(1, 2, 3);
  private static final int EVENTS = 5;
  private static final int CHECKSUM_AT = 17;
  private static final Duration REPAIR_LIMIT = Duration.ofMinutes(1);

  @TempDir private static Path directory;
  private static ServedNodes nodes;

  private String topic;
  private byte[] whole;

  @BeforeAll
  static void threeNodes() throws IOException, InterruptedException {
    InstantSource clock = InstantSource.system();
    nodes = ServedNodes.found(directory, clock, clock, clock);
    nodes.createCluster("c1");
  }

  @AfterAll
  static void close() throws IOException {
    if (nodes != null) {
      nodes.close();
    }
  }

  @Test
  void aReadGetsWhatOnlyOneOtherNodeHasWhole() throws IOException {
    publish("read");
    int leading = leader();
    flip(leading, 2);
    flip(leading % 3 + 1, 2);

    assertThat(read(2).ok(200).toString()).contains("needle-2");

    assertThat(segment(leading)).hasBinaryContent(whole);
  }

  @Test
  void theLargestEventIsMended() throws IOException {
    topic = "large";
    createTopic();
    String value = "needle-0" + "x".repeat(3_000_000);
    nodes.api(1).post("/events", "{\"topic\":\"large\",\"value\":\"" + value + "\"}").ok(201);
    awaitCopies();

    flip(leader(), 0);

    assertThat(read(0).ok(200).toString().contains(value)).isTrue();
  }

  @Test
  void everyNodeMendsWhatNobodyReads() throws IOException {
    publish("unread");

    for (int node : ALL) {
      flip(node, node);
    }

    awaitAllWhole();
  }

  @Test
  void aCheckFindsDamageOnEveryNodeAndAReadNamesNoPathOfTheServer() throws IOException {
    publish("everywhere");
    for (int node : ALL) {
      flip(node, 3);
    }

    JsonNode refused = read(3).problem(500, "damaged_record");
    assertThat(refused.get("detail").asString())
        .contains("file=everywhere-0/00000000000000000000.log")
        .doesNotContain(directory.toString());
    JsonNode damaged = check().get("partitions").get(0).get("damaged");
    assertThat(damaged.valueStream().map(each -> each.get("broker").asInt()))
        .containsExactlyInAnyOrderElementsOf(ALL);
    assertThat(damaged.valueStream().map(each -> each.get("file").asString()))
        .containsOnly("topics/everywhere-0/00000000000000000000.log");
  }

  @Test
  void aCheckNamesTheNodeWhoseBytesDifferAlthoughAllItsBatchesAreWhole() throws IOException {
    publish("forged");
    int follower = leader() % 3 + 1;
    ByteBuffer batch = ByteBuffer.wrap(Arrays.copyOf(whole, whole.length / EVENTS));
    batch.put(positionOf(0), (byte) 'N');
    CRC32C checksum = new CRC32C();
    checksum.update(batch.duplicate().position(CHECKSUM_AT + Integer.BYTES));
    batch.putInt(CHECKSUM_AT, (int) checksum.getValue());
    overwrite(follower, 0, batch.array());

    JsonNode check = check();

    assertThat(check.get("partitions").get(0).get("damaged")).isEmpty();
    assertThat(check.get("complete").asBoolean()).isTrue();
    assertThat(check.get("partitions").get(0).get("differing")).hasToString("[" + follower + "]");
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void aBrokerWhoseDirectoryIsLostIsRebuiltAndTakesNoDamageFromItsSource() throws Exception {
    publish("rebuilt");
    int leading = leader();
    int lost = leading % 3 + 1;
    nodes.stop(lost);
    assertThat(check().get("partitions").get(0).get("missing")).hasToString("[" + lost + "]");
    new SystemDisk().deleteTree(broker(lost));
    flip(leading, 1);
    flip(lost % 3 + 1, 3);

    nodes.start(lost);
    eventually(() -> nodes.api(lost).get("/health/ready?scope=node").ok(200));

    assertThat(segment(lost)).hasBinaryContent(whole);
  }

  /** Creates a topic with one batch for each event, and waits until all nodes have the same. */
  private void publish(String name) throws IOException {
    topic = name;
    createTopic();
    for (int i = 0; i < EVENTS; i++) {
      String event = "{\"topic\":\"%s\",\"value\":\"needle-%d %s\"}".formatted(name, i, name);
      nodes.api(1).post("/events", event).ok(201);
    }
    awaitCopies();
  }

  private void createTopic() {
    String settings =
        "{\"name\":\"%s\",\"partitions\":1,\"compression\":\"none\",\"max_record_bytes\":3145728}"
            .formatted(topic);
    eventually(() -> assertThat(nodes.api(1).post("/topic", settings).status()).isIn(201, 409));
  }

  /** Returns the node that leads the topic's partition. */
  private int leader() {
    return await()
        .atMost(ServedNodes.PATIENCE)
        .until(
            () ->
                nodes
                    .api(nodes.leading())
                    .get("/topic/" + topic)
                    .json()
                    .at("/partitions/0/leader")
                    .asInt(0),
            node -> node > 0);
  }

  private void awaitCopies() throws IOException {
    whole = Files.readAllBytes(segment(leader()));
    awaitAllWhole();
  }

  private void awaitAllWhole() {
    await()
        .atMost(REPAIR_LIMIT)
        .untilAsserted(
            () -> ALL.forEach(node -> assertThat(segment(node)).hasBinaryContent(whole)));
  }

  private void flip(int node, int offset) throws IOException {
    int at = positionOf(offset);
    overwrite(node, at, (byte) (whole[at] ^ 1));
  }

  private int positionOf(int offset) {
    return new String(whole, StandardCharsets.ISO_8859_1).indexOf("needle-" + offset);
  }

  private void overwrite(int node, int at, byte... bytes) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(segment(node).toFile(), "rw")) {
      file.seek(at);
      file.write(bytes);
    }
  }

  private Api.Answer read(int offset) {
    return nodes
        .api(leader())
        .get("/events?topic=" + topic + "&partition=0&max_events=1&offset=" + offset);
  }

  private JsonNode check() {
    return nodes.api(nodes.leading()).get("/cluster/c1/check?topic=" + topic).ok(200);
  }

  private static Path broker(int node) {
    return directory.resolve("node-" + node + "/c1/broker-" + node);
  }

  private Path segment(int node) {
    return broker(node).resolve("topics/" + topic + "-0/00000000000000000000.log");
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().atMost(ServedNodes.PATIENCE).untilAsserted(assertion);
  }
}
