package io.ottla.service.consumer.poll;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicsSnapshot;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.service.fetch.reader.BatchReader;
import io.ottla.service.fetch.reader.BatchReader.RecordRead;
import io.ottla.service.fetch.reader.DecodedBatch.RecordRun;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.fetch.reader.RecordCollector;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.segment.LeaderEpochCache;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Reads a poll's partitions at their leaders, each from its position, until the answer is full. A
 * partition that has no leader or does not exist yet is left for a later {@link #look}. One owner
 * at a time.
 */
final class PartitionPull {
  private final ServingCluster cluster;
  private final BatchReader batches;
  private final Map<TopicPartition, Long> startOffsets;
  private final Map<TopicPartition, Long> positions;

  /** The leader epochs of positions that were not compared with the log yet. */
  private final Map<TopicPartition, Integer> unchecked;

  private final Set<TopicPartition> moved = new HashSet<>();

  private final RecordCollector collector;
  private final Map<TopicPartition, List<RecordRun>> runs = new LinkedHashMap<>();
  private final Map<TopicPartition, RemovedOffsets> skipped = new LinkedHashMap<>();
  private Optional<ServiceError> damage = Optional.empty();

  /**
   * The leaders must be proven since then. A stream keeps its first proofs, and follows the
   * changes.
   */
  private long sinceNanos = System.nanoTime();

  /**
   * Creates a pull. The positions alone decide which partition is read first: see {@link #turn}.
   *
   * @param leaderEpochs the leader epochs of the positions, {@link LogBounds#UNKNOWN_EPOCH} if not
   *     known
   */
  PartitionPull(
      ServingCluster cluster,
      BatchReader batches,
      Map<TopicPartition, Long> positions,
      Map<TopicPartition, Integer> leaderEpochs,
      ReadLimits limits) {
    this.cluster = cluster;
    this.unchecked = new HashMap<>(leaderEpochs);
    this.unchecked.values().removeIf(epoch -> epoch == LogBounds.UNKNOWN_EPOCH);
    this.batches = batches;
    this.collector = new RecordCollector(limits.maxEvents(), limits.maxBytes(), limits.memory());
    List<TopicPartition> order = new ArrayList<>(positions.keySet());
    Collections.sort(order);
    Collections.rotate(order, turn(positions));
    this.positions = new LinkedHashMap<>();
    order.forEach(partition -> this.positions.put(partition, positions.get(partition)));
    this.startOffsets = new HashMap<>(positions);
  }

  /**
   * Returns a pull that begins where this one has ended. What was read of other partitions than the
   * delivered ones was not given to anybody, and is read again if the partition stays.
   */
  PartitionPull goingOn(ReadLimits limits, Set<TopicPartition> delivered) {
    Map<TopicPartition, Long> next = new HashMap<>(positions);
    next.replaceAll(
        (partition, reached) ->
            delivered.contains(partition) ? reached : startOffsets.get(partition));
    PartitionPull pull = new PartitionPull(cluster, batches, next, unchecked, limits);
    pull.sinceNanos = sinceNanos;
    return pull;
  }

  /**
   * The offsets {@code [fromOffset, toOffset)}, which were removed before they were read. If the
   * partition has lost its last events, {@code toOffset} is the lower one.
   */
  record RemovedOffsets(long fromOffset, long toOffset) {}

  /**
   * Returns the distance by which the order of the partitions is rotated. It differs from answer to
   * answer, so that no partition starves. The same positions give the same distance, so that a
   * cursor gives the same events again. The sum of the positions is mixed, as answers of one size
   * could otherwise always begin at the same partition.
   */
  private static int turn(Map<TopicPartition, Long> positions) {
    long sum = 0;
    for (long position : positions.values()) {
      sum += position;
    }
    return (int) ((sum * 0x9e3779b97f4a7c15L) >>> 33);
  }

  /** Reads from all partitions once. Returns whether there is something to answer. */
  boolean look() {
    collector.tryAgain();
    if (cluster.isMultiNode()) { // The proofs of all leaders begin at once.
      positions
          .keySet()
          .forEach(
              partition ->
                  TopicsSnapshot.dataGroup(cluster, partition)
                      .ifPresent(group -> group.tryLeaderReader(sinceNanos)));
    }
    for (TopicPartition partition : positions.keySet()) {
      while (!collector.isFull() && readOn(partition)) {
        // reads on while the partition has more
      }
    }
    return hasFound();
  }

  /** Returns whether the answer is full, so that there may be more events. */
  boolean isFull() {
    return collector.isFull();
  }

  /** Returns whether there is something to answer. */
  boolean hasFound() {
    return !collector.isEmpty() || !skipped.isEmpty() || refusal().isPresent();
  }

  /**
   * Reads the partition's next batches. Returns whether the position in the partition has changed.
   */
  private boolean readOn(TopicPartition partition) {
    Optional<PartitionReader> leader =
        TopicsSnapshot.dataGroup(cluster, partition)
            .flatMap(group -> group.leaderReader(sinceNanos));
    if (leader.isEmpty()) {
      return false;
    }
    goBackToWhatIsLeft(partition, leader.get());
    long position = positions.get(partition);
    try {
      return switch (batches.read(
          leader.get(), partition.topicId(), partition.partition(), position, collector)) {
        case RecordRead.Taken taken -> {
          if (!taken.runs().isEmpty()) {
            runs.computeIfAbsent(partition, _ -> new ArrayList<>()).addAll(taken.runs());
          }
          if (taken.nextOffset() > position) {
            moveTo(partition, taken.nextOffset());
          }
          yield taken.nextOffset() > position;
        }
        case RecordRead.OutOfRange range -> {
          // Only a recovery to an older state leaves a position behind the end.
          // Waiting at that position would skip new events.
          long goesOnAt = position < range.startOffset() ? range.startOffset() : range.endOffset();
          skipTo(partition, goesOnAt);
          yield true;
        }
        case RecordRead.NoSuchPartition() -> false;
      };
    } catch (CorruptBatchException e) {
      damage =
          Optional.of(
              ServiceError.of(ErrorCode.DAMAGED_RECORD, "damaged record: " + e.getMessage()));
      return false;
    } catch (IOException e) {
      return false; // the leader's broker is stopping: the next leader will answer
    }
  }

  /**
   * Moves a position back if the log has lost records before it. Their offsets may belong to new
   * records by now, which nobody has read.
   */
  private void goBackToWhatIsLeft(TopicPartition partition, PartitionReader leader) {
    Integer leaderEpoch = unchecked.get(partition);
    if (leaderEpoch == null) {
      return;
    }
    Optional<LeaderEpochCache.EpochEndOffset> end =
        leader.endOfEpoch(partition.topicId(), partition.partition(), leaderEpoch);
    if (end.isPresent()) {
      unchecked.remove(partition);
      if (end.get().endOffset() < positions.get(partition)) {
        skipTo(partition, end.get().endOffset());
      }
    }
  }

  private void skipTo(TopicPartition partition, long offset) {
    skipped.merge(
        partition,
        new RemovedOffsets(positions.get(partition), offset),
        (old, now) -> new RemovedOffsets(old.fromOffset(), now.toOffset()));
    startOffsets.computeIfPresent(partition, (_, start) -> Math.min(start, offset));
    moveTo(partition, offset);
  }

  private void moveTo(TopicPartition partition, long offset) {
    positions.put(partition, offset);
    moved.add(partition);
  }

  /** Returns the offset at which each partition began. */
  Map<TopicPartition, Long> startOffsets() {
    return startOffsets;
  }

  /**
   * Returns the offsets at which partitions continue whose position has moved. It may have come
   * back to the same offset: then the events before it are others.
   */
  Map<TopicPartition, Long> nextOffsets() {
    Map<TopicPartition, Long> next = new HashMap<>();
    moved.forEach(partition -> next.put(partition, positions.get(partition)));
    return next;
  }

  Map<TopicPartition, List<RecordRun>> runs() {
    return runs;
  }

  Map<TopicPartition, RemovedOffsets> skipped() {
    return skipped;
  }

  /**
   * Returns a refusal if there are events but none can be answered, because of damage or a lack of
   * memory.
   */
  Optional<ServiceError> refusal() {
    if (!collector.isEmpty() || !skipped.isEmpty()) {
      return Optional.empty();
    }
    return collector.isStarved() ? Optional.of(RecordCollector.noMemory()) : damage;
  }
}
