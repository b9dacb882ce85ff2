package io.ottla.broker.host;

import io.ottla.broker.layout.ClusterLayout;
import io.ottla.broker.move.BrokerMoves;
import io.ottla.broker.move.BrokerOffer;
import io.ottla.broker.move.MoveHost;
import io.ottla.broker.move.OfferService;
import io.ottla.broker.move.RemoteOffer;
import io.ottla.broker.node.BrokersWord.BrokerWord;
import io.ottla.broker.node.BrokersWord.ClusterWord;
import io.ottla.broker.node.BrokersWord.LeadWord;
import io.ottla.broker.node.DeploymentView;
import io.ottla.broker.node.NodeAddress;
import io.ottla.broker.node.NodeLinks;
import io.ottla.broker.node.Nodes;
import io.ottla.broker.place.HomeNode;
import io.ottla.broker.place.Move;
import io.ottla.broker.place.TopologyChange;
import io.ottla.broker.serve.BrokerEndpoint;
import io.ottla.broker.store.PartitionStore;
import io.ottla.broker.store.StoreSeeds;
import io.ottla.disk.Disk;
import io.ottla.metadata.ClusterIdentity;
import io.ottla.replication.RaftBroker;
import io.ottla.replication.group.GroupSpec;
import io.ottla.replication.network.ClusterNetwork;
import java.io.IOException;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The brokers of one cluster on several nodes: those that come and go here, and what is known of
 * the others. Thread-safe.
 */
final class SpreadBrokers implements MoveHost {
  private final Cluster cluster;
  private final Nodes nodes;
  private final ClusterNetwork network;
  private final BrokerLifeCycle lifeCycle;
  private final BrokerMoves moves;

  /** Null before the start. */
  private volatile @Nullable NodeLinks links;

  /** The homes with which the brokers here speak. */
  private volatile List<HomeNode> linked = List.of();

  SpreadBrokers(
      Cluster cluster, Nodes nodes, ClusterNetwork network, BrokerLifeCycle lifeCycle, Disk disk) {
    this.cluster = cluster;
    this.nodes = nodes;
    this.network = network;
    this.lifeCycle = lifeCycle;
    this.moves = new BrokerMoves(cluster.identity(), disk, cluster.homes(), this);
  }

  void start() {
    links = nodes.connect(network);

    moves.start();
  }

  BrokerMoves moves() {
    return moves;
  }

  void disconnect() {
    Optional.ofNullable(links).ifPresent(nodes::disconnect);
  }

  /** Returns what this node tells the others. Never blocks. */
  ClusterWord word() {
    Map<Integer, LeadWord> leads = new HashMap<>();
    for (GroupSpec spec : network.groups()) {
      int number = spec.number();
      network
          .group(number)
          .leadership()
          .ifPresent(
              here ->
                  leads.put(
                      number,
                      new LeadWord(
                          here.brokerId(),
                          here.term(),
                          number == 0 ? Optional.empty() : cluster.dataGroup(number).shortage())));
    }
    Map<Integer, BrokerWord> brokers = new HashMap<>();
    // In this order: a broker has its home before it is here.
    List<Broker> running = List.copyOf(cluster.places().here());
    List<HomeNode> homes = linked;
    for (Broker broker : running) {
      brokers.put(
          broker.id(),
          new BrokerWord(
              homes.get(broker.id() - 1).since(),
              broker.state() == BrokerState.RUNNING,
              isWhole(broker.id()),
              broker.sizeBytes()));
    }
    BrokerEndpoint own = cluster.places().endpointHere(nodes.id());
    return new ClusterWord(
        own.isReachable()
            ? Optional.of(new NodeAddress(own.host(), own.port().orElseThrow()))
            : Optional.empty(),
        leads,
        brokers,
        moves.percents());
  }

  @Override
  public int node() {
    return nodes.id();
  }

  @Override
  public Optional<AgreedHomes> agreed() {
    DeploymentView view = nodes.view();
    ClusterIdentity own = cluster.identity();
    // Either may be the first to know of a split.
    return view.cluster(cluster.id())
        .map(DeploymentView.Listed::identity)
        .map(
            listed ->
                new AgreedHomes(
                    view.appliedIndex(),
                    listed.dataGroups() < own.dataGroups() ? listed : own,
                    view.topology()));
  }

  @Override
  public void submit(TopologyChange change) throws IOException, InterruptedException {
    nodes.change(change);
  }

  @Override
  public void stopAllBut(Set<Integer> brokers) {
    lifeCycle.dismiss(broker -> !brokers.contains(broker.id()));
  }

  @Override
  public void run(Set<Integer> brokers, List<HomeNode> homes) {
    Objects.requireNonNull(links).renew(homes);
    linked = homes;
    List<Broker> wanted =
        cluster.brokers().stream().filter(broker -> brokers.contains(broker.id())).toList();
    wanted.forEach(this::awaitSources);
    lifeCycle.admit(wanted);
  }

  /**
   * A broker without a directory is refused until the new links have heard its cell. That would be
   * logged as an error.
   */
  private void awaitSources(Broker broker) {
    long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(3);
    while (!cluster.places().here().contains(broker)
        && Files.notExists(broker.directory())
        && ClusterLayout.cell(broker.id()).stream()
                .filter(cluster.places().wholeElsewhere()::contains)
                .count()
            < 2
        && System.nanoTime() - deadlineNanos < 0) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
    }
  }

  @Override
  public boolean isWhole(int broker) {
    return cluster.places().isWhole(cluster.brokers().get(broker - 1));
  }

  @Override
  public Runnable offer(Move move, BrokerOffer offer) {
    return nodes.offer("move/" + move.id(), new OfferService(offer));
  }

  @Override
  public BrokerOffer connect(Move move) throws IOException {
    return new RemoteOffer(nodes.open(move.from(), "move/" + move.id()));
  }

  @Override
  public StoreSeeds seeds(int broker, int group, int size) throws IOException {
    Broker parent = cluster.brokers().get(broker - 1);
    long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(1);
    while (System.nanoTime() - deadlineNanos < 0) {
      Optional<RaftBroker> raft = parent.raft();
      Optional<StoreSeeds> seeds =
          parent.store(group).map(PartitionStore::seeds).filter(found -> found.areOf(size));
      if (raft.isPresent() && seeds.isPresent()) {
        raft.get().neverReplay(group, seeds.get().index());
        return seeds.get();
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
    }
    throw new IOException("data group %d has not split on broker %d yet".formatted(group, broker));
  }
}
