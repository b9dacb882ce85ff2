package io.ottla.system.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.Api;
import io.ottla.system.SharedServer;
import io.ottla.testkit.KafkaCluster;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidTxnStateException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests how transactions of the Kafka Java client appear to Kafka consumers, HTTP readers, queues,
 * searches and backups.
 */
@Tag("merge")
class KafkaTransactionsIT {
  @RegisterExtension static final SharedServer SERVER = new SharedServer();

  /** Longer than a test, so that a transaction stays open until the test ends it. */
  private static final int LONG_TIMEOUT_MS = 900_000;

  private static int testCounter;

  private final String name = "transactions-" + (1_000_000 + testCounter++) + "-topic";
  private final TopicPartition firstPartition = new TopicPartition(name, 0);
  private final KafkaCluster cluster = SERVER.cluster();
  private final Api api = cluster.api();

  @BeforeEach
  void createTopic() throws Exception {
    cluster.createTopic(name, 3);
  }

  @Test
  void readersSeeOnlyCommittedRecordsAndTopicReportsBlockingTransaction(@TempDir Path backup)
      throws Exception {
    try (var producer = producer(LONG_TIMEOUT_MS)) {
      beginAndSend(producer, 1).commitTransaction();
      beginAndSend(producer, 2).abortTransaction();
      beginAndSend(producer, 3);
      api.post("/events", Api.object().put("topic", name).put("partition", 0).put("value", 4))
          .expect(201);
      assertThat(readOverHttp(name)).containsExactly("1");
      assertThat(readOverKafka("read_committed")).containsExactly("1");
      assertThat(readOverKafka("read_uncommitted")).containsExactly("1", "2", "3", "4");
      JsonNode partition = api.get("/topic/" + name).expect(200).at("/partition_details/0");
      assertThat(partition.path("last_stable_offset").asInt()).isEqualTo(2);
      assertThat(partition.at("/waits_for/transactional_id").asString()).isEqualTo(name);
      assertThat(readOverHttp(backUpAndRestoreTopic(backup))).containsExactly("1", "4");
      api.post(
              "/queue",
              Api.object()
                  .put("name", name)
                  .put("from", "earliest")
                  .set("topics", Api.parse("[\"" + name + "\"]")))
          .expect(201);
      assertThat(takeFromQueue()).containsExactly("1", "1", "1");

      producer.commitTransaction();
      beginAndSend(producer, 5).abortTransaction();
      assertThat(readOverHttp(name))
          .containsExactly("1", "3", "4")
          .isEqualTo(readOverKafka("read_committed"));
      assertThat(takeFromQueue()).containsExactlyInAnyOrder("3", "3", "3", "4");
      assertThat(searchAll()).hasSize(7);
    }
  }

  private List<String> searchAll() throws Exception {
    String path = "/search?topic=" + name;
    JsonNode page = api.get(path).expect(200);
    List<String> values = new ArrayList<>(page.findValuesAsString("value"));
    while (page.hasNonNull("next_cursor")) {
      page = api.get(path + "&cursor=" + page.get("next_cursor").asString()).expect(200);
      values.addAll(page.findValuesAsString("value"));
    }
    return values;
  }

  @Test
  void operatorDeletesAnIdOnlyAfterItsTransactionHasEnded() throws Exception {
    String path = "/transactional-id?cluster=c1";
    try (var producer = producer(LONG_TIMEOUT_MS)) {
      beginAndSend(producer, 1);
      api.delete(path + "&name=" + name).expect(404);
      producer.commitTransaction();
    }

    api.delete(path).expect(400);
    api.delete(path + "&prefix=").expect(400);
    api.delete(path + "&idle_ms=3600000&name=" + name).expect(404);
    api.delete(path + "&prefix=" + name.substring(0, 20)).expect(204);
    api.delete(path + "&name=" + name).expect(404);
    assertThat(readOverHttp(name)).containsExactly("1");
  }

  @Test
  void responsesNameBothEndsWhileTransactionIsOpen() throws Exception {
    try (var producer = beginAndSend(producer(LONG_TIMEOUT_MS), 1)) {
      api.post("/events", Api.object().put("topic", name).put("partition", 0).put("value", 2))
          .expect(201);
      api.post("/offset", Api.object().put("group", name).put("topic", name).put("to", "latest"))
          .expect(200);

      JsonNode read = api.get("/events?partition=0&offset=1&topic=" + name).expect(200);
      JsonNode progress = api.get("/group/" + name).expect(200).at("/partitions/0");

      for (JsonNode response : List.of(read, progress)) {
        assertThat(response.required("end_offset").asInt()).isEqualTo(2);
        assertThat(response.required("last_stable_offset").asInt()).isZero();
      }
      assertThat(progress.required("committed").asInt()).isZero();
      assertThat(progress.required("lag").asInt()).isZero();
      assertThat(
              api.get("/topic/" + name + "/volume?buckets=1").expect(200).at("/counts/0").asInt())
          .isZero();
      producer.abortTransaction();
    }
  }

  @Test
  void deletingAllEventsDeletesNothingUntilTransactionHasEnded() throws Exception {
    api.post("/events", Api.object().put("topic", name).put("partition", 0).put("value", 1))
        .expect(201);
    var partition = new TopicPartition(name, 2);
    try (var producer = producer(LONG_TIMEOUT_MS);
        Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrapServers()))) {
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(name, 2, null, new byte[] {'2'})).get();

      var kafkaDeletion = admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(-1)));
      JsonNode problem = api.delete("/topic/" + name + "/events?all=true").expect(409);

      assertThat(problem.required("code").asString()).isEqualTo("transaction_open");
      assertThat(problem.required("last_stable_offset").asInt()).isZero();
      assertThat(readOverHttp(name)).containsExactly("1");
      producer.commitTransaction();
      assertThat(kafkaDeletion.lowWatermarks().get(partition).get().lowWatermark()).isEqualTo(1);
    }
  }

  @Test
  void queueCanStartAtTimeAfterStartOfOpenTransaction() throws Exception {
    try (var producer = beginAndSend(producer(LONG_TIMEOUT_MS), 1)) {
      var event = Api.object().put("topic", name).put("partition", 0);
      api.post("/events", event.put("value", 2)).expect(201);
      var queue = Api.object().put("name", name).put("from", "2100-01-01");
      queue.putArray("topics").add(name);
      api.post("/queue", queue).expect(201);
      api.post("/events", event.put("value", 3)).expect(201);
      assertThat(takeFromQueue()).isEmpty();

      producer.commitTransaction();

      assertThat(await().until(this::takeFromQueue, values -> !values.isEmpty()))
          .containsExactly("3");
    }
  }

  @Test
  @SuppressWarnings("removal") // Only this constructor creates a commit without a member id.
  void offsetsBeyondTheLimitAreNotAcknowledged() throws Exception {
    var offsets = Map.of(firstPartition, new OffsetAndMetadata(0, "\1".repeat(4000)));
    try (var producer = producer(LONG_TIMEOUT_MS)) {
      producer.beginTransaction();
      var staging =
          CompletableFuture.runAsync(
              () -> {
                for (int group = 0; group < 2000; group++) {
                  producer.sendOffsetsToTransaction(
                      offsets, new ConsumerGroupMetadata(name + group));
                }
              },
              Thread::startVirtualThread);

      await().until(() -> staging.isDone() || hasRejectedPendingOffsets());
      api.delete("/transaction/" + name + "?cluster=c1").expect(204);

      assertThat(hasRejectedPendingOffsets()).isTrue();
      assertThatThrownBy(staging::join).hasCauseInstanceOf(KafkaException.class);
    }
    assertOffsetsThatCanNeverFitFailWithoutRetries();
  }

  @SuppressWarnings("removal") // Only this constructor creates a commit without a member id.
  private void assertOffsetsThatCanNeverFitFailWithoutRetries() throws Exception {
    int partitions = 30;
    cluster.createTopic(name + "-wide", partitions);
    Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
    for (int partition = 0; partition < partitions; partition++) {
      offsets.put(
          new TopicPartition(name + "-wide", partition),
          new OffsetAndMetadata(0, "\1".repeat(4000)));
    }
    try (var producer = producer(LONG_TIMEOUT_MS)) {
      producer.beginTransaction();

      assertThatThrownBy(
              () -> producer.sendOffsetsToTransaction(offsets, new ConsumerGroupMetadata(name)))
          .hasMessageContaining(Errors.GROUP_MAX_SIZE_REACHED.message());
      api.delete("/transaction/" + name + "?cluster=c1").expect(204);
    }
  }

  private boolean hasRejectedPendingOffsets() throws Exception {
    try (InputStream metrics = cluster.url().resolve("/metrics").toURL().openStream()) {
      return new String(metrics.readAllBytes(), UTF_8)
          .lines()
          .anyMatch(
              line -> line.matches("ottla_state_rejections_total.*pending_offsets.* [1-9].*"));
    }
  }

  @Test
  void singleEventTakeSkipsLargeAbortedTransaction() throws Exception {
    try (var producer = producer(LONG_TIMEOUT_MS)) {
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
      JsonNode response =
          api.post(
                  "/queue/" + name + "/take",
                  Api.object().put("max_events", 1).put("wait_ms", 30_000))
              .expect(200);
      assertThat(response.findValuesAsString("value")).containsExactly(value);
      assertThat(response.findValuesAsString("delivery")).containsExactly("1");
    }
  }

  @Test
  void describeProducersReportsStartOffsetOfOpenTransaction() throws Exception {
    api.post("/events", Api.object().put("topic", name).put("partition", 1).put("value", 0))
        .expect(201);
    var partition = new TopicPartition(name, 1);
    try (var producer = beginAndSend(producer(LONG_TIMEOUT_MS), 1);
        Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrapServers()))) {
      producer.send(new ProducerRecord<>(name, 1, null, new byte[] {'2'})).get();
      var transaction = admin.describeTransactions(List.of(name)).description(name).get();

      var beforeCommit =
          admin.describeProducers(List.of(partition)).partitionResult(partition).get();
      producer.commitTransaction();
      var afterCommit =
          admin.describeProducers(List.of(partition)).partitionResult(partition).get();

      assertThat(beforeCommit.activeProducers())
          .singleElement()
          .returns(transaction.producerId(), ProducerState::producerId)
          .returns(transaction.producerEpoch(), ProducerState::producerEpoch)
          .returns(1, ProducerState::lastSequence)
          .returns(OptionalLong.of(1), ProducerState::currentTransactionStartOffset);
      assertThat(afterCommit.activeProducers())
          .singleElement()
          .returns(OptionalLong.empty(), ProducerState::currentTransactionStartOffset);
    }
  }

  @Test
  void openTransactionIsAbortedByNewProducerOperatorOrTimeout() throws Exception {
    try (var oldProducer = beginAndSend(producer(LONG_TIMEOUT_MS), 1);
        var newProducer = beginAndSend(producer(LONG_TIMEOUT_MS), 2);
        Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrapServers()))) {
      assertThatThrownBy(oldProducer::commitTransaction)
          .isInstanceOf(ProducerFencedException.class);
      assertThat(admin.listTransactions().all().get())
          .anyMatch(listing -> listing.transactionalId().equals(name));
      assertThat(
              admin.describeTransactions(List.of(name)).description(name).get().topicPartitions())
          .hasSize(3);
      assertThat(api.get("/transaction").expect(200).findValuesAsString("transactional_id"))
          .contains(name);
      api.delete("/transaction/" + name + "?cluster=c1").expect(204);
      api.delete("/transaction/" + name + "?cluster=c1").expect(404);
      assertThatThrownBy(newProducer::commitTransaction)
          .isInstanceOf(ProducerFencedException.class);
    }
    try (var slowProducer = producer(2000)) {
      slowProducer.beginTransaction();
      slowProducer.send(new ProducerRecord<>(name, 0, null, new byte[] {'3'})).get();
      api.post("/events", Api.object().put("topic", name).put("partition", 0).put("value", 4))
          .expect(201);
      assertThat(
              api.get("/events?partition=0&offset=0&wait_ms=50000&topic=" + name)
                  .expect(200)
                  .findValuesAsString("value"))
          .containsExactly("4");
      // Kafka answers the same, as StateMachinesIT shows.
      assertThatThrownBy(slowProducer::commitTransaction)
          .isInstanceOf(InvalidTxnStateException.class);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void offsetsArePendingUntilCommitAndFormerMemberIsFenced(String protocol) throws Exception {
    try (var producer = producer(LONG_TIMEOUT_MS);
        var consumer =
            Clients.consumer(
                cluster,
                Map.of(
                    "group.id", name, "enable.auto.commit", false, "group.protocol", protocol))) {
      beginAndSend(producer, 1).commitTransaction();
      consumer.subscribe(List.of(name));
      await().pollInSameThread().until(() -> !consumer.poll(Duration.ofMillis(100)).isEmpty());
      ConsumerGroupMetadata member = consumer.groupMetadata();
      beginAndSend(producer, 2)
          .sendOffsetsToTransaction(Map.of(firstPartition, new OffsetAndMetadata(1)), member);
      assertThatThrownBy(() -> consumer.committed(Set.of(firstPartition), Duration.ofMillis(500)))
          .isInstanceOf(TimeoutException.class);
      producer.commitTransaction();
      beginAndSend(producer, 3)
          .sendOffsetsToTransaction(Map.of(firstPartition, new OffsetAndMetadata(2)), member);
      producer.abortTransaction();
      assertThat(consumer.committed(Set.of(firstPartition)).get(firstPartition).offset())
          .isEqualTo(1);
      consumer.unsubscribe();
      await().until(() -> !api.get("/group/" + name).body().toString().contains(member.memberId()));
      assertThatThrownBy(() ->
              beginAndSend(producer, 4)
                  .sendOffsetsToTransaction(
                      Map.of(firstPartition, new OffsetAndMetadata(3)), member))
          .isInstanceOf(CommitFailedException.class);
      producer.abortTransaction();
    }
  }

  @Test
  @SuppressWarnings("removal") // Only this constructor creates a commit without a member id.
  void pendingOffsetsDelayHttpConsumerAndNeverReplaceNewerCommit() throws Exception {
    var group = new ConsumerGroupMetadata(name);
    var secondPartition = new TopicPartition(name, 1);
    var thirdPartition = new TopicPartition(name, 2);
    try (var older = producer(LONG_TIMEOUT_MS);
        var newer =
            Clients.producer(
                cluster,
                Map.of(
                    "transactional.id",
                    name + "-newer",
                    "transaction.timeout.ms",
                    LONG_TIMEOUT_MS));
        Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrapServers()))) {
      newer.initTransactions();
      beginAndSend(older, 1).commitTransaction();
      beginAndSend(older, 2).commitTransaction();
      older.beginTransaction();
      var one = new OffsetAndMetadata(1);
      older.sendOffsetsToTransaction(
          Map.of(firstPartition, one, secondPartition, one, thirdPartition, one), group);
      admin
          .alterConsumerGroupOffsets(name, Map.of(secondPartition, new OffsetAndMetadata(2)))
          .all()
          .get();
      newer.beginTransaction();
      newer.sendOffsetsToTransaction(Map.of(thirdPartition, new OffsetAndMetadata(2)), group);
      newer.commitTransaction();
      await().until(() -> committedOffsets().size() == 2);

      JsonNode blocked =
          api.get("/events?auto_commit=false&topic=" + name + "&group=" + name).expect(200);
      older.commitTransaction();

      assertThat(blocked.get("events")).isEmpty();
      String poll = "/events?consumer_id=" + blocked.get("consumer_id");
      assertThat(
              await()
                  .until(
                      () -> api.get(poll).expect(200).findValuesAsString("value"),
                      values -> !values.isEmpty()))
          .containsExactly("2");
      assertThat(committedOffsets()).containsExactly("1", "2", "2");
    }
  }

  private List<String> committedOffsets() throws Exception {
    return api.get("/offset?group=" + name).expect(200).findValuesAsString("committed");
  }

  private KafkaProducer<byte[], byte[]> producer(int timeoutMs) {
    var producer =
        Clients.producer(
            cluster, Map.of("transactional.id", name, "transaction.timeout.ms", timeoutMs));
    producer.initTransactions();
    return producer;
  }

  /** Begins a transaction and sends the value to each partition. Leaves the transaction open. */
  private KafkaProducer<byte[], byte[]> beginAndSend(
      KafkaProducer<byte[], byte[]> producer, int value) throws Exception {
    producer.beginTransaction();
    for (int partition = 0; partition < 3; partition++) {
      producer
          .send(new ProducerRecord<>(name, partition, null, ("" + value).getBytes(UTF_8)))
          .get();
    }
    return producer;
  }

  private List<String> readOverHttp(String topic) throws Exception {
    return api.get("/events?partition=0&offset=0&topic=" + topic)
        .expect(200)
        .findValuesAsString("value");
  }

  private List<String> readOverKafka(String isolationLevel) {
    List<String> values = new ArrayList<>();
    try (var consumer =
        Clients.consumer(
            cluster, Map.of("isolation.level", isolationLevel, "fetch.max.wait.ms", 20))) {
      consumer.assign(List.of(firstPartition));
      long endOffset = consumer.endOffsets(List.of(firstPartition)).get(firstPartition);
      while (consumer.position(firstPartition) < endOffset) {
        consumer
            .poll(Duration.ofMillis(50))
            .forEach(record -> values.add(new String(record.value(), UTF_8)));
      }
    }
    return values;
  }

  private List<String> takeFromQueue() throws Exception {
    List<String> values = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      values.addAll(
          api.post("/queue/" + name + "/take", Api.object().put("max_events", 10))
              .expect(200)
              .findValuesAsString("value"));
    }
    return values;
  }

  /** Backs up the topic, restores it under a new name, and returns that name. */
  private String backUpAndRestoreTopic(Path backup) throws Exception {
    api.post("/cluster/c1/backup", Api.object().put("to", backup.toString())).expect(200);
    api.restore("topics=" + name + "&as=again-" + name, Api.object().put("from", backup.toString()))
        .expect(201);
    return "again-" + name;
  }
}
