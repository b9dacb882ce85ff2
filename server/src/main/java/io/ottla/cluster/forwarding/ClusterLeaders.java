package io.ottla.cluster.forwarding;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.membership.BrokersStatus;
import io.ottla.cluster.membership.BrokersStatus.ClusterWord;
import io.ottla.cluster.membership.PeerTransport;
import io.ottla.platform.concurrent.Loop;
import io.ottla.platform.concurrent.ReadBarrier;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.replica.LocalReplicationGroup;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.partition.PartitionReader;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The leaders of all groups of a cluster on several nodes, and the proofs of its view. Thread-safe.
 */
public final class ClusterLeaders implements AutoCloseable {
  private final ServingCluster cluster;
  private final PeerTransport transport;
  private final ClusterNetwork network;
  private final IntFunction<Optional<PartitionReader>> followers;
  private final List<ForwardingReplicationGroup> groups = new CopyOnWriteArrayList<>();
  private final List<RemoteDataGroup> dataGroups = new CopyOnWriteArrayList<>();
  private final MetadataFeed feed;
  private final ReadBarrier proof = new ReadBarrier(this::prove);
  private final List<Runnable> endings = new CopyOnWriteArrayList<>();
  private final Runnable onCurrent;

  /**
   * The terms of the groups that were led here before the last proof of the view; null before the
   * first one.
   */
  private volatile @Nullable Map<Integer, Long> provenTerms;

  private volatile boolean closed;

  /**
   * Creates the leaders, and uses nothing of the cluster before {@link #start}.
   *
   * @param publish takes a view that came from another node
   * @param followers returns the replica of a data group on this node
   * @param onCurrent called when the view has become current
   */
  public ClusterLeaders(
      ServingCluster cluster,
      ClusterNetwork network,
      PeerTransport transport,
      Consumer<ClusterView> publish,
      IntFunction<Optional<PartitionReader>> followers,
      Runnable onCurrent) {
    this.cluster = cluster;
    this.transport = transport;
    this.onCurrent = onCurrent;
    this.network = network;
    this.followers = followers;
    network.groups().forEach(this::add);
    this.feed = new MetadataFeed(groups.getFirst(), cluster::view, publish);
  }

  /** Adds the next group of the network. One thread at a time. */
  public void add(GroupSpec spec) {
    var local = network.localGroup(spec.number());
    var group =
        new ForwardingReplicationGroup(
            local,
            (sinceNanos, timeout) ->
                LocalReplicationGroup.confirmLeaders(List.of(local), sinceNanos, timeout),
            transport,
            "leader/" + spec.id());
    groups.add(group);
    if (spec.number() > 0) {
      dataGroups.add(new RemoteDataGroup(group, cluster, () -> followers.apply(spec.number())));
    }
  }

  /**
   * Answers other nodes for a data group. {@link #start} does this for those that are there by
   * then.
   */
  public void serve(int dataGroup) {
    endings.add(dataGroup(dataGroup).serve());
  }

  /** Starts serving other nodes, given the current status of each. */
  public void start(Map<Integer, BrokersStatus> statuses) {
    endings.add(groups.getFirst().serve(feed));
    dataGroups.forEach(group -> endings.add(group.serve()));
    hear(statuses);
    Loop.create(
            Thread.ofVirtual(),
            "metadata-feed-" + cluster.name(),
            () -> {
              feed.follow();
              changed();
              return !closed;
            })
        .start();
  }

  /** Returns a group by its number; 0 has the metadata. */
  public ForwardingReplicationGroup group(int number) {
    return groups.get(number);
  }

  public RemoteDataGroup dataGroup(int number) {
    return dataGroups.get(number - 1);
  }

  /** Takes what the nodes say. Never blocks. */
  public void hear(Map<Integer, BrokersStatus> words) {
    Map<Integer, ClusterWord> others = new HashMap<>();
    words.forEach(
        (node, word) ->
            word.cluster(cluster.id())
                .filter(_ -> node != transport.id() && !closed)
                .ifPresent(one -> others.put(node, one)));
    groups.forEach(group -> group.hear(others));
  }

  /** Called by a replica of the metadata, before it publishes the view after an entry. */
  public void applies(ClusterView before, Entry entry) {
    feed.applies(before, entry);
  }

  /** Called after each change of the view or of a leader. Never blocks. */
  public void changed() {
    feed.wake();
    if (!closed && !viewIsCurrent()) {
      Thread.startVirtualThread(this::provesView);
    }
  }

  /** Returns whether the view was proven since this process began. */
  public boolean hasProvenView() {
    return provenTerms != null;
  }

  /**
   * Returns whether the view was proven since each leader here took over. It is then no older than
   * any that a former leader has acted on.
   */
  public boolean viewIsCurrent() {
    Map<Integer, Long> proven = provenTerms;
    return proven != null && proven.entrySet().containsAll(termsHere().entrySet());
  }

  private Map<Integer, Long> termsHere() {
    Map<Integer, Long> terms = new HashMap<>();
    groups.forEach(
        group -> group.ledHere().ifPresent(here -> terms.put(group.number(), here.term())));
    return terms;
  }

  /**
   * Waits until the view has all that was confirmed before this call. False if that takes seconds.
   */
  public boolean provesView() {
    return proof.await(System.nanoTime());
  }

  private boolean prove() {
    Map<Integer, Long> terms = termsHere();
    boolean isProven = feed.prove();
    if (isProven && !terms.equals(provenTerms)) {
      provenTerms = terms;
      onCurrent.run();
    }
    return isProven;
  }

  @Override
  public void close() {
    closed = true;
    endings.forEach(Runnable::run);
  }
}
