package io.ottla.system.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.client.Header;
import io.ottla.client.OttlaException;
import io.ottla.client.ServerAddress;
import io.ottla.client.TopicPartition;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.consumer.ConsumerConfig;
import io.ottla.client.consumer.ConsumerRecord;
import io.ottla.client.consumer.OttlaConsumer;
import io.ottla.client.consumer.OttlaReader;
import io.ottla.client.consumer.PartitionPage;
import io.ottla.client.consumer.ReadRequest;
import io.ottla.client.producer.OttlaProducer;
import io.ottla.client.producer.ProducerConfig;
import io.ottla.client.producer.ProducerRecord;
import io.ottla.client.producer.RecordMetadata;
import io.ottla.driver.Api;
import io.ottla.system.SharedServer;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the Java client library against a server in a separate process. */
@Tag("merge")
class ClientIT {
  private static final int RECORDS = 10_000;

  /** Longer than any test, so that only a flush or a close sends the records. */
  private static final Duration LONG_LINGER = Duration.ofHours(1);

  @RegisterExtension private static final SharedServer SERVER = new SharedServer();

  @AutoClose private static Api api;
  private static int testCounter;

  /** Unique per test, because members from earlier tests may still be registered. */
  private final String group = "g" + testCounter++;

  @BeforeAll
  static void connect() {
    api = new Api(SERVER.url());
  }

  @BeforeEach
  void createTopic() throws IOException, InterruptedException {
    api.post("/topic", Api.object().put("name", "t").put("cluster", "c1")).expect(201);
  }

  @AfterEach
  void deleteTopic() throws IOException, InterruptedException {
    api.delete("/topic/t").expect(204);
  }

  private OttlaProducer newProducer() {
    return new OttlaProducer(ProducerConfig.builder(SERVER.url().toString()).build());
  }

  private ConsumerConfig.Builder consumerConfig() {
    return ConsumerConfig.builder(SERVER.url().toString()).group(group).autoCommit(false);
  }

  private OttlaConsumer newConsumer() {
    OttlaConsumer consumer = new OttlaConsumer(consumerConfig().build());
    consumer.subscribe("t");
    return consumer;
  }

  private List<RecordMetadata> produce(int count) throws Exception {
    List<CompletableFuture<RecordMetadata>> futures = new ArrayList<>();
    try (OttlaProducer producer = newProducer()) {
      for (int i = 0; i < count; i++) {
        futures.add(
            producer.send(ProducerRecord.ofJson("t", "key-" + i % 50, "{\"n\": " + i + "}")));
      }
    }
    List<RecordMetadata> appended = new ArrayList<>();
    for (CompletableFuture<RecordMetadata> future : futures) {
      appended.add(future.get(HangTimeout.SECONDS, TimeUnit.SECONDS));
    }
    return appended;
  }

  private static List<ConsumerRecord> read(OttlaConsumer consumer, int count) {
    List<ConsumerRecord> records = new ArrayList<>();
    while (records.size() < count) {
      List<ConsumerRecord> batch = consumer.poll(HangTimeout.DURATION);
      assertThat(batch).as("after %d records", records.size()).isNotEmpty();
      records.addAll(batch);
    }
    return records;
  }

  @Test
  void recordsAreConsumedOnceInOrderAtAcknowledgedOffsets() throws Exception {
    List<RecordMetadata> appended = produce(RECORDS);

    try (OttlaConsumer consumer = newConsumer()) {
      Map<String, Integer> lastNumberByKey = new HashMap<>();
      Map<TopicPartition, Long> lastOffsets = new HashMap<>();
      for (ConsumerRecord record : read(consumer, RECORDS)) {
        int number = Integer.parseInt(record.valueText().replaceAll("\\D", ""));
        RecordMetadata metadata = appended.get(number);
        assertThat(record.valueText()).isEqualTo("{\"n\": " + number + "}");
        assertThat(record.keyText()).isEqualTo("key-" + number % 50);
        assertThat(record.partition()).isEqualTo(metadata.partition());
        assertThat(record.offset()).isEqualTo(metadata.offset());
        assertThat(record.timestamp()).isEqualTo(metadata.timestamp());
        Integer previousNumber = lastNumberByKey.put(record.keyText(), number);
        assertThat(number).isGreaterThan(previousNumber == null ? -1 : previousNumber);
        Long previousOffset = lastOffsets.put(record.topicPartition(), record.offset());
        assertThat(record.offset()).isEqualTo(previousOffset == null ? 0 : previousOffset + 1);
      }
      assertThat(consumer.poll(Duration.ZERO)).isEmpty();
      assertThat(consumer.assignment()).hasSize(3);
    }
  }

  @Test
  void newConsumerResumesFromCommittedOffsets() throws Exception {
    produce(100);
    int committedCount;
    try (OttlaConsumer consumer = newConsumer()) {
      committedCount = consumer.poll(HangTimeout.DURATION).size();
      consumer.commitSync();
      produce(100);
      consumer.poll(HangTimeout.DURATION); // left uncommitted
    }

    try (OttlaConsumer consumer = newConsumer()) {
      assertThat(read(consumer, 200 - committedCount)).hasSize(200 - committedCount);
      TopicPartition partition = consumer.assignment().iterator().next();

      consumer.commitSync(Map.of(partition, 5L));
      assertThat(committedOffsets(group, "t").get(partition.partition())).isEqualTo(5);
    }
  }

  @Test
  void arbitraryKeysValuesAndHeadersRoundTrip() throws Exception {
    byte[] binary = {0, (byte) 0xff, '\n', '"'};
    List<byte[]> values =
        List.of(
            binary,
            new byte[0],
            utf8("null"),
            utf8(" 1"),
            utf8("{ \"a\" :\r\n\t1.00 }"),
            utf8("\"\\u00e9é😀\""),
            utf8("hello"),
            utf8("-0"),
            utf8("[".repeat(70) + "]".repeat(70)));
    try (OttlaProducer producer = newProducer()) {
      for (byte[] value : values) {
        producer
            .send(
                ProducerRecord.of("t", binary, value)
                    .withHeader(Header.of("a", "é"))
                    .withHeader(new Header("a", binary))
                    .withHeader(new Header("b", null)))
            .get(HangTimeout.SECONDS, TimeUnit.SECONDS);
      }
      producer
          .send(ProducerRecord.of("t", utf8("k"), null))
          .get(HangTimeout.SECONDS, TimeUnit.SECONDS);
    }

    try (OttlaConsumer consumer = newConsumer()) {
      List<ConsumerRecord> records = new ArrayList<>(read(consumer, values.size() + 1));
      ConsumerRecord tombstone =
          records.stream().filter(record -> record.value() == null).findAny().orElseThrow();
      assertThat(tombstone.keyText()).isEqualTo("k");
      records.remove(tombstone);
      for (int i = 0; i < values.size(); i++) {
        assertThat(records.get(i).value()).isEqualTo(values.get(i));
        assertThat(records.get(i).key()).isEqualTo(binary);
        assertThat(records.get(i).headers())
            .containsExactly(Header.of("a", "é"), new Header("a", binary), new Header("b", null));
      }
    }
  }

  @Test
  void oversizedRecordFailsWithoutAffectingRestOfBatch() throws Exception {
    ProducerConfig config =
        ProducerConfig.builder(SERVER.url().toString()).linger(LONG_LINGER).build();
    try (OttlaProducer producer = new OttlaProducer(config)) {
      CompletableFuture<RecordMetadata> valid = producer.send(ProducerRecord.ofJson("t", "k", "1"));
      CompletableFuture<RecordMetadata> oversized =
          producer.send(ProducerRecord.of("t", utf8("k"), new byte[1_100_000]));
      CompletableFuture<RecordMetadata> next = producer.send(ProducerRecord.ofJson("t", "k", "2"));
      producer.flush();

      assertThat(valid.get().offset()).isZero();
      assertThat(next.get().offset()).isEqualTo(1);
      assertThat(oversized)
          .failsWithin(HangTimeout.DURATION)
          .withThrowableOfType(ExecutionException.class)
          .havingCause()
          .isInstanceOfSatisfying(
              OttlaException.class,
              e -> {
                assertThat(e.code()).isEqualTo("record_too_large");
                assertThat(e.mayBeAppended()).isFalse();
              });
    }
  }

  @Test
  void deduplicatesRecordIdAcrossClients() throws Exception {
    try (OttlaProducer producer = newProducer()) {
      for (int i = 0; i < 10; i++) {
        var event = Api.object().put("topic", "t").put("id", "o-" + i).put("value", 1);
        var first = api.post("/events", event).expect(201);

        var duplicate =
            producer.send(ProducerRecord.ofJson("t", null, "1").withId("o-" + i)).join();

        assertThat(duplicate.repeated()).isTrue();
        assertThat(duplicate.partition()).isEqualTo(first.required("partition").asInt());
        assertThat(duplicate.offset()).isEqualTo(first.required("offset").asLong());
      }
    }
  }

  @Test
  void reusedIdFailsOnlyThatRecordAndPreservesOrder() {
    var config = ProducerConfig.builder(SERVER.url().toString()).linger(LONG_LINGER).build();
    ProducerRecord record = ProducerRecord.ofJson("t", "k", "1").withPartition(0);
    ProducerRecord reused = ProducerRecord.ofJson("t", "k", "2").withPartition(0).withId("a");
    List<CompletableFuture<RecordMetadata>> futures;

    try (OttlaProducer producer = new OttlaProducer(config)) {
      futures =
          Stream.of(
                  record.withId("a"),
                  reused,
                  record.withId("b"),
                  record,
                  record.withId("c"),
                  reused,
                  record.withId("d").withPartition(1),
                  record.withId("a"))
              .map(producer::send)
              .toList();
    }

    assertThat(futures)
        .map(result -> result.handle(ClientIT::describe).join())
        .containsExactly("0", "id_reused", "1", "2", "3", "id_reused", "0", "0 repeated");
  }

  private static String describe(RecordMetadata metadata, Throwable failure) {
    return failure instanceof OttlaException e
        ? e.code()
        : metadata.offset() + (metadata.repeated() ? " repeated" : "");
  }

  @Test
  void consumerThatStopsPollingLosesItsPartitions() throws Exception {
    produce(10);
    Duration oneSecond = Duration.ofSeconds(1);
    var config = consumerConfig().sessionTimeout(oneSecond).maxPollInterval(oneSecond).build();
    try (OttlaConsumer stuck = new OttlaConsumer(config);
        OttlaConsumer other = newConsumer()) {
      stuck.subscribe("t");
      read(stuck, 10);

      assertThat(read(other, 10)).hasSize(10);
    }
  }

  @Test
  void groupListsMemberByItsClientId() {
    try (OttlaConsumer consumer = new OttlaConsumer(consumerConfig().clientId("web-1").build());
        OttlaAdmin admin = new OttlaAdmin(SERVER.url().toString())) {
      consumer.subscribe("t");
      consumer.poll(Duration.ZERO);

      assertThat(admin.describeGroup(null, group).members())
          .extracting("clientId")
          .containsExactly("web-1");
    }
  }

  @Test
  void guideExamplesRun() throws Exception {
    String url = SERVER.url().toString();

    ClientGuide.create(url);
    ClientGuide.publish(url);
    ClientGuide.publish(url);
    ClientGuide.consume(url);
    ClientGuide.replay(url);

    assertThat(committedOffsets("shipping", "web-orders")).containsExactlyInAnyOrder(1L, 0L, 0L);
  }

  private static List<Long> committedOffsets(String group, String topic) throws Exception {
    List<Long> offsets = new ArrayList<>();
    api.get("/offset?group=" + group + "&topic=" + topic)
        .expect(200)
        .required("partitions")
        .forEach(row -> offsets.add(row.path("committed").asLong(0)));
    return offsets;
  }

  @Test
  void readerReadsPartitionFromGivenOffset() throws Exception {
    produce(100);
    RecordMetadata last = produce(51).get(50);

    try (OttlaReader reader = new OttlaReader(ServerAddress.of(SERVER.url().toString()))) {
      ReadRequest request = new ReadRequest(null, "t", 500, 1 << 20, Duration.ZERO);
      PartitionPage page = reader.read(request, last.partition(), last.offset());

      assertThat(page.records())
          .extracting(ConsumerRecord::valueText)
          .containsExactly("{\"n\": 50}");
      assertThat(page.nextOffset()).isEqualTo(last.offset() + 1);
      assertThat(reader.read(request, last.partition(), page.nextOffset()).records()).isEmpty();
    }
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
