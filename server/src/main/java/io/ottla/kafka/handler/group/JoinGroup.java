package io.ottla.kafka.handler.group;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.state.group.classic.ClassicRequest;
import io.ottla.state.group.classic.ClassicRequest.JoiningClient;
import io.ottla.state.group.classic.ClassicRequest.Protocol;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.group.classic.KafkaGroupReply.JoinResult;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData.JoinGroupResponseMember;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.JoinGroupResponse;

/** Handles JoinGroup. Blocks until all members have joined. Stateless. */
final class JoinGroup implements Handler<JoinGroupRequestData> {
  /** The first version in which a new member obtains its id before joining (KIP-394). */
  private static final short MEMBER_ID_REQUIRED_VERSION = 4;

  /** The first version in which the protocol name is nullable. */
  private static final short NULLABLE_PROTOCOL_VERSION = 7;

  /** The first version that can instruct the group leader to skip the assignment (KIP-814). */
  private static final short SKIP_ASSIGNMENT_VERSION = 9;

  /** Maximum stored length of a client id. */
  private static final int MAX_NAME_CHARS = 249;

  @Override
  public Response handle(Call<JoinGroupRequestData> call) throws InterruptedException {
    JoinGroupRequestData body = call.body();
    Optional<Errors> coordinatorError = GroupErrors.checkCoordinator(call.broker(), body.groupId());
    if (coordinatorError.isPresent()) {
      return new Response.Ready(
          new JoinGroupResponse(
              errorResponse(call, coordinatorError.get(), body.memberId()), call.version()));
    }
    ClassicRequest.Join request = toJoinRequest(call);
    var result =
        call.services().groupMembership(call.permissions()).join(call.broker().cluster(), request);
    return new Response.Ready(
        new JoinGroupResponse(
            GroupErrors.value(result)
                .map(joined -> successResponse(call, joined))
                .orElseGet(
                    () -> {
                      Errors error = GroupErrors.of(result);
                      boolean needsMemberId = error == Errors.MEMBER_ID_REQUIRED;
                      return errorResponse(
                          call, error, needsMemberId ? request.newMemberId() : body.memberId());
                    }),
            call.version()));
  }

  private static ClassicRequest.Join toJoinRequest(Call<JoinGroupRequestData> call) {
    JoinGroupRequestData body = call.body();
    Optional<String> instanceId = Optional.ofNullable(body.groupInstanceId());
    String clientId = truncateName(call.client().id());
    List<Protocol> protocols = new ArrayList<>();
    for (var protocol : body.protocols()) {
      protocols.add(
          new Protocol(
              protocol.name(),
              ByteBuffer.wrap(protocol.metadata()),
              ConsumerProtocolCodec.decodeTopics(
                  body.protocolType(), protocol.metadata(), call.budget())));
    }
    // Version 0 has no rebalance timeout, and uses the session timeout instead.
    int rebalanceTimeoutMs =
        body.rebalanceTimeoutMs() < 0 ? body.sessionTimeoutMs() : body.rebalanceTimeoutMs();
    return new ClassicRequest.Join(
        body.groupId(),
        new RequestingMember(body.memberId(), instanceId),
        truncateName(instanceId.orElse(clientId)) + "-" + UUID.randomUUID(),
        call.version() >= MEMBER_ID_REQUIRED_VERSION,
        new JoiningClient(
            clientId, host(call.client()), body.sessionTimeoutMs(), rebalanceTimeoutMs),
        body.protocolType(),
        protocols);
  }

  /** Truncates a client id or instance id to the maximum stored length. */
  static String truncateName(String name) {
    return name.length() <= MAX_NAME_CHARS ? name : name.substring(0, MAX_NAME_CHARS);
  }

  /** Formats the client's address as Kafka does. */
  static String host(io.ottla.kafka.request.Client client) {
    return "/" + client.address().getHostAddress();
  }

  private static JoinGroupResponseData successResponse(
      Call<JoinGroupRequestData> call, JoinResult joined) {
    boolean isLeader = joined.leaderId().equals(joined.memberId());
    boolean skipAssignment = joined.skipAssignment() && isLeader;
    // Older versions have no skip flag, so keep the assignment by treating the leader as a
    // follower.
    boolean hideLeadership = skipAssignment && call.version() < SKIP_ASSIGNMENT_VERSION;
    List<JoinGroupResponseMember> members = new ArrayList<>();
    if (!hideLeadership) {
      call.budget().reserveElements(joined.members().size());
      joined.members().forEach(peer -> call.budget().reserve(peer.metadata().remaining()));
      joined
          .members()
          .forEach(
              peer ->
                  members.add(
                      new JoinGroupResponseMember()
                          .setMemberId(peer.memberId())
                          .setGroupInstanceId(peer.instanceId().orElse(null))
                          .setMetadata(ConsumerProtocolCodec.toArray(peer.metadata()))));
    }
    return new JoinGroupResponseData()
        .setGenerationId(joined.generation())
        .setProtocolType(joined.protocolType())
        .setProtocolName(joined.protocolName())
        .setLeader(hideLeadership ? "" : joined.leaderId())
        .setSkipAssignment(skipAssignment && !hideLeadership)
        .setMemberId(joined.memberId())
        .setMembers(members);
  }

  private static JoinGroupResponseData errorResponse(
      Call<JoinGroupRequestData> call, Errors error, String memberId) {
    return new JoinGroupResponseData()
        .setErrorCode(error.code())
        .setProtocolName(call.version() >= NULLABLE_PROTOCOL_VERSION ? null : "")
        .setMemberId(memberId);
  }
}
