package io.ottla.kafka.handler.cluster;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeClusterResponse;

/** Handles DescribeCluster, which lists a cluster's brokers. Stateless. */
final class DescribeCluster implements Handler<DescribeClusterRequestData> {
  /** The endpoint type of brokers, as opposed to controllers. */
  private static final byte BROKER_ENDPOINT_TYPE = 1;

  @Override
  public Response handle(Call<DescribeClusterRequestData> call) {
    var cluster = call.broker().cluster();
    var response =
        new DescribeClusterResponseData()
            .setClusterId(Brokers.formatId(cluster.publicId()))
            .setEndpointType(call.body().endpointType());
    if (call.body().endpointType() != BROKER_ENDPOINT_TYPE) {
      return new Response.Ready(
          new DescribeClusterResponse(
              response
                  .setErrorCode(Errors.MISMATCHED_ENDPOINT_TYPE.code())
                  .setErrorMessage("only broker endpoints are supported")));
    }
    Brokers brokers = Brokers.of(call.broker());
    brokers
        .listed()
        .forEach(broker ->
            response
                .brokers()
                .add(
                    new DescribeClusterBroker()
                        .setBrokerId(broker.id())
                        .setHost(broker.host())
                        .setPort(broker.port().orElseThrow())));
    return new Response.Ready(
        new DescribeClusterResponse(
            response
                .setControllerId(brokers.controllerId())
                .setClusterAuthorizedOperations(
                    call.body().includeClusterAuthorizedOperations()
                        ? AuthorizedOperations.onCluster(
                            call.client().principal().permissions(), cluster.name())
                        : AuthorizedOperations.OMITTED)));
  }
}
