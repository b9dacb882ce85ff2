package io.ottla.kafka.handler.group;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.group.classic.ClassicRequest;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import java.util.Optional;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.HeartbeatResponse;

/**
 * Handles Heartbeat, which keeps a member's session alive and signals when it must rejoin.
 * Stateless.
 */
final class Heartbeat implements Handler<HeartbeatRequestData> {
  @Override
  public Response handle(Call<HeartbeatRequestData> call) {
    HeartbeatRequestData body = call.body();
    Errors error =
        GroupErrors.checkCoordinator(call.broker(), body.groupId())
            .orElseGet(() -> heartbeat(call));
    return new Response.Ready(
        new HeartbeatResponse(new HeartbeatResponseData().setErrorCode(error.code())));
  }

  private static Errors heartbeat(Call<HeartbeatRequestData> call) {
    HeartbeatRequestData body = call.body();
    var request =
        new ClassicRequest.Heartbeat(
            body.groupId(),
            new RequestingMember(body.memberId(), Optional.ofNullable(body.groupInstanceId())),
            body.generationId());
    return GroupErrors.of(
        ServiceResult.of(
            () ->
                call.services()
                    .groupMembership(call.permissions())
                    .heartbeat(call.broker().cluster(), request)));
  }
}
