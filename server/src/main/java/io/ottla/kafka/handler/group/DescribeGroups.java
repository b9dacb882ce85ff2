package io.ottla.kafka.handler.group;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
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
 * Describes groups with their members. Members that poll over HTTP look like Kafka's, so that tools
 * show their partitions. Stateless.
 */
final class DescribeGroups implements Handler<DescribeGroupsRequestData> {
  /** The first version with an error for a group that does not exist. Older ones call it dead. */
  private static final short NOT_FOUND = 6;

  @Override
  public Response handle(Call<DescribeGroupsRequestData> call) {
    return new Response.Ready(
        new DescribeGroupsResponse(
            new DescribeGroupsResponseData()
                .setGroups(
                    call.body().groups().stream()
                        .distinct()
                        .map(name -> describe(call, name))
                        .toList())));
  }

  private static DescribedGroup describe(Call<DescribeGroupsRequestData> call, String name) {
    Optional<Errors> elsewhere = GroupErrors.elsewhere(call.seat(), name);
    if (elsewhere.isPresent()) {
      return new DescribedGroup().setGroupId(name).setErrorCode(elsewhere.get().code());
    }
    var answer =
        call.useCases().coordinatedGroups(call.rights()).describe(call.seat().cluster(), name);
    return switch (answer) {
      case ServiceResult.Ok<CoordinatedGroup>(CoordinatedGroup group) ->
          describe(group)
              .setAuthorizedOperations(
                  GroupOperations.of(
                      call.seat(), call.client(), name, call.body().includeAuthorizedOperations()));
      case ServiceResult.Rejected<CoordinatedGroup>(ServiceError refusal) -> {
        boolean isDead = refusal.code() == ErrorCode.GROUP_NOT_FOUND && call.version() < NOT_FOUND;
        Errors error = isDead ? Errors.NONE : GroupErrors.of(refusal.code());
        yield new DescribedGroup()
            .setGroupId(name)
            .setErrorCode(error.code())
            .setErrorMessage(call.version() < NOT_FOUND ? null : refusal.detail())
            .setGroupState("Dead");
      }
    };
  }

  private static DescribedGroup describe(CoordinatedGroup group) {
    DescribedGroup described =
        new DescribedGroup()
            .setGroupId(group.persisted().name())
            .setGroupState(GroupStates.state(group))
            .setProtocolType(GroupStates.protocolType(group));
    return group
        .classic()
        .map(
            classic ->
                described
                    .setProtocolData(classic.protocolName())
                    .setMembers(classic.members().stream().map(DescribeGroups::member).toList()))
        .orElseGet(
            () ->
                described
                    .setProtocolData("ottla")
                    .setMembers(
                        group.persisted().members().values().stream()
                            .filter(Member::active)
                            .map(DescribeGroups::member)
                            .toList()));
  }

  private static DescribedGroupMember member(ClassicDescription.DescribedMember member) {
    return new DescribedGroupMember()
        .setMemberId(member.memberId())
        .setGroupInstanceId(member.instanceId().orElse(null))
        .setClientId(member.clientId())
        .setClientHost(member.host())
        .setMemberMetadata(ConsumerBytes.copy(member.metadata()))
        .setMemberAssignment(ConsumerBytes.copy(member.assignment()));
  }

  private static DescribedGroupMember member(Member member) {
    List<NamedTopicPartition> owned =
        member.owned().entrySet().stream()
            .map(one -> new NamedTopicPartition(one.getValue().topic(), one.getKey().partition()))
            .toList();
    MemberClient client = MemberClient.of(member);
    return new DescribedGroupMember()
        .setMemberId(member.id())
        .setClientId(client.id().orElse("consumer-" + member.id()))
        .setClientHost(client.host())
        .setMemberMetadata(ConsumerBytes.subscription(member.subscription().topics()))
        .setMemberAssignment(ConsumerBytes.assignment(owned));
  }
}
