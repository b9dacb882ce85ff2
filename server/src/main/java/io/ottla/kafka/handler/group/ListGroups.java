package io.ottla.kafka.handler.group;

import io.ottla.cluster.api.DataGroup;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Action;
import io.ottla.service.consumer.kafka.CoordinatedGroup;
import io.ottla.service.queue.ServedQueue;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.requests.ListGroupsResponse;

/** Lists the groups that this broker coordinates. Clients ask all brokers. Stateless. */
final class ListGroups implements Handler<ListGroupsRequestData> {
  @Override
  public Response handle(Call<ListGroupsRequestData> call) {
    List<ListedGroup> listed = new ArrayList<>();
    for (DataGroup dataGroup : call.seat().cluster().dataGroups()) {
      if (!call.seat().leads(dataGroup.number())) {
        continue;
      }
      switch (call.useCases()
          .coordinatedGroups(call.rights())
          .list(call.seat().cluster(), dataGroup.number())) {
        case ServiceResult.Rejected<List<CoordinatedGroup>>(ServiceError refusal) -> {
          return new Response.Ready(
              new ListGroupsResponse(
                  new ListGroupsResponseData()
                      .setErrorCode(GroupErrors.of(refusal.code()).code())));
        }
        case ServiceResult.Ok<List<CoordinatedGroup>>(List<CoordinatedGroup> groups) ->
            groups.stream().map(ListGroups::listed).forEach(listed::add);
      }
    }
    for (ServedQueue queue :
        call.useCases().queues(call.rights(), Action.DESCRIBE).listCached(call.seat().cluster())) {
      if (GroupErrors.elsewhere(call.seat(), queue.queue().name()).isEmpty()) {
        String state =
            call.useCases().shareMembers().membersOf(queue).isEmpty() ? "Empty" : "Stable";
        ListedGroup group = new ListedGroup().setProtocolType("share").setGroupType("share");
        listed.add(group.setGroupId(queue.queue().name()).setGroupState(state));
      }
    }
    listed.removeIf(one -> !matches(call.body().statesFilter(), one.groupState()));
    listed.removeIf(one -> !matches(call.body().typesFilter(), one.groupType()));
    return new Response.Ready(
        new ListGroupsResponse(new ListGroupsResponseData().setGroups(listed)));
  }

  private static ListedGroup listed(CoordinatedGroup group) {
    return new ListedGroup()
        .setGroupId(group.persisted().name())
        .setProtocolType(GroupStates.protocolType(group))
        .setGroupState(GroupStates.state(group))
        .setGroupType(GroupStates.type(group));
  }

  private static boolean matches(List<String> wanted, String value) {
    return wanted.isEmpty() || wanted.stream().anyMatch(value::equalsIgnoreCase);
  }
}
