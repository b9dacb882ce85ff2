package io.ottla.kafka.handler.group;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.consumer.kafka.TopicPatterns;
import io.ottla.state.group.ConsumerCoordinator;
import io.ottla.state.group.ConsumerHeartbeatResult;
import io.ottla.state.group.ConsumerMetadata;
import io.ottla.state.group.ConsumerRequest;
import io.ottla.state.group.ServerAssignor;
import io.ottla.state.group.classic.KafkaGroupReply;
import io.ottla.state.group.model.TopicPartition;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData.Assignment;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData.TopicPartitions;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatResponse;

/**
 * Handles ConsumerGroupHeartbeat (KIP-848), with which members join, update their state and leave.
 * Thread-safe.
 */
final class ConsumerGroupHeartbeat implements Handler<ConsumerGroupHeartbeatRequestData> {
  private final FullGroupLog fullGroups;

  ConsumerGroupHeartbeat(FullGroupLog fullGroups) {
    this.fullGroups = fullGroups;
  }

  @Override
  public Response handle(Call<ConsumerGroupHeartbeatRequestData> call) {
    ConsumerGroupHeartbeatRequestData body = call.body();
    Optional<Errors> coordinatorError = GroupErrors.checkCoordinator(call.broker(), body.groupId());
    if (coordinatorError.isPresent()) {
      return errorResponse(coordinatorError.get(), coordinatorError.get().message());
    }
    if (body.memberEpoch() == ConsumerRequest.STATIC_LEAVE_EPOCH && body.instanceId() == null) {
      return errorResponse(Errors.INVALID_REQUEST, "only a static member can leave temporarily");
    }
    Optional<ServerAssignor> assignor =
        Optional.ofNullable(body.serverAssignor()).flatMap(ServerAssignor::named);
    if (body.serverAssignor() != null && assignor.isEmpty()) {
      return errorResponse(
          Errors.UNSUPPORTED_ASSIGNOR,
          "the server-side assignors are uniform and range; set group.protocol=classic to use a"
              + " client-side assignor");
    }
    String memberId = body.memberId().isEmpty() ? Uuid.randomUuid().toString() : body.memberId();
    ConsumerRequest request = toRequest(call, memberId, assignor);
    KafkaGroupReply<ConsumerHeartbeatResult> reply;
    try {
      reply =
          call.services()
              .groupMembership(call.permissions())
              .heartbeat(call.broker().cluster(), request);
    } catch (ServiceException e) {
      return errorResponse(errorOf(e.error()), e.error().detail());
    }
    fullGroups.report(body.groupId(), reply);
    if (!(reply instanceof KafkaGroupReply.Ready(ConsumerHeartbeatResult heartbeat))) {
      Errors error = GroupErrors.ofReply(reply);
      return errorResponse(error, error.message());
    }
    call.budget().reserveElements(heartbeat.assigned().map(Set::size).orElse(0));
    return new Response.Ready(
        new ConsumerGroupHeartbeatResponse(
            new ConsumerGroupHeartbeatResponseData()
                .setMemberId(memberId)
                .setMemberEpoch(heartbeat.epoch())
                .setHeartbeatIntervalMs(ConsumerCoordinator.HEARTBEAT_INTERVAL_MS)
                .setAssignment(
                    heartbeat.assigned().map(ConsumerGroupHeartbeat::toAssignment).orElse(null))));
  }

  private static ConsumerRequest toRequest(
      Call<ConsumerGroupHeartbeatRequestData> call,
      String memberId,
      Optional<ServerAssignor> assignor) {
    ConsumerGroupHeartbeatRequestData body = call.body();
    return new ConsumerRequest(
        body.groupId(),
        memberId,
        body.memberEpoch(),
        new ConsumerMetadata(
                JoinGroup.truncateName(call.client().id()),
                JoinGroup.host(call.client()),
                Optional.ofNullable(body.instanceId()),
                body.rebalanceTimeoutMs(),
                false)
            .withAssignor(assignor),
        Optional.ofNullable(body.subscribedTopicNames()),
        Optional.ofNullable(body.subscribedTopicRegex()),
        ConsumerRequest.ResolvedPattern.NONE,
        Optional.ofNullable(body.topicPartitions()).map(ConsumerGroupHeartbeat::ownedPartitions));
  }

  private static Errors errorOf(ServiceError failure) {
    if (failure.isInField(TopicPatterns.FIELD)) {
      return Errors.INVALID_REGULAR_EXPRESSION;
    }
    return failure.code() == ErrorCode.FORBIDDEN && failure.isInField("topic")
        ? Errors.TOPIC_AUTHORIZATION_FAILED
        : GroupErrors.of(failure.code());
  }

  private static Set<TopicPartition> ownedPartitions(
      List<ConsumerGroupHeartbeatRequestData.TopicPartitions> topics) {
    Set<TopicPartition> owned = new HashSet<>();
    for (var topic : topics) {
      Uuid id = topic.topicId();
      UUID topicId = new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits());
      topic.partitions().forEach(partition -> owned.add(new TopicPartition(topicId, partition)));
    }
    return owned;
  }

  private static Assignment toAssignment(Set<TopicPartition> assigned) {
    Map<UUID, List<Integer>> byTopic = new TreeMap<>();
    assigned.forEach(partition ->
        byTopic
            .computeIfAbsent(partition.topicId(), _ -> new ArrayList<>())
            .add(partition.partition()));
    List<TopicPartitions> topics = new ArrayList<>();
    byTopic.forEach((id, partitions) ->
        topics.add(
            new TopicPartitions()
                .setTopicId(TopicNames.toKafkaUuid(id))
                .setPartitions(partitions)));
    return new Assignment().setTopicPartitions(topics);
  }

  private static Response errorResponse(Errors error, String message) {
    return new Response.Ready(
        new ConsumerGroupHeartbeatResponse(
            new ConsumerGroupHeartbeatResponseData()
                .setErrorCode(error.code())
                .setErrorMessage(message)));
  }
}
