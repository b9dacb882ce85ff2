package io.ottla.kafka.handler.produce;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.kafka.handler.fetch.SingleBrokerFixture;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.server.KafkaClients;
import io.ottla.state.metadata.Topic;
import io.ottla.storage.bucket.FaultyStore;
import io.ottla.storage.bucket.MemoryStore;
import io.ottla.storage.bucket.Operation;
import io.ottla.storage.bucket.TestBucketSettings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests Kafka clients whose first two records are offloaded to a bucket that then fails. */
@Tag("soak")
class BucketOutageTest {
  private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

  private final FaultyStore bucket = new FaultyStore(new MemoryStore());
  private SingleBrokerFixture broker;
  private String address;
  private Topic topic;
  private long producerId;
  private int requestsBeforeOutage;

  @BeforeEach
  void offloadAndFail(@TempDir Path directory) throws Exception {
    var eager =
        TestBucketSettings.withLocalRetention(
            TestBucketSettings.of(bucket, Duration.ofMillis(100)), Optional.of(Duration.ZERO));
    broker = new SingleBrokerFixture(directory, settings -> settings.withBucket(eager));
    address = broker.listen();
    try (Admin admin = Admin.create(KafkaClients.config(address))) {
      var configs = Map.of("segment.bytes", "1024", "message.timestamp.type", "LogAppendTime");
      admin.createTopics(List.of(new NewTopic("t", 1, (short) 1).configs(configs))).all().get();
      var earliest =
          new AlterConfigOp(
              new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
      admin
          .incrementalAlterConfigs(
              Map.of(new ConfigResource(ConfigResource.Type.GROUP, "g"), List.of(earliest)))
          .all()
          .get();
    }
    topic = broker.cluster().view().topic("t").orElseThrow();
    Response reply =
        new InitProducerId()
            .handle(broker.call(4, new InitProducerIdRequestData().setTransactionalId(null), 1));
    producerId = SingleBrokerFixture.body(reply, InitProducerIdResponseData.class).producerId();
    for (int sequence = 0; sequence < 3; sequence++) {
      assertThat(publish(sequence)).isEqualTo(sequence);
    }
    await()
        .until(() ->
            broker.dataGroup(topic, 0).anyReader().orElseThrow().remoteEndOffset(topic.id(), 0)
                == 2);
    bucket.inject(FaultyStore.Fault.UNAVAILABLE);
    requestsBeforeOutage = bucket.requests().size();
  }

  @AfterEach
  void close() throws IOException {
    bucket.heal();
    broker.close();
  }

  @Test
  void duplicateOfAnOffloadedBatchIsAcknowledgedWithoutTheBucket() throws InterruptedException {
    assertThat(publish(1)).isEqualTo(1);
    assertThat(publish(3)).isEqualTo(3);

    assertThat(failedDownloads()).isZero();
  }

  @Test
  void consumerKeepsItsPosition() {
    try (var consumer =
        new KafkaConsumer<>(
            KafkaClients.config(address), new StringDeserializer(), new StringDeserializer())) {
      var partition = new TopicPartition("t", 0);
      consumer.assign(List.of(partition));
      consumer.seek(partition, 0);
      List<Long> offsets = new ArrayList<>();

      pollThroughOutage(
          offsets,
          List.of(),
          () -> consumer.poll(POLL_TIMEOUT).forEach(record -> offsets.add(record.offset())));

      assertThat(offsets).containsExactly(0L, 1L, 2L);
    }
  }

  @Test
  void shareConsumerUsesUpNoDeliveryAttempts() {
    try (var consumer =
        new KafkaShareConsumer<>(
            KafkaClients.config(address, Map.of("group.id", "g")),
            new StringDeserializer(),
            new StringDeserializer())) {
      consumer.subscribe(List.of("t"));
      List<String> deliveries = new ArrayList<>();

      pollThroughOutage(
          deliveries,
          List.of("2@1"),
          () ->
              consumer
                  .poll(POLL_TIMEOUT)
                  .forEach(record ->
                      deliveries.add(
                          record.offset() + "@" + record.deliveryCount().orElseThrow())));

      assertThat(deliveries).containsExactlyInAnyOrder("0@1", "1@1", "2@1");
    }
  }

  private <T> void pollThroughOutage(List<T> received, List<T> duringOutage, Runnable poll) {
    await()
        .pollInSameThread()
        .until(() -> {
          poll.run();
          return failedDownloads() >= 3 && received.size() >= duringOutage.size();
        });
    assertThat(received).isEqualTo(duringOutage);
    bucket.heal();
    await()
        .pollInSameThread()
        .until(() -> {
          poll.run();
          return received.size() >= 3;
        });
  }

  /** Omits the third segment, which the offloader reads back as soon as a publish has closed it. */
  private long failedDownloads() {
    return bucket.requests().stream()
        .skip(requestsBeforeOutage)
        .filter(
            request -> request.operation() == Operation.GET && request.key().contains("/segment/"))
        .filter(request -> !request.key().contains("00000000000000000002.log"))
        .count();
  }

  /** Publishes a record that fills a segment, and returns its offset. */
  private long publish(int sequence) throws InterruptedException {
    ByteBuffer batch = ProduceTest.idempotentBatch(producerId, 0, sequence, "x".repeat(800));
    broker.awaitLeader(topic, 0);
    Response reply =
        new Produce().handle(broker.call(9, ProduceTest.request(9, (short) -1, topic, batch), 1));
    return ProduceTest.onlyPartition(ProduceTest.body(reply)).baseOffset();
  }
}
