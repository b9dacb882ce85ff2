package io.ottla.cluster.node.membership;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeIncarnations;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.placement.BrokerAssignment;
import io.ottla.replication.remote.RaftInbox;
import io.ottla.replication.remote.RemoteLink;
import io.ottla.replication.rpc.PeerClient;
import io.ottla.replication.rpc.PeerServer;
import io.ottla.replication.rpc.PeerTls;
import io.ottla.replication.transport.ClusterNetwork;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Raft links between the local brokers of one cluster and the other brokers of their cells.
 * Thread-safe; the monitor guards all fields.
 *
 * <p>Invariant: brokers communicate only with current member nodes, and only with the latest
 * admitted incarnation of each (see {@link IncarnationTracker}). Each service name contains the
 * incarnations of both nodes and the assignment indexes of both brokers. A replaced node or broker
 * that comes back, or a stale copy of a node, is therefore fenced: it can neither send nor receive
 * entries and votes. After a {@link QuorumRecovery}, the name also contains the epoch, which fences
 * nodes that still follow the old quorum.
 */
public final class NodeLinks implements AutoCloseable {
  /** Time after which unacknowledged entries are resent over another connection. */
  private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(3);

  private final ClusterNetwork network;
  private final PeerServer server;
  private final NodeStatusTracker statusTracker;
  private final Optional<PeerTls> tls;
  private final Map<Integer, Link> links = new HashMap<>();
  private List<BrokerAssignment> assignments = List.of();
  private NodeFile file;
  private Optional<UUID> epochId = Optional.empty();
  private boolean closed;

  /** The link to one remote broker. */
  private record Link(Endpoints endpoints, RemoteLink remote, String serviceName) {}

  private record Endpoints(
      int localBroker,
      long localSinceIndex,
      BrokerAssignment remoteAssignment,
      IncarnationPair incarnations,
      Optional<UUID> epochId) {}

  /** The incarnation ids of this node and a peer. */
  private record IncarnationPair(UUID local, UUID remote) {
    /** Placeholder for two nodes that must not communicate. No service is registered for it. */
    static final IncarnationPair NONE = new IncarnationPair(NodeFile.ZERO_UUID, NodeFile.ZERO_UUID);

    static IncarnationPair of(NodeIncarnations incarnations, UUID node) {
      return incarnations.stale()
          ? NONE
          : incarnations
              .incarnationOf(node)
              .map(
                  remoteId -> new IncarnationPair(incarnations.current().incarnationId(), remoteId))
              .orElse(NONE);
    }
  }

  NodeLinks(
      ClusterNetwork network,
      PeerServer server,
      NodeStatusTracker statusTracker,
      Optional<PeerTls> tls,
      NodeFile file) {
    this.file = file;
    this.network = network;
    this.server = server;
    this.statusTracker = statusTracker;
    this.tls = tls;
  }

  /** Restricts the links to nodes in this quorum epoch. The initial epoch has no id. */
  synchronized void updateEpoch(Optional<UUID> newEpochId) {
    epochId = newEpochId;
    update(assignments);
  }

  /** Makes the leaders of an idle cluster check whether they should be replaced. Never blocks. */
  void wakeLeaders() {
    network.idleTracker().markActive();
  }

  /** Updates the links after a change of the member nodes or their incarnations. */
  synchronized void update(NodeFile newFile) {
    file = newFile;
    update(assignments);
  }

  /**
   * Updates the links to match these assignments, where broker k is at index k - 1. The caller must
   * first stop local brokers that are no longer assigned to this node.
   */
  public synchronized void update(List<BrokerAssignment> newAssignments) {
    assignments = newAssignments;
    for (int remoteBroker = 1; remoteBroker <= newAssignments.size() && !closed; remoteBroker++) {
      Optional<Endpoints> endpoints = endpointsFor(remoteBroker);
      Link previous = links.get(remoteBroker);
      if (endpoints.equals(Optional.ofNullable(previous).map(Link::endpoints))) {
        continue;
      }
      if (previous != null) {
        server.unregisterAndDisconnect(previous.serviceName());
        links.remove(remoteBroker);
      }
      // Open the new link before closing the old one, so that a rebuild sees the broker as
      // unreachable rather than nonexistent.
      if (endpoints.isPresent()) {
        links.put(remoteBroker, connect(remoteBroker, endpoints.get()));
      }
      if (previous != null) {
        closeRemote(previous);
      }
    }
  }

  private Optional<Endpoints> endpointsFor(int remoteBroker) {
    BrokerAssignment assignment = assignments.get(remoteBroker - 1);
    IncarnationPair incarnations =
        assignment.node() > file.nodes().size()
            ? IncarnationPair.NONE
            : IncarnationPair.of(file.incarnations(), file.nodes().get(assignment.node() - 1));
    return ClusterLayout.cellMembers(remoteBroker).stream()
        .filter(localBroker ->
            localBroker != remoteBroker
                && localBroker <= assignments.size()
                && assignments.get(localBroker - 1).node() == file.id())
        .findAny()
        .map(localBroker ->
            new Endpoints(
                localBroker,
                assignments.get(localBroker - 1).sinceIndex(),
                assignment,
                incarnations,
                epochId));
  }

  private Link connect(int remoteBroker, Endpoints endpoints) {
    String localPath = "/" + endpoints.incarnations().local() + "/" + endpoints.localSinceIndex();
    String remotePath =
        "/" + endpoints.incarnations().remote() + "/" + endpoints.remoteAssignment().sinceIndex();
    String epochPath = endpoints.epochId().map(id -> "/" + id).orElse("");
    String serviceName =
        RaftInbox.serviceName(network.clusterId(), endpoints.localBroker())
            + localPath
            + remotePath
            + epochPath;
    if (!endpoints.incarnations().equals(IncarnationPair.NONE)) {
      server.register(serviceName, new RaftInbox(network, endpoints.localBroker()));
    }
    PeerClient client =
        new PeerClient(
            () -> statusTracker.addressOf(endpoints.remoteAssignment().node()),
            tls,
            RaftInbox.serviceName(network.clusterId(), remoteBroker)
                + remotePath
                + localPath
                + epochPath);
    RemoteLink remote =
        RemoteLink.connect(network, endpoints.localBroker(), remoteBroker, client, REPLY_TIMEOUT);
    statusTracker.addLink(endpoints.remoteAssignment().node(), remote);
    return new Link(endpoints, remote, serviceName);
  }

  private void disconnect(Link link) {
    server.unregisterAndDisconnect(link.serviceName());
    closeRemote(link);
  }

  private void closeRemote(Link link) {
    statusTracker.removeLink(link.endpoints().remoteAssignment().node(), link.remote());
    link.remote().close();
  }

  @Override
  public synchronized void close() {
    closed = true;
    links.values().forEach(this::disconnect);
    links.clear();
  }
}
