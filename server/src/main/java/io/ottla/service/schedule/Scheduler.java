package io.ottla.service.schedule;

import static io.ottla.service.schedule.CronExpression.MINUTE_MS;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.transaction.TransactionCoordinators;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.metadata.Schedule;
import io.ottla.state.transaction.ScheduleProgress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The task that starts a {@link PublishPass} whenever a schedule is due, or the schedules have
 * changed. It serves the clusters in which this node leads data group {@link
 * ScheduleProgress#GROUP}. That only avoids conflicts: passes on several nodes are safe.
 * Thread-safe.
 *
 * <p>Between passes, it examines no schedule. It reads the clock once a minute, to notice a step.
 */
public final class Scheduler implements AutoCloseable {
  private static final Duration MIN_INTERVAL = Duration.ofMillis(50);
  private static final long MIN_BACKOFF_MS = 100;
  private static final long MAX_BACKOFF_MS = 5000;

  private final TopicResolver resolver;
  private final ProduceEvents produce;
  private final TransactionCoordinators transactions;
  private final RecurringTask task;
  private final Map<ServingCluster, ClusterTimer> timers = new ConcurrentHashMap<>();

  public Scheduler(
      TopicResolver resolver, ProduceEvents produce, TransactionCoordinators transactions) {
    this.resolver = resolver;
    this.produce = produce;
    this.transactions = transactions;
    this.task =
        RecurringTask.onDemand(
            "schedules", MIN_INTERVAL, resolver.controlPlaneTracker(), this::startPasses);
  }

  public void start() {
    task.start(Thread.ofVirtual());
  }

  private Duration startPasses() {
    timers.keySet().retainAll(resolver.clusters());
    long sleepMs = IdleTracker.MAX_SLEEP.toMillis();
    for (ServingCluster cluster : resolver.clusters()) {
      sleepMs = Math.min(sleepMs, timers.computeIfAbsent(cluster, ClusterTimer::new).poll());
    }
    return Duration.ofMillis(sleepMs);
  }

  /**
   * Times the passes of one cluster, each on a thread of its own. The fields belong to that thread
   * while {@code isRunning}, and otherwise to the task.
   */
  private final class ClusterTimer {
    private final ServingCluster cluster;
    private volatile boolean isRunning;

    /** What the last pass was started for. Any change replaces these objects. */
    private @Nullable Map<String, Schedule> seenSchedules;

    private @Nullable LeaderReplica seenLeader;

    private PublishPass.Result result = PublishPass.Result.FAILED;

    /** When the last pass ended, by the wall clock and by {@link System#nanoTime}. */
    private long endedMs;

    private long endedNanos;

    /** How long to wait after the last pass if it was incomplete. */
    private long backoffMs = MIN_BACKOFF_MS;

    ClusterTimer(ServingCluster cluster) {
      this.cluster = cluster;
    }

    /** Starts a pass if one is needed, and returns the milliseconds until the next call. */
    @SuppressWarnings("ReferenceEquality") // comparing the maps would examine every schedule
    long poll() {
      if (isRunning || cluster.dataGroups().isEmpty()) {
        return Long.MAX_VALUE;
      }
      DataGroup coordinator = cluster.dataGroup(ScheduleProgress.GROUP);
      LeaderReplica leader = coordinator.localLeader().orElse(null);
      Map<String, Schedule> schedules = cluster.view().schedules();
      long nowMs = cluster.clock().wallMs();
      boolean hasChanged = leader != seenLeader || schedules != seenSchedules || nowMs < endedMs;
      seenLeader = leader;
      seenSchedules = schedules;
      if (leader == null) {
        return Long.MAX_VALUE;
      }
      long waitMs = hasChanged ? 0 : millisUntilNextPass(nowMs);
      if (waitMs > 0) {
        long untilNextMinuteMs = MINUTE_MS - Math.floorMod(nowMs, MINUTE_MS);
        return schedules.isEmpty() ? waitMs : Math.min(waitMs, untilNextMinuteMs);
      }
      var pass = new PublishPass(cluster, leader.transactions().schedules(), produce, transactions);
      isRunning = true;
      Thread.ofVirtual().name("schedules-" + cluster.name()).start(() -> run(pass));
      return Long.MAX_VALUE;
    }

    private long millisUntilNextPass(long nowMs) {
      long untilRetryMs = backoffMs - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - endedNanos);
      return Math.min(
          result.nextTimeMs() - nowMs, result.isComplete() ? Long.MAX_VALUE : untilRetryMs);
    }

    private void run(PublishPass pass) {
      backoffMs = result.isComplete() ? MIN_BACKOFF_MS : Math.min(2 * backoffMs, MAX_BACKOFF_MS);
      result = PublishPass.Result.FAILED; // remains if the pass throws
      try {
        result = pass.run();
      } finally {
        endedMs = cluster.clock().wallMs();
        endedNanos = System.nanoTime();
        isRunning = false;
        task.wakeUp();
      }
    }
  }

  @Override
  public void close() {
    task.close();
  }
}
