package io.ottla.cluster.membership;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries;
import io.ottla.cluster.directory.identity.FeatureLevel;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.membership.DeploymentGroup.AppliedCommand;
import io.ottla.cluster.membership.DeploymentGroup.OwnVote;
import io.ottla.cluster.membership.DeploymentState.Result;
import io.ottla.cluster.placement.BrokerAssignment;
import io.ottla.cluster.placement.BrokerName;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.Loop;
import io.ottla.platform.concurrent.ReadBarrier;
import io.ottla.platform.concurrent.WakeupSignal;
import io.ottla.replication.rpc.RpcRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's part in what the nodes agree on: its vote if it has one, its view, and its commands.
 * Thread-safe; one thread of its own follows the view.
 */
public final class ControllerQuorum {
  private static final Logger LOG = LoggerFactory.getLogger(ControllerQuorum.class);
  private static final Duration SUBMIT_LIMIT = Duration.ofSeconds(10);
  private static final Duration IDLE = Duration.ofMillis(250);
  private static final long PAUSE_MILLIS = 50;

  private final Membership members;
  private final Runnable publishStatus;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private final NodeConfig config;
  private final NodeRpc calls;
  private final WakeupSignal nudge = new WakeupSignal(IdleTracker.ALWAYS_ACTIVE);
  private final DeploymentGroup group;
  private final DeploymentViewCache agreed;
  private final NodeLinks links;
  private final ReadBarrier proof = new ReadBarrier(this::prove);

  /** Open while the thread does not run. */
  private volatile CountDownLatch ended = new CountDownLatch(0);

  private QuorumStatus said = QuorumStatus.NONE;
  private volatile boolean hasCaughtUp;
  private volatile boolean closed;

  ControllerQuorum(
      Membership members,
      NodeConfig config,
      NodeFiles files,
      NodeRpc calls,
      PeerQueries peers,
      Runnable publishStatus)
      throws IOException {
    this.members = members;
    this.publishStatus = publishStatus;
    this.config = config;
    this.calls = calls;
    this.group = new DeploymentGroup(members.file(), nudge::signal);
    this.agreed =
        new DeploymentViewCache(files, members.deploymentId(), group, peers, nudge::signal);
    this.links = members.connect(group.network());
  }

  void start() throws IOException {
    prepare(view());
    startVote();
    calls.register(SubmitRequest.class, this::submitForAnother);
    ended = new CountDownLatch(1);
    Loop.create(Thread.ofPlatform().daemon(), "agreed-view", this::turn).start();
  }

  /** Calls the listener after each change of the leading node or of the clusters. */
  public void onChange(Runnable listener) {
    listeners.add(listener);
  }

  /** Returns whether this node leads the deployment, as far as it knows. Never blocks. */
  public boolean isLeading() {
    return group.isLeading();
  }

  /**
   * Waits until it is proven that this node led the deployment at the time of this call.
   *
   * @return false if that could not be proven in time
   */
  public boolean stillLeads(Duration longest) throws InterruptedException {
    return group.stillLeads(longest);
  }

  /** Hands the leadership of the deployment to another node, if there is one. */
  public void stepDown() {
    group.handOver();
  }

  /** The clusters of the deployment, as far as this node knows. */
  public DeploymentView view() {
    return agreed.view();
  }

  /** Looks at once if another node knows more. */
  void heard(Map<Integer, NodeStatus> words) {
    if (words.values().stream().anyMatch(word -> !agreed.has(word.view().index()))) {
      nudge.signal();
    }
  }

  private boolean turn() throws InterruptedException {
    nudge.await(IDLE);
    if (closed) {
      ended.countDown();
      return false;
    }
    boolean isNew = agreed.follow(members.words(), this::prepare);
    members.renewMembers(view()); // again, if the file could not be written
    try {
      startVote();
    } catch (IOException e) {
      throw new UncheckedIOException("this node's vote cannot start", e);
    } finally {
      QuorumStatus now = word();
      if (isNew || !now.equals(said)) {
        said = now;
        publishStatus.run();
        listeners.forEach(Thread::startVirtualThread);
      }
    }
    return true;
  }

  /** Refuses former nodes and votes, before this node says that it has the view. */
  private void prepare(DeploymentView next) {
    members.renewMembers(next);
    if (group.vote().isPresent() && !group.vote().equals(ownVote(next))) {
      LOG.info("this node's vote has gone to another one");
      group.stop();
    }
    links.renew(voters(next));
  }

  private List<BrokerAssignment> voters(DeploymentView view) {
    return view.topology()
        .homesOf(
            BrokerName.VOTERS, Math.min(ClusterLayout.CELL_BROKERS, members.file().nodes().size()));
  }

  private Optional<OwnVote> ownVote(DeploymentView view) {
    List<BrokerAssignment> voters = voters(view);
    return voters.stream()
        .filter(home -> home.node() == members.id())
        .findAny()
        .map(home -> new OwnVote(voters.indexOf(home) + 1, home.since()));
  }

  /**
   * The vote's former home may have voted. So it first starts here when both other voters refuse
   * that one.
   */
  private void startVote() throws IOException {
    DeploymentView view = view();
    OwnVote own = ownVote(view).orElse(null);
    if (own == null || group.vote().isPresent()) {
      return;
    }
    Map<Integer, NodeStatus> words = members.words();
    if (own.since() == 0
        || config.disk().exists(own.directory(config))
        || voters(view).stream()
            .map(BrokerAssignment::node)
            .filter(node -> node != members.id())
            .allMatch(
                node -> words.containsKey(node) && words.get(node).view().index() >= own.since())) {
      group.start(config, own, own.since() > 0 || members.file().joined());
    }
  }

  QuorumStatus word() {
    OptionalLong wholeVote =
        group
            .vote()
            .filter(_ -> isWhole())
            .map(own -> OptionalLong.of(own.since()))
            .orElse(OptionalLong.empty());
    return new QuorumStatus(
        view().appliedIndex(),
        wholeVote,
        group.leadingTerm(),
        view().topology().removed(),
        view().topology().formatLevel(),
        FeatureLevel.NEWEST);
  }

  /**
   * Returns whether the view has caught up since this start, and its source has all that was agreed
   * on.
   */
  public boolean isWhole() {
    LongStream sources =
        group.vote().isEmpty()
            ? members.words().values().stream()
                .map(NodeStatus::view)
                .filter(word -> word.wholeVote().isPresent())
                .mapToLong(QuorumStatus::index)
            : group.isWhole() ? LongStream.of(group.view().appliedIndex()) : LongStream.empty();
    OptionalLong newest = sources.max();
    if (newest.isPresent() && agreed.has(newest.getAsLong())) {
      hasCaughtUp = true;
    }
    return newest.isPresent() && hasCaughtUp;
  }

  /** Returns the node that leads the deployment; empty while this node knows none. */
  public OptionalInt leadingNode() {
    if (group.isLeading()) {
      return OptionalInt.of(members.id());
    }
    IntStream known =
        group.vote().isPresent()
            ? group.leadingVote().stream().map(vote -> voters(view()).get(vote - 1).node())
            : members.words().values().stream()
                .filter(word -> word.view().leadingTerm() > 0)
                .max(Comparator.comparingLong(word -> word.view().leadingTerm()))
                .stream()
                .mapToInt(NodeStatus::id);
    return known.filter(node -> node != members.id()).findAny();
  }

  /** Hands the lead to this node, if the one here has it. */
  public void handTo(int node) {
    List<Integer> voters = voters(view()).stream().map(BrokerAssignment::node).toList();
    if (voters.contains(node)) {
      group.handTo(voters.indexOf(node) + 1);
    }
  }

  /**
   * Waits until the {@link #view} has all that was agreed on before this call. False if that takes
   * seconds.
   */
  public boolean provesView() {
    return proof.await(System.nanoTime());
  }

  private boolean prove() {
    return leadingNode().stream().anyMatch(agreed::prove);
  }

  /**
   * Submits a command here or at the leading node, and waits until the view here shows it.
   *
   * @throws CommandRefusedException if the nodes have refused it
   * @throws IOException if it was not submitted, as far as is known; the message says why
   */
  Result submit(DeploymentCommand command) throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    String reason = "no node leads the deployment";
    AppliedCommand applied = null;
    while (applied == null && System.nanoTime() - startNanos < SUBMIT_LIMIT.toNanos() && !closed) {
      OptionalInt leading = leadingNode();
      try {
        if (leading.isPresent()) {
          applied =
              leading.getAsInt() == members.id()
                  ? group.submit(command, SUBMIT_LIMIT)
                  : calls.ask(leading.getAsInt(), new SubmitRequest(command));
        }
      } catch (IOException e) {
        reason = e.getMessage();
      }
      TimeUnit.MILLISECONDS.sleep(applied == null ? PAUSE_MILLIS : 0);
    }
    if (applied == null) {
      throw new IOException("the nodes could not agree in time: " + reason);
    }
    if (!applied.result().refusal().isEmpty()) {
      throw new CommandRefusedException(applied.result().refusal());
    }
    if (!agreed.await(applied.index(), SUBMIT_LIMIT)) {
      throw new IOException("this node does not hear what the others have agreed on");
    }
    return applied.result();
  }

  /** Forwards a command to the controller. */
  @JsonTypeName("submit_deployment_command")
  private record SubmitRequest(DeploymentCommand command) implements RpcRequest<AppliedCommand> {
    @Override
    public boolean returnsPersistedState() {
      return true;
    }
  }

  private AppliedCommand submitForAnother(SubmitRequest request)
      throws IOException, InterruptedException {
    return group.submit(request.command(), SUBMIT_LIMIT);
  }

  /** Returns when no file is written any more. */
  void close() throws IOException {
    closed = true;
    nudge.signal();
    group.close();
    try {
      ended.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
