package io.ottla.replication.rebuild;

import io.ottla.replication.api.FileCheck;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.copy.DiskReserveException;
import io.ottla.replication.journal.AckWatermark;
import io.ottla.replication.journal.AckWatermarks;
import io.ottla.replication.rebuild.TimeLimitedSource.SourceTimeoutException;
import io.ottla.replication.transport.BrokerLink;
import io.ottla.replication.transport.RaftBrokerConfig;
import io.ottla.replication.transport.ReplicaSource;
import io.ottla.replication.transport.ReplicaSource.Requirement;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rebuilds a broker's replicas from the checkpoints of other members, each on a dedicated thread.
 * Thread-safe.
 *
 * <p>A replica that only needs entries which its leader has purged continues to vote and
 * acknowledge heartbeats during the copy, because the leader may depend on it for a majority. It is
 * stopped only to install the copy. A replica that has lost data is stopped for the entire rebuild.
 *
 * <h2>Failure</h2>
 *
 * A failed copy is resumed with exponential backoff, from a different member if possible. Calls to
 * a source time out after the stall timeout, which doubles for the next source each time it
 * expires. A member with a hung disk is skipped until its outstanding call returns.
 *
 * <p>If a copy reaches the disk reserve, the replica is stopped and the files that the copy does
 * not need are deleted. If there are none, the copy is retried until space is freed or the source
 * shrinks.
 *
 * <p>Once a copy is committed, it is installed rather than copied again. If installation fails, the
 * broker fails and finishes the installation on its next startup.
 */
public final class ReplicaRebuilds {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaRebuilds.class);
  private static final Duration MAX_SOURCE_BACKOFF = Duration.ofSeconds(1);
  private static final Duration MAX_RETRY_BACKOFF = Duration.ofSeconds(30);
  private static final long MAX_SOURCE_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(10);
  private static final String START_BROKERS_HINT =
      "; start the other brokers of the group, or reattach their disks";

  private final RaftBrokerConfig config;
  private final ReplicaHost host;
  private final RebuildThreads threads = new RebuildThreads();
  private final AtomicLong startedCount = new AtomicLong();
  private final AtomicInteger inProgressCount = new AtomicInteger();

  /** The running replicas that are not caught up, by group. */
  private final Map<Integer, ReplaySpaceGuard> catchingUp = new ConcurrentHashMap<>();

  /** The error of each rebuild that is stopped at the disk reserve, by group. */
  private final Map<Integer, String> spaceErrors = new ConcurrentHashMap<>();

  /** The broker that owns the replicas. */
  public interface ReplicaHost {
    /** Stops a replica and removes it from the Ratis server. */
    RemovedReplica removeReplica(GroupSpec spec) throws IOException;

    /**
     * Restarts a rebuilt replica.
     *
     * @return the data loss that the state machine detected, or empty if the replica was started
     */
    Optional<String> restartReplica(GroupSpec spec) throws IOException;

    /** Returns a verifier for the files of another replica's checkpoint. */
    FileCheck fileCheck(GroupSpec spec, byte[] checkpoint) throws IOException;

    ReplicaStatus status(int group);

    /** Returns the last journal entry of a running replica. */
    TermIndex journalEnd(int group);

    /** Returns the broker's ack watermarks. */
    AckWatermarks watermarks();

    boolean isTerminated();

    void fail(String reason, Throwable cause);
  }

  /**
   * Describes a replica that has been stopped for a rebuild.
   *
   * @param ownedDirectories the directories owned exclusively by the replica
   * @param journalEnd the last known entry that the replica may have acked
   * @param mayHaveAckedMore whether the journal was unavailable, so that the replica may also have
   *     acked later entries
   */
  public record RemovedReplica(
      List<Path> ownedDirectories, TermIndex journalEnd, boolean mayHaveAckedMore) {
    private RemovedReplica withValidatedEnd(TermIndex end) {
      return new RemovedReplica(ownedDirectories, AckWatermark.max(journalEnd, end), false);
    }
  }

  public ReplicaRebuilds(RaftBrokerConfig config, ReplicaHost host) {
    this.config = config;
    this.host = host;
  }

  /**
   * Stops a damaged replica and rebuilds it in the background. Does nothing if a rebuild of the
   * group is already in progress.
   */
  public void start(int group) {
    start(group, Cause.DAMAGE);
  }

  /**
   * Stops and rebuilds a replica that is missing an entry it acked. The extent of its acks is
   * unknown, so only the leader can serve as the source.
   */
  public void startForDataLoss(int group) {
    start(group, Cause.LOST_ACKS);
  }

  /**
   * Rebuilds an intact replica whose next entry the leader has purged. The replica keeps running
   * during the copy.
   */
  public void startForLag(int group) {
    start(group, Cause.LAG);
  }

  /**
   * Resumes a rebuild that had deleted files of the replica before the broker stopped.
   *
   * @param journalEnd the last entry of the validated journal. It bounds the replica's acks, so the
   *     source need not be a leader
   */
  public void resume(int group, TermIndex journalEnd) {
    start(group, Cause.DAMAGE, Optional.of(journalEnd));
  }

  /** Records that a running replica begins to catch up from its leader's journal. */
  public void onCatchUpStarted(GroupSpec spec) {
    catchingUp.put(
        spec.number(),
        ReplaySpaceGuard.start(config, spec, host.status(spec.number()).appliedIndex()));
  }

  /**
   * Rebuilds a replica whose catch-up is filling the disk, and deletes the abandoned copy of one
   * that has caught up. Called by the maintenance thread.
   *
   * @param isCaughtUp whether the replica has recently been level with its leader
   */
  public void checkCatchUp(GroupSpec spec, boolean isCaughtUp) throws IOException {
    int group = spec.number();
    if (isInProgress(group)) {
      return;
    }
    ReplaySpaceGuard guard = catchingUp.get(group);
    if (guard == null) {
      if (!isCaughtUp) {
        onCatchUpStarted(spec); // The replica fell behind while it was running.
      }
    } else if (isCaughtUp) {
      catchingUp.remove(group, guard);
      Path staging = new ReplicaFiles(config.directory(), spec).rebuild();
      if (config.disk().exists(staging)) {
        // The group's rebuild thread has exclusive access to the directory.
        threads.start(config.brokerId(), group, () -> discardCopy(spec));
      }
    } else if (guard.shouldRebuild(host.status(group).appliedIndex())) {
      LOG.info(
          "journal replay may not fit on the disk, rebuilding instead: {} group={}",
          config.logField(),
          group);
      start(group, Cause.LOW_SPACE);
    }
  }

  private void discardCopy(GroupSpec spec) {
    try {
      newRebuild(spec).discard();
    } catch (IOException e) {
      LOG.warn(
          "failed to delete an abandoned copy: {} group={}", config.logField(), spec.logName(), e);
    }
  }

  private ReplicaRebuild newRebuild(GroupSpec spec) {
    return new ReplicaRebuild(
        config.disk(),
        new ReplicaFiles(config.directory(), spec),
        config.copies(),
        checkpoint -> {
          host.watermarks().recordRebuild(spec.id(), checkpoint);
          config
              .network()
              .voteGuard()
              .onReplicaRebuilt(config.brokerId(), spec.number(), checkpoint);
        });
  }

  /** Returns the error, with its remedy, if a group's rebuild is stopped at the disk reserve. */
  public Optional<String> spaceError(int group) {
    return Optional.ofNullable(spaceErrors.get(group));
  }

  /** Returns the number of rebuilds that are stopped at the disk reserve. */
  public int waitingForSpaceCount() {
    return spaceErrors.size();
  }

  private enum Cause {
    /** The replica is intact, but the leader has purged the next entry it needs. */
    LAG,
    /** The replica is intact, but replaying the entries that it missed may fill the disk. */
    LOW_SPACE,
    /** The replica's state or files are damaged. Its journal, if available, shows what it acked. */
    DAMAGE,
    /** The replica acked entries that are missing from its journal. */
    LOST_ACKS
  }

  private void start(int group, Cause cause) {
    start(group, cause, Optional.empty());
  }

  private void start(int group, Cause cause, Optional<TermIndex> validatedEnd) {
    if (!host.isTerminated()) {
      GroupSpec spec = config.network().spec(group);
      threads.start(config.brokerId(), group, () -> rebuild(spec, cause, validatedEnd));
    }
  }

  /** Waits for all rebuilds to stop, which they do once the broker has terminated. */
  public void join() {
    threads.join();
  }

  /** Returns the total number of rebuilds started. */
  public long startedCount() {
    return startedCount.get();
  }

  /** Returns the number of replicas currently being rebuilt. */
  public int inProgressCount() {
    return inProgressCount.get();
  }

  /** Returns whether a group's replica is currently being rebuilt. */
  public boolean isInProgress(int group) {
    return threads.isRunning(group);
  }

  private void rebuild(GroupSpec spec, Cause cause, Optional<TermIndex> validatedEnd) {
    startedCount.incrementAndGet();
    inProgressCount.incrementAndGet();
    try {
      new RebuildTask(spec, cause, validatedEnd).run();
    } catch (Throwable e) {
      host.fail("rebuild of group " + spec.number() + " failed", e);
      if (e instanceof Error error) {
        throw error;
      }
    } finally {
      spaceErrors.remove(spec.number());
      inProgressCount.decrementAndGet();
    }
  }

  /** The rebuild of one replica, including retries. Confined to its rebuild thread. */
  private final class RebuildTask {
    private final GroupSpec spec;
    private final Cause cause;
    private final ReplicaRebuild rebuild;
    private final long startedNanos = System.nanoTime();
    private final RebuildThreads.Backoff sourceBackoff = threads.newBackoff(MAX_SOURCE_BACKOFF);
    private final RebuildThreads.Backoff retryBackoff = threads.newBackoff(MAX_RETRY_BACKOFF);
    private final long appliedAtStart;
    private Optional<RemovedReplica> removedReplica = Optional.empty();
    private int lastFailedSourceId = -1;

    /** The most recently used source for each broker id. */
    private final Map<Integer, TimeLimitedSource> lastSources = new HashMap<>();

    /** Timeout for each call to a source. Doubles every time it expires. */
    private long sourceTimeoutNanos = config.settings().stallTimeout().toNanos();

    private final RebuildErrorTimer errorTimer = new RebuildErrorTimer();

    /** Whether the replica only lags, so that its files are reused without reading them in full. */
    private boolean isReplicaIntact;

    RebuildTask(GroupSpec spec, Cause cause, Optional<TermIndex> validatedEnd) throws IOException {
      this.spec = spec;
      this.cause = cause;
      this.rebuild = newRebuild(spec);
      ReplicaStatus status = host.status(spec.number());
      this.appliedAtStart = status.appliedIndex();
      this.isReplicaIntact = status.running() && (cause == Cause.LAG || cause == Cause.LOW_SPACE);
      if (cause != Cause.LAG || !status.running()) {
        RemovedReplica removed = host.removeReplica(spec);
        removedReplica = Optional.of(validatedEnd.map(removed::withValidatedEnd).orElse(removed));
      }
    }

    void run() throws IOException {
      boolean done = false;
      while (!done && !host.isTerminated() && !hasCaughtUp()) {
        Optional<ReplicaSource> source = findSource();
        if (source.isEmpty()) {
          maybeLogError(
              "no running member is known to have every entry that the replica may have acked"
                  + START_BROKERS_HINT);
          sourceBackoff.sleep(host::isTerminated);
        } else {
          done = tryRebuildFrom(source.get());
        }
      }
      if (removedReplica.isEmpty() && !host.isTerminated()) {
        onCatchUpStarted(spec);
      }
    }

    /**
     * Returns whether a lagging replica is receiving entries from its leader again, which makes the
     * copy unnecessary.
     */
    private boolean hasCaughtUp() {
      return removedReplica.isEmpty() && host.status(spec.number()).appliedIndex() > appliedAtStart;
    }

    private boolean tryRebuildFrom(ReplicaSource openedSource) throws IOException {
      try (ReplicaSource source = openedSource) {
        if (tryCopy(source) && prepareInstall(source) && canRestoreVote()) {
          rebuild.commit(
              removedReplica.orElseThrow().ownedDirectories(), latestTerm(), localPeerId());
          Optional<String> dataLoss = installAndRestart();
          if (dataLoss.isEmpty()) {
            threads.awaitCatchUp(
                () -> host.isTerminated() || host.status(spec.number()).upToDate());
            return true;
          }
          isReplicaIntact = false;
          onAttemptFailed(source, "rebuilt replica is not intact: " + dataLoss.get(), null);
        }
      }
      retryBackoff.sleep(this::isCancelled);
      return false;
    }

    /**
     * Returns whether the replica's vote file survived or a safe term can be determined. If the
     * file is lost, only the member that received the vote may have its term, so all remote members
     * must be reachable.
     */
    private boolean canRestoreVote() throws IOException {
      if (rebuild.hasVote()) {
        return true;
      }
      for (int member : spec.memberBrokerIds()) {
        boolean isUnavailable =
            config
                .network()
                .broker(member)
                .filter(BrokerLink::isRemote)
                .filter(broker -> !broker.status(spec.number()).running())
                .isPresent();
        if (isUnavailable) {
          maybeLogError(
              "broker "
                  + member
                  + " must be reachable because this replica may have voted for it"
                  + START_BROKERS_HINT);
          return false;
        }
      }
      return true;
    }

    /**
     * Installs the copy and restarts the replica. A replica with known data loss is never started.
     *
     * @return the reason why the replica could not be started, or empty on success
     */
    private Optional<String> installAndRestart() throws IOException {
      return rebuild.finish()
          ? host.restartReplica(spec)
          : Optional.of("the copy was damaged before it was installed");
    }

    private boolean isCancelled() {
      return host.isTerminated() || hasCaughtUp();
    }

    private void onChunk(long doneBytes, long totalBytes, int fetchedBytes) throws IOException {
      if (isCancelled()) {
        throw new IOException("copy cancelled");
      }
      errorTimer.onProgress(totalBytes - doneBytes);
      if (fetchedBytes > 0) {
        spaceErrors.remove(spec.number());
      }
    }

    private void onReserveReached(ReplicaSource source, String error) throws IOException {
      if (rebuild.unneededFiles().isEmpty()) {
        if (spaceErrors.put(spec.number(), error) == null) {
          LOG.warn(
              "rebuild is waiting for space: {} group={} reason={}",
              config.logField(),
              spec.logName(),
              error);
        }
        maybeLogError(error);
      } else if (prepareInstall(source)) {
        LOG.info(
            "deleting obsolete segments to free space for a rebuild: {} group={}",
            config.logField(),
            spec.logName());
        rebuild.deleteUnneededFiles();
      }
    }

    private boolean tryCopy(ReplicaSource source) throws IOException {
      try {
        FileCheck check = host.fileCheck(spec, source.checkpoint().stateBytes());
        rebuild.copy(source, check, isReplicaIntact, this::onChunk);
        spaceErrors.remove(spec.number());
        return true;
      } catch (DiskReserveException e) {
        onReserveReached(source, String.valueOf(e.getMessage()));
      } catch (NoSuchFileException e) {
        // The file was deleted during the copy. The source's next checkpoint will not reference it.
        LOG.info("source file was deleted during the copy, retrying: group={}", spec.logName(), e);
      } catch (IOException e) {
        if (!isCancelled()) {
          onAttemptFailed(source, "copy failed: " + e, e);
        }
      }
      return false;
    }

    /**
     * Stops a lagging replica and returns whether the copy may be installed. The copy is checked
     * again against the end of the journal, which is final once the replica has stopped.
     */
    private boolean prepareInstall(ReplicaSource source) throws IOException {
      if (removedReplica.isPresent()) {
        return true;
      }
      if (hasCaughtUp()) {
        return false;
      }
      RemovedReplica removed = host.removeReplica(spec);
      removedReplica = Optional.of(removed);
      if (!requirement().isMetBy(source.checkpoint().termIndex())) {
        LOG.info("replica advanced past the copied checkpoint, retrying: group={}", spec.logName());
        return false;
      }
      return rebuild.areTargetsUnchanged();
    }

    private Requirement requirement() {
      return removedReplica
          .map(removed ->
              new Requirement(
                  removed.journalEnd(), removed.mayHaveAckedMore() || cause == Cause.LOST_ACKS))
          .orElseGet(() -> new Requirement(host.journalEnd(spec.number()), false));
    }

    private Optional<ReplicaSource> findSource() throws IOException {
      for (BrokerLink broker : candidates()) {
        TimeLimitedSource source =
            new TimeLimitedSource(broker.brokerId(), sourceTimeoutNanos, host::isTerminated);
        lastSources.put(broker.brokerId(), source);
        try {
          Requirement requirement = requirement();
          if (source.open(() -> broker.openSource(spec.number(), requirement))) {
            return Optional.of(source);
          }
        } catch (SourceTimeoutException e) {
          onAttemptFailed(source, e.getMessage(), e);
        } catch (IOException | IllegalStateException e) {
          LOG.debug(
              "failed to open rebuild source: group={} broker={}",
              spec.number(),
              broker.brokerId(),
              e);
        }
      }
      return Optional.empty();
    }

    /**
     * Returns the possible sources in order of preference: the leader, then the other members by
     * descending applied index, and finally the source that failed most recently. Stalled members
     * are omitted.
     */
    private List<BrokerLink> candidates() {
      List<BrokerLink> brokers = new ArrayList<>();
      for (int member : spec.memberBrokerIds()) {
        if (member != config.brokerId()) {
          config.network().broker(member).filter(this::isResponsive).ifPresent(brokers::add);
        }
      }
      brokers.sort(
          Comparator.comparing((BrokerLink broker) -> broker.brokerId() == lastFailedSourceId)
              .thenComparing(broker -> !broker.status(spec.number()).leaderReady())
              .thenComparing(
                  Comparator.comparingLong(
                          (BrokerLink broker) -> broker.status(spec.number()).appliedIndex())
                      .reversed()));
      return brokers;
    }

    private boolean isResponsive(BrokerLink broker) {
      TimeLimitedSource previous = lastSources.get(broker.brokerId());
      return (previous == null || !previous.hasPendingCall())
          && !broker.status(spec.number()).isStalled();
    }

    private void onAttemptFailed(ReplicaSource source, String reason, @Nullable Exception cause) {
      lastFailedSourceId = source.brokerId();
      if (cause instanceof SourceTimeoutException) {
        sourceTimeoutNanos = Math.min(2 * sourceTimeoutNanos, MAX_SOURCE_TIMEOUT_NANOS);
      }
      LOG.warn(
          "rebuild failed, retrying: {} group={} source={} reason={}",
          config.logField(),
          spec.logName(),
          source.brokerId(),
          reason,
          cause);
      maybeLogError(reason + START_BROKERS_HINT);
    }

    private void maybeLogError(String reason) {
      long now = System.nanoTime();
      if (errorTimer.onFailure(now)) {
        LOG.error(
            "replica cannot be rebuilt: {} group={} elapsedSeconds={} reason={}",
            config.logField(),
            spec.logName(),
            TimeUnit.NANOSECONDS.toSeconds(now - startedNanos),
            reason);
      }
    }

    /** Returns the highest term of any running member. The replica may have voted in that term. */
    private long latestTerm() {
      long maxTerm = 0;
      for (int member : spec.memberBrokerIds()) {
        maxTerm =
            Math.max(
                maxTerm,
                config
                    .network()
                    .broker(member)
                    .map(broker -> broker.status(spec.number()).term())
                    .orElse(0L));
      }
      return maxTerm;
    }

    private String localPeerId() {
      return config.network().peerId(config.brokerId()).toString();
    }
  }
}
