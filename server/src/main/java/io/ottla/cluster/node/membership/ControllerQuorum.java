package io.ottla.cluster.node.membership;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries;
import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.membership.DeploymentGroup.AppliedCommand;
import io.ottla.cluster.node.membership.DeploymentGroup.LocalVoter;
import io.ottla.cluster.node.membership.DeploymentState.Result;
import io.ottla.cluster.node.placement.BrokerAssignment;
import io.ottla.cluster.node.placement.BrokerName;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.Loop;
import io.ottla.platform.concurrent.ReadBarrier;
import io.ottla.platform.concurrent.WakeupSignal;
import io.ottla.replication.rpc.RpcRequest;
import java.io.IOException;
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
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's access to the controller quorum. It runs the local voter if one is assigned to this
 * node, maintains the view of the committed state, and submits commands. Thread-safe; a dedicated
 * thread keeps the view up to date.
 */
public final class ControllerQuorum {
  /** Explains why a request that needs the controller has failed. */
  public static final String NO_CONTROLLER_MESSAGE =
      "no controller is known to this node. An election takes a few seconds; if two voters are"
          + " permanently lost, run ottla node recover-quorum";

  private static final Logger LOG = LoggerFactory.getLogger(ControllerQuorum.class);
  private static final Duration SUBMIT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(250);
  private static final long RETRY_BACKOFF_MILLIS = 50;

  private final Membership members;
  private final Runnable publishStatus;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private final NodeConfig config;
  private final NodeRpc rpc;
  private final WakeupSignal wakeupSignal = new WakeupSignal(IdleTracker.ALWAYS_ACTIVE);
  final DeploymentGroup group;
  private final DeploymentViewCache viewCache;
  private final ViewFreshness freshness = new ViewFreshness(System::nanoTime);
  private final NodeLinks links;
  private final VoterHandover handover;
  private final VoterRestartPolicy restartPolicy;
  private final ReadBarrier readBarrier = new ReadBarrier(this::catchUp);
  private final long createdNanos = System.nanoTime();

  /** At zero whenever the background thread is not running. */
  private volatile CountDownLatch stopped = new CountDownLatch(0);

  /** Whether the last iteration of the background thread has thrown. */
  private boolean hasFailed;

  private QuorumStatus lastReportedStatus = QuorumStatus.NONE;
  private Optional<String> loggedStaleReason = Optional.empty();
  private long lastReportedIndex;
  private volatile String readBarrierFailure = NO_CONTROLLER_MESSAGE;
  private volatile boolean hasCaughtUp;
  private volatile boolean closed;

  ControllerQuorum(
      Membership members,
      NodeConfig config,
      NodeFiles files,
      NodeRpc rpc,
      PeerQueries peers,
      PeerTransport transport,
      Runnable publishStatus)
      throws IOException {
    this.members = members;
    this.publishStatus = publishStatus;
    this.config = config;
    this.rpc = rpc;
    this.restartPolicy = new VoterRestartPolicy(config::isVoterDiskFull, System::nanoTime);
    this.handover = new VoterHandover(config, transport, rpc, wakeupSignal::signal);
    this.group = new DeploymentGroup(members.file(), wakeupSignal::signal);
    this.viewCache =
        new DeploymentViewCache(files, members.deploymentId(), group, peers, wakeupSignal::signal);
    this.links = members.connect(group.network());
  }

  void start() throws IOException {
    applyMembership(view());
    maybeStartVoter();
    rpc.register(SubmitRequest.class, this::handleForwardedCommand);
    recovery().registerHandlers();
    stopped = new CountDownLatch(1);
    Loop.create(Thread.ofPlatform().daemon(), "controller-quorum-view", this::runOnce).start();
  }

  /**
   * Adds a listener that is called on a new virtual thread whenever the controller, the {@link
   * #view} or the {@link #latestView} changes.
   */
  public void onChange(Runnable listener) {
    listeners.add(listener);
  }

  /** Returns whether this node is the controller, based on local state only. Does not block. */
  public boolean isController() {
    return group.isLeader();
  }

  /**
   * Blocks until it is confirmed that this node was the controller at the time of this call.
   *
   * @return false if that could not be confirmed within the timeout
   */
  public boolean confirmLeadership(Duration timeout) throws InterruptedException {
    return group.confirmLeadership(timeout);
  }

  /**
   * Records whether the local voter's disk is below its reserve. While it is, controller leadership
   * is transferred to a voter with free space.
   */
  public void setLowOnSpace(boolean isLow) {
    group.network().setLowDiskCheck(_ -> isLow);
  }

  /** Makes the local voter decline leadership transfers while a non-blocking condition is false. */
  void setCanServe(BooleanSupplier condition) {
    group.network().setCanServe(condition);
  }

  /** Transfers controller leadership to another node, if one is available. */
  public void stepDown() {
    group.transferLeadership();
  }

  /** Like {@link #stepDown}, but this node still accepts later leadership transfers. */
  void yieldLeadership() {
    group.yieldLeadership();
  }

  /** Returns the locally cached deployment state, which may lag behind the controller. */
  public DeploymentView view() {
    return viewCache.view();
  }

  /**
   * Returns the newest committed state that this node has received. It is ahead of {@link #view}
   * while it cannot be persisted, and can then regress at a restart. Use it only for what must work
   * on a full disk: revoking tokens and deleting files.
   */
  public DeploymentView latestView() {
    return viewCache.latest();
  }

  /** Returns the tracker of how recently the view was confirmed to be current. */
  public ViewFreshness freshness() {
    return freshness;
  }

  /** Returns whether this node or a reachable one is the controller. Does not block. */
  public boolean isControllerReachable() {
    return isController()
        || members.statuses().values().stream()
            .anyMatch(status -> status.quorum().leaderTerm() > 0);
  }

  /** Returns the time since this node last heard from a controller, or else since startup. */
  Duration timeWithoutController() {
    return members.timeSinceController().orElse(Duration.ofNanos(System.nanoTime() - createdNanos));
  }

  QuorumRecovery recovery() {
    return new QuorumRecovery(this, viewCache, members, rpc, config.clock());
  }

  /** Returns whether a recovery has fenced this node's view, and not yet provided a new one. */
  public boolean isRecoveryIncomplete() {
    return viewCache.minEpoch() > view().history().epochNumber();
  }

  /** Writes the directory of the voter that the first view of a new epoch assigns to this node. */
  void bootstrapVoter(DeploymentView firstView) throws IOException {
    LocalVoter voter =
        localVoter(firstView)
            .orElseThrow(() -> new IOException("another recovery has started in the meantime"));
    group.bootstrap(config, voter, firstView);
  }

  private void confirmView(Map<Integer, NodeStatus> statuses, long reportedNanos) {
    if (!viewCache.hasApplied(DeploymentView.EMPTY.appliedIndex())) {
      return; // This node has not received its first view.
    }
    List<ViewFreshness.Report> reports =
        statuses.values().stream()
            .map(NodeStatus::quorum)
            .map(status -> new ViewFreshness.Report(status.appliedIndex(), status.leaderTerm() > 0))
            .toList();
    freshness.update(
        reports,
        reportedNanos,
        members.count(),
        latestView().appliedIndex(),
        view().appliedIndex());
  }

  /** Fetches and persists the newest view. Returns true if the view has changed. */
  private boolean refreshView() {
    long reportedNanos = System.nanoTime();
    Map<Integer, NodeStatus> statuses = members.statuses();
    boolean viewChanged = viewCache.refresh(statuses, this::applyMembership);
    confirmView(statuses, reportedNanos);
    return viewChanged;
  }

  private void logFreshnessChange() {
    Optional<String> reason = freshness.warning();
    if (!reason.equals(loggedStaleReason)) {
      loggedStaleReason = reason;
      reason.ifPresentOrElse(
          text -> LOG.warn("not ready: {}", text),
          () -> LOG.info("the view of the deployment is current again"));
    }
  }

  /**
   * Confirms the view, and wakes the background thread if a status has changed or a peer has a
   * newer view. Called by one thread, at least once per heartbeat interval.
   */
  void onStatuses(Map<Integer, NodeStatus> statuses, boolean hasChanged) {
    confirmView(statuses, System.nanoTime());
    logFreshnessChange();
    if (hasChanged
        || statuses.values().stream()
            .anyMatch(status -> !viewCache.hasApplied(status.quorum().appliedIndex()))) {
      wakeupSignal.signal();
    }
  }

  /** Returns whether a file is still to be written, or the local voter is still to be started. */
  private boolean hasPendingWork() {
    DeploymentView view = view();
    NodeFile file = members.file();
    return !viewCache.hasApplied(latestView().appliedIndex())
        || !view.updateNodeFile(file).equals(file)
        || (localVoter(view).isPresent() && !group.isCaughtUp());
  }

  private boolean runOnce() throws InterruptedException {
    wakeupSignal.await(hasFailed || hasPendingWork() ? RETRY_INTERVAL : IdleTracker.MAX_SLEEP);
    if (closed) {
      stopped.countDown();
      return false;
    }
    hasFailed = true;
    reconcile();
    hasFailed = false;
    return true;
  }

  private void reconcile() {
    boolean viewChanged = refreshView();
    members.updateMembers(view()); // Retries in case node.json could not be written earlier.
    if (viewCache.hasDiverged()) {
      members.markDiverged();
    }
    stopVoterUnlessAssigned(view());
    try {
      maybeStartVoter();
    } catch (IOException | RuntimeException e) {
      localVoter(view()).ifPresent(voter -> restartPolicy.onFailure(voter, "startup failed", e));
    }
    if (voters(view()).stream().allMatch(this::isCaughtUp)) {
      handover.deleteObsoleteDirectories(voters(view()), view().appliedIndex());
    }
    QuorumStatus current = status();
    long latestIndex = latestView().appliedIndex();
    if (viewChanged || latestIndex != lastReportedIndex || !current.equals(lastReportedStatus)) {
      lastReportedIndex = latestIndex;
      lastReportedStatus = current;
      publishStatus.run();
      listeners.forEach(Thread::startVirtualThread);
    }
  }

  /**
   * Fences the nodes and voters that a view replaces. Must run before this node reports having that
   * view.
   */
  private void applyMembership(DeploymentView next) {
    members.updateMembers(next);
    stopVoterUnlessAssigned(next);
    links.update(voters(next));
    handover.update(next);
  }

  private void stopVoterUnlessAssigned(DeploymentView view) {
    if (group.voter().isPresent() && !group.voter().equals(localVoter(view))) {
      LOG.info("stopping the local quorum voter because it was reassigned or fenced");
      group.stop();
    }
  }

  List<BrokerAssignment> voters(DeploymentView view) {
    return view.topology().assignmentsOf(BrokerName.VOTERS, ClusterLayout.CELL_BROKERS);
  }

  private Optional<LocalVoter> localVoter(DeploymentView view) {
    if (viewCache.isFenced(view)) {
      return Optional.empty();
    }
    List<BrokerAssignment> voters = voters(view);
    return voters.stream()
        .filter(assignment -> assignment.node() == members.id())
        .findAny()
        .map(assignment -> new LocalVoter(voters.indexOf(assignment) + 1, assignment.sinceIndex()));
  }

  /**
   * Starts or restarts the voter assigned to this node, if any. A voter without its directory may
   * already have voted on its previous node, so its first start waits until both other voters have
   * fenced that node.
   */
  private void maybeStartVoter() throws IOException {
    DeploymentView view = view();
    LocalVoter voter = localVoter(view).orElse(null);
    if (voter == null || group.isOpen() || handover.isPending() || !restartPolicy.mayStart(voter)) {
      return;
    }
    Map<Integer, NodeStatus> statuses = members.statuses();
    if (voter.sinceIndex() == 0
        || config.voterDirectories().hasFiles(voter.sinceIndex())
        || voters(view).stream()
            .map(BrokerAssignment::node)
            .filter(node -> node != members.id())
            .allMatch(node ->
                statuses.containsKey(node)
                    && statuses.get(node).quorum().appliedIndex() >= voter.sinceIndex())) {
      boolean isRestart = group.voter().isPresent();
      group.start(
          config,
          voter,
          isRestart || voter.sinceIndex() > 0 || members.file().joined(),
          (_, reason, cause) -> restartPolicy.onFailure(voter, reason, cause));
      if (isRestart) {
        LOG.info("controller quorum voter restarted");
      }
    }
  }

  QuorumStatus status() {
    OptionalLong inSyncVoter =
        group
            .voter()
            .filter(_ -> isInSync())
            .map(voter -> OptionalLong.of(voter.sinceIndex()))
            .orElse(OptionalLong.empty());
    return new QuorumStatus(
        view().appliedIndex(),
        inSyncVoter,
        group.isCaughtUp(),
        group.leaderTerm(),
        view().topology().removed(),
        view().topology().featureLevel());
  }

  /** Returns whether the view has caught up since startup and is fed by an in-sync voter. */
  public boolean isInSync() {
    LongStream sourceIndexes =
        group.voter().isEmpty()
            ? members.statuses().values().stream()
                .map(NodeStatus::quorum)
                .filter(status -> status.inSyncVoterSince().isPresent())
                .mapToLong(QuorumStatus::appliedIndex)
            : group.isInSync() ? LongStream.of(group.view().appliedIndex()) : LongStream.empty();
    OptionalLong latestIndex = sourceIndexes.max();
    if (latestIndex.isPresent() && viewCache.hasApplied(latestIndex.getAsLong())) {
      hasCaughtUp = true;
    }
    return latestIndex.isPresent() && hasCaughtUp;
  }

  /**
   * Like {@link #isInSync}, but a voter that is assigned to this node must also be running. Until
   * it starts, the view is fed by other voters.
   */
  public boolean isInSyncIncludingVoter() {
    return group.voter().equals(localVoter(view())) && isInSync();
  }

  /** Returns whether a node has a voter. During a move, both the source and the target do. */
  public boolean hasVoter(int node) {
    DeploymentView view = view();
    return voters(view).stream().anyMatch(voter -> voter.node() == node)
        || view.topology().voterMove().filter(move -> move.from() == node).isPresent();
  }

  /** Returns whether a node is reachable, and its voter is running and in sync. Does not block. */
  public boolean hasInSyncVoter(int node) {
    return voters(view()).stream().anyMatch(voter -> voter.node() == node && isCaughtUp(voter));
  }

  private boolean isCaughtUp(BrokerAssignment voter) {
    NodeStatus status = members.statuses().get(voter.node());
    return status != null && status.quorum().hasCaughtUpVoter(voter);
  }

  /** Returns the node id of the controller, or empty if none is known. */
  public OptionalInt controllerId() {
    if (group.isLeader()) {
      return OptionalInt.of(members.id());
    }
    OptionalInt leaderVoter =
        group.voter().isPresent() ? group.leaderVoterId() : OptionalInt.empty();
    IntStream candidates =
        leaderVoter.isPresent()
            ? IntStream.of(voters(view()).get(leaderVoter.getAsInt() - 1).node())
            : members.statuses().values().stream()
                .filter(status -> status.quorum().leaderTerm() > 0)
                // A voter knows better than a status, unless the controller cannot call it.
                .filter(status ->
                    group.voter().isEmpty() || !status.reachableNodes().contains(members.id()))
                .max(Comparator.comparingLong(status -> status.quorum().leaderTerm()))
                .stream()
                .mapToInt(NodeStatus::id);
    return candidates.filter(node -> node != members.id()).findAny();
  }

  /**
   * Blocks until the {@link #view} includes every entry that was committed before this call.
   *
   * @return false if that cannot be confirmed within a few seconds
   */
  public boolean awaitCurrentView() {
    return readBarrier.await(System.nanoTime());
  }

  /** Returns the cause of the most recent failure of {@link #awaitCurrentView}. */
  public String readBarrierFailure() {
    return readBarrierFailure;
  }

  private boolean catchUp() {
    try {
      viewCache.awaitCurrent(
          controllerId().orElseThrow(() -> new IOException(NO_CONTROLLER_MESSAGE)));
      return true;
    } catch (IOException e) {
      readBarrierFailure = String.valueOf(e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return false;
  }

  /**
   * Submits a command to the local or remote controller, and blocks until the local view includes
   * it.
   *
   * @throws CommandRejectedException if the controller quorum rejected the command
   * @throws IOException on timeout or shutdown, in which case the command may still take effect
   */
  Result submit(DeploymentCommand command) throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    String reason = NO_CONTROLLER_MESSAGE;
    AppliedCommand applied = null;
    while (applied == null
        && System.nanoTime() - startNanos < SUBMIT_TIMEOUT.toNanos()
        && !closed) {
      OptionalInt controller = controllerId();
      try {
        if (controller.isPresent()) {
          applied =
              controller.getAsInt() == members.id()
                  ? group.submit(command, SUBMIT_TIMEOUT)
                  : rpc.call(controller.getAsInt(), new SubmitRequest(command));
        }
      } catch (IOException e) {
        reason = e.getMessage();
      }
      TimeUnit.MILLISECONDS.sleep(applied == null ? RETRY_BACKOFF_MILLIS : 0);
    }
    if (applied == null) {
      throw new IOException("the controller quorum did not commit the change in time: " + reason);
    }
    if (applied.result() instanceof DeploymentState.Rejected rejected) {
      throw new CommandRejectedException(rejected.reason());
    }
    if (!viewCache.awaitApplied(applied.index(), SUBMIT_TIMEOUT)) {
      throw new IOException("the change was committed, but did not reach this node in time");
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

  private AppliedCommand handleForwardedCommand(SubmitRequest request)
      throws IOException, InterruptedException {
    return group.submit(request.command(), SUBMIT_TIMEOUT);
  }

  /** Stops the voter and the background thread, and blocks until they no longer write any files. */
  void close() throws IOException {
    closed = true;
    wakeupSignal.signal();
    group.close();
    try {
      stopped.await();
      handover.stop();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
