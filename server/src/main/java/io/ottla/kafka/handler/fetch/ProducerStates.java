package io.ottla.kafka.handler.fetch;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.service.fetch.FindOffsets.ActiveProducer;
import io.ottla.service.fetch.FindOffsets.ProducersResult;
import io.ottla.service.fetch.RequestedPartition;
import java.util.HashSet;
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
 * Answers DescribeProducers, by which Kafka's tools look for hanging transactions (KIP-664). Each
 * partition is answered once, so no answer outgrows the memory of producers.
 */
final class ProducerStates implements Handler<DescribeProducersRequestData> {
  @Override
  public Response handle(Call<DescribeProducersRequestData> call) {
    var answer = new DescribeProducersResponseData();
    Set<RequestedPartition> answered = new HashSet<>();
    for (var topic : call.body().topics()) {
      var ofTopic = new TopicResponse().setName(topic.name());
      for (int partition : topic.partitionIndexes()) {
        var asked = RequestedPartition.of(topic.name(), partition, OptionalInt.empty());
        if (answered.add(asked)) {
          ofTopic.partitions().add(answer(call, asked));
        }
      }
      answer.topics().add(ofTopic);
    }
    return new Response.Ready(new DescribeProducersResponse(answer));
  }

  private static PartitionResponse answer(Call<?> call, RequestedPartition asked) {
    ProducersResult found =
        call.useCases()
            .findOffsets(call.rights())
            .describeProducers(call.seat().cluster(), call.seat().brokerId(), asked);
    return new PartitionResponse()
        .setPartitionIndex(asked.partition())
        .setErrorCode(found.unavailable().map(PartitionErrors::of).orElse(Errors.NONE).code())
        .setActiveProducers(found.producers().stream().map(ProducerStates::state).toList());
  }

  /** Kafka takes the coordinator's epoch from the last marker, and there are none here. */
  private static ProducerState state(ActiveProducer producer) {
    return new ProducerState()
        .setProducerId(producer.lastWrite().producerId())
        .setProducerEpoch(producer.lastWrite().epoch())
        .setLastSequence(producer.lastWrite().sequence())
        .setLastTimestamp(producer.lastWrite().timeMs())
        .setCoordinatorEpoch(-1)
        .setCurrentTxnStartOffset(producer.transactionStartOffset().orElse(-1));
  }
}
