package io.ottla.kafka.handler.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.security.authorization.Permissions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData.DescribableLogDirTopic;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoredRecordsTest {
  private static AskedCluster cluster;

  @BeforeAll
  static void open(@TempDir Path directory) throws IOException {
    cluster = new AskedCluster(directory);
  }

  @AfterAll
  static void close() throws IOException {
    cluster.close();
  }

  private static void createTopic(String name, String cleanupPolicy) {
    var topic = new CreatableTopic().setName(name).setNumPartitions(1);
    topic.setReplicationFactor((short) -1);
    topic
        .configs()
        .add(new CreatableTopicConfig().setName("cleanup.policy").setValue(cleanupPolicy));
    var request = new CreateTopicsRequestData().setTimeoutMs(30_000);
    request.topics().add(topic);
    cluster.ask(7, request, CreateTopicsResponseData.class);
  }

  /** Deletes records below each of the offsets, and returns the start offset or error of each. */
  private static List<Object> delete(int version, int brokerId, String topic, long... offsets) {
    var partitions =
        LongStream.of(offsets)
            .mapToObj(offset -> new DeleteRecordsPartition().setPartitionIndex(0).setOffset(offset))
            .toList();
    var request =
        new DeleteRecordsRequestData()
            .setTimeoutMs(30_000)
            .setTopics(List.of(new DeleteRecordsTopic().setName(topic).setPartitions(partitions)));
    return cluster
        .ask(version, request, DeleteRecordsResponseData.class, brokerId, Permissions.ALL)
        .topics()
        .find(topic)
        .partitions()
        .stream()
        .<Object>map(
            each -> each.errorCode() == 0 ? each.lowWatermark() : Errors.forCode(each.errorCode()))
        .toList();
  }

  /** Does the same at the leader, which may change at any time. */
  private static List<Object> deleteAtLeader(int version, String topic, long... offsets) {
    return Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .until(
            () -> delete(version, cluster.leaderOf(topic, 0), topic, offsets),
            results -> !results.contains(Errors.NOT_LEADER_OR_FOLLOWER));
  }

  @Test
  void everyVersionDeletesTheOldestRecords() {
    createTopic("trimmed", "delete");
    for (int version = 0; version <= 2; version++) {
      long before = version * 5L;
      cluster.append("trimmed", 0, 5);

      assertThat(deleteAtLeader(version, "trimmed", before + 2)).containsExactly(before + 2);
      assertThat(deleteAtLeader(version, "trimmed", before + 1)).containsExactly(before + 2);
      assertThat(deleteAtLeader(version, "trimmed", before + 6, -2))
          .containsExactly(Errors.OFFSET_OUT_OF_RANGE, Errors.OFFSET_OUT_OF_RANGE);
      assertThat(deleteAtLeader(version, "trimmed", -1)).containsExactly(before + 5);
    }
  }

  @Test
  void onlyTheLeaderDeletesRecords() {
    createTopic("led", "delete");
    int other = cluster.leaderOf("led", 0) % 3 + 1;

    assertThat(delete(2, other, "led", -1)).containsExactly(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(delete(2, other, "never-there", -1))
        .containsExactly(Errors.UNKNOWN_TOPIC_OR_PARTITION);
  }

  @Test
  void recordsOfACompactedTopicStay() {
    createTopic("compacted", "compact");
    createTopic("both", "compact,delete");

    assertThat(deleteAtLeader(2, "compacted", -1)).containsExactly(Errors.POLICY_VIOLATION);
    assertThat(deleteAtLeader(2, "both", -1)).containsExactly(0L);
  }

  @Test
  void everyVersionShowsTheSizesOnABroker() {
    createTopic("sized", "delete");
    cluster.append("sized", 0, 100);
    for (int version = 1; version <= 4; version++) {
      var request = new DescribeLogDirsRequestData();
      request
          .topics()
          .add(new DescribableLogDirTopic().setTopic("sized").setPartitions(List.of(0)));

      var some =
          cluster.ask(version, request, DescribeLogDirsResponseData.class, 2, Permissions.ALL);
      var all =
          cluster.ask(
              version,
              new DescribeLogDirsRequestData().setTopics(null),
              DescribeLogDirsResponseData.class,
              2,
              Permissions.ALL);

      var directory = some.results().getFirst();
      assertThat(directory.logDir()).isEqualTo("c1/broker-2");
      assertThat(directory.topics())
          .singleElement()
          .extracting(each -> each.name())
          .isEqualTo("sized");
      assertThat(directory.topics().getFirst().partitions().getFirst().partitionSize())
          .isGreaterThan(100);
      assertThat(all.results().getFirst().topics())
          .extracting(each -> each.name())
          .contains("sized", "__consumer_offsets");
    }
  }

  @Test
  void whoHasNoRightsSeesNoSizes() {
    var answer =
        cluster.ask(
            4,
            new DescribeLogDirsRequestData().setTopics(null),
            DescribeLogDirsResponseData.class,
            1,
            Permissions.NONE);

    assertThat(answer.errorCode()).isNotZero();
    assertThat(answer.results()).isEmpty();
  }
}
