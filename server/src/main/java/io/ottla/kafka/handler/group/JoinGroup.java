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

/** Lets a client join a group. The answer comes when all members have joined. Stateless. */
final class JoinGroup implements Handler<JoinGroupRequestData> {
  /** The first version whose clients can be given an id before they join. */
  private static final short ID_FIRST = 4;

  /** The first version in which the name of the protocol may be absent. */
  private static final short NO_PROTOCOL = 7;

  /** The first version in which a leader can be told to leave the assignment as it is. */
  private static final short SKIPS_ASSIGNMENT = 9;

  /** The longest name of a client that is kept. */
  private static final int MOST_NAME_CHARS = 249;

  @Override
  public Response handle(Call<JoinGroupRequestData> call) throws InterruptedException {
    JoinGroupRequestData asked = call.body();
    Optional<Errors> elsewhere = GroupErrors.elsewhere(call.seat(), asked.groupId());
    if (elsewhere.isPresent()) {
      return new Response.Ready(
          new JoinGroupResponse(refused(call, elsewhere.get(), asked.memberId()), call.version()));
    }
    ClassicRequest.Join request = request(call);
    var answer =
        call.useCases().groupMembership(call.rights()).join(call.seat().cluster(), request);
    return new Response.Ready(
        new JoinGroupResponse(
            GroupErrors.value(answer)
                .map(joined -> joined(call, joined))
                .orElseGet(
                    () -> {
                      Errors error = GroupErrors.of(answer);
                      boolean getsId = error == Errors.MEMBER_ID_REQUIRED;
                      return refused(
                          call, error, getsId ? request.newMemberId() : asked.memberId());
                    }),
            call.version()));
  }

  private static ClassicRequest.Join request(Call<JoinGroupRequestData> call) {
    JoinGroupRequestData asked = call.body();
    Optional<String> instance = Optional.ofNullable(asked.groupInstanceId());
    String client = cut(call.client().id());
    List<Protocol> protocols = new ArrayList<>();
    for (var protocol : asked.protocols()) {
      protocols.add(
          new Protocol(
              protocol.name(),
              ByteBuffer.wrap(protocol.metadata()),
              ConsumerBytes.topics(asked.protocolType(), protocol.metadata())));
    }
    // Version 0 has one time for both.
    int rebalanceMs =
        asked.rebalanceTimeoutMs() < 0 ? asked.sessionTimeoutMs() : asked.rebalanceTimeoutMs();
    return new ClassicRequest.Join(
        asked.groupId(),
        new RequestingMember(asked.memberId(), instance),
        cut(instance.orElse(client)) + "-" + UUID.randomUUID(),
        call.version() >= ID_FIRST,
        new JoiningClient(client, host(call.client()), asked.sessionTimeoutMs(), rebalanceMs),
        asked.protocolType(),
        protocols);
  }

  /** Returns a client's name, without the end of one that is too long. */
  static String cut(String name) {
    return name.length() <= MOST_NAME_CHARS ? name : name.substring(0, MOST_NAME_CHARS);
  }

  /** Returns the address of a client as Kafka's tools show it. */
  static String host(io.ottla.kafka.request.Client client) {
    return "/" + client.address().getHostAddress();
  }

  private static JoinGroupResponseData joined(Call<JoinGroupRequestData> call, JoinResult joined) {
    boolean isLeader = joined.leaderId().equals(joined.memberId());
    boolean skips = joined.skipAssignment() && isLeader;
    // An older leader that must leave the assignment as it is does not learn that it leads.
    boolean isHidden = skips && call.version() < SKIPS_ASSIGNMENT;
    List<JoinGroupResponseMember> members = new ArrayList<>();
    if (!isHidden) {
      joined
          .members()
          .forEach(
              peer ->
                  members.add(
                      new JoinGroupResponseMember()
                          .setMemberId(peer.memberId())
                          .setGroupInstanceId(peer.instanceId().orElse(null))
                          .setMetadata(ConsumerBytes.copy(peer.metadata()))));
    }
    return new JoinGroupResponseData()
        .setGenerationId(joined.generation())
        .setProtocolType(joined.protocolType())
        .setProtocolName(joined.protocolName())
        .setLeader(isHidden ? "" : joined.leaderId())
        .setSkipAssignment(skips && !isHidden)
        .setMemberId(joined.memberId())
        .setMembers(members);
  }

  private static JoinGroupResponseData refused(
      Call<JoinGroupRequestData> call, Errors error, String memberId) {
    return new JoinGroupResponseData()
        .setErrorCode(error.code())
        .setProtocolName(call.version() >= NO_PROTOCOL ? null : "")
        .setMemberId(memberId);
  }
}
