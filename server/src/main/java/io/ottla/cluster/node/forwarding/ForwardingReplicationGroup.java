package io.ottla.cluster.node.forwarding;

import io.ottla.cluster.node.membership.BrokersStatus.ClusterStatus;
import io.ottla.cluster.node.membership.BrokersStatus.LeaderStatus;
import io.ottla.cluster.node.membership.PeerTransport;
import io.ottla.cluster.serving.dispatch.WorkerLender;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A replication group that submits proposals to the local leader or forwards them to a remote one.
 * Thread-safe.
 *
 * <p>Invariant: after observing the leader of a term, this node never uses a leader of an earlier
 * term.
 */
public final class ForwardingReplicationGroup implements ReplicationGroup {
  private final ReplicationGroup local;
  private final LeadershipCheck check;
  private final IntPredicate isBrokerUnresponsive;
  private final PeerTransport transport;
  private final String serviceName;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private final AtomicLong highestTerm = new AtomicLong();

  /**
   * The client for the last known remote leader, or null. Written while synchronized on {@code
   * this}.
   */
  private volatile @Nullable LeaderClient leaderClient;

  /**
   * The status reported by that leader, or empty if its node is unreachable or no longer the
   * leader.
   */
  private volatile Optional<LeaderStatus> remoteStatus = Optional.empty();

  /** Confirms the leadership of the local replica with a quorum. */
  @FunctionalInterface
  interface LeadershipCheck {
    /**
     * Returns false if the local leader was neither confirmed since {@code sinceNanos} nor deposed
     * within the timeout. The check is started even if the timeout is zero.
     */
    boolean await(long sinceNanos, Duration timeout) throws InterruptedException;
  }

  ForwardingReplicationGroup(
      ReplicationGroup local,
      LeadershipCheck check,
      IntPredicate isBrokerUnresponsive,
      PeerTransport transport,
      String serviceName) {
    this.local = local;
    this.check = check;
    this.isBrokerUnresponsive = isBrokerUnresponsive;
    this.transport = transport;
    this.serviceName = serviceName;
    local.onLeadershipChange(this::onLocalLeadershipChange);
  }

  private synchronized void onLocalLeadershipChange() {
    LeaderClient previous = leaderClient;
    if (localLeadership().isPresent() && previous != null) {
      closeDeposed(previous);
      leaderClient = null;
    }
    notifyListeners();
  }

  /**
   * Updates the remote leader from the statuses of the other nodes, keyed by node id. Never blocks.
   */
  synchronized void onStatuses(Map<Integer, ClusterStatus> statuses) {
    Optional<Leadership> before = leadership();
    LeaderStatus newest = null;
    for (Map.Entry<Integer, ClusterStatus> entry : statuses.entrySet()) {
      LeaderStatus reported = entry.getValue().leaders().get(number());
      if (reported != null && reported.term() >= highestTerm.get()) {
        newest = reported;
        int node = entry.getKey();
        LeaderClient previous = leaderClient;
        if (previous == null || previous.leadership().term() < reported.term()) {
          leaderClient =
              new LeaderClient(
                  node,
                  new Leadership(reported.broker(), reported.term()),
                  () -> transport.open(node, serviceName));
          highestTerm.accumulateAndGet(reported.term(), Math::max);
          Optional.ofNullable(previous).ifPresent(this::closeDeposed);
        }
      }
    }
    // An isolated node never learns of a successor, and would wait for each call to time out.
    Optional.ofNullable(leaderClient)
        .ifPresent(client -> client.setSilent(!statuses.containsKey(client.node())));
    remoteStatus = Optional.ofNullable(newest);
    if (!before.equals(leadership())) {
      notifyListeners();
    }
  }

  /**
   * Closes the client of a leader whose successor is ready. Only a responsive leader gets time to
   * report its outcomes, because a proposal in flight delays all later ones from this node.
   */
  private void closeDeposed(LeaderClient client) {
    client.close();
    if (isBrokerUnresponsive.test(client.leadership().brokerId())) {
      client.abortCalls();
    }
  }

  private void notifyListeners() {
    listeners.forEach(Thread::startVirtualThread);
  }

  /** Creates the lender of this node's waiting queue workers. */
  WorkerLender newLender() {
    var lender =
        new WorkerLender(transport.id(), this::leaderClient, () -> localLeadership().isPresent());
    onLeadershipChange(lender::onLeadershipChange);
    return lender;
  }

  /** Returns the leader if it is in this process. */
  public Optional<Leadership> localLeadership() {
    return local
        .leadership()
        .filter(leader -> leader.term() == highestTerm.accumulateAndGet(leader.term(), Math::max));
  }

  /** Returns the client for the leader, or empty if the leader is local or unknown. */
  Optional<LeaderClient> leaderClient() {
    return localLeadership().isPresent() || remoteStatus.isEmpty()
        ? Optional.empty()
        : Optional.ofNullable(leaderClient)
            .filter(client -> client.leadership().term() >= highestTerm.get());
  }

  /** Returns whether the leader is known to be on another node. */
  public boolean hasRemoteLeader() {
    return leaderClient().isPresent();
  }

  /** Returns the id of the leader's node, or empty if no leader is known. */
  public OptionalInt leaderNode() {
    return localLeadership().isPresent()
        ? OptionalInt.of(transport.id())
        : leaderClient().stream().mapToInt(LeaderClient::node).findAny();
  }

  /**
   * Returns why the remote leader rejects events for lack of disk space, or empty if it does not.
   */
  public Optional<String> remoteDiskFullReason() {
    return remoteStatus.flatMap(LeaderStatus::diskFullReason);
  }

  /**
   * Returns whether the leader is local and its leadership is confirmed at or after the given time.
   *
   * @param sinceNanos a time on the {@link System#nanoTime} scale
   * @param blocking whether to wait up to two seconds for the confirmation
   */
  public boolean confirmLeadership(long sinceNanos, boolean blocking) {
    Optional<Leadership> before = localLeadership();
    try {
      return before.isPresent()
          && check.await(sinceNanos, blocking ? LeaderRpc.MAX_WAIT : Duration.ZERO)
          && before.equals(localLeadership());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  @Override
  public int number() {
    return local.number();
  }

  @Override
  public Optional<Leadership> leadership() {
    return localLeadership().or(() -> leaderClient().map(LeaderClient::leadership));
  }

  @Override
  public CompletableFuture<ProposalOutcome> submit(long term, ByteBuffer payload) {
    return submit(term, payload, Thread::startVirtualThread);
  }

  @Override
  public CompletableFuture<ProposalOutcome> submitBlocking(long term, ByteBuffer payload) {
    return submit(term, payload, Runnable::run);
  }

  private CompletableFuture<ProposalOutcome> submit(
      long term, ByteBuffer payload, Executor forwarder) {
    LeaderClient remote =
        leaderClient().filter(client -> client.leadership().term() == term).orElse(null);
    return remote == null
        ? local.submit(term, payload)
        : CompletableFuture.supplyAsync(() -> remote.submit(payload), forwarder)
            .exceptionally(e -> new ProposalOutcome.Unknown(e.toString()));
  }

  @Override
  public void onLeadershipChange(Runnable listener) {
    listeners.add(listener);
  }

  /**
   * Registers the handler for peer requests.
   *
   * @return an action that unregisters it and closes the leader client
   */
  Runnable serve(LeaderService handler) {
    Runnable unregister = transport.register(serviceName, handler);
    return () -> {
      unregister.run();
      remoteStatus = Optional.empty();
      Optional.ofNullable(leaderClient).ifPresent(LeaderClient::close);
    };
  }
}
