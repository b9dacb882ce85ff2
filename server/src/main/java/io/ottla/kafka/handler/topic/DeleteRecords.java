package io.ottla.kafka.handler.topic;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.ErrorCodes;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.admin.TrimTopic;
import io.ottla.state.metadata.Topic;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DeleteRecordsResponse;

/**
 * Handles DeleteRecords, which advances the log start offset. The listener's broker must be the
 * partition's leader. Stateless.
 */
final class DeleteRecords implements Handler<DeleteRecordsRequestData> {
  /** The offset that requests deletion up to the end of the partition. */
  private static final long HIGH_WATERMARK = -1;

  /** The low watermark in error responses. */
  private static final long INVALID_LOW_WATERMARK = -1;

  @Override
  public Response handle(Call<DeleteRecordsRequestData> call) {
    long deadlineNanos = Administration.deadlineNanos(call.body().timeoutMs());
    var response = new DeleteRecordsResponseData();
    for (DeleteRecordsTopic topic : call.body().topics()) {
      var topicResult = new DeleteRecordsTopicResult().setName(topic.name());
      for (DeleteRecordsPartition partition : topic.partitions()) {
        call.budget().step();
        topicResult.partitions().add(delete(call, topic.name(), partition, deadlineNanos));
      }
      response.topics().add(topicResult);
    }
    return new Response.Ready(new DeleteRecordsResponse(response));
  }

  private static DeleteRecordsPartitionResult delete(
      Call<DeleteRecordsRequestData> call,
      String topicName,
      DeleteRecordsPartition partition,
      long deadlineNanos) {
    var result = new DeleteRecordsPartitionResult().setPartitionIndex(partition.partitionIndex());
    Errors error = validate(call, topicName, partition);
    if (error != Errors.NONE) {
      return result.setLowWatermark(INVALID_LOW_WATERMARK).setErrorCode(error.code());
    }
    var request =
        new TrimTopic.TrimRequest(
            Administration.clusterName(call),
            topicName,
            OptionalInt.of(partition.partitionIndex()),
            partition.offset() == HIGH_WATERMARK
                ? OptionalLong.empty()
                : OptionalLong.of(partition.offset()),
            Consent.DEFAULT);
    try {
      Administration.checkDeadline(deadlineNanos);
      Administration.authorize(call, topicName);
      return result.setLowWatermark(
          call.services().trimTopic().trim(request).getFirst().startOffset());
    } catch (ServiceException e) {
      ErrorCodes.logRefusal(e.error());
      // This request goes to the partition's leader, so the controller's errors do not apply.
      return result
          .setLowWatermark(INVALID_LOW_WATERMARK)
          .setErrorCode(ErrorCodes.of(e.code()).code());
    }
  }

  /**
   * Returns an error if this broker is not the leader or the offset is invalid, and otherwise
   * {@code NONE}.
   */
  private static Errors validate(
      Call<DeleteRecordsRequestData> call, String topicName, DeleteRecordsPartition partition) {
    Optional<Topic> topic = call.broker().cluster().view().topic(topicName);
    if (topic.isPresent() && topic.get().hasPartition(partition.partitionIndex())) {
      int group = topic.get().groupOfPartition().get(partition.partitionIndex());
      if (!call.broker().isLeaderOf(group)) {
        return Errors.NOT_LEADER_OR_FOLLOWER;
      }
    }
    return partition.offset() < HIGH_WATERMARK ? Errors.OFFSET_OUT_OF_RANGE : Errors.NONE;
  }
}
