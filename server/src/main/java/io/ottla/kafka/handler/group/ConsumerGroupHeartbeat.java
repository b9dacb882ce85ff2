package io.ottla.kafka.handler.group;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.kafka.TopicPatterns;
import io.ottla.state.group.ConsumerCoordinator;
import io.ottla.state.group.ConsumerHeartbeatResult;
import io.ottla.state.group.ConsumerMetadata;
import io.ottla.state.group.ConsumerRequest;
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
 * Answers the members of the consumer protocol (KIP-848), which join, change and leave by their
 * heartbeats. Other assignors than one are refused. Stateless.
 */
final class ConsumerGroupHeartbeat implements Handler<ConsumerGroupHeartbeatRequestData> {
  /** The name of the only way in which the server spreads partitions over members. */
  static final String ASSIGNOR = "uniform";

  @Override
  public Response handle(Call<ConsumerGroupHeartbeatRequestData> call) {
    ConsumerGroupHeartbeatRequestData asked = call.body();
    Optional<Errors> elsewhere = GroupErrors.elsewhere(call.seat(), asked.groupId());
    if (elsewhere.isPresent()) {
      return refused(elsewhere.get(), elsewhere.get().message());
    }
    String assignor = asked.serverAssignor();
    if (assignor != null && !assignor.equals(ASSIGNOR)) {
      return refused(
          Errors.UNSUPPORTED_ASSIGNOR,
          "the server's only assignor is %s; group.protocol=classic has the client's own ones"
              .formatted(ASSIGNOR));
    }
    String memberId = asked.memberId().isEmpty() ? Uuid.randomUuid().toString() : asked.memberId();
    var request =
        new ConsumerRequest(
            asked.groupId(),
            memberId,
            asked.memberEpoch(),
            new ConsumerMetadata(
                JoinGroup.cut(call.client().id()),
                JoinGroup.host(call.client()),
                Optional.ofNullable(asked.instanceId()),
                asked.rebalanceTimeoutMs(),
                false),
            Optional.ofNullable(asked.subscribedTopicNames()),
            Optional.ofNullable(asked.subscribedTopicRegex()),
            ConsumerRequest.ResolvedPattern.NONE,
            Optional.ofNullable(asked.topicPartitions()).map(ConsumerGroupHeartbeat::owned));
    var answer =
        call.useCases().groupMembership(call.rights()).heartbeat(call.seat().cluster(), request);
    if (answer instanceof ServiceResult.Rejected<?>(ServiceError refusal)) {
      return refused(error(refusal), refusal.detail());
    }
    Optional<ConsumerHeartbeatResult> place = GroupErrors.value(answer);
    if (place.isEmpty()) {
      Errors error = GroupErrors.of(answer);
      return refused(error, error.message());
    }
    return new Response.Ready(
        new ConsumerGroupHeartbeatResponse(
            new ConsumerGroupHeartbeatResponseData()
                .setMemberId(memberId)
                .setMemberEpoch(place.get().epoch())
                .setHeartbeatIntervalMs(ConsumerCoordinator.HEARTBEAT_INTERVAL_MS)
                .setAssignment(
                    place.get().assigned().map(ConsumerGroupHeartbeat::of).orElse(null))));
  }

  private static Errors error(ServiceError refusal) {
    if (refusal.isInField(TopicPatterns.FIELD)) {
      return Errors.INVALID_REGULAR_EXPRESSION;
    }
    return refusal.code() == ErrorCode.FORBIDDEN && refusal.isInField("topic")
        ? Errors.TOPIC_AUTHORIZATION_FAILED
        : GroupErrors.of(refusal.code());
  }

  private static Set<TopicPartition> owned(
      List<ConsumerGroupHeartbeatRequestData.TopicPartitions> topics) {
    Set<TopicPartition> owned = new HashSet<>();
    for (var topic : topics) {
      Uuid id = topic.topicId();
      UUID known = new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits());
      topic.partitions().forEach(partition -> owned.add(new TopicPartition(known, partition)));
    }
    return owned;
  }

  private static Assignment of(Set<TopicPartition> assigned) {
    Map<UUID, List<Integer>> byTopic = new TreeMap<>();
    assigned.forEach(
        one -> byTopic.computeIfAbsent(one.topicId(), _ -> new ArrayList<>()).add(one.partition()));
    List<TopicPartitions> topics = new ArrayList<>();
    byTopic.forEach(
        (id, partitions) ->
            topics.add(
                new TopicPartitions().setTopicId(TopicNames.uuid(id)).setPartitions(partitions)));
    return new Assignment().setTopicPartitions(topics);
  }

  private static Response refused(Errors error, String message) {
    return new Response.Ready(
        new ConsumerGroupHeartbeatResponse(
            new ConsumerGroupHeartbeatResponseData()
                .setErrorCode(error.code())
                .setErrorMessage(message)));
  }
}
