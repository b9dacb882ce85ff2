package io.ottla.cluster.runtime;

import io.ottla.cluster.api.BrokerEndpoint;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.membership.BrokersStatus.BrokerWord;
import io.ottla.cluster.membership.BrokersStatus.ClusterWord;
import io.ottla.cluster.membership.BrokersStatus.LeadWord;
import io.ottla.cluster.membership.DeploymentView;
import io.ottla.cluster.membership.NodeAddress;
import io.ottla.cluster.membership.NodeLinks;
import io.ottla.cluster.membership.Nodes;
import io.ottla.cluster.placement.BrokerAssignment;
import io.ottla.cluster.placement.Reassignment;
import io.ottla.cluster.placement.TopologyCommand;
import io.ottla.cluster.reassignment.FileTransferService;
import io.ottla.cluster.reassignment.ReassignmentContext;
import io.ottla.cluster.reassignment.ReassignmentRunner;
import io.ottla.cluster.reassignment.RemoteTransferSource;
import io.ottla.cluster.reassignment.TransferSource;
import io.ottla.platform.disk.Disk;
import io.ottla.replication.RaftBroker;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.partition.DataGroupStateMachine;
import io.ottla.state.partition.SplitCheckpoints;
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
final class MultiNodeBrokers implements ReassignmentContext {
  private final ClusterMembers members;
  private final MultiNodeLocator locator;
  private final Nodes nodes;
  private final ClusterNetwork network;
  private final BrokerLifeCycle lifeCycle;
  private final ReassignmentRunner moves;

  /** Null before the start. */
  private volatile @Nullable NodeLinks links;

  /** The homes with which the brokers here speak. */
  private volatile List<BrokerAssignment> linked = List.of();

  MultiNodeBrokers(ClusterComponents components, MultiNodeLocator locator, Nodes nodes, Disk disk) {
    this.members = components.members();
    this.locator = locator;
    this.nodes = nodes;
    this.network = components.network();
    this.lifeCycle = components.lifeCycle();
    this.moves = new ReassignmentRunner(members.identity(), disk, components.directories(), this);
  }

  void start() {
    links = nodes.members().connect(network);

    moves.start();
  }

  ReassignmentRunner moves() {
    return moves;
  }

  void disconnect() {
    Optional.ofNullable(links).ifPresent(nodes.members()::disconnect);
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
                          number == 0 ? Optional.empty() : members.dataGroup(number).shortage())));
    }
    Map<Integer, BrokerWord> brokers = new HashMap<>();
    // In this order: a broker has its home before it is here.
    List<Broker> running = List.copyOf(locator.here());
    List<BrokerAssignment> homes = linked;
    for (Broker broker : running) {
      brokers.put(
          broker.id(),
          new BrokerWord(
              homes.get(broker.id() - 1).since(),
              broker.state() == BrokerState.RUNNING,
              isWhole(broker.id()),
              broker.sizeBytes()));
    }
    BrokerEndpoint own = locator.localEndpoint();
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
    return nodes.members().id();
  }

  @Override
  public Optional<AgreedHomes> agreed() {
    DeploymentView view = nodes.quorum().view();
    ClusterIdentity own = members.identity();
    // Either may be the first to know of a split.
    return view.cluster(own.clusterId())
        .map(DeploymentView.Listed::identity)
        .map(
            listed ->
                new AgreedHomes(
                    view.appliedIndex(),
                    listed.dataGroupCount() < own.dataGroupCount() ? listed : own,
                    view.topology()));
  }

  @Override
  public void submit(TopologyCommand change) throws IOException, InterruptedException {
    nodes.controller().change(change);
  }

  @Override
  public void stopAllBut(Set<Integer> brokers) {
    lifeCycle.dismiss(broker -> !brokers.contains(broker.id()));
  }

  @Override
  public void run(Set<Integer> brokers, List<BrokerAssignment> homes) {
    Objects.requireNonNull(links).renew(homes);
    linked = homes;
    List<Broker> wanted =
        members.brokers().stream().filter(broker -> brokers.contains(broker.id())).toList();
    wanted.forEach(this::awaitSources);
    lifeCycle.admit(wanted);
  }

  /**
   * A broker without a directory is refused until the new links have heard its cell. That would be
   * logged as an error.
   */
  private void awaitSources(Broker broker) {
    long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(3);
    while (!locator.here().contains(broker)
        && Files.notExists(broker.directory())
        && ClusterLayout.cell(broker.id()).stream()
                .filter(locator.wholeElsewhere()::contains)
                .count()
            < 2
        && System.nanoTime() - deadlineNanos < 0) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
    }
  }

  @Override
  public boolean isWhole(int broker) {
    return locator.isWhole(members.brokers().get(broker - 1));
  }

  @Override
  public Runnable offer(Reassignment move, TransferSource offer) {
    return nodes.transport().offer("move/" + move.id(), new FileTransferService(offer));
  }

  @Override
  public TransferSource connect(Reassignment move) throws IOException {
    return new RemoteTransferSource(nodes.transport().open(move.from(), "move/" + move.id()));
  }

  @Override
  public SplitCheckpoints seeds(int broker, int group, int size) throws IOException {
    Broker parent = members.brokers().get(broker - 1);
    long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(1);
    while (System.nanoTime() - deadlineNanos < 0) {
      Optional<RaftBroker> raft = parent.raft();
      Optional<SplitCheckpoints> seeds =
          parent
              .store(group)
              .map(DataGroupStateMachine::splitCheckpoints)
              .filter(found -> found.isAvailableFor(size));
      if (raft.isPresent() && seeds.isPresent()) {
        raft.get().preventReplayThrough(group, seeds.get().index());
        return seeds.get();
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
    }
    throw new IOException("data group %d has not split on broker %d yet".formatted(group, broker));
  }
}
