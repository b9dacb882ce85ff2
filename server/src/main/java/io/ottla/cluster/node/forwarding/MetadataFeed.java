package io.ottla.cluster.node.forwarding;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.LeaderCallException;
import io.ottla.cluster.node.membership.BrokersStatus.ClusterStatus;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.rpc.RpcRequest;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCodec;
import io.ottla.state.metadata.MetadataStateMachine;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Propagates a cluster's metadata to all nodes, of which only three have a replica. Each node
 * fetches the entries that it is missing from the leader and applies them to its view. Thread-safe.
 *
 * <p>A node long-polls the leader while the metadata keeps changing. After a poll without changes,
 * it sends nothing until the leader's node reports a newer index in its status.
 *
 * <p>Invariant: metadata that a recovery has rolled back is neither confirmed, propagated nor
 * changed by other nodes until it is reconciled with the data groups.
 *
 * <p>Its cache is bounded by total size, so that a large schema does not make nodes fetch the
 * entire view.
 */
final class MetadataFeed extends LeaderService {
  private static final Logger LOG = LoggerFactory.getLogger(MetadataFeed.class);
  private static final Duration FETCH_INTERVAL = Duration.ofMillis(20);
  private static final String RECOVERY_PENDING = "the metadata is being recovered";

  private final Supplier<ClusterView> view;
  private final Consumer<ClusterView> viewPublisher;
  private final BooleanSupplier isRecoveryPending;

  /** A node that needs an uncached entry receives a full snapshot. */
  private final MetadataEntryCache entries = new MetadataEntryCache();

  /**
   * The index that the remote leader has reported: {@link Long#MAX_VALUE} if its build reports
   * none, and {@link Long#MIN_VALUE} if there is no remote leader.
   */
  private volatile long leaderIndex = Long.MIN_VALUE;

  private volatile Optional<ServiceError> catchUpError = Optional.empty();

  /**
   * Requests the metadata entries that the caller lacks.
   *
   * @param knownVersion the last applied index that the caller has
   * @param longPoll whether to long-poll for a change; otherwise the leader confirms its leadership
   */
  @JsonTypeName("metadata_changes")
  private record MetadataChangesRequest(long knownVersion, boolean longPoll)
      implements RpcRequest<MetadataChanges> {}

  private record MetadataChanges(Optional<ByteBuffer> snapshot, List<Entry> entries) {}

  MetadataFeed(
      ForwardingReplicationGroup group,
      Supplier<ClusterView> view,
      Consumer<ClusterView> viewPublisher,
      BooleanSupplier isRecoveryPending) {
    super(group);
    this.isRecoveryPending = isRecoveryPending;
    this.view = view;
    this.viewPublisher = viewPublisher;
    dispatcher.register(MetadataChangesRequest.class, this::handleChangesRequest);
  }

  /** Caches an entry. Called by the apply thread before it publishes the resulting view. */
  void onEntry(ClusterView previousView, Entry entry) {
    entries.put(previousView.appliedIndex(), entry);
  }

  /** Wakes pending long polls. Called after each view or leadership change. */
  synchronized void wake() {
    notifyAll();
  }

  @Override
  ProposalOutcome handleProposal(long term, ByteBuffer payload) {
    if (isRecoveryPending.getAsBoolean()) {
      return new ProposalOutcome.NotAppended(RECOVERY_PENDING);
    }
    return group
        .submit(term, payload)
        .copy()
        .completeOnTimeout(
            new ProposalOutcome.Unknown("not committed in time"), 10, TimeUnit.SECONDS)
        .join();
  }

  private MetadataChanges handleChangesRequest(MetadataChangesRequest request)
      throws IOException, InterruptedException {
    if (request.longPoll()) {
      awaitChangeAfter(request.knownVersion());
    } else {
      requireConfirmedLeadership();
    }
    if (isRecoveryPending.getAsBoolean()) {
      throw LeaderRpc.notLeader(RECOVERY_PENDING);
    }
    ClusterView currentView = view.get();
    List<Entry> missing = new ArrayList<>();
    for (long index = request.knownVersion();
        index < currentView.appliedIndex();
        index = currentView.appliedIndexAfter(missing.getLast().index())) {
      Entry entry = entries.after(index);
      if (entry == null || !currentView.hasSameHistoryAs(index)) {
        return new MetadataChanges(
            Optional.of(ByteBuffer.wrap(MetadataCodec.encodeView(currentView))), List.of());
      }
      missing.add(entry);
    }
    return new MetadataChanges(Optional.empty(), missing);
  }

  private synchronized void awaitChangeAfter(long index) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + LeaderRpc.MAX_WAIT.toNanos();
    while (view.get().appliedIndex() <= index
        && group.localLeadership().isPresent()
        && deadlineNanos - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
    }
  }

  /**
   * Ensures that the view includes every change acknowledged before this call. Returns false on
   * failure.
   */
  boolean catchUp() {
    Optional<ServiceError> error =
        group.confirmLeadership(System.nanoTime(), true) ? Optional.empty() : fetch(false);
    catchUpError =
        error.isEmpty() && isRecoveryPending.getAsBoolean()
            ? Optional.of(ServiceError.of(ErrorCode.NOT_READY, RECOVERY_PENDING).retrySoon())
            : error;
    return catchUpError.isEmpty();
  }

  /** Returns why the latest {@link #catchUp} failed, or empty if it succeeded. */
  Optional<ServiceError> catchUpError() {
    return catchUpError;
  }

  /** Records the remote leader's index, given the statuses of the other nodes. */
  void onStatuses(Map<Integer, ClusterStatus> statuses) {
    leaderIndex =
        group
            .leaderClient()
            .map(client -> statuses.get(client.node()))
            .map(status -> status.metadataIndex().orElse(Long.MAX_VALUE))
            .orElse(Long.MIN_VALUE);
  }

  /** Returns whether the remote leader may have a newer view, according to its status. */
  boolean isBehindLeader() {
    return leaderIndex > view.get().appliedIndex();
  }

  /**
   * Long-polls the remote leader and applies its changes, then sleeps so that further changes are
   * batched.
   *
   * @return whether the view has changed
   */
  boolean pollOnce() throws InterruptedException {
    long previousIndex = view.get().appliedIndex();
    boolean hasSucceeded = fetch(true).isEmpty();
    Thread.sleep(hasSucceeded ? FETCH_INTERVAL : FETCH_INTERVAL.multipliedBy(10));
    return hasSucceeded && view.get().appliedIndex() > previousIndex;
  }

  /** Updates the view. Returns the error, or empty on success. */
  private Optional<ServiceError> fetch(boolean longPoll) {
    LeaderClient client = group.leaderClient().orElse(null);
    if (client == null) {
      return Optional.of(
          ServiceError.of(
                  ErrorCode.NO_LEADER, "the metadata group currently has no reachable leader")
              .retrySoon());
    }
    try {
      ClusterView next = view.get();
      var changes =
          client.sendUnthrottled(new MetadataChangesRequest(next.appliedIndex(), longPoll));
      if (changes.snapshot().isPresent()) {
        byte[] snapshot = new byte[changes.snapshot().get().remaining()];
        changes.snapshot().get().get(snapshot);
        next = MetadataCodec.decodeView(snapshot);
      }
      for (Entry entry : changes.entries()) {
        next = MetadataStateMachine.applyToView(next, entry);
      }
      viewPublisher.accept(next);
      return Optional.empty();
    } catch (IOException e) {
      LOG.debug("failed to fetch metadata from the leader", e);
      LeaderCallException failure =
          e instanceof LeaderCallException callFailure
              ? callFailure
              : new LeaderCallException(ErrorCode.NODE_CALL_FAILED, client.node(), e);
      return Optional.of(failure.error());
    }
  }
}
