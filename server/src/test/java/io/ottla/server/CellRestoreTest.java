package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.BucketDirectories;
import io.ottla.driver.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restores a cluster of two cells on three nodes, while a Kafka group member keeps running. */
@Tag("soak")
class CellRestoreTest {
  private static final int BROKERS = 6;

  private final List<InProcessServer> nodes = new ArrayList<>();

  @BeforeEach
  void startNodes(@TempDir Path directory) throws Exception {
    BucketDirectories.initialize(directory.resolve("bucket"));
    List<String> peers = FreePorts.find(3).stream().map(port -> "127.0.0.1:" + port).toList();
    List<Callable<InProcessServer>> starts = new ArrayList<>();
    for (String peer : peers) {
      Path data = directory.resolve("node-" + starts.size());
      String[] flags = {
        "--bucket=" + directory.resolve("bucket"),
        "--kafka-port=" + FreePorts.find(BROKERS).getFirst(),
        "--peer=" + peer,
        "--join=" + String.join(",", peers)
      };
      starts.add(() -> InProcessServer.start(data, flags));
    }
    try (ExecutorService executor = Executors.newCachedThreadPool()) {
      for (Future<InProcessServer> started : executor.invokeAll(starts)) {
        nodes.add(started.get());
      }
    }
  }

  @AfterEach
  void stopNodes() throws IOException {
    for (InProcessServer node : nodes) {
      node.close();
    }
  }

  /** The topic has a partition in each data group, and none of them starts at offset 0. */
  @Test
  void kafkaMemberWithoutACommitSkipsNothing() throws Exception {
    InProcessServer node = nodes.getFirst();
    node.post("/cluster", "{'name':'main','num_brokers':6}").expect(201);
    node.post("/topic", "{'name':'t','partitions':6}").expect(201);
    publishToAll("deleted");
    try (Admin admin = InProcessServer.admin(node.bootstrap())) {
      for (int partition = 0; partition < BROKERS; partition++) {
        var records = Map.of(new TopicPartition("t", partition), RecordsToDelete.beforeOffset(1));
        admin.deleteRecords(records).all().get();
      }
    }
    Map<String, Object> settings =
        Map.of("bootstrap.servers", node.bootstrap(), "group.id", "g", "enable.auto.commit", false);
    try (var consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("t"));
      await()
          .until(() ->
              consumer.poll(Duration.ofMillis(100)).isEmpty()
                  && consumer.assignment().size() == BROKERS);
      await().until(() -> node.post("/cluster/main/backup", "{}").status() == 200);

      node.api().delete("/cluster/main").expect(204);
      node.restore("{}").expect(201);
      await().until(() -> node.api().get("/group/g").status() == 200);
      publishToAll("new");

      List<String> values = new ArrayList<>();
      await()
          .untilAsserted(() -> {
            consumer.poll(Duration.ofMillis(100)).forEach(event -> values.add(event.value()));
            assertThat(values).hasSizeGreaterThanOrEqualTo(BROKERS).containsOnly("\"new\"");
          });
      assertThat(node.api().get("/group/g").expect(200).findValuesAsString("committed"))
          .hasSize(BROKERS)
          .containsOnly("1");
    }
  }

  private void publishToAll(String value) throws Exception {
    for (int partition = 0; partition < BROKERS; partition++) {
      String event = "{'topic':'t','partition':%s,'value':'%s'}".formatted(partition, value);
      nodes.getFirst().post("/events", event).expect(201);
    }
  }
}
