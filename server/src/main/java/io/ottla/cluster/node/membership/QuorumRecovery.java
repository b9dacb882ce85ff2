package io.ottla.cluster.node.membership;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries.EmptyResponse;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.membership.RecoveryPlan.NewNode;
import io.ottla.cluster.node.placement.BrokerName;
import io.ottla.cluster.node.placement.TopologyCommand.CancelReassignment;
import io.ottla.replication.rpc.RpcRequest;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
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
 *
 * <p>A single survivor is no majority. It first starts an epoch without a quorum, whose only
 * purpose is to replace the lost nodes with new ones. They then take part in a regular recovery.
 *
 * <p>Epoch e starts at term and index e × 10¹², so views and assignments keep increasing. Raft
 * links connect only nodes of the same epoch.
 */
public final class QuorumRecovery {
  private static final Logger LOG = LoggerFactory.getLogger(QuorumRecovery.class);
  private static final int MAJORITY = ClusterLayout.CELL_BROKERS / 2 + 1;
  private static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration PUBLISH_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration ADMISSION_TIMEOUT = Duration.ofSeconds(20);
  private static final Duration ADMISSION_POLL_INTERVAL = Duration.ofMillis(50);

  /** How long a reachable majority of voters may take to elect a controller. */
  private static final Duration ELECTION_GRACE = Duration.ofSeconds(15);

  private final ControllerQuorum quorum;
  private final DeploymentViewCache viewCache;
  private final Membership members;
  private final NodeRpc rpc;
  private final InstantSource clock;

  /** Requests the facts that decide whether a recovery may start. Has no side effects. */
  @JsonTypeName("inspect_quorum")
  record InspectRequest() implements RpcRequest<Inspection> {}

  /**
   * The state of one survivor.
   *
   * @param reachableNodes the ids of the members that it reaches, including itself, sorted
   * @param isController whether a majority has just confirmed it as the controller
   * @param view the newest view that it has received; empty if it has none
   * @param minEpoch its {@link EpochFence}
   * @param sinceControllerMs see {@link NodeStatusTracker#timeSinceController}
   */
  record Inspection(
      List<Integer> reachableNodes,
      boolean isController,
      Optional<DeploymentView> view,
      int minEpoch,
      OptionalLong sinceControllerMs) {}

  /**
   * What the inspections of all survivors have found.
   *
   * @param highestEpoch the highest epoch that any survivor knows
   */
  private record Assessment(RecoveryPlan plan, int highestEpoch) {}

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
      ControllerQuorum quorum,
      DeploymentViewCache viewCache,
      Membership members,
      NodeRpc rpc,
      InstantSource clock) {
    this.quorum = quorum;
    this.viewCache = viewCache;
    this.members = members;
    this.rpc = rpc;
    this.clock = clock;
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
        Optional.of(viewCache.latest())
            .filter(_ -> viewCache.hasApplied(DeploymentView.EMPTY.appliedIndex())),
        viewCache.minEpoch(),
        members.timeSinceController().stream().mapToLong(Duration::toMillis).findAny());
  }

  /**
   * Returns what {@link #execute} would do, and changes nothing.
   *
   * @param lost the ids of all unreachable members, or an empty set to skip that check
   * @throws CommandRejectedException if a recovery cannot start now
   */
  public RecoveryPlan plan(Set<Integer> lost) throws CommandRejectedException {
    RecoveryPlan plan = assess().plan();
    if (!lost.isEmpty()) {
      Membership.requireConfirmed(plan.lost(), lost);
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
    Assessment assessment = assess();
    RecoveryPlan expected = assessment.plan();
    int epoch = assessment.highestEpoch() + 1;
    Membership.requireConfirmed(expected.lost(), lost);
    if (expected.replacements().isEmpty()) {
      return recover(expected.survivors(), epoch, expected.lastControllerContact());
    }
    admitReplacements(expected, epoch);
    var _ = recover(members.ids(), epoch + 1, Optional.empty());
    return expected;
  }

  /** Blocks until the new nodes are members, and have the first view of this epoch. */
  private void admitReplacements(RecoveryPlan expected, int epoch)
      throws IOException, InterruptedException {
    DeploymentView base = fence(expected.survivors(), epoch);
    DeploymentView firstView =
        new RecoveryPlan(
                base,
                expected.survivors(),
                expected.lost(),
                expected.lastControllerContact(),
                expected.replacements())
            .firstView(epoch, UUID.randomUUID());
    publish(firstView);
    long deadlineNanos = System.nanoTime() + ADMISSION_TIMEOUT.toNanos();
    while (members.statuses().values().stream()
            .filter(status -> status.quorum().appliedIndex() == firstView.appliedIndex())
            .count()
        < members.count()) {
      if (System.nanoTime() - deadlineNanos > 0) {
        throw new IOException("the new nodes have not joined in time; see their logs");
      }
      Thread.sleep(ADMISSION_POLL_INTERVAL);
    }
  }

  /** Makes this node act on the first view of an epoch. The others fetch it like any other. */
  private void publish(DeploymentView firstView) throws IOException, InterruptedException {
    viewCache.updateLatest(firstView);
    if (!viewCache.awaitApplied(firstView.appliedIndex(), PUBLISH_TIMEOUT)) {
      throw new IOException("this node could not apply the new view; see its log");
    }
  }

  private RecoveryPlan recover(
      List<Integer> survivors, int epoch, Optional<Instant> lastControllerContact)
      throws IOException, InterruptedException {
    DeploymentView base = fence(survivors, epoch);
    RecoveryPlan plan = planFor(base, survivors, lastControllerContact);
    DeploymentView firstView = plan.firstView(epoch, UUID.randomUUID());
    for (int node : plan.voters()) {
      if (plan.survivors().contains(node)) {
        var _ = call(node, new BootstrapVoterRequest(firstView));
      }
    }
    publish(firstView);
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

  private RecoveryPlan planFor(
      DeploymentView base, Collection<Integer> reachable, Optional<Instant> lastControllerContact) {
    List<Integer> ids =
        base.updateNodeFile(members.file()).ids().stream()
            .filter(node -> !base.topology().removed().contains(node))
            .toList();
    List<Integer> survivors = ids.stream().filter(reachable::contains).toList();
    List<Integer> lost = ids.stream().filter(node -> !reachable.contains(node)).toList();
    return new RecoveryPlan(
        base,
        survivors,
        lost,
        lastControllerContact,
        survivors.size() < MAJORITY ? findReplacements(lost) : List.of());
  }

  /**
   * Pairs the lost nodes with those that wait to join, in the order of the join list, from which
   * their ids derive. Returns none unless there is exactly one for each.
   */
  private List<NewNode> findReplacements(List<Integer> lost) {
    List<String> joinAddresses =
        members.lastStatus(members.id()).map(NodeStatus::joinAddresses).orElse(List.of());
    Map<String, UUID> waiting = members.waitingToJoinByAddress();
    Map<UUID, String> addresses = new LinkedHashMap<>();
    Stream.concat(joinAddresses.stream(), waiting.keySet().stream())
        .filter(waiting::containsKey)
        .forEach(address -> addresses.putIfAbsent(waiting.get(address), address));
    List<NewNode> replacements = new ArrayList<>();
    if (addresses.size() == lost.size()) {
      addresses.forEach((uuid, address) ->
          replacements.add(new NewNode(lost.get(replacements.size()), uuid, address)));
    }
    return replacements;
  }

  /** Plans from the newest view of any survivor, and checks that a recovery may start. */
  private Assessment assess() throws CommandRejectedException {
    Instant startedAt = clock.instant();
    RecoveryPlan localPlan =
        planFor(viewCache.latest(), members.statuses().keySet(), Optional.empty());
    requireSurvivors(localPlan);
    List<Integer> survivors = localPlan.survivors();
    List<Inspection> inspections = new ArrayList<>();
    for (int node : survivors) {
      inspections.add(inspect(node, survivors));
    }
    DeploymentView newest =
        inspections.stream()
            .flatMap(inspection -> inspection.view().stream())
            .max(Comparator.comparingLong(DeploymentView::appliedIndex))
            .orElseThrow();
    Optional<Instant> lastControllerContact =
        inspections.stream()
            .flatMapToLong(inspection -> inspection.sinceControllerMs().stream())
            .mapToObj(startedAt::minusMillis)
            .max(Comparator.naturalOrder());
    RecoveryPlan plan = planFor(newest, survivors, lastControllerContact);
    requireSurvivors(plan); // The newest view may have removed some.
    int viewEpoch = newest.history().epochNumber();
    int minEpoch = inspections.stream().mapToInt(Inspection::minEpoch).max().orElseThrow();
    // If an incomplete recovery has fenced a node, only another recovery can undo that.
    if (minEpoch <= viewEpoch) {
      requireLostQuorum(plan, inspections);
    }
    return new Assessment(plan, Math.max(minEpoch, viewEpoch));
  }

  private void requireSurvivors(RecoveryPlan plan) throws CommandRejectedException {
    if (!plan.survivors().contains(members.id())) {
      throw new CommandRejectedException("this node is fenced: use another surviving node");
    }
    if (plan.survivors().size() + plan.replacements().size() < MAJORITY) {
      throw new CommandRejectedException(
          ("this node reaches no other node, but a quorum needs two. If nodes %s are lost, start"
                  + " exactly one new node with an empty data directory for each")
              .formatted(plan.lost()));
    }
  }

  private void requireLostQuorum(RecoveryPlan plan, List<Inspection> inspections)
      throws CommandRejectedException {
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
  }

  private Inspection inspect(int node, List<Integer> survivors) throws CommandRejectedException {
    Inspection inspection;
    try {
      inspection = call(node, new InspectRequest());
    } catch (IOException e) {
      throw new CommandRejectedException("cannot inspect " + e.getMessage());
    }
    if (inspection.view().isEmpty()) {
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

  private <R> R call(int node, RpcRequest<R> request) throws IOException {
    try {
      return rpc.call(node, request);
    } catch (IOException e) {
      throw new IOException("node " + node + ": " + e.getMessage(), e);
    }
  }
}
