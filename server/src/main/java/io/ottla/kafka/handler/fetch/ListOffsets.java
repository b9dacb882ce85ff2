package io.ottla.kafka.handler.fetch;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.service.fetch.FindOffsets.OffsetResult;
import io.ottla.service.fetch.FindOffsets.OffsetSpec;
import io.ottla.service.fetch.RequestedPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsResponse;

/** Answers ListOffsets: offsets by time, and the ends of partitions. */
final class ListOffsets implements Handler<ListOffsetsRequestData> {
  private static final long LATEST = -1;
  private static final long EARLIEST = -2;
  private static final long LARGEST_TIME = -3;
  private static final long EARLIEST_LOCAL = -4;
  private static final long LATEST_TIERED = -5;
  private static final long EARLIEST_PENDING_UPLOAD = -6;

  /** The first version whose answers have the leaders' epochs. */
  private static final short EPOCHS = 4;

  @Override
  public Response handle(Call<ListOffsetsRequestData> call) {
    List<ListOffsetsTopicResponse> topics = new ArrayList<>();
    for (ListOffsetsTopic topic : call.body().topics()) {
      List<ListOffsetsPartitionResponse> partitions = new ArrayList<>();
      for (ListOffsetsPartition partition : topic.partitions()) {
        partitions.add(answer(call, topic.name(), partition));
      }
      topics.add(new ListOffsetsTopicResponse().setName(topic.name()).setPartitions(partitions));
    }
    return new Response.Ready(
        new ListOffsetsResponse(new ListOffsetsResponseData().setTopics(topics)));
  }

  private static ListOffsetsPartitionResponse answer(
      Call<ListOffsetsRequestData> call, String topic, ListOffsetsPartition partition) {
    RequestedPartition asked =
        RequestedPartition.of(
                topic,
                partition.partitionIndex(),
                PartitionErrors.epoch(partition.currentLeaderEpoch()))
            .withIsolationLevel(call.body().isolationLevel());
    OffsetResult found =
        call.useCases()
            .findOffsets(call.rights())
            .find(
                call.seat().cluster(),
                call.seat().brokerId(),
                asked,
                wanted(partition.timestamp()).orElse(new OffsetSpec.Latest()));
    ListOffsetsPartitionResponse answer =
        new ListOffsetsPartitionResponse().setPartitionIndex(partition.partitionIndex());
    return switch (found) {
      case OffsetResult.Found _ when wanted(partition.timestamp()).isEmpty() -> answer;
      case OffsetResult.Found(long offset, long timestampMs, int epoch) -> {
        answer.setOffset(offset).setTimestamp(timestampMs);
        yield call.version() < EPOCHS ? answer : answer.setLeaderEpoch(epoch);
      }
      case OffsetResult.NotFound() -> answer;
      case OffsetResult.Unavailable absent ->
          answer.setErrorCode(PartitionErrors.of(absent.cause()).code());
      case OffsetResult.Corrupt _ -> answer.setErrorCode(Errors.CORRUPT_MESSAGE.code());
    };
  }

  /** Returns what a time stands for; empty for the ends of storage that does not exist here. */
  private static Optional<OffsetSpec> wanted(long timestamp) {
    if (timestamp == LATEST_TIERED || timestamp == EARLIEST_PENDING_UPLOAD) {
      return Optional.empty();
    }
    if (timestamp == LATEST) {
      return Optional.of(new OffsetSpec.Latest());
    }
    if (timestamp == EARLIEST || timestamp == EARLIEST_LOCAL) {
      return Optional.of(new OffsetSpec.Earliest());
    }
    return Optional.of(
        timestamp == LARGEST_TIME
            ? new OffsetSpec.MaxTimestamp()
            : new OffsetSpec.ForTimestamp(timestamp));
  }
}
