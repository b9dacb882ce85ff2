package io.ottla.kafka.handler.fetch;

import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.service.fetch.FindOffsets.OffsetResult;
import io.ottla.service.fetch.FindOffsets.OffsetSpec;
import io.ottla.service.fetch.RequestedPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsResponse;

/**
 * Handles ListOffsets, which looks up a partition's earliest or latest offset, or an offset by
 * timestamp.
 */
final class ListOffsets implements Handler<ListOffsetsRequestData> {
  /** The values of the timestamp field that have a special meaning. */
  private static final Map<Long, OffsetSpec> SENTINELS =
      Map.of(
          -1L, new OffsetSpec.Latest(),
          -2L, new OffsetSpec.Earliest(),
          -3L, new OffsetSpec.MaxTimestamp(),
          -4L, new OffsetSpec.EarliestLocal(),
          -5L, new OffsetSpec.LatestTiered(),
          -6L, new OffsetSpec.EarliestPendingUpload());

  /** The first version whose response includes the leader epoch. */
  private static final short LEADER_EPOCH_VERSION = 4;

  /** A lookup by timestamp reads the log, and may decompress a batch. */
  private final Handler<ListOffsetsRequestData> withPermit = Api.withPermits(ListOffsets::list);

  @Override
  public Response handle(Call<ListOffsetsRequestData> call) throws InterruptedException {
    boolean readsLog =
        call.body().topics().stream()
            .flatMap(topic -> topic.partitions().stream())
            .map(partition -> offsetSpec(partition.timestamp()))
            .anyMatch(spec ->
                spec instanceof OffsetSpec.ForTimestamp || spec instanceof OffsetSpec.MaxTimestamp);
    return readsLog ? withPermit.handle(call) : list(call);
  }

  private static Response list(Call<ListOffsetsRequestData> call) {
    List<ListOffsetsTopicResponse> topics = new ArrayList<>();
    for (ListOffsetsTopic topic : call.body().topics()) {
      List<ListOffsetsPartitionResponse> partitions = new ArrayList<>();
      for (ListOffsetsPartition partition : topic.partitions()) {
        call.budget().step();
        partitions.add(listOffset(call, topic.name(), partition));
      }
      topics.add(new ListOffsetsTopicResponse().setName(topic.name()).setPartitions(partitions));
    }
    return new Response.Ready(
        new ListOffsetsResponse(new ListOffsetsResponseData().setTopics(topics)));
  }

  private static ListOffsetsPartitionResponse listOffset(
      Call<ListOffsetsRequestData> call, String topic, ListOffsetsPartition partition) {
    RequestedPartition requested =
        RequestedPartition.of(
                topic,
                partition.partitionIndex(),
                PartitionErrors.epoch(partition.currentLeaderEpoch()))
            .withIsolationLevel(call.body().isolationLevel());
    OffsetResult result =
        call.services()
            .findOffsets(call.permissions())
            .find(
                call.broker().cluster(),
                call.broker().brokerId(),
                requested,
                offsetSpec(partition.timestamp()));
    ListOffsetsPartitionResponse response =
        new ListOffsetsPartitionResponse().setPartitionIndex(partition.partitionIndex());
    return switch (result) {
      case OffsetResult.Found(long offset, long timestampMs, int epoch) -> {
        response.setOffset(offset).setTimestamp(timestampMs);
        yield call.version() < LEADER_EPOCH_VERSION ? response : response.setLeaderEpoch(epoch);
      }
      case OffsetResult.NotFound() -> response;
      case OffsetResult.Unavailable unavailable ->
          response.setErrorCode(PartitionErrors.of(unavailable.cause()).code());
      case OffsetResult.Corrupt _ -> response.setErrorCode(Errors.CORRUPT_MESSAGE.code());
    };
  }

  /** Decodes a timestamp or sentinel value. */
  private static OffsetSpec offsetSpec(long timestamp) {
    return SENTINELS.getOrDefault(timestamp, new OffsetSpec.ForTimestamp(timestamp));
  }
}
