package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.BucketDirectories;
import io.ottla.driver.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Undoes what Kafka clients have deleted, with a backup whose interval never elapses. */
@Tag("merge")
class UndoOverKafkaTest {
  private static InProcessServer server;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    BucketDirectories.initialize(directory.resolve("bucket"));
    server =
        InProcessServer.start(
            directory.resolve("data"),
            "--dev",
            "--bucket=" + directory.resolve("bucket"),
            "--backup-interval=1h",
            "--kafka-port=" + FreePorts.find(3).getFirst());
  }

  @AfterAll
  static void stop() throws IOException {
    server.close();
  }

  @Test
  void everyAcknowledgedRecordComesBack() throws Exception {
    createAndBackUp("plain");
    try (var producer = producer(Map.of())) {
      producer.send(new ProducerRecord<>("plain", "1")).get();
      producer.send(new ProducerRecord<>("plain", "2")).get();
    }

    JsonNode restored = deleteAndRestore("plain");

    assertThat(values("plain")).containsExactly("1", "2");
    assertThat(restored.required("lost_events").toString()).isEqualTo("0");
  }

  @Test
  void onlyTheRecordsOfAnOpenTransactionAreCountedAsLost() throws Exception {
    createAndBackUp("open");
    try (var producer =
        producer(Map.of("transactional.id", "t", "transaction.timeout.ms", 900_000))) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("open", "1")).get();
      producer.commitTransaction();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("open", "2")).get();
      server.post("/events?topic=open", "{'value':3}").expect(201);
      producer.send(new ProducerRecord<>("open", "4")).get();

      JsonNode restored = deleteAndRestore("open");

      assertThat(values("open")).containsExactly("1", "3");
      assertThat(restored.required("lost_events").toString()).isEqualTo("2");
    }
  }

  private static void createAndBackUp(String topic) throws Exception {
    server.post("/topic", "{'name':'%s','partitions':1}".formatted(topic)).expect(201);
    server.post("/cluster/main/backup", "{}").expect(200);
  }

  private static KafkaProducer<String, String> producer(Map<String, Object> settings) {
    Map<String, Object> all = new HashMap<>(settings);
    all.put("bootstrap.servers", server.bootstrap());
    return new KafkaProducer<>(all, new StringSerializer(), new StringSerializer());
  }

  private static JsonNode deleteAndRestore(String topic) throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", server.bootstrap()))) {
      admin.deleteTopics(List.of(topic)).all().get();
    }
    return server.restore("{'topics':'%s'}".formatted(topic)).expect(201);
  }

  private static List<String> values(String topic) throws Exception {
    return server
        .api()
        .get("/events?partition=0&topic=" + topic)
        .expect(200)
        .findValuesAsString("value");
  }
}
