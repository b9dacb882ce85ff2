package io.ottla.kafka.handler.group;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.state.group.classic.ClassicRequest;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import java.util.Optional;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.requests.HeartbeatResponse;

/**
 * Handles Heartbeat, which keeps a member's session alive and signals when it must rejoin.
 * Stateless.
 */
final class Heartbeat implements Handler<HeartbeatRequestData> {
  @Override
  public Response handle(Call<HeartbeatRequestData> call) {
    HeartbeatRequestData body = call.body();
    GroupErrors.requireCoordinator(call.broker(), body.groupId());
    var member = new RequestingMember(body.memberId(), Optional.ofNullable(body.groupInstanceId()));
    var request = new ClassicRequest.Heartbeat(body.groupId(), member, body.generationId());
    var reply =
        call.services()
            .groupMembership(call.permissions())
            .heartbeat(call.broker().cluster(), request);
    return new Response.Ready(
        new HeartbeatResponse(
            new HeartbeatResponseData().setErrorCode(GroupErrors.ofReply(reply).code())));
  }
}
