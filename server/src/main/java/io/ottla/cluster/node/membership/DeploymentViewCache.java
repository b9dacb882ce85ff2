package io.ottla.cluster.node.membership;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries;
import io.ottla.cluster.api.PeerQueries.NodeQuery;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.platform.result.ServiceException;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds and persists the {@link DeploymentView} that this node acts on. Every view is committed
 * state, so it may come from the local replica or from any peer. Thread-safe, but only one thread
 * may call {@link #refresh}.
 *
 * <p>Invariant: the view never regresses, even across restarts, because it is persisted before it
 * is published. A node without a persisted view accepts its first one only from an in-sync replica,
 * or from a recovery that has no quorum yet.
 */
final class DeploymentViewCache {
  private static final Logger LOG = LoggerFactory.getLogger(DeploymentViewCache.class);
  private static final Duration READ_BARRIER_TIMEOUT = Duration.ofSeconds(2);

  private final NodeFiles files;
  private final UUID deploymentId;
  private final DeploymentGroup group;
  private final PeerQueries peers;
  private final Runnable requestRefresh;
  private final EpochFence fence;

  /** Written while synchronized on {@code this}, as is {@code hasDiverged}. */
  private volatile DeploymentView latest;

  private volatile boolean hasDiverged;
  private volatile DeploymentView view;
  private volatile boolean isInitialized;
  private boolean hasLoggedWriteFailure;

  record PersistedView(
      @JsonProperty("deployment_id") UUID deploymentId,
      @JsonProperty("view") DeploymentView view) {}

  /**
   * Requests a view that is newer than {@code index}. If {@code linearizable} is set, only the
   * controller responds, after confirming its leadership.
   */
  @JsonTypeName("fetch_deployment_view")
  record ViewQuery(long index, boolean linearizable) implements NodeQuery<ViewResponse> {
    @Override
    public boolean returnsPersistedState() {
      return true;
    }
  }

  record ViewResponse(Optional<DeploymentView> view) {}

  /**
   * Loads the persisted view, if any, and registers the handler for view queries.
   *
   * @param requestRefresh schedules a call to {@link #refresh}
   */
  DeploymentViewCache(
      NodeFiles files,
      UUID deploymentId,
      DeploymentGroup group,
      PeerQueries peers,
      Runnable requestRefresh)
      throws IOException {
    this.files = files;
    this.deploymentId = deploymentId;
    this.group = group;
    this.peers = peers;
    this.requestRefresh = requestRefresh;
    Optional<PersistedView> persisted =
        files
            .readCachedView(PersistedView.class)
            .filter(stored -> stored.deploymentId().equals(deploymentId));
    this.isInitialized = persisted.isPresent();
    this.view = persisted.map(PersistedView::view).orElse(DeploymentView.EMPTY);
    this.latest = view;
    this.fence = EpochFence.open(files, deploymentId);
    peers.registerHandler(ViewQuery.class, this::handleQuery);
  }

  DeploymentView view() {
    return view;
  }

  /** Returns the newest view that this node has received, even if it is not persisted. */
  DeploymentView latest() {
    return latest;
  }

  /** Returns whether the published view includes the entry at this index. */
  boolean hasApplied(long index) {
    return isInitialized && view.appliedIndex() >= index;
  }

  private ViewResponse handleQuery(ViewQuery query) throws IOException, InterruptedException {
    if (query.linearizable() && !group.confirmLeadership(READ_BARRIER_TIMEOUT)) {
      throw new IOException("this node is not the controller");
    }
    return new ViewResponse(
        Optional.of(query.linearizable() ? group.view() : view)
            .filter(localView -> localView.appliedIndex() > query.index()));
  }

  /**
   * Persists and publishes the latest view that the local replica or a peer can provide.
   *
   * @param beforePublish called with the new view after it is persisted and before it is published
   * @return true if a new view was published
   */
  boolean refresh(Map<Integer, NodeStatus> statuses, Consumer<DeploymentView> beforePublish) {
    boolean isTrusted = isInitialized;
    if (isInitialized || group.isInSync()) {
      updateLatest(group.view());
      isTrusted = true;
    }
    long index = isTrusted ? latest.appliedIndex() : Long.MIN_VALUE;
    Optional<DeploymentView> fetched =
        statuses.values().stream()
            .filter(status ->
                status.quorum().appliedIndex() > index
                    && (isInitialized || hasCurrentView(status.quorum())))
            .max(Comparator.comparingLong(status -> status.quorum().appliedIndex()))
            .flatMap(status -> peers.query(status.id(), new ViewQuery(index, false)))
            .flatMap(ViewResponse::view);
    fetched.ifPresent(this::updateLatest);
    DeploymentView next = latest;
    if (hasApplied(next.appliedIndex()) || (!isTrusted && fetched.isEmpty()) || !persist(next)) {
      return false;
    }
    beforePublish.accept(next);
    synchronized (this) {
      view = next;
      isInitialized = true;
      notifyAll();
    }
    return true;
  }

  private static boolean hasCurrentView(QuorumStatus status) {
    return status.inSyncVoterSince().isPresent()
        || QuorumHistory.isFirstIndexOfEpoch(status.appliedIndex());
  }

  /**
   * Keeps the candidate if it is newer and not fenced. The empty view is always replaced, because a
   * deployment that was migrated from a single node has clusters before its first entry.
   */
  synchronized void updateLatest(DeploymentView candidate) {
    boolean isNewer =
        candidate.appliedIndex() > latest.appliedIndex() || latest.equals(DeploymentView.EMPTY);
    if (!isNewer || isFenced(candidate)) {
      return;
    }
    if (latest.history().canAdvanceTo(candidate.history())) {
      latest = candidate;
    } else {
      hasDiverged = true;
    }
  }

  /** Returns whether a recovery has undone a layout change that this node has applied. */
  boolean hasDiverged() {
    return hasDiverged;
  }

  /** Returns whether this node must no longer follow, or vote in, the quorum of the given view. */
  boolean isFenced(DeploymentView candidate) {
    return hasDiverged || !fence.permits(candidate);
  }

  int minEpoch() {
    return fence.minEpoch();
  }

  /**
   * Durably stops accepting views of earlier epochs, and returns the last one that was accepted.
   *
   * @throws IOException as for {@link EpochFence#raiseTo}
   */
  DeploymentView fenceEpochsBefore(int epoch) throws IOException {
    fence.raiseTo(epoch);
    LOG.warn("fenced the controller quorum for a recovery: newEpoch={}", epoch);
    requestRefresh.run();
    synchronized (this) { // waits for an update that has passed the previous fence
      return latest;
    }
  }

  private boolean persist(DeploymentView next) {
    try {
      files.writeCachedView(PersistedView.class, new PersistedView(deploymentId, next));
      hasLoggedWriteFailure = false;
      return true;
    } catch (IOException e) {
      if (!hasLoggedWriteFailure) {
        LOG.error("failed to persist the deployment view, retrying", e);
      }
      hasLoggedWriteFailure = true;
      return false;
    }
  }

  /**
   * Blocks until the view includes every entry that was committed before this call.
   *
   * @throws IOException if that cannot be confirmed within a few seconds
   */
  void awaitCurrent(int controller) throws IOException, InterruptedException {
    ViewQuery query = new ViewQuery(view.appliedIndex(), true);
    Optional<DeploymentView> newer =
        (group.isLeader() ? handleQuery(query) : call(controller, query)).view();
    newer.ifPresent(this::updateLatest);
    long index = newer.map(DeploymentView::appliedIndex).orElse(query.index());
    if (!awaitApplied(index, READ_BARRIER_TIMEOUT)) {
      throw new IOException("this node has not written the controller's view to its disk yet");
    }
  }

  private ViewResponse call(int node, ViewQuery query) throws IOException {
    try {
      return peers.call(node, query);
    } catch (ServiceException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /** Blocks until the view includes the entry at this index. Returns false on timeout. */
  synchronized boolean awaitApplied(long index, Duration timeout) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    while (!hasApplied(index) && deadlineNanos - System.nanoTime() > 0) {
      requestRefresh.run();
      TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
    }
    return hasApplied(index);
  }
}
