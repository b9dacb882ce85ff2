package io.ottla.kafka.handler.group;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.consumer.kafka.CoordinatedGroup;
import io.ottla.state.group.classic.ClassicDescription;
import io.ottla.state.group.classic.ClassicRequest.NamedTopicPartition;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.MemberClient;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroupMember;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeGroupsResponse;

/**
 * Handles DescribeGroups. HTTP consumers are presented as Kafka group members, so that Kafka tools
 * show their assignments. Stateless.
 */
final class DescribeGroups implements Handler<DescribeGroupsRequestData> {
  /**
   * The first version that returns an error for an unknown group. Older versions only report it as
   * Dead.
   */
  private static final short GROUP_NOT_FOUND_VERSION = 6;

  @Override
  public Response handle(Call<DescribeGroupsRequestData> call) {
    return new Response.Ready(
        new DescribeGroupsResponse(
            new DescribeGroupsResponseData()
                .setGroups(
                    call.body().groups().stream()
                        .distinct()
                        .map(groupId -> describe(call, groupId))
                        .toList())));
  }

  private static DescribedGroup describe(Call<DescribeGroupsRequestData> call, String groupId) {
    call.budget().step();
    Optional<Errors> coordinatorError = GroupErrors.checkCoordinator(call.broker(), groupId);
    if (coordinatorError.isPresent()) {
      return new DescribedGroup().setGroupId(groupId).setErrorCode(coordinatorError.get().code());
    }
    CoordinatedGroup group;
    try {
      group =
          call.services()
              .coordinatedGroups(call.permissions())
              .describe(call.broker().cluster(), groupId);
    } catch (ServiceException e) {
      boolean isLegacy = call.version() < GROUP_NOT_FOUND_VERSION;
      Errors error =
          isLegacy && e.code() == ErrorCode.GROUP_NOT_FOUND
              ? Errors.NONE
              : GroupErrors.of(e.code());
      return new DescribedGroup()
          .setGroupId(groupId)
          .setErrorCode(error.code())
          .setErrorMessage(isLegacy ? null : e.error().detail())
          .setGroupState("Dead");
    }
    return describe(call, group)
        .setAuthorizedOperations(
            GroupOperations.of(
                call.broker(), call.client(), groupId, call.body().includeAuthorizedOperations()));
  }

  private static DescribedGroup describe(Call<?> call, CoordinatedGroup group) {
    Errors error =
        GroupSizes.reserveDescription(group, /* encodesSubscriptions= */ true, call.budget());
    if (error != Errors.NONE) {
      return new DescribedGroup()
          .setGroupId(group.persisted().name())
          .setErrorCode(error.code())
          .setErrorMessage(
              call.version() < GROUP_NOT_FOUND_VERSION ? null : GroupSizes.NO_MEMORY_MESSAGE);
    }
    DescribedGroup description =
        new DescribedGroup()
            .setGroupId(group.persisted().name())
            .setGroupState(GroupStates.state(group))
            .setProtocolType(GroupStates.protocolType(group));
    return group
        .classic()
        .map(classic ->
            description
                .setProtocolData(classic.protocolName())
                .setMembers(
                    classic.members().stream().map(DescribeGroups::describeMember).toList()))
        .orElseGet(() ->
            description
                .setProtocolData("ottla")
                .setMembers(
                    group.persisted().members().values().stream()
                        .filter(Member::active)
                        .map(DescribeGroups::describeMember)
                        .toList()));
  }

  private static DescribedGroupMember describeMember(ClassicDescription.DescribedMember member) {
    return new DescribedGroupMember()
        .setMemberId(member.memberId())
        .setGroupInstanceId(member.instanceId().orElse(null))
        .setClientId(member.clientId())
        .setClientHost(member.host())
        .setMemberMetadata(member.metadata().toBytes())
        .setMemberAssignment(ConsumerProtocolCodec.toArray(member.assignment()));
  }

  private static DescribedGroupMember describeMember(Member member) {
    List<NamedTopicPartition> owned =
        member.owned().entrySet().stream()
            .map(entry ->
                new NamedTopicPartition(entry.getValue().topic(), entry.getKey().partition()))
            .toList();
    MemberClient client = MemberClient.of(member);
    return new DescribedGroupMember()
        .setMemberId(member.id())
        .setClientId(client.id().orElse("consumer-" + member.id()))
        .setClientHost(client.host())
        .setMemberMetadata(ConsumerProtocolCodec.encodeSubscription(member.subscription().topics()))
        .setMemberAssignment(ConsumerProtocolCodec.encodeAssignment(owned));
  }
}
