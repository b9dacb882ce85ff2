package io.ottla.kafka.handler.group;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.security.authorization.Action;
import io.ottla.service.consumer.kafka.CoordinatedGroup;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.queue.ServedQueue;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.requests.ListGroupsResponse;

/**
 * Handles ListGroups for the groups that this broker coordinates. Clients query every broker.
 * Stateless.
 */
final class ListGroups implements Handler<ListGroupsRequestData> {
  @Override
  public Response handle(Call<ListGroupsRequestData> call) {
    ServingCluster cluster = call.broker().cluster();
    if (!cluster.awaitCurrentView()) {
      throw cluster.staleViewError().exception();
    }
    List<Integer> dataGroups = call.broker().coordinatedDataGroups();
    List<ListedGroup> listings = new ArrayList<>();
    for (int dataGroup : dataGroups) {
      List<CoordinatedGroup> groups =
          call.services().coordinatedGroups(call.permissions()).list(cluster, dataGroup);
      call.budget().reserveElements(groups.size());
      groups.stream().map(ListGroups::toListing).forEach(listings::add);
    }
    for (ServedQueue queue :
        call.services().queues(call.permissions(), Action.DESCRIBE).listCached(cluster)) {
      if (dataGroups.contains(
          GroupCoordinators.dataGroupOf(cluster, queue.queue().name()).number())) {
        call.budget().step();
        call.budget().reserveElements(1);
        String state =
            call.services().shareMembers().membersOf(queue).isEmpty() ? "Empty" : "Stable";
        ListedGroup group = new ListedGroup().setProtocolType("share").setGroupType("share");
        listings.add(group.setGroupId(queue.queue().name()).setGroupState(state));
      }
    }
    retain(listings, call.body().statesFilter(), ListedGroup::groupState);
    retain(listings, call.body().typesFilter(), ListedGroup::groupType);
    return new Response.Ready(
        new ListGroupsResponse(new ListGroupsResponseData().setGroups(listings)));
  }

  private static ListedGroup toListing(CoordinatedGroup group) {
    return new ListedGroup()
        .setGroupId(group.persisted().name())
        .setProtocolType(GroupStates.protocolType(group))
        .setGroupState(GroupStates.state(group))
        .setGroupType(GroupStates.type(group));
  }

  /**
   * Keeps the groups whose field is in the filter, ignoring case, or all if the filter is empty.
   */
  private static void retain(
      List<ListedGroup> listings, List<String> filter, Function<ListedGroup, String> field) {
    Set<String> values = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    values.addAll(filter);
    listings.removeIf(listing -> !values.isEmpty() && !values.contains(field.apply(listing)));
  }
}
