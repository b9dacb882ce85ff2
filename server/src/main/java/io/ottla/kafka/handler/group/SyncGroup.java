package io.ottla.kafka.handler.group;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.state.group.classic.ClassicRequest;
import io.ottla.state.group.classic.ClassicRequest.Assignment;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.group.classic.KafkaGroupReply.SyncResult;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.SyncGroupResponse;

/** Gives a member its assignment, as soon as the leader of the group has made it. Stateless. */
final class SyncGroup implements Handler<SyncGroupRequestData> {
  @Override
  public Response handle(Call<SyncGroupRequestData> call) throws InterruptedException {
    SyncGroupRequestData asked = call.body();
    Optional<Errors> elsewhere = GroupErrors.elsewhere(call.seat(), asked.groupId());
    if (elsewhere.isPresent()) {
      return new Response.Ready(
          new SyncGroupResponse(new SyncGroupResponseData().setErrorCode(elsewhere.get().code())));
    }
    Map<String, Assignment> assignments = new HashMap<>();
    asked
        .assignments()
        .forEach(
            one ->
                assignments.put(
                    one.memberId(),
                    new Assignment(
                        ByteBuffer.wrap(one.assignment()),
                        ConsumerBytes.partitions(one.assignment()))));
    var request =
        new ClassicRequest.Sync(
            asked.groupId(),
            new RequestingMember(asked.memberId(), Optional.ofNullable(asked.groupInstanceId())),
            asked.generationId(),
            Optional.ofNullable(asked.protocolType()),
            Optional.ofNullable(asked.protocolName()),
            assignments);
    var answer =
        call.useCases().groupMembership(call.rights()).sync(call.seat().cluster(), request);
    return new Response.Ready(
        new SyncGroupResponse(
            GroupErrors.value(answer)
                .map(SyncGroup::synced)
                .orElseGet(
                    () ->
                        new SyncGroupResponseData().setErrorCode(GroupErrors.of(answer).code()))));
  }

  private static SyncGroupResponseData synced(SyncResult synced) {
    // Some clients cannot read an assignment of no bytes, which a member without partitions has.
    boolean isAbsent =
        !synced.assignment().hasRemaining() && synced.protocolType().equals(ConsumerBytes.CONSUMER);
    return new SyncGroupResponseData()
        .setProtocolType(synced.protocolType())
        .setProtocolName(synced.protocolName())
        .setAssignment(
            isAbsent
                ? ConsumerBytes.assignment(List.of())
                : ConsumerBytes.copy(synced.assignment()));
  }
}
