package io.ottla.kafka.handler.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.server.KafkaClients;
import io.ottla.kafka.wire.ClientRecords;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.fetch.ReadBufferPool;
import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.Topic;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FetchTest {
  private static final int LATEST_VERSION = 18;

  /** The wait of a fetch that must end early. It is longer than a test may take. */
  private static final int LONG_WAIT_MS = 3_600_000;

  @TempDir private static Path directory;
  private static SingleBrokerFixture broker;
  private static String address;
  private final Fetch fetch = new Fetch(new ReadBufferPool(32, 64));

  @BeforeAll
  static void open() throws IOException {
    Duration interval = Duration.ofMillis(100);
    Duration never = Duration.ofHours(1);
    var frequentCompaction =
        new BrokerSettings(
            TestReplicationSettings.create(), 100, 50, never, never, interval, never);
    broker = new SingleBrokerFixture(directory, _ -> frequentCompaction);
    address = broker.listen();
  }

  @AfterAll
  static void close() throws IOException {
    broker.close();
  }

  @Test
  void everyVersionReturnsBatchesAsStored() throws Exception {
    Topic topic = broker.createTopic("versions", 1);
    broker.append("versions", 0, 100, 1, 2, 3);
    broker.append("versions", 0, 100, 4);

    for (int version = 4; version <= LATEST_VERSION; version++) {
      FetchRequestData request = request(0, 0, topic, partition(0, 1));

      FetchResponseData response = roundTrip(version, fetchFromLeader(version, request, topic));

      PartitionData data = response.responses().getFirst().partitions().getFirst();
      assertThat(data.errorCode()).as("version %d", version).isZero();
      assertThat(baseOffsets(data)).as("version %d", version).containsExactly(0L, 3L);
      assertThat(data.highWatermark()).isEqualTo(4);
      assertThat(data.lastStableOffset()).isEqualTo(4);
      assertThat(data.preferredReadReplica()).isEqualTo(-1);
    }
  }

  @Test
  void respondsOnceMinBytesAreAvailable() throws Exception {
    Topic topic = broker.createTopic("trickle", 1);
    broker.awaitLeader(topic, 0);
    Thread writer =
        Thread.ofVirtual()
            .start(() -> {
              for (int i = 0; i < 12; i++) {
                broker.append("trickle", 0, 10_000, i);
              }
            });
    FetchRequestData request = request(LONG_WAIT_MS, 100_000, topic, partition(0, 0));

    PartitionData data = firstPartition(fetchFromLeader(LATEST_VERSION, request, topic));

    assertThat(ClientRecords.sizeBytes(data)).isGreaterThanOrEqualTo(100_000);
    writer.join();
  }

  @Test
  void respondsWithLessThanMinBytesAfterMaxWait() throws Exception {
    Topic topic = broker.createTopic("slow", 1);
    broker.append("slow", 0, 10, 1);
    long startNanos = System.nanoTime();

    PartitionData data =
        firstPartition(
            fetchFromLeader(LATEST_VERSION, request(300, 100_000, topic, partition(0, 0)), topic));

    assertThat(System.nanoTime() - startNanos).isGreaterThan(Duration.ofMillis(290).toNanos());
    assertThat(baseOffsets(data)).containsExactly(0L);
    assertThat(
            firstPartition(
                    fetchFromLeader(LATEST_VERSION, request(1, 1, topic, partition(0, 1)), topic))
                .records())
        .as("records of an empty response")
        .isNotNull();
  }

  @Test
  void returnsSingleBatchIfItExceedsAllLimits() throws Exception {
    Topic topic = broker.createTopic("large", 1);
    for (int i = 0; i < 3; i++) {
      broker.append("large", 0, 1_000_000, i, i);
    }
    FetchRequestData request = request(0, 1, topic, partition(0, 2).setPartitionMaxBytes(1));
    request.setMaxBytes(1);

    assertThat(baseOffsets(firstPartition(fetchFromLeader(LATEST_VERSION, request, topic))))
        .containsExactly(2L);
  }

  @Test
  void offsetOutOfRangeFailsImmediately() throws Exception {
    Topic topic = broker.createTopic("range", 1);
    broker.append("range", 0, 10, 1, 2);
    broker.append("range", 0, 10, 3);
    broker.deleteRecordsBefore(topic, 0, 2);

    for (long offset : new long[] {-1, 1, 4, Long.MAX_VALUE}) {
      PartitionData data =
          firstPartition(
              fetchFromLeader(
                  LATEST_VERSION, request(LONG_WAIT_MS, 1, topic, partition(0, offset)), topic));
      assertThat(Errors.forCode(data.errorCode())).isEqualTo(Errors.OFFSET_OUT_OF_RANGE);
      assertThat(ClientRecords.sizeBytes(data)).isZero();
    }
    PartitionData data =
        firstPartition(
            fetchFromLeader(LATEST_VERSION, request(0, 1, topic, partition(0, 2)), topic));
    assertThat(data.logStartOffset()).isEqualTo(2);
  }

  @Test
  void fetchRequiresLeaderAndCurrentEpoch() throws Exception {
    Topic topic = broker.createTopic("epochs", 1);
    Leadership leader = broker.awaitLeader(topic, 0);
    int epoch = (int) leader.term();
    int otherBroker = leader.brokerId() + 1;

    assertThat(error(topic, leader.brokerId(), epoch)).isEqualTo(Errors.NONE);
    assertThat(error(topic, leader.brokerId(), -1)).isEqualTo(Errors.NONE);
    assertThat(error(topic, leader.brokerId(), epoch - 1)).isEqualTo(Errors.FENCED_LEADER_EPOCH);
    assertThat(error(topic, leader.brokerId(), epoch + 1)).isEqualTo(Errors.UNKNOWN_LEADER_EPOCH);
    assertThat(error(topic, otherBroker, -1)).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
  }

  @Test
  void reportsUnknownTopicsAndAuthorizationFailuresPerPartition() throws Exception {
    Topic topic = broker.createTopic("known", 1);
    FetchRequestData request = request(LONG_WAIT_MS, 1, topic, partition(0, 0), partition(5, 0));
    request.topics().add(new FetchTopic().setTopic("none").setPartitions(List.of(partition(0, 0))));
    int leader = broker.awaitLeader(topic, 0).brokerId();

    assertThat(errors(fetch.handle(broker.call(12, request, leader))))
        .containsExactly(
            Errors.NONE, Errors.UNKNOWN_TOPIC_OR_PARTITION, Errors.UNKNOWN_TOPIC_OR_PARTITION);
    request.topics().getLast().setTopicId(Uuid.randomUuid());
    assertThat(errors(fetch.handle(broker.call(13, request, leader))))
        .containsExactly(Errors.NONE, Errors.UNKNOWN_TOPIC_OR_PARTITION, Errors.UNKNOWN_TOPIC_ID);
    Permissions unrelated = Permissions.parse("consume:other-*");
    assertThat(errors(fetch.handle(broker.call(12, request, leader, unrelated))))
        .containsOnly(Errors.TOPIC_AUTHORIZATION_FAILED);
    assertThat(errors(fetch.handle(broker.call(13, request, leader, unrelated))))
        .containsExactly(
            Errors.TOPIC_AUTHORIZATION_FAILED,
            Errors.TOPIC_AUTHORIZATION_FAILED,
            Errors.UNKNOWN_TOPIC_ID);
  }

  @Test
  void incrementalFetchSessionsAreNotSupported() throws Exception {
    FetchRequestData request = new FetchRequestData().setSessionId(7).setSessionEpoch(3);

    FetchResponseData response =
        SingleBrokerFixture.body(
            fetch.handle(broker.call(LATEST_VERSION, request, 1)), FetchResponseData.class);

    assertThat(Errors.forCode(response.errorCode())).isEqualTo(Errors.FETCH_SESSION_ID_NOT_FOUND);
  }

  /** kafka-go sends session id -1 when it has no session. */
  @Test
  void initialAndFinalSessionEpochsAreFullFetchesForAnySessionId() throws Exception {
    Topic topic = broker.createTopic("sessionless", 1);
    broker.append("sessionless", 0, 10, 1);

    for (int id : new int[] {0, -1, 5}) {
      for (int epoch : new int[] {-1, 0}) {
        FetchRequestData request = request(0, 0, topic, partition(0, 0));
        request.setSessionId(id).setSessionEpoch(epoch);

        FetchResponseData response = roundTrip(11, fetchFromLeader(11, request, topic));

        assertThat(response.errorCode()).as("session %d, epoch %d", id, epoch).isZero();
        assertThat(response.sessionId()).isZero();
        assertThat(baseOffsets(response.responses().getFirst().partitions().getFirst()))
            .containsExactly(0L);
      }
    }
  }

  @Test
  void responseRespectsSizeLimitsAndListsEveryPartition() throws Exception {
    Topic topic = broker.createTopic("many", 6);
    List<FetchPartition> partitions = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      broker.append("many", i, 900_000, i);
      broker.append("many", i, 900_000, i);
      partitions.add(partition(i, 0));
    }
    FetchRequestData request = request(0, 1, topic, partitions.toArray(FetchPartition[]::new));

    for (int i = 0; i < 10; i++) {
      Response reply = fetch.handle(broker.call(LATEST_VERSION, request, 1));

      List<PartitionData> data =
          SingleBrokerFixture.body(reply, FetchResponseData.class)
              .responses()
              .getFirst()
              .partitions();
      assertThat(data).extracting(PartitionData::partitionIndex).containsExactly(0, 1, 2, 3, 4, 5);
      assertThat(data)
          .extracting(partition -> ClientRecords.sizeBytes(partition) / 900_000)
          .as("response %d", i)
          .containsExactly(1, 1, 1, 1, 0, 0);
      ((Response.Ready) reply).onComplete().run();
    }
  }

  @Test
  void omitsBatchesEmptiedByCompaction() throws Exception {
    Topic topic = broker.createTopic("compacted", 1, CleanupPolicy.COMPACT);
    for (int i = 0; i < 6; i++) {
      broker.append("compacted", 0, 1_000_000, i);
    }
    FetchRequestData request = request(0, 1, topic, partition(0, 0));

    Awaitility.await()
        .untilAsserted(() -> {
          Response reply = fetch.handle(broker.call(LATEST_VERSION, request, 1));
          List<Long> baseOffsets =
              baseOffsets(firstPartition(SingleBrokerFixture.body(reply, FetchResponseData.class)));
          ((Response.Ready) reply).onComplete().run();
          assertThat(baseOffsets.getFirst()).isGreaterThan(2);
        });
  }

  /** kafkajs advances only by records, so it would fetch an empty batch again without end. */
  @Test
  void abortedRecordsAtEndOfPartitionYieldControlRecord() throws Exception {
    Topic topic = broker.createTopic("aborted", 1);
    try (var producer = transactionalProducer("aborted")) {
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("aborted", "a")).get();
      producer.send(new ProducerRecord<>("aborted", "b")).get();
      producer.abortTransaction();
    }
    FetchRequestData request =
        request(LONG_WAIT_MS, 1, topic, partition(0, 0))
            .setIsolationLevel(IsolationLevel.READ_COMMITTED.id());

    PartitionData data = firstPartition(fetchFromLeader(LATEST_VERSION, request, topic));

    RecordBatch batch = RecordBatches.iterate(ClientRecords.of(data)).iterator().next();
    assertThat(batch.recordCount()).as("records in the first batch").isOne();
    assertThat(batch.isControl()).isTrue();
    assertThat(baseOffsets(data)).containsExactly(1L);
  }

  /**
   * kafka-go crashes on two consecutive batches without records. This sends its requests, and like
   * it advances only by the batches that it receives.
   */
  @Test
  void kafkaGoReadsCommittedRecordsAroundAbortedOnes() throws Exception {
    Topic topic = broker.createTopic("mixed", 1);
    var random = new Random(Seeds.current());
    List<Long> committed = new ArrayList<>();
    long endOffset = 0;
    try (var producer = transactionalProducer("mixed")) {
      for (int transaction = 0; transaction < 7; transaction++) {
        boolean commits = transaction % 2 == 1;
        producer.beginTransaction();
        for (int batches = 2 + random.nextInt(2); batches > 0; batches--) {
          var record = new ProducerRecord<String, String>("mixed", "v".repeat(random.nextInt(200)));
          endOffset = producer.send(record).get().offset() + 1;
          if (commits) {
            committed.add(endOffset - 1);
          }
        }
        if (commits) {
          producer.commitTransaction();
        } else {
          producer.abortTransaction();
        }
      }
    }

    for (int maxBytes = 1; maxBytes < 1 << 20; maxBytes += 1 + random.nextInt(maxBytes)) {
      assertThat(readAsKafkaGo(topic, endOffset, maxBytes))
          .as("with responses of %d bytes", maxBytes)
          .isEqualTo(committed);
    }
  }

  /** Returns the offsets of the batches below an end offset, except for control batches. */
  private List<Long> readAsKafkaGo(Topic topic, long endOffset, int maxBytes)
      throws InterruptedException {
    List<Long> offsets = new ArrayList<>();
    long offset = 0;
    while (offset < endOffset) {
      FetchRequestData request =
          request(LONG_WAIT_MS, 1, topic, partition(0, offset).setPartitionMaxBytes(maxBytes))
              .setMaxBytes(maxBytes)
              .setIsolationLevel(IsolationLevel.READ_COMMITTED.id());
      Response.Ready reply = awaitReply(10, request, topic);
      var response = roundTrip(10, SingleBrokerFixture.body(reply, FetchResponseData.class));
      reply.onComplete().run();
      assertThat(baseOffsets(firstPartition(response))).as("at offset %d", offset).isNotEmpty();
      for (RecordBatch batch : RecordBatches.iterate(ClientRecords.of(firstPartition(response)))) {
        if (!batch.isControl()) {
          offsets.add(batch.baseOffset());
        }
        offset = batch.nextOffset();
      }
    }
    return offsets;
  }

  private static KafkaProducer<String, String> transactionalProducer(String id) {
    Map<String, Object> settings = KafkaClients.config(address, Map.of("transactional.id", id));
    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    producer.initTransactions();
    return producer;
  }

  @Test
  void fetchMakesProgressWhileSlowClientsHoldAllBuffers() throws Exception {
    Topic topic = broker.createTopic("held", 1);
    for (int i = 0; i < 10; i++) {
      broker.append("held", 0, 20_000, i);
    }
    Fetch smallPoolFetch = new Fetch(new ReadBufferPool(8, 64));
    FetchRequestData request = request(0, 1, topic, partition(0, 0));
    for (int i = 0; i < 8; i++) {
      smallPoolFetch.handle(broker.call(LATEST_VERSION, request, 1));
    }

    Response reply = smallPoolFetch.handle(broker.call(LATEST_VERSION, request, 1));

    assertThat(
            baseOffsets(firstPartition(SingleBrokerFixture.body(reply, FetchResponseData.class))))
        .containsExactly(0L, 1L);
  }

  private Errors error(Topic topic, int brokerId, int epoch) throws InterruptedException {
    FetchRequestData request = request(0, 1, topic, partition(0, 0).setCurrentLeaderEpoch(epoch));
    return errors(fetch.handle(broker.call(LATEST_VERSION, request, brokerId))).getFirst();
  }

  private static List<Errors> errors(Response reply) {
    return SingleBrokerFixture.body(reply, FetchResponseData.class).responses().stream()
        .flatMap(topic -> topic.partitions().stream())
        .map(data -> Errors.forCode(data.errorCode()))
        .toList();
  }

  /** Sends the request to the leader of partition 0 and waits for the response. */
  private FetchResponseData fetchFromLeader(int version, FetchRequestData request, Topic topic)
      throws InterruptedException {
    return SingleBrokerFixture.body(awaitReply(version, request, topic), FetchResponseData.class);
  }

  private Response.Ready awaitReply(int version, FetchRequestData request, Topic topic)
      throws InterruptedException {
    Call<FetchRequestData> call =
        broker.call(version, request, broker.awaitLeader(topic, 0).brokerId());
    Response reply = fetch.handle(call);
    return (Response.Ready)
        (reply instanceof Response.Pending pending ? pending.response().await() : reply);
  }

  private static PartitionData firstPartition(FetchResponseData response) {
    return response.responses().getFirst().partitions().getFirst();
  }

  private static List<Long> baseOffsets(PartitionData data) {
    List<Long> offsets = new ArrayList<>();
    for (RecordBatch batch : RecordBatches.iterate(ClientRecords.of(data))) {
      offsets.add(batch.baseOffset());
    }
    return offsets;
  }

  private static FetchPartition partition(int partition, long offset) {
    return new FetchPartition()
        .setPartition(partition)
        .setFetchOffset(offset)
        .setPartitionMaxBytes(1 << 20);
  }

  private static FetchRequestData request(
      int maxWaitMs, int minBytes, Topic topic, FetchPartition... partitions) {
    return new FetchRequestData()
        .setMaxWaitMs(maxWaitMs)
        .setMinBytes(minBytes)
        .setMaxBytes(50 << 20)
        .setTopics(
            new ArrayList<>(
                List.of(
                    new FetchTopic()
                        .setTopic(topic.name())
                        .setTopicId(
                            new Uuid(
                                topic.id().getMostSignificantBits(),
                                topic.id().getLeastSignificantBits()))
                        .setPartitions(List.of(partitions)))));
  }

  /** Serializes and deserializes a response in the given version. */
  private static FetchResponseData roundTrip(int version, FetchResponseData response) {
    ObjectSerializationCache cache = new ObjectSerializationCache();
    ByteBuffer bytes = ByteBuffer.allocate(response.size(cache, (short) version));
    response.write(new ByteBufferAccessor(bytes), cache, (short) version);
    return new FetchResponseData(new ByteBufferAccessor(bytes.flip()), (short) version);
  }
}
