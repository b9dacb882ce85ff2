package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Erases a key that a Kafka producer has written in committed, aborted and open transactions. */
@Tag("merge")
class KafkaKeyErasureTest {
  @Test
  void erasureAwaitsAnOpenTransactionAndRemovesAbortedRecords(@TempDir Path directory)
      throws Exception {
    try (var server =
        InProcessServer.start(directory, "--kafka-port=" + FreePorts.find(1).getFirst())) {
      server.post("/cluster", "{'name':'c','num_brokers':1}").expect(201);
      server.post("/topic", "{'name':'t','partitions':1}").expect(201);
      Map<String, Object> settings =
          Map.of(
              "bootstrap.servers",
              server.bootstrap(),
              "transactional.id",
              "p",
              "compression.type",
              "lz4",
              "transaction.timeout.ms",
              600_000);
      try (var producer =
          new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
        producer.initTransactions();
        begin(producer, "ann", "bob");
        producer.commitTransaction();
        begin(producer, "ann");
        producer.abortTransaction();
        begin(producer, "bob", "ann");

        String path =
            "/topic/t/erasures/"
                + server
                    .post("/topic/t/erasures", "{'keys':['ann']}")
                    .expect(202)
                    .required("id")
                    .asString();
        await()
            .untilAsserted(() ->
                assertThat(server.api().get(path).expect(200).findValuesAsString("reason"))
                    .containsExactly("open_transaction"));
        server.post("/queue", "{'name':'q','topics':['t'],'from':'earliest'}").expect(201);
        JsonNode taken =
            server.post("/queue/q/take", "{'max_events':9,'wait_ms':50000}").expect(200);
        assertThat(taken.findValuesAsString("key")).containsExactly("bob");
        producer.commitTransaction();
        JsonNode status =
            await()
                .until(
                    () -> server.api().get(path).expect(200),
                    each -> !each.required("completed_at").isNull());

        assertThat(status.required("erased_events").asLong()).isEqualTo(2);
        begin(producer, "ann");
        producer.commitTransaction();
      }
      for (String isolation : List.of("read_committed", "read_uncommitted")) {
        assertThat(readAll(server, isolation)).containsExactly("1:bob", "3:bob", "5:ann");
      }
    }
  }

  private static void begin(KafkaProducer<String, String> producer, String... keys) {
    producer.beginTransaction();
    for (String key : keys) {
      var _ = producer.send(new ProducerRecord<>("t", key, "x".repeat(5000)));
    }
    producer.flush();
  }

  private static List<String> readAll(InProcessServer server, String isolation) {
    Map<String, Object> settings =
        Map.of("bootstrap.servers", server.bootstrap(), "isolation.level", isolation);
    var partition = new TopicPartition("t", 0);
    List<String> records = new ArrayList<>();
    try (var consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(partition));
      consumer.seek(partition, 0);
      await()
          .until(() -> {
            consumer
                .poll(Duration.ofMillis(100))
                .forEach(each -> records.add(each.offset() + ":" + each.key()));
            return consumer.position(partition) == 6;
          });
    }
    return records;
  }
}
