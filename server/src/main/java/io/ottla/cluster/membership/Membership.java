package io.ottla.cluster.membership;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.replication.rpc.PeerServer;
import io.ottla.replication.rpc.PeerTls;
import io.ottla.replication.transport.ClusterNetwork;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The members of a deployment: this node's identity, the current incarnation and status of each
 * peer, and the Raft links that are restricted to those incarnations. Thread-safe.
 */
public final class Membership {
  private static final Logger LOG = LoggerFactory.getLogger(Membership.class);

  /** The most nodes that work together. */
  public static final int MOST = 32;

  /** What a person must know of a node that {@link #isOutdated}. */
  public static final String OUTDATED =
      "this node takes no part: its data directory is an older copy, or a copy of it has run"
          + " elsewhere. If the node runs on another machine, stop this one for good. If not, start"
          + " it with an empty data directory, and run ./ottla node replace";

  private final NodeFiles files;
  private final NodeStatusPoller poller;
  private final PeerServer server;
  private final Optional<PeerTls> tls;
  private final Supplier<Set<Integer>> removedNodes;
  private final List<NodeLinks> links = new CopyOnWriteArrayList<>();

  /** The monitor guards this, {@code closed}, and all changes of {@code file}. */
  private final IncarnationTracker incarnations;

  private boolean closed;
  private volatile NodeFile file;

  Membership(
      NodeFiles files,
      NodeFile file,
      NodeStatusPoller poller,
      PeerServer server,
      Optional<PeerTls> tls,
      Supplier<Set<Integer>> removedNodes) {
    this.files = files;
    this.file = file;
    this.poller = poller;
    this.server = server;
    this.tls = tls;
    this.removedNodes = removedNodes;
    this.incarnations = new IncarnationTracker(files, System.nanoTime());
  }

  /** This node's number, from 1. */
  public int id() {
    return file.id();
  }

  /** The number of nodes. */
  public int count() {
    return ids().size();
  }

  /** The numbers of all nodes that are not removed. */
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

  /** Returns whether another node has taken this one's place, as far as the others say. */
  public boolean isReplaced() {
    NodeFile own = file;
    return poller.all().stream().anyMatch(word -> word.knowsReplaced(own));
  }

  public boolean isRemoved() {
    return removedNodes.get().contains(id());
  }

  /** Returns whether this node's directory is an older copy, so that it takes no part. */
  public boolean isOutdated() {
    return file.starts().outdated();
  }

  /** Returns where clients reach a node; empty while it does not answer. */
  public Optional<String> urlOf(int node) {
    return poller.member(node).map(NodeStatus::url);
  }

  /** Returns where clients reach a node; empty while it does not answer. */
  public Optional<NodeAddress> addressOf(int node) {
    return urlOf(node).map(NodeAddress::ofUrl);
  }

  /**
   * Returns the recent words by node. A node that has lost its place believes nobody, and so serves
   * nothing.
   */
  SortedMap<Integer, NodeStatus> words() {
    SortedMap<Integer, NodeStatus> words = poller.members();
    NodeFile own = file;
    Set<Integer> removed = removedNodes.get();
    words.keySet().removeAll(removed);
    return isOutdated()
            || removed.contains(own.id())
            || words.values().stream().anyMatch(word -> word.knowsReplaced(own))
        ? new TreeMap<>()
        : words;
  }

  /** Returns what the nodes that answer say of their brokers, by node. */
  public SortedMap<Integer, BrokersStatus> brokersWords() {
    SortedMap<Integer, BrokersStatus> all = new TreeMap<>();
    words().forEach((node, word) -> all.put(node, word.brokers()));
    return all;
  }

  void take(NodeFile next) {
    file = next;
    poller.members(next);
  }

  /** Marks this start, before any other node hears of it. */
  synchronized void markStart() {
    take(incarnations.step(file, List.of(), System.nanoTime()));
    if (isOutdated()) {
      LOG.error(OUTDATED);
    }
  }

  /** Works with the starts of the other nodes that count now, once they are noted. */
  boolean trackIncarnations() throws InterruptedException {
    poller.awaitNews();
    synchronized (this) {
      NodeFile next = closed ? file : incarnations.step(file, poller.recent(), System.nanoTime());
      if (!next.equals(file)) {
        boolean isNews = !next.starts().seenRuns().equals(file.starts().seenRuns());
        take(next);
        if (isNews) {
          poller.tell();
        }
        links.forEach(each -> each.renew(next));
        if (isOutdated()) {
          LOG.error(OUTDATED);
        }
      }
      return !closed;
    }
  }

  /**
   * Notes that this node takes part in elections. Before this, the group has agreed on nothing that
   * a lost directory could undo. If it were noted earlier, a power cut could leave all nodes
   * without a journal, and each would wait for the others.
   */
  synchronized void noteJoined() throws IOException {
    if (!file.joined()) {
      file = file.asJoined();
      files.write(file);
    }
  }

  /**
   * Takes over which nodes have which places now. The former ones are refused before the others are
   * told.
   */
  synchronized void renewMembers(DeploymentView view) {
    NodeFile next = view.renewed(file);
    if (closed || next.equals(file)) {
      return;
    }
    links.forEach(each -> each.renew(next));
    try {
      files.write(next);
      take(next);
      LOG.info("nodes have changed: count={} replaced={}", next.nodes().size(), next.replaced());
    } catch (IOException e) {
      LOG.error("the new list of nodes cannot be written, so the new node has to wait", e);
    }
  }

  /** Connects a cluster's brokers on other nodes with those here, until {@link #disconnect}. */
  public synchronized NodeLinks connect(ClusterNetwork cluster) {
    NodeLinks made = new NodeLinks(cluster, server, poller, tls, file);
    links.add(made);
    return made;
  }

  /** Ends the connections that {@link #connect} has made. */
  public void disconnect(NodeLinks made) {
    links.remove(made);
    made.close();
  }

  /** Ends all changes of the node's file, which the next start in this process may own soon. */
  synchronized void endWrites() {
    closed = true;
  }

  void closeLinks() {
    links.forEach(NodeLinks::close);
  }

  /** Returns the status of each node that has not been admitted to any deployment yet. */
  List<NodeStatus> waitingToJoin() {
    return poller.all().stream()
        .filter(status -> !status.isMember() && !file.nodes().contains(status.uuid()))
        .toList();
  }
}
