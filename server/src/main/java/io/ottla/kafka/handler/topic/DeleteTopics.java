package io.ottla.kafka.handler.topic;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.Topic;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DeleteTopicsResponse;

/** Deletes topics and their records. Stateless. */
final class DeleteTopics implements Handler<DeleteTopicsRequestData> {
  /** The first version in which topics may be named by their ids. */
  private static final short BY_ID = 6;

  @Override
  public Response handle(Call<DeleteTopicsRequestData> call) {
    DeleteTopicsRequestData asked = call.body();
    List<DeleteTopicState> topics =
        call.version() >= BY_ID
            ? asked.topics()
            : asked.topicNames().stream()
                .map(name -> new DeleteTopicState().setName(name))
                .toList();
    long deadlineNanos = Administration.deadlineNanos(asked.timeoutMs());
    var answer = new DeleteTopicsResponseData();
    answer
        .responses()
        .addAll(
            Administration.together(
                new LinkedHashSet<>(topics), topic -> delete(call, topic, deadlineNanos)));
    return new Response.Ready(new DeleteTopicsResponse(answer));
  }

  private static DeletableTopicResult delete(
      Call<DeleteTopicsRequestData> call, DeleteTopicState topic, long deadlineNanos) {
    var result = new DeletableTopicResult().setName(topic.name()).setTopicId(topic.topicId());
    boolean isById = !topic.topicId().equals(Uuid.ZERO_UUID);
    if (isById == (topic.name() != null)) {
      return result
          .setErrorCode(Errors.INVALID_REQUEST.code())
          .setErrorMessage("a topic is named either by its name or by its id");
    }
    if (System.nanoTime() > deadlineNanos) {
      return refused(result, Administration.<Done>timedOut());
    }
    if (isById) {
      Optional<Topic> found =
          call.seat().cluster().view().topic(Administration.ourId(topic.topicId()));
      if (found.isEmpty()) {
        return result
            .setErrorCode(Errors.UNKNOWN_TOPIC_ID.code())
            .setErrorMessage("no topic has this id");
      }
      result.setName(found.get().name());
    }
    return refused(
        result,
        Administration.operable(call, result.name())
            .then(name -> call.useCases().topics().delete(Administration.clusterName(call), name)));
  }

  /** Adds the refusal to a result, if it is one. */
  private static DeletableTopicResult refused(
      DeletableTopicResult result, ServiceResult<Done> answer) {
    return answer instanceof ServiceResult.Rejected<Done>(ServiceError refusal)
        ? result
            .setErrorCode(Administration.errorOf(refusal).code())
            .setErrorMessage(refusal.detail())
        : result;
  }
}
