package io.ottla.kafka.handler.fetch;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.service.fetch.FindOffsets.OffsetResult;
import io.ottla.service.fetch.RequestedPartition;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.OffsetsForLeaderEpochResponse;

/**
 * Answers OffsetForLeaderEpoch, by which consumers check after a change of leader that nothing they
 * have read was cut off.
 */
final class OffsetForLeaderEpoch implements Handler<OffsetForLeaderEpochRequestData> {
  @Override
  public Response handle(Call<OffsetForLeaderEpochRequestData> call) {
    OffsetForLeaderEpochResponseData answer = new OffsetForLeaderEpochResponseData();
    for (OffsetForLeaderTopic topic : call.body().topics()) {
      List<EpochEndOffset> partitions = new ArrayList<>();
      for (OffsetForLeaderPartition partition : topic.partitions()) {
        partitions.add(answer(call, topic.topic(), partition));
      }
      answer
          .topics()
          .add(new OffsetForLeaderTopicResult().setTopic(topic.topic()).setPartitions(partitions));
    }
    return new Response.Ready(new OffsetsForLeaderEpochResponse(answer));
  }

  private static EpochEndOffset answer(
      Call<OffsetForLeaderEpochRequestData> call,
      String topic,
      OffsetForLeaderPartition partition) {
    RequestedPartition asked =
        RequestedPartition.of(
            topic, partition.partition(), PartitionErrors.epoch(partition.currentLeaderEpoch()));
    EpochEndOffset answer = new EpochEndOffset().setPartition(partition.partition());
    return switch (call.useCases()
        .findOffsets(call.rights())
        .endOfEpoch(
            call.seat().cluster(), call.seat().brokerId(), asked, partition.leaderEpoch())) {
      case OffsetResult.Found(long offset, _, int epoch) ->
          answer.setEndOffset(offset).setLeaderEpoch(epoch);
      case OffsetResult.NotFound() -> answer;
      case OffsetResult.Unavailable absent ->
          answer.setErrorCode(PartitionErrors.of(absent.cause()).code());
      case OffsetResult.Corrupt _ -> answer.setErrorCode(Errors.CORRUPT_MESSAGE.code());
    };
  }
}
