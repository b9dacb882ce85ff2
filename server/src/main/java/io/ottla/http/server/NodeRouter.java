package io.ottla.http.server;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.http.proxy.ForwardingTarget;
import io.ottla.http.proxy.RequestForwarder;
import io.ottla.http.routing.Route;
import io.ottla.http.server.RouteTable.Match;
import io.ottla.http.wire.body.StreamingRequestBody;
import io.ottla.http.wire.connection.ClientConnection;
import io.ottla.http.wire.connection.MonitoredClient;
import io.ottla.http.wire.head.HostCheck;
import io.ottla.http.wire.head.RequestHead;
import io.ottla.http.wire.response.ForwardedResponse;
import io.ottla.http.wire.response.Reply;
import io.ottla.http.wire.response.ReplyWriter;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides which node handles a request. Any node handles produce, fetch and queue worker requests.
 * A consumer request is forwarded to the group coordinator's node once the service has identified
 * that node. Administrative requests go to the controller. Thread-safe.
 *
 * <p>Invariants: a forwarded request is never forwarded again. The controller returns the result of
 * a read only after confirming that it was still the leader after the request arrived.
 */
final class NodeRouter {

  private final HostCheck hostCheck;

  /** Null in a single-node deployment. */
  private volatile @Nullable RequestForwarder forwarder;

  /** Supplies the clusters. Their metadata leaders may be on other nodes. */
  private volatile Supplier<List<ServingCluster>> clusters = List::of;

  NodeRouter(HostCheck hostCheck) {
    this.hostCheck = hostCheck;
  }

  /** Enables forwarding to other nodes. */
  void setForwarder(RequestForwarder newForwarder) {
    forwarder = newForwarder;
  }

  /** Sets the clusters that {@link #refreshMetadata} refreshes. */
  void setClusters(Supplier<List<ServingCluster>> servedClusters) {
    clusters = servedClusters;
  }

  /** Returns the served clusters, of which there are none during startup. */
  List<ServingCluster> clusters() {
    return clusters.get();
  }

  /**
   * Brings the cached metadata of all clusters up to date. A cluster whose metadata group has no
   * leader keeps its last known view.
   */
  void refreshMetadata() {
    clusters.get().forEach(ServingCluster::awaitCurrentView);
  }

  private static boolean isRead(RequestHead request) {
    return request.isHead() || request.method().equals("GET");
  }

  /** Releases the upstream connections of a client connection that has ended. */
  void onConnectionClosed(ClientConnection connection) {
    RequestForwarder currentForwarder = forwarder;
    if (currentForwarder != null) {
      currentForwarder.onConnectionClosed(connection);
    }
  }

  /** The node that handles a request. */
  enum Destination {
    /** This node, whether or not it is the controller. */
    LOCAL,
    /** This node, provided that it remains the controller. */
    LOCAL_CONTROLLER,
    /** The controller, which is another node. */
    REMOTE_CONTROLLER
  }

  /**
   * Returns where a request must be handled.
   *
   * @param routes null during startup
   */
  Destination destinationOf(RequestHead request, @Nullable RouteTable routes) {
    RequestForwarder currentForwarder = forwarder;
    if (currentForwarder == null || routes == null || isLocalRoute(request, routes)) {
      return Destination.LOCAL;
    }
    return currentForwarder.isController()
        ? Destination.LOCAL_CONTROLLER
        : Destination.REMOTE_CONTROLLER;
  }

  /**
   * Returns whether the request can be handled without the controller, including if it matches no
   * route.
   */
  private static boolean isLocalRoute(RequestHead request, RouteTable routes) {
    try {
      return !(routes.find(request) instanceof Match.Found(Route route, List<String> _))
          || route.servedBy() != Route.ServedBy.CONTROLLER;
    } catch (ServiceException e) {
      return true; // any node can reject an invalid path
    }
  }

  /**
   * Forwards a request to the controller and copies the response.
   *
   * @throws ServiceException if no node responded, in which case nothing was written to the client
   */
  void forwardToController(
      RequestHead request,
      StreamingRequestBody body,
      MonitoredClient client,
      ReplyWriter writer,
      boolean isStopping)
      throws InterruptedException {
    RequestForwarder currentForwarder = requireForwarder(request, client, isStopping);
    currentForwarder.forward(request, body, currentForwarder.controllerTarget(), client, writer);
  }

  /**
   * Like {@link #forwardToController}, but for a given target and a request whose body this node
   * has already read. A request that was itself forwarded is rejected, so that the forwarding node
   * retries it.
   */
  void forward(
      RequestHead request,
      StreamingRequestBody body,
      ForwardingTarget target,
      MonitoredClient client,
      ReplyWriter writer,
      boolean isStopping)
      throws InterruptedException {
    requireForwarder(request, client, isStopping).forward(request, body, target, client, writer);
  }

  private RequestForwarder requireForwarder(
      RequestHead request, MonitoredClient client, boolean isStopping) {
    RequestForwarder currentForwarder = forwarder;
    if (currentForwarder == null || isStopping || client.connection().isForwarded()) {
      throw RequestForwarder.noLeader().exception();
    }
    hostCheck.check(request);
    return currentForwarder;
  }

  /**
   * Returns the error response for a request that was neither handled locally nor forwarded
   * successfully.
   */
  static Reply errorReply(ServiceError error, MonitoredClient client) {
    Reply reply = RequestErrors.toReply(error, client.isProduce(), false);
    return client.connection().isForwarded()
        ? reply.withHeader(ForwardedResponse.NOT_LEADER_HEADER, "true")
        : reply;
  }

  /**
   * Returns the reply after confirming leadership, or a {@code no_leader} error if that fails. A
   * partitioned controller may have been replaced, which would make its reply stale. Successful
   * writes need no confirmation, because a majority has persisted them.
   */
  Reply confirmOrReject(RequestHead request, Reply reply, MonitoredClient client)
      throws InterruptedException {
    RequestForwarder currentForwarder = forwarder;
    boolean isCommitted = !isRead(request) && reply.status() < 400;
    if (currentForwarder == null
        || isCommitted
        || reply.status() >= 500
        || currentForwarder.confirmLeadership()) {
      return reply;
    }
    if (reply instanceof Reply.Streamed streamed) {
      streamed.body().close();
    }
    return RequestErrors.toReply(RequestForwarder.noLeader(), client.isProduce(), false);
  }
}
