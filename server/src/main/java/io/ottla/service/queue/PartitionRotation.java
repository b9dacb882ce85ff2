package io.ottla.service.queue;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.ottla.cluster.api.QueueQuery;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Directs a node's busy workers to one partition of their queue at a time, so that their takes
 * share proposals. Thread-safe.
 *
 * <p>The partitions take turns, and only the request that begins a turn queries leaders. Three of
 * four turns go to partitions that this node leads, and the fourth to the others, each in
 * round-robin order. Partitions without due events are skipped. If a queue has n partitions with
 * due events, each therefore gets one of any 4n consecutive turns.
 *
 * <p>This state is only a hint. The replicated queue state determines which worker gets an event.
 */
final class PartitionRotation {
  private static final int TURNS_PER_REMOTE_TURN = 4;

  /** A turn lasts for both minimums, because a worker needs a second proposal to move. */
  private static final int MIN_TURN_TAKES = 8;

  private static final long MIN_TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** A partition with this many due events accepts any number of workers. */
  private static final int MAX_COUNTED_EVENTS = 1000;

  private static final int MAX_ROTATIONS = 10_000;

  private final Cache<Key, Rotation> rotations =
      Caffeine.newBuilder()
          .maximumSize(MAX_ROTATIONS)
          .expireAfterAccess(Duration.ofHours(1))
          .executor(Runnable::run)
          .build();

  /** The workers of a queue can have different partitions, as those of Kafka's brokers do. */
  private record Key(UUID clusterId, UUID queueId, int partitionsHash) {
    static Key of(ServedQueue queue) {
      int hash = 0;
      for (QueuePartition partition : queue.partitions()) {
        hash = 31 * hash + partition.key().hashCode();
      }
      return new Key(queue.cluster().id(), queue.queue().id(), hash);
    }
  }

  /**
   * Returns the partition from which a worker takes next. Blocks for queries if it begins a turn.
   *
   * @param acknowledged the partitions in which the request acknowledges events; at least one. The
   *     worker stays in the first, unless the partition whose turn it is has events for it
   */
  QueuePartition select(ServedQueue queue, List<QueuePartition> acknowledged, int maxEvents) {
    if (queue.partitions().size() == 1) {
      return acknowledged.getFirst();
    }
    Rotation rotation = rotations.get(Key.of(queue), _ -> new Rotation());
    if (rotation.countTake()) {
      rotation.beginTurn(queue);
    }
    QueueKey current = rotation.current;
    for (QueuePartition partition : acknowledged) {
      if (partition.key().equals(current)) {
        return partition;
      }
    }
    for (QueuePartition partition : queue.partitions()) {
      if (partition.key().equals(current)
          && partition.group().leader().isPresent()
          && rotation.tryMove(maxEvents)) {
        return partition;
      }
    }
    return acknowledged.getFirst();
  }

  /** Records that a take has found no events in a partition, so that no more workers move there. */
  void onEmpty(ServedQueue queue, QueuePartition partition) {
    Rotation rotation = rotations.getIfPresent(Key.of(queue));
    if (rotation != null) {
      rotation.onEmpty(partition.key());
    }
  }

  /** The turns of one queue. The monitor guards all writes, and is not held during a query. */
  private static final class Rotation {
    /** The partition whose turn it is, or null if none had due events. */
    volatile @Nullable QueueKey current;

    /** The estimated number of its due events that are left for workers of other partitions. */
    private long unclaimedEvents;

    private long turn = -1;
    private long turnStartNanos = System.nanoTime() - MIN_TURN_NANOS;
    private long turnTakes;

    // The indexes at which the next searches start, modulo the number of partitions.
    private volatile int nextLocalIndex = ThreadLocalRandom.current().nextInt();
    private volatile int nextRemoteIndex = nextLocalIndex;

    /** Returns whether the turn has ended, in which case the caller must begin the next one. */
    synchronized boolean countTake() {
      long nowNanos = System.nanoTime();
      if (++turnTakes < MIN_TURN_TAKES || nowNanos - turnStartNanos < MIN_TURN_NANOS) {
        return false;
      }
      turn++;
      turnStartNanos = nowNanos;
      turnTakes = 0;
      return true;
    }

    void beginTurn(ServedQueue queue) {
      boolean isRemoteTurn = isRemoteTurn();
      var dueCounts = queue.batchedQuery(new QueueQuery.DueEvents(MAX_COUNTED_EVENTS));
      if (!selectNext(queue.partitions(), isRemoteTurn, dueCounts)
          && !selectNext(queue.partitions(), !isRemoteTurn, dueCounts)) {
        clear();
      }
    }

    private synchronized boolean isRemoteTurn() {
      return turn % TURNS_PER_REMOTE_TURN == TURNS_PER_REMOTE_TURN - 1;
    }

    /** Gives the turn to the next remote or local partition with due events, if there is one. */
    private boolean selectNext(
        List<QueuePartition> partitions,
        boolean isRemote,
        Function<QueuePartition, Optional<Long>> dueCounts) {
      long startIndex = isRemote ? nextRemoteIndex : nextLocalIndex;
      for (int i = 0; i < partitions.size(); i++) {
        int index = Math.floorMod(startIndex + i, partitions.size());
        QueuePartition partition = partitions.get(index);
        if (partition.group().hasRemoteLeader() == isRemote) {
          long dueCount = dueCounts.apply(partition).orElse(0L);
          if (dueCount > 0) {
            setCurrent(partition.key(), index, isRemote, dueCount);
            return true;
          }
        }
      }
      return false;
    }

    private synchronized void setCurrent(QueueKey key, int index, boolean isRemote, long dueCount) {
      current = key;
      unclaimedEvents = dueCount < MAX_COUNTED_EVENTS ? dueCount : Long.MAX_VALUE;
      if (isRemote) {
        nextRemoteIndex = index + 1;
      } else {
        nextLocalIndex = index + 1;
      }
    }

    private synchronized void clear() {
      current = null;
    }

    synchronized boolean tryMove(int maxEvents) {
      if (unclaimedEvents <= 0) {
        return false;
      }
      unclaimedEvents -= maxEvents;
      return true;
    }

    synchronized void onEmpty(QueueKey key) {
      if (key.equals(current)) {
        unclaimedEvents = 0;
      }
    }
  }
}
