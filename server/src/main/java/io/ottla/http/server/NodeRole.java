package io.ottla.http.server;

import io.helidon.webserver.ConnectionContext;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.proxy.ForwardingTarget;
import io.ottla.http.proxy.RequestForwarder;
import io.ottla.http.routing.Route;
import io.ottla.http.server.RouteTable.Match;
import io.ottla.http.wire.body.CountedInput;
import io.ottla.http.wire.body.StreamingRequestBody;
import io.ottla.http.wire.head.HostCheck;
import io.ottla.http.wire.head.RequestHead;
import io.ottla.http.wire.response.DisconnectDetector;
import io.ottla.http.wire.response.ForwardedResponse;
import io.ottla.http.wire.response.Reply;
import io.ottla.http.wire.response.SlowClients.WatchedClient;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this node answers a request. Any node publishes, reads and serves queues. A
 * consumer's request goes to its coordinator's node, once its use case has named that. All others
 * go to the leading node. Thread-safe.
 *
 * <p>Always true: a request is passed on once at most. The leading node tells what is there only if
 * it led after the request had arrived.
 */
final class NodeRole {

  private final HostCheck hosts;

  /** Passes requests to the leading node; null if there is only this node. */
  private volatile @Nullable RequestForwarder relay;

  /** Returns the clusters, whose metadata may be led on other nodes. */
  private volatile Supplier<List<ServingCluster>> clusters = List::of;

  NodeRole(HostCheck hosts) {
    this.hosts = hosts;
  }

  /** Passes on the requests that other nodes must answer. */
  void passOnBy(RequestForwarder toLeadingNode) {
    relay = toLeadingNode;
  }

  /** Has {@link #renewViews} look at the views of these clusters. */
  void watch(Supplier<List<ServingCluster>> served) {
    clusters = served;
  }

  /**
   * Brings the views of all clusters up to date. One whose metadata has no leader is shown as it
   * was last known.
   */
  void renewViews() {
    clusters.get().forEach(ServingCluster::awaitCurrentView);
  }

  private static boolean isRead(RequestHead request) {
    return request.isHead() || request.method().equals("GET");
  }

  /** Notes that a client's connection has ended. */
  void ended(ConnectionContext connection) {
    RequestForwarder now = relay;
    if (now != null) {
      now.ended(connection);
    }
  }

  /** The node that answers a request. */
  enum Answerer {
    /** This node, whether it leads or not. */
    THIS_NODE,
    /** This node, as long as it leads. */
    THIS_LEADER,
    /** The node that leads. */
    OTHER_NODE
  }

  /**
   * Returns who answers a request.
   *
   * @param routes the routes; null while there is nothing to serve
   */
  Answerer answererOf(RequestHead request, @Nullable RouteTable routes) {
    RequestForwarder now = relay;
    if (now == null || routes == null || isOfNode(request, routes)) {
      return Answerer.THIS_NODE;
    }
    return now.leadsHere() ? Answerer.THIS_LEADER : Answerer.OTHER_NODE;
  }

  /** Returns whether each node answers such a request for itself. */
  private static boolean isOfNode(RequestHead request, RouteTable routes) {
    try {
      return !(routes.find(request) instanceof Match.Found(Route route, List<String> _))
          || route.isOfNode();
    } catch (ProblemException e) {
      return true; // its path is wrong everywhere
    }
  }

  /**
   * Passes a request on to the leading node, and copies its answer.
   *
   * @return whether the client's connection may have another request
   * @throws ProblemException if no node has answered; nothing was written to the client then
   */
  boolean pass(
      RequestHead request,
      StreamingRequestBody body,
      WatchedClient client,
      DisconnectDetector watch,
      boolean isStopping)
      throws ProblemException, InterruptedException {
    RequestForwarder now = relayFor(request, client, isStopping);
    return now.pass(request, body, now.toLeadingNode(), client, watch);
  }

  /**
   * Passes on a request whose body this node has read, as {@link #pass} does. A request that came
   * from another node goes back to that one.
   */
  boolean passLate(
      RequestHead request,
      StreamingRequestBody body,
      ForwardingTarget passage,
      WatchedClient client,
      DisconnectDetector watch,
      boolean isStopping)
      throws ProblemException, InterruptedException {
    return relayFor(request, client, isStopping).pass(request, body, passage, client, watch);
  }

  private RequestForwarder relayFor(RequestHead request, WatchedClient client, boolean isStopping)
      throws ProblemException {
    RequestForwarder now = relay;
    if (now == null || isStopping || CountedInput.isPassed(client.connection())) {
      throw new ProblemException(RequestForwarder.notLeading());
    }
    hosts.check(request.host(), request.headers());
    return now;
  }

  /** Returns the answer to a request that was neither handled here nor answered elsewhere. */
  static Reply refusal(Problem problem, WatchedClient client) {
    Reply refused = RequestErrors.problem(problem, client.produces(), false);
    return CountedInput.isPassed(client.connection())
        ? refused.with(ForwardedResponse.NOT_LEADING, "true")
        : refused;
  }

  /**
   * Returns the answer if it is true. A node that was cut off may not know that another one leads
   * by now. Whatever was committed needs no proof, as it is on the disks of a majority.
   */
  Reply proven(RequestHead request, Reply reply, WatchedClient client) throws InterruptedException {
    RequestForwarder now = relay;
    boolean isCommitted = !isRead(request) && reply.status() < 400;
    if (now == null || isCommitted || reply.status() >= 500 || now.stillLeads()) {
      return reply;
    }
    if (reply instanceof Reply.Streamed streamed) {
      streamed.body().close();
    }
    return RequestErrors.problem(RequestForwarder.notLeading(), client.produces(), false);
  }
}
