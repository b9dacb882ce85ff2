package io.ottla.kafka.handler.cluster;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.security.authorization.Action;
import io.ottla.service.coordinator.GroupCoordinators;
import java.util.List;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorResponse;

/**
 * Answers which broker coordinates a consumer group or a transactional id: the leader of its data
 * group. Stateless.
 */
final class FindCoordinator implements Handler<FindCoordinatorRequestData> {
  private static final byte GROUP = 0;
  private static final byte TRANSACTION = 1;

  /** The first version that asks for several coordinators at once. */
  private static final short BATCHED = 4;

  @Override
  public Response handle(Call<FindCoordinatorRequestData> call) {
    FindCoordinatorRequestData asked = call.body();
    Brokers brokers = Brokers.of(call.seat().cluster());
    var answer = new FindCoordinatorResponseData();
    if (call.version() >= BATCHED) {
      List<Coordinator> found =
          asked.coordinatorKeys().stream()
              .distinct()
              .map(key -> coordinator(call, brokers, key))
              .toList();
      return new Response.Ready(new FindCoordinatorResponse(answer.setCoordinators(found)));
    }
    Coordinator found = coordinator(call, brokers, asked.key());
    return new Response.Ready(
        new FindCoordinatorResponse(
            answer
                .setErrorCode(found.errorCode())
                .setErrorMessage(found.errorMessage())
                .setNodeId(found.nodeId())
                .setHost(found.host())
                .setPort(found.port())));
  }

  private static Coordinator coordinator(
      Call<FindCoordinatorRequestData> call, Brokers brokers, String key) {
    return switch (call.body().keyType()) {
      case GROUP -> ofGroup(call, brokers, key);
      case TRANSACTION ->
          call.useCases()
                  .describeTransactions(call.rights())
                  .canDescribe(call.seat().cluster(), key)
              ? leader(call.seat().cluster(), brokers, key)
              : none(
                  key,
                  Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
                  "your rights do not include this transactional id");
      default -> none(key, Errors.INVALID_REQUEST, "there are no coordinators of this kind");
    };
  }

  private static Coordinator ofGroup(
      Call<FindCoordinatorRequestData> call, Brokers brokers, String group) {
    ServingCluster cluster = call.seat().cluster();
    AuthorizationContext permit =
        new AuthorizationContext(call.client().principal().permissions(), Action.DESCRIBE);
    if (!permit.allowsGroup(cluster.name(), group)) {
      return none(
          group, Errors.GROUP_AUTHORIZATION_FAILED, "your rights do not include this group");
    }
    return leader(cluster, brokers, group);
  }

  private static Coordinator leader(ServingCluster cluster, Brokers brokers, String group) {
    return brokers
        .leaderOf(GroupCoordinators.dataGroupOf(group, cluster.coordinatorCount()))
        .map(
            broker ->
                new Coordinator()
                    .setKey(group)
                    .setNodeId(broker.id())
                    .setHost(broker.host())
                    .setPort(broker.port().orElseThrow()))
        .orElseGet(
            () ->
                none(
                    group,
                    Errors.COORDINATOR_NOT_AVAILABLE,
                    "the group has no coordinator at the moment"));
  }

  private static Coordinator none(String key, Errors error, String message) {
    return new Coordinator()
        .setKey(key)
        .setNodeId(Brokers.NONE)
        .setHost("")
        .setPort(Brokers.NONE)
        .setErrorCode(error.code())
        .setErrorMessage(message);
  }
}
