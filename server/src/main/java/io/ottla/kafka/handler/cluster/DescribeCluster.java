package io.ottla.kafka.handler.cluster;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeClusterResponse;

/** Answers which brokers a cluster has. Stateless. */
final class DescribeCluster implements Handler<DescribeClusterRequestData> {
  /** The kind of address at which brokers, and not controllers, are reached. */
  private static final byte BROKERS = 1;

  @Override
  public Response handle(Call<DescribeClusterRequestData> call) {
    var cluster = call.seat().cluster();
    var answer =
        new DescribeClusterResponseData()
            .setClusterId(Brokers.textOf(cluster.id()))
            .setEndpointType(call.body().endpointType());
    if (call.body().endpointType() != BROKERS) {
      return new Response.Ready(
          new DescribeClusterResponse(
              answer
                  .setErrorCode(Errors.MISMATCHED_ENDPOINT_TYPE.code())
                  .setErrorMessage("this port belongs to a broker; there are no others")));
    }
    Brokers brokers = Brokers.of(cluster);
    brokers
        .reachable()
        .forEach(
            each ->
                answer
                    .brokers()
                    .add(
                        new DescribeClusterBroker()
                            .setBrokerId(each.id())
                            .setHost(each.host())
                            .setPort(each.port().orElseThrow())));
    return new Response.Ready(
        new DescribeClusterResponse(
            answer
                .setControllerId(brokers.controller())
                .setClusterAuthorizedOperations(
                    call.body().includeClusterAuthorizedOperations()
                        ? Operations.onCluster(
                            call.client().principal().permissions(), cluster.name())
                        : Operations.NOT_ASKED)));
  }
}
