package io.ottla.kafka.handler.fetch;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.service.fetch.FindOffsets.ActiveProducer;
import io.ottla.service.fetch.FindOffsets.ProducersResult;
import io.ottla.service.fetch.RequestedPartition;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeProducersResponseData.PartitionResponse;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.message.DescribeProducersResponseData.TopicResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeProducersResponse;

/**
 * Handles DescribeProducers, which Kafka tools use to find hanging transactions (KIP-664).
 * Duplicate partitions are skipped, so the response size is bounded by the size of the producer
 * state.
 */
final class ProducerStates implements Handler<DescribeProducersRequestData> {
  @Override
  public Response handle(Call<DescribeProducersRequestData> call) {
    var response = new DescribeProducersResponseData();
    Map<String, Set<Integer>> seenByTopic = new HashMap<>();
    for (var topic : call.body().topics()) {
      var topicResponse = new TopicResponse().setName(topic.name());
      Set<Integer> seen = seenByTopic.computeIfAbsent(topic.name(), _ -> new HashSet<>());
      for (int partition : topic.partitionIndexes()) {
        var requested = RequestedPartition.of(topic.name(), partition, OptionalInt.empty());
        if (seen.add(partition)) {
          topicResponse.partitions().add(describePartition(call, requested));
        }
      }
      response.topics().add(topicResponse);
    }
    return new Response.Ready(new DescribeProducersResponse(response));
  }

  private static PartitionResponse describePartition(Call<?> call, RequestedPartition requested) {
    call.budget().step();
    ProducersResult result =
        call.services()
            .findOffsets(call.permissions())
            .describeProducers(call.broker().cluster(), call.broker().brokerId(), requested);
    call.budget().reserveElements(result.producers().size());
    return new PartitionResponse()
        .setPartitionIndex(requested.partition())
        .setErrorCode(result.unavailable().map(PartitionErrors::of).orElse(Errors.NONE).code())
        .setActiveProducers(
            result.producers().stream().map(ProducerStates::toProducerState).toList());
  }

  /**
   * Converts a producer's state. The coordinator epoch is always -1: Kafka takes it from the last
   * transaction marker, and Ottla writes no markers.
   */
  private static ProducerState toProducerState(ActiveProducer producer) {
    return new ProducerState()
        .setProducerId(producer.lastWrite().producerId())
        .setProducerEpoch(producer.lastWrite().epoch())
        .setLastSequence(producer.lastWrite().sequence())
        .setLastTimestamp(producer.lastWrite().timeMs())
        .setCoordinatorEpoch(-1)
        .setCurrentTxnStartOffset(producer.transactionStartOffset().orElse(-1));
  }
}
