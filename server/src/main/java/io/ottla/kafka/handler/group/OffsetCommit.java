package io.ottla.kafka.handler.group;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.kafka.GroupOffsets.CommitOutcome;
import io.ottla.service.consumer.kafka.GroupOffsets.KafkaCommit;
import io.ottla.service.consumer.kafka.GroupOffsets.KafkaCommitRequest;
import io.ottla.state.group.classic.ClassicRequest.NamedTopicPartition;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponsePartition;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.OffsetCommitResponse;

/** Commits offsets of a member, or of a client that is alone. Stateless. */
final class OffsetCommit implements Handler<OffsetCommitRequestData> {
  /** The first version that tells an unknown group from a former generation. */
  private static final short UNKNOWN_GROUP = 9;

  /** The first version that has ids of topics in the place of their names. */
  static final short TOPIC_IDS = 10;

  @Override
  public Response handle(Call<OffsetCommitRequestData> call) {
    OffsetCommitRequestData asked = call.body();
    Optional<Errors> elsewhere = GroupErrors.elsewhere(call.seat(), asked.groupId());
    if (elsewhere.isPresent()) {
      return answer(asked, _ -> elsewhere.get());
    }
    TopicNames names = new TopicNames(call.seat().cluster(), call.version() >= TOPIC_IDS);
    List<KafkaCommit> commits = new ArrayList<>();
    for (var topic : asked.topics()) {
      String name = names.name(topic.name(), topic.topicId());
      for (var partition : topic.partitions()) {
        String metadata = partition.committedMetadata();
        commits.add(
            new KafkaCommit(
                new NamedTopicPartition(name, partition.partitionIndex()),
                partition.committedOffset(),
                partition.committedLeaderEpoch(),
                metadata == null ? "" : metadata));
      }
    }
    var caller =
        new RequestingMember(asked.memberId(), Optional.ofNullable(asked.groupInstanceId()));
    var request =
        new KafkaCommitRequest(asked.groupId(), caller, asked.generationIdOrMemberEpoch(), commits);
    return switch (call.useCases().groupOffsets(call.rights()).commit(names.cluster(), request)) {
      case ServiceResult.Rejected<CommitOutcome>(ServiceError refusal) ->
          answer(asked, _ -> GroupErrors.of(refusal.code()));
      case ServiceResult.Ok<CommitOutcome>(CommitOutcome outcome) -> {
        Errors error = GroupErrors.ofReply(outcome.reply());
        boolean isOld = error == Errors.GROUP_ID_NOT_FOUND && call.version() < UNKNOWN_GROUP;
        Errors all = isOld ? Errors.ILLEGAL_GENERATION : error;
        yield answer(
            asked, i -> all == Errors.NONE ? of(outcome.errors().get(i), names.byId()) : all);
      }
    };
  }

  /** Returns the error for one offset that was not committed. */
  static Errors of(Optional<ErrorCode> refusal, boolean byId) {
    if (refusal.isEmpty()) {
      return Errors.NONE;
    }
    return switch (refusal.get()) {
      case FORBIDDEN -> Errors.TOPIC_AUTHORIZATION_FAILED;
      case INVALID_REQUEST -> Errors.OFFSET_METADATA_TOO_LARGE;
      case GROUP_ACTIVE -> Errors.GROUP_SUBSCRIBED_TO_TOPIC;
      case TOPIC_NOT_FOUND -> byId ? Errors.UNKNOWN_TOPIC_ID : Errors.UNKNOWN_TOPIC_OR_PARTITION;
      default -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
    };
  }

  /** Answers every partition of the request, whose errors are given by their places in it. */
  private static Response answer(OffsetCommitRequestData asked, IntFunction<Errors> errors) {
    List<OffsetCommitResponseTopic> topics = new ArrayList<>();
    int i = 0;
    for (var topic : asked.topics()) {
      List<OffsetCommitResponsePartition> partitions = new ArrayList<>();
      for (var partition : topic.partitions()) {
        partitions.add(
            new OffsetCommitResponsePartition()
                .setPartitionIndex(partition.partitionIndex())
                .setErrorCode(errors.apply(i).code()));
        i++;
      }
      topics.add(
          new OffsetCommitResponseTopic()
              .setName(topic.name())
              .setTopicId(topic.topicId())
              .setPartitions(partitions));
    }
    return new Response.Ready(
        new OffsetCommitResponse(new OffsetCommitResponseData().setTopics(topics)));
  }
}
