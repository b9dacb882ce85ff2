package io.ottla.kafka.handler.group;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.ErrorCodes;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.security.authorization.Action;
import io.ottla.service.queue.Queues;
import io.ottla.service.queue.ServedQueue;
import java.util.LinkedHashSet;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResultCollection;
import org.apache.kafka.common.requests.DeleteGroupsResponse;

/**
 * Handles DeleteGroups, which deletes groups that have no active members, including their committed
 * offsets. Stateless.
 */
final class DeleteGroups implements Handler<DeleteGroupsRequestData> {
  @Override
  public Response handle(Call<DeleteGroupsRequestData> call) {
    var results = new DeletableGroupResultCollection();
    for (String groupId : new LinkedHashSet<>(call.body().groupsNames())) {
      call.budget().step();
      var result = new DeletableGroupResult().setGroupId(groupId);
      try {
        delete(call, groupId);
      } catch (ServiceException e) {
        ErrorCodes.logRefusal(e.error());
        result.setErrorCode(GroupErrors.of(e.code()).code());
      }
      results.add(result);
    }
    return new Response.Ready(
        new DeleteGroupsResponse(new DeleteGroupsResponseData().setResults(results)));
  }

  private static void delete(Call<DeleteGroupsRequestData> call, String groupId) {
    GroupErrors.requireCoordinator(call.broker(), groupId);
    ServingCluster cluster = call.broker().cluster();
    Queues queues = call.services().queues(call.permissions(), Action.MANAGE_QUEUE);
    if (queues.exists(cluster, groupId)) {
      var audit = AuditedOperation.begin(OperationType.QUEUE_DELETE, groupId).in(cluster.name());
      ServedQueue queue =
          audit.precheck(
              () -> call.services().shareMembers().requireNoMembers(queues.find(cluster, groupId)));
      queues.delete(queue, Consent.DEFAULT);
    } else {
      call.services().coordinatedGroups(call.permissions()).delete(cluster, groupId);
    }
  }
}
