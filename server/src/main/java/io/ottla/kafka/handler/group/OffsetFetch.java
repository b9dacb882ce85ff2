package io.ottla.kafka.handler.group;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.wire.RequestBudget;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.consumer.kafka.GroupOffsets;
import io.ottla.state.group.classic.ClassicRequest.NamedTopicPartition;
import io.ottla.state.group.model.CommittedOffset;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartition;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.OffsetFetchResponse;
import org.jspecify.annotations.Nullable;

/**
 * Handles OffsetFetch. A partition without a committed offset is reported with offset -1. A
 * partition that a group names repeatedly is reported once. Stateless.
 */
final class OffsetFetch implements Handler<OffsetFetchRequestData> {
  /** The first version that can query multiple groups. */
  private static final short BATCHED_VERSION = 8;

  /** The first version with a group-level error code. */
  private static final short GROUP_ERROR_VERSION = 2;

  private static final long NO_OFFSET = -1;

  @Override
  public Response handle(Call<OffsetFetchRequestData> call) {
    OffsetFetchRequestData request = call.body();
    if (call.version() >= BATCHED_VERSION) {
      return new Response.Ready(
          new OffsetFetchResponse(
              new OffsetFetchResponseData()
                  .setGroups(request.groups().stream().map(group -> fetch(call, group)).toList()),
              call.version()));
    }
    OffsetFetchRequestGroup group = new OffsetFetchRequestGroup().setGroupId(request.groupId());
    if (request.topics() == null) {
      group.setTopics(null);
    } else {
      request
          .topics()
          .forEach(topic ->
              group
                  .topics()
                  .add(
                      new OffsetFetchRequestTopics()
                          .setName(topic.name())
                          .setPartitionIndexes(topic.partitionIndexes())));
    }
    return new Response.Ready(
        new OffsetFetchResponse(
            toLegacyResponse(call.version(), group, fetch(call, group)), call.version()));
  }

  private static OffsetFetchResponseGroup fetch(
      Call<OffsetFetchRequestData> call, OffsetFetchRequestGroup group) {
    call.budget().step();
    var response = new OffsetFetchResponseGroup().setGroupId(group.groupId());
    Optional<Errors> coordinatorError =
        GroupErrors.checkCoordinator(call.broker(), group.groupId());
    if (coordinatorError.isPresent()) {
      return response.setErrorCode(coordinatorError.get().code());
    }
    TopicNames names =
        new TopicNames(call.broker().cluster(), call.version() >= OffsetCommit.TOPIC_ID_VERSION);
    GroupOffsets offsets = call.services().groupOffsets(call.permissions());
    Predicate<String> isAuthorized =
        topic -> offsets.canDescribe(names.cluster(), group.groupId(), topic);
    Optional<Set<NamedTopicPartition>> unstable =
        call.body().requireStable()
            ? offsets.unstablePartitions(names.cluster(), group.groupId())
            : Optional.of(Set.of());
    if (unstable.isEmpty()) {
      return response.setErrorCode(Errors.NOT_COORDINATOR.code());
    }
    SortedMap<NamedTopicPartition, CommittedOffset> committed;
    try {
      committed = offsets.fetch(names.cluster(), group.groupId());
    } catch (ServiceException e) {
      return response.setErrorCode(GroupErrors.of(e.code()).code());
    }
    List<OffsetFetchResponseTopics> topics =
        group.topics() == null
            ? allOffsets(committed, names, call.budget())
            : requestedOffsets(group.topics(), committed, names, isAuthorized);
    return response.setTopics(markUnstable(topics, unstable.get(), names));
  }

  /**
   * Sets a retriable error on partitions that have an offset commit pending in an open transaction.
   */
  private static List<OffsetFetchResponseTopics> markUnstable(
      List<OffsetFetchResponseTopics> topics, Set<NamedTopicPartition> unstable, TopicNames names) {
    for (OffsetFetchResponseTopics topic :
        unstable.isEmpty() ? List.<OffsetFetchResponseTopics>of() : topics) {
      String name = names.name(topic.name(), topic.topicId());
      topic.partitions().stream()
          .filter(partition ->
              partition.errorCode() == Errors.NONE.code()
                  && unstable.contains(new NamedTopicPartition(name, partition.partitionIndex())))
          .forEach(partition ->
              partition
                  .setCommittedOffset(NO_OFFSET)
                  .setErrorCode(Errors.UNSTABLE_OFFSET_COMMIT.code()));
    }
    return topics;
  }

  private static List<OffsetFetchResponseTopics> allOffsets(
      SortedMap<NamedTopicPartition, CommittedOffset> committed,
      TopicNames names,
      RequestBudget budget) {
    budget.reserveElements(committed.size());
    Map<String, List<OffsetFetchResponsePartitions>> byTopic = new LinkedHashMap<>();
    committed.forEach((partition, offset) ->
        byTopic
            .computeIfAbsent(partition.topic(), _ -> new ArrayList<>())
            .add(partitionResponse(partition.partition(), offset)));
    List<OffsetFetchResponseTopics> topics = new ArrayList<>();
    byTopic.forEach(
        (name, partitions) -> topics.add(topicResponse(name, names.id(name), partitions)));
    return topics;
  }

  private static List<OffsetFetchResponseTopics> requestedOffsets(
      List<OffsetFetchRequestTopics> requested,
      SortedMap<NamedTopicPartition, CommittedOffset> committed,
      TopicNames names,
      Predicate<String> isAuthorized) {
    Set<NamedTopicPartition> seen = new HashSet<>();
    return requested.stream()
        .map(topic -> {
          String name = names.name(topic.name(), topic.topicId());
          boolean isUnknown = names.byId() && name.equals(TopicNames.UNKNOWN);
          Errors authorizationError =
              isAuthorized.test(name) ? Errors.NONE : Errors.TOPIC_AUTHORIZATION_FAILED;
          Errors error = isUnknown ? Errors.UNKNOWN_TOPIC_ID : authorizationError;
          return topicResponse(
              topic.name(),
              topic.topicId(),
              topic.partitionIndexes().stream()
                  .filter(i -> isUnknown || seen.add(new NamedTopicPartition(name, i)))
                  .map(i -> partitionResponse(i, committed.get(new NamedTopicPartition(name, i))))
                  .map(partition -> partition.setErrorCode(error.code()))
                  .toList());
        })
        .toList();
  }

  private static OffsetFetchResponseTopics topicResponse(
      String name, Uuid id, List<OffsetFetchResponsePartitions> partitions) {
    return new OffsetFetchResponseTopics().setName(name).setTopicId(id).setPartitions(partitions);
  }

  private static OffsetFetchResponsePartitions partitionResponse(
      int partition, @Nullable CommittedOffset offset) {
    return new OffsetFetchResponsePartitions()
        .setPartitionIndex(partition)
        .setCommittedOffset(offset == null ? NO_OFFSET : offset.offset())
        .setCommittedLeaderEpoch(offset == null ? -1 : offset.leaderEpoch())
        .setMetadata(offset == null ? "" : offset.metadata());
  }

  /** Converts a group's result to the single-group format used before version 8. */
  private static OffsetFetchResponseData toLegacyResponse(
      short version, OffsetFetchRequestGroup request, OffsetFetchResponseGroup result) {
    OffsetFetchResponseData response =
        new OffsetFetchResponseData().setErrorCode(result.errorCode());
    List<OffsetFetchResponseTopics> topics = result.topics();
    if (result.errorCode() != Errors.NONE.code() && version < GROUP_ERROR_VERSION) {
      response.setErrorCode(Errors.NONE.code());
      topics =
          request.topics().stream()
              .map(topic ->
                  topicResponse(
                      topic.name(),
                      Uuid.ZERO_UUID,
                      topic.partitionIndexes().stream()
                          .map(i -> partitionResponse(i, null).setErrorCode(result.errorCode()))
                          .toList()))
              .toList();
    }
    return response.setTopics(
        topics.stream()
            .map(topic ->
                new OffsetFetchResponseTopic()
                    .setName(topic.name())
                    .setPartitions(
                        topic.partitions().stream().map(OffsetFetch::toLegacyPartition).toList()))
            .toList());
  }

  private static OffsetFetchResponsePartition toLegacyPartition(
      OffsetFetchResponsePartitions partition) {
    return new OffsetFetchResponsePartition()
        .setPartitionIndex(partition.partitionIndex())
        .setCommittedOffset(partition.committedOffset())
        .setCommittedLeaderEpoch(partition.committedLeaderEpoch())
        .setMetadata(partition.metadata())
        .setErrorCode(partition.errorCode());
  }
}
