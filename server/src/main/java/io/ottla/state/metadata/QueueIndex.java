package io.ottla.state.metadata;

import io.ottla.state.metadata.Queue.QueueSource;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/**
 * The queues of a {@link ClusterView}, with totals that are maintained incrementally, so that the
 * cost of a command does not grow with the number of queues. No total is 0. Immutable.
 *
 * @param usageByOwner the sum of {@link Queue#usage}, by owner id
 * @param sourceCounts the number of sources in each group, each multiplied by {@link Queue#weight}
 * @param scannedByTopic the number of queues that need scans, by topic name
 */
record QueueIndex(
    TreePMap<String, Queue> byName,
    TreePMap<Long, Queue> bySourceId,
    PMap<String, Long> usageByOwner,
    PMap<SourceGroup, Long> sourceCounts,
    PMap<String, Long> scannedByTopic) {
  static final QueueIndex EMPTY =
      new QueueIndex(
          TreePMap.empty(),
          TreePMap.empty(),
          HashTreePMap.empty(),
          HashTreePMap.empty(),
          HashTreePMap.empty());

  /** Sources that count equally against the limit on queue partitions. */
  record SourceGroup(String ownerId, String topic, int startOffsetCount) {}

  /** Returns a copy in which the named queue is set, or removed if {@code queue} is empty. */
  QueueIndex with(String name, Optional<Queue> queue) {
    Queue previous = byName.get(name);
    QueueIndex without = previous == null ? this : adjust(name, previous, -1);
    return queue.isEmpty() ? without : without.adjust(name, queue.get(), 1);
  }

  private QueueIndex adjust(String name, Queue queue, long sign) {
    TreePMap<Long, Queue> sources = bySourceId;
    PMap<SourceGroup, Long> counts = sourceCounts;
    PMap<String, Long> scanned = scannedByTopic;
    for (QueueSource source : queue.sources()) {
      sources = sign > 0 ? sources.plus(source.id(), queue) : sources.minus(source.id());
      var group = new SourceGroup(queue.owner().id(), source.topic(), source.startOffsets().size());
      counts = add(counts, group, sign * queue.weight());
      if (queue.settings().isScanned()) {
        scanned = add(scanned, source.topic(), sign);
      }
    }
    return new QueueIndex(
        sign > 0 ? byName.plus(name, queue) : byName.minus(name),
        sources,
        add(usageByOwner, queue.owner().id(), sign * queue.usage()),
        counts,
        scanned);
  }

  private static <K> PMap<K, Long> add(PMap<K, Long> totals, K key, long amount) {
    long total = totals.getOrDefault(key, 0L) + amount;
    return total == 0 ? totals.minus(key) : totals.plus(key, total);
  }

  /** Returns the names of the queues that differ from those of another index, in sorted order. */
  @SuppressWarnings("ReferenceEquality") // Views share what has not changed.
  List<String> difference(QueueIndex other) {
    List<String> names = new ArrayList<>();
    if (this == other) {
      return names;
    }
    Iterator<Queue> others = other.byName.values().iterator();
    Queue theirs = nextOrNull(others);
    for (Queue ours : byName.values()) {
      while (theirs != null && theirs != ours && theirs.name().compareTo(ours.name()) < 0) {
        names.add(theirs.name());
        theirs = nextOrNull(others);
      }
      if (ours != theirs && !ours.equals(theirs)) {
        names.add(ours.name());
      }
      if (theirs != null && theirs.name().equals(ours.name())) {
        theirs = nextOrNull(others);
      }
    }
    for (; theirs != null; theirs = nextOrNull(others)) {
      names.add(theirs.name());
    }
    return names;
  }

  private static @Nullable Queue nextOrNull(Iterator<Queue> queues) {
    return queues.hasNext() ? queues.next() : null;
  }
}
