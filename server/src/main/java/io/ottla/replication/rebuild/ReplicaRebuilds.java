package io.ottla.replication.rebuild;

import io.ottla.replication.api.FileCheck;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.api.ReplicaStatus;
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
 * A failed copy is retried with exponential backoff, from a different member if possible. Calls to
 * a source time out after the stall timeout, which doubles for the next source each time it
 * expires. A member with a hung disk is skipped until its outstanding call returns.
 *
 * <p>Once a copy is committed, it is installed rather than copied again. If installation fails, the
 * broker fails and finishes the installation on its next startup.
 */
public final class ReplicaRebuilds {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaRebuilds.class);
  private static final Duration MAX_SOURCE_BACKOFF = Duration.ofSeconds(1);
  private static final Duration MAX_RETRY_BACKOFF = Duration.ofSeconds(30);
  private static final long MAX_SOURCE_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(10);
  private static final long ERROR_LOG_DELAY_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long ERROR_LOG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(60);

  private final RaftBrokerConfig config;
  private final ReplicaOwner owner;
  private final RebuildThreads threads = new RebuildThreads();
  private final AtomicLong startedCount = new AtomicLong();
  private final AtomicInteger inProgressCount = new AtomicInteger();

  /** The broker that owns the replicas. */
  public interface ReplicaOwner {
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
      List<Path> ownedDirectories, TermIndex journalEnd, boolean mayHaveAckedMore) {}

  public ReplicaRebuilds(RaftBrokerConfig config, ReplicaOwner owner) {
    this.config = config;
    this.owner = owner;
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

  private enum Cause {
    /** The replica is intact, but the leader has purged the next entry it needs. */
    LAG,
    /** The replica's state or files are damaged. Its journal, if available, shows what it acked. */
    DAMAGE,
    /** The replica acked entries that are missing from its journal. */
    LOST_ACKS
  }

  private void start(int group, Cause cause) {
    if (!owner.isTerminated()) {
      GroupSpec spec = config.network().spec(group);
      threads.start(config.brokerId(), group, () -> rebuild(spec, cause));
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

  private void rebuild(GroupSpec spec, Cause cause) {
    startedCount.incrementAndGet();
    inProgressCount.incrementAndGet();
    try {
      new RebuildTask(spec, cause).run();
    } catch (Throwable e) {
      owner.fail("rebuild of group " + spec.number() + " failed", e);
      if (e instanceof Error error) {
        throw error;
      }
    } finally {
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

    private long lastErrorLogNanos =
        startedNanos + ERROR_LOG_DELAY_NANOS - ERROR_LOG_INTERVAL_NANOS;

    RebuildTask(GroupSpec spec, Cause cause) throws IOException {
      this.spec = spec;
      this.cause = cause;
      this.rebuild =
          new ReplicaRebuild(
              config.disk(), new ReplicaFiles(config.directory(), spec), this::recordRebuild);
      ReplicaStatus status = owner.status(spec.number());
      this.appliedAtStart = status.appliedIndex();
      if (cause != Cause.LAG || !status.running()) {
        removedReplica = Optional.of(owner.removeReplica(spec));
      }
    }

    private void recordRebuild(TermIndex checkpoint) throws IOException {
      owner.watermarks().recordRebuild(spec.id(), checkpoint);
      config.network().voteGuard().onReplicaRebuilt(config.brokerId(), spec.number(), checkpoint);
    }

    void run() throws IOException {
      boolean done = false;
      while (!done && !owner.isTerminated() && !hasCaughtUp()) {
        Optional<ReplicaSource> source = findSource();
        if (source.isEmpty()) {
          maybeLogError(
              "no running member is known to have every entry that the replica may have acked");
          sourceBackoff.sleep(owner::isTerminated);
        } else {
          done = tryRebuildFrom(source.get());
        }
      }
    }

    /**
     * Returns whether a lagging replica is receiving entries from its leader again, which makes the
     * copy unnecessary.
     */
    private boolean hasCaughtUp() {
      return removedReplica.isEmpty()
          && owner.status(spec.number()).appliedIndex() > appliedAtStart;
    }

    private boolean tryRebuildFrom(ReplicaSource openedSource) throws IOException {
      try (ReplicaSource source = openedSource) {
        if (tryCopy(source) && prepareInstall(source) && canRestoreVote()) {
          rebuild.commit(
              removedReplica.orElseThrow().ownedDirectories(), latestTerm(), localPeerId());
          Optional<String> dataLoss = installAndRestart();
          if (dataLoss.isEmpty()) {
            threads.awaitCatchUp(
                () -> owner.isTerminated() || owner.status(spec.number()).upToDate());
            return true;
          }
          onAttemptFailed(source, "rebuilt replica is not intact: " + dataLoss.get(), null);
        }
      }
      retryBackoff.sleep(owner::isTerminated);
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
              "broker " + member + " must be reachable because this replica may have voted for it");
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
          ? owner.restartReplica(spec)
          : Optional.of("the copy was damaged before it was installed");
    }

    private boolean tryCopy(ReplicaSource source) {
      try {
        FileCheck check = owner.fileCheck(spec, source.checkpoint().stateBytes());
        rebuild.copy(source, check, owner::isTerminated);
        return true;
      } catch (NoSuchFileException e) {
        // The file was deleted during the copy. The source's next checkpoint will not reference it.
        LOG.info("source file was deleted during the copy, retrying: group={}", spec.number(), e);
      } catch (IOException e) {
        onAttemptFailed(source, "copy failed: " + e, e);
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
        rebuild.discard();
        return false;
      }
      RemovedReplica removed = owner.removeReplica(spec);
      removedReplica = Optional.of(removed);
      if (!requirement().isMetBy(source.checkpoint().termIndex())) {
        LOG.info("replica advanced past the copied checkpoint, retrying: group={}", spec.number());
        return false;
      }
      return rebuild.areTargetsUnchanged();
    }

    private Requirement requirement() {
      return removedReplica
          .map(
              removed ->
                  new Requirement(
                      removed.journalEnd(), removed.mayHaveAckedMore() || cause == Cause.LOST_ACKS))
          .orElseGet(() -> new Requirement(owner.journalEnd(spec.number()), false));
    }

    private Optional<ReplicaSource> findSource() throws IOException {
      for (BrokerLink broker : candidates()) {
        TimeLimitedSource source =
            new TimeLimitedSource(broker.brokerId(), sourceTimeoutNanos, owner::isTerminated);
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
          && broker.status(spec.number()).stalled().isEmpty();
    }

    private void onAttemptFailed(ReplicaSource source, String reason, @Nullable Exception cause) {
      lastFailedSourceId = source.brokerId();
      if (cause instanceof SourceTimeoutException) {
        sourceTimeoutNanos = Math.min(2 * sourceTimeoutNanos, MAX_SOURCE_TIMEOUT_NANOS);
      }
      LOG.warn(
          "rebuild failed, retrying: broker={} group={} source={} reason={}",
          config.brokerId(),
          spec.number(),
          source.brokerId(),
          reason,
          cause);
      maybeLogError(reason);
    }

    private void maybeLogError(String reason) {
      long now = System.nanoTime();
      if (now - lastErrorLogNanos >= ERROR_LOG_INTERVAL_NANOS) {
        lastErrorLogNanos = now;
        LOG.error(
            "replica cannot be rebuilt: broker={} group={} elapsedSeconds={} reason={}; start"
                + " the other brokers of the group, or reattach their disks",
            config.brokerId(),
            spec.number(),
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
