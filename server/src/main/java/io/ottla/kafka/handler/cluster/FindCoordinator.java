package io.ottla.kafka.handler.cluster;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Action;
import io.ottla.service.coordinator.GroupAuthorization;
import io.ottla.service.coordinator.GroupCoordinators;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorResponse;

/**
 * Handles FindCoordinator. The coordinator of a consumer group or transactional id is the leader of
 * the data group that it maps to. Stateless.
 */
final class FindCoordinator implements Handler<FindCoordinatorRequestData> {
  private static final byte GROUP = 0;
  private static final byte TRANSACTION = 1;

  /** The first version that can look up multiple coordinators. */
  private static final short BATCHED_VERSION = 4;

  @Override
  public Response handle(Call<FindCoordinatorRequestData> call) {
    FindCoordinatorRequestData request = call.body();
    var response = new FindCoordinatorResponseData();
    if (call.version() >= BATCHED_VERSION) {
      Brokers brokers = Brokers.of(call.broker());
      List<Coordinator> coordinators =
          request.coordinatorKeys().stream()
              .distinct()
              .map(key -> findCoordinator(call, brokers, key))
              .toList();
      return new Response.Ready(
          new FindCoordinatorResponse(response.setCoordinators(coordinators)));
    }
    Coordinator coordinator = awaitCoordinator(call);
    return new Response.Ready(
        new FindCoordinatorResponse(
            response
                .setErrorCode(coordinator.errorCode())
                .setErrorMessage(coordinator.errorMessage())
                .setNodeId(coordinator.nodeId())
                .setHost(coordinator.host())
                .setPort(coordinator.port())));
  }

  /**
   * Waits for an election. librdkafka, which uses the unbatched versions, asks only three times
   * within a second for the coordinator of a transaction's offsets, and then hangs.
   */
  private static Coordinator awaitCoordinator(Call<FindCoordinatorRequestData> call) {
    String key = call.body().key();
    try {
      return LeaderRetry.call(
          call.broker().cluster(),
          () -> {
            Coordinator found = findCoordinator(call, Brokers.of(call.broker()), key);
            if (found.errorCode() == Errors.COORDINATOR_NOT_AVAILABLE.code()) {
              throw new ServiceException(ErrorCode.NO_LEADER, found.errorMessage());
            }
            return found;
          });
    } catch (ServiceException e) {
      return errorResult(key, Errors.COORDINATOR_NOT_AVAILABLE, e.error().detail());
    }
  }

  private static Coordinator findCoordinator(
      Call<FindCoordinatorRequestData> call, Brokers brokers, String key) {
    return switch (call.body().keyType()) {
      case GROUP -> groupCoordinator(call, brokers, key);
      case TRANSACTION ->
          call.services()
                  .describeTransactions(call.permissions())
                  .canDescribe(call.broker().cluster(), key, Optional.empty())
              ? dataGroupLeader(call.broker().cluster(), brokers, key)
              : errorResult(
                  key,
                  Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
                  "not authorized to access this transactional id");
      default -> errorResult(key, Errors.INVALID_REQUEST, "unsupported coordinator type");
    };
  }

  private static Coordinator groupCoordinator(
      Call<FindCoordinatorRequestData> call, Brokers brokers, String group) {
    ServingCluster cluster = call.broker().cluster();
    AuthorizationContext authorization =
        new AuthorizationContext(call.client().principal().permissions(), Action.DESCRIBE);
    // The coordinator checks the owner with each request.
    if (!GroupAuthorization.ifOwned(authorization, cluster, group).isAllowed()) {
      return errorResult(
          group, Errors.GROUP_AUTHORIZATION_FAILED, "not authorized to access this group");
    }
    return dataGroupLeader(cluster, brokers, group);
  }

  private static Coordinator dataGroupLeader(ServingCluster cluster, Brokers brokers, String key) {
    return brokers
        .leaderOf(GroupCoordinators.dataGroupOf(key, cluster.coordinatorCount()))
        .map(broker ->
            new Coordinator()
                .setKey(key)
                .setNodeId(broker.id())
                .setHost(broker.host())
                .setPort(broker.port().orElseThrow()))
        .orElseGet(() ->
            errorResult(
                key, Errors.COORDINATOR_NOT_AVAILABLE, "the coordinator is currently unavailable"));
  }

  private static Coordinator errorResult(String key, Errors error, String message) {
    return new Coordinator()
        .setKey(key)
        .setNodeId(Brokers.NONE)
        .setHost("")
        .setPort(Brokers.NONE)
        .setErrorCode(error.code())
        .setErrorMessage(message);
  }
}
