package io.ottla.kafka.handler.group;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.security.authorization.Action;
import io.ottla.service.queue.Queues;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResultCollection;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DeleteGroupsResponse;

/**
 * Handles DeleteGroups, which deletes groups that have no active members, including their committed
 * offsets. Stateless.
 */
final class DeleteGroups implements Handler<DeleteGroupsRequestData> {
  @Override
  public Response handle(Call<DeleteGroupsRequestData> call) {
    var results = new DeletableGroupResultCollection();
    call.body().groupsNames().stream()
        .distinct()
        .forEach(
            groupId -> {
              call.budget().step();
              Errors error =
                  GroupErrors.checkCoordinator(call.broker(), groupId)
                      .orElseGet(() -> delete(call, groupId));
              results.add(
                  new DeletableGroupResult().setGroupId(groupId).setErrorCode(error.code()));
            });
    return new Response.Ready(
        new DeleteGroupsResponse(new DeleteGroupsResponseData().setResults(results)));
  }

  private static Errors delete(Call<DeleteGroupsRequestData> call, String groupId) {
    ServingCluster cluster = call.broker().cluster();
    Queues queues = call.services().queues(call.permissions(), Action.MANAGE_QUEUE);
    ServiceResult<Done> result =
        queues.exists(cluster, groupId)
            ? AuditedOperation.begin(OperationType.QUEUE_DELETE, groupId)
                .in(cluster.name())
                .endIfRejected(
                    ServiceResult.of(() -> queues.find(cluster, groupId))
                        .then(
                            arg0 ->
                                ServiceResult.of(
                                    () -> call.services().shareMembers().requireNoMembers(arg0))))
                .then(
                    queue ->
                        ServiceResult.ofVoid(() -> queues.delete(queue, /* isForced= */ false)))
            : ServiceResult.ofVoid(
                () ->
                    call.services().coordinatedGroups(call.permissions()).delete(cluster, groupId));
    return switch (result) {
      case ServiceResult.Ok<Done> _ -> Errors.NONE;
      case ServiceResult.Rejected<Done>(ServiceError error) -> GroupErrors.of(error.code());
    };
  }
}
