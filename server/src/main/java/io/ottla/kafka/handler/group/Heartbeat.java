package io.ottla.kafka.handler.group;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.state.group.classic.ClassicRequest;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import java.util.Optional;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.HeartbeatResponse;

/** Keeps a member's session alive, and tells the member when to join again. Stateless. */
final class Heartbeat implements Handler<HeartbeatRequestData> {
  @Override
  public Response handle(Call<HeartbeatRequestData> call) {
    HeartbeatRequestData asked = call.body();
    Errors error =
        GroupErrors.elsewhere(call.seat(), asked.groupId()).orElseGet(() -> heartbeat(call));
    return new Response.Ready(
        new HeartbeatResponse(new HeartbeatResponseData().setErrorCode(error.code())));
  }

  private static Errors heartbeat(Call<HeartbeatRequestData> call) {
    HeartbeatRequestData asked = call.body();
    var request =
        new ClassicRequest.Heartbeat(
            asked.groupId(),
            new RequestingMember(asked.memberId(), Optional.ofNullable(asked.groupInstanceId())),
            asked.generationId());
    return GroupErrors.of(
        call.useCases().groupMembership(call.rights()).heartbeat(call.seat().cluster(), request));
  }
}
