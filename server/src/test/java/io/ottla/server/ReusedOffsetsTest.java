package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.BucketDirectories;
import io.ottla.driver.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * A reader does not poll while its topic is deleted and then restored or recreated. New events
 * reuse the offsets that it has read, and it must not skip them.
 */
@Tag("merge")
class ReusedOffsetsTest {
  private static InProcessServer server;

  private final List<String> received = new ArrayList<>();

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    BucketDirectories.initialize(directory.resolve("bucket"));
    server =
        InProcessServer.start(
            directory.resolve("data"),
            "--dev",
            "--bucket=" + directory.resolve("bucket"),
            "--kafka-port=" + FreePorts.find(3).getFirst());
  }

  @AfterAll
  static void stop() throws IOException {
    server.close();
  }

  @Test
  void kafkaConsumerWithoutAGroupContinuesAtTheFirstNewEvent() throws Exception {
    create("assigned");
    publish("assigned", "kept");
    String time = backUp();
    publish("assigned", "lost");
    try (var consumer = consumer(Map.of())) {
      consumer.assign(List.of(new TopicPartition("assigned", 0)));
      pollUntil(consumer, "lost");

      // The second restore copies the events in a later epoch than the one in which they were read.
      restore("assigned", time);
      restore("assigned", time);
      publish("assigned", "new", "last");

      pollUntil(consumer, "last");
    }
    assertThat(received).containsExactly("kept", "lost", "new", "last");
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void kafkaMemberReturnsToTheRestoredOffsets(String protocol) throws Exception {
    String topic = "restored-" + protocol;
    create(topic);
    try (var consumer = consumer(Map.of("group.id", topic, "group.protocol", protocol))) {
      consumer.subscribe(List.of(topic));
      publish(topic, "committed");
      pollUntil(consumer, "committed");
      consumer.commitSync();
      publish(topic, "uncommitted");
      String time = backUp();
      publish(topic, "lost");
      pollUntil(consumer, "lost");
      received.clear();

      restore(topic, time);
      publish(topic, "new", "last");

      pollUntil(consumer, "uncommitted", "new", "last");
    }
    assertThat(received).doesNotContain("committed");
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void kafkaMemberReadsARecreatedTopicFromItsStart(String protocol) throws Exception {
    String topic = "recreated-" + protocol;
    create(topic);
    try (var consumer = consumer(Map.of("group.id", topic, "group.protocol", protocol))) {
      consumer.subscribe(List.of(topic));
      publish(topic, "old");
      pollUntil(consumer, "old");

      server.api().delete("/topic/" + topic).expect(204);
      create(topic);
      publish(topic, "new", "last");

      pollUntil(consumer, "new", "last");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void kafkaMemberWithoutACommitSkipsNothing(String protocol) throws Exception {
    String topic = "uncommitted-" + protocol;
    create(topic);
    try (var consumer =
        consumer(
            Map.of("group.id", topic, "group.protocol", protocol, "auto.offset.reset", "latest"))) {
      consumer.subscribe(List.of(topic));
      await()
          .until(() ->
              consumer.poll(Duration.ofMillis(100)).isEmpty() && !consumer.assignment().isEmpty());
      assertThat(consumer.position(new TopicPartition(topic, 0))).isZero();
      publish(topic, "unread");

      restore(topic, backUp());

      assertThat(server.api().get("/group/" + topic).expect(200).findValuesAsString("committed"))
          .containsExactly("0");
      publish(topic, "new", "last");
      pollUntil(consumer, "unread", "new", "last");
    }
  }

  /** The restored topic does not start at offset 0, to which a commit would be out of range. */
  @ParameterizedTest
  @CsvSource({"classic, true", "consumer, true", "classic, false", "consumer, false"})
  void kafkaMemberThatNoBackupKnowsSkipsNothing(String protocol, boolean isRestored)
      throws Exception {
    String topic = "later-" + protocol + "-" + isRestored;
    create(topic);
    publish(topic, "deleted", "kept");
    deleteFirstEvent(topic);
    String time = backUp();
    try (var consumer =
        consumer(
            Map.of("group.id", topic, "group.protocol", protocol, "auto.offset.reset", "latest"))) {
      subscribeAtEnd(consumer, topic);
      consumer.pause(consumer.assignment()); // It fetches nothing until it has joined again.

      if (isRestored) {
        restore(topic, time);
      } else {
        server.api().delete("/topic/" + topic).expect(204);
        create(topic);
      }
      publish(topic, "new", "next", "last");

      pollUntil(consumer, "new", "next", "last");
    }
  }

  private static void deleteFirstEvent(String topic) throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", server.bootstrap()))) {
      admin
          .deleteRecords(Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(1)))
          .all()
          .get();
    }
  }

  private static void subscribeAtEnd(KafkaConsumer<String, String> consumer, String topic) {
    consumer.subscribe(List.of(topic));
    await()
        .until(() ->
            consumer.poll(Duration.ofMillis(100)).isEmpty() && !consumer.assignment().isEmpty());
    assertThat(consumer.position(new TopicPartition(topic, 0))).isPositive();
  }

  @Test
  void httpConsumerWithoutACommitSkipsNoNewEvent() throws Exception {
    create("latest");
    publish("latest", "earlier");
    JsonNode before =
        server.api().get("/events?topic=latest&group=latest&from=latest&wait_ms=0").expect(200);

    restore("latest", backUp());
    publish("latest", "new");

    String next =
        "/events?wait_ms=50000&consumer_id=%s&cursor=%s"
            .formatted(before.get("consumer_id"), before.get("cursor").asString());
    assertThat(server.api().get(next).expect(200).findValuesAsString("value"))
        .containsExactly("new");
  }

  @Test
  void kafkaMemberWithoutACommitGetsOneInARestoredCluster(@TempDir Path directory)
      throws Exception {
    create("replaced");
    try (var consumer = consumer(Map.of("group.id", "replaced"))) {
      consumer.subscribe(List.of("replaced"));
      publish("replaced", "old");
      pollUntil(consumer, "old");
      server.post("/cluster/main/backup?to=" + directory.resolve("copy"), "{}").expect(200);
    }

    try (var replacement =
        InProcessServer.start(
            directory.resolve("data"), "--kafka-port=" + FreePorts.find(3).getFirst())) {
      replacement.restore("from=" + directory.resolve("copy"), "{}").expect(201);

      assertThat(
              replacement.api().get("/group/replaced").expect(200).findValuesAsString("committed"))
          .containsExactly("0");
    }
  }

  @Test
  void httpConsumerReturnsToTheRestoredOffsets() throws Exception {
    create("http");
    publish("http", "committed");
    server.post("/offset", "{'group':'http','topic':'http','to':'latest'}").expect(200);
    publish("http", "uncommitted");
    String time = backUp();
    publish("http", "lost");
    JsonNode before = server.api().get("/events?topic=http&group=http&wait_ms=50000").expect(200);
    assertThat(before.findValuesAsString("value")).containsExactly("uncommitted", "lost");

    restore("http", time);
    publish("http", "new", "last");

    JsonNode after =
        server
            .api()
            .get(
                "/events?wait_ms=50000&consumer_id=%s&cursor=%s"
                    .formatted(before.get("consumer_id"), before.get("cursor").asString()))
            .expect(200);
    assertThat(after.findValuesAsString("value")).containsExactly("uncommitted", "new", "last");
  }

  private static KafkaConsumer<String, String> consumer(Map<String, Object> settings) {
    Map<String, Object> all = new HashMap<>(settings);
    all.put("bootstrap.servers", server.bootstrap());
    all.putIfAbsent("auto.offset.reset", "earliest");
    all.put("enable.auto.commit", false);
    all.put("allow.auto.create.topics", false);
    return new KafkaConsumer<>(all, new StringDeserializer(), new StringDeserializer());
  }

  private void pollUntil(KafkaConsumer<String, String> consumer, String... values) {
    await()
        .untilAsserted(() -> {
          consumer
              .poll(Duration.ofMillis(100))
              .forEach(event -> received.add(event.value().replace("\"", "")));
          assertThat(received).contains(values);
        });
  }

  private static void create(String topic) throws Exception {
    server.post("/topic", "{'name':'%s','partitions':1}".formatted(topic)).expect(201);
  }

  private static void publish(String topic, String... values) throws Exception {
    for (String value : values) {
      server.post("/events?topic=" + topic, "{'value':'%s'}".formatted(value)).expect(201);
    }
  }

  private static String backUp() throws Exception {
    return server.post("/cluster/main/backup", "{}").expect(200).get("time").asString();
  }

  private static void restore(String topic, String time) throws Exception {
    server.api().delete("/topic/" + topic).expect(204);
    server.restore("{'topics':'%s','at':'%s'}".formatted(topic, time)).expect(201);
  }
}
