package io.ottla.http.server;

import io.helidon.webserver.ConnectionContext;
import io.ottla.broker.answer.Appended;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.http.body.ArrivingBody;
import io.ottla.http.body.CountedInput;
import io.ottla.http.head.HostCheck;
import io.ottla.http.head.RequestHead;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.relay.Relay;
import io.ottla.http.reply.ClientWatch;
import io.ottla.http.reply.CopiedAnswer;
import io.ottla.http.reply.Reply;
import io.ottla.http.reply.SlowClients.WatchedClient;
import io.ottla.http.request.Route;
import io.ottla.http.server.RouteTable.Match;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this node answers a request. In a deployment of several nodes, the leading node
 * answers all requests, and the others pass them on. A node that is alone answers all requests.
 * Thread-safe.
 *
 * <p>Always true: an answer that tells what is there leaves this node only if the node led after
 * the request had arrived.
 */
final class NodeRole {
  /** A follower that has heard its leader stands for no election within this time. */
  private static final Duration NO_ELECTION_WITHIN = Duration.ofMillis(500);

  private final HostCheck hosts;
  private final OpenStreams streams;

  /** Passes requests to the leading node; null if there is only this node. */
  private volatile @Nullable Relay relay;

  /** Returns the clusters, whose groups have leaders of their own. */
  private volatile Supplier<List<ServingCluster>> clusters = List::of;

  NodeRole(HostCheck hosts, OpenStreams streams) {
    this.hosts = hosts;
    this.streams = streams;
  }

  /** Answers requests only while this node leads the deployment, and passes on all others. */
  void passOnBy(Relay toLeadingNode) {
    relay = toLeadingNode;
  }

  /** Has {@link #awaitGroups} look at the groups of these clusters. */
  void watch(Supplier<List<ServingCluster>> served) {
    clusters = served;
  }

  /**
   * Waits before a read until no group has a leader here that another one may have replaced. The
   * proof of {@link #proven} is that of the nodes' group, and a partition's lead can move alone.
   * Heartbeats have nearly always said enough, so that nobody is asked.
   *
   * @return false if some leader here was neither proven nor deposed in time
   */
  boolean awaitGroups(RequestHead request) throws InterruptedException {
    if (isRead(request)) {
      for (ServingCluster cluster : clusters.get()) {
        if (!cluster.provesLeaders(NO_ELECTION_WITHIN)) {
          return false;
        }
      }
    }
    return true;
  }

  private static boolean isRead(RequestHead request) {
    return request.isHead() || request.method().equals("GET");
  }

  /** Ends all streams if this node does not lead any more. Their clients find the one that does. */
  void leadershipMayHaveChanged() {
    Relay now = relay;
    if (now != null && !now.leadsHere()) {
      streams.end();
    }
  }

  /** Notes that a client's connection has ended. */
  void ended(ConnectionContext connection) {
    Relay now = relay;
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
    Relay now = relay;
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
      ArrivingBody body,
      WatchedClient client,
      ClientWatch watch,
      boolean isStopping)
      throws ProblemException, InterruptedException {
    return relayFor(request, client, isStopping).pass(request, body, client, watch);
  }

  /**
   * Passes on a request whose body this node has read, as {@link #pass} does. A request that came
   * from another node goes back to that one.
   *
   * @param sent the whole body as it was sent
   */
  boolean passLate(
      RequestHead request,
      ArrivingBody body,
      byte[] sent,
      WatchedClient client,
      ClientWatch watch,
      boolean isStopping)
      throws ProblemException, InterruptedException {
    return relayFor(request, client, isStopping).pass(request, body, sent, client, watch);
  }

  private Relay relayFor(RequestHead request, WatchedClient client, boolean isStopping)
      throws ProblemException {
    Relay now = relay;
    if (now == null || isStopping || CountedInput.isPassed(client.connection())) {
      throw new ProblemException(Relay.notLeading());
    }
    hosts.check(request.host(), request.headers());
    return now;
  }

  /**
   * Returns whether a publish was refused because this node has lost the lead meanwhile. None of
   * its events is appended, so the next leading node may be asked.
   */
  boolean isForNextLeader(Reply reply) {
    Relay now = relay;
    return now != null
        && reply.problem().filter(NodeRole::foundNoLeader).isPresent()
        && !now.leadsHere();
  }

  private static boolean foundNoLeader(Problem problem) {
    return problem.code().equals(Relay.notLeading().code())
        && problem.appended().equals(Optional.of(Appended.NO))
        && !problem.mayHaveAppended();
  }

  /** Returns the answer to a request that was neither handled here nor answered elsewhere. */
  static Reply refusal(Problem problem, WatchedClient client) {
    Reply refused = RequestRefusals.problem(problem, client.produces(), false);
    return CountedInput.isPassed(client.connection())
        ? refused.with(CopiedAnswer.NOT_LEADING, "true")
        : refused;
  }

  /**
   * Returns the answer if it is true. A node that was cut off may not know that another one leads
   * by now. Whatever was committed needs no proof, as it is on the disks of a majority. So a
   * refusal that tells of appended events is never replaced by one that knows less.
   */
  Reply proven(RequestHead request, Reply reply, WatchedClient client) throws InterruptedException {
    Relay now = relay;
    boolean isCommitted =
        (!isRead(request) && reply.status() < 400)
            || reply.problem().filter(Problem::mayHaveAppended).isPresent();
    if (now == null || isCommitted || reply.status() >= 500 || now.stillLeads()) {
      return reply;
    }
    if (reply instanceof Reply.Streamed streamed) {
      streamed.body().close();
    }
    return RequestRefusals.problem(Relay.notLeading(), client.produces(), false);
  }
}
