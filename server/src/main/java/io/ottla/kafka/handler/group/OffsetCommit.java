package io.ottla.kafka.handler.group;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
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

/** Handles OffsetCommit for group members and standalone consumers. Stateless. */
final class OffsetCommit implements Handler<OffsetCommitRequestData> {
  /** The first version that distinguishes an unknown group from a stale generation. */
  private static final short GROUP_NOT_FOUND_VERSION = 9;

  /** The first version that identifies topics by id instead of by name. */
  static final short TOPIC_ID_VERSION = 10;

  @Override
  public Response handle(Call<OffsetCommitRequestData> call) {
    OffsetCommitRequestData body = call.body();
    Optional<Errors> coordinatorError = GroupErrors.checkCoordinator(call.broker(), body.groupId());
    if (coordinatorError.isPresent()) {
      return buildResponse(body, _ -> coordinatorError.get());
    }
    TopicNames names = new TopicNames(call.broker().cluster(), call.version() >= TOPIC_ID_VERSION);
    List<KafkaCommit> commits = new ArrayList<>();
    for (var topic : body.topics()) {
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
    var member = new RequestingMember(body.memberId(), Optional.ofNullable(body.groupInstanceId()));
    var request =
        new KafkaCommitRequest(body.groupId(), member, body.generationIdOrMemberEpoch(), commits);
    CommitOutcome outcome;
    try {
      outcome = call.services().groupOffsets(call.permissions()).commit(names.cluster(), request);
    } catch (ServiceException e) {
      return buildResponse(body, _ -> GroupErrors.of(e.code()));
    }
    Errors error = GroupErrors.ofReply(outcome.reply());
    if (error == Errors.NONE) {
      return buildResponse(body, i -> partitionError(outcome.errors().get(i), names.byId()));
    }
    boolean useLegacyError =
        error == Errors.GROUP_ID_NOT_FOUND && call.version() < GROUP_NOT_FOUND_VERSION;
    return buildResponse(body, _ -> useLegacyError ? Errors.ILLEGAL_GENERATION : error);
  }

  /** Returns the Kafka error for one partition, or {@code NONE} if it succeeded. */
  static Errors partitionError(Optional<ErrorCode> error, boolean byId) {
    if (error.isEmpty()) {
      return Errors.NONE;
    }
    return switch (error.get()) {
      case FORBIDDEN -> Errors.TOPIC_AUTHORIZATION_FAILED;
      case INVALID_REQUEST -> Errors.OFFSET_METADATA_TOO_LARGE;
      case GROUP_ACTIVE -> Errors.GROUP_SUBSCRIBED_TO_TOPIC;
      case TOPIC_NOT_FOUND -> byId ? Errors.UNKNOWN_TOPIC_ID : Errors.UNKNOWN_TOPIC_OR_PARTITION;
      default -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
    };
  }

  /**
   * Builds the response. {@code errors} maps each partition's position in the request to its error.
   */
  private static Response buildResponse(OffsetCommitRequestData body, IntFunction<Errors> errors) {
    List<OffsetCommitResponseTopic> topics = new ArrayList<>();
    int i = 0;
    for (var topic : body.topics()) {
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
