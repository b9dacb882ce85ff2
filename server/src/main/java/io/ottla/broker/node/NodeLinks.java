package io.ottla.broker.node;

import io.ottla.broker.identity.NodeFile;
import io.ottla.broker.identity.NodeStarts;
import io.ottla.peer.PeerClient;
import io.ottla.peer.PeerServer;
import io.ottla.peer.PeerTls;
import io.ottla.replication.distant.RaftInbox;
import io.ottla.replication.distant.RemoteLink;
import io.ottla.replication.network.ClusterNetwork;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * The links between one cluster's broker here and those on the other nodes. Thread-safe; the
 * monitor guards all fields.
 *
 * <p>Always true: brokers speak only with nodes that have their place now, and only with the start
 * of each that was seen last ({@link Witness}). Each service is named after the starts of both
 * nodes. So if a node that was replaced comes back, or an older copy of a node, nobody takes its
 * entries or votes, and nobody asks for them.
 */
public final class NodeLinks implements AutoCloseable {
  /** The time after which entries without a reply are sent again, over another connection. */
  private static final Duration REPLY_LIMIT = Duration.ofSeconds(3);

  private final ClusterNetwork cluster;
  private final PeerServer server;
  private final NodeWatch watch;
  private final Optional<PeerTls> tls;
  private final Map<Integer, Link> links = new HashMap<>();
  private boolean closed;

  /** The link to one node. */
  private record Link(Runs runs, RemoteLink remote, String service) {}

  /** The ids of the starts of this node and of another one. */
  private record Runs(UUID own, UUID other) {
    /** Stands for two nodes that must not speak. No service has its name. */
    static final Runs NONE = new Runs(NodeFile.NONE, NodeFile.NONE);

    static Runs of(NodeStarts starts, UUID node) {
      return starts.outdated()
          ? NONE
          : starts.runOf(node).map(run -> new Runs(starts.now().run(), run)).orElse(NONE);
    }
  }

  NodeLinks(ClusterNetwork cluster, PeerServer server, NodeWatch watch, Optional<PeerTls> tls) {
    this.cluster = cluster;
    this.server = server;
    this.watch = watch;
    this.tls = tls;
  }

  /** Connects with the nodes that have their places now, and with no others. */
  synchronized void renew(NodeFile own) {
    if (closed) {
      return;
    }
    List<UUID> nodes = own.nodes();
    for (int other = 1; other <= nodes.size(); other++) {
      Runs now = Runs.of(own.starts(), nodes.get(other - 1));
      Link before = links.get(other);
      if (other == own.id() || (before != null && before.runs().equals(now))) {
        continue;
      }
      // There is a link at each moment: a rebuild must see that a broker exists and is silent.
      links.put(other, connect(own.id(), other, now));
      if (before != null) {
        end(before);
      }
    }
  }

  private Link connect(int own, int other, Runs runs) {
    String service = name(own, runs.own(), runs.other());
    if (!runs.equals(Runs.NONE)) {
      server.serve(service, new RaftInbox(cluster, own));
    }
    PeerClient client =
        new PeerClient(() -> watch.addressOf(other), tls, name(other, runs.other(), runs.own()));
    return new Link(runs, RemoteLink.connect(cluster, own, other, client, REPLY_LIMIT), service);
  }

  private String name(int broker, UUID called, UUID caller) {
    return RaftInbox.name(cluster.clusterId(), broker) + "/" + called + "/" + caller;
  }

  private void end(Link link) {
    server.end(link.service());
    link.remote().close();
  }

  @Override
  public synchronized void close() {
    closed = true;
    links.values().forEach(this::end);
    links.clear();
  }
}
