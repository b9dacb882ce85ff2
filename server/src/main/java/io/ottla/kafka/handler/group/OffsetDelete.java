package io.ottla.kafka.handler.group;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ErrorCode;
import io.ottla.state.group.classic.ClassicRequest.NamedTopicPartition;
import io.ottla.state.group.classic.KafkaGroupReply;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponsePartition;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponsePartitionCollection;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponseTopic;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponseTopicCollection;
import org.apache.kafka.common.requests.OffsetDeleteResponse;

/**
 * Handles OffsetDelete, which deletes committed offsets for topics that no active member subscribes
 * to. Stateless.
 */
final class OffsetDelete implements Handler<OffsetDeleteRequestData> {
  @Override
  public Response handle(Call<OffsetDeleteRequestData> call) {
    OffsetDeleteRequestData request = call.body();
    GroupErrors.requireCoordinator(call.broker(), request.groupId());
    List<NamedTopicPartition> partitions = new ArrayList<>();
    for (var topic : request.topics()) {
      for (var partition : topic.partitions()) {
        partitions.add(new NamedTopicPartition(topic.name(), partition.partitionIndex()));
      }
    }
    var reply =
        call.services()
            .groupOffsets(call.permissions())
            .deleteOffsets(call.broker().cluster(), request.groupId(), partitions);
    return new Response.Ready(
        new OffsetDeleteResponse(
            reply instanceof KafkaGroupReply.Ready(var errors)
                ? buildResponse(request, errors.iterator())
                : new OffsetDeleteResponseData().setErrorCode(GroupErrors.ofReply(reply).code())));
  }

  private static OffsetDeleteResponseData buildResponse(
      OffsetDeleteRequestData request, Iterator<Optional<ErrorCode>> errors) {
    var topics = new OffsetDeleteResponseTopicCollection();
    for (var topic : request.topics()) {
      var partitions = new OffsetDeleteResponsePartitionCollection();
      for (var partition : topic.partitions()) {
        partitions.add(
            new OffsetDeleteResponsePartition()
                .setPartitionIndex(partition.partitionIndex())
                .setErrorCode(OffsetCommit.partitionError(errors.next(), false).code()));
      }
      topics.add(new OffsetDeleteResponseTopic().setName(topic.name()).setPartitions(partitions));
    }
    return new OffsetDeleteResponseData().setTopics(topics);
  }
}
