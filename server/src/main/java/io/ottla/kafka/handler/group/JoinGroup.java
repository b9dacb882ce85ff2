package io.ottla.kafka.handler.group;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.wire.RequestBudget;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.consumer.kafka.GroupMembership.PendingReply;
import io.ottla.state.group.classic.ClassicRequest;
import io.ottla.state.group.classic.ClassicRequest.JoiningClient;
import io.ottla.state.group.classic.ClassicRequest.Protocol;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.group.classic.KafkaGroupReply;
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

/**
 * Handles JoinGroup. The response waits until all members have joined, and the request's memory is
 * released meanwhile, because all members of a group wait at once. Thread-safe.
 */
final class JoinGroup implements Handler<JoinGroupRequestData> {
  /** The first version in which a new member obtains its id before joining (KIP-394). */
  private static final short MEMBER_ID_REQUIRED_VERSION = 4;

  /** The first version in which the protocol name is nullable. */
  private static final short NULLABLE_PROTOCOL_VERSION = 7;

  /** The first version that can instruct the group leader to skip the assignment (KIP-814). */
  private static final short SKIP_ASSIGNMENT_VERSION = 9;

  /** Maximum stored length of a client id. */
  private static final int MAX_NAME_CHARS = 249;

  /**
   * The part of a client's request memory that a group's subscriptions may take. The response to
   * the leader holds them twice, as fields and in serialized form.
   */
  private static final int SUBSCRIPTION_SIXTEENTHS = 7;

  private final FullGroupLog fullGroups;

  JoinGroup(FullGroupLog fullGroups) {
    this.fullGroups = fullGroups;
  }

  @Override
  public Response handle(Call<JoinGroupRequestData> call) {
    short version = call.version();
    String group = call.body().groupId();
    String memberId = call.body().memberId();
    RequestBudget budget = call.budget();
    try {
      GroupErrors.requireCoordinator(call.broker(), group);
      ClassicRequest.Join request = toJoinRequest(call);
      String newMemberId = request.newMemberId();
      var pending =
          call.services()
              .groupMembership(call.permissions())
              .join(call.broker().cluster(), request);
      return new Response.Detached(
          () -> await(pending, version, budget, group, memberId, newMemberId));
    } catch (ServiceException e) {
      return errorResponse(version, GroupErrors.of(e.code()), memberId);
    }
  }

  private Response await(
      PendingReply<JoinResult> pending,
      short version,
      RequestBudget budget,
      String group,
      String memberId,
      String newMemberId)
      throws InterruptedException {
    try {
      KafkaGroupReply<JoinResult> reply = pending.await();
      fullGroups.report(group, reply);
      if (reply instanceof KafkaGroupReply.Ready(JoinResult joined)) {
        return successResponse(version, budget, joined);
      }
      Errors error = GroupErrors.ofReply(reply);
      return errorResponse(
          version, error, error == Errors.MEMBER_ID_REQUIRED ? newMemberId : memberId);
    } catch (ServiceException e) {
      return errorResponse(version, GroupErrors.of(e.code()), memberId);
    }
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
        protocols,
        call.budget().limitBytes() / 16 * SUBSCRIPTION_SIXTEENTHS);
  }

  /** Truncates a client id or instance id to the maximum stored length. */
  static String truncateName(String name) {
    return name.length() <= MAX_NAME_CHARS ? name : name.substring(0, MAX_NAME_CHARS);
  }

  /** Formats the client's address as Kafka does. */
  static String host(io.ottla.kafka.request.Client client) {
    return "/" + client.address().getHostAddress();
  }

  private static Response successResponse(short version, RequestBudget budget, JoinResult joined) {
    boolean isLeader = joined.leaderId().equals(joined.memberId());
    boolean skipAssignment = joined.skipAssignment() && isLeader;
    // Older versions have no skip flag, so keep the assignment by treating the leader as a
    // follower.
    boolean hideLeadership = skipAssignment && version < SKIP_ASSIGNMENT_VERSION;
    List<JoinGroupResponseMember> members = new ArrayList<>();
    if (!hideLeadership) {
      budget.reserveElements(joined.members().size());
      budget.reserve(
          joined.members().stream().mapToLong(peer -> peer.metadata().sizeBytes()).sum());
      joined
          .members()
          .forEach(peer ->
              members.add(
                  new JoinGroupResponseMember()
                      .setMemberId(peer.memberId())
                      .setGroupInstanceId(peer.instanceId().orElse(null))
                      .setMetadata(peer.metadata().toBytes())));
    }
    var response =
        new JoinGroupResponseData()
            .setGenerationId(joined.generation())
            .setProtocolType(joined.protocolType())
            .setProtocolName(joined.protocolName())
            .setLeader(hideLeadership ? "" : joined.leaderId())
            .setSkipAssignment(skipAssignment && !hideLeadership)
            .setMemberId(joined.memberId())
            .setMembers(members);
    return new Response.Ready(new JoinGroupResponse(response, version));
  }

  private static Response errorResponse(short version, Errors error, String memberId) {
    var response =
        new JoinGroupResponseData()
            .setErrorCode(error.code())
            .setProtocolName(version >= NULLABLE_PROTOCOL_VERSION ? null : "")
            .setMemberId(memberId);
    return new Response.Ready(new JoinGroupResponse(response, version));
  }
}
