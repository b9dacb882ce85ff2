package io.ottla.kafka.handler.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.security.authorization.Permissions;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Path;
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

class DeleteRecordsAndLogDirsTest {
  private static AdminApiFixture cluster;

  @BeforeAll
  static void open(@TempDir Path directory) throws IOException {
    cluster = new AdminApiFixture(directory);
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
    var request = new CreateTopicsRequestData().setTimeoutMs(HangTimeout.MILLIS);
    request.topics().add(topic);
    cluster.send(7, request, CreateTopicsResponseData.class);
  }

  /**
   * Deletes the records before each offset, and returns the resulting low watermark or the error
   * for each.
   */
  private static List<Object> deleteRecords(
      int version, int brokerId, String topic, long... offsets) {
    var partitions =
        LongStream.of(offsets)
            .mapToObj(offset -> new DeleteRecordsPartition().setPartitionIndex(0).setOffset(offset))
            .toList();
    var request =
        new DeleteRecordsRequestData()
            .setTimeoutMs(HangTimeout.MILLIS)
            .setTopics(List.of(new DeleteRecordsTopic().setName(topic).setPartitions(partitions)));
    return cluster
        .send(version, request, DeleteRecordsResponseData.class, brokerId, Permissions.ALL)
        .topics()
        .find(topic)
        .partitions()
        .stream()
        .<Object>map(result ->
            result.errorCode() == 0 ? result.lowWatermark() : Errors.forCode(result.errorCode()))
        .toList();
  }

  /**
   * Like {@link #deleteRecords}, but sends the request to the leader and retries if leadership
   * changes.
   */
  private static List<Object> deleteAtLeader(int version, String topic, long... offsets) {
    return Awaitility.await()
        .until(
            () -> deleteRecords(version, cluster.leaderOf(topic, 0), topic, offsets),
            results -> !results.contains(Errors.NOT_LEADER_OR_FOLLOWER));
  }

  @Test
  void everyVersionDeletesTheOldestRecords() {
    createTopic("trimmed", "delete");
    for (int version = 0; version <= 2; version++) {
      long base = version * 5L;
      cluster.append("trimmed", 0, 5);

      assertThat(deleteAtLeader(version, "trimmed", base + 2)).containsExactly(base + 2);
      assertThat(deleteAtLeader(version, "trimmed", base + 1)).containsExactly(base + 2);
      assertThat(deleteAtLeader(version, "trimmed", base + 6, -2))
          .containsExactly(Errors.OFFSET_OUT_OF_RANGE, Errors.OFFSET_OUT_OF_RANGE);
      assertThat(deleteAtLeader(version, "trimmed", -1)).containsExactly(base + 5);
    }
  }

  @Test
  void onlyTheLeaderDeletesRecords() {
    createTopic("leader-only", "delete");
    int follower = cluster.leaderOf("leader-only", 0) % 3 + 1;

    assertThat(deleteRecords(2, follower, "leader-only", -1))
        .containsExactly(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(deleteRecords(2, follower, "never-there", -1))
        .containsExactly(Errors.UNKNOWN_TOPIC_OR_PARTITION);
  }

  @Test
  void rejectsDeleteRecordsOnCompactOnlyTopic() {
    createTopic("compacted", "compact");
    createTopic("both", "compact,delete");

    assertThat(deleteAtLeader(2, "compacted", -1)).containsExactly(Errors.POLICY_VIOLATION);
    assertThat(deleteAtLeader(2, "both", -1)).containsExactly(0L);
  }

  @Test
  void everyDescribeLogDirsVersionReportsPartitionSizes() {
    createTopic("sized", "delete");
    cluster.append("sized", 0, 100);
    // A follower may not have applied the append yet.
    int leader = cluster.leaderOf("sized", 0);
    for (int version = 1; version <= 4; version++) {
      var request = new DescribeLogDirsRequestData();
      request
          .topics()
          .add(new DescribableLogDirTopic().setTopic("sized").setPartitions(List.of(0)));

      var oneTopic =
          cluster.send(
              version, request, DescribeLogDirsResponseData.class, leader, Permissions.ALL);
      var allTopics =
          cluster.send(
              version,
              new DescribeLogDirsRequestData().setTopics(null),
              DescribeLogDirsResponseData.class,
              leader,
              Permissions.ALL);

      var logDir = oneTopic.results().getFirst();
      assertThat(logDir.logDir()).isEqualTo("c1/broker-" + leader);
      assertThat(logDir.topics())
          .singleElement()
          .extracting(result -> result.name())
          .isEqualTo("sized");
      assertThat(logDir.topics().getFirst().partitions().getFirst().partitionSize())
          .isGreaterThan(100);
      assertThat(allTopics.results().getFirst().topics())
          .extracting(result -> result.name())
          .contains("sized", "__consumer_offsets");
    }
  }

  @Test
  void describeLogDirsRequiresPermission() {
    var response =
        cluster.send(
            4,
            new DescribeLogDirsRequestData().setTopics(null),
            DescribeLogDirsResponseData.class,
            1,
            Permissions.NONE);

    assertThat(response.errorCode()).isNotZero();
    assertThat(response.results()).isEmpty();
  }
}
