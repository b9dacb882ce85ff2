package io.ottla.cluster.membership;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeIncarnations;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.placement.BrokerAssignment;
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
 * The links between one cluster's brokers here and the others of their cells. Thread-safe; the
 * monitor guards all fields.
 *
 * <p>Always true: brokers speak only with nodes that have their place now, and only with the start
 * of each that was seen last ({@link IncarnationTracker}). Each service is named after the starts
 * of both nodes, and the stays of both brokers. So if a node or a broker that was replaced comes
 * back, or an older copy of a node, nobody takes its entries or votes, and nobody asks for them.
 */
public final class NodeLinks implements AutoCloseable {
  /** The time after which entries without a reply are sent again, over another connection. */
  private static final Duration REPLY_LIMIT = Duration.ofSeconds(3);

  private final ClusterNetwork cluster;
  private final PeerServer server;
  private final NodeStatusPoller watch;
  private final Optional<PeerTls> tls;
  private final Map<Integer, Link> links = new HashMap<>();
  private List<BrokerAssignment> homes = List.of();
  private NodeFile file;
  private boolean closed;

  /** The link to one broker. */
  private record Link(LinkEnds ends, RemoteLink remote, String service) {}

  private record LinkEnds(int own, long ownSince, BrokerAssignment other, Runs runs) {}

  /** The ids of the starts of this node and of another one. */
  private record Runs(UUID own, UUID other) {
    /** Stands for two nodes that must not speak. No service has its name. */
    static final Runs NONE = new Runs(NodeFile.NONE, NodeFile.NONE);

    static Runs of(NodeIncarnations starts, UUID node) {
      return starts.outdated()
          ? NONE
          : starts.runOf(node).map(run -> new Runs(starts.now().run(), run)).orElse(NONE);
    }
  }

  NodeLinks(
      ClusterNetwork cluster,
      PeerServer server,
      NodeStatusPoller watch,
      Optional<PeerTls> tls,
      NodeFile file) {
    this.file = file;
    this.cluster = cluster;
    this.server = server;
    this.watch = watch;
    this.tls = tls;
  }

  /** Connects with the nodes that have their places now, and with no others. */
  synchronized void renew(NodeFile own) {
    file = own;
    renew(homes);
  }

  /**
   * Connects with these homes, and with no others. No broker may run here that they do not name.
   */
  public synchronized void renew(List<BrokerAssignment> now) {
    homes = now;
    for (int other = 1; other <= now.size() && !closed; other++) {
      Optional<LinkEnds> ends = endsFor(other);
      Link before = links.get(other);
      if (ends.equals(Optional.ofNullable(before).map(Link::ends))) {
        continue;
      }
      if (before != null) {
        server.unregisterAndDisconnect(before.service());
        links.remove(other);
      }
      // There is a link at each moment: a rebuild must see that a broker exists and is silent.
      if (ends.isPresent()) {
        links.put(other, connect(other, ends.get()));
      }
      if (before != null) {
        before.remote().close();
      }
    }
  }

  private Optional<LinkEnds> endsFor(int other) {
    BrokerAssignment home = homes.get(other - 1);
    Runs runs =
        home.node() > file.nodes().size()
            ? Runs.NONE
            : Runs.of(file.starts(), file.nodes().get(home.node() - 1));
    return ClusterLayout.cell(other).stream()
        .filter(
            own -> own != other && own <= homes.size() && homes.get(own - 1).node() == file.id())
        .findAny()
        .map(own -> new LinkEnds(own, homes.get(own - 1).since(), home, runs));
  }

  private Link connect(int other, LinkEnds ends) {
    String here = "/" + ends.runs().own() + "/" + ends.ownSince();
    String there = "/" + ends.runs().other() + "/" + ends.other().since();
    String service = RaftInbox.serviceName(cluster.clusterId(), ends.own()) + here + there;
    if (!ends.runs().equals(Runs.NONE)) {
      server.register(service, new RaftInbox(cluster, ends.own()));
    }
    PeerClient client =
        new PeerClient(
            () -> watch.addressOf(ends.other().node()),
            tls,
            RaftInbox.serviceName(cluster.clusterId(), other) + there + here);
    return new Link(
        ends, RemoteLink.connect(cluster, ends.own(), other, client, REPLY_LIMIT), service);
  }

  private void end(Link link) {
    server.unregisterAndDisconnect(link.service());
    link.remote().close();
  }

  @Override
  public synchronized void close() {
    closed = true;
    links.values().forEach(this::end);
    links.clear();
  }
}
