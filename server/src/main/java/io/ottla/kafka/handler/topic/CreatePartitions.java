package io.ottla.kafka.handler.topic;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.admin.TopicRequest;
import io.ottla.service.admin.Topics;
import io.ottla.state.metadata.Topic;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.CreatePartitionsResponse;

/**
 * Handles CreatePartitions, and responds once the new partitions are writable. Replica assignments
 * are ignored, except that their number is validated. Stateless.
 */
final class CreatePartitions implements Handler<CreatePartitionsRequestData> {
  @Override
  public Response handle(Call<CreatePartitionsRequestData> call) {
    long deadlineNanos = Administration.deadlineNanos(call.body().timeoutMs());
    return new Response.Ready(
        new CreatePartitionsResponse(
            new CreatePartitionsResponseData()
                .setResults(
                    Administration.applyConcurrently(
                        call.body().topics(), topic -> create(call, topic, deadlineNanos)))));
  }

  private static CreatePartitionsTopicResult create(
      Call<CreatePartitionsRequestData> call, CreatePartitionsTopic topic, long deadlineNanos) {
    var result = new CreatePartitionsTopicResult().setName(topic.name());

    int currentCount =
        call.broker().cluster().view().topic(topic.name()).map(Topic::partitions).orElse(0);
    if (topic.count() <= currentCount) {
      return result
          .setErrorCode(Errors.INVALID_PARTITIONS.code())
          .setErrorMessage(
              "the topic already has %d partitions; the count can only be increased"
                  .formatted(currentCount));
    }
    int assignmentCount = topic.assignments() == null ? 0 : topic.assignments().size();
    if (currentCount > 0
        && assignmentCount > 0
        && assignmentCount != topic.count() - currentCount) {
      return result
          .setErrorCode(Errors.INVALID_REPLICA_ASSIGNMENT.code())
          .setErrorMessage("the number of assignments must match the number of new partitions");
    }
    Topics topics = call.services().topics();
    var request =
        TopicRequest.increasePartitions(
            Administration.clusterName(call), topic.name(), topic.count());
    try {
      Administration.checkDeadline(deadlineNanos);
      Administration.authorizeOnController(call, topic.name());
      if (call.body().validateOnly()) {
        topics.planner().validateAlter(request);
      } else {
        topics.alter(request);
      }
      return result;
    } catch (ServiceException e) {
      ApiError error = Administration.errorOf(e);
      return result.setErrorCode(error.error().code()).setErrorMessage(error.message());
    }
  }
}
