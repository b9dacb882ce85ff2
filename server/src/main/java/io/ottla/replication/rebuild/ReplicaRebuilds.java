package io.ottla.replication.rebuild;

import io.ottla.replication.api.FileCheck;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.journal.AckWatermarks;
import io.ottla.replication.rebuild.BoundedSource.SourceHangsException;
import io.ottla.replication.transport.BrokerLink;
import io.ottla.replication.transport.RaftBrokerConfig;
import io.ottla.replication.transport.ReplicaSource;
import io.ottla.replication.transport.ReplicaSource.Needed;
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
 * Rebuilds a broker's replicas from the checkpoints of other members, each on a thread of its own.
 * Thread-safe.
 *
 * <p>A replica that merely lags behind its leader's purge goes on voting and acknowledging
 * heartbeats while the copy is made. Without it, the leader may have no majority. Such a replica is
 * taken out for the swap only. A replica that has lost something is out from the start.
 *
 * <h2>Failure</h2>
 *
 * A failed copy is made again after growing pauses, from another member if there is one. A source
 * also fails if it does not answer within {@code stalledAfter}. Each such failure doubles this time
 * for the next source. A member whose disk hangs is not asked again before it answers.
 *
 * <p>Once a copy is complete, only its swap is tried, never another copy. If the swap fails, the
 * broker fails, and its next start finishes the swap.
 */
public final class ReplicaRebuilds {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaRebuilds.class);
  private static final Duration LONGEST_WAIT_FOR_SOURCE = Duration.ofSeconds(1);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(30);
  private static final long LONGEST_PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(10);
  private static final long COMPLAIN_AFTER_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long COMPLAIN_EVERY_NANOS = TimeUnit.SECONDS.toNanos(60);

  private final RaftBrokerConfig config;
  private final ReplicaOwner home;
  private final RebuildThreads threads = new RebuildThreads();
  private final AtomicLong begun = new AtomicLong();
  private final AtomicInteger underWay = new AtomicInteger();

  /** The broker that owns the replicas. */
  public interface ReplicaOwner {
    /** Takes a replica out of the server. */
    Unhosted unhost(GroupSpec spec) throws IOException;

    /**
     * Lets a replica take part again. Returns a description of the loss if the replica's state
     * reports one.
     */
    Optional<String> hostAgain(GroupSpec spec) throws IOException;

    /** Returns a check for the files of another replica's checkpoint. */
    FileCheck fileCheck(GroupSpec spec, byte[] checkpoint) throws IOException;

    ReplicaStatus status(int group);

    /** The last entry in the journal of a replica that takes part. */
    TermIndex journalEnd(int group);

    /** The broker's notes of what its replicas have acked. */
    AckWatermarks notes();

    boolean hasEnded();

    void fail(String reason, Throwable cause);
  }

  /**
   * The remains of a replica that has been stopped.
   *
   * @param owned the directories that belong to the replica alone
   * @param journalEnd the last entry that the replica can have acked, as far as is known
   * @param lost whether the journal could not be asked, so that the replica may have acked more
   */
  public record Unhosted(List<Path> owned, TermIndex journalEnd, boolean lost) {}

  public ReplicaRebuilds(RaftBrokerConfig config, ReplicaOwner home) {
    this.config = config;
    this.home = home;
  }

  /**
   * Takes a replica out and rebuilds it in the background. Does nothing if the group is being
   * rebuilt already.
   */
  public void start(int group) {
    start(group, Cause.DAMAGE);
  }

  /**
   * Takes out a replica that lacks an entry which it acked, and rebuilds it. Nobody knows what else
   * it has acked, so only a leader can be the source.
   */
  public void startLost(int group) {
    start(group, Cause.LOST_ACKS);
  }

  /**
   * Rebuilds a replica that is whole, but behind its leader's purge. The replica takes part while
   * the copy is made.
   */
  public void startLagging(int group) {
    start(group, Cause.LAG);
  }

  private enum Cause {
    /** The replica is whole, but behind its leader's purge. */
    LAG,
    /** The replica's state or files are damaged; its journal tells what it has acked, if any. */
    DAMAGE,
    /** The replica has acked more than its journal has. */
    LOST_ACKS
  }

  private void start(int group, Cause cause) {
    if (!home.hasEnded()) {
      GroupSpec spec = config.network().spec(group);
      threads.start(config.brokerId(), group, () -> rebuild(spec, cause));
    }
  }

  /** Waits until all rebuilds have noticed the broker's end and have stopped. */
  public void join() {
    threads.join();
  }

  /** The number of rebuilds that have begun. */
  public long begun() {
    return begun.get();
  }

  /** The number of replicas that are being rebuilt now. */
  public int underWay() {
    return underWay.get();
  }

  /** Returns whether a group's replica is being rebuilt now. */
  public boolean isUnderWay(int group) {
    return threads.isRunning(group);
  }

  private void rebuild(GroupSpec spec, Cause cause) {
    begun.incrementAndGet();
    underWay.incrementAndGet();
    try {
      new RunningRebuild(spec, cause).untilDone();
    } catch (Throwable e) {
      home.fail("rebuild of group " + spec.number() + " failed", e);
      if (e instanceof Error error) {
        throw error;
      }
    } finally {
      underWay.decrementAndGet();
    }
  }

  /** The rebuild of one replica. Used by its own thread only. */
  private final class RunningRebuild {
    private final GroupSpec spec;
    private final Cause cause;
    private final ReplicaRebuild rebuild;
    private final long startedNanos = System.nanoTime();
    private final RebuildThreads.Pauses waits = threads.pauses(LONGEST_WAIT_FOR_SOURCE);
    private final RebuildThreads.Pauses pauses = threads.pauses(LONGEST_PAUSE);
    private final long appliedAtStart;
    private Optional<Unhosted> unhosted = Optional.empty();
    private int failedSource = -1;

    /** The sources that were asked last, by broker. */
    private final Map<Integer, BoundedSource> asked = new HashMap<>();

    /**
     * The longest time for one answer of a source. It doubles after each answer that took too long.
     */
    private long patienceNanos = config.settings().stalledAfter().toNanos();

    private long complainedNanos = startedNanos + COMPLAIN_AFTER_NANOS - COMPLAIN_EVERY_NANOS;

    RunningRebuild(GroupSpec spec, Cause cause) throws IOException {
      this.spec = spec;
      this.cause = cause;
      this.rebuild =
          new ReplicaRebuild(
              config.disk(), new ReplicaFiles(config.directory(), spec), this::noteRebuilt);
      ReplicaStatus now = home.status(spec.number());
      this.appliedAtStart = now.appliedIndex();
      if (cause != Cause.LAG || !now.running()) {
        unhosted = Optional.of(home.unhost(spec));
      }
    }

    private void noteRebuilt(TermIndex at) throws IOException {
      home.notes().rebuilt(spec.id(), at);
      config.network().votes().rebuilt(config.brokerId(), spec.number(), at);
    }

    void untilDone() throws IOException {
      boolean done = false;
      while (!done && !home.hasEnded() && !hasCaughtUp()) {
        Optional<ReplicaSource> source = findSource();
        if (source.isEmpty()) {
          complain("no running member surely has all that it may have acked");
          waits.next(home::hasEnded);
        } else {
          done = tryWith(source.get());
        }
      }
    }

    /**
     * Returns whether a replica that only lagged gets its leader's entries again, so that it needs
     * no copy.
     */
    private boolean hasCaughtUp() {
      return unhosted.isEmpty() && home.status(spec.number()).appliedIndex() > appliedAtStart;
    }

    private boolean tryWith(ReplicaSource source) throws IOException {
      try (ReplicaSource from = source) {
        if (copied(from) && mayTakePlaceOf(from) && isVoteKnown()) {
          rebuild.complete(unhosted.orElseThrow().owned(), newestTerm(), ownName());
          Optional<String> loss = takePlace();
          if (loss.isEmpty()) {
            threads.await(() -> home.hasEnded() || home.status(spec.number()).upToDate());
            return true;
          }
          failed(from, "rebuilt replica is not whole: " + loss.get(), null);
        }
      }
      pauses.next(home::hasEnded);
      return false;
    }

    /**
     * Returns whether the replica's vote is known, or a term in which it did not vote. If its vote
     * is lost, only the member that got it can tell that term. So all members on other machines
     * must answer.
     */
    private boolean isVoteKnown() throws IOException {
      if (rebuild.hasVote()) {
        return true;
      }
      for (int member : spec.memberBrokerIds()) {
        boolean isSilent =
            config
                .network()
                .broker(member)
                .filter(BrokerLink::isDistant)
                .filter(broker -> !broker.status(spec.number()).running())
                .isPresent();
        if (isSilent) {
          complain("broker " + member + " must answer, as it may have the vote of this one");
          return false;
        }
      }
      return true;
    }

    /**
     * Puts the copy in place and lets the replica take part. Returns the reason if it cannot,
     * because a replica with a known loss is never hosted as if whole.
     */
    private Optional<String> takePlace() throws IOException {
      return rebuild.finish()
          ? home.hostAgain(spec)
          : Optional.of("its copy was damaged before it took its place");
    }

    private boolean copied(ReplicaSource from) {
      try {
        FileCheck check = home.fileCheck(spec, from.checkpoint().stateBytes());
        rebuild.copy(from, check, home::hasEnded);
        return true;
      } catch (NoSuchFileException e) {
        // The file was dropped meanwhile: the source's next checkpoint does not name it.
        LOG.info("a file went while it was copied, again: group={}", spec.number(), e);
      } catch (IOException e) {
        failed(from, "copy failed: " + e, e);
      }
      return false;
    }

    /**
     * Takes a lagging replica out, and returns whether the copy may take its place. The end of its
     * journal is judged again, since it is final now.
     */
    private boolean mayTakePlaceOf(ReplicaSource from) throws IOException {
      if (unhosted.isPresent()) {
        return true;
      }
      if (hasCaughtUp()) {
        rebuild.discard();
        return false;
      }
      Unhosted now = home.unhost(spec);
      unhosted = Optional.of(now);
      if (!needed().isMetBy(from.checkpoint().place())) {
        LOG.info("replica has got more than its copy, again: group={}", spec.number());
        return false;
      }
      return rebuild.keepsItsPlaces();
    }

    private Needed needed() {
      return unhosted
          .map(gone -> new Needed(gone.journalEnd(), gone.lost() || cause == Cause.LOST_ACKS))
          .orElseGet(() -> new Needed(home.journalEnd(spec.number()), false));
    }

    private Optional<ReplicaSource> findSource() throws IOException {
      for (BrokerLink broker : candidates()) {
        BoundedSource source = new BoundedSource(broker.brokerId(), patienceNanos, home::hasEnded);
        asked.put(broker.brokerId(), source);
        try {
          Needed needed = needed();
          if (source.open(() -> broker.source(spec.number(), needed))) {
            return Optional.of(source);
          }
        } catch (SourceHangsException e) {
          failed(source, e.getMessage(), e);
        } catch (IOException | IllegalStateException e) {
          LOG.debug("no source: group={} broker={}", spec.number(), broker.brokerId(), e);
        }
      }
      return Optional.empty();
    }

    /**
     * Returns the possible sources: the leader first, then the others by their applied index. The
     * source that failed last comes last. Members with a stalled part are left out until they go
     * on.
     */
    private List<BrokerLink> candidates() {
      List<BrokerLink> found = new ArrayList<>();
      for (int member : spec.memberBrokerIds()) {
        if (member != config.brokerId()) {
          config.network().broker(member).filter(this::answers).ifPresent(found::add);
        }
      }
      found.sort(
          Comparator.comparing((BrokerLink broker) -> broker.brokerId() == failedSource)
              .thenComparing(broker -> !broker.status(spec.number()).leaderReady())
              .thenComparing(
                  Comparator.comparingLong(
                          (BrokerLink broker) -> broker.status(spec.number()).appliedIndex())
                      .reversed()));
      return found;
    }

    private boolean answers(BrokerLink broker) {
      BoundedSource before = asked.get(broker.brokerId());
      return (before == null || !before.hangs())
          && broker.status(spec.number()).stalled().isEmpty();
    }

    private void failed(ReplicaSource from, String reason, @Nullable Exception cause) {
      failedSource = from.brokerId();
      if (cause instanceof SourceHangsException) {
        patienceNanos = Math.min(2 * patienceNanos, LONGEST_PATIENCE_NANOS);
      }
      LOG.warn(
          "rebuild failed, again: broker={} group={} source={} reason={}",
          config.brokerId(),
          spec.number(),
          from.brokerId(),
          reason,
          cause);
      complain(reason);
    }

    private void complain(String reason) {
      long now = System.nanoTime();
      if (now - complainedNanos >= COMPLAIN_EVERY_NANOS) {
        complainedNanos = now;
        LOG.error(
            "replica cannot be rebuilt: broker={} group={} sinceSeconds={} reason={};"
                + " start the other brokers of the group, or give their disks back",
            config.brokerId(),
            spec.number(),
            TimeUnit.NANOSECONDS.toSeconds(now - startedNanos),
            reason);
      }
    }

    /**
     * Returns the newest term that any running member knows. The replica may have voted in that
     * term.
     */
    private long newestTerm() {
      long newest = 0;
      for (int member : spec.memberBrokerIds()) {
        newest =
            Math.max(
                newest,
                config
                    .network()
                    .broker(member)
                    .map(broker -> broker.status(spec.number()).term())
                    .orElse(0L));
      }
      return newest;
    }

    private String ownName() {
      return config.network().peerId(config.brokerId()).toString();
    }
  }
}
