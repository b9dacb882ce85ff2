package io.ottla.kafka.handler.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.wire.Records;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.fetch.ReadBufferPool;
import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.Topic;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FetchTest {
  private static final int NEWEST = 18;

  @TempDir private static Path directory;
  private static ServedTopics topics;
  private final Fetch fetch = new Fetch(new ReadBufferPool(32, 64));

  @BeforeAll
  static void open() throws IOException {
    topics = new ServedTopics(directory);
  }

  @AfterAll
  static void close() throws IOException {
    topics.close();
  }

  @Test
  void everyVersionAnswersWithTheBatchesAsTheyAreStored() throws Exception {
    Topic topic = topics.createTopic("versions", 1);
    topics.append("versions", 0, 100, 1, 2, 3);
    topics.append("versions", 0, 100, 4);

    for (int version = 4; version <= NEWEST; version++) {
      FetchRequestData request = request(0, 0, topic, partition(0, 1));

      FetchResponseData answer = read(version, ask(version, request, topic));

      PartitionData data = answer.responses().getFirst().partitions().getFirst();
      assertThat(data.errorCode()).as("version %d", version).isZero();
      assertThat(offsets(data)).as("version %d", version).containsExactly(0L, 3L);
      assertThat(data.highWatermark()).isEqualTo(4);
      assertThat(data.lastStableOffset()).isEqualTo(4);
      assertThat(data.preferredReadReplica()).isEqualTo(-1);
    }
  }

  @Test
  void theAnswerComesWhenThereAreEnoughBytes() throws Exception {
    Topic topic = topics.createTopic("trickle", 1);
    topics.leader(topic, 0);
    Thread writer =
        Thread.ofVirtual()
            .start(
                () -> {
                  for (int i = 0; i < 12; i++) {
                    topics.append("trickle", 0, 10_000, i);
                  }
                });
    FetchRequestData request = request(60_000, 100_000, topic, partition(0, 0));

    PartitionData data = only(ask(NEWEST, request, topic));

    assertThat(Records.sizeBytes(data)).isGreaterThanOrEqualTo(100_000);
    writer.join();
  }

  @Test
  void theAnswerComesWithLessWhenTheWaitIsOver() throws Exception {
    Topic topic = topics.createTopic("slow", 1);
    topics.append("slow", 0, 10, 1);
    long startNanos = System.nanoTime();

    PartitionData data = only(ask(NEWEST, request(300, 100_000, topic, partition(0, 0)), topic));

    assertThat(System.nanoTime() - startNanos).isGreaterThan(Duration.ofMillis(290).toNanos());
    assertThat(offsets(data)).containsExactly(0L);
    assertThat(only(ask(NEWEST, request(1, 1, topic, partition(0, 1)), topic)).records())
        .as("never null")
        .isNotNull();
  }

  @Test
  void aBatchLargerThanEveryLimitIsAnsweredAlone() throws Exception {
    Topic topic = topics.createTopic("large", 1);
    for (int i = 0; i < 3; i++) {
      topics.append("large", 0, 1_000_000, i, i);
    }
    FetchRequestData request = request(0, 1, topic, partition(0, 2).setPartitionMaxBytes(1));
    request.setMaxBytes(1);

    assertThat(offsets(only(ask(NEWEST, request, topic)))).containsExactly(2L);
  }

  @Test
  void anOffsetOutsideIsAnErrorAtOnce() throws Exception {
    Topic topic = topics.createTopic("range", 1);
    topics.append("range", 0, 10, 1, 2);
    topics.append("range", 0, 10, 3);
    topics.trim(topic, 0, 2);

    for (long offset : new long[] {-1, 1, 4, Long.MAX_VALUE}) {
      PartitionData data =
          only(ask(NEWEST, request(60_000, 1, topic, partition(0, offset)), topic));
      assertThat(Errors.forCode(data.errorCode())).isEqualTo(Errors.OFFSET_OUT_OF_RANGE);
      assertThat(Records.sizeBytes(data)).isZero();
    }
    PartitionData data = only(ask(NEWEST, request(0, 1, topic, partition(0, 2)), topic));
    assertThat(data.logStartOffset()).isEqualTo(2);
  }

  @Test
  void onlyTheLeaderOfTheSameEpochAnswers() throws Exception {
    Topic topic = topics.createTopic("epochs", 1);
    Leadership leader = topics.leader(topic, 0);
    int epoch = (int) leader.term();
    int other = leader.brokerId() + 1;

    assertThat(error(topic, leader.brokerId(), epoch)).isEqualTo(Errors.NONE);
    assertThat(error(topic, leader.brokerId(), -1)).isEqualTo(Errors.NONE);
    assertThat(error(topic, leader.brokerId(), epoch - 1)).isEqualTo(Errors.FENCED_LEADER_EPOCH);
    assertThat(error(topic, leader.brokerId(), epoch + 1)).isEqualTo(Errors.UNKNOWN_LEADER_EPOCH);
    assertThat(error(topic, other, -1)).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
  }

  @Test
  void unknownTopicsAndMissingRightsAreErrorsOfTheirPartitions() throws Exception {
    Topic topic = topics.createTopic("known", 1);
    FetchRequestData request = request(60_000, 1, topic, partition(0, 0), partition(5, 0));
    request.topics().add(new FetchTopic().setTopic("none").setPartitions(List.of(partition(0, 0))));
    int leader = topics.leader(topic, 0).brokerId();

    assertThat(errors(fetch.handle(topics.call(12, request, leader))))
        .containsExactly(
            Errors.NONE, Errors.UNKNOWN_TOPIC_OR_PARTITION, Errors.UNKNOWN_TOPIC_OR_PARTITION);
    request.topics().getLast().setTopicId(Uuid.randomUuid());
    assertThat(errors(fetch.handle(topics.call(13, request, leader))))
        .containsExactly(Errors.NONE, Errors.UNKNOWN_TOPIC_OR_PARTITION, Errors.UNKNOWN_TOPIC_ID);
    Permissions others = Permissions.parse("consume:other-*");
    assertThat(errors(fetch.handle(topics.call(12, request, leader, others))))
        .containsOnly(Errors.TOPIC_AUTHORIZATION_FAILED);
    assertThat(errors(fetch.handle(topics.call(13, request, leader, others))))
        .containsExactly(
            Errors.TOPIC_AUTHORIZATION_FAILED,
            Errors.TOPIC_AUTHORIZATION_FAILED,
            Errors.UNKNOWN_TOPIC_ID);
  }

  @Test
  void thereAreNoSessions() throws Exception {
    FetchRequestData request = new FetchRequestData().setSessionId(7).setSessionEpoch(3);

    FetchResponseData answer =
        ServedTopics.body(fetch.handle(topics.call(NEWEST, request, 1)), FetchResponseData.class);

    assertThat(Errors.forCode(answer.errorCode())).isEqualTo(Errors.FETCH_SESSION_ID_NOT_FOUND);
  }

  /** kafka-go writes -1 for the session that it does not have. */
  @Test
  void theEpochsThatBeginAndEndASessionAskForEverythingWhateverItsId() throws Exception {
    Topic topic = topics.createTopic("sessionless", 1);
    topics.append("sessionless", 0, 10, 1);

    for (int id : new int[] {0, -1, 5}) {
      for (int epoch : new int[] {-1, 0}) {
        FetchRequestData request = request(0, 0, topic, partition(0, 0));
        request.setSessionId(id).setSessionEpoch(epoch);

        FetchResponseData answer = read(11, ask(11, request, topic));

        assertThat(answer.errorCode()).as("session %d, epoch %d", id, epoch).isZero();
        assertThat(answer.sessionId()).isZero();
        assertThat(offsets(answer.responses().getFirst().partitions().getFirst()))
            .containsExactly(0L);
      }
    }
  }

  @Test
  void anAnswerKeepsToItsLimitsAndHasEveryPartition() throws Exception {
    Topic topic = topics.createTopic("many", 6);
    List<FetchPartition> partitions = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      topics.append("many", i, 900_000, i);
      topics.append("many", i, 900_000, i);
      partitions.add(partition(i, 0));
    }
    FetchRequestData request = request(0, 1, topic, partitions.toArray(FetchPartition[]::new));

    for (int i = 0; i < 10; i++) {
      Response reply = fetch.handle(topics.call(NEWEST, request, 1));

      List<PartitionData> data =
          ServedTopics.body(reply, FetchResponseData.class).responses().getFirst().partitions();
      assertThat(data).extracting(PartitionData::partitionIndex).containsExactly(0, 1, 2, 3, 4, 5);
      assertThat(data)
          .extracting(each -> Records.sizeBytes(each) / 900_000)
          .as("answer %d", i)
          .containsExactly(1, 1, 1, 1, 0, 0);
      ((Response.Ready) reply).written().run();
    }
  }

  @Test
  void batchesThatCompactionHasEmptiedAreLeftOut() throws Exception {
    Topic topic = topics.createTopic("compacted", 1, CleanupPolicy.COMPACT);
    for (int i = 0; i < 6; i++) {
      topics.append("compacted", 0, 1_000_000, i);
    }
    FetchRequestData request = request(0, 1, topic, partition(0, 0));

    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(
            () -> {
              Response reply = fetch.handle(topics.call(NEWEST, request, 1));
              List<Long> found = offsets(only(ServedTopics.body(reply, FetchResponseData.class)));
              ((Response.Ready) reply).written().run();
              assertThat(found.getFirst()).isGreaterThan(2);
            });
  }

  @Test
  void clientsGoOnWhileSlowOnesHoldAllBuffers() throws Exception {
    Topic topic = topics.createTopic("held", 1);
    for (int i = 0; i < 10; i++) {
      topics.append("held", 0, 20_000, i);
    }
    Fetch few = new Fetch(new ReadBufferPool(8, 64));
    FetchRequestData request = request(0, 1, topic, partition(0, 0));
    for (int i = 0; i < 8; i++) {
      few.handle(topics.call(NEWEST, request, 1));
    }

    Response reply = few.handle(topics.call(NEWEST, request, 1));

    assertThat(offsets(only(ServedTopics.body(reply, FetchResponseData.class))))
        .containsExactly(0L, 1L);
  }

  private Errors error(Topic topic, int broker, int epoch) throws InterruptedException {
    FetchRequestData request = request(0, 1, topic, partition(0, 0).setCurrentLeaderEpoch(epoch));
    return errors(fetch.handle(topics.call(NEWEST, request, broker))).getFirst();
  }

  private static List<Errors> errors(Response reply) {
    return ServedTopics.body(reply, FetchResponseData.class).responses().stream()
        .flatMap(topic -> topic.partitions().stream())
        .map(data -> Errors.forCode(data.errorCode()))
        .toList();
  }

  /** Asks the leader of the topic's first partition. */
  private FetchResponseData ask(int version, FetchRequestData request, Topic topic)
      throws InterruptedException {
    Call<FetchRequestData> call = topics.call(version, request, topics.leader(topic, 0).brokerId());
    Response reply = fetch.handle(call);
    return ServedTopics.body(
        reply instanceof Response.Pending later ? later.answer().await() : reply,
        FetchResponseData.class);
  }

  private static PartitionData only(FetchResponseData answer) {
    return answer.responses().getFirst().partitions().getFirst();
  }

  private static List<Long> offsets(PartitionData data) {
    List<Long> offsets = new ArrayList<>();
    for (RecordBatch batch : RecordBatches.iterate(Records.of(data))) {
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

  /** Writes an answer and reads it again, as a client of that version does. */
  private static FetchResponseData read(int version, FetchResponseData answer) {
    ObjectSerializationCache cache = new ObjectSerializationCache();
    ByteBuffer bytes = ByteBuffer.allocate(answer.size(cache, (short) version));
    answer.write(new ByteBufferAccessor(bytes), cache, (short) version);
    return new FetchResponseData(new ByteBufferAccessor(bytes.flip()), (short) version);
  }
}
