package io.ottla.kafka.handler.group;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.wire.RequestBudget;
import io.ottla.state.group.classic.ClassicRequest;
import io.ottla.state.group.classic.ClassicRequest.Assignment;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.group.classic.KafkaGroupReply;
import io.ottla.state.group.classic.KafkaGroupReply.SyncResult;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.requests.SyncGroupResponse;

/**
 * Handles SyncGroup. Blocks until the group leader has provided the member's assignment.
 * Thread-safe.
 */
final class SyncGroup implements Handler<SyncGroupRequestData> {
  private final FullGroupLog fullGroups;

  SyncGroup(FullGroupLog fullGroups) {
    this.fullGroups = fullGroups;
  }

  @Override
  public Response handle(Call<SyncGroupRequestData> call) throws InterruptedException {
    SyncGroupRequestData body = call.body();
    GroupErrors.requireCoordinator(call.broker(), body.groupId());
    Map<String, Assignment> assignments = new HashMap<>();
    for (var entry : body.assignments()) {
      var partitions = ConsumerProtocolCodec.decodePartitions(entry.assignment(), call.budget());
      assignments.put(
          entry.memberId(), new Assignment(ByteBuffer.wrap(entry.assignment()), partitions));
    }
    var request =
        new ClassicRequest.Sync(
            body.groupId(),
            new RequestingMember(body.memberId(), Optional.ofNullable(body.groupInstanceId())),
            body.generationId(),
            Optional.ofNullable(body.protocolType()),
            Optional.ofNullable(body.protocolName()),
            assignments);
    var reply =
        call.services().groupMembership(call.permissions()).sync(call.broker().cluster(), request);
    fullGroups.report(body.groupId(), reply);
    return new Response.Ready(
        new SyncGroupResponse(
            reply instanceof KafkaGroupReply.Ready(SyncResult synced)
                ? successResponse(synced, call.budget())
                : new SyncGroupResponseData().setErrorCode(GroupErrors.ofReply(reply).code())));
  }

  private static SyncGroupResponseData successResponse(SyncResult synced, RequestBudget budget) {
    budget.reserve(synced.assignment().remaining());
    // A member without partitions has a zero-length assignment, which some clients cannot parse.
    boolean isEmpty =
        !synced.assignment().hasRemaining()
            && synced.protocolType().equals(ConsumerProtocolCodec.PROTOCOL_TYPE);
    return new SyncGroupResponseData()
        .setProtocolType(synced.protocolType())
        .setProtocolName(synced.protocolName())
        .setAssignment(
            isEmpty
                ? ConsumerProtocolCodec.encodeAssignment(List.of())
                : ConsumerProtocolCodec.toArray(synced.assignment()));
  }
}
