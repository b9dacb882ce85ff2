package io.ottla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.driver.Api;
import io.ottla.system.SharedServer;
import io.ottla.testkit.KafkaCluster;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests a validating topic with Kafka's Java clients. */
@Tag("soak")
class SchemaValidationIT {
  private static final String TOPIC = "validated";

  @RegisterExtension private static final SharedServer SHARED = new SharedServer();

  @Test
  void producerContinuesAfterAViolationAndConsumerGetsTheStoredBytes() throws Exception {
    KafkaCluster cluster = SHARED.cluster();
    Api api = cluster.api();
    int id =
        api.post(
                "/registry/c1/subjects/validated-value/versions",
                Api.object().put("schema", "\"int\""))
            .expect(200)
            .get("id")
            .asInt();
    api.post(
            "/topic",
            Api.object().put("name", TOPIC).put("partitions", 1).put("schema_validation", "framed"))
        .expect(201);
    byte[] valid = ByteBuffer.allocate(6).put((byte) 0).putInt(id).put((byte) 42).array();
    byte[] truncated = Arrays.copyOf(valid, 5);

    api.post("/events", Api.object().put("topic", TOPIC).put("value", 21)).expect(201);
    for (String codec : List.of("none", "gzip")) {
      try (var producer = Clients.producer(cluster, Map.of("compression.type", codec))) {
        assertThatThrownBy(() -> producer.send(new ProducerRecord<>(TOPIC, truncated)).get())
            .hasCauseInstanceOf(InvalidRecordException.class)
            .hasMessageContaining("does not match schema");
        producer.send(new ProducerRecord<>(TOPIC, valid)).get();
        producer.send(new ProducerRecord<>(TOPIC, null)).get();
      }
    }

    assertThat(Clients.readAll(cluster, TOPIC, 1, 5))
        .map(ConsumerRecord::value)
        .containsExactly(valid, valid, null, valid, null);
    assertThat(api.get("/topic/validated/rejections").expect(200).findValuesAsString("protocol"))
        .containsExactly("kafka", "kafka");
    assertThat(firstValueOfShareGroup(cluster)).isEqualTo(valid);
  }

  private static byte[] firstValueOfShareGroup(KafkaCluster cluster) throws Exception {
    var queue =
        Api.object().put("name", TOPIC).put("from", "earliest").put("filter", "value == 21");
    queue.putArray("topics").add(TOPIC);
    cluster.api().post("/queue", queue).expect(201);
    Map<String, Object> settings =
        Map.of("bootstrap.servers", cluster.bootstrapServers(), "group.id", TOPIC);
    try (var consumer =
        new KafkaShareConsumer<>(
            settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.subscribe(List.of(TOPIC));
      ConsumerRecords<byte[], byte[]> records = ConsumerRecords.empty();
      while (records.isEmpty()) {
        records = consumer.poll(Duration.ofSeconds(1));
      }
      return records.iterator().next().value();
    }
  }

  /** The registry client of KafkaJS writes such values. */
  @Test
  void missingMessageIndexIsAddedAndAllElseIsKept() throws Exception {
    KafkaCluster cluster = SHARED.cluster();
    Api api = cluster.api();
    String topic = "unindexed";
    var schema =
        Api.object()
            .put("schemaType", "PROTOBUF")
            .put("schema", "message M { optional int32 n = 1; }");
    int id =
        api.post("/registry/c1/subjects/unindexed-value/versions", schema)
            .expect(200)
            .get("id")
            .asInt();
    api.post(
            "/topic",
            Api.object().put("name", topic).put("partitions", 1).put("schema_validation", "framed"))
        .expect(201);
    byte[] unindexed = framed(id, "0807");
    byte[] indexed = framed(id, "000807");
    byte[] compressibleKey = new byte[5000];
    List<Header> headers = List.of(new RecordHeader("h", new byte[] {1}));
    long timestampMs = System.currentTimeMillis();

    try (var producer =
        Clients.producer(
            cluster,
            Map.of("transactional.id", topic, "compression.type", "gzip", "linger.ms", "10000"))) {
      producer.initTransactions();
      producer.beginTransaction();
      for (byte[] value : Arrays.asList(unindexed, null, indexed)) {
        var _ =
            producer.send(
                new ProducerRecord<>(topic, 0, timestampMs, compressibleKey, value, headers));
      }
      producer.commitTransaction();
    }
    api.post("/events", Api.object().put("topic", topic).put("value_base64", unindexed))
        .expect(201);
    api.post("/events", Api.object().put("topic", topic).put("value_base64", framed(id, "0a00")))
        .expect(422);

    var records = Clients.readAll(cluster, topic, 1, 4);
    assertThat(records).map(ConsumerRecord::value).containsExactly(indexed, null, indexed, indexed);
    for (var record : records.subList(0, 3)) {
      assertThat(record.key()).isEqualTo(compressibleKey);
      assertThat(record.timestamp()).isEqualTo(timestampMs);
      assertThat(record.headers()).containsExactlyElementsOf(headers);
    }
  }

  private static byte[] framed(int schemaId, String hexPayload) {
    return HexFormat.of().parseHex("00" + HexFormat.of().toHexDigits(schemaId) + hexPayload);
  }
}
