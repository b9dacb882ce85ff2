package io.ottla.kafka.handler.produce;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.kafka.handler.fetch.SingleBrokerFixture;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.wire.ClientRecords;
import io.ottla.kafka.wire.TestRequestBudgets;
import io.ottla.platform.result.Consent;
import io.ottla.security.authorization.Owner;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.admin.Erasures;
import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.TimestampType;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.partition.OffsetLookup;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionRead;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.record.TestRecords;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the Produce and InitProducerId handlers with requests and record batches built by the Kafka
 * client library.
 */
class ProduceTest {
  private static final short ACKS_ALL = -1;
  private static final int LATEST_VERSION = 13;
  private static final int ATTRIBUTES_POSITION = 21;
  private static final int MAX_TIMESTAMP_POSITION = 35;

  @TempDir private static Path directory;
  private static SingleBrokerFixture broker;
  private final Produce produce = new Produce();

  @BeforeAll
  static void open() throws IOException {
    broker = new SingleBrokerFixture(directory);
  }

  @AfterAll
  static void close() throws IOException {
    broker.close();
  }

  @Test
  void everyVersionAppendsBatchUnchanged() throws Exception {
    Topic topic = createTopic("versions");
    List<ByteBuffer> sent = new ArrayList<>();
    for (int version = 3; version <= LATEST_VERSION; version++) {
      ByteBuffer batch = plainBatch("a" + version, "b" + version);
      sent.add(copy(batch).slice(12 + 4, batch.remaining() - 16));

      PartitionProduceResponse response = send(version, topic, batch);

      assertThat(Errors.forCode(response.errorCode())).isEqualTo(Errors.NONE);
      assertThat(response.baseOffset()).isEqualTo(2L * sent.size() - 2);
      assertThat(response.logAppendTimeMs()).isEqualTo(-1);
    }
    List<ByteBuffer> stored = new ArrayList<>();
    for (RecordBatch batch : storedBatches(topic)) {
      stored.add(batch.bytes().slice(16, batch.sizeBytes() - 16));
    }
    assertThat(stored).as("batch bytes after the leader epoch").isEqualTo(sent);
  }

  @Test
  void rejectsOutOfOrderBatchUntilPredecessorIsAppended() throws Exception {
    Topic topic = createTopic("ahead");
    long id = initProducerId();

    assertThat(error(topic, idempotentBatch(id, 0, 10, "k")))
        .isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assertThat(
            error(
                topic, idempotentBatch(id, 0, 0, "a", "b", "c", "d", "e", "f", "g", "h", "i", "j")))
        .isEqualTo(Errors.NONE);
    assertThat(error(topic, idempotentBatch(id, 0, 10, "k"))).isEqualTo(Errors.NONE);

    assertThat(String.join("", storedValues(topic))).isEqualTo("abcdefghijk");
  }

  /**
   * librdkafka keeps its sequence numbers, and fails fatally if its oldest in-flight batch is out
   * of order.
   */
  @Test
  void producerContinuesItsSequenceInRecreatedTopic() throws Exception {
    long id = initProducerId();
    assertThat(error(createTopic("again"), idempotentBatch(id, 0, 0, "old")))
        .isEqualTo(Errors.NONE);
    Topic topic = recreateTopic("again");
    Connection connection = new Connection(topic);

    assertThat(connection.send(idempotentBatch(id, 0, 1, "a")))
        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(connection.send(idempotentBatch(id, 0, 2, "b")))
        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(connection.send(idempotentBatch(id, 0, 1, "a"))).isEqualTo(Errors.NONE);

    assertThat(connection.send(idempotentBatch(id, 0, 3, "c")))
        .isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assertThat(connection.send(idempotentBatch(id, 0, 2, "b"))).isEqualTo(Errors.NONE);
    assertThat(connection.send(idempotentBatch(id, 0, 1, "a"))).isEqualTo(Errors.NONE);
    assertThat(connection.send(idempotentBatch(id, 0, 0, "x")))
        .as("sequence from the deleted topic")
        .isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assertThat(storedValues(topic)).containsExactly("a", "b");
  }

  @Test
  void batchNeverOvertakesRejectedBatchInRecreatedTopic() throws Exception {
    long id = initProducerId();
    createTopic("overtaken");
    Topic topic = recreateTopic("overtaken");
    Connection connection = new Connection(topic);
    int maxSequence = Integer.MAX_VALUE; // the sequence wraps around within the first batch

    for (int attempt = 0; attempt < 3; attempt++) {
      ByteBuffer corrupt = idempotentBatch(id, 0, maxSequence, "a", "b");
      corrupt.put(corrupt.limit() - 2, (byte) 99);
      assertThat(connection.send(corrupt)).isEqualTo(Errors.CORRUPT_MESSAGE);
      assertThat(connection.send(idempotentBatch(id, 0, 1, "c")))
          .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    }
    assertThat(new Connection(topic).send(idempotentBatch(id, 0, 1, "c")))
        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    Connection next = new Connection(topic);
    assertThat(next.send(idempotentBatch(id, 0, maxSequence, "a", "b")))
        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(next.send(idempotentBatch(id, 0, 1, "c"))).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(next.send(idempotentBatch(id, 0, maxSequence, "a", "b"))).isEqualTo(Errors.NONE);
    assertThat(next.send(idempotentBatch(id, 0, 1, "c"))).isEqualTo(Errors.NONE);

    assertThat(storedValues(topic)).containsExactly("a", "b", "c");
  }

  @Test
  void producerRegisteredAfterTopicDeletionMustStartAtSequenceZero() throws Exception {
    createTopic("newer");
    Connection connection = new Connection(recreateTopic("newer"));
    long id = broker.cluster().view().producersRegistered() + 1;

    for (int attempt = 0; attempt < 2; attempt++) {
      assertThat(connection.send(idempotentBatch(id, 0, 1, "b")))
          .isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    }
  }

  /**
   * After a lost connection, librdkafka before 2.3 treats OUT_OF_ORDER_SEQUENCE_NUMBER as fatal.
   */
  @Test
  void batchesFollowingNotLeaderErrorGetSameRetriableError() throws Exception {
    Topic topic = createTopic("behind");
    long id = initProducerId();
    Connection connection = new Connection(topic);
    assertThat(connection.send(idempotentBatch(id, 0, 0, "a"))).isEqualTo(Errors.NONE);

    connection.sendBeforeElection(idempotentBatch(id, 0, 1, "b"));

    assertThat(connection.send(idempotentBatch(id, 0, 2, "c")))
        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(connection.send(idempotentBatch(id, 0, 1, "b"))).isEqualTo(Errors.NONE);
    assertThat(connection.send(idempotentBatch(id, 0, 3, "d")))
        .isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assertThat(connection.send(idempotentBatch(id, 0, 2, "c"))).isEqualTo(Errors.NONE);
    assertThat(storedValues(topic)).containsExactly("a", "b", "c");
  }

  @Test
  void batchThatWasSkippedAsLateIsRetriedBeforeItsSuccessors() throws Exception {
    Topic topic = createTopic("late");
    long id = initProducerId();
    Connection connection = new Connection(topic);

    assertThat(connection.sendSkipped()).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
    assertThat(connection.send(idempotentBatch(id, 0, 1, "b")))
        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);

    assertThat(connection.send(idempotentBatch(id, 0, 0, "a"))).isEqualTo(Errors.NONE);
    assertThat(connection.send(idempotentBatch(id, 0, 1, "b"))).isEqualTo(Errors.NONE);
    assertThat(storedValues(topic)).containsExactly("a", "b");
  }

  @Test
  void reportsSequenceGapAfterMaxInFlightBatches() throws Exception {
    Topic topic = createTopic("gap");
    long id = initProducerId();
    Connection connection = new Connection(topic);

    connection.sendBeforeElection(idempotentBatch(id, 0, 7, "h"));

    for (int inFlight = 0; inFlight < 4; inFlight++) {
      assertThat(connection.send(idempotentBatch(id, 0, 7, "h")))
          .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    }
    assertThat(connection.send(idempotentBatch(id, 0, 7, "h")))
        .isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assertThat(storedValues(topic)).isEmpty();
  }

  /** Sends requests for one topic as if over a single client connection. */
  private final class Connection {
    private final Topic topic;
    private final Call<ProduceRequestData> template = broker.call(9, new ProduceRequestData(), 1);

    Connection(Topic topic) {
      this.topic = topic;
    }

    Errors send(ByteBuffer batch) throws InterruptedException {
      return send(template.broker(), batch);
    }

    /**
     * Simulates a request that arrives before the broker is elected, by addressing a broker that is
     * not the leader.
     */
    void sendBeforeElection(ByteBuffer batch) throws InterruptedException {
      assertThat(send(new ListenerBroker(broker.cluster(), 2), batch))
          .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    }

    /** Simulates a part of a large request whose batch the connection has discarded. */
    Errors sendSkipped() throws InterruptedException {
      ProduceRequestData request = request(9, ACKS_ALL, topic, null);
      ClientRecords.putSkipped(
          100, request.topicData().iterator().next().partitionData().getFirst());
      return send(template.broker(), request);
    }

    private Errors send(ListenerBroker listenerBroker, ByteBuffer batch)
        throws InterruptedException {
      return send(listenerBroker, request(9, ACKS_ALL, topic, batch));
    }

    private Errors send(ListenerBroker listenerBroker, ProduceRequestData request)
        throws InterruptedException {
      broker.awaitLeader(topic, 0);
      var call =
          new Call<>(
              template.version(),
              request,
              listenerBroker,
              template.client(),
              TestRequestBudgets.unbounded());
      return Errors.forCode(onlyPartition(body(produce.handle(call))).errorCode());
    }
  }

  private static Topic recreateTopic(String name) {
    broker.deleteTopic(name);
    return createTopic(name);
  }

  @Test
  void acknowledgesDuplicatesWithoutAppendingThem() throws Exception {
    Topic topic = createTopic("repeated");
    long id = initProducerId();
    for (int i = 0; i < 6; i++) {
      assertThat(send(9, topic, idempotentBatch(id, 1, i, "v" + i)).baseOffset()).isEqualTo(i);
    }

    assertThat(send(9, topic, idempotentBatch(id, 1, 5, "v5")).baseOffset()).isEqualTo(5);
    assertThat(send(9, topic, idempotentBatch(id, 1, 1, "v1")).baseOffset()).isEqualTo(1);
    assertThat(error(topic, idempotentBatch(id, 1, 0, "v0")))
        .isEqualTo(Errors.DUPLICATE_SEQUENCE_NUMBER);
    assertThat(error(topic, idempotentBatch(id, 0, 6, "v6")))
        .isEqualTo(Errors.INVALID_PRODUCER_EPOCH);
    assertThat(error(topic, idempotentBatch(id, 1, 8, "v8")))
        .isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assertThat(error(topic, idempotentBatch(id, 2, 0, "w0"))).isEqualTo(Errors.NONE);

    assertThat(storedValues(topic)).containsExactly("v0", "v1", "v2", "v3", "v4", "v5", "w0");
  }

  @Test
  void retryAfterAnErasureDoesNotBringTheEventBack() throws Exception {
    Topic topic = createTopic("erased");
    long id = initProducerId();
    byte[] key = "ann".getBytes(StandardCharsets.UTF_8);
    ByteBuffer batch =
        MemoryRecords.withIdempotentRecords(
                Compression.NONE, id, (short) 0, 0, new SimpleRecord(1_000, key, key))
            .buffer();
    assertThat(error(topic, copy(batch))).isEqualTo(Errors.NONE);
    var request =
        new Erasures.ErasureRequest(
            Optional.empty(), "erased", List.of(key), false, Consent.DEFAULT);
    new Erasures(broker.deployment(), broker.deployment()).start(request);
    await().until(() -> broker.cluster().view().erasures().runningIn(topic.id()).isEmpty());

    assertThat(send(9, topic, batch).baseOffset()).isZero();

    assertThat(send(9, topic, idempotentBatch(id, 0, 1, "next")).baseOffset()).isOne();
    assertThat(storedValues(topic)).as("values in the first segment").isEmpty();
  }

  @Test
  void duplicateReturnsOriginalLogAppendTime() throws Exception {
    Topic topic = createTopic("timed");
    TopicConfig appendTimeConfig = topic.config().withTimestampType(TimestampType.LOG_APPEND_TIME);
    broker
        .cluster()
        .submit(
            new MetadataCommand.AlterTopic(topic.id(), appendTimeConfig, 1), HangTimeout.DURATION);
    Awaitility.await()
        .until(() ->
            broker
                .dataGroup(topic, 0)
                .localLeader()
                .filter(replica ->
                    replica.configs().get(new PartitionId(topic.id(), 0)).usesLogAppendTime())
                .isPresent());
    long id = initProducerId();
    long beforeMs = broker.cluster().clock().wallMs();

    long timeMs = send(9, topic, idempotentBatch(id, 0, 0, "a", "b")).logAppendTimeMs();

    assertThat(timeMs).isBetween(beforeMs, broker.cluster().clock().wallMs());
    assertThat(send(9, topic, idempotentBatch(id, 0, 0, "a", "b")).logAppendTimeMs())
        .isEqualTo(timeMs);
    assertThat(TestRecords.of(storedBatches(topic).getFirst()))
        .extracting(StoredRecord::timestampMs)
        .containsExactly(timeMs, timeMs);
    assertThat(storedValues(topic)).containsExactly("a", "b");
  }

  @Test
  void pipelinedRequestsKeepTheirOrder() throws Exception {
    Topic topic = createTopic("overlap");
    long id = initProducerId();
    List<Response.Pending> pending = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      pending.add(
          (Response.Pending) submit(9, ACKS_ALL, topic, idempotentBatch(id, 0, i, "v" + i)));
    }

    for (int i = 0; i < pending.size(); i++) {
      ProduceResponseData response =
          SingleBrokerFixture.body(pending.get(i).response().await(), ProduceResponseData.class);
      assertThat(onlyPartition(response).baseOffset()).isEqualTo(i);
    }
  }

  @Test
  void rejectsEachInvalidBatchWithSpecificError() throws Exception {
    Topic topic = createTopic("bad");

    assertThat(error(topic, null)).isEqualTo(Errors.INVALID_RECORD);
    assertThat(error(topic, ByteBuffer.allocate(0))).isEqualTo(Errors.INVALID_RECORD);
    ByteBuffer corrupt = plainBatch("a");
    corrupt.put(corrupt.limit() - 2, (byte) 99);
    assertThat(error(topic, corrupt)).isEqualTo(Errors.CORRUPT_MESSAGE);
    for (byte magic = 0; magic < 2; magic++) {
      SimpleRecord record = new SimpleRecord(1, "a".getBytes(StandardCharsets.UTF_8));
      ByteBuffer legacyBatch = MemoryRecords.withRecords(magic, Compression.NONE, record).buffer();
      assertThat(error(topic, legacyBatch)).isEqualTo(Errors.INVALID_RECORD);
    }
    assertThat(error(topic, modifiedBatch(b -> b.putShort(ATTRIBUTES_POSITION, (short) 0x20))))
        .as("control")
        .isEqualTo(Errors.INVALID_RECORD);
    assertThat(error(topic, modifiedBatch(b -> b.putShort(ATTRIBUTES_POSITION, (short) 0x40))))
        .as("delete horizon")
        .isEqualTo(Errors.INVALID_RECORD);
    assertThat(error(topic, modifiedBatch(b -> b.putShort(ATTRIBUTES_POSITION, (short) 0x10))))
        .as("transactional")
        .isEqualTo(Errors.INVALID_TXN_STATE);
    assertThat(error(topic, modifiedBatch(b -> b.putShort(ATTRIBUTES_POSITION, (short) 0x08))))
        .as("log append time")
        .isEqualTo(Errors.INVALID_TIMESTAMP);
    assertThat(error(topic, modifiedBatch(b -> b.putShort(ATTRIBUTES_POSITION, (short) 7))))
        .as("unknown codec")
        .isEqualTo(Errors.UNSUPPORTED_COMPRESSION_TYPE);
    assertThat(error(topic, modifiedBatch(b -> b.putInt(57, 2))))
        .as("count")
        .isEqualTo(Errors.INVALID_RECORD);
    ByteBuffer twoBatches =
        ByteBuffer.allocate(1_000).put(plainBatch("a")).put(plainBatch("b")).flip();
    assertThat(error(topic, twoBatches)).isEqualTo(Errors.INVALID_RECORD);
    byte[] hugeValue = new byte[40 << 20];
    ByteBuffer bomb =
        MemoryRecords.withRecords(Compression.gzip().build(), new SimpleRecord(1, hugeValue))
            .buffer();
    assertThat(bomb.remaining()).isLessThan(100_000);
    assertThat(error(topic, bomb)).isEqualTo(Errors.MESSAGE_TOO_LARGE);

    assertThat(storedValues(topic)).isEmpty();
  }

  @Test
  void correctsWrongMaxTimestampSoThatTimestampLookupFindsBatch() throws Exception {
    Topic topic = createTopic("times");

    assertThat(error(topic, modifiedBatch(b -> b.putLong(MAX_TIMESTAMP_POSITION, 5))))
        .isEqualTo(Errors.NONE);

    assertThat(
            broker
                .dataGroup(topic, 0)
                .leaderReader()
                .orElseThrow()
                .offsetForTimestamp(topic.id(), 0, 900))
        .isInstanceOfSatisfying(
            OffsetLookup.Found.class, found -> assertThat(found.offset()).isZero());
    assertThat(storedValues(topic)).containsExactly("a");
  }

  @Test
  void sizeLimitAppliesToTheCompressedBatch() throws Exception {
    Topic topic = createTopic("large");
    // With 72 bytes of overhead, the batch has exactly the default max.message.bytes.
    int largestValueBytes = 1_048_588 - 72;

    assertThat(error(topic, zeros(Compression.NONE, largestValueBytes))).isEqualTo(Errors.NONE);
    assertThat(error(topic, zeros(Compression.NONE, largestValueBytes + 1)))
        .isEqualTo(Errors.MESSAGE_TOO_LARGE);
    assertThat(error(topic, zeros(Compression.gzip().build(), 3 << 20))).isEqualTo(Errors.NONE);
    assertThat(error(topic, zeros(Compression.gzip().build(), (3 << 20) + 1)))
        .isEqualTo(Errors.MESSAGE_TOO_LARGE);
  }

  private static ByteBuffer zeros(Compression compression, int valueBytes) {
    return MemoryRecords.withRecords(compression, new SimpleRecord(1, new byte[valueBytes]))
        .buffer();
  }

  @Test
  void compactedTopicReportsEachRecordWithoutKey() throws Exception {
    Topic topic = createTopic("keys");
    TopicConfig config = topic.config();
    broker
        .cluster()
        .submit(
            new MetadataCommand.AlterTopic(
                topic.id(), config.withCleanupPolicy(CleanupPolicy.COMPACT), 1),
            HangTimeout.DURATION);
    byte[] bytes = {1};

    PartitionProduceResponse response =
        send(
            9,
            topic,
            MemoryRecords.withRecords(
                    Compression.NONE,
                    new SimpleRecord(1, bytes, bytes),
                    new SimpleRecord(1, null, bytes),
                    new SimpleRecord(1, bytes, bytes),
                    new SimpleRecord(1, null, bytes))
                .buffer());

    assertThat(Errors.forCode(response.errorCode())).isEqualTo(Errors.INVALID_RECORD);
    assertThat(response.recordErrors())
        .extracting(error -> error.batchIndex())
        .containsExactly(1, 3);
    assertThat(response.errorMessage()).isNotBlank();
  }

  @Test
  void rejectsInternalTopicAndUnknownTopicOrPartition() throws Exception {
    Topic topic = createTopic("mine");
    Topic internal = broker.cluster().view().topic("__consumer_offsets").orElseThrow();

    assertThat(error(internal, plainBatch("a"))).isEqualTo(Errors.INVALID_TOPIC_EXCEPTION);
    for (int version : new int[] {12, LATEST_VERSION}) {
      ProduceRequestData unknownTopic = request(version, ACKS_ALL, topic, plainBatch("a"));
      TopicProduceData topicData = unknownTopic.topicData().iterator().next();
      topicData.setName("nowhere").setTopicId(new Uuid(1, 2));
      assertThat(Errors.forCode(onlyPartition(roundTrip(version, unknownTopic)).errorCode()))
          .isEqualTo(
              version == LATEST_VERSION
                  ? Errors.UNKNOWN_TOPIC_ID
                  : Errors.UNKNOWN_TOPIC_OR_PARTITION);
    }
    ProduceRequestData unknownPartition = request(9, ACKS_ALL, topic, plainBatch("a"));
    unknownPartition.topicData().iterator().next().partitionData().getFirst().setIndex(7);
    assertThat(Errors.forCode(onlyPartition(roundTrip(9, unknownPartition)).errorCode()))
        .isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    assertThat(storedValues(topic)).isEmpty();
  }

  @Test
  void produceRequiresLeaderAndPermission() throws Exception {
    Topic topic = createTopic("leader-only");
    broker.awaitLeader(topic, 0);
    ProduceRequestData request = request(9, ACKS_ALL, topic, plainBatch("a"));

    Response notLeader = produce.handle(broker.call(9, request, 2));
    Response unauthorized = produce.handle(broker.call(9, request, 1, Permissions.NONE));

    assertThat(Errors.forCode(onlyPartition(body(notLeader)).errorCode()))
        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(Errors.forCode(onlyPartition(body(unauthorized)).errorCode()))
        .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
    assertThat(storedValues(topic)).isEmpty();
  }

  @Test
  void acksZeroSendsNoResponseAndClosesConnectionOnError() throws Exception {
    Topic topic = createTopic("silent");
    broker.awaitLeader(topic, 0);

    assertThat(((Response.Pending) submit(9, (short) 0, topic, plainBatch("a"))).response().await())
        .isInstanceOf(Response.NoResponse.class);
    assertThat(((Response.Pending) submit(9, (short) 0, topic, null)).response().await())
        .isInstanceOf(Response.Close.class);
    assertThat(
            Errors.forCode(
                onlyPartition(body(submit(9, (short) 2, topic, plainBatch("b")))).errorCode()))
        .isEqualTo(Errors.INVALID_REQUIRED_ACKS);

    assertThat(storedValues(topic)).containsExactly("a");
  }

  @Test
  void producerIdsAreUniqueAndTransactionsRequireTimeout() throws Exception {
    long first = initProducerId();
    assertThat(initProducerId()).isGreaterThan(first);
    broker
        .cluster()
        .submit(
            new MetadataCommand.RegisterProducer("http", Owner.ANONYMOUS), HangTimeout.DURATION);
    assertThat(broker.cluster().view().producers())
        .as("id after the reserved block")
        .isNotEmpty()
        .allSatisfy(producer -> assertThat(producer.id()).isGreaterThan(100));

    Response rejected =
        new InitProducerId()
            .handle(broker.call(4, new InitProducerIdRequestData().setTransactionalId("t"), 1));
    InitProducerIdResponseData response =
        SingleBrokerFixture.body(rejected, InitProducerIdResponseData.class);
    assertThat(Errors.forCode(response.errorCode())).isEqualTo(Errors.INVALID_TRANSACTION_TIMEOUT);
    assertThat(response.producerId()).isEqualTo(-1);
  }

  @Test
  void transactionalIdOfARequestDoesNotApplyToItsPlainBatches() throws Exception {
    Topic topic = createTopic("transactions");
    broker.awaitLeader(topic, 0);

    for (String id : List.of("", "t")) {
      var request = request(9, ACKS_ALL, topic, plainBatch("a")).setTransactionalId(id);
      assertThat(onlyPartition(roundTrip(9, request)).errorCode()).as("with '%s'", id).isZero();
    }

    assertThat(storedValues(topic)).containsExactly("a", "a");
  }

  private static Topic createTopic(String name) {
    return broker.createTopic(name, 1);
  }

  private static long initProducerId() {
    InitProducerIdRequestData request = new InitProducerIdRequestData().setTransactionalId(null);
    Response reply = new InitProducerId().handle(broker.call(4, request, 1));
    InitProducerIdResponseData response =
        SingleBrokerFixture.body(reply, InitProducerIdResponseData.class);
    assertThat(Errors.forCode(response.errorCode())).isEqualTo(Errors.NONE);
    assertThat(response.producerEpoch()).isZero();
    return response.producerId();
  }

  private static ByteBuffer plainBatch(String... values) {
    return MemoryRecords.withRecords(Compression.NONE, records(values)).buffer();
  }

  static ByteBuffer idempotentBatch(long producerId, int epoch, int sequence, String... values) {
    return MemoryRecords.withIdempotentRecords(
            Compression.NONE, producerId, (short) epoch, sequence, records(values))
        .buffer();
  }

  private static SimpleRecord[] records(String... values) {
    return Arrays.stream(values)
        .map(value -> new SimpleRecord(1_000, value.getBytes(StandardCharsets.UTF_8)))
        .toArray(SimpleRecord[]::new);
  }

  /** Returns a single-record batch with the change applied and the checksum recomputed. */
  private static ByteBuffer modifiedBatch(Consumer<ByteBuffer> change) {
    ByteBuffer batch = copy(plainBatch("a"));
    change.accept(batch);
    CRC32C crc = new CRC32C();
    crc.update(batch.slice(ATTRIBUTES_POSITION, batch.limit() - ATTRIBUTES_POSITION));
    return batch.putInt(17, (int) crc.getValue());
  }

  private static ByteBuffer copy(ByteBuffer bytes) {
    return ByteBuffer.allocate(bytes.remaining()).put(bytes.duplicate()).flip();
  }

  static ProduceRequestData request(int version, short acks, Topic topic, ByteBuffer batch) {
    PartitionProduceData partition = new PartitionProduceData().setIndex(0);
    if (batch != null) {
      ClientRecords.put(batch, partition);
    }
    TopicProduceData data =
        new TopicProduceData().setPartitionData(new ArrayList<>(List.of(partition)));
    if (version >= LATEST_VERSION) {
      data.setTopicId(
          new Uuid(topic.id().getMostSignificantBits(), topic.id().getLeastSignificantBits()));
    } else {
      data.setName(topic.name());
    }
    ProduceRequestData request =
        new ProduceRequestData().setAcks(acks).setTimeoutMs(HangTimeout.MILLIS);
    request.topicData().add(data);
    return request;
  }

  private Response submit(int version, short acks, Topic topic, ByteBuffer batch)
      throws InterruptedException {
    return produce.handle(broker.call(version, request(version, acks, topic, batch), 1));
  }

  /** Waits until the partition has a leader, and then sends the batch with {@code acks=all}. */
  private PartitionProduceResponse send(int version, Topic topic, ByteBuffer batch)
      throws InterruptedException {
    broker.awaitLeader(topic, 0);
    return onlyPartition(roundTrip(version, request(version, ACKS_ALL, topic, batch)));
  }

  private Errors error(Topic topic, ByteBuffer batch) throws InterruptedException {
    return Errors.forCode(send(9, topic, batch).errorCode());
  }

  /**
   * Handles the request and returns the response after serializing and deserializing it in the
   * given version.
   */
  private ProduceResponseData roundTrip(int version, ProduceRequestData request)
      throws InterruptedException {
    ProduceResponseData response = body(produce.handle(broker.call(version, request, 1)));
    ByteBufferAccessor bytes = MessageUtil.toByteBufferAccessor(response, (short) version);
    assertThat(ApiKeys.PRODUCE.latestVersion()).isGreaterThanOrEqualTo((short) version);
    return new ProduceResponseData(bytes, (short) version);
  }

  static ProduceResponseData body(Response reply) throws InterruptedException {
    return SingleBrokerFixture.body(
        ((Response.Pending) reply).response().await(), ProduceResponseData.class);
  }

  static PartitionProduceResponse onlyPartition(ProduceResponseData response) {
    assertThat(response.responses()).hasSize(1);
    assertThat(response.responses().iterator().next().partitionResponses()).hasSize(1);
    return response.responses().iterator().next().partitionResponses().getFirst();
  }

  private static List<RecordBatch> storedBatches(Topic topic) throws IOException {
    PartitionRead read =
        broker.dataGroup(topic, 0).leaderReader().orElseThrow().read(topic.id(), 0, 0, 1 << 20);
    List<RecordBatch> batches = new ArrayList<>();
    RecordBatches.iterate(((PartitionRead.Batches) read).bytes()).forEach(batches::add);
    return batches;
  }

  private static List<String> storedValues(Topic topic) throws IOException {
    List<String> values = new ArrayList<>();
    for (RecordBatch batch : storedBatches(topic)) {
      batch.verifyChecksum();
      for (StoredRecord record : TestRecords.of(batch)) {
        values.add(StandardCharsets.UTF_8.decode(record.value().duplicate()).toString());
      }
    }
    return values;
  }
}
