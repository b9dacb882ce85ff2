package io.ottla.kafka.handler.group;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.state.group.classic.ClassicRequest;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.group.classic.KafkaGroupError;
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

/** Removes members from their group, each with a result of its own. Stateless. */
final class LeaveGroup implements Handler<LeaveGroupRequestData> {
  /** The first version that names several members. */
  private static final short BATCHED = 3;

  @Override
  public Response handle(Call<LeaveGroupRequestData> call) {
    LeaveGroupRequestData asked = call.body();
    boolean isBatched = call.version() >= BATCHED;
    List<MemberIdentity> members =
        isBatched ? asked.members() : List.of(new MemberIdentity().setMemberId(asked.memberId()));
    Optional<Errors> elsewhere = GroupErrors.elsewhere(call.seat(), asked.groupId());
    if (elsewhere.isPresent()) {
      return new Response.Ready(
          new LeaveGroupResponse(
              new LeaveGroupResponseData().setErrorCode(elsewhere.get().code())));
    }
    var request =
        new ClassicRequest.Leave(
            asked.groupId(),
            members.stream()
                .map(
                    m ->
                        new RequestingMember(
                            m.memberId(), Optional.ofNullable(m.groupInstanceId())))
                .toList());
    var answer =
        call.useCases().groupMembership(call.rights()).leave(call.seat().cluster(), request);
    Errors error = GroupErrors.of(answer);
    List<Optional<KafkaGroupError>> results =
        GroupErrors.value(answer).map(LeaveResult::results).orElse(List.of());
    if (!isBatched) {
      Errors one = results.isEmpty() ? error : error(results.getFirst());
      return new Response.Ready(
          new LeaveGroupResponse(new LeaveGroupResponseData().setErrorCode(one.code())));
    }
    List<MemberResponse> responses = new ArrayList<>();
    for (int i = 0; i < results.size(); i++) {
      responses.add(
          new MemberResponse()
              .setMemberId(members.get(i).memberId())
              .setGroupInstanceId(members.get(i).groupInstanceId())
              .setErrorCode(error(results.get(i)).code()));
    }
    return new Response.Ready(
        new LeaveGroupResponse(
            new LeaveGroupResponseData().setErrorCode(error.code()).setMembers(responses)));
  }

  private static Errors error(Optional<KafkaGroupError> result) {
    return result.map(GroupErrors::of).orElse(Errors.NONE);
  }
}
