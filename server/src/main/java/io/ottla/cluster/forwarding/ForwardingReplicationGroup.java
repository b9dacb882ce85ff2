package io.ottla.cluster.forwarding;

import io.ottla.cluster.membership.BrokersStatus.ClusterWord;
import io.ottla.cluster.membership.BrokersStatus.LeadWord;
import io.ottla.cluster.membership.PeerTransport;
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
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A group whose leader is here or on another node. An entry goes to whichever it is. Thread-safe.
 *
 * <p>Always true: once this node knows the leader of a term, it uses no leader of an earlier one.
 */
public final class ForwardingReplicationGroup implements ReplicationGroup {
  private final ReplicationGroup local;
  private final LeadershipCheck check;
  private final PeerTransport transport;
  private final String service;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private final AtomicLong highestTerm = new AtomicLong();

  /**
   * The line to the last leader on another node; null if there was none. Replaced under the
   * monitor.
   */
  private volatile @Nullable LeaderClient line;

  /** What that leader's node says now; empty if it is silent, or leads no longer. */
  private volatile Optional<LeadWord> said = Optional.empty();

  /** Confirms the leadership of the local replica with a quorum. */
  @FunctionalInterface
  interface LeadershipCheck {
    /**
     * Returns false if the local leader was neither confirmed since {@code sinceNanos} nor deposed
     * within the timeout. A negative timeout starts the check without waiting.
     */
    boolean await(long sinceNanos, Duration timeout) throws InterruptedException;
  }

  ForwardingReplicationGroup(
      ReplicationGroup local, LeadershipCheck check, PeerTransport transport, String service) {
    this.local = local;
    this.check = check;
    this.transport = transport;
    this.service = service;
    local.onLeadershipChange(this::changedHere);
  }

  private synchronized void changedHere() {
    LeaderClient former = line;
    if (ledHere().isPresent() && former != null) {
      former.end();
      line = null;
    }
    tellListeners();
  }

  /** Takes what the other nodes say of their leads in this cluster. Never blocks. */
  synchronized void hear(Map<Integer, ClusterWord> words) {
    Optional<Leadership> before = leadership();
    LeadWord newest = null;
    for (Map.Entry<Integer, ClusterWord> word : words.entrySet()) {
      LeadWord lead = word.getValue().leads().get(number());
      if (lead != null && lead.term() >= highestTerm.get()) {
        newest = lead;
        int node = word.getKey();
        LeaderClient former = line;
        if (former == null || former.leadership().term() < lead.term()) {
          line =
              new LeaderClient(
                  node,
                  new Leadership(lead.broker(), lead.term()),
                  () -> transport.open(node, service));
          highestTerm.accumulateAndGet(lead.term(), Math::max);
          Optional.ofNullable(former).ifPresent(LeaderClient::end);
        }
      }
    }
    said = Optional.ofNullable(newest);
    if (!before.equals(leadership())) {
      tellListeners();
    }
  }

  private void tellListeners() {
    listeners.forEach(Thread::startVirtualThread);
  }

  /** Returns the leader if it is in this process. */
  public Optional<Leadership> ledHere() {
    return local
        .leadership()
        .filter(here -> here.term() == highestTerm.accumulateAndGet(here.term(), Math::max));
  }

  /** Returns the line to the leader if it is on another node. */
  Optional<LeaderClient> line() {
    return ledHere().isPresent() || said.isEmpty()
        ? Optional.empty()
        : Optional.ofNullable(line).filter(known -> known.leadership().term() >= highestTerm.get());
  }

  public boolean isLedElsewhere() {
    return line().isPresent();
  }

  public OptionalInt leadingNode() {
    return ledHere().isPresent()
        ? OptionalInt.of(transport.id())
        : line().stream().mapToInt(LeaderClient::node).findAny();
  }

  /** Returns why the leader on another node takes no events. */
  public Optional<String> shortageElsewhere() {
    return said.flatMap(LeadWord::shortage);
  }

  /**
   * Returns whether the leader is here, and is proven to have led at this {@link System#nanoTime}
   * or later.
   */
  public boolean provesLead(long sinceNanos, boolean waits) {
    Optional<Leadership> before = ledHere();
    try {
      return before.isPresent()
          && check.await(sinceNanos, waits ? LeaderRpc.WAIT : Duration.ofNanos(-1))
          && before.equals(ledHere());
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
    return ledHere().or(() -> line().map(LeaderClient::leadership));
  }

  @Override
  public CompletableFuture<ProposalOutcome> submit(long term, ByteBuffer payload) {
    LeaderClient distant = line().filter(known -> known.leadership().term() == term).orElse(null);
    return distant == null
        ? local.submit(term, payload)
        : CompletableFuture.supplyAsync(() -> distant.submit(payload), Thread::startVirtualThread)
            .exceptionally(e -> new ProposalOutcome.Unknown(e.toString()));
  }

  @Override
  public void onLeadershipChange(Runnable listener) {
    listeners.add(listener);
  }

  /** Answers the calls of other nodes, until the result is run. */
  Runnable serve(LeaderService answers) {
    Runnable withdraw = transport.offer(service, answers);
    return () -> {
      withdraw.run();
      said = Optional.empty();
      Optional.ofNullable(line).ifPresent(LeaderClient::end);
    };
  }
}
