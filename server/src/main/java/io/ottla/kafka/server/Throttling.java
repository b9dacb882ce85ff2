package io.ottla.kafka.server;

import java.time.Duration;
import java.util.Set;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Tells clients how long to send nothing, as their caller has used up its limits (KIP-219). The
 * server also reads nothing for this time. Stateless.
 */
final class Throttling {
  /**
   * The requests by which a member of a group lives. They wait for one short pause at most. A
   * member that reads more than its caller may would lose its partitions otherwise.
   */
  static final Set<ApiKeys> OF_MEMBERS =
      Set.of(
          ApiKeys.JOIN_GROUP,
          ApiKeys.SYNC_GROUP,
          ApiKeys.HEARTBEAT,
          ApiKeys.CONSUMER_GROUP_HEARTBEAT,
          ApiKeys.LEAVE_GROUP,
          ApiKeys.OFFSET_COMMIT);

  private static final Duration SHORT = Duration.ofSeconds(1);

  private Throttling() {}

  /**
   * Returns the time for which the client of a request has to wait.
   *
   * @param owed the time until the caller is within its limits again
   */
  static Duration pauseAfter(ApiKeys key, Duration owed) {
    return OF_MEMBERS.contains(key) && owed.compareTo(SHORT) > 0 ? SHORT : owed;
  }

  /** Puts a pause into an answer, if answers of this kind have a place for it. */
  static void tell(Duration pause, ApiMessage answer) {
    int millis = Math.clamp(pause.plusMillis(1).toMillis(), 1, Integer.MAX_VALUE);
    switch (answer) {
      case AlterConfigsResponseData data -> data.setThrottleTimeMs(millis);
      case ApiVersionsResponseData data -> data.setThrottleTimeMs(millis);
      case ConsumerGroupDescribeResponseData data -> data.setThrottleTimeMs(millis);
      case ConsumerGroupHeartbeatResponseData data -> data.setThrottleTimeMs(millis);
      case CreateAclsResponseData data -> data.setThrottleTimeMs(millis);
      case CreatePartitionsResponseData data -> data.setThrottleTimeMs(millis);
      case CreateTopicsResponseData data -> data.setThrottleTimeMs(millis);
      case DeleteAclsResponseData data -> data.setThrottleTimeMs(millis);
      case DeleteGroupsResponseData data -> data.setThrottleTimeMs(millis);
      case DeleteRecordsResponseData data -> data.setThrottleTimeMs(millis);
      case DeleteTopicsResponseData data -> data.setThrottleTimeMs(millis);
      case DescribeAclsResponseData data -> data.setThrottleTimeMs(millis);
      case DescribeClusterResponseData data -> data.setThrottleTimeMs(millis);
      case DescribeConfigsResponseData data -> data.setThrottleTimeMs(millis);
      case DescribeGroupsResponseData data -> data.setThrottleTimeMs(millis);
      case DescribeLogDirsResponseData data -> data.setThrottleTimeMs(millis);
      case DescribeTopicPartitionsResponseData data -> data.setThrottleTimeMs(millis);
      case FetchResponseData data -> data.setThrottleTimeMs(millis);
      case FindCoordinatorResponseData data -> data.setThrottleTimeMs(millis);
      case HeartbeatResponseData data -> data.setThrottleTimeMs(millis);
      case IncrementalAlterConfigsResponseData data -> data.setThrottleTimeMs(millis);
      case InitProducerIdResponseData data -> data.setThrottleTimeMs(millis);
      case JoinGroupResponseData data -> data.setThrottleTimeMs(millis);
      case LeaveGroupResponseData data -> data.setThrottleTimeMs(millis);
      case ListGroupsResponseData data -> data.setThrottleTimeMs(millis);
      case ListOffsetsResponseData data -> data.setThrottleTimeMs(millis);
      case ListPartitionReassignmentsResponseData data -> data.setThrottleTimeMs(millis);
      case MetadataResponseData data -> data.setThrottleTimeMs(millis);
      case OffsetCommitResponseData data -> data.setThrottleTimeMs(millis);
      case OffsetDeleteResponseData data -> data.setThrottleTimeMs(millis);
      case OffsetFetchResponseData data -> data.setThrottleTimeMs(millis);
      case OffsetForLeaderEpochResponseData data -> data.setThrottleTimeMs(millis);
      case ProduceResponseData data -> data.setThrottleTimeMs(millis);
      case SyncGroupResponseData data -> data.setThrottleTimeMs(millis);
      default -> {
        // All other answers are about who the caller is.
      }
    }
  }
}
