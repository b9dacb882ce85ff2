package io.ottla.kafka.handler.topic;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.ErrorCodes;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.admin.TrimTopic;
import io.ottla.service.admin.TrimTopic.TrimmedPartition;
import io.ottla.state.metadata.Topic;
import java.util.List;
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

/** Removes the oldest records of partitions that the asked broker leads. Stateless. */
final class DeleteRecords implements Handler<DeleteRecordsRequestData> {
  /** The offset that stands for the end of a partition. */
  private static final long TO_END = -1;

  /** The start offset in answers that have none. */
  private static final long NONE = -1;

  @Override
  public Response handle(Call<DeleteRecordsRequestData> call) {
    long deadlineNanos = Administration.deadlineNanos(call.body().timeoutMs());
    var answer = new DeleteRecordsResponseData();
    for (DeleteRecordsTopic topic : call.body().topics()) {
      var results = new DeleteRecordsTopicResult().setName(topic.name());
      for (DeleteRecordsPartition partition : topic.partitions()) {
        results.partitions().add(delete(call, topic.name(), partition, deadlineNanos));
      }
      answer.topics().add(results);
    }
    return new Response.Ready(new DeleteRecordsResponse(answer));
  }

  private static DeleteRecordsPartitionResult delete(
      Call<DeleteRecordsRequestData> call,
      String name,
      DeleteRecordsPartition partition,
      long deadlineNanos) {
    var result = new DeleteRecordsPartitionResult().setPartitionIndex(partition.partitionIndex());
    Errors error = errorBefore(call, name, partition);
    if (error != Errors.NONE) {
      return result.setLowWatermark(NONE).setErrorCode(error.code());
    }
    ServiceResult<List<TrimmedPartition>> trimmed =
        System.nanoTime() > deadlineNanos
            ? Administration.timedOut()
            : Administration.permitted(call, name).then(_ -> trim(call, name, partition));
    return switch (trimmed) {
      case ServiceResult.Ok<List<TrimmedPartition>>(List<TrimmedPartition> one) ->
          result.setLowWatermark(one.getFirst().startOffset());
      case ServiceResult.Rejected<List<TrimmedPartition>>(ServiceError refusal) ->
          result.setLowWatermark(NONE).setErrorCode(ErrorCodes.of(refusal.code()).code());
    };
  }

  /** Returns the error if another broker is to be asked, or if the offset is none. */
  private static Errors errorBefore(
      Call<DeleteRecordsRequestData> call, String name, DeleteRecordsPartition partition) {
    Optional<Topic> topic = call.seat().cluster().view().topic(name);
    if (topic.isPresent() && topic.get().hasPartition(partition.partitionIndex())) {
      int group = topic.get().groupOfPartition().get(partition.partitionIndex());
      if (!call.seat().leads(group)) {
        return Errors.NOT_LEADER_OR_FOLLOWER;
      }
    }
    return partition.offset() < TO_END ? Errors.OFFSET_OUT_OF_RANGE : Errors.NONE;
  }

  private static ServiceResult<List<TrimmedPartition>> trim(
      Call<DeleteRecordsRequestData> call, String name, DeleteRecordsPartition partition) {
    return call.useCases()
        .trimTopic()
        .trim(
            new TrimTopic.TrimRequest(
                Administration.clusterName(call),
                name,
                OptionalInt.of(partition.partitionIndex()),
                partition.offset() == TO_END
                    ? OptionalLong.empty()
                    : OptionalLong.of(partition.offset())));
  }
}
