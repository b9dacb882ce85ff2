package io.ottla.kafka.handler.share;

import static io.ottla.kafka.handler.share.ShareGroups.errorCodeOf;
import static io.ottla.kafka.handler.share.ShareGroups.queuesIfCoordinator;
import static io.ottla.kafka.handler.topic.Administration.toKafkaUuid;

import io.ottla.cluster.api.QueueQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.ErrorCodes;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.wire.RequestBudget;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.security.authorization.Action;
import io.ottla.service.queue.QueuePartition;
import io.ottla.service.queue.Queues;
import io.ottla.service.queue.ServedQueue;
import io.ottla.service.queue.ShareMembers;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Topic;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AlterShareGroupOffsetsResponse;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DeleteShareGroupOffsetsResponse;
import org.apache.kafka.common.requests.DescribeShareGroupOffsetsResponse;

/** Describes, resets and deletes the start offsets of a share group. Stateless. */
final class ShareOffsets {
  private ShareOffsets() {}

  static Response describe(Call<DescribeShareGroupOffsetsRequestData> call) {
    var groups = new LinkedHashMap<String, DescribeShareGroupOffsetsResponseGroup>();
    for (var requested : call.body().groups()) {
      var group = new DescribeShareGroupOffsetsResponseGroup().setGroupId(requested.groupId());
      if (groups.putIfAbsent(requested.groupId(), group) != null) {
        continue;
      }
      call.budget().step();
      try {
        Queues queues = queuesIfCoordinator(call, requested.groupId(), Action.DESCRIBE);
        ServedQueue queue = queues.find(call.broker().cluster(), requested.groupId()).awaitReady();
        ServedQueue selected = queue.filtered(selection(requested));
        for (Topic topic : queue.topics()) {
          group.topics().add(describeTopic(topic, selected, call.budget()));
        }
      } catch (ServiceException e) {
        group.setErrorCode(errorCodeOf(e)).setErrorMessage(e.error().detail());
      }
    }
    var response =
        new DescribeShareGroupOffsetsResponseData().setGroups(List.copyOf(groups.values()));
    return new Response.Ready(new DescribeShareGroupOffsetsResponse(response));
  }

  private static Predicate<QueuePartition> selection(
      DescribeShareGroupOffsetsRequestGroup requested) {
    if (requested.topics() == null) {
      return _ -> true;
    }
    Map<String, Set<Integer>> byTopic = new HashMap<>();
    for (var topic : requested.topics()) {
      byTopic.computeIfAbsent(topic.topicName(), _ -> new HashSet<>()).addAll(topic.partitions());
    }
    return partition ->
        byTopic
            .getOrDefault(partition.topic().name(), Set.of())
            .contains(partition.key().partition());
  }

  private static DescribeShareGroupOffsetsResponseTopic describeTopic(
      Topic topic, ServedQueue queue, RequestBudget budget) {
    budget.reserveElements(1);
    var topicResponse = new DescribeShareGroupOffsetsResponseTopic();
    for (QueuePartition partition : queue.forTopic(topic).partitions()) {
      budget.step();
      budget.reserveElements(1);
      var lag = partition.query(new QueueQuery.CountEvents()).map(counts -> counts.unfinished());
      var partitionResponse =
          new DescribeShareGroupOffsetsResponsePartition().setLag(lag.orElse(-1L));
      partitionResponse.setStartOffset(
          partition.query(new QueueQuery.FirstUnfinished()).orElse(-1L));
      topicResponse
          .partitions()
          .add(partitionResponse.setPartitionIndex(partition.key().partition()).setLeaderEpoch(-1));
    }
    return topicResponse.setTopicName(topic.name()).setTopicId(toKafkaUuid(topic.id()));
  }

  static Response alter(Call<AlterShareGroupOffsetsRequestData> call) {
    var response = new AlterShareGroupOffsetsResponseData();
    ServedQueue queue;
    try {
      queue = addTopicsIfNoMembers(call).awaitReady();
    } catch (ServiceException e) {
      response.setErrorCode(errorCodeOf(e)).setErrorMessage(e.error().detail());
      return new Response.Ready(new AlterShareGroupOffsetsResponse(response));
    }
    Set<QueueKey> seen = new HashSet<>();
    for (var topic : call.body().topics()) {
      var topicResult = new AlterShareGroupOffsetsResponseTopic().setTopicName(topic.topicName());
      for (var requested : topic.partitions()) {
        call.budget().step();
        ApiError error =
            queue
                .partition(topic.topicName(), requested.partitionIndex())
                .map(partition ->
                    seen.add(partition.key())
                        ? reset(partition, requested.startOffset())
                        : new ApiError(Errors.INVALID_REQUEST))
                .orElse(new ApiError(Errors.UNKNOWN_TOPIC_OR_PARTITION));
        var result =
            new AlterShareGroupOffsetsResponsePartition()
                .setErrorCode(error.error().code())
                .setErrorMessage(error.message());
        topicResult.partitions().add(result.setPartitionIndex(requested.partitionIndex()));
      }
      response.responses().add(topicResult);
    }
    return new Response.Ready(new AlterShareGroupOffsetsResponse(response));
  }

  private static ApiError reset(QueuePartition partition, long offset) {
    try {
      partition.reset(offset);
      return ApiError.NONE;
    } catch (ServiceException e) {
      Errors error = e.code().retriable() ? Errors.REQUEST_TIMED_OUT : ErrorCodes.of(e.code());
      return new ApiError(error, e.error().detail());
    }
  }

  private static ServedQueue addTopicsIfNoMembers(Call<AlterShareGroupOffsetsRequestData> call) {
    String group = call.body().groupId();
    List<String> topics = call.body().topics().stream().map(topic -> topic.topicName()).toList();
    Queues queues = queuesIfCoordinator(call, group, Action.MANAGE_QUEUE);
    ServingCluster cluster = call.broker().cluster();
    ServedQueue queue = queues.createOrUpdate(cluster, group, List.of(), unchanged -> unchanged);
    queue
        .beginAudit(OperationType.QUEUE_RESET)
        .precheck(() -> call.services().shareMembers().requireNoMembers(queue));
    return queues.createOrUpdate(cluster, group, topics, unchanged -> unchanged);
  }

  /**
   * Removes topics from the queue. If a member subscribes to one again, it starts with no prior
   * state.
   */
  static Response delete(Call<DeleteShareGroupOffsetsRequestData> call) {
    var response = new DeleteShareGroupOffsetsResponseData();
    String group = call.body().groupId();
    List<String> topicNames =
        call.body().topics().stream().map(topic -> topic.topicName()).toList();
    Set<String> removed = new HashSet<>(topicNames);
    UnaryOperator<Queue> removeTopics =
        current ->
            current.with(
                current.sources().stream().filter(s -> !removed.contains(s.topic())).toList());
    ServingCluster cluster = call.broker().cluster();
    try {
      Queues queues = queuesIfCoordinator(call, group, Action.MANAGE_QUEUE);
      ShareMembers members = call.services().shareMembers();
      ServedQueue queue =
          AuditedOperation.begin(OperationType.QUEUE_ALTER, group)
              .in(cluster.name())
              .precheck(() -> members.requireNoMembers(queues.find(cluster, group)));
      queues.alter(queue, removeTopics);
      for (String name : topicNames) {
        response.responses().add(new DeleteShareGroupOffsetsResponseTopic().setTopicName(name));
      }
    } catch (ServiceException e) {
      response.setErrorCode(errorCodeOf(e)).setErrorMessage(e.error().detail());
    }
    return new Response.Ready(new DeleteShareGroupOffsetsResponse(response));
  }
}
