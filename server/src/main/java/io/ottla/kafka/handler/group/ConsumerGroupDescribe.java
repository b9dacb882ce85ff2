package io.ottla.kafka.handler.group;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.kafka.CoordinatedGroup;
import io.ottla.state.group.ConsumerMetadata;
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
 * Describes groups of the consumer protocol (KIP-848). Clients ask for others in another way after
 * the error. Stateless.
 */
final class ConsumerGroupDescribe implements Handler<ConsumerGroupDescribeRequestData> {
  /** The kind of members that follow this protocol. */
  private static final byte CONSUMER_MEMBER = 1;

  @Override
  public Response handle(Call<ConsumerGroupDescribeRequestData> call) {
    return new Response.Ready(
        new ConsumerGroupDescribeResponse(
            new ConsumerGroupDescribeResponseData()
                .setGroups(
                    call.body().groupIds().stream()
                        .distinct()
                        .map(name -> describe(call, name))
                        .toList())));
  }

  private static DescribedGroup describe(Call<ConsumerGroupDescribeRequestData> call, String name) {
    Optional<Errors> elsewhere = GroupErrors.elsewhere(call.seat(), name);
    if (elsewhere.isPresent()) {
      return refused(name, elsewhere.get(), elsewhere.get().message());
    }
    var answer =
        call.useCases().coordinatedGroups(call.rights()).describe(call.seat().cluster(), name);
    return switch (answer) {
      case ServiceResult.Rejected<CoordinatedGroup>(ServiceError refusal) ->
          refused(name, GroupErrors.of(refusal.code()), refusal.detail());
      case ServiceResult.Ok<CoordinatedGroup>(CoordinatedGroup group) ->
          GroupStates.type(group).equals(GroupStates.CONSUMER)
              ? describe(group)
                  .setAuthorizedOperations(
                      GroupOperations.of(
                          call.seat(),
                          call.client(),
                          name,
                          call.body().includeAuthorizedOperations()))
              : refused(name, Errors.GROUP_ID_NOT_FOUND, "the group follows another protocol");
    };
  }

  private static DescribedGroup refused(String name, Errors error, String message) {
    return new DescribedGroup()
        .setGroupId(name)
        .setErrorCode(error.code())
        .setErrorMessage(message);
  }

  private static DescribedGroup describe(CoordinatedGroup group) {
    Group recorded = group.persisted();
    return new DescribedGroup()
        .setGroupId(recorded.name())
        .setGroupState(GroupStates.state(group))
        .setGroupEpoch(recorded.generation())
        .setAssignmentEpoch(recorded.generation())
        .setAssignorName(ConsumerGroupHeartbeat.ASSIGNOR)
        .setMembers(
            recorded.members().values().stream()
                .map(member -> describe(member, recorded.generation()))
                .toList());
  }

  private static ConsumerGroupDescribeResponseData.Member describe(Member member, int epoch) {
    ConsumerMetadata metadata = ConsumerMetadata.of(member);
    return new ConsumerGroupDescribeResponseData.Member()
        .setMemberId(member.id())
        .setInstanceId(metadata.instanceId().orElse(null))
        .setMemberEpoch(epoch)
        .setClientId(metadata.clientId())
        .setClientHost(metadata.host())
        .setSubscribedTopicNames(ConsumerMetadata.explicitTopicsOf(member))
        .setSubscribedTopicRegex(metadata.pattern().isEmpty() ? null : metadata.pattern())
        .setAssignment(assignment(member, _ -> true))
        .setTargetAssignment(assignment(member, owned -> !owned.revoking()))
        .setMemberType(CONSUMER_MEMBER);
  }

  private static Assignment assignment(Member member, Predicate<Ownership> included) {
    Map<UUID, TopicPartitions> byTopic = new TreeMap<>();
    member
        .owned()
        .forEach(
            (partition, owned) -> {
              if (included.test(owned)) {
                byTopic
                    .computeIfAbsent(
                        partition.topicId(),
                        id ->
                            new TopicPartitions()
                                .setTopicId(TopicNames.uuid(id))
                                .setTopicName(owned.topic())
                                .setPartitions(new ArrayList<>()))
                    .partitions()
                    .add(partition.partition());
              }
            });
    return new Assignment().setTopicPartitions(List.copyOf(byTopic.values()));
  }
}
