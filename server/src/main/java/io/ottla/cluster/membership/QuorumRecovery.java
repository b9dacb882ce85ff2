package io.ottla.cluster.membership;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries.EmptyResponse;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.placement.BrokerName;
import io.ottla.cluster.placement.TopologyCommand.CancelReassignment;
import io.ottla.replication.rpc.RpcRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces a controller quorum that has lost its majority. Any node can coordinate a recovery, and
 * all reachable members, the <em>survivors</em>, take part in it. Thread-safe.
 *
 * <p>Invariant: the first view of an epoch is published only after every survivor has durably
 * fenced all earlier epochs, and it is based on the newest view that any of them had by then. No
 * survivor therefore ever acts on an entry that the recovery discards. A recovery can fail at any
 * step, because the next one uses a higher epoch.
 */
public final class QuorumRecovery {
  private static final Logger LOG = LoggerFactory.getLogger(QuorumRecovery.class);
  private static final int MAJORITY = ClusterLayout.CELL_BROKERS / 2 + 1;
  private static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration PUBLISH_TIMEOUT = Duration.ofSeconds(10);

  /** How long a reachable majority of voters may take to elect a controller. */
  private static final Duration ELECTION_GRACE = Duration.ofSeconds(15);

  private final ControllerQuorum quorum;
  private final DeploymentViewCache viewCache;
  private final Membership members;
  private final NodeRpc rpc;

  /** Requests the facts that decide whether a recovery may start. Has no side effects. */
  @JsonTypeName("inspect_quorum")
  record InspectRequest() implements RpcRequest<Inspection> {}

  /**
   * The state of one survivor.
   *
   * @param reachableNodes the ids of the members that it reaches, including itself, sorted
   * @param isController whether a majority has just confirmed it as the controller
   * @param viewEpoch the epoch of its view
   * @param minEpoch its {@link EpochFence}
   */
  record Inspection(
      List<Integer> reachableNodes,
      boolean isController,
      boolean hasView,
      int viewEpoch,
      int minEpoch) {}

  /** Makes a survivor fence all epochs before this one, and return its newest view. */
  @JsonTypeName("fence_quorum")
  record FenceRequest(int epoch) implements RpcRequest<DeploymentView> {
    @Override
    public boolean returnsPersistedState() {
      return true;
    }
  }

  /** Makes a survivor write the directory of the voter that the view assigns to it. */
  @JsonTypeName("bootstrap_voter")
  record BootstrapVoterRequest(DeploymentView firstView) implements RpcRequest<EmptyResponse> {}

  QuorumRecovery(
      ControllerQuorum quorum, DeploymentViewCache viewCache, Membership members, NodeRpc rpc) {
    this.quorum = quorum;
    this.viewCache = viewCache;
    this.members = members;
    this.rpc = rpc;
  }

  void registerHandlers() {
    rpc.register(InspectRequest.class, _ -> inspectLocal());
    rpc.register(FenceRequest.class, request -> viewCache.fenceEpochsBefore(request.epoch()));
    rpc.register(
        BootstrapVoterRequest.class,
        request -> {
          quorum.bootstrapVoter(request.firstView());
          return new EmptyResponse();
        });
  }

  private Inspection inspectLocal() throws InterruptedException {
    return new Inspection(
        List.copyOf(members.statuses().keySet()),
        quorum.isController() && quorum.confirmLeadership(CONFIRMATION_TIMEOUT),
        viewCache.hasApplied(DeploymentView.EMPTY.appliedIndex()),
        viewCache.latest().history().epochNumber(),
        viewCache.minEpoch());
  }

  /**
   * Returns what {@link #execute} would do, and changes nothing.
   *
   * @param lost the ids of all unreachable members, or an empty set to skip that check
   * @throws CommandRejectedException if a recovery cannot start now
   */
  public RecoveryPlan plan(Set<Integer> lost) throws CommandRejectedException {
    RecoveryPlan plan = planFor(viewCache.latest(), members.statuses().keySet());
    var _ = inspect(plan);
    if (!lost.isEmpty()) {
      requireConfirmed(plan, lost);
    }
    return plan;
  }

  /**
   * Recovers the quorum, and blocks until it has committed an entry.
   *
   * @param lost the ids of all unreachable members
   * @throws CommandRejectedException if a recovery cannot start now; nothing was changed
   * @throws IOException if the recovery is incomplete and must be repeated
   */
  public RecoveryPlan execute(Set<Integer> lost) throws IOException, InterruptedException {
    RecoveryPlan expected = planFor(viewCache.latest(), members.statuses().keySet());
    int epoch = inspect(expected) + 1;
    requireConfirmed(expected, lost);

    DeploymentView base = fence(expected.survivors(), epoch);
    RecoveryPlan plan = planFor(base, Set.copyOf(expected.survivors()));
    DeploymentView firstView = plan.firstView(epoch, UUID.randomUUID());
    for (int node : plan.voters()) {
      if (plan.survivors().contains(node)) {
        var _ = call(node, new BootstrapVoterRequest(firstView));
      }
    }
    // The other nodes fetch this view like any other.
    viewCache.updateLatest(firstView);
    if (!viewCache.awaitApplied(firstView.appliedIndex(), PUBLISH_TIMEOUT)) {
      throw new IOException("this node could not apply the new view; see its log");
    }
    // No reassignment has this id, so the entry only shows that the new quorum can commit.
    quorum.submit(
        DeploymentCommand.updateTopology(new CancelReassignment(firstView.appliedIndex())));
    LOG.warn(
        "recovered the controller quorum: epoch={} baseIndex={} voters={} lost={}",
        epoch,
        base.appliedIndex(),
        plan.voters(),
        plan.lost());
    return plan;
  }

  /** Fences all epochs before this one on each survivor, and returns the newest of their views. */
  DeploymentView fence(List<Integer> survivors, int epoch) throws IOException {
    DeploymentView newest = viewCache.latest();
    for (int node : survivors) {
      DeploymentView view = call(node, new FenceRequest(epoch));
      if (view.appliedIndex() > newest.appliedIndex()) {
        newest = view;
      }
    }
    if (newest.history().epochNumber() >= epoch) {
      throw new IOException("another recovery has finished in the meantime");
    }
    return newest;
  }

  private RecoveryPlan planFor(DeploymentView base, Set<Integer> reachable) {
    List<Integer> ids =
        base.updateNodeFile(members.file()).ids().stream()
            .filter(node -> !base.topology().removed().contains(node))
            .toList();
    return new RecoveryPlan(
        base,
        ids.stream().filter(reachable::contains).toList(),
        ids.stream().filter(node -> !reachable.contains(node)).toList());
  }

  /** Checks that a recovery may start, and returns the highest epoch known to any survivor. */
  private int inspect(RecoveryPlan plan) throws CommandRejectedException {
    if (plan.survivors().size() < MAJORITY || !plan.survivors().contains(members.id())) {
      throw new CommandRejectedException(
          "this node is fenced or reaches no other node, but a quorum needs two. If it is the only"
              + " one left, see ./ottla recover --help");
    }
    List<Inspection> inspections = new ArrayList<>();
    for (int node : plan.survivors()) {
      inspections.add(inspect(node, plan.survivors()));
    }
    int viewEpoch = inspections.stream().mapToInt(Inspection::viewEpoch).max().orElseThrow();
    int minEpoch = inspections.stream().mapToInt(Inspection::minEpoch).max().orElseThrow();
    if (minEpoch > viewEpoch) {
      return minEpoch; // An incomplete recovery has fenced a node, which only another can undo.
    }
    if (inspections.stream().anyMatch(Inspection::isController)) {
      throw new CommandRejectedException("the controller quorum works and needs no recovery");
    }
    long reachableVoters =
        plan.base().topology().assignmentsOf(BrokerName.VOTERS, ClusterLayout.CELL_BROKERS).stream()
            .filter(voter -> plan.survivors().contains(voter.node()))
            .count();
    if (reachableVoters >= MAJORITY
        && quorum.timeWithoutController().compareTo(ELECTION_GRACE) < 0) {
      throw new CommandRejectedException(
          "a majority of the voters is reachable and may still elect a controller: try again in "
              + ELECTION_GRACE.toSeconds()
              + " seconds");
    }
    return viewEpoch;
  }

  private Inspection inspect(int node, List<Integer> survivors) throws CommandRejectedException {
    Inspection inspection;
    try {
      inspection = call(node, new InspectRequest());
    } catch (IOException e) {
      throw new CommandRejectedException("cannot inspect " + e.getMessage());
    }
    if (!inspection.hasView()) {
      throw new CommandRejectedException(
          "node %d has no copy of the quorum's state: stop it until the recovery has finished"
              .formatted(node));
    }
    if (!survivors.containsAll(inspection.reachableNodes())) {
      throw new CommandRejectedException(
          "node %d reaches nodes %s, but node %d only %s: check the network, and try again"
              .formatted(node, inspection.reachableNodes(), members.id(), survivors));
    }
    return inspection;
  }

  private static void requireConfirmed(RecoveryPlan plan, Set<Integer> lost)
      throws CommandRejectedException {
    if (!lost.equals(Set.copyOf(plan.lost()))) {
      String ids = plan.lost().stream().map(String::valueOf).collect(Collectors.joining(","));
      throw new CommandRejectedException(
          plan.lost().isEmpty()
              ? "all nodes are reachable, so none can be declared lost"
              : "make sure that the unreachable nodes are stopped, and confirm exactly those with"
                  + " --lost "
                  + ids);
    }
  }

  private <R> R call(int node, RpcRequest<R> request) throws IOException {
    try {
      return rpc.call(node, request);
    } catch (IOException e) {
      throw new IOException("node " + node + ": " + e.getMessage(), e);
    }
  }
}
