package io.ottla.service.queue;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Scheduler;
import com.google.common.collect.Lists;
import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.PartitionWaiters.Waiter;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.serving.dispatch.ProposedTake;
import io.ottla.cluster.serving.dispatch.Subscription;
import io.ottla.cluster.serving.dispatch.WorkerPool;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Topic;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Keeps this node's {@link WorkerPool}s, and lets requests wait in them. Thread-safe. */
final class WaitingWorkers {
  /** Bounds the memory of the empty pools. Each also counts as {@link #POOL_WEIGHT} partitions. */
  private static final int MAX_EMPTY_POOL_PARTITIONS = 5_000;

  private static final int POOL_WEIGHT = 5;

  private final Map<Key, WorkerPool> pools = new ConcurrentHashMap<>();

  /** An empty pool stays subscribed for a while, because its workers are probably just busy. */
  private final Cache<Key, WorkerPool> emptyPools =
      Caffeine.newBuilder()
          .maximumWeight(MAX_EMPTY_POOL_PARTITIONS)
          .weigher((Key key, WorkerPool _) -> POOL_WEIGHT + key.partitions().size())
          .expireAfterWrite(Duration.ofSeconds(10))
          .scheduler(Scheduler.systemScheduler())
          .executor(Runnable::run)
          .evictionListener((key, pool, _) -> closeIfEmpty(key, pool))
          .build();

  /** The workers of a queue can have different partitions, as those of Kafka's brokers do. */
  private record Key(ServingCluster cluster, Queue queue, List<QueueKey> partitions) {
    static Key of(ServedQueue served) {
      // Each waiting worker holds a key, so it must not copy the list.
      return new Key(
          served.cluster(),
          served.queue(),
          Lists.transform(served.partitions(), QueuePartition::key));
    }
  }

  /** Returns the pool of a queue if it has idle workers, which shows that no job is due. */
  Optional<WorkerPool> findIdle(ServedQueue queue) {
    return Optional.ofNullable(pools.get(Key.of(queue)))
        .filter(pool -> pool.hasIdleWorkers() && pool.hasLeader());
  }

  /** Returns whether the queue has a pool that is in contact with a leader. */
  boolean isServed(ServedQueue queue) {
    WorkerPool pool = pools.get(Key.of(queue));
    return pool != null && pool.hasLeader();
  }

  /**
   * Blocks until a leader has proposed the take, and it may have leased jobs. If a leader has the
   * take at the deadline, its outcome is awaited for up to {@link ServingCluster#leaderTimeout}.
   *
   * @param deadlineNanos on the {@link System#nanoTime} scale
   * @return empty on timeout or cancellation, or if the queue or a leader has changed. The take
   *     must then not be used again
   */
  Optional<ProposedTake> await(
      ServedQueue queue, AckAndTake take, long deadlineNanos, CompletableFuture<?> cancelled)
      throws InterruptedException {
    Key key = Key.of(queue);
    WorkerPool pool = pools.computeIfAbsent(key, _ -> newPool(queue));
    try (Waiter waiter = LeaderRetry.registerWaiter(queue.cluster());
        WorkerPool.Worker worker = pool.add(take, deadlineNanos, waiter::wake)) {
      var _ = cancelled.thenRun(waiter::wake);
      await(waiter, () -> worker.isDone() || cancelled.isDone() || !pool.validate(), deadlineNanos);
      worker.stop();
      await(waiter, worker::isDone, System.nanoTime() + queue.cluster().leaderTimeout().toNanos());
      // A Kafka broker no longer serves a partition whose leader has moved.
      boolean isWanted =
          !cancelled.isDone() && queue.partitions().stream().allMatch(queue.filter());
      return isWanted ? worker.removeOutcome() : Optional.empty();
    } finally {
      if (!pool.validate()) {
        pools.remove(key, pool);
      } else if (pool.isEmpty()) {
        emptyPools.put(key, pool);
      }
    }
  }

  private static void await(Waiter waiter, BooleanSupplier condition, long deadlineNanos)
      throws InterruptedException {
    while (!condition.getAsBoolean() && deadlineNanos - System.nanoTime() > 0) {
      waiter.await(deadlineNanos - System.nanoTime());
    }
  }

  /** A worker that joins concurrently is done at once, and then waits in a new pool. */
  private void closeIfEmpty(@Nullable Key key, @Nullable WorkerPool pool) {
    if (key != null && pool != null && pool.isEmpty()) {
      pools.remove(key, pool);
      pool.close();
    }
  }

  private static WorkerPool newPool(ServedQueue queue) {
    Map<Integer, List<QueueKey>> keysByGroup = new TreeMap<>();
    if (!queue.queue().settings().paused()) {
      for (QueuePartition partition : queue.partitions()) {
        int group = partition.topic().groupOfPartition().get(partition.key().partition());
        keysByGroup.computeIfAbsent(group, _ -> new ArrayList<>()).add(partition.key());
      }
    }
    List<WorkerPool.Target> targets = new ArrayList<>();
    keysByGroup.forEach((number, keys) -> {
      DataGroup group = queue.cluster().dataGroup(number);
      var subscription =
          new Subscription(
              keys, ServedQueue.rulesOf(queue.queue()), queue.queue().settings().isScanned());
      targets.add(new WorkerPool.Target(group.dispatcher(), group.lender(), subscription));
    });
    return new WorkerPool(targets, unchangedCheck(queue));
  }

  /** Returns a test of whether the metadata still has the same queue and topics. */
  private static BooleanSupplier unchangedCheck(ServedQueue served) {
    ServingCluster cluster = served.cluster();
    Queue queue = served.queue();
    List<Optional<Topic>> topics = topicsOf(queue, cluster.view());
    // The metadata may have changed since the caller read it.
    boolean isCurrent =
        served.refresh().map(ServedQueue::partitions).equals(Optional.of(served.partitions()));
    return () -> {
      ClusterView view = cluster.view();
      return isCurrent
          && view.queue(queue.name()).equals(Optional.of(queue))
          && topicsOf(queue, view).equals(topics);
    };
  }

  private static List<Optional<Topic>> topicsOf(Queue queue, ClusterView view) {
    return queue.sources().stream().map(source -> view.topic(source.topic())).toList();
  }
}
