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

/** ListOffsets and OffsetForLeaderEpoch. */
class OffsetsTest {
  @TempDir private static Path directory;
  private static ServedTopics topics;
  private static Topic topic;
  private static Leadership leader;

  @BeforeAll
  static void fill() throws IOException {
    topics = new ServedTopics(directory);
    topic = topics.createTopic("t", 2);
    topics.append("t", 0, 10, 1_000, 5_000, 2_000);
    topics.append("t", 0, 10, 3_000, 5_000);
    topics.trim(topic, 0, 1);
    leader = topics.leader(topic, 0);
  }

  @AfterAll
  static void close() throws IOException {
    topics.close();
  }

  @Test
  void offsetsAreFoundByTimeAndByEnd() {
    for (int version = 1; version <= 11; version++) {
      assertFound(version, -1, 5, -1);
      assertFound(version, -2, 1, -1);
      assertFound(version, -3, 1, 5_000);
      assertFound(version, -4, 1, -1);
      assertFound(version, -5, -1, -1);
      assertFound(version, -6, -1, -1);
      assertFound(version, 0, 1, 5_000);
      assertFound(version, 2_500, 1, 5_000);
      assertFound(version, 5_001, -1, -1);
    }
  }

  @Test
  void foundOffsetsHaveTheEpochOfTheirLeader() {
    ListOffsetsPartitionResponse found = ask(11, 0, 0, -1, leader.brokerId(), Permissions.ALL);

    assertThat(found.leaderEpoch()).isEqualTo((int) leader.term());
  }

  @Test
  void onlyTheLeaderOfTheSameEpochFindsOffsets() {
    int epoch = (int) leader.term();
    int other = leader.brokerId() + 1;

    assertThat(error(0, epoch, leader.brokerId())).isEqualTo(Errors.NONE);
    assertThat(error(0, epoch - 1, leader.brokerId())).isEqualTo(Errors.FENCED_LEADER_EPOCH);
    assertThat(error(0, epoch + 1, leader.brokerId())).isEqualTo(Errors.UNKNOWN_LEADER_EPOCH);
    assertThat(error(0, -1, other)).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(error(2, -1, leader.brokerId())).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    assertThat(
            Errors.forCode(
                ask(11, 0, -1, -1, leader.brokerId(), Permissions.parse("produce:u")).errorCode()))
        .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
  }

  @Test
  void theLeadersEpochEndsAtTheEnd() {
    int epoch = (int) leader.term();
    for (int version = 2; version <= 4; version++) {
      assertThat(end(version, epoch))
          .isEqualTo(new EpochEndOffset().setLeaderEpoch(epoch).setEndOffset(5));
      assertThat(end(version, epoch - 1).endOffset()).as("below all that are known").isEqualTo(1);
      assertThat(end(version, epoch + 1)).as("not begun").isEqualTo(new EpochEndOffset());
      assertThat(end(version, -1)).isEqualTo(new EpochEndOffset());
    }
  }

  private static EpochEndOffset end(int version, int epoch) {
    OffsetForLeaderEpochRequestData request = new OffsetForLeaderEpochRequestData();
    request
        .topics()
        .add(
            new OffsetForLeaderTopic()
                .setTopic("t")
                .setPartitions(
                    List.of(new OffsetForLeaderPartition().setPartition(0).setLeaderEpoch(epoch))));
    OffsetForLeaderEpochResponseData answer =
        ServedTopics.body(
            new OffsetForLeaderEpoch().handle(topics.call(version, request, leader.brokerId())),
            OffsetForLeaderEpochResponseData.class);
    assertWritable(version, answer);
    return answer.topics().iterator().next().partitions().getFirst();
  }

  private static void assertFound(int version, long timestamp, long offset, long timestampMs) {
    ListOffsetsPartitionResponse found =
        ask(version, 0, timestamp, -1, leader.brokerId(), Permissions.ALL);
    assertThat(found.errorCode()).isZero();
    assertThat(found.offset()).as("version %d time %d", version, timestamp).isEqualTo(offset);
    assertThat(found.timestamp()).isEqualTo(timestampMs);
  }

  private static Errors error(int partition, int epoch, int broker) {
    return Errors.forCode(ask(11, partition, -1, epoch, broker, Permissions.ALL).errorCode());
  }

  private static ListOffsetsPartitionResponse ask(
      int version, int partition, long timestamp, int epoch, int broker, Permissions rights) {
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
    ListOffsetsResponseData answer =
        ServedTopics.body(
            new ListOffsets().handle(topics.call(version, request, broker, rights)),
            ListOffsetsResponseData.class);
    assertWritable(version, answer);
    return answer.topics().getFirst().partitions().getFirst();
  }

  private static void assertWritable(int version, ApiMessage answer) {
    ObjectSerializationCache cache = new ObjectSerializationCache();
    ByteBuffer bytes = ByteBuffer.allocate(answer.size(cache, (short) version));
    answer.write(new ByteBufferAccessor(bytes), cache, (short) version);
    assertThat(bytes.hasRemaining()).isFalse();
  }
}
