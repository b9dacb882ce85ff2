package io.ottla.broker.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.broker.identity.NodeFile;
import io.ottla.broker.identity.NodeFiles;
import io.ottla.broker.node.DeploymentState.Result;
import io.ottla.loop.Loop;
import io.ottla.metadata.ClusterIdentity;
import io.ottla.peer.PeerConnection;
import io.ottla.peer.PeerServer;
import io.ottla.peer.SocketService;
import io.ottla.replication.network.ClusterNetwork;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A deployment's nodes, as one of them sees the others. Thread-safe.
 *
 * <p>The nodes replicate the list of clusters in a group of their own. The node that leads this
 * group leads the deployment: its brokers lead all groups of all clusters, and it answers all
 * requests. The others pass requests on to it. So all of the deployment's state can be read in one
 * process, as in a deployment of one node.
 */
public final class Nodes implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Nodes.class);
  private static final Duration SUBMIT_LIMIT = Duration.ofSeconds(10);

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
  private final NodeWatch watch;
  private final NodeCalls calls;
  private final RemoteBrokers brokers;
  private final PeerServer server;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private final List<NodeLinks> links = new CopyOnWriteArrayList<>();

  /** The monitor guards this, {@code closed}, and all changes of {@code file}. */
  private final Witness witness;

  private boolean closed;
  private volatile NodeFile file;
  private volatile OwnBrokers ownBrokers = OwnBrokers.NONE;

  /** This node's part in a growth; empty once it belongs to a deployment. */
  private volatile Optional<Growth> growth = Optional.empty();

  /** The group in which the nodes agree; null before this node belongs to a deployment. */
  private volatile @Nullable DeploymentGroup group;

  private Nodes(NodeConfig config, NodeFiles files, NodeFile file, PeerServer server) {
    this.config = config;
    this.files = files;
    this.witness = new Witness(files, System.nanoTime());
    this.file = file;
    this.server = server;
    this.watch = new NodeWatch(config.own(), config.join(), config.tls());
    this.calls = new NodeCalls(watch, config.tls());
    this.brokers = new RemoteBrokers(calls);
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
    Optional<Growth> growth =
        file.hasDeployment() ? Optional.empty() : Optional.of(Growth.open(config));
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
      nodes.calls.answer(NodeCalls.NodeCall.WHO, nodes::word);
      nodes.calls.answer(NodeCalls.NodeCall.SUBMIT, nodes::submitForAnother);
      nodes.server.serve(NodeCalls.NAME, nodes.calls);
      nodes.growth = growth;
      nodes.watch.start();
      if (growth.isPresent()) {
        NodeAdmission admission =
            new NodeAdmission(config, files, growth.get(), nodes.watch, nodes.server);
        nodes.take(admission.await(nodes.file, stopping, waitsFor));
        nodes.growth = Optional.empty();
      }
      Growth.finish(config, nodes.file);
      nodes.startGroup(new DeploymentGroup(nodes.file, nodes::changed));
      Loop.on(Thread.ofVirtual(), "node-witness", nodes::witnessTurn).start();
      nodes.awaitClocks();
      return nodes;
    } catch (IOException | InterruptedException | RuntimeException e) {
      nodes.endWrites();
      nodes.watch.close();
      nodes.server.close();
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
        take(next);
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
  private NodeWord word(ByteBuffer caller) throws IOException {
    watch.learn(UTF_8.decode(caller).toString());
    NodeFile now = file;
    return new NodeWord(
        now.uuid(),
        now.deploymentId(),
        now.nodes(),
        now.replaced(),
        now.starts(),
        config.join(),
        watch.answering(),
        config.url(),
        ownBrokers.allRun(),
        growth.map(Growth::word).orElse(GrowthWord.NONE),
        config.clock().millis(),
        ownBrokers.kafkaAddresses());
  }

  private void startGroup(DeploymentGroup own) throws IOException {
    LOG.info("node {} of {}: deployment={}", id(), count(), file.deploymentId());
    group = own;
    connect(own.network());
    own.start(config, file.joined());
    noteJoined();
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
    return new AgreedClock(config.clock(), () -> watch.clocksMs(file.uuid()));
  }

  private DeploymentGroup group() {
    return Objects.requireNonNull(group, "belongs to no deployment yet");
  }

  private void changed() {
    Thread.startVirtualThread(this::renewMembers);
    listeners.forEach(listener -> Thread.startVirtualThread(listener));
  }

  /** Calls the listener after each change of the leading node or of the clusters. */
  public void onChange(Runnable listener) {
    listeners.add(listener);
  }

  /** This node's number, from 1. It is also the number of its broker in each cluster. */
  public int id() {
    return file.id();
  }

  /** The number of nodes. */
  public int count() {
    return file.nodes().size();
  }

  /** The numbers of all nodes. */
  public List<Integer> ids() {
    return file.ids();
  }

  public UUID deploymentId() {
    return file.deploymentId();
  }

  /** The clusters of the deployment, as far as this node knows. */
  public DeploymentView view() {
    return group().view();
  }

  /** Returns whether this node knows everything that the nodes have agreed on. */
  public boolean isWhole() {
    return group().isWhole();
  }

  /** Returns whether another node has taken this one's place, as far as the others say. */
  public boolean isReplaced() {
    NodeFile own = file;
    return watch.all().stream().anyMatch(word -> word.knowsReplaced(own));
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
    return group().leadingNode();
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

  /** Returns the state of each node. */
  public List<NodeState> states() {
    OptionalInt leading = leadingNode();
    List<NodeState> states = new ArrayList<>();
    for (int id : ids()) {
      Optional<NodeWord> word = watch.member(id);
      states.add(
          new NodeState(
              id,
              word.map(NodeWord::url).orElse(""),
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
    return watch.member(node).map(word -> NodeAddress.ofUrl(word.url()));
  }

  /** Connects a cluster's brokers on other nodes with the one here, until {@link #disconnect}. */
  public synchronized NodeLinks connect(ClusterNetwork cluster) {
    NodeLinks made = new NodeLinks(cluster, server, watch, config.tls());
    links.add(made);
    made.renew(file);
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
  private synchronized void renewMembers() {
    NodeFile next = view().renewed(file);
    if (closed || next.equals(file)) {
      return;
    }
    links.forEach(each -> each.renew(next));
    try {
      files.write(next);
      take(next);
      LOG.info("nodes have changed: replaced={}", next.replaced());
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
    List<NodeWord> waiting = watch.all().stream().filter(word -> !word.isMember()).toList();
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

  /** Tells the other nodes of the brokers here from now on. */
  public void tellOf(OwnBrokers own) {
    ownBrokers = own;
  }

  /** Returns where Kafka's clients find a node's broker of a cluster, as far as the node says. */
  public Optional<NodeAddress> kafkaAddressOf(int node, UUID clusterId) {
    return watch.member(node).map(NodeWord::kafka).map(addresses -> addresses.get(clusterId));
  }

  /** Hands the lead over if this node cannot answer all requests, and another one can. */
  public void yieldIfUnfit() {
    if (isLeading() && !ownBrokers.allRun()) {
      ids().stream()
          .filter(other -> other != id())
          .flatMap(other -> watch.member(other).stream())
          .filter(NodeWord::isFit)
          .findAny()
          .ifPresent(
              fit -> {
                LOG.warn("this node cannot lead, as a broker is missing: to={}", fit.id());
                handTo(fit.id());
              });
    }
  }

  /** Hands the lead to this node, if the one here has it. */
  public void handTo(int node) {
    group().handTo(node);
  }

  /** Offers a service to the other nodes of this deployment. */
  public void serve(String name, SocketService service) {
    server.serveSockets(name + "/" + deploymentId(), service);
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
   * @return the cluster with its number
   * @throws IOException if it was not added, as far as is known; the message says why
   */
  public ClusterIdentity create(ClusterIdentity wanted, int kafkaPort)
      throws IOException, InterruptedException {
    ClusterIdentity created =
        submit(DeploymentCommand.create(wanted, kafkaPort)).identity().orElseThrow();
    long startNanos = System.nanoTime();
    while (view().cluster(created.clusterId()).isEmpty()
        && !view().deleted().contains(created.clusterId())) {
      if (System.nanoTime() - startNanos > SUBMIT_LIMIT.toNanos()) {
        throw new IOException("this node has not heard of the cluster that the others have added");
      }
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    }
    return created;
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
    long startNanos = System.nanoTime();
    while (view().tokens().equals(before)) {
      if (System.nanoTime() - startNanos > SUBMIT_LIMIT.toNanos()) {
        throw new IOException("this node does not hear what the others have agreed on");
      }
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    }
  }

  /** Notes that this node has made its broker of a cluster. */
  public void made(UUID clusterId) throws IOException, InterruptedException {
    submit(DeploymentCommand.made(clusterId, id()));
  }

  private Result submit(DeploymentCommand command) throws IOException, InterruptedException {
    return new Submission(command, SUBMIT_LIMIT).run(group(), calls, id());
  }

  /** Signals that the nodes have refused a command. */
  public static final class CommandRefusedException extends IOException {
    private static final long serialVersionUID = 1L;

    CommandRefusedException(String reason) {
      super(reason);
    }
  }

  private Result submitForAnother(ByteBuffer request) throws IOException {
    DeploymentCommand command = NodeJson.read(request, DeploymentCommand.class);
    if (group == null) {
      throw new IOException("this node is starting");
    }
    try {
      return group().submit(command, SUBMIT_LIMIT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("this node is stopping", e);
    }
  }

  /** Hands the leadership of the deployment to another node, if there is one. */
  public void stepDown() {
    group().handOver();
  }

  @Override
  public void close() throws IOException {
    group().close();
    endWrites();
    watch.close();
    links.forEach(NodeLinks::close);
    calls.close();
    server.close();
  }

  /**
   * A command that is submitted here or at the leading node, until that succeeds or the time is
   * over. Immutable.
   */
  private record Submission(DeploymentCommand command, Duration limit) {
    private static final long PAUSE_MILLIS = 50;

    /**
     * Submits the command, and returns its result.
     *
     * @param own the number of this node
     * @throws Nodes.CommandRefusedException if the nodes have refused it
     * @throws IOException if it was not submitted, as far as is known; the message says why
     */
    Result run(DeploymentGroup group, NodeCalls calls, int own)
        throws IOException, InterruptedException {
      long startNanos = System.nanoTime();
      String reason = "no node leads the deployment";
      while (System.nanoTime() - startNanos < limit.toNanos()) {
        OptionalInt leading = group.leadingNode();
        try {
          if (leading.isPresent()) {
            Result result =
                leading.getAsInt() == own
                    ? group.submit(command, limit)
                    : calls.ask(
                        leading.getAsInt(), NodeCalls.NodeCall.SUBMIT, command, Result.class);
            if (result.refusal().isEmpty()) {
              return result;
            }
            throw new Nodes.CommandRefusedException(result.refusal());
          }
        } catch (Nodes.CommandRefusedException e) {
          throw e;
        } catch (IOException e) {
          reason = e.getMessage();
        }
        TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
      }
      throw new IOException("the nodes could not agree in time: " + reason);
    }
  }
}
