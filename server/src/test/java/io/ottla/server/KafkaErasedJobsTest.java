package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Erases the jobs of a key behind a Kafka transaction, and reads the others in share groups. */
@Tag("merge")
class KafkaErasedJobsTest {
  @Test
  void shareGroupsGetNoErasedJobAndUseNoAttempt(@TempDir Path directory) throws Exception {
    try (var server =
        InProcessServer.start(directory, "--kafka-port=" + FreePorts.find(1).getFirst())) {
      server.post("/cluster", "{'name':'c','num_brokers':1}").expect(201);
      server.post("/topic", "{'name':'t','partitions':1}").expect(201);
      server.post("/queue", "{'name':'early','topics':['t']}").expect(201);
      Map<String, Object> settings =
          Map.of("bootstrap.servers", server.bootstrap(), "transactional.id", "p");
      String id;
      try (var producer =
          new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
        producer.initTransactions();
        producer.beginTransaction();
        for (String key : List.of("ann", "bob", "ann", "cy", "ann")) {
          var _ = producer.send(new ProducerRecord<>("t", key, "value"));
        }
        producer.flush();

        assertThat(server.post("/topic/t/erasures", "{'keys':['ann']}").expect(409).toString())
            .contains("3 unfinished jobs");
        var erasure = server.post("/topic/t/erasures", "{'keys':['ann'],'force':true}").expect(202);
        assertThat(erasure.required("cancelled_jobs").asInt()).isEqualTo(3);
        id = erasure.required("id").asString();
        producer.commitTransaction();
      }

      assertThat(consumeTwo(server, "early")).containsExactly("1:bob@1", "3:cy@1");
      await()
          .until(
              () -> server.api().get("/topic/t/erasures/" + id).expect(200),
              status -> status.required("state").asString().equals("completed"));
      server.post("/queue", "{'name':'late','topics':['t']}").expect(201);
      assertThat(consumeTwo(server, "late")).containsExactly("1:bob@1", "3:cy@1");
    }
  }

  /** Returns the offset, key and delivery count of each record. */
  private static List<String> consumeTwo(InProcessServer server, String queue) {
    Map<String, Object> settings =
        Map.of("bootstrap.servers", server.bootstrap(), "group.id", queue);
    List<String> records = new ArrayList<>();
    try (var consumer =
        new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("t"));
      await()
          .until(() -> {
            for (var each : consumer.poll(Duration.ofMillis(100))) {
              records.add(
                  each.offset() + ":" + each.key() + "@" + each.deliveryCount().orElseThrow());
            }
            return records.size() >= 2;
          });
    }
    return records;
  }
}
