package io.ottla.kafka.handler.topic;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.admin.Topics;
import io.ottla.state.metadata.Topic;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.CreatePartitionsResponse;

/**
 * Gives topics more partitions, and answers once these can be written. Assignments of replicas are
 * only counted. Stateless.
 */
final class CreatePartitions implements Handler<CreatePartitionsRequestData> {
  @Override
  public Response handle(Call<CreatePartitionsRequestData> call) {
    long deadlineNanos = Administration.deadlineNanos(call.body().timeoutMs());
    return new Response.Ready(
        new CreatePartitionsResponse(
            new CreatePartitionsResponseData()
                .setResults(
                    Administration.together(
                        call.body().topics(), topic -> create(call, topic, deadlineNanos)))));
  }

  private static CreatePartitionsTopicResult create(
      Call<CreatePartitionsRequestData> call, CreatePartitionsTopic topic, long deadlineNanos) {
    var result = new CreatePartitionsTopicResult().setName(topic.name());

    int present = call.seat().cluster().view().topic(topic.name()).map(Topic::partitions).orElse(0);
    if (topic.count() <= present) {
      return result
          .setErrorCode(Errors.INVALID_PARTITIONS.code())
          .setErrorMessage("the topic has %d partitions; it can only get more".formatted(present));
    }
    int assigned = topic.assignments() == null ? 0 : topic.assignments().size();
    if (present > 0 && assigned > 0 && assigned != topic.count() - present) {
      return result
          .setErrorCode(Errors.INVALID_REPLICA_ASSIGNMENT.code())
          .setErrorMessage("each new partition needs one assignment, or none does");
    }
    ServiceResult<Done> made =
        System.nanoTime() > deadlineNanos
            ? Administration.timedOut()
            : Administration.operable(call, topic.name()).then(name -> alter(call, topic));
    return made instanceof ServiceResult.Rejected<Done>(ServiceError refusal)
        ? result
            .setErrorCode(Administration.errorOf(refusal).code())
            .setErrorMessage(refusal.detail())
        : result;
  }

  private static ServiceResult<Done> alter(
      Call<CreatePartitionsRequestData> call, CreatePartitionsTopic topic) {
    Topics topics = call.useCases().topics();
    var request =
        Topics.TopicRequest.increasePartitions(
            Administration.clusterName(call), topic.name(), topic.count());
    return call.body().validateOnly()
        ? topics.validateAlter(request)
        : topics.alter(request).then(altered -> ServiceResult.ok(Done.DONE));
  }
}
