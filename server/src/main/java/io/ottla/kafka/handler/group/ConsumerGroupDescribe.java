package io.ottla.kafka.handler.group;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.wire.RequestBudget;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.consumer.kafka.CoordinatedGroup;
import io.ottla.state.group.ConsumerMetadata;
import io.ottla.state.group.ConsumerRequest;
import io.ottla.state.group.ServerAssignor;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.Member.Ownership;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.Assignment;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.TopicPartitions;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ConsumerGroupDescribeResponse;

/**
 * Handles ConsumerGroupDescribe for groups that use the consumer protocol (KIP-848). Other groups
 * get an error, on which clients fall back to DescribeGroups. Stateless.
 */
final class ConsumerGroupDescribe implements Handler<ConsumerGroupDescribeRequestData> {
  /** The member type code for the consumer protocol. */
  private static final byte CONSUMER_MEMBER_TYPE = 1;

  @Override
  public Response handle(Call<ConsumerGroupDescribeRequestData> call) {
    return new Response.Ready(
        new ConsumerGroupDescribeResponse(
            new ConsumerGroupDescribeResponseData()
                .setGroups(
                    call.body().groupIds().stream()
                        .distinct()
                        .map(groupId -> describe(call, groupId))
                        .toList())));
  }

  private static DescribedGroup describe(
      Call<ConsumerGroupDescribeRequestData> call, String groupId) {
    call.budget().step();
    Optional<Errors> coordinatorError = GroupErrors.checkCoordinator(call.broker(), groupId);
    if (coordinatorError.isPresent()) {
      return errorResult(groupId, coordinatorError.get(), coordinatorError.get().message());
    }
    CoordinatedGroup group;
    try {
      group =
          call.services()
              .coordinatedGroups(call.permissions())
              .describe(call.broker().cluster(), groupId);
    } catch (ServiceException e) {
      return errorResult(groupId, GroupErrors.of(e.code()), e.error().detail());
    }
    if (!GroupStates.type(group).equals(GroupStates.CONSUMER)) {
      return errorResult(
          groupId, Errors.GROUP_ID_NOT_FOUND, "the group does not use the consumer protocol");
    }
    return describe(group, call.budget())
        .setAuthorizedOperations(
            GroupOperations.of(
                call.broker(), call.client(), groupId, call.body().includeAuthorizedOperations()));
  }

  private static DescribedGroup errorResult(String groupId, Errors error, String message) {
    return new DescribedGroup()
        .setGroupId(groupId)
        .setErrorCode(error.code())
        .setErrorMessage(message);
  }

  private static DescribedGroup describe(CoordinatedGroup group, RequestBudget budget) {
    Group state = group.persisted();
    Errors error = GroupSizes.reserveDescription(group, /* encodesSubscriptions= */ false, budget);
    if (error != Errors.NONE) {
      return errorResult(state.name(), error, GroupSizes.NO_MEMORY_MESSAGE);
    }
    return new DescribedGroup()
        .setGroupId(state.name())
        .setGroupState(GroupStates.state(group))
        .setGroupEpoch(state.generation())
        .setAssignmentEpoch(state.generation())
        .setAssignorName(ServerAssignor.of(state).kafkaName())
        .setMembers(
            state.members().values().stream()
                .map(member -> describe(member, state.generation()))
                .toList());
  }

  private static ConsumerGroupDescribeResponseData.Member describe(Member member, int epoch) {
    ConsumerMetadata metadata = ConsumerMetadata.of(member);
    return new ConsumerGroupDescribeResponseData.Member()
        .setMemberId(member.id())
        .setInstanceId(metadata.instanceId().orElse(null))
        .setMemberEpoch(metadata.leftTemporarily() ? ConsumerRequest.STATIC_LEAVE_EPOCH : epoch)
        .setClientId(metadata.clientId())
        .setClientHost(metadata.host())
        .setSubscribedTopicNames(ConsumerMetadata.explicitTopicsOf(member))
        .setSubscribedTopicRegex(metadata.pattern().isEmpty() ? null : metadata.pattern())
        .setAssignment(assignment(member, _ -> true))
        .setTargetAssignment(assignment(member, ownership -> !ownership.revoking()))
        .setMemberType(CONSUMER_MEMBER_TYPE);
  }

  private static Assignment assignment(Member member, Predicate<Ownership> filter) {
    Map<UUID, TopicPartitions> byTopic = new TreeMap<>();
    member
        .owned()
        .forEach((partition, ownership) -> {
          if (filter.test(ownership)) {
            byTopic
                .computeIfAbsent(
                    partition.topicId(),
                    id ->
                        new TopicPartitions()
                            .setTopicId(TopicNames.toKafkaUuid(id))
                            .setTopicName(ownership.topic())
                            .setPartitions(new ArrayList<>()))
                .partitions()
                .add(partition.partition());
          }
        });
    return new Assignment().setTopicPartitions(List.copyOf(byTopic.values()));
  }
}
