package io.ottla.cluster.membership;

import io.ottla.cluster.api.PeerQueries;
import io.ottla.cluster.directory.identity.FeatureLevel;
import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.membership.DeploymentState.Result;
import io.ottla.cluster.placement.TopologyCommand;
import io.ottla.platform.concurrent.Loop;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.replication.rpc.PeerConnection;
import io.ottla.replication.rpc.PeerServer;
import io.ottla.replication.rpc.PeerService;
import io.ottla.replication.rpc.SocketService;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A deployment's nodes, as one of them sees the others. Thread-safe.
 *
 * <p>Three nodes replicate the list of clusters and the homes of brokers, in a group of their own.
 * The node that leads this group leads the deployment: it decides where brokers go, and answers
 * administrators. No event waits for it.
 */
public final class Nodes implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Nodes.class);

  /** The most nodes that work together. */
  public static final int MOST = 32;

  /** The longest wait for the other nodes' clocks at the start. */
  private static final long CLOCKS_NANOS = TimeUnit.SECONDS.toNanos(3);

  private static final long PAUSE_MILLIS = 50;

  /** What a person must know of a node that {@link #isOutdated}. */
  public static final String OUTDATED =
      "this node takes no part: its data directory is an older copy, or a copy of it has run"
          + " elsewhere. If the node runs on another machine, stop this one for good. If not, start"
          + " it with an empty data directory, and run ./ottla node replace";

  private final NodeConfig config;
  private final NodeFiles files;
  private final NodeStatusPoller watch;
  private final NodeRpc calls;
  private final RemoteBrokers brokers;
  private final PeerServer server;
  private final NodeQueries questions;
  private final PlacementController planner;
  private final RecurringTask planning;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private final List<NodeLinks> links = new CopyOnWriteArrayList<>();

  /** The monitor guards this, {@code closed}, and all changes of {@code file}. */
  private final IncarnationTracker witness;

  private boolean closed;
  private volatile NodeFile file;
  private volatile Supplier<BrokersStatus> ownBrokers = () -> BrokersStatus.NONE;
  private volatile Runnable onWord = () -> {};

  /** This node's part in a growth; empty once it belongs to a deployment. */
  private volatile Optional<SingleNodeMigration> growth = Optional.empty();

  /** Null before this node belongs to a deployment. */
  private volatile @Nullable ControllerQuorum agreement;

  private Nodes(NodeConfig config, NodeFiles files, NodeFile file, PeerServer server) {
    this.config = config;
    this.files = files;
    this.witness = new IncarnationTracker(files, System.nanoTime());
    this.file = file;
    this.server = server;
    this.watch = new NodeStatusPoller(config.own(), config.join(), config.tls());
    this.calls = new NodeRpc(watch, config.tls());
    this.brokers = new RemoteBrokers(calls);
    this.questions =
        new NodeQueries(calls, () -> ids().stream().filter(node -> node != id()).toList());
    this.planner = new PlacementController(this, watch, config.policy().lostAfter());
    this.planning = new RecurringTask("planner", Duration.ofMillis(500), planner::step);
  }

  /**
   * Starts this node. Waits until it belongs to a deployment.
   *
   * @param stopping returns whether to give up
   * @param waitsFor told what the node waits for, in a sentence
   */
  public static Nodes open(NodeConfig config, BooleanSupplier stopping, Consumer<String> waitsFor)
      throws IOException, InterruptedException {
    NodeFiles files = new NodeFiles(config.disk(), config.directory());
    NodeFile file = files.open();
    Optional<SingleNodeMigration> growth =
        file.hasDeployment() ? Optional.empty() : Optional.of(SingleNodeMigration.open(config));
    InetSocketAddress own = NodeConfig.address(config.own());
    Nodes nodes =
        new Nodes(
            config,
            files,
            file,
            PeerServer.start(
                new InetSocketAddress(own.getHostString(), own.getPort()), config.tls()));
    try {
      nodes.markStart();
      nodes.calls.register(NodeStatusRequest.class, nodes::word);
      nodes.server.serve(NodeRpc.NAME, nodes.calls);
      nodes.growth = growth;
      nodes.watch.start();
      nodes.watch.learn(config.own());
      if (growth.isPresent()) {
        NodeAdmission admission =
            new NodeAdmission(config, files, growth.get(), nodes.watch, nodes.server);
        nodes.take(admission.await(nodes.file, stopping, waitsFor));
        nodes.growth = Optional.empty();
      }
      SingleNodeMigration.finish(config, nodes.file);
      nodes.startAgreement();
      Loop.on(Thread.ofVirtual(), "node-witness", nodes::witnessTurn).start();
      nodes.awaitClocks();
      QuorumStatus.requireReadable(nodes.words().values());
      return nodes;
    } catch (IOException | InterruptedException | RuntimeException e) {
      nodes.close();
      throw e;
    }
  }

  private void take(NodeFile next) {
    file = next;
    watch.members(next);
  }

  /** Marks this start, before any other node hears of it. */
  private synchronized void markStart() {
    take(witness.step(file, List.of(), System.nanoTime()));
    if (isOutdated()) {
      LOG.error(OUTDATED);
    }
  }

  /** Works with the starts of the other nodes that count now, once they are noted. */
  private boolean witnessTurn() throws InterruptedException {
    watch.awaitNews();
    synchronized (this) {
      NodeFile next = closed ? file : witness.step(file, watch.recent(), System.nanoTime());
      if (!next.equals(file)) {
        boolean isNews = !next.starts().seenRuns().equals(file.starts().seenRuns());
        take(next);
        if (isNews) {
          watch.tell();
        }
        links.forEach(each -> each.renew(next));
        if (isOutdated()) {
          LOG.error(OUTDATED);
        }
      }
      return !closed;
    }
  }

  /** Ends all changes of the node's file, which the next start in this process may own soon. */
  private synchronized void endWrites() {
    closed = true;
  }

  /** Says who this node is, and learns where the one that asks listens. */
  private NodeStatus word(NodeStatusRequest request) throws IOException {
    if (request.callerChanged()) {
      watch.askNow(request.callerAddress());
    }
    watch.learn(request.callerAddress());
    NodeFile now = file;
    return new NodeStatus(
        now.uuid(),
        now.deploymentId(),
        now.nodes(),
        now.replaced(),
        now.starts(),
        config.join(),
        watch.answering(),
        config.url(),
        Optional.ofNullable(agreement).map(ControllerQuorum::word).orElse(QuorumStatus.NONE),
        growth.map(SingleNodeMigration::word).orElse(MigrationStatus.NONE),
        config.clock().millis(),
        ownBrokers.get());
  }

  private void startAgreement() throws IOException {
    ControllerQuorum own = new ControllerQuorum(this, config, files, calls);
    agreement = own;
    LOG.info("node {} of {}: deployment={}", id(), count(), file.deploymentId());
    own.start();
    noteJoined();
    watch.onWord(
        () -> {
          own.heard(words());
          onWord.run();
        });
    watch.tell();
    planning.start(Thread.ofVirtual());
  }

  /**
   * Notes that this node takes part in elections. Before this, the group has agreed on nothing that
   * a lost directory could undo. If it were noted earlier, a power cut could leave all nodes
   * without a journal, and each would wait for the others.
   */
  private synchronized void noteJoined() throws IOException {
    if (!file.joined()) {
      file = file.asJoined();
      files.write(file);
    }
  }

  /** Waits a moment for the others, as most of the clocks tell the time. */
  private void awaitClocks() throws InterruptedException {
    long startNanos = System.nanoTime();
    while (watch.clocksMs(file.uuid()).size() < count() - 1
        && System.nanoTime() - startNanos < CLOCKS_NANOS) {
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    }
  }

  /** Returns the wall clock that most nodes agree on. */
  public InstantSource clock() {
    return new QuorumClock(config.clock(), () -> watch.clocksMs(file.uuid()));
  }

  private ControllerQuorum agreement() {
    return Objects.requireNonNull(agreement, "belongs to no deployment yet");
  }

  private DeploymentGroup group() {
    return agreement().group();
  }

  void changed() {
    watch.tell();
    listeners.forEach(listener -> Thread.startVirtualThread(listener));
  }

  /** Calls the listener after each change of the leading node or of the clusters. */
  public void onChange(Runnable listener) {
    listeners.add(listener);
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
    Set<Integer> removed = view().topology().removed();
    return file.ids().stream().filter(node -> !removed.contains(node)).toList();
  }

  NodeFile file() {
    return file;
  }

  public String zone() {
    return config.policy().zone();
  }

  public UUID deploymentId() {
    return file.deploymentId();
  }

  /** The clusters of the deployment, as far as this node knows. */
  public DeploymentView view() {
    return agreement().view();
  }

  /** Returns whether this node knows everything that the nodes have agreed on. */
  public boolean isWhole() {
    return agreement().isWhole();
  }

  /**
   * Waits until the {@link #view} has all that was agreed on before this call. False if that takes
   * seconds.
   */
  public boolean provesView() {
    return agreement().provesView();
  }

  /** Returns whether another node has taken this one's place, as far as the others say. */
  public boolean isReplaced() {
    NodeFile own = file;
    return watch.all().stream().anyMatch(word -> word.knowsReplaced(own));
  }

  public boolean isRemoved() {
    return view().topology().removed().contains(id());
  }

  /** Returns whether this node's directory is an older copy, so that it takes no part. */
  public boolean isOutdated() {
    return file.starts().outdated();
  }

  /** Returns whether this node leads the deployment, as far as it knows. Never blocks. */
  public boolean isLeading() {
    return group().isLeading();
  }

  /**
   * Waits until it is proven that this node led the deployment at the time of this call.
   *
   * @return false if that could not be proven in time
   */
  public boolean stillLeads(Duration longest) throws InterruptedException {
    return group().stillLeads(longest);
  }

  /** Returns the node that leads the deployment; empty while this node knows none. */
  public OptionalInt leadingNode() {
    return agreement().leadingNode();
  }

  /** Returns whether another node leads the deployment, as far as this one knows. */
  public boolean isLedByAnother() {
    return leadingNode().orElse(id()) != id();
  }

  /**
   * The known state of a node.
   *
   * @param url where clients reach it; empty while it does not answer
   */
  public record NodeState(int id, String url, boolean isUp, boolean isLeading) {}

  /** Returns where clients reach a node; empty while it does not answer. */
  public Optional<String> urlOf(int node) {
    return watch.member(node).map(NodeStatus::url);
  }

  /** Returns the state of each node. */
  public List<NodeState> states() {
    OptionalInt leading = leadingNode();
    List<NodeState> states = new ArrayList<>();
    for (int id : ids()) {
      Optional<NodeStatus> word = watch.member(id);
      states.add(
          new NodeState(
              id,
              word.map(NodeStatus::url).orElse(""),
              word.isPresent(),
              leading.isPresent() && leading.getAsInt() == id));
    }
    return states;
  }

  /**
   * Returns how far the clocks of the other nodes that answer are ahead of this one's, by number.
   * It is right to within the time that an answer takes.
   */
  public Map<Integer, Duration> clocksAhead() {
    long ownMs = config.clock().millis();
    Map<Integer, Duration> ahead = new TreeMap<>();
    watch.clocksMsByNode().forEach((id, ms) -> ahead.put(id, Duration.ofMillis(ms - ownMs)));
    ahead.remove(id());
    return ahead;
  }

  /** The bytes that other nodes have sent to the brokers here, and those of the answers. */
  public record Traffic(long receivedBytes, long sentBytes) {}

  /** Returns how much the other nodes have sent here and fetched since the start. */
  public Traffic traffic() {
    return new Traffic(server.receivedBytes(), server.sentBytes());
  }

  /** Returns where clients reach a node; empty while it does not answer. */
  public Optional<NodeAddress> addressOf(int node) {
    return urlOf(node).map(NodeAddress::ofUrl);
  }

  /** Connects a cluster's brokers on other nodes with those here, until {@link #disconnect}. */
  public synchronized NodeLinks connect(ClusterNetwork cluster) {
    NodeLinks made = new NodeLinks(cluster, server, watch, config.tls(), file);
    links.add(made);
    return made;
  }

  /** Ends the connections that {@link #connect} has made. */
  public void disconnect(NodeLinks made) {
    links.remove(made);
    made.close();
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

  /**
   * Gives the place of a lost node to the one that waits to join.
   *
   * @throws IOException if there is not exactly one such node, or if the nodes cannot agree
   */
  public void replace(int node) throws IOException, InterruptedException {
    List<NodeStatus> waiting =
        watch.all().stream()
            .filter(word -> !word.isMember() && !file.nodes().contains(word.uuid()))
            .toList();
    if (waiting.size() != 1) {
      throw new CommandRefusedException(
          "one new node must wait to take the place of node %d, and %d do: start it with --peer and"
                  .formatted(node, waiting.size())
              + " --join, and an empty data directory");
    }
    submit(DeploymentCommand.replace(node, waiting.getFirst().uuid()));
  }

  /** Returns the brokers of the other nodes. */
  public RemoteBrokers brokers() {
    return brokers;
  }

  /**
   * Tells the other nodes of the brokers here from now on. Neither argument may block.
   *
   * @param heard called when another node has said something
   */
  public void tellOf(Supplier<BrokersStatus> own, Runnable heard) {
    ownBrokers = own;
    onWord = heard;
  }

  /** Has the other nodes hear of the brokers here at once. Never blocks. */
  public void tell() {
    watch.tell();
  }

  /**
   * Returns the recent words by node. A node that has lost its place believes nobody, and so serves
   * nothing.
   */
  SortedMap<Integer, NodeStatus> words() {
    SortedMap<Integer, NodeStatus> words = watch.members();
    NodeFile own = file;
    Set<Integer> removed = view().topology().removed();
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

  public PeerQueries others() {
    return questions;
  }

  /**
   * Returns the home of each broker of a new cluster; empty if the nodes have no room for so many.
   */
  public Optional<List<Integer>> place(int brokers) {
    return count() < ClusterLayout.CELL_BROKERS
        ? Optional.of(ids())
        : planner.placement().ofNewCluster(brokers / ClusterLayout.CELL_BROKERS);
  }

  /**
   * Makes sure that all nodes may write the formats of a {@link FeatureLevel}. Older builds cannot
   * come back after this.
   *
   * @throws CommandRefusedException if a node does not say that it reads them
   */
  public void requireLevel(int level) throws IOException, InterruptedException {
    if (view().topology().formatLevel() < level) {
      Map<Integer, NodeStatus> words = words();
      List<Integer> older =
          ids().stream()
              .filter(node -> !words.containsKey(node) || words.get(node).view().reads() < level)
              .toList();
      if (!older.isEmpty()) {
        throw new CommandRefusedException(
            "all nodes must run a build that reads format level %d: start or upgrade the nodes %s"
                .formatted(level, older));
      }
      change(new TopologyCommand.RaiseLevel(level));
    }
  }

  /**
   * Begins to split the cells of a cluster, which has this identity from then on.
   *
   * @throws CommandRefusedException if that is not possible now
   */
  public void split(ClusterIdentity larger) throws IOException, InterruptedException {
    var begin =
        new TopologyCommand.BeginSplit(larger.clusterId(), larger.parents(), larger.dataGroups());
    Optional<String> objection = planner.placement().objection(begin);
    if (objection.isPresent()) {
      throw new CommandRefusedException(objection.get());
    }
    requireLevel(FeatureLevel.SPLITS);
    submit(DeploymentCommand.split(larger, begin));
  }

  /** Changes the topology. Then this node's view has the change. */
  public void change(TopologyCommand change) throws IOException, InterruptedException {
    submit(DeploymentCommand.place(change));
  }

  /** Hands the lead to this node, if the one here has it. */
  public void handTo(int node) {
    agreement().handTo(node);
  }

  /** Offers a service to the other nodes of this deployment. */
  public void serve(String name, SocketService service) {
    server.serveSockets(name + "/" + deploymentId(), service);
  }

  /** Offers a service to the other nodes of this deployment, until the result is run. */
  public Runnable offer(String name, PeerService service) {
    server.serve(name + "/" + deploymentId(), service);
    return () -> server.end(name + "/" + deploymentId());
  }

  /** Opens a connection to a service of another node. */
  public PeerConnection open(int node, String name) throws IOException {
    return watch.open(node, name + "/" + deploymentId());
  }

  /**
   * Adds a cluster to the deployment. Waits until the {@link #view} here shows it, which may be a
   * moment later if another node leads by now.
   *
   * @param kafkaPort the choice of ports for Kafka's clients
   * @param nodes the home of each broker
   * @return the cluster with its number
   * @throws IOException if it was not added, as far as is known; the message says why
   */
  public ClusterIdentity create(ClusterIdentity wanted, int kafkaPort, List<Integer> nodes)
      throws IOException, InterruptedException {
    return submit(DeploymentCommand.create(wanted, kafkaPort, nodes)).identity().orElseThrow();
  }

  /** Has all nodes take another choice of ports for Kafka's clients. */
  public void listenOn(UUID clusterId, int kafkaPort) throws IOException, InterruptedException {
    submit(DeploymentCommand.listenOn(clusterId, kafkaPort));
  }

  /** Removes a cluster from the deployment. Each node then removes its part of it. */
  public void delete(UUID clusterId) throws IOException, InterruptedException {
    submit(DeploymentCommand.delete(clusterId));
  }

  /**
   * Replaces the content of the file of tokens on all nodes. Then this node's view has it.
   *
   * @param before the content that this node knew
   * @throws CommandRefusedException if another node has changed them meanwhile
   */
  public void shareTokens(String before, String after) throws IOException, InterruptedException {
    submit(DeploymentCommand.tokens(before, after));
  }

  /** Notes that this node has made its broker of a cluster. */
  public void made(UUID clusterId) throws IOException, InterruptedException {
    submit(DeploymentCommand.made(clusterId, id()));
  }

  private Result submit(DeploymentCommand command) throws IOException, InterruptedException {
    return agreement().submit(command);
  }

  /** Signals that the nodes have refused a command. */
  public static final class CommandRefusedException extends IOException {
    private static final long serialVersionUID = 1L;

    CommandRefusedException(String reason) {
      super(reason);
    }
  }

  /** Hands the leadership of the deployment to another node, if there is one. */
  public void stepDown() {
    group().handOver();
  }

  @Override
  public void close() throws IOException {
    planning.close();
    if (agreement != null) {
      agreement.close();
    }
    endWrites();
    watch.close();
    links.forEach(NodeLinks::close);
    calls.close();
    server.close();
  }
}
