package io.ottla.kafka.handler.group;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ErrorCode;
import io.ottla.state.group.classic.ClassicRequest.NamedTopicPartition;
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
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.OffsetDeleteResponse;

/** Removes commits in topics that no active member of the group reads. Stateless. */
final class OffsetDelete implements Handler<OffsetDeleteRequestData> {
  @Override
  public Response handle(Call<OffsetDeleteRequestData> call) {
    OffsetDeleteRequestData asked = call.body();
    Optional<Errors> elsewhere = GroupErrors.elsewhere(call.seat(), asked.groupId());
    if (elsewhere.isPresent()) {
      return new Response.Ready(
          new OffsetDeleteResponse(
              new OffsetDeleteResponseData().setErrorCode(elsewhere.get().code())));
    }
    List<NamedTopicPartition> partitions = new ArrayList<>();
    for (var topic : asked.topics()) {
      topic
          .partitions()
          .forEach(
              one -> partitions.add(new NamedTopicPartition(topic.name(), one.partitionIndex())));
    }
    var answer =
        call.useCases()
            .groupOffsets(call.rights())
            .deleteOffsets(call.seat().cluster(), asked.groupId(), partitions);
    return new Response.Ready(
        new OffsetDeleteResponse(
            GroupErrors.value(answer)
                .map(refusals -> answer(asked, refusals.iterator()))
                .orElseGet(
                    () ->
                        new OffsetDeleteResponseData()
                            .setErrorCode(GroupErrors.of(answer).code()))));
  }

  private static OffsetDeleteResponseData answer(
      OffsetDeleteRequestData asked, Iterator<Optional<ErrorCode>> refusals) {
    var topics = new OffsetDeleteResponseTopicCollection();
    for (var topic : asked.topics()) {
      var partitions = new OffsetDeleteResponsePartitionCollection();
      for (var partition : topic.partitions()) {
        partitions.add(
            new OffsetDeleteResponsePartition()
                .setPartitionIndex(partition.partitionIndex())
                .setErrorCode(OffsetCommit.of(refusals.next(), false).code()));
      }
      topics.add(new OffsetDeleteResponseTopic().setName(topic.name()).setPartitions(partitions));
    }
    return new OffsetDeleteResponseData().setTopics(topics);
  }
}
