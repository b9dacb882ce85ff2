package io.ottla.kafka.handler.group;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.kafka.GroupOffsets;
import io.ottla.state.group.classic.ClassicRequest.NamedTopicPartition;
import io.ottla.state.group.model.CommittedOffset;
import java.util.ArrayList;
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

/** Returns the commits of groups. A partition without a commit has the offset -1. Stateless. */
final class OffsetFetch implements Handler<OffsetFetchRequestData> {
  /** The first version that asks for several groups. */
  private static final short BATCHED = 8;

  /** The first version that has an error for a whole group. */
  private static final short GROUP_ERROR = 2;

  private static final long NO_OFFSET = -1;

  @Override
  public Response handle(Call<OffsetFetchRequestData> call) {
    OffsetFetchRequestData asked = call.body();
    if (call.version() >= BATCHED) {
      return new Response.Ready(
          new OffsetFetchResponse(
              new OffsetFetchResponseData()
                  .setGroups(asked.groups().stream().map(group -> fetch(call, group)).toList()),
              call.version()));
    }
    OffsetFetchRequestGroup group = new OffsetFetchRequestGroup().setGroupId(asked.groupId());
    if (asked.topics() == null) {
      group.setTopics(null);
    } else {
      asked
          .topics()
          .forEach(
              topic ->
                  group
                      .topics()
                      .add(
                          new OffsetFetchRequestTopics()
                              .setName(topic.name())
                              .setPartitionIndexes(topic.partitionIndexes())));
    }
    return new Response.Ready(
        new OffsetFetchResponse(old(call.version(), group, fetch(call, group)), call.version()));
  }

  private static OffsetFetchResponseGroup fetch(
      Call<OffsetFetchRequestData> call, OffsetFetchRequestGroup group) {
    var answer = new OffsetFetchResponseGroup().setGroupId(group.groupId());
    Optional<Errors> elsewhere = GroupErrors.elsewhere(call.seat(), group.groupId());
    if (elsewhere.isPresent()) {
      return answer.setErrorCode(elsewhere.get().code());
    }
    TopicNames names =
        new TopicNames(call.seat().cluster(), call.version() >= OffsetCommit.TOPIC_IDS);
    GroupOffsets offsets = call.useCases().groupOffsets(call.rights());
    Predicate<String> isShown =
        topic -> offsets.canDescribe(names.cluster(), group.groupId(), topic);
    Optional<Set<NamedTopicPartition>> unstable =
        call.body().requireStable()
            ? offsets.unstablePartitions(names.cluster(), group.groupId())
            : Optional.of(Set.of());
    if (unstable.isEmpty()) {
      return answer.setErrorCode(Errors.NOT_COORDINATOR.code());
    }
    return switch (offsets.fetch(names.cluster(), group.groupId())) {
      case ServiceResult.Rejected<SortedMap<NamedTopicPartition, CommittedOffset>>(
              ServiceError refusal) ->
          answer.setErrorCode(GroupErrors.of(refusal.code()).code());
      case ServiceResult.Ok<SortedMap<NamedTopicPartition, CommittedOffset>>(var known) ->
          answer.setTopics(
              marked(
                  group.topics() == null
                      ? all(known, names)
                      : some(group.topics(), known, names, isShown),
                  unstable.get(),
                  names));
    };
  }

  /** Has the client ask again for partitions whose commits an open transaction may still change. */
  private static List<OffsetFetchResponseTopics> marked(
      List<OffsetFetchResponseTopics> topics, Set<NamedTopicPartition> unstable, TopicNames names) {
    for (OffsetFetchResponseTopics topic :
        unstable.isEmpty() ? List.<OffsetFetchResponseTopics>of() : topics) {
      String name = names.name(topic.name(), topic.topicId());
      topic.partitions().stream()
          .filter(
              one ->
                  one.errorCode() == Errors.NONE.code()
                      && unstable.contains(new NamedTopicPartition(name, one.partitionIndex())))
          .forEach(
              one ->
                  one.setCommittedOffset(NO_OFFSET)
                      .setErrorCode(Errors.UNSTABLE_OFFSET_COMMIT.code()));
    }
    return topics;
  }

  private static List<OffsetFetchResponseTopics> all(
      SortedMap<NamedTopicPartition, CommittedOffset> known, TopicNames names) {
    Map<String, List<OffsetFetchResponsePartitions>> byTopic = new LinkedHashMap<>();
    known.forEach(
        (partition, offset) ->
            byTopic
                .computeIfAbsent(partition.topic(), _ -> new ArrayList<>())
                .add(partition(partition.partition(), offset)));
    List<OffsetFetchResponseTopics> topics = new ArrayList<>();
    byTopic.forEach((name, partitions) -> topics.add(topic(name, names.id(name), partitions)));
    return topics;
  }

  private static List<OffsetFetchResponseTopics> some(
      List<OffsetFetchRequestTopics> wanted,
      SortedMap<NamedTopicPartition, CommittedOffset> known,
      TopicNames names,
      Predicate<String> isShown) {
    return wanted.stream()
        .map(
            topic -> {
              String name = names.name(topic.name(), topic.topicId());
              boolean isUnknown = names.byId() && name.equals(TopicNames.UNKNOWN);
              Errors ofKnown = isShown.test(name) ? Errors.NONE : Errors.TOPIC_AUTHORIZATION_FAILED;
              Errors error = isUnknown ? Errors.UNKNOWN_TOPIC_ID : ofKnown;
              return topic(
                  topic.name(),
                  topic.topicId(),
                  topic.partitionIndexes().stream()
                      .map(i -> partition(i, known.get(new NamedTopicPartition(name, i))))
                      .map(partition -> partition.setErrorCode(error.code()))
                      .toList());
            })
        .toList();
  }

  private static OffsetFetchResponseTopics topic(
      String name, Uuid id, List<OffsetFetchResponsePartitions> partitions) {
    return new OffsetFetchResponseTopics().setName(name).setTopicId(id).setPartitions(partitions);
  }

  private static OffsetFetchResponsePartitions partition(
      int partition, @Nullable CommittedOffset offset) {
    return new OffsetFetchResponsePartitions()
        .setPartitionIndex(partition)
        .setCommittedOffset(offset == null ? NO_OFFSET : offset.offset())
        .setCommittedLeaderEpoch(offset == null ? -1 : offset.leaderEpoch())
        .setMetadata(offset == null ? "" : offset.metadata());
  }

  /** Returns the answer for one group as older clients know it. */
  private static OffsetFetchResponseData old(
      short version, OffsetFetchRequestGroup asked, OffsetFetchResponseGroup found) {
    OffsetFetchResponseData answer = new OffsetFetchResponseData().setErrorCode(found.errorCode());
    List<OffsetFetchResponseTopics> topics = found.topics();
    if (found.errorCode() != Errors.NONE.code() && version < GROUP_ERROR) {
      answer.setErrorCode(Errors.NONE.code());
      topics =
          asked.topics().stream()
              .map(
                  topic ->
                      topic(
                          topic.name(),
                          Uuid.ZERO_UUID,
                          topic.partitionIndexes().stream()
                              .map(i -> partition(i, null).setErrorCode(found.errorCode()))
                              .toList()))
              .toList();
    }
    return answer.setTopics(
        topics.stream()
            .map(
                topic ->
                    new OffsetFetchResponseTopic()
                        .setName(topic.name())
                        .setPartitions(topic.partitions().stream().map(OffsetFetch::old).toList()))
            .toList());
  }

  private static OffsetFetchResponsePartition old(OffsetFetchResponsePartitions partition) {
    return new OffsetFetchResponsePartition()
        .setPartitionIndex(partition.partitionIndex())
        .setCommittedOffset(partition.committedOffset())
        .setCommittedLeaderEpoch(partition.committedLeaderEpoch())
        .setMetadata(partition.metadata())
        .setErrorCode(partition.errorCode());
  }
}
