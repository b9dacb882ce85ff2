package io.ottla.kafka.handler.topic;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.BrokerEndpoint;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.security.authorization.Action;
import io.ottla.state.metadata.Topic;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListConfigResourcesResponse;

/**
 * Handles ListConfigResources (KIP-1142), which lists the resources that the principal may
 * describe. Stateless.
 */
final class ListConfigResources implements Handler<ListConfigResourcesRequestData> {
  private static final List<Byte> ALL_TYPES =
      List.of(
          DescribeConfigs.TOPIC,
          DescribeConfigs.BROKER,
          DescribeConfigs.BROKER_LOGGER,
          DescribeConfigs.CLIENT_METRICS,
          ShareGroupConfigs.GROUP);

  @Override
  public Response handle(Call<ListConfigResourcesRequestData> call) {
    ServingCluster cluster = call.broker().cluster();
    var authorization = new AuthorizationContext(call.permissions(), Action.DESCRIBE);
    // Version 0 lists only client metrics subscriptions.
    List<Byte> types =
        call.version() == 0 ? List.of(DescribeConfigs.CLIENT_METRICS) : call.body().resourceTypes();
    var response = new ListConfigResourcesResponseData();
    if (!authorization.allowsCluster(cluster.name())) {
      response.setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code());
    } else if (!ALL_TYPES.containsAll(types)) {
      response.setErrorCode(Errors.UNSUPPORTED_VERSION.code());
    } else if (!cluster.awaitCurrentView()) {
      return new Response.Close("the metadata on this node may be stale");
    } else {
      for (byte type : new LinkedHashSet<>(types.isEmpty() ? ALL_TYPES : types)) {
        List<String> names = names(call, authorization, type).toList();
        call.budget().reserveElements(names.size());
        for (String name : names) {
          response
              .configResources()
              .add(new ConfigResource().setResourceType(type).setResourceName(name));
        }
      }
    }
    return new Response.Ready(new ListConfigResourcesResponse(response));
  }

  private static Stream<String> names(Call<?> call, AuthorizationContext authorization, byte type) {
    ServingCluster cluster = call.broker().cluster();
    return switch (type) {
      case DescribeConfigs.TOPIC ->
          cluster.view().topics().stream()
              .map(Topic::name)
              .filter(name -> authorization.allowsTopic(cluster.name(), name));
      case DescribeConfigs.BROKER, DescribeConfigs.BROKER_LOGGER ->
          call.broker().endpoints().stream()
              .filter(BrokerEndpoint::isReachable)
              .map(broker -> Integer.toString(broker.id()));
      case ShareGroupConfigs.GROUP ->
          call.services().queues(call.permissions(), Action.DESCRIBE).listCached(cluster).stream()
              .map(served -> served.queue().name());
      default -> Stream.empty();
    };
  }
}
