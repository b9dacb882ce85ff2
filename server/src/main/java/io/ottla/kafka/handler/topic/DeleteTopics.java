package io.ottla.kafka.handler.topic;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.Topic;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DeleteTopicsResponse;

/** Handles DeleteTopics, which deletes topics and their records. Stateless. */
final class DeleteTopics implements Handler<DeleteTopicsRequestData> {
  /** The first version that can identify topics by id. */
  private static final short TOPIC_ID_VERSION = 6;

  @Override
  public Response handle(Call<DeleteTopicsRequestData> call) {
    DeleteTopicsRequestData request = call.body();
    List<DeleteTopicState> topics =
        call.version() >= TOPIC_ID_VERSION
            ? request.topics()
            : request.topicNames().stream()
                .map(name -> new DeleteTopicState().setName(name))
                .toList();
    long deadlineNanos = Administration.deadlineNanos(request.timeoutMs());
    var response = new DeleteTopicsResponseData();
    response
        .responses()
        .addAll(
            Administration.applyConcurrently(
                Administration.distinct(topics), topic -> delete(call, topic, deadlineNanos)));
    return new Response.Ready(new DeleteTopicsResponse(response));
  }

  private static DeletableTopicResult delete(
      Call<DeleteTopicsRequestData> call, DeleteTopicState topic, long deadlineNanos) {
    var result = new DeletableTopicResult().setName(topic.name()).setTopicId(topic.topicId());
    boolean isById = !topic.topicId().equals(Uuid.ZERO_UUID);
    if (isById == (topic.name() != null)) {
      return result
          .setErrorCode(Errors.INVALID_REQUEST.code())
          .setErrorMessage("specify exactly one of topic name and topic id");
    }
    try {
      Administration.checkDeadline(deadlineNanos);
      if (isById) {
        Optional<Topic> existing =
            call.broker().cluster().view().topic(Administration.toJavaUuid(topic.topicId()));
        if (existing.isEmpty()) {
          return result
              .setErrorCode(Errors.UNKNOWN_TOPIC_ID.code())
              .setErrorMessage("unknown topic id");
        }
        result.setName(existing.get().name());
      }
      Administration.authorizeOnController(call, result.name());
      call.services().topics().delete(Administration.clusterName(call), result.name());
      return result;
    } catch (ServiceException e) {
      ApiError error = Administration.errorOf(e);
      return result.setErrorCode(error.error().code()).setErrorMessage(error.message());
    }
  }
}
