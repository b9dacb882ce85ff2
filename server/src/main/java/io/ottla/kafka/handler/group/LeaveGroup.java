package io.ottla.kafka.handler.group;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.state.group.classic.ClassicRequest;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.group.classic.KafkaGroupError;
import io.ottla.state.group.classic.KafkaGroupReply;
import io.ottla.state.group.classic.KafkaGroupReply.LeaveResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupResponseData.MemberResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.LeaveGroupResponse;

/** Handles LeaveGroup, with a separate result for each member. Stateless. */
final class LeaveGroup implements Handler<LeaveGroupRequestData> {
  /** The first version that can remove multiple members. */
  private static final short BATCHED_VERSION = 3;

  @Override
  public Response handle(Call<LeaveGroupRequestData> call) {
    LeaveGroupRequestData body = call.body();
    boolean isBatched = call.version() >= BATCHED_VERSION;
    List<MemberIdentity> members =
        isBatched ? body.members() : List.of(new MemberIdentity().setMemberId(body.memberId()));
    GroupErrors.requireCoordinator(call.broker(), body.groupId());
    var request =
        new ClassicRequest.Leave(
            body.groupId(),
            members.stream()
                .map(m ->
                    new RequestingMember(m.memberId(), Optional.ofNullable(m.groupInstanceId())))
                .toList());
    var reply =
        call.services().groupMembership(call.permissions()).leave(call.broker().cluster(), request);
    Errors error = GroupErrors.ofReply(reply);
    List<Optional<KafkaGroupError>> results =
        reply instanceof KafkaGroupReply.Ready(LeaveResult left) ? left.results() : List.of();
    if (!isBatched) {
      Errors memberError = results.isEmpty() ? error : errorOf(results.getFirst());
      return new Response.Ready(
          new LeaveGroupResponse(new LeaveGroupResponseData().setErrorCode(memberError.code())));
    }
    List<MemberResponse> responses = new ArrayList<>();
    for (int i = 0; i < results.size(); i++) {
      responses.add(
          new MemberResponse()
              .setMemberId(members.get(i).memberId())
              .setGroupInstanceId(members.get(i).groupInstanceId())
              .setErrorCode(errorOf(results.get(i)).code()));
    }
    return new Response.Ready(
        new LeaveGroupResponse(
            new LeaveGroupResponseData().setErrorCode(error.code()).setMembers(responses)));
  }

  private static Errors errorOf(Optional<KafkaGroupError> result) {
    return result.map(GroupErrors::of).orElse(Errors.NONE);
  }
}
