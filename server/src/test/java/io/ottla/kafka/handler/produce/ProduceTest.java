package io.ottla.kafka.handler.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.kafka.handler.fetch.ServedTopics;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.wire.Records;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Permissions;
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
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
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

/** Requests of Kafka's own classes, with batches of Kafka's own builder. */
class ProduceTest {
  private static final short ALL = -1;
  private static final int NEWEST = 13;
  private static final int ATTRIBUTES = 21;
  private static final int MAX_TIMESTAMP = 35;

  @TempDir private static Path directory;
  private static ServedTopics topics;
  private final Produce produce = new Produce();

  @BeforeAll
  static void open() throws IOException {
    topics = new ServedTopics(directory);
  }

  @AfterAll
  static void close() throws IOException {
    topics.close();
  }

  @Test
  void everyVersionAppendsTheBatchAsItCame() throws Exception {
    Topic topic = create("versions");
    List<ByteBuffer> sent = new ArrayList<>();
    for (int version = 3; version <= NEWEST; version++) {
      ByteBuffer batch = plain("a" + version, "b" + version);
      sent.add(copy(batch).slice(12 + 4, batch.remaining() - 16));

      PartitionProduceResponse answer = send(version, topic, batch);

      assertThat(Errors.forCode(answer.errorCode())).isEqualTo(Errors.NONE);
      assertThat(answer.baseOffset()).isEqualTo(2L * sent.size() - 2);
      assertThat(answer.logAppendTimeMs()).isEqualTo(-1);
    }
    List<ByteBuffer> stored = new ArrayList<>();
    for (RecordBatch batch : batches(topic)) {
      stored.add(batch.bytes().slice(16, batch.sizeBytes() - 16));
    }
    assertThat(stored).as("all behind offset and epoch").isEqualTo(sent);
  }

  @Test
  void aBatchAheadOfItsPredecessorHasToWaitForIt() throws Exception {
    Topic topic = create("ahead");
    long id = newProducer();

    assertThat(error(topic, of(id, 0, 10, "k"))).isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assertThat(error(topic, of(id, 0, 0, "a", "b", "c", "d", "e", "f", "g", "h", "i", "j")))
        .isEqualTo(Errors.NONE);
    assertThat(error(topic, of(id, 0, 10, "k"))).isEqualTo(Errors.NONE);

    assertThat(String.join("", values(topic))).isEqualTo("abcdefghijk");
  }

  /** librdkafka keeps its sequences, and stops for good if its oldest batch is out of order. */
  @Test
  void aProducerGoesOnWithItsSequencesInATopicThatIsCreatedAgain() throws Exception {
    long id = newProducer();
    assertThat(error(create("again"), of(id, 0, 0, "old"))).isEqualTo(Errors.NONE);
    Topic topic = createAgain("again");
    Connection connection = new Connection(topic);

    assertThat(connection.send(of(id, 0, 1, "a"))).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(connection.send(of(id, 0, 2, "b"))).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(connection.send(of(id, 0, 1, "a"))).isEqualTo(Errors.NONE);

    assertThat(connection.send(of(id, 0, 3, "c"))).isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assertThat(connection.send(of(id, 0, 2, "b"))).isEqualTo(Errors.NONE);
    assertThat(connection.send(of(id, 0, 1, "a"))).isEqualTo(Errors.NONE);
    assertThat(connection.send(of(id, 0, 0, "x")))
        .as("is not here")
        .isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assertThat(values(topic)).containsExactly("a", "b");
  }

  @Test
  void aBatchNeverOvertakesARefusedOneInATopicThatIsCreatedAgain() throws Exception {
    long id = newProducer();
    create("overtaken");
    Topic topic = createAgain("overtaken");
    Connection connection = new Connection(topic);
    int last = Integer.MAX_VALUE; // the sequences begin again within the first batch

    for (int attempt = 0; attempt < 3; attempt++) {
      ByteBuffer damaged = of(id, 0, last, "a", "b");
      damaged.put(damaged.limit() - 2, (byte) 99);
      assertThat(connection.send(damaged)).isEqualTo(Errors.CORRUPT_MESSAGE);
      assertThat(connection.send(of(id, 0, 1, "c"))).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    }
    assertThat(new Connection(topic).send(of(id, 0, 1, "c")))
        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    Connection next = new Connection(topic);
    assertThat(next.send(of(id, 0, last, "a", "b"))).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(next.send(of(id, 0, 1, "c"))).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(next.send(of(id, 0, last, "a", "b"))).isEqualTo(Errors.NONE);
    assertThat(next.send(of(id, 0, 1, "c"))).isEqualTo(Errors.NONE);

    assertThat(values(topic)).containsExactly("a", "b", "c");
  }

  @Test
  void aProducerThatIsNewerThanTheDeletionBeginsWithZero() throws Exception {
    create("newer");
    Connection connection = new Connection(createAgain("newer"));
    long id = topics.cluster().view().producersRegistered() + 1;

    for (int attempt = 0; attempt < 2; attempt++) {
      assertThat(connection.send(of(id, 0, 1, "b"))).isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    }
  }

  /** After a lost connection, librdkafka before 2.3 stops for good at "out of order". */
  @Test
  void batchesBehindOneThatMetNoLeaderAreAskedForAgain() throws Exception {
    Topic topic = create("behind");
    long id = newProducer();
    Connection connection = new Connection(topic);
    assertThat(connection.send(of(id, 0, 0, "a"))).isEqualTo(Errors.NONE);

    connection.sendBeforeTheBrokerLeads(of(id, 0, 1, "b"));

    assertThat(connection.send(of(id, 0, 2, "c"))).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(connection.send(of(id, 0, 1, "b"))).isEqualTo(Errors.NONE);
    assertThat(connection.send(of(id, 0, 3, "d"))).isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assertThat(connection.send(of(id, 0, 2, "c"))).isEqualTo(Errors.NONE);
    assertThat(values(topic)).containsExactly("a", "b", "c");
  }

  @Test
  void aRealGapIsToldAfterAllThatMayHaveBeenUnderWay() throws Exception {
    Topic topic = create("gap");
    long id = newProducer();
    Connection connection = new Connection(topic);

    connection.sendBeforeTheBrokerLeads(of(id, 0, 7, "h"));

    for (int underWay = 0; underWay < 4; underWay++) {
      assertThat(connection.send(of(id, 0, 7, "h"))).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    }
    assertThat(connection.send(of(id, 0, 7, "h"))).isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assertThat(values(topic)).isEmpty();
  }

  /** The requests of one connection to one topic. */
  private final class Connection {
    private final Topic topic;
    private final Call<ProduceRequestData> first = topics.call(9, new ProduceRequestData(), 1);

    Connection(Topic topic) {
      this.topic = topic;
    }

    Errors send(ByteBuffer batch) throws InterruptedException {
      return send(first.seat(), batch);
    }

    /** A seat that does not lead stands for the connection's own one before its election. */
    void sendBeforeTheBrokerLeads(ByteBuffer batch) throws InterruptedException {
      assertThat(send(new ListenerBroker(topics.cluster(), 2), batch))
          .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    }

    private Errors send(ListenerBroker seat, ByteBuffer batch) throws InterruptedException {
      topics.leader(topic, 0);
      var call = new Call<>(first.version(), request(9, ALL, topic, batch), seat, first.client());
      return Errors.forCode(only(body(produce.handle(call))).errorCode());
    }
  }

  private static Topic createAgain(String name) {
    topics.deleteTopic(name);
    return create(name);
  }

  @Test
  void repetitionsAreAnsweredAndNotAppended() throws Exception {
    Topic topic = create("repeated");
    long id = newProducer();
    for (int i = 0; i < 6; i++) {
      assertThat(send(9, topic, of(id, 1, i, "v" + i)).baseOffset()).isEqualTo(i);
    }

    assertThat(send(9, topic, of(id, 1, 5, "v5")).baseOffset()).isEqualTo(5);
    assertThat(send(9, topic, of(id, 1, 1, "v1")).baseOffset()).isEqualTo(1);
    assertThat(error(topic, of(id, 1, 0, "v0"))).isEqualTo(Errors.DUPLICATE_SEQUENCE_NUMBER);
    assertThat(error(topic, of(id, 0, 6, "v6"))).isEqualTo(Errors.INVALID_PRODUCER_EPOCH);
    assertThat(error(topic, of(id, 1, 8, "v8"))).isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assertThat(error(topic, of(id, 2, 0, "w0"))).isEqualTo(Errors.NONE);

    assertThat(values(topic)).containsExactly("v0", "v1", "v2", "v3", "v4", "v5", "w0");
  }

  @Test
  void theTimeOfAppendingIsAnsweredAlsoToARepetition() throws Exception {
    Topic topic = create("timed");
    TopicConfig stamped = topic.config().withTimestampType(TimestampType.LOG_APPEND_TIME);
    topics
        .cluster()
        .submit(new MetadataCommand.AlterTopic(topic.id(), stamped, 1), Duration.ofSeconds(60));
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .until(
            () ->
                topics
                    .group(topic, 0)
                    .localLeader()
                    .filter(
                        led ->
                            led.configs().get(new PartitionId(topic.id(), 0)).usesLogAppendTime())
                    .isPresent());
    long id = newProducer();
    long beforeMs = topics.cluster().clock().millis();

    long timeMs = send(9, topic, of(id, 0, 0, "a", "b")).logAppendTimeMs();

    assertThat(timeMs).isBetween(beforeMs, topics.cluster().clock().millis());
    assertThat(send(9, topic, of(id, 0, 0, "a", "b")).logAppendTimeMs()).isEqualTo(timeMs);
    assertThat(batches(topic).getFirst().records())
        .extracting(StoredRecord::timestampMs)
        .containsExactly(timeMs, timeMs);
    assertThat(values(topic)).containsExactly("a", "b");
  }

  @Test
  void requestsOverlapAndKeepTheirOrder() throws Exception {
    Topic topic = create("overlap");
    long id = newProducer();
    List<Response.Pending> pending = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      pending.add((Response.Pending) begin(9, ALL, topic, of(id, 0, i, "v" + i)));
    }

    for (int i = 0; i < pending.size(); i++) {
      ProduceResponseData answer =
          ServedTopics.body(pending.get(i).answer().await(), ProduceResponseData.class);
      assertThat(only(answer).baseOffset()).isEqualTo(i);
    }
  }

  @Test
  void badBatchesAreRefusedByThemselvesAndForTheRightReason() throws Exception {
    Topic topic = create("bad");

    assertThat(error(topic, null)).isEqualTo(Errors.INVALID_RECORD);
    assertThat(error(topic, ByteBuffer.allocate(0))).isEqualTo(Errors.INVALID_RECORD);
    ByteBuffer damaged = plain("a");
    damaged.put(damaged.limit() - 2, (byte) 99);
    assertThat(error(topic, damaged)).isEqualTo(Errors.CORRUPT_MESSAGE);
    for (byte magic = 0; magic < 2; magic++) {
      SimpleRecord record = new SimpleRecord(1, "a".getBytes(StandardCharsets.UTF_8));
      ByteBuffer old = MemoryRecords.withRecords(magic, Compression.NONE, record).buffer();
      assertThat(error(topic, old)).isEqualTo(Errors.INVALID_RECORD);
    }
    assertThat(error(topic, changed(b -> b.putShort(ATTRIBUTES, (short) 0x20))))
        .as("control")
        .isEqualTo(Errors.INVALID_RECORD);
    assertThat(error(topic, changed(b -> b.putShort(ATTRIBUTES, (short) 0x40))))
        .as("delete horizon")
        .isEqualTo(Errors.INVALID_RECORD);
    assertThat(error(topic, changed(b -> b.putShort(ATTRIBUTES, (short) 0x10))))
        .as("transactional")
        .isEqualTo(Errors.INVALID_TXN_STATE);
    assertThat(error(topic, changed(b -> b.putShort(ATTRIBUTES, (short) 0x08))))
        .as("time of appending")
        .isEqualTo(Errors.INVALID_TIMESTAMP);
    assertThat(error(topic, changed(b -> b.putShort(ATTRIBUTES, (short) 7))))
        .as("unknown codec")
        .isEqualTo(Errors.UNSUPPORTED_COMPRESSION_TYPE);
    assertThat(error(topic, changed(b -> b.putInt(57, 2))))
        .as("count")
        .isEqualTo(Errors.INVALID_RECORD);
    ByteBuffer two = ByteBuffer.allocate(1_000).put(plain("a")).put(plain("b")).flip();
    assertThat(error(topic, two)).isEqualTo(Errors.INVALID_RECORD);
    byte[] much = new byte[40 << 20];
    ByteBuffer bomb =
        MemoryRecords.withRecords(Compression.gzip().build(), new SimpleRecord(1, much)).buffer();
    assertThat(bomb.remaining()).isLessThan(100_000);
    assertThat(error(topic, bomb)).isEqualTo(Errors.MESSAGE_TOO_LARGE);

    assertThat(values(topic)).isEmpty();
  }

  @Test
  void aWrongLargestTimeIsCorrectedSoThatTheBatchIsFoundByTime() throws Exception {
    Topic topic = create("times");

    assertThat(error(topic, changed(b -> b.putLong(MAX_TIMESTAMP, 5)))).isEqualTo(Errors.NONE);

    assertThat(
            topics
                .group(topic, 0)
                .leaderReader()
                .orElseThrow()
                .offsetForTimestamp(topic.id(), 0, 900))
        .isInstanceOfSatisfying(
            OffsetLookup.Found.class, found -> assertThat(found.offset()).isZero());
    assertThat(values(topic)).containsExactly("a");
  }

  @Test
  void aRecordAboveTheTopicsLimitIsRefusedAndTheOthersAreTaken() throws Exception {
    Topic topic = create("large");
    int limit = topic.config().maxRecordBytes();
    byte[] noise = new byte[limit + 1];
    new Random(1).nextBytes(noise);

    assertThat(
            error(
                topic,
                MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(1, noise)).buffer()))
        .isEqualTo(Errors.MESSAGE_TOO_LARGE);
    assertThat(
            error(
                topic,
                MemoryRecords.withRecords(
                        Compression.NONE, new SimpleRecord(1, Arrays.copyOf(noise, limit)))
                    .buffer()))
        .isEqualTo(Errors.NONE);
  }

  @Test
  void aCompactedTopicNeedsKeysAndTheAnswerNamesEachRecordWithoutOne() throws Exception {
    Topic topic = create("keys");
    TopicConfig old = topic.config();
    topics
        .cluster()
        .submit(
            new MetadataCommand.AlterTopic(
                topic.id(),
                new TopicConfig(
                    old.retentionHours(),
                    old.retentionBytes(),
                    old.segmentBytes(),
                    old.compression(),
                    CleanupPolicy.COMPACT,
                    old.maxRecordBytes()),
                1),
            Duration.ofSeconds(60));
    byte[] bytes = {1};

    PartitionProduceResponse answer =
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

    assertThat(Errors.forCode(answer.errorCode())).isEqualTo(Errors.INVALID_RECORD);
    assertThat(answer.recordErrors()).extracting(error -> error.batchIndex()).containsExactly(1, 3);
    assertThat(answer.errorMessage()).isNotBlank();
  }

  @Test
  void topicsThatCannotBeWrittenToAreRefused() throws Exception {
    Topic topic = create("mine");
    Topic internal = topics.cluster().view().topic("__consumer_offsets").orElseThrow();

    assertThat(error(internal, plain("a"))).isEqualTo(Errors.INVALID_TOPIC_EXCEPTION);
    for (int version : new int[] {12, NEWEST}) {
      ProduceRequestData unknown = request(version, ALL, topic, plain("a"));
      TopicProduceData asked = unknown.topicData().iterator().next();
      asked.setName("nowhere").setTopicId(new Uuid(1, 2));
      assertThat(Errors.forCode(only(answer(version, unknown)).errorCode()))
          .isEqualTo(
              version == NEWEST ? Errors.UNKNOWN_TOPIC_ID : Errors.UNKNOWN_TOPIC_OR_PARTITION);
    }
    ProduceRequestData beyond = request(9, ALL, topic, plain("a"));
    beyond.topicData().iterator().next().partitionData().getFirst().setIndex(7);
    assertThat(Errors.forCode(only(answer(9, beyond)).errorCode()))
        .isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    assertThat(values(topic)).isEmpty();
  }

  @Test
  void onlyTheLeaderTakesBatchesAndOnlyFromThoseWhoMayPublish() throws Exception {
    Topic topic = create("led");
    topics.leader(topic, 0);
    ProduceRequestData request = request(9, ALL, topic, plain("a"));

    Response other = produce.handle(topics.call(9, request, 2));
    Response stranger = produce.handle(topics.call(9, request, 1, Permissions.NONE));

    assertThat(Errors.forCode(only(body(other)).errorCode()))
        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(Errors.forCode(only(body(stranger)).errorCode()))
        .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
    assertThat(values(topic)).isEmpty();
  }

  @Test
  void whoWantsNoAnswerGetsNoneAndLosesTheConnectionAfterAnError() throws Exception {
    Topic topic = create("silent");
    topics.leader(topic, 0);

    assertThat(((Response.Pending) begin(9, (short) 0, topic, plain("a"))).answer().await())
        .isInstanceOf(Response.Nothing.class);
    assertThat(((Response.Pending) begin(9, (short) 0, topic, null)).answer().await())
        .isInstanceOf(Response.Close.class);
    assertThat(Errors.forCode(only(body(begin(9, (short) 2, topic, plain("b")))).errorCode()))
        .isEqualTo(Errors.INVALID_REQUIRED_ACKS);

    assertThat(values(topic)).containsExactly("a");
  }

  @Test
  void eachProducerGetsAnIdOfItsOwnAndATransactionNeedsATimeOut() throws Exception {
    long first = newProducer();
    assertThat(newProducer()).isGreaterThan(first);
    ServiceResult<?> registered =
        topics
            .cluster()
            .submit(new MetadataCommand.RegisterProducer("http"), Duration.ofSeconds(60));
    assertThat(registered).isInstanceOf(ServiceResult.Ok.class);
    assertThat(topics.cluster().view().producers())
        .as("an id behind all that were reserved")
        .allSatisfy(producer -> assertThat(producer.id()).isGreaterThan(100));

    Response refused =
        new InitProducerId()
            .handle(topics.call(4, new InitProducerIdRequestData().setTransactionalId("t"), 1));
    InitProducerIdResponseData answer =
        ServedTopics.body(refused, InitProducerIdResponseData.class);
    assertThat(Errors.forCode(answer.errorCode())).isEqualTo(Errors.INVALID_TRANSACTION_TIMEOUT);
    assertThat(answer.producerId()).isEqualTo(-1);
    ProduceRequestData request = request(9, ALL, create("transactions"), plain("a"));
    assertThat(Errors.forCode(only(answer(9, request.setTransactionalId("t"))).errorCode()))
        .isEqualTo(Errors.INVALID_TXN_STATE);
  }

  private static Topic create(String name) {
    return topics.createTopic(name, 1);
  }

  private static long newProducer() {
    InitProducerIdRequestData request = new InitProducerIdRequestData().setTransactionalId(null);
    Response reply = new InitProducerId().handle(topics.call(4, request, 1));
    InitProducerIdResponseData answer = ServedTopics.body(reply, InitProducerIdResponseData.class);
    assertThat(Errors.forCode(answer.errorCode())).isEqualTo(Errors.NONE);
    assertThat(answer.producerEpoch()).isZero();
    return answer.producerId();
  }

  private static ByteBuffer plain(String... values) {
    return MemoryRecords.withRecords(Compression.NONE, records(values)).buffer();
  }

  private static ByteBuffer of(long producerId, int epoch, int sequence, String... values) {
    return MemoryRecords.withIdempotentRecords(
            Compression.NONE, producerId, (short) epoch, sequence, records(values))
        .buffer();
  }

  private static SimpleRecord[] records(String... values) {
    return Arrays.stream(values)
        .map(value -> new SimpleRecord(1_000, value.getBytes(StandardCharsets.UTF_8)))
        .toArray(SimpleRecord[]::new);
  }

  /** A batch of one record after a change, with the right checksum. */
  private static ByteBuffer changed(Consumer<ByteBuffer> change) {
    ByteBuffer batch = copy(plain("a"));
    change.accept(batch);
    CRC32C crc = new CRC32C();
    crc.update(batch.slice(ATTRIBUTES, batch.limit() - ATTRIBUTES));
    return batch.putInt(17, (int) crc.getValue());
  }

  private static ByteBuffer copy(ByteBuffer bytes) {
    return ByteBuffer.allocate(bytes.remaining()).put(bytes.duplicate()).flip();
  }

  private static ProduceRequestData request(
      int version, short acks, Topic topic, ByteBuffer batch) {
    PartitionProduceData partition = new PartitionProduceData().setIndex(0);
    if (batch != null) {
      Records.put(batch, partition);
    }
    TopicProduceData data =
        new TopicProduceData().setPartitionData(new ArrayList<>(List.of(partition)));
    if (version >= NEWEST) {
      data.setTopicId(
          new Uuid(topic.id().getMostSignificantBits(), topic.id().getLeastSignificantBits()));
    } else {
      data.setName(topic.name());
    }
    ProduceRequestData request = new ProduceRequestData().setAcks(acks).setTimeoutMs(60_000);
    request.topicData().add(data);
    return request;
  }

  private Response begin(int version, short acks, Topic topic, ByteBuffer batch)
      throws InterruptedException {
    return produce.handle(topics.call(version, request(version, acks, topic, batch), 1));
  }

  /** Sends until there is a leader, as clients do. */
  private PartitionProduceResponse send(int version, Topic topic, ByteBuffer batch)
      throws InterruptedException {
    topics.leader(topic, 0);
    return only(answer(version, request(version, ALL, topic, batch)));
  }

  private Errors error(Topic topic, ByteBuffer batch) throws InterruptedException {
    return Errors.forCode(send(9, topic, batch).errorCode());
  }

  /** The answer as a client reads it in this version. */
  private ProduceResponseData answer(int version, ProduceRequestData request)
      throws InterruptedException {
    ProduceResponseData answer = body(produce.handle(topics.call(version, request, 1)));
    ByteBufferAccessor bytes = MessageUtil.toByteBufferAccessor(answer, (short) version);
    assertThat(ApiKeys.PRODUCE.latestVersion()).isGreaterThanOrEqualTo((short) version);
    return new ProduceResponseData(bytes, (short) version);
  }

  private static ProduceResponseData body(Response reply) throws InterruptedException {
    return ServedTopics.body(
        ((Response.Pending) reply).answer().await(), ProduceResponseData.class);
  }

  private static PartitionProduceResponse only(ProduceResponseData answer) {
    assertThat(answer.responses()).hasSize(1);
    assertThat(answer.responses().iterator().next().partitionResponses()).hasSize(1);
    return answer.responses().iterator().next().partitionResponses().getFirst();
  }

  private static List<RecordBatch> batches(Topic topic) throws IOException {
    PartitionRead read =
        topics.group(topic, 0).leaderReader().orElseThrow().read(topic.id(), 0, 0, 1 << 20);
    List<RecordBatch> batches = new ArrayList<>();
    RecordBatches.iterate(((PartitionRead.Batches) read).bytes()).forEach(batches::add);
    return batches;
  }

  private static List<String> values(Topic topic) throws IOException {
    List<String> values = new ArrayList<>();
    for (RecordBatch batch : batches(topic)) {
      batch.verifyChecksum();
      for (StoredRecord record : batch.records()) {
        values.add(StandardCharsets.UTF_8.decode(record.value().duplicate()).toString());
      }
    }
    return values;
  }
}
