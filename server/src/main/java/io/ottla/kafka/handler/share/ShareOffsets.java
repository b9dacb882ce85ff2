package io.ottla.kafka.handler.share;

import static io.ottla.kafka.handler.share.ShareGroups.coordinated;
import static io.ottla.kafka.handler.share.ShareGroups.orError;
import static io.ottla.kafka.handler.topic.Administration.kafkaId;

import io.ottla.cluster.api.QueueQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Action;
import io.ottla.service.queue.QueuePartition;
import io.ottla.service.queue.Queues;
import io.ottla.service.queue.ServedQueue;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Topic;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData.DeleteShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AlterShareGroupOffsetsResponse;
import org.apache.kafka.common.requests.DeleteShareGroupOffsetsResponse;
import org.apache.kafka.common.requests.DescribeShareGroupOffsetsResponse;

/** Describes, resets and deletes the places of a share group in its partitions. Stateless. */
final class ShareOffsets {
  private ShareOffsets() {}

  static Response describe(Call<DescribeShareGroupOffsetsRequestData> call) {
    var groups = new LinkedHashMap<String, DescribeShareGroupOffsetsResponseGroup>();
    for (var asked : call.body().groups()) {
      var group = new DescribeShareGroupOffsetsResponseGroup().setGroupId(asked.groupId());
      if (groups.putIfAbsent(asked.groupId(), group) != null) {
        continue;
      }
      Predicate<QueuePartition> isAsked =
          one ->
              asked.topics() == null
                  || asked.topics().stream()
                      .filter(topic -> topic.topicName().equals(one.topic().name()))
                      .anyMatch(topic -> topic.partitions().contains(one.key().partition()));
      var found =
          coordinated(call, asked.groupId(), Action.DESCRIBE)
              .then(all -> all.find(call.seat().cluster(), asked.groupId()))
              .then(ServedQueue::awaitReady);
      orError(found, group::setErrorCode, group::setErrorMessage)
          .ifPresent(
              queue ->
                  queue
                      .topics()
                      .forEach(t -> group.topics().add(places(t, queue.filtered(isAsked)))));
    }
    var answer =
        new DescribeShareGroupOffsetsResponseData().setGroups(List.copyOf(groups.values()));
    return new Response.Ready(new DescribeShareGroupOffsetsResponse(answer));
  }

  private static DescribeShareGroupOffsetsResponseTopic places(Topic topic, ServedQueue queue) {
    var places = new DescribeShareGroupOffsetsResponseTopic();
    for (QueuePartition one : queue.forTopic(topic).partitions()) {
      var lag =
          one.query(new QueueQuery.CountEvents()).map(n -> n.ready() + n.inFlight() + n.waiting());
      var place = new DescribeShareGroupOffsetsResponsePartition().setLag(lag.orElse(-1L));
      place.setStartOffset(one.query(new QueueQuery.FirstUnfinished()).orElse(-1L));
      places.partitions().add(place.setPartitionIndex(one.key().partition()).setLeaderEpoch(-1));
    }
    return places.setTopicName(topic.name()).setTopicId(kafkaId(topic.id()));
  }

  static Response alter(Call<AlterShareGroupOffsetsRequestData> call) {
    var answer = new AlterShareGroupOffsetsResponseData();
    String group = call.body().groupId();
    List<String> names = call.body().topics().stream().map(topic -> topic.topicName()).toList();
    var found =
        coordinated(call, group, Action.OPERATE)
            .then(queues -> addTopicsIfEmpty(call, queues, group, names))
            .then(ServedQueue::awaitReady);
    Optional<ServedQueue> queue = orError(found, answer::setErrorCode, answer::setErrorMessage);
    for (var topic : call.body().topics()) {
      var results = new AlterShareGroupOffsetsResponseTopic().setTopicName(topic.topicName());
      for (var asked : topic.partitions()) {
        Errors error =
            queue
                .flatMap(all -> all.partition(topic.topicName(), asked.partitionIndex()))
                .map(one -> one.reset(asked.startOffset()) ? Errors.NONE : Errors.REQUEST_TIMED_OUT)
                .orElse(Errors.UNKNOWN_TOPIC_OR_PARTITION);
        var result = new AlterShareGroupOffsetsResponsePartition().setErrorCode(error.code());
        results.partitions().add(result.setPartitionIndex(asked.partitionIndex()));
      }
      queue.ifPresent(_ -> answer.responses().add(results));
    }
    return new Response.Ready(new AlterShareGroupOffsetsResponse(answer));
  }

  private static ServiceResult<ServedQueue> addTopicsIfEmpty(
      Call<?> call, Queues queues, String group, List<String> topics) {
    ServingCluster cluster = call.seat().cluster();
    return queues
        .createOrUpdate(cluster, group, List.of(), same -> same)
        .then(call.useCases().shareMembers()::requireNoMembers)
        .then(_ -> queues.createOrUpdate(cluster, group, topics, same -> same));
  }

  /** Takes topics from the queue. A member that subscribes to one again begins anew. */
  static Response delete(Call<DeleteShareGroupOffsetsRequestData> call) {
    var answer = new DeleteShareGroupOffsetsResponseData();
    String group = call.body().groupId();
    List<String> names = call.body().topics().stream().map(topic -> topic.topicName()).toList();
    UnaryOperator<Queue> without =
        old -> old.with(old.sources().stream().filter(s -> !names.contains(s.topic())).toList());
    var altered =
        coordinated(call, group, Action.OPERATE)
            .then(queues -> alterIfEmpty(call, queues, group, without));
    if (orError(altered, answer::setErrorCode, answer::setErrorMessage).isPresent()) {
      for (String name : names) {
        answer.responses().add(new DeleteShareGroupOffsetsResponseTopic().setTopicName(name));
      }
    }
    return new Response.Ready(new DeleteShareGroupOffsetsResponse(answer));
  }

  private static ServiceResult<ServedQueue> alterIfEmpty(
      Call<?> call, Queues queues, String group, UnaryOperator<Queue> change) {
    return queues
        .find(call.seat().cluster(), group)
        .then(call.useCases().shareMembers()::requireNoMembers)
        .then(queue -> queues.alter(queue, change));
  }
}
