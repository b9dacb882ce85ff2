package io.ottla.cluster.backup;

import static io.ottla.replication.api.GroupSpec.METADATA_GROUP;

import io.ottla.cluster.backup.BackupException.Failure;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.GroupCut;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.platform.time.GuardedClock;
import io.ottla.storage.bucket.BucketSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the rounds of the continuous backup for one term of the local metadata leader, and schedules
 * garbage collection. Confined to one thread, except that any thread may call {@link #status} and
 * {@link #close}.
 */
final class BackupCoordinator {
  private static final Logger LOG = LoggerFactory.getLogger(BackupCoordinator.class);

  /** A failed garbage collection is retried this many times per period. */
  private static final int COLLECTION_RETRIES = 24;

  /** How often a failing backup looks for expired restore points, unless the period is short. */
  private static final Duration FAILING_CHECK_INTERVAL = Duration.ofMinutes(1);

  /** Elections and failed cuts are routine, so they are reported only after this many rounds. */
  private static final int QUIET_FAILURES = 5;

  /** A round that takes longer counts as lag, even if it has not found new entries. */
  private static final Duration SLOW_ROUND = Duration.ofSeconds(10);

  private static final int HEARTBEATS_PER_VALIDITY = 3;

  private final BackupHost host;
  private final Participants participants;
  private final BucketSettings settings;
  private final long term;
  private final Executor executor;
  private final LeaseRenewer lease;

  /** For how long a heartbeat or a lease shows that the cluster runs. */
  private final long validityMs;

  /** See {@link BucketSettings#collectionPeriod}. */
  private final Duration period;

  /** The time between announcements during a round. */
  private final Duration announcementInterval;

  private @Nullable BackupSession session;
  private int consecutiveFailures;

  private @Nullable CompletableFuture<SortedSet<String>> collection;

  /** When to repeat a garbage collection without raising the low-water mark. */
  private long recollectAtMs = Long.MAX_VALUE;

  private long checkedWhileFailingAtMs;

  private Optional<String> collectionError = Optional.empty();

  private volatile BackupStatus status;

  /** The newest restore point contains everything that was acknowledged before this time. */
  private volatile long caughtUpAtMs;

  /** When the current round becomes slow, or {@link Long#MAX_VALUE} between rounds. */
  private volatile long slowAtMs = Long.MAX_VALUE;

  private volatile boolean isBehind = true;
  private volatile boolean isClosed;

  /**
   * Creates a coordinator.
   *
   * @param executor runs the garbage collections
   * @param inherited the last status known on this node, so that a new leader does not reset the
   *     lag
   */
  BackupCoordinator(
      Participants participants,
      BucketSettings settings,
      long term,
      Executor executor,
      BackupStatus inherited) {
    this.host = participants.host();
    this.participants = participants;
    this.settings = settings;
    this.term = term;
    this.executor = executor;
    // Heartbeats are part of rounds, so rounds that are further apart need longer ones.
    this.validityMs =
        HEARTBEATS_PER_VALIDITY
            * Math.max(
                RestorePointWriter.HEARTBEAT_INTERVAL.toMillis(),
                settings.backupInterval().toMillis());
    this.lease =
        new LeaseRenewer(
            host, ClusterArchive.of(settings.bucket(), host.identity()), term, validityMs);
    this.period = settings.collectionPeriod();
    this.announcementInterval = Collections.min(List.of(SLOW_ROUND, settings.backupInterval()));
    this.status =
        inherited.state() == BackupStatus.State.UNKNOWN
            ? inherited.with(BackupStatus.State.STARTING, Optional.empty())
            : inherited;
    this.caughtUpAtMs = host.clock().millis() - inherited.lagMs();
  }

  long term() {
    return term;
  }

  BackupStatus status() {
    long nowMs = host.clock().millis();
    return status.withLagMs(isBehind || nowMs > slowAtMs ? Math.max(1, nowMs - caughtUpAtMs) : 0);
  }

  boolean isUploading() {
    return session != null && session.isUploading();
  }

  /** Stops a garbage collection in progress. */
  void close() {
    isClosed = true;
  }

  /** Lets another server restore the cluster without force. No round may run or follow. */
  void release() {
    try {
      lease.release();
      if (session != null) {
        session.writer().writeHeartbeat(0);
      }
    } catch (IOException e) {
      LOG.debug("failed to end the heartbeat or the lease: cluster={}", host.identity().name(), e);
    }
  }

  /**
   * Runs one round, and announces its result to all nodes.
   *
   * @param isForced whether to write a restore point even if nothing has changed
   * @param takesOver whether to proceed even if the cluster is fenced
   * @return the new restore point, or empty if nothing has changed or snapshots are still needed
   */
  Optional<RestorePoint> runRound(boolean isForced, boolean takesOver) throws IOException {
    slowAtMs = host.clock().millis() + SLOW_ROUND.toMillis();
    try {
      if (session == null) {
        session = openSession(takesOver);
      }
      if (takesOver) {
        recollectAtMs = 0; // The other writer may have collected offloaded segments.
      }
      BackupSession current = session;
      Optional<RestorePoint> restorePoint;
      try (var _ = Ticker.start(announcementInterval, this::repeatAnnouncement)) {
        restorePoint = advance(current, isForced);
      }
      consecutiveFailures = 0;
      report(stateOf(current), collectionError.or(current::snapshotError));
      return restorePoint;
    } catch (IOException | RuntimeException e) {
      onFailure(Failure.of(e));
      throw e;
    }
  }

  /** Otherwise the other nodes would report no lag during a long round, and then a failure. */
  private void repeatAnnouncement() {
    if (host.localLeader(METADATA_GROUP).filter(leader -> leader.term() == term).isPresent()) {
      participants.repeatAnnouncement(status());
    }
  }

  private BackupSession openSession(boolean takesOver) throws IOException {
    if (!host.awaitCurrentView()) {
      throw BackupException.noLeader(METADATA_GROUP); // Stale metadata would fence the cluster.
    }
    lease.reset(); // First, because a fenced cluster renews its lease too.
    RestorePointWriter writer = RestorePointWriter.open(host, settings.bucket(), term, takesOver);
    if (takesOver) {
      lease.onTakeOver();
    }
    long recentMs = host.clock().millis() - period.toMillis() / COLLECTION_RETRIES;
    RestorePoint base = writer.base().orElse(null);
    if (base != null && base.lowWaterMark() > 1 && base.collectedAtMs() > recentMs) {
      recollectAtMs = 0; // The previous coordinator may not have finished its collection.
    }
    if (base != null && base.kind() != RestorePoint.Kind.CONTINUOUS) {
      recollectAtMs = 0; // Finds missing offloaded segments, which a restore does not read.
    }
    return new BackupSession(participants, writer, Optional.empty(), this::announce);
  }

  /** A backup that is failing for lack of a snapshot remains so during the next attempt. */
  private BackupStatus.State stateOf(BackupSession current) {
    if (current.isReady()) {
      return BackupStatus.State.ACTIVE;
    }
    return status.state() == BackupStatus.State.FAILING && current.snapshotError().isPresent()
        ? BackupStatus.State.FAILING
        : BackupStatus.State.STARTING;
  }

  private Optional<RestorePoint> advance(BackupSession current, boolean isForced)
      throws IOException {
    long startMs = host.clock().millis();
    collectIfFailing(current);
    current.settle();
    finishCollection();
    if (participants.local().damageReports().beginRepair()) {
      current.restartFromSnapshots();
    }
    if (current.hasOnlyRaisedMark()) {
      startCollectionIfDue(current); // The rest of the round may need the space.
    }
    current.writer().writeHeartbeatIfDue(validityMs);
    lease.renew(current.writer(), false);
    current.prepare(period, isForced);
    if (current.isOffloadWanted()) {
      lease.becomeHolder();
    }
    isBehind = current.hasNewEntries();
    if (!current.isReady()) {
      current.uploadWalAhead();
      return Optional.empty();
    }
    OptionalLong newMark = nextLowWaterMark(current);
    if (newMark.isPresent()) {
      recollectAtMs = 0; // Set first, because the restore point may be committed by a later round.
    }
    lease.renew(current.writer(), current.hasNewSnapshot());
    Optional<RestorePoint> restorePoint = Optional.empty();
    if (isForced || isBehind || current.hasNewSnapshot() || newMark.isPresent()) {
      restorePoint = Optional.of(current.commit(newMark));
    }
    caughtUpAtMs = startMs;
    // After a slow round, the next one begins at once, and finds out whether anything has changed.
    long roundMs = host.clock().millis() - startMs;
    isBehind = roundMs > Math.max(SLOW_ROUND.toMillis(), settings.backupInterval().toMillis());
    participants.local().damageReports().onUpToDate();
    startCollectionIfDue(current);
    return restorePoint;
  }

  /**
   * A backup that keeps failing may have filled the bucket. The mark then rises without a restore
   * point, as often as a failed collection is retried.
   */
  private void collectIfFailing(BackupSession current) throws IOException {
    long nowMs = host.clock().millis();
    Duration retryInterval = period.dividedBy(COLLECTION_RETRIES);
    long delayMs = Math.min(retryInterval.toMillis(), FAILING_CHECK_INTERVAL.toMillis());
    if (status.state() != BackupStatus.State.FAILING
        || nowMs - Math.max(caughtUpAtMs, checkedWhileFailingAtMs) < delayMs
        || (collection != null && !collection.isDone())) {
      return;
    }
    checkedWhileFailingAtMs = nowMs;
    RestorePoint newest = current.writer().base().orElse(null);
    if (newest != null && !current.writer().isNewestCorrupt()) {
      long mark = lowWaterMarkAfter(retryInterval, newest, current).orElse(0);
      if (mark > newest.lowWaterMark()) {
        recollectAtMs =
            0; // Set first, because the restore point may be committed by a later round.
        current.raiseMark(mark);
      }
    }
  }

  private void startCollectionIfDue(BackupSession current) {
    if (collection == null && host.clock().millis() >= recollectAtMs) {
      current
          .writer()
          .own()
          .ifPresent(newest -> startCollection(current.writer().archive(), newest));
    }
  }

  /** Returns the last restore point from before the retention, if a garbage collection is due. */
  private OptionalLong nextLowWaterMark(BackupSession current) throws IOException {
    RestorePoint newest = current.writer().own().orElse(null);
    return newest == null || collection != null
        ? OptionalLong.empty()
        : lowWaterMarkAfter(period, newest, current);
  }

  /** Returns empty unless the last garbage collection began at least the interval ago. */
  private OptionalLong lowWaterMarkAfter(
      Duration interval, RestorePoint newest, BackupSession current) throws IOException {
    RestorePointWriter writer = current.writer();
    GuardedClock clock = host.clock();
    if (clock.millis() - newest.collectedAtMs() < interval.toMillis()) {
      return OptionalLong.empty();
    }
    long retentionMs = settings.backupRetention().toMillis();
    long mark =
        writer
            .archive()
            .findLast(
                newest, restorePoint -> clock.ageMs(restorePoint.guardedTimeMs()) >= retentionMs)
            .map(RestorePoint::number)
            .orElse(0L);
    // Otherwise a snapshot that takes longer than the retention could never be committed.
    mark = Math.min(mark, current.oldestUncommittedGeneration());
    return OptionalLong.of(Math.max(mark, newest.lowWaterMark()));
  }

  private void startCollection(ClusterArchive archive, RestorePoint newest) {
    recollectAtMs = Long.MAX_VALUE;
    collection = new CompletableFuture<>();
    var pass =
        new GarbageCollection(
            archive.withRetries(() -> isClosed), newest, host.holderId(), () -> isClosed);
    PolledTasks.run(executor, collection, pass::run);
  }

  private void finishCollection() {
    CompletableFuture<SortedSet<String>> finished = collection;
    if (finished == null || !finished.isDone()) {
      return;
    }
    collection = null;
    if (finished.isCompletedExceptionally()) {
      collectionError =
          Optional.of(
              BackupStatus.COLLECTION_FAILED + Failure.of(finished.exceptionNow()).message());
      recollectAtMs = host.clock().millis() + period.toMillis() / COLLECTION_RETRIES;
      return;
    }
    collectionError = Optional.empty();
    participants
        .local()
        .damageReports()
        .onCollected(finished.resultNow(), host.view().backupDamage());
  }

  private void onFailure(Failure failure) {
    isBehind = true;
    if (session != null && session.writer().hasEnded()) {
      session = null;
    }
    consecutiveFailures++;
    if (failure.cause() == BackupException.Cause.FENCED) {
      report(BackupStatus.State.FENCED, Optional.of(failure.message()));
      lease.renewWhileFenced();
    } else if (failure.cause() == BackupException.Cause.BUCKET
        || consecutiveFailures > QUIET_FAILURES) {
      report(BackupStatus.State.FAILING, Optional.of(failure.message()));
    } else {
      report(status.state(), status.error());
    }
  }

  private void report(BackupStatus.State state, Optional<String> error) {
    slowAtMs = Long.MAX_VALUE;
    String name = host.identity().name();
    if (error.isPresent() && (state != status.state() || status.error().isEmpty())) {
      LOG.warn("backup needs attention: cluster={} state={} reason={}", name, state, error.get());
    } else if (state == BackupStatus.State.ACTIVE && state != status.state()) {
      LOG.info("backup is active: cluster={} bucket={}", name, settings.bucket().location());
    }
    Optional<BackupSession> current = Optional.ofNullable(session);
    Optional<RestorePoint> newest = current.flatMap(open -> open.writer().base());
    status =
        new BackupStatus(
            state,
            newest.map(RestorePoint::number).orElse(status.restorePoint()),
            newest.map(RestorePoint::timeMs).orElse(status.restorePointTimeMs()),
            0,
            error);
    announce();
  }

  private void announce() {
    BackupStatus.State state = status.state();
    Optional<BackupSession> current = Optional.ofNullable(session);
    // Without a session it is unknown which entries the backup has.
    List<Long> retained =
        current
            .map(BackupSession::retainedIndexes)
            .orElse(Collections.nCopies(host.identity().dataGroupCount() + 1, 0L));
    List<GroupCut> offloadable =
        current
            .filter(_ -> state == BackupStatus.State.ACTIVE)
            .flatMap(open -> open.writer().own())
            .filter(lease::covers)
            .map(RestorePoint::groups)
            .orElse(List.of());
    participants.announce(
        status(),
        state == BackupStatus.State.FENCED ? List.of() : retained,
        offloadable.stream().map(GroupCut::snapshot).toList());
  }
}
