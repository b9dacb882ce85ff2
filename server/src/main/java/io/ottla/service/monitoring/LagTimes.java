package io.ottla.service.monitoring;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.concurrent.Loop;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.offset.DescribeOffsets;
import io.ottla.service.consumer.offset.OffsetsResult;
import io.ottla.service.consumer.offset.OffsetsResult.PartitionProgress;
import io.ottla.service.coordinator.CoordinatorRuntime.GroupPositions;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.TopicPartition;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Measures the age of the oldest event that each named group has not committed, by topic. This
 * reads files, which a scrape must not do.
 *
 * <h2>Threads</h2>
 *
 * A thread of its own measures every ten seconds, and sooner if a lag is missed. After each turn it
 * rests twenty times as long, up to a minute. Any thread may read the results, and never waits.
 */
public final class LagTimes implements AutoCloseable {
  private static final Duration INTERVAL = Duration.ofSeconds(10);
  private static final int REST_PER_WORK = 20;
  private static final Duration LONGEST_REST = Duration.ofMinutes(1);

  private final TopicDirectory directory;
  private final Semaphore missed = new Semaphore(0);
  private final CountDownLatch closed = new CountDownLatch(1);
  private volatile Map<LagKey, Long> lagsMs = Map.of();

  private record LagKey(UUID cluster, String group, String topic) {}

  private LagTimes(TopicDirectory directory) {
    this.directory = directory;
  }

  /** Starts measuring, until the result is closed. */
  public static LagTimes start(TopicDirectory directory) {
    LagTimes times = new LagTimes(directory);
    Loop.create(Thread.ofPlatform().daemon(), "lag-times", times::turn).start();
    return times;
  }

  /** Returns the lag as it was last measured; empty if it was not, or could not be. */
  OptionalLong lagMs(ServingCluster cluster, String group, String topic) {
    Long known = lagsMs.get(new LagKey(cluster.id(), group, topic));
    if (known == null) {
      missed.release();
      return OptionalLong.empty();
    }
    return OptionalLong.of(known);
  }

  private boolean turn() throws InterruptedException {
    var _ = missed.tryAcquire(INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
    missed.drainPermits();
    long startNanos = System.nanoTime();
    Map<LagKey, Long> measured = new HashMap<>();
    for (ServingCluster cluster : directory.clusters()) {
      for (Group group : NamedGroups.ledHere(cluster)) {
        if (closed.getCount() == 0) {
          return false;
        }
        measure(cluster, group, measured);
      }
    }
    lagsMs = measured;
    long restNanos = REST_PER_WORK * (System.nanoTime() - startNanos);
    return !closed.await(Math.min(restNanos, LONGEST_REST.toNanos()), TimeUnit.NANOSECONDS);
  }

  private static void measure(ServingCluster cluster, Group group, Map<LagKey, Long> measured) {
    Map<TopicPartition, OptionalLong> partitions = new HashMap<>();
    DescribeOffsets.known(group).forEach(one -> partitions.put(one, OptionalLong.empty()));
    if (DescribeOffsets.progress(
            cluster, new GroupPositions(group, partitions), AuthorizationContext.UNLIMITED)
        instanceof ServiceResult.Ok<OffsetsResult>(OffsetsResult progress)) {
      for (PartitionProgress one : progress.partitions()) {
        LagKey reader = new LagKey(cluster.id(), group.name(), one.topic());
        one.lagMs().ifPresent(lagMs -> measured.merge(reader, lagMs, Math::max));
      }
    }
  }

  /** Ends the thread soon. */
  @Override
  public void close() {
    closed.countDown();
    missed.release();
  }
}
