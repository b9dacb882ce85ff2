package io.ottla.service.monitoring;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.concurrent.Loop;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.consumer.offset.DescribeOffsets;
import io.ottla.service.consumer.offset.OffsetsResult;
import io.ottla.service.consumer.offset.OffsetsResult.PartitionProgress;
import io.ottla.service.coordinator.CoordinatorRuntime.GroupPositions;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.TopicPartition;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Samples the time lag of each named consumer group per topic, which is how long its oldest
 * uncommitted event has waited. This runs in the background because it may call other nodes for
 * each partition.
 *
 * <h2>Threads</h2>
 *
 * A dedicated thread samples every ten seconds, or sooner if a requested value is missing. To limit
 * its load, it also sleeps twenty times as long as each pass took, up to a minute. Any thread may
 * read the results without blocking.
 */
public final class TimeLagSampler implements AutoCloseable {
  private static final Duration INTERVAL = Duration.ofSeconds(10);
  private static final int SLEEP_TO_WORK_RATIO = 20;
  private static final Duration MAX_SLEEP = Duration.ofMinutes(1);

  private final TopicResolver resolver;
  private final Semaphore refreshRequests = new Semaphore(0);
  private final CountDownLatch closed = new CountDownLatch(1);
  private final ClusterSamples<ClusterLags> samplesByCluster = new ClusterSamples<>();
  private volatile Map<UUID, ClusterLags> latest = Map.of();

  private record LagKey(String group, String topic) {}

  /**
   * The time lags in one state of a cluster. While it lasts, each lag above zero grows with time.
   *
   * @param unreadable the groups whose time lag in some partition could not be looked up
   * @param wallMs when the lags were measured
   * @param isReusable whether the age of every oldest uncommitted event is known
   * @param elapsedMs the time from the measurement to the latest pass
   */
  private record ClusterLags(
      Map<LagKey, Long> lagsMs,
      Set<String> unreadable,
      long wallMs,
      boolean isReusable,
      long elapsedMs) {
    ClusterLags asOf(long nowWallMs) {
      return new ClusterLags(
          lagsMs, unreadable, wallMs, isReusable, Math.max(0, nowWallMs - wallMs));
    }
  }

  TimeLagSampler(TopicResolver resolver) {
    this.resolver = resolver;
  }

  /** Starts a sampler, which runs until it is closed. */
  public static TimeLagSampler start(TopicResolver resolver) {
    TimeLagSampler sampler = new TimeLagSampler(resolver);
    Loop.create(Thread.ofPlatform().daemon(), "time-lag-sampler", sampler::runOnce).start();
    return sampler;
  }

  /**
   * Returns the last sampled time lag. If there is none, returns empty and requests an early
   * refresh.
   */
  OptionalLong lagMs(ServingCluster cluster, String group, String topic) {
    ClusterLags lags = latest.get(cluster.id());
    Long lagMs = lags == null ? null : lags.lagsMs().get(new LagKey(group, topic));
    if (lags == null || lagMs == null) {
      refreshRequests.release();
      return OptionalLong.empty();
    }
    return OptionalLong.of(lagMs == 0 ? 0 : lagMs + lags.elapsedMs());
  }

  /** Like {@link #lagMs}, but returns the time of the oldest event. Empty if there was none. */
  Optional<Instant> oldestEventTime(ServingCluster cluster, String group, String topic) {
    ClusterLags lags = latest.get(cluster.id());
    Long lagMs = lags == null ? null : lags.lagsMs().get(new LagKey(group, topic));
    if (lags == null || lagMs == null) {
      refreshRequests.release();
      return Optional.empty();
    }
    return lagMs == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(lags.wallMs() - lagMs));
  }

  /** Returns whether the latest pass could not read one of the group's oldest events. */
  boolean hasFailed(ServingCluster cluster, String group) {
    ClusterLags lags = latest.get(cluster.id());
    return lags != null && lags.unreadable().contains(group);
  }

  private boolean runOnce() throws InterruptedException {
    var _ = refreshRequests.tryAcquire(INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
    refreshRequests.drainPermits();
    long startNanos = System.nanoTime();
    sample();
    long sleepNanos = SLEEP_TO_WORK_RATIO * (System.nanoTime() - startNanos);
    return !closed.await(Math.min(sleepNanos, MAX_SLEEP.toNanos()), TimeUnit.NANOSECONDS);
  }

  /** Runs one pass over all clusters. Must not be called concurrently. */
  void sample() {
    Map<UUID, ClusterLags> samples = new HashMap<>();
    for (ServingCluster cluster : resolver.clusters()) {
      long wallMs = cluster.clock().wallMs();
      ClusterLags lags = samplesByCluster.get(cluster, () -> measure(cluster, wallMs));
      if (!lags.isReusable()) {
        samplesByCluster.invalidate(cluster);
      }
      samples.put(cluster.id(), lags.asOf(wallMs));
    }
    latest = samples;
  }

  private ClusterLags measure(ServingCluster cluster, long wallMs) {
    Map<LagKey, Long> lagsMs = new HashMap<>();
    Set<String> unreadable = new HashSet<>();
    boolean isReusable = true;
    for (Group group : NamedGroups.listLocal(cluster)) {
      isReusable &= closed.getCount() > 0 && measure(cluster, group, lagsMs, unreadable);
    }
    return new ClusterLags(lagsMs, unreadable, wallMs, isReusable, 0);
  }

  /** Records a group's lags. Returns false if an event has no age yet, or an unknown one. */
  private static boolean measure(
      ServingCluster cluster, Group group, Map<LagKey, Long> samples, Set<String> unreadable) {
    Map<TopicPartition, OptionalLong> partitions = new HashMap<>();
    DescribeOffsets.consumedPartitions(group)
        .forEach(partition -> partitions.put(partition, OptionalLong.empty()));
    OffsetsResult progress;
    try {
      progress =
          DescribeOffsets.progress(
              cluster, new GroupPositions(group, partitions), AuthorizationContext.UNLIMITED);
    } catch (ServiceException _) {
      unreadable.add(group.name());
      return false;
    }
    for (PartitionProgress partition : progress.partitions()) {
      if (partition.lag().isEmpty()) {
        continue;
      }
      LagKey key = new LagKey(group.name(), partition.topic());
      partition
          .lagMs()
          .ifPresentOrElse(
              lagMs -> samples.merge(key, lagMs, Math::max), () -> unreadable.add(group.name()));
    }
    return progress.partitions().stream()
        .allMatch(partition -> partition.lag().orElse(0) == 0 || partition.lagMs().orElse(0) > 0);
  }

  /** Signals the sampling thread to stop, without waiting for it. */
  @Override
  public void close() {
    closed.countDown();
    refreshRequests.release();
  }
}
