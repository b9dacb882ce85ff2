package io.ottla.cluster.membership;

import io.ottla.cluster.api.PeerQueries;
import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.cluster.placement.TopologyCommand;
import io.ottla.platform.concurrent.Loop;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.replication.rpc.PeerServer;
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
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node of a multi-node deployment. Starts and closes the components through which it works with
 * its peers, and publishes its status to them. Thread-safe.
 *
 * <p>Three nodes replicate the list of clusters and the homes of brokers, in a group of their own.
 * The node that leads this group leads the deployment: it decides where brokers go, and answers
 * administrators. No event waits for it.
 */
public final class Nodes implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Nodes.class);

  /** The longest wait for the other nodes' clocks at the start. */
  private static final long CLOCKS_NANOS = TimeUnit.SECONDS.toNanos(3);

  private static final long PAUSE_MILLIS = 50;

  private final NodeConfig config;
  private final NodeFiles files;
  private final NodeStatusPoller watch;
  private final NodeRpc calls;
  private final RemoteBrokers brokers;
  private final PeerServer server;
  private final NodeQueries questions;
  private final PlacementController planner;
  private final RecurringTask planning;
  private final Membership members;
  private final PeerTransport transport;

  private volatile Supplier<BrokersStatus> ownBrokers = () -> BrokersStatus.NONE;
  private volatile Runnable onWord = () -> {};

  /** This node's part in a growth; empty once it belongs to a deployment. */
  private volatile Optional<SingleNodeMigration> growth = Optional.empty();

  /** Null before this node belongs to a deployment. */
  private volatile @Nullable ControllerQuorum agreement;

  private Nodes(NodeConfig config, NodeFiles files, NodeFile file, PeerServer server) {
    this.config = config;
    this.files = files;
    this.server = server;
    this.watch = new NodeStatusPoller(config.own(), config.join(), config.tls());
    this.members =
        new Membership(
            files, file, watch, server, config.tls(), () -> quorum().view().topology().removed());
    this.transport = new SocketTransport(members, watch, server);
    this.calls = new NodeRpc(watch, config.tls());
    this.brokers = new RemoteBrokers(calls);
    this.questions =
        new NodeQueries(
            calls, () -> members.ids().stream().filter(node -> node != members.id()).toList());
    this.planner = new PlacementController(config.policy().lostAfter(), System.nanoTime());
    this.planning = new RecurringTask("planner", Duration.ofMillis(500), this::runPlacementStep);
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
      nodes.members.markStart();
      nodes.calls.register(NodeStatusRequest.class, nodes::word);
      nodes.server.register(NodeRpc.NAME, nodes.calls);
      nodes.growth = growth;
      nodes.watch.start();
      nodes.watch.learn(config.own());
      if (growth.isPresent()) {
        NodeAdmission admission =
            new NodeAdmission(config, files, growth.get(), nodes.watch, nodes.server);
        nodes.members.take(admission.await(nodes.members.file(), stopping, waitsFor));
        nodes.growth = Optional.empty();
      }
      SingleNodeMigration.finish(config, nodes.members.file());
      nodes.startAgreement();
      Loop.create(Thread.ofVirtual(), "node-witness", nodes.members::trackIncarnations).start();
      nodes.awaitClocks();
      QuorumStatus.requireReadable(nodes.members.words().values());
      return nodes;
    } catch (IOException | InterruptedException | RuntimeException e) {
      nodes.close();
      throw e;
    }
  }

  /** Says who this node is, and learns where the one that asks listens. */
  private NodeStatus word(NodeStatusRequest request) throws IOException {
    if (request.callerChanged()) {
      watch.askNow(request.callerAddress());
    }
    watch.learn(request.callerAddress());
    NodeFile now = members.file();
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
    ControllerQuorum own =
        new ControllerQuorum(members, config, files, calls, questions, watch::tell);
    agreement = own;
    LOG.info("node {} of {}: deployment={}", members.id(), members.count(), members.deploymentId());
    own.start();
    members.noteJoined();
    watch.onWord(
        () -> {
          own.heard(members.words());
          onWord.run();
        });
    watch.tell();
    planning.start(Thread.ofVirtual());
  }

  /** Waits a moment for the others, as most of the clocks tell the time. */
  private void awaitClocks() throws InterruptedException {
    long startNanos = System.nanoTime();
    while (watch.clocksMs(members.file().uuid()).size() < members.count() - 1
        && System.nanoTime() - startNanos < CLOCKS_NANOS) {
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    }
  }

  /** Returns the wall clock that most nodes agree on. */
  public InstantSource clock() {
    return new QuorumClock(config.clock(), () -> watch.clocksMs(members.file().uuid()));
  }

  private void runPlacementStep() {
    Optional<TopologyCommand> change = planner.step(observe(), System.nanoTime());
    try {
      if (change.isPresent()) {
        controller().change(change.get());
        LOG.info("topology changed: change={}", change.get());
      }
    } catch (IOException e) {
      LOG.debug("topology not changed: change={}", change, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private PlacementController.Observation observe() {
    boolean isController = quorum().isLeading();
    boolean isInSync = isController && quorum().isWhole(); // before the view is read
    return new PlacementController.Observation(
        isController,
        isInSync,
        quorum().view(),
        members.file().ids(),
        watch.members(),
        members.waitingToJoin(),
        watch.addressesIn(members.deploymentId()));
  }

  public Membership members() {
    return members;
  }

  public ControllerQuorum quorum() {
    return Objects.requireNonNull(agreement, "belongs to no deployment yet");
  }

  public ControllerClient controller() {
    return new ControllerClient(
        quorum(), members, () -> planner.placement(observe(), System.nanoTime()));
  }

  public PeerTransport transport() {
    return transport;
  }

  public String zone() {
    return config.policy().zone();
  }

  /**
   * The known state of a node.
   *
   * @param url where clients reach it; empty while it does not answer
   */
  public record NodeState(int id, String url, boolean isUp, boolean isLeading) {}

  /** Returns the state of each node. */
  public List<NodeState> states() {
    OptionalInt leading = quorum().leadingNode();
    List<NodeState> states = new ArrayList<>();
    for (int id : members.ids()) {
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
    ahead.remove(members.id());
    return ahead;
  }

  /** The bytes that other nodes have sent to the brokers here, and those of the answers. */
  public record Traffic(long receivedBytes, long sentBytes) {}

  /** Returns how much the other nodes have sent here and fetched since the start. */
  public Traffic traffic() {
    return new Traffic(server.receivedBytes(), server.sentBytes());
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

  public PeerQueries others() {
    return questions;
  }

  @Override
  public void close() throws IOException {
    planning.close();
    if (agreement != null) {
      agreement.close();
    }
    members.endWrites();
    watch.close();
    members.closeLinks();
    calls.close();
    server.close();
  }
}
