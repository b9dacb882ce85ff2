package io.ottla.kafka.handler.group;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Action;
import io.ottla.service.queue.Queues;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResultCollection;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DeleteGroupsResponse;

/** Deletes groups without active members, with their commits. Stateless. */
final class DeleteGroups implements Handler<DeleteGroupsRequestData> {
  @Override
  public Response handle(Call<DeleteGroupsRequestData> call) {
    var results = new DeletableGroupResultCollection();
    call.body().groupsNames().stream()
        .distinct()
        .forEach(
            name -> {
              Errors error =
                  GroupErrors.elsewhere(call.seat(), name).orElseGet(() -> delete(call, name));
              results.add(new DeletableGroupResult().setGroupId(name).setErrorCode(error.code()));
            });
    return new Response.Ready(
        new DeleteGroupsResponse(new DeleteGroupsResponseData().setResults(results)));
  }

  private static Errors delete(Call<DeleteGroupsRequestData> call, String name) {
    ServingCluster cluster = call.seat().cluster();
    Queues queues = call.useCases().queues(call.rights(), Action.OPERATE);
    ServiceResult<Done> deleted =
        cluster.view().queue(name).isPresent()
            ? queues
                .find(cluster, name)
                .then(call.useCases().shareMembers()::requireNoMembers)
                .then(queues::delete)
            : call.useCases().coordinatedGroups(call.rights()).delete(cluster, name);
    return switch (deleted) {
      case ServiceResult.Ok<Done> _ -> Errors.NONE;
      case ServiceResult.Rejected<Done>(ServiceError refusal) -> GroupErrors.of(refusal.code());
    };
  }
}
