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
 * Handles OffsetForLeaderEpoch, which consumers use to detect log truncation after a leader change
 * (KIP-320).
 */
final class OffsetForLeaderEpoch implements Handler<OffsetForLeaderEpochRequestData> {
  @Override
  public Response handle(Call<OffsetForLeaderEpochRequestData> call) {
    OffsetForLeaderEpochResponseData response = new OffsetForLeaderEpochResponseData();
    for (OffsetForLeaderTopic topic : call.body().topics()) {
      List<EpochEndOffset> partitions = new ArrayList<>();
      for (OffsetForLeaderPartition partition : topic.partitions()) {
        call.budget().step();
        partitions.add(findEndOffset(call, topic.topic(), partition));
      }
      response
          .topics()
          .add(new OffsetForLeaderTopicResult().setTopic(topic.topic()).setPartitions(partitions));
    }
    return new Response.Ready(new OffsetsForLeaderEpochResponse(response));
  }

  private static EpochEndOffset findEndOffset(
      Call<OffsetForLeaderEpochRequestData> call,
      String topic,
      OffsetForLeaderPartition partition) {
    RequestedPartition requested =
        RequestedPartition.of(
            topic, partition.partition(), PartitionErrors.epoch(partition.currentLeaderEpoch()));
    EpochEndOffset response = new EpochEndOffset().setPartition(partition.partition());
    return switch (call.services()
        .findOffsets(call.permissions())
        .endOfEpoch(
            call.broker().cluster(),
            call.broker().brokerId(),
            requested,
            partition.leaderEpoch())) {
      case OffsetResult.Found(long offset, _, int epoch) ->
          response.setEndOffset(offset).setLeaderEpoch(epoch);
      case OffsetResult.NotFound() -> response;
      case OffsetResult.Unavailable unavailable ->
          response.setErrorCode(PartitionErrors.of(unavailable.cause()).code());
      case OffsetResult.Corrupt _ -> response.setErrorCode(Errors.CORRUPT_MESSAGE.code());
    };
  }
}
