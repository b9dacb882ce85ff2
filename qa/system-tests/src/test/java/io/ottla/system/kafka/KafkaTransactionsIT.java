package io.ottla.system.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.system.SharedServer;
import io.ottla.testkit.Api;
import io.ottla.testkit.KafkaCluster;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Transactions of Kafka's Java client, as all kinds of readers see them. */
class KafkaTransactionsIT {
  @RegisterExtension static final SharedServer SERVER = new SharedServer();
  private static final Duration LONG = Duration.ofSeconds(60);

  private final String name = "t" + UUID.randomUUID();
  private final TopicPartition first = new TopicPartition(name, 0);
  private final KafkaCluster cluster = SERVER.cluster();
  private final Api api = cluster.api();

  @BeforeEach
  void createTopic() throws Exception {
    cluster.createTopic(name, 3);
  }

  @Test
  void readersGetWhatIsCommittedAndSayWhatTheyWaitFor() throws Exception {
    try (var producer = producer(60_000)) {
      send(producer, 1).commitTransaction();
      send(producer, 2).abortTransaction();
      send(producer, 3);
      api.post("/events", Api.object().put("topic", name).put("partition", 0).put("value", 4))
          .expect(201);
      assertThat(overHttp(name)).containsExactly("1");
      assertThat(overKafka("read_committed")).containsExactly("1");
      assertThat(overKafka("read_uncommitted")).containsExactly("1", "2", "3", "4");
      JsonNode partition = api.get("/topic/" + name).expect(200).at("/partitions/0");
      assertThat(partition.path("stable_offset").asInt()).isEqualTo(2);
      assertThat(partition.at("/waits_for/transactional_id").asString()).isEqualTo(name);
      assertThat(overHttp(restoredBackup())).containsExactly("1", "4");
      api.post(
              "/queue",
              Api.object()
                  .put("name", name)
                  .put("from", "earliest")
                  .set("topics", Api.parse("[\"" + name + "\"]")))
          .expect(201);
      assertThat(taken()).containsExactly("1", "1", "1");

      producer.commitTransaction();
      send(producer, 5).abortTransaction();
      assertThat(overHttp(name))
          .containsExactly("1", "3", "4")
          .isEqualTo(overKafka("read_committed"));
      assertThat(taken()).containsExactlyInAnyOrder("3", "3", "3", "4");
      assertThat(api.get("/search?topic=" + name).expect(200).findValuesAsString("value"))
          .hasSize(7);
    }
  }

  @Test
  void aWorkerOfSingleEventsGetsPastALargeAbort() throws Exception {
    try (var producer = producer(60_000)) {
      producer.beginTransaction();
      for (int i = 0; i < 50_000; i++) {
        var _ = producer.send(new ProducerRecord<>(name, 0, null, new byte[] {'0'}));
      }
      producer.flush();
      producer.abortTransaction();
    }
    api.post(
            "/queue",
            Api.object()
                .put("name", name)
                .put("from", "earliest")
                .set("topics", Api.parse("[\"" + name + "\"]")))
        .expect(201);
    for (int value : List.of(1, 2)) {
      api.post("/events", Api.object().put("topic", name).put("partition", 0).put("value", value))
          .expect(201);
    }
    for (String value : List.of("1", "2")) {
      JsonNode taken =
          api.post(
                  "/queue/" + name + "/take",
                  Api.object().put("max_events", 1).put("wait_ms", 30_000))
              .expect(200);
      assertThat(taken.findValuesAsString("value")).containsExactly(value);
      assertThat(taken.findValuesAsString("delivery")).containsExactly("1");
    }
  }

  @Test
  void aPartitionTellsWhereAnOpenTransactionBegins() throws Exception {
    api.post("/events", Api.object().put("topic", name).put("partition", 1).put("value", 0))
        .expect(201);
    var partition = new TopicPartition(name, 1);
    try (var producer = send(producer(60_000), 1);
        Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrapServers()))) {
      producer.send(new ProducerRecord<>(name, 1, null, new byte[] {'2'})).get();
      var transaction = admin.describeTransactions(List.of(name)).description(name).get();

      var open = admin.describeProducers(List.of(partition)).partitionResult(partition).get();
      producer.commitTransaction();
      var ended = admin.describeProducers(List.of(partition)).partitionResult(partition).get();

      assertThat(open.activeProducers())
          .singleElement()
          .returns(transaction.producerId(), ProducerState::producerId)
          .returns(transaction.producerEpoch(), ProducerState::producerEpoch)
          .returns(1, ProducerState::lastSequence)
          .returns(OptionalLong.of(1), ProducerState::currentTransactionStartOffset);
      assertThat(ended.activeProducers())
          .singleElement()
          .returns(OptionalLong.empty(), ProducerState::currentTransactionStartOffset);
    }
  }

  @Test
  void aNewProducerAnOperatorAndTheTimeOutEndWhatIsOpen() throws Exception {
    try (var former = send(producer(60_000), 1);
        var next = send(producer(60_000), 2);
        Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrapServers()))) {
      assertThatThrownBy(former::commitTransaction).isInstanceOf(ProducerFencedException.class);
      assertThat(admin.listTransactions().all().get())
          .anyMatch(one -> one.transactionalId().equals(name));
      assertThat(
              admin.describeTransactions(List.of(name)).description(name).get().topicPartitions())
          .hasSize(3);
      assertThat(api.get("/transaction").expect(200).findValuesAsString("transactional_id"))
          .contains(name);
      api.delete("/transaction/" + name + "?cluster=c1").expect(204);
      api.delete("/transaction/" + name + "?cluster=c1").expect(404);
      assertThatThrownBy(next::commitTransaction).isInstanceOf(ProducerFencedException.class);
    }
    try (var slow = producer(2000)) {
      slow.beginTransaction();
      slow.send(new ProducerRecord<>(name, 0, null, new byte[] {'3'})).get();
      api.post("/events", Api.object().put("topic", name).put("partition", 0).put("value", 4))
          .expect(201);
      assertThat(
              api.get("/events?partition=0&offset=0&wait_ms=50000&topic=" + name)
                  .expect(200)
                  .findValuesAsString("value"))
          .containsExactly("4");
      assertThatThrownBy(slow::commitTransaction).isInstanceOf(ProducerFencedException.class);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void offsetsAreHeldUntilTheEndAndNoFormerMemberCommits(String protocol) throws Exception {
    try (var producer = producer(60_000);
        var consumer =
            Clients.consumer(
                cluster,
                Map.of(
                    "group.id", name, "enable.auto.commit", false, "group.protocol", protocol))) {
      send(producer, 1).commitTransaction();
      consumer.subscribe(List.of(name));
      await()
          .atMost(LONG)
          .pollInSameThread()
          .until(() -> !consumer.poll(Duration.ofMillis(100)).isEmpty());
      ConsumerGroupMetadata member = consumer.groupMetadata();
      send(producer, 2).sendOffsetsToTransaction(Map.of(first, new OffsetAndMetadata(1)), member);
      assertThatThrownBy(() -> consumer.committed(Set.of(first), Duration.ofMillis(500)))
          .isInstanceOf(TimeoutException.class);
      producer.commitTransaction();
      send(producer, 3).sendOffsetsToTransaction(Map.of(first, new OffsetAndMetadata(2)), member);
      producer.abortTransaction();
      assertThat(consumer.committed(Set.of(first)).get(first).offset()).isEqualTo(1);
      consumer.unsubscribe();
      await()
          .atMost(LONG)
          .until(() -> !api.get("/group/" + name).body().toString().contains(member.memberId()));
      assertThatThrownBy(
              () ->
                  send(producer, 4)
                      .sendOffsetsToTransaction(Map.of(first, new OffsetAndMetadata(3)), member))
          .isInstanceOf(CommitFailedException.class);
      producer.abortTransaction();
    }
  }

  private KafkaProducer<byte[], byte[]> producer(int timeoutMs) {
    var producer =
        Clients.producer(
            cluster, Map.of("transactional.id", name, "transaction.timeout.ms", timeoutMs));
    producer.initTransactions();
    return producer;
  }

  /** Begins a transaction with this value in each partition. */
  private KafkaProducer<byte[], byte[]> send(KafkaProducer<byte[], byte[]> producer, int value)
      throws Exception {
    producer.beginTransaction();
    for (int partition = 0; partition < 3; partition++) {
      producer
          .send(new ProducerRecord<>(name, partition, null, ("" + value).getBytes(UTF_8)))
          .get();
    }
    return producer;
  }

  private List<String> overHttp(String topic) throws Exception {
    return api.get("/events?partition=0&offset=0&topic=" + topic)
        .expect(200)
        .findValuesAsString("value");
  }

  private List<String> overKafka(String isolation) {
    List<String> values = new ArrayList<>();
    try (var consumer =
        Clients.consumer(cluster, Map.of("isolation.level", isolation, "fetch.max.wait.ms", 20))) {
      consumer.assign(List.of(first));
      long end = consumer.endOffsets(List.of(first)).get(first);
      while (consumer.position(first) < end) {
        consumer
            .poll(Duration.ofMillis(50))
            .forEach(one -> values.add(new String(one.value(), UTF_8)));
      }
    }
    return values;
  }

  private List<String> taken() throws Exception {
    List<String> values = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      values.addAll(
          api.post("/queue/" + name + "/take", Api.object().put("max_events", 10))
              .expect(200)
              .findValuesAsString("value"));
    }
    return values;
  }

  private String restoredBackup() throws Exception {
    try (InputStream backup =
        cluster.url().resolve("/cluster/c1/backup?topics=" + name).toURL().openStream()) {
      api.post(
              "/restore?topics=" + name + "&as=again-" + name,
              "application/x-tar",
              backup.readAllBytes())
          .expect(201);
    }
    return "again-" + name;
  }
}
