package io.ottla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.system.SharedServer;
import io.ottla.testkit.Api;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** One topic and one group, used by Kafka's Java client and over HTTP. */
class KafkaAndHttpIT {
  private static final Duration SOON = Duration.ofSeconds(20);

  @RegisterExtension private static final SharedServer SHARED = new SharedServer();

  private static KafkaCluster server;

  @BeforeAll
  static void find() {
    server = SHARED.cluster();
  }

  @Test
  void whatHttpPublishesKafkaReads() throws IOException, InterruptedException {
    server.createTopic("from-http", 3);
    byte[] binary = {0, (byte) 0xff, 10, 13};
    String base64 = Base64.getEncoder().encodeToString(binary);
    var events = Api.object().put("topic", "from-http").putArray("events");
    events.addObject().put("key", "u42").put("value", "tea").put("timestamp", 1_700_000_000_123L);
    events.addObject().put("key", "").putObject("value").put("any", "json");
    events.addObject().put("key", "gone");
    events.addObject().put("key_base64", base64).put("value_base64", base64);
    ObjectNode twice = events.addObject().put("value_text", "plain text");
    twice.putArray("header_list").addObject().put("name", "h").put("value", "1");
    twice.withArray("header_list").addObject().put("name", "h").put("value_base64", base64);
    ObjectNode request = Api.object().put("topic", "from-http").set("events", events);
    server.api().post("/events", request).expect(201);

    Map<String, ConsumerRecord<byte[], byte[]>> byValue = new HashMap<>();
    for (var read : Clients.readAll(server, "from-http", 3, 5)) {
      byValue.put(text(read.value()), read);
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
  void whatKafkaPublishesHttpReads() throws IOException, InterruptedException, ExecutionException {
    int largest = 3 << 20;
    var topic = Api.object().put("name", "from-kafka").put("partitions", 3);
    server.api().post("/topic", topic.put("max_record_bytes", largest)).expect(201);
    byte[] binary = {0, (byte) 0xff, 10, 13};
    byte[] large = bytes("\"" + "x".repeat(largest - 2) + "\"");
    List<Header> twice = List.of(new RecordHeader("h", bytes("1")), new RecordHeader("h", binary));
    for (String compression : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
      try (KafkaProducer<byte[], byte[]> producer =
          Clients.producer(
              server,
              Map.of(
                  ProducerConfig.COMPRESSION_TYPE_CONFIG,
                  compression,
                  ProducerConfig.MAX_REQUEST_SIZE_CONFIG,
                  2 * largest))) {
        var _ =
            producer.send(
                new ProducerRecord<>("from-kafka", 1, 17L, bytes("k"), bytes("{\"a\":1}")));
        var _ =
            producer.send(new ProducerRecord<>("from-kafka", 1, 18L, new byte[0], binary, twice));
        var _ = producer.send(new ProducerRecord<>("from-kafka", 1, 19L, binary, null, List.of()));
        RecordMetadata last =
            producer.send(new ProducerRecord<>("from-kafka", 1, 20L, null, large)).get();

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
        JsonNode alone = read("from-kafka", 1, last.offset());
        assertThat(alone.get(0).required("value").asString()).hasSize(largest - 2);
      }
    }
  }

  @Test
  void aKeyHasOnePartitionForAll() throws IOException, InterruptedException, ExecutionException {
    server.createTopic("keyed", 7);
    try (KafkaProducer<byte[], byte[]> producer = Clients.producer(server, Map.of())) {
      for (int key = 0; key < 20; key++) {
        ObjectNode event = Api.object().put("topic", "keyed").put("key", "u" + key).put("value", 1);
        int overHttp =
            server.api().post("/events", event).expect(201).required("partition").asInt();
        int overKafka =
            producer
                .send(new ProducerRecord<>("keyed", bytes("u" + key), bytes("1")))
                .get()
                .partition();
        assertThat(overKafka).as("u%d", key).isEqualTo(overHttp);
      }
    }
  }

  @Test
  void aGroupGoesOnWhereTheOtherInterfaceLeftIt() throws IOException, InterruptedException {
    server.createTopic("shared", 1);
    for (int i = 0; i < 30; i++) {
      ObjectNode event = Api.object().put("topic", "shared").put("value", i);
      server.api().post("/events", event).expect(201);
    }
    Map<String, Object> member =
        Map.of(
            ConsumerConfig.GROUP_ID_CONFIG,
            "both",
            ConsumerConfig.MAX_POLL_RECORDS_CONFIG,
            10,
            ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG,
            false);

    long http = joinOverHttp("both");
    JsonNode first = poll(http, 10);
    assertThat(first).hasSize(10);
    server.api().post("/offset", Api.object().put("consumer_id", http)).expect(200);
    try (KafkaConsumer<byte[], byte[]> tooEarly = Clients.consumer(server, member)) {
      tooEarly.subscribe(List.of("shared"));
      assertThatThrownBy(() -> tooEarly.poll(SOON))
          .isInstanceOf(InconsistentGroupProtocolException.class);
    }
    server.api().delete("/consumer/" + http).expect(204);

    try (KafkaConsumer<byte[], byte[]> kafka = Clients.consumer(server, member)) {
      kafka.subscribe(List.of("shared"));
      List<String> values = new ArrayList<>();
      long deadlineNanos = System.nanoTime() + SOON.toNanos();
      while (values.size() < 10 && System.nanoTime() < deadlineNanos) {
        kafka.poll(Duration.ofMillis(200)).forEach(found -> values.add(text(found.value())));
      }
      assertThat(values).startsWith("10").hasSize(10);
      kafka.commitSync(
          Map.of(new TopicPartition("shared", 0), new OffsetAndMetadata(18, "by Kafka")));
      JsonNode refused = join("both").expect(409);
      assertThat(refused.required("code").asString()).isEqualTo("group_protocol");
      JsonNode progress = server.api().get("/offset?group=both").expect(200);
      assertThat(progress.required("partitions").get(0).required("committed").asInt())
          .isEqualTo(18);
      assertThat(progress.required("partitions").get(0).required("lag").asInt()).isEqualTo(12);
    }

    JsonNode rest = poll(joinOverHttp("both"), 100);
    assertThat(rest).hasSize(12);
    assertThat(rest.get(0).required("value").asInt()).isEqualTo(18);
  }

  private static Api.Reply join(String group) throws IOException, InterruptedException {
    ObjectNode consumer = Api.object().put("group", group).put("from", "earliest");
    consumer.put("auto_commit", false).putArray("topics").add("shared");
    return server.api().post("/consumer", consumer);
  }

  private static long joinOverHttp(String group) throws IOException, InterruptedException {
    return join(group).expect(201).required("consumer_id").asLong();
  }

  private static JsonNode poll(long consumer, int most) throws IOException, InterruptedException {
    String path = "/events?wait_ms=5000&max_events=" + most + "&consumer_id=" + consumer;
    return server.api().get(path).expect(200).required("events");
  }

  private static JsonNode read(String topic, int partition, long offset)
      throws IOException, InterruptedException {
    return server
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
