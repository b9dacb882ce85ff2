package io.ottla.cluster.node.membership;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.replication.rpc.PeerServer;
import io.ottla.replication.rpc.PeerTls;
import io.ottla.replication.transport.ClusterNetwork;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The members of a deployment: this node's identity, the current incarnation and status of each
 * peer, and the Raft links that are restricted to those incarnations. Thread-safe.
 */
public final class Membership {
  private static final Logger LOG = LoggerFactory.getLogger(Membership.class);

  /** Maximum number of nodes in a deployment. */
  public static final int MAX_NODES = 32;

  /** Instructions for the operator of a node for which {@link #isStale} is true. */
  public static final String STALE_NODE_MESSAGE =
      "this node is fenced: it has been replaced, its data directory is a stale copy, or a copy of"
          + " it has been started elsewhere. If the node is running on another machine, stop this"
          + " one permanently. Otherwise, start it with an empty data directory and run ./ottla"
          + " node replace";

  /** Instructions for the operator of a node for which {@link #hasDiverged} is true. */
  public static final String DIVERGED_NODE_MESSAGE =
      "this node is fenced: it has applied changes that a recovery of the controller quorum has"
          + " undone. Save its data directory, start it with an empty one, and run ./ottla node"
          + " replace";

  private final NodeFiles files;
  private final NodeStatusTracker statusTracker;
  private final PeerServer server;
  private final Optional<PeerTls> tls;
  private final Supplier<Set<Integer>> removedNodes;
  private final List<NodeLinks> links = new CopyOnWriteArrayList<>();

  /** Guarded by the monitor, as are {@code closed} and all writes to {@code file}. */
  private final IncarnationTracker incarnationTracker;

  private boolean closed;
  private volatile NodeFile file;
  private volatile boolean hasDiverged;
  private volatile BrokenLinks brokenLinks = BrokenLinks.NONE;

  /** The quorum epoch to which the links are restricted. Guarded by the monitor. */
  private Optional<UUID> epochId = Optional.empty();

  Membership(
      NodeFiles files,
      NodeFile file,
      NodeStatusTracker statusTracker,
      PeerServer server,
      Optional<PeerTls> tls,
      Supplier<Set<Integer>> removedNodes) {
    this.files = files;
    this.file = file;
    this.statusTracker = statusTracker;
    this.server = server;
    this.tls = tls;
    this.removedNodes = removedNodes;
    this.incarnationTracker = new IncarnationTracker(files, System.nanoTime());
  }

  /** Returns this node's number, starting at 1. */
  public int id() {
    return file.id();
  }

  /** Returns the number of nodes, excluding removed ones. */
  public int count() {
    return ids().size();
  }

  /** Returns the node ids, excluding removed nodes. */
  public List<Integer> ids() {
    Set<Integer> removed = removedNodes.get();
    return file.ids().stream().filter(node -> !removed.contains(node)).toList();
  }

  NodeFile file() {
    return file;
  }

  public UUID deploymentId() {
    return file.deploymentId();
  }

  /**
   * Returns whether this node has been removed from the deployment, according to the local view.
   */
  public boolean isRemoved() {
    return removedNodes.get().contains(id());
  }

  /**
   * Returns whether this node is fenced because it was replaced, or its directory is a stale copy.
   */
  public boolean isStale() {
    return file.incarnations().stale();
  }

  /** Returns whether this node is fenced because a quorum recovery has undone part of its view. */
  public boolean hasDiverged() {
    return hasDiverged;
  }

  /** Disconnects this node from all others until it is restarted. */
  synchronized void markDiverged() {
    if (!hasDiverged) {
      restrictLinksTo(Optional.of(UUID.randomUUID())); // an epoch that no other node is in
      hasDiverged = true;
      LOG.error(DIVERGED_NODE_MESSAGE);
    }
  }

  private void restrictLinksTo(Optional<UUID> newEpochId) {
    if (!hasDiverged && !newEpochId.equals(epochId)) {
      epochId = newEpochId;
      links.forEach(clusterLinks -> clusterLinks.updateEpoch(newEpochId));
    }
  }

  /** Returns the URL that a node advertises to clients, or empty while it is unreachable. */
  public Optional<String> urlOf(int node) {
    return statusTracker.member(node).map(NodeStatus::url);
  }

  /** Returns the host and port of a node's advertised URL, or empty while it is unreachable. */
  public Optional<NodeAddress> addressOf(int node) {
    return urlOf(node).map(NodeAddress::ofUrl);
  }

  /**
   * Returns the recent statuses of members, by node id. The result is empty if this node is stale,
   * diverged, removed or replaced, so that it serves no requests.
   */
  SortedMap<Integer, NodeStatus> statuses() {
    SortedMap<Integer, NodeStatus> statuses = statusTracker.members();
    NodeFile localFile = file;
    Set<Integer> removed = removedNodes.get();
    statuses.keySet().removeAll(removed);
    return isStale()
            || hasDiverged
            || removed.contains(localFile.id())
            || statuses.values().stream().anyMatch(status -> status.reportsReplaced(localFile))
        ? new TreeMap<>()
        : statuses;
  }

  /**
   * Updates the {@link BrokenLinks}. Called by one thread, at least once per heartbeat interval.
   *
   * @param statuses the result of {@link #statuses}
   * @param minDuration the time after which a broken link is lasting
   */
  void updateBrokenLinks(Map<Integer, NodeStatus> statuses, Duration minDuration) {
    Map<Integer, List<Integer>> reachableByNode = new HashMap<>();
    statuses.forEach((node, status) -> reachableByNode.put(node, status.reachableNodes()));
    var observed =
        new BrokenLinks.Observation(id(), ids(), reachableByNode, statusTracker.recentCallers());
    BrokenLinks previous = brokenLinks;
    BrokenLinks next = previous.update(observed, System.nanoTime(), minDuration);
    brokenLinks = next;
    if (!next.lasting().equals(previous.lasting())) {
      if (next.lasting().isEmpty()) {
        LOG.info("no link to a running node is broken any more");
      } else {
        LOG.warn("links to running nodes are broken: {}", String.join("; ", next.describe()));
      }
      links.forEach(NodeLinks::wakeLeaders);
    }
  }

  /** Returns whether this node has a recent status of a member, and can call it. */
  public boolean isReachable(int node) {
    return statuses().containsKey(node) && !cannotCall(node);
  }

  /**
   * Returns the sorted ids of the members that this node does not reach.
   *
   * @throws CommandRejectedException if another node reaches one of them, so that it is not lost
   */
  public List<Integer> findLost() throws CommandRejectedException {
    SortedMap<Integer, NodeStatus> statuses = statuses();
    List<Integer> lost = ids().stream().filter(node -> !statuses.containsKey(node)).toList();
    for (NodeStatus status : statuses.values()) {
      if (!Collections.disjoint(status.reachableNodes(), lost)) {
        throw new CommandRejectedException(
            "node %d reaches nodes %s, but node %d only %s: check the network, and try again"
                .formatted(status.id(), status.reachableNodes(), id(), statuses.keySet()));
      }
    }
    return lost;
  }

  /** Throws unless an operator has confirmed exactly the nodes that are unreachable. */
  public static void requireConfirmed(List<Integer> unreachable, Set<Integer> confirmed)
      throws CommandRejectedException {
    if (!confirmed.equals(Set.copyOf(unreachable))) {
      String ids = unreachable.stream().map(String::valueOf).collect(Collectors.joining(","));
      throw new CommandRejectedException(
          unreachable.isEmpty()
              ? "all nodes are reachable, so none can be declared lost"
              : "make sure that the unreachable nodes are stopped, and confirm exactly those with"
                  + " --lost "
                  + ids);
    }
  }

  /** Returns whether this node has been unable to call a running node for several seconds. */
  public boolean cannotCall(int node) {
    return brokenLinks.cannotCall(node);
  }

  /** Describes each link to a running node that has been broken for several seconds. */
  public List<String> describeBrokenLinks() {
    return brokenLinks.describe();
  }

  /** Returns what is wrong with the certificates of this node or its peers, or soon will be. */
  public List<String> certificateWarnings() {
    return tls.map(PeerTls::warnings).orElse(List.of());
  }

  /** Returns why this node's certificate allows no new connection, or empty if it does. */
  public Optional<String> reasonCertificateUnusable() {
    return tls.flatMap(PeerTls::reasonUnusable);
  }

  /** Returns the broker status that each reachable node reports, by node id. */
  public SortedMap<Integer, BrokersStatus> brokerStatuses() {
    SortedMap<Integer, BrokersStatus> statuses = new TreeMap<>();
    statuses().forEach((node, status) -> statuses.put(node, status.brokers()));
    return statuses;
  }

  /** Returns the last status received from a node, regardless of its age. */
  Optional<NodeStatus> lastStatus(int node) {
    return statusTracker.lastStatus(node);
  }

  /** Returns the time since a node last responded to a heartbeat, or empty if it never has. */
  public Optional<Duration> timeSinceStatus(int node) {
    return statusTracker.timeSinceStatus(node);
  }

  /** See {@link NodeStatusTracker#timeSinceController}. */
  Optional<Duration> timeSinceController() {
    return statusTracker.timeSinceController();
  }

  void setNodeFile(NodeFile next) {
    file = next;
    statusTracker.updateMembers(next);
  }

  /** Persists this node's new incarnation, before it is reported to any peer. */
  synchronized void beginIncarnation() {
    setNodeFile(incarnationTracker.update(file, List.of(), System.nanoTime()));
    if (isStale()) {
      LOG.error(STALE_NODE_MESSAGE);
    }
  }

  /**
   * Runs one iteration of the tracker loop: persists newly admitted incarnations, then switches the
   * links to them. Returns false once closed.
   */
  boolean trackIncarnations() throws InterruptedException {
    statusTracker.awaitIncarnationChange(timeUntilIncarnationUpdate());
    synchronized (this) {
      NodeFile next =
          closed
              ? file
              : incarnationTracker.update(file, statusTracker.recentStatuses(), System.nanoTime());
      if (!next.equals(file)) {
        boolean incarnationsChanged =
            !next.incarnations()
                .observedIncarnationIds()
                .equals(file.incarnations().observedIncarnationIds());
        setNodeFile(next);
        if (incarnationsChanged || isStale()) {
          statusTracker.announceStatusChange();
        }
        links.forEach(clusterLinks -> clusterLinks.update(next));
        if (isStale()) {
          LOG.error(STALE_NODE_MESSAGE);
        }
      }
      return !closed;
    }
  }

  private synchronized Duration timeUntilIncarnationUpdate() {
    return incarnationTracker.timeUntilUpdate(file, System.nanoTime());
  }

  /**
   * Records that this node participates in controller elections. Until then, the quorum has
   * committed nothing that the loss of this directory could undo. If the flag were written before
   * the replica starts, a power failure could leave all nodes marked as joined but without a
   * journal, each waiting to be rebuilt from the others.
   */
  synchronized void markJoined() throws IOException {
    if (!file.joined()) {
      file = file.asJoined();
      files.write(file);
    }
  }

  /**
   * Applies the membership of a new view. Replaced nodes are fenced before the new membership is
   * reported to peers.
   */
  synchronized void updateMembers(DeploymentView view) {
    restrictLinksTo(view.history().epochId());
    NodeFile next = view.updateNodeFile(file);
    if (closed || next.equals(file)) {
      return;
    }
    links.forEach(clusterLinks -> clusterLinks.update(next));
    try {
      files.write(next);
      setNodeFile(next);
      LOG.info("membership changed: count={} replaced={}", next.nodes().size(), next.replaced());
    } catch (IOException e) {
      LOG.error("failed to persist the membership, the new node cannot join yet", e);
    }
  }

  /** Links a cluster's local brokers to its remote ones, until {@link #disconnect} is called. */
  public synchronized NodeLinks connect(ClusterNetwork network) {
    NodeLinks clusterLinks = new NodeLinks(network, server, statusTracker, tls, file);
    network.setBrokenLinks(() -> brokenLinks.count(), () -> brokenLinks.lasting().size());
    clusterLinks.updateEpoch(epochId);
    links.add(clusterLinks);
    return clusterLinks;
  }

  /** Closes links that were created by {@link #connect}. */
  public void disconnect(NodeLinks clusterLinks) {
    links.remove(clusterLinks);
    clusterLinks.close();
  }

  /**
   * Prevents further writes to the node file, which a new instance in this process may open next.
   */
  synchronized void stopNodeFileWrites() {
    closed = true;
  }

  void closeLinks() {
    links.forEach(NodeLinks::close);
  }

  /** Returns the status of each node that has not been admitted to any deployment yet. */
  List<NodeStatus> waitingToJoin() {
    return statusTracker.latestStatusPerNode().stream()
        .filter(status -> !status.isMember() && !file.nodes().contains(status.uuid()))
        .toList();
  }

  /** Returns the UUIDs of the nodes in {@link #waitingToJoin}, by peer address. */
  SortedMap<String, UUID> waitingToJoinByAddress() {
    SortedMap<String, UUID> waiting = new TreeMap<>();
    for (NodeStatus status : waitingToJoin()) {
      statusTracker
          .addressesOf(status.uuid())
          .forEach(address -> waiting.put(address, status.uuid()));
    }
    return waiting;
  }

  /** Returns the build of each reachable node, by node id. */
  public Map<Integer, Build> builds() {
    Map<Integer, Build> builds = new HashMap<>();
    statuses().forEach((node, status) -> builds.put(node, status.build()));
    return builds;
  }

  /** Returns the sorted ids of the reachable nodes that are in safe mode. */
  public List<Integer> nodesInSafeMode() {
    return statuses().values().stream()
        .filter(NodeStatus::safeMode)
        .map(NodeStatus::id)
        .sorted()
        .toList();
  }

  /** Returns whether the clients of any reachable node must authenticate. */
  public boolean anyRequiresAuthentication() {
    return statuses().values().stream().anyMatch(NodeStatus::requiresAuthentication);
  }
}
