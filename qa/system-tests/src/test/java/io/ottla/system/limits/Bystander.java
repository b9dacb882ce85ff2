package io.ottla.system.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.Api;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * An application with its own token and topic, which has a partition in each data group. Every
 * check uses new producers, groups and queues, so it needs space in every limit. Not thread-safe.
 */
final class Bystander implements AutoCloseable {
  private static final String TOPIC = "bystander-events";

  private final SecuredServer server;
  private final String token;
  private final Api api;
  private final int partitionCount;
  private int checkCount;

  private Bystander(SecuredServer server, String token, int partitionCount) {
    this.server = server;
    this.token = token;
    this.api = server.api(token);
    this.partitionCount = partitionCount;
  }

  static Bystander create(SecuredServer server, int brokerCount) throws Exception {
    server.createTopic(TOPIC, brokerCount).expect(201);
    return new Bystander(server, server.createToken("bystander"), brokerCount);
  }

  /**
   * Publishes in every way, and checks that a consumer and a queue receive exactly those events.
   */
  void assertUnaffected() throws Exception {
    String name = "bystander-" + checkCount++;
    ObjectNode queue = Api.object().put("name", name).put("from", "latest");
    queue.putArray("topics").add(TOPIC);
    api.post("/queue", queue).expect(201);
    String scanned = name + "-scanned";
    api.post("/queue", queue.put("name", scanned).put("order", "key")).expect(201);

    api.post(
            "/registry/main/subjects/" + name + "-value/versions",
            Api.object().put("schema", "\"int\""))
        .expect(200);
    publishOverHttp(name);
    publishOverKafka(name);

    List<String> expected =
        Stream.of("sequence", "id", "delay", "transaction", "kafka", "kafka-transaction")
            .flatMap(type -> Collections.nCopies(partitionCount, name + "/" + type).stream())
            .toList();
    assertThat(consume(name, expected.size())).containsExactlyInAnyOrderElementsOf(expected);
    assertThat(take(name, name, expected.size(), "reject"))
        .containsExactlyInAnyOrderElementsOf(expected);
    api.post("/queue/" + name + "/redrive", Api.object().put("all", true)).expect(200);
    assertThat(take(name, name, expected.size(), "accept"))
        .containsExactlyInAnyOrderElementsOf(expected);
    cancelReminder(name);
    api.delete("/queue/" + name + "?force=true").expect(204);
    assertThat(take(scanned, name, expected.size(), "accept"))
        .containsExactlyInAnyOrderElementsOf(expected);
    api.delete("/queue/" + scanned + "?force=true").expect(204);
  }

  private void cancelReminder(String queue) throws Exception {
    ObjectNode reminder =
        event("reminder", 0).put("id", queue).put("delay_ms", Duration.ofDays(1).toMillis());
    api.post("/events", reminder).expect(201);
    api.post("/queue/" + queue + "/cancel", Api.object().put("id", queue)).expect(200);
  }

  private void publishOverHttp(String name) throws Exception {
    long producerId =
        api.post("/producer", Api.object().put("name", name))
            .expect(201)
            .get("producer_id")
            .asLong();
    for (int partition = 0; partition < partitionCount; partition++) {
      ObjectNode withSequence =
          event(name + "/sequence", partition)
              .put("producer_id", producerId)
              .put("sequence", partition);
      ObjectNode withId = event(name + "/id", partition).put("id", name + "/" + partition);
      ObjectNode withDelay = event(name + "/delay", partition).put("delay_ms", 200);
      // The repeated requests must be recognized as duplicates.
      for (ObjectNode event : List.of(withSequence, withId, withDelay, withSequence, withId)) {
        api.post("/events", event).expect(201);
      }
    }
    ObjectNode transaction = transaction(name + "/transaction");
    api.postWithKey("/transaction", name, transaction).expect(201);
    api.postWithKey("/transaction", name, transaction).expect(201);
  }

  /** Commits one transaction, which needs space in an outbox. */
  void assertCanCommit() throws Exception {
    assertThat(api.post("/transaction", transaction("value")).status()).isIn(201, 202);
  }

  private ObjectNode transaction(String value) {
    ObjectNode transaction = Api.object();
    ArrayNode events = transaction.putArray("events");
    IntStream.range(0, partitionCount).forEach(partition -> events.add(event(value, partition)));
    return transaction;
  }

  private static ObjectNode event(String value, int partition) {
    return Api.object().put("topic", TOPIC).put("partition", partition).put("value", value);
  }

  private void publishOverKafka(String name) throws Exception {
    var serializer = new StringSerializer();
    var deserializer = new StringDeserializer();
    try (var idempotent = new KafkaProducer<>(config(Map.of()), serializer, serializer);
        var transactional =
            new KafkaProducer<>(config(Map.of("transactional.id", name)), serializer, serializer);
        var consumer =
            new KafkaConsumer<>(
                config(
                    Map.of(
                        "group.id",
                        name + "-kafka",
                        "group.protocol",
                        "consumer",
                        "auto.offset.reset",
                        "earliest",
                        "enable.auto.commit",
                        false,
                        "fetch.max.wait.ms",
                        50)),
                deserializer,
                deserializer)) {
      send(idempotent, name + "/kafka");
      consumer.subscribe(List.of(TOPIC));
      var offsets = consumer.poll(SecuredServer.TIMEOUT).nextOffsets();
      assertThat(offsets).isNotEmpty();
      transactional.initTransactions();
      transactional.beginTransaction();
      send(transactional, name + "/kafka-transaction");
      transactional.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
      transactional.commitTransaction();
      assertThat(consumer.committed(offsets.keySet())).doesNotContainValue(null);
    }
  }

  private void send(KafkaProducer<String, String> producer, String value) throws Exception {
    for (int partition = 0; partition < partitionCount; partition++) {
      producer.send(new ProducerRecord<>(TOPIC, partition, null, '"' + value + '"')).get();
    }
  }

  private Map<String, Object> config(Map<String, Object> overrides) {
    Map<String, Object> config = new HashMap<>(overrides);
    config.put("bootstrap.servers", "127.0.0.1:" + server.kafkaPort());
    config.put("security.protocol", "SASL_PLAINTEXT");
    config.put("sasl.mechanism", "PLAIN");
    config.put(
        "sasl.jaas.config",
        "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"user\" password=\"%s\";"
            .formatted(token));
    return config;
  }

  private List<String> consume(String name, int count) throws Exception {
    ObjectNode request = Api.object().put("group", name + "-http").put("from", "earliest");
    request.putArray("topics").add(TOPIC);
    long id = api.post("/consumer", request).expect(201).get("consumer_id").asLong();
    var cursor = new AtomicReference<>("");
    return collect(
        name,
        count,
        () -> {
          JsonNode page =
              api.get("/events?wait_ms=1000&consumer_id=" + id + cursor.get()).expect(200);
          cursor.set("&cursor=" + page.get("cursor").asString());
          return page;
        });
  }

  private List<String> take(String queue, String name, int count, String acknowledgement) {
    ObjectNode request = Api.object().put("max_events", count).put("wait_ms", 1000);
    return collect(
        name,
        count,
        () -> {
          JsonNode taken = api.post("/queue/" + queue + "/take", request).expect(200);
          if (!taken.get("events").isEmpty()) {
            api.post(
                    "/queue/" + queue + "/ack",
                    Api.object().set(acknowledgement, taken.get("lease")))
                .expect(200);
          }
          return taken;
        });
  }

  /** Reads until it has {@code count} values that were published under the given name. */
  private static List<String> collect(String name, int count, Callable<JsonNode> read) {
    List<String> values = new ArrayList<>();
    await()
        .atMost(SecuredServer.TIMEOUT)
        .pollInterval(Duration.ofMillis(1))
        .until(() -> {
          read.call()
              .get("events")
              .valueStream()
              .map(event -> event.get("value").asString())
              .filter(value -> value.startsWith(name + "/"))
              .forEach(values::add);
          return values.size() >= count;
        });
    return values;
  }

  @Override
  public void close() {
    api.close();
  }
}
