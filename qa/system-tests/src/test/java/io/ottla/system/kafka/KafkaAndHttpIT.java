package io.ottla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.driver.Api;
import io.ottla.system.SharedServer;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.KafkaCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InconsistentGroupProtocolException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Verifies that Kafka Java clients and HTTP clients can use the same topics and consumer groups.
 *
 * <p>Keys, values, headers and timestamps are identical over both protocols, up to 3 MiB, and a key
 * maps to the same partition in both.
 */
@Tag("merge")
class KafkaAndHttpIT {

  @RegisterExtension private static final SharedServer SHARED = new SharedServer();

  private static KafkaCluster cluster;

  @BeforeAll
  static void setUp() {
    cluster = SHARED.cluster();
  }

  @Test
  void kafkaConsumerReadsEventsPublishedOverHttp() throws IOException, InterruptedException {
    cluster.createTopic("from-http", 3);
    byte[] binary = {0, (byte) 0xff, 10, 13};
    String base64 = Base64.getEncoder().encodeToString(binary);
    var events = Api.object().put("topic", "from-http").putArray("events");
    events.addObject().put("key", "u42").put("value", "tea").put("timestamp", 1_700_000_000_123L);
    events.addObject().put("key", "").putObject("value").put("any", "json");
    events.addObject().put("key", "gone");
    events.addObject().put("key_base64", base64).put("value_base64", base64);
    ObjectNode eventWithHeaders = events.addObject().put("value_text", "plain text");
    eventWithHeaders.putArray("header_list").addObject().put("name", "h").put("value", "1");
    eventWithHeaders
        .withArray("header_list")
        .addObject()
        .put("name", "h")
        .put("value_base64", base64);
    ObjectNode request = Api.object().put("topic", "from-http").set("events", events);
    cluster.api().post("/events", request).expect(201);

    Map<String, ConsumerRecord<byte[], byte[]>> byValue = new HashMap<>();
    for (var record : Clients.readAll(cluster, "from-http", 3, 5)) {
      byValue.put(text(record.value()), record);
    }

    assertThat(byValue)
        .containsOnlyKeys("\"tea\"", "{\"any\":\"json\"}", "null", text(binary), "plain text");
    assertThat(byValue.get("\"tea\"").timestamp()).isEqualTo(1_700_000_000_123L);
    assertThat(byValue.get("{\"any\":\"json\"}").key()).isEmpty();
    assertThat(text(byValue.get("null").key())).isEqualTo("gone");
    assertThat(byValue.get(text(binary)).key()).isEqualTo(binary);
    ConsumerRecord<byte[], byte[]> plain = byValue.get("plain text");
    assertThat(plain.key()).isNull();
    List<byte[]> headers = new ArrayList<>();
    for (Header header : plain.headers().headers("h")) {
      headers.add(header.value());
    }
    assertThat(headers).containsExactly(bytes("1"), binary);
  }

  @Test
  void httpClientReadsRecordsFromKafkaProducer()
      throws IOException, InterruptedException, ExecutionException {
    int maxRecordBytes = 3 << 20;
    var topic = Api.object().put("name", "from-kafka").put("partitions", 3);
    topic.putObject("configs").put("max.message.bytes", 2 * maxRecordBytes);
    cluster.api().post("/topic", topic).expect(201);
    byte[] binary = {0, (byte) 0xff, 10, 13};
    byte[] largeValue = bytes("\"" + "x".repeat(maxRecordBytes - 2) + "\"");
    List<Header> repeatedHeaders =
        List.of(new RecordHeader("h", bytes("1")), new RecordHeader("h", binary));
    for (String compression : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
      try (KafkaProducer<byte[], byte[]> producer =
          Clients.producer(
              cluster,
              Map.of(
                  ProducerConfig.COMPRESSION_TYPE_CONFIG,
                  compression,
                  ProducerConfig.MAX_REQUEST_SIZE_CONFIG,
                  2 * maxRecordBytes))) {
        var _ =
            producer.send(
                new ProducerRecord<>("from-kafka", 1, 17L, bytes("k"), bytes("{\"a\":1}")));
        var _ =
            producer.send(
                new ProducerRecord<>("from-kafka", 1, 18L, new byte[0], binary, repeatedHeaders));
        var _ = producer.send(new ProducerRecord<>("from-kafka", 1, 19L, binary, null, List.of()));
        RecordMetadata last =
            producer.send(new ProducerRecord<>("from-kafka", 1, 20L, null, largeValue)).get();

        JsonNode events = read("from-kafka", 1, last.offset() - 3);

        assertThat(events).as(compression).hasSize(3);
        assertThat(events.get(0).required("key").asString()).isEqualTo("k");
        assertThat(events.get(0).required("value").required("a").asInt()).isEqualTo(1);
        assertThat(events.get(0).required("timestamp").asLong()).isEqualTo(17);
        assertThat(events.get(1).required("key").asString()).isEmpty();
        assertThat(events.get(1).required("value_base64").binaryValue()).isEqualTo(binary);
        assertThat(events.get(1).required("header_list")).hasSize(2);
        assertThat(events.get(2).required("key_base64").binaryValue()).isEqualTo(binary);
        assertThat(events.get(2).required("value").isNull()).isTrue();
        JsonNode largeEvents = read("from-kafka", 1, last.offset());
        assertThat(largeEvents.get(0).required("value").asString()).hasSize(maxRecordBytes - 2);
      }
    }
  }

  @Test
  void keyMapsToSamePartitionOverHttpAndKafka()
      throws IOException, InterruptedException, ExecutionException {
    cluster.createTopic("keyed", 7);
    try (KafkaProducer<byte[], byte[]> producer = Clients.producer(cluster, Map.of())) {
      for (int key = 0; key < 20; key++) {
        ObjectNode event = Api.object().put("topic", "keyed").put("key", "u" + key).put("value", 1);
        int httpPartition =
            cluster.api().post("/events", event).expect(201).required("partition").asInt();
        int kafkaPartition =
            producer
                .send(new ProducerRecord<>("keyed", bytes("u" + key), bytes("1")))
                .get()
                .partition();
        assertThat(kafkaPartition).as("u%d", key).isEqualTo(httpPartition);
      }
    }
  }

  @Test
  void groupResumesFromOffsetCommittedOverOtherProtocol() throws IOException, InterruptedException {
    cluster.createTopic("shared", 1);
    for (int i = 0; i < 30; i++) {
      ObjectNode event = Api.object().put("topic", "shared").put("value", i);
      cluster.api().post("/events", event).expect(201);
    }
    Map<String, Object> consumerConfig =
        Map.of(
            ConsumerConfig.GROUP_ID_CONFIG,
            "both",
            ConsumerConfig.MAX_POLL_RECORDS_CONFIG,
            10,
            ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG,
            false);

    long httpConsumerId = joinOverHttp("both");
    JsonNode firstEvents = poll(httpConsumerId, 10);
    assertThat(firstEvents).hasSize(10);
    cluster.api().post("/offset", Api.object().put("consumer_id", httpConsumerId)).expect(200);
    try (KafkaConsumer<byte[], byte[]> rejectedConsumer =
        Clients.consumer(cluster, consumerConfig)) {
      rejectedConsumer.subscribe(List.of("shared"));
      assertThatThrownBy(() -> rejectedConsumer.poll(HangTimeout.DURATION))
          .isInstanceOf(InconsistentGroupProtocolException.class);
    }
    cluster.api().delete("/consumer/" + httpConsumerId).expect(204);

    try (KafkaConsumer<byte[], byte[]> kafkaConsumer = Clients.consumer(cluster, consumerConfig)) {
      kafkaConsumer.subscribe(List.of("shared"));
      List<String> values = new ArrayList<>();
      long deadlineNanos = System.nanoTime() + HangTimeout.DURATION.toNanos();
      while (values.size() < 10 && System.nanoTime() < deadlineNanos) {
        kafkaConsumer
            .poll(Duration.ofMillis(200))
            .forEach(record -> values.add(text(record.value())));
      }
      assertThat(values).startsWith("10").hasSize(10);
      kafkaConsumer.commitSync(
          Map.of(new TopicPartition("shared", 0), new OffsetAndMetadata(18, "by Kafka")));
      JsonNode error = join("both").expect(409);
      assertThat(error.required("code").asString()).isEqualTo("group_protocol");
      JsonNode progress = cluster.api().get("/offset?group=both").expect(200);
      assertThat(progress.required("partitions").get(0).required("committed").asInt())
          .isEqualTo(18);
      assertThat(progress.required("partitions").get(0).required("lag").asInt()).isEqualTo(12);
    }

    JsonNode remainingEvents = poll(joinOverHttp("both"), 100);
    assertThat(remainingEvents).hasSize(12);
    assertThat(remainingEvents.get(0).required("value").asInt()).isEqualTo(18);
  }

  private static Api.Reply join(String group) throws IOException, InterruptedException {
    ObjectNode request = Api.object().put("group", group).put("from", "earliest");
    request.put("session_timeout_ms", 3_600_000);
    request.put("auto_commit", false).putArray("topics").add("shared");
    return cluster.api().post("/consumer", request);
  }

  private static long joinOverHttp(String group) throws IOException, InterruptedException {
    return join(group).expect(201).required("consumer_id").asLong();
  }

  private static JsonNode poll(long consumerId, int maxEvents)
      throws IOException, InterruptedException {
    String path = "/events?wait_ms=60000&max_events=" + maxEvents + "&consumer_id=" + consumerId;
    return cluster.api().get(path).expect(200).required("events");
  }

  private static JsonNode read(String topic, int partition, long offset)
      throws IOException, InterruptedException {
    return cluster
        .api()
        .get(
            "/events?topic=%s&partition=%d&offset=%d&max_events=100"
                .formatted(topic, partition, offset))
        .expect(200)
        .required("events");
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static String text(byte[] bytes) {
    return bytes == null ? "null" : new String(bytes, StandardCharsets.ISO_8859_1);
  }
}
