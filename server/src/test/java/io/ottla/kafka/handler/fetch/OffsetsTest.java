package io.ottla.kafka.handler.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.security.authorization.Permissions;
import io.ottla.state.metadata.Topic;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the ListOffsets and OffsetForLeaderEpoch handlers. */
class OffsetsTest {
  @TempDir private static Path directory;
  private static SingleBrokerFixture broker;
  private static Topic topic;
  private static Leadership leader;

  @BeforeAll
  static void createTopic() throws IOException {
    broker = new SingleBrokerFixture(directory);
    topic = broker.createTopic("t", 2);
    broker.append("t", 0, 10, 1_000, 5_000, 2_000);
    broker.append("t", 0, 10, 3_000, 5_000);
    broker.deleteRecordsBefore(topic, 0, 1);
    leader = broker.awaitLeader(topic, 0);
  }

  @AfterAll
  static void close() throws IOException {
    broker.close();
  }

  @Test
  void listsOffsetsForRealAndSentinelTimestamps() throws InterruptedException {
    for (int version = 1; version <= 11; version++) {
      assertOffset(version, -1, 5, -1);
      assertOffset(version, -2, 1, -1);
      assertOffset(version, -3, 1, 5_000);
      assertOffset(version, -4, 1, -1);
      assertOffset(version, -5, -1, -1);
      assertOffset(version, -6, -1, -1);
      assertOffset(version, 0, 1, 5_000);
      assertOffset(version, 2_500, 1, 5_000);
      assertOffset(version, 5_001, -1, -1);
    }
  }

  @Test
  void listedOffsetIncludesLeaderEpoch() throws InterruptedException {
    ListOffsetsPartitionResponse result =
        listOffsets(11, 0, 0, -1, leader.brokerId(), Permissions.ALL);

    assertThat(result.leaderEpoch()).isEqualTo((int) leader.term());
  }

  @Test
  void listOffsetsRequiresLeaderAndCurrentEpoch() throws InterruptedException {
    int epoch = (int) leader.term();
    int otherBroker = leader.brokerId() + 1;

    assertThat(error(0, epoch, leader.brokerId())).isEqualTo(Errors.NONE);
    assertThat(error(0, epoch - 1, leader.brokerId())).isEqualTo(Errors.FENCED_LEADER_EPOCH);
    assertThat(error(0, epoch + 1, leader.brokerId())).isEqualTo(Errors.UNKNOWN_LEADER_EPOCH);
    assertThat(error(0, -1, otherBroker)).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(error(2, -1, leader.brokerId())).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    assertThat(
            Errors.forCode(
                listOffsets(11, 0, -1, -1, leader.brokerId(), Permissions.parse("produce:u"))
                    .errorCode()))
        .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
  }

  @Test
  void currentEpochEndsAtLogEndOffset() {
    int epoch = (int) leader.term();
    for (int version = 2; version <= 4; version++) {
      assertThat(endOffsetForEpoch(version, epoch))
          .isEqualTo(new EpochEndOffset().setLeaderEpoch(epoch).setEndOffset(5));
      assertThat(endOffsetForEpoch(version, epoch - 1).endOffset())
          .as("epoch older than all known epochs")
          .isEqualTo(1);
      assertThat(endOffsetForEpoch(version, epoch + 1))
          .as("future epoch")
          .isEqualTo(new EpochEndOffset());
      assertThat(endOffsetForEpoch(version, -1)).isEqualTo(new EpochEndOffset());
    }
  }

  private static EpochEndOffset endOffsetForEpoch(int version, int epoch) {
    OffsetForLeaderEpochRequestData request = new OffsetForLeaderEpochRequestData();
    request
        .topics()
        .add(
            new OffsetForLeaderTopic()
                .setTopic("t")
                .setPartitions(
                    List.of(new OffsetForLeaderPartition().setPartition(0).setLeaderEpoch(epoch))));
    OffsetForLeaderEpochResponseData response =
        SingleBrokerFixture.body(
            new OffsetForLeaderEpoch().handle(broker.call(version, request, leader.brokerId())),
            OffsetForLeaderEpochResponseData.class);
    assertSerializable(version, response);
    return response.topics().iterator().next().partitions().getFirst();
  }

  private static void assertOffset(
      int version, long timestamp, long expectedOffset, long expectedTimestampMs)
      throws InterruptedException {
    ListOffsetsPartitionResponse result =
        listOffsets(version, 0, timestamp, -1, leader.brokerId(), Permissions.ALL);
    assertThat(result.errorCode()).isZero();
    assertThat(result.offset())
        .as("version %d time %d", version, timestamp)
        .isEqualTo(expectedOffset);
    assertThat(result.timestamp()).isEqualTo(expectedTimestampMs);
  }

  private static Errors error(int partition, int epoch, int brokerId) throws InterruptedException {
    return Errors.forCode(
        listOffsets(11, partition, -1, epoch, brokerId, Permissions.ALL).errorCode());
  }

  private static ListOffsetsPartitionResponse listOffsets(
      int version, int partition, long timestamp, int epoch, int brokerId, Permissions permissions)
      throws InterruptedException {
    ListOffsetsRequestData request =
        new ListOffsetsRequestData()
            .setTopics(
                List.of(
                    new ListOffsetsTopic()
                        .setName("t")
                        .setPartitions(
                            List.of(
                                new ListOffsetsPartition()
                                    .setPartitionIndex(partition)
                                    .setCurrentLeaderEpoch(epoch)
                                    .setTimestamp(timestamp)))));
    ListOffsetsResponseData response =
        SingleBrokerFixture.body(
            new ListOffsets().handle(broker.call(version, request, brokerId, permissions)),
            ListOffsetsResponseData.class);
    assertSerializable(version, response);
    return response.topics().getFirst().partitions().getFirst();
  }

  private static void assertSerializable(int version, ApiMessage response) {
    ObjectSerializationCache cache = new ObjectSerializationCache();
    ByteBuffer bytes = ByteBuffer.allocate(response.size(cache, (short) version));
    response.write(new ByteBufferAccessor(bytes), cache, (short) version);
    assertThat(bytes.hasRemaining()).isFalse();
  }
}
