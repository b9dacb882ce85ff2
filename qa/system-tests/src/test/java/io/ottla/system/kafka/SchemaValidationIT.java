package io.ottla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.system.SharedServer;
import io.ottla.testkit.Api;
import io.ottla.testkit.KafkaCluster;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests a validating topic with Kafka's Java clients. */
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
  }
}
