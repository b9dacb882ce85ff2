package io.ottla.client.producer;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The incomplete records of one topic, in FIFO queues called lanes. Not thread-safe.
 *
 * <p>Invariant: a lane has at most one batch in flight, and all records of a partition are in the
 * same lane. Requests may therefore be lost, retried and reordered without changing the order
 * within a partition. Records change lanes only while nothing is in flight.
 *
 * <p>One lane holds all records unless there is a backlog, so that a low rate needs few requests.
 * It also does once a record has had a key schema, because only the server knows its partition.
 */
final class TopicQueue {
  private static final int MAX_LANES = 5;

  /** The backlog that is worth several requests, and the size of a run of keyless records. */
  private static final int SPLIT_BYTES = 64 * 1024;

  /** Maximum headers per batch; the server's limit is 100,000. */
  private static final int MAX_HEADERS = 50_000;

  /** The server's limit on events with ids per request. Any record may get a generated id. */
  private static final int MAX_IDS = 20_000;

  private final int maxBatchBytes;
  private final List<Lane> lanes = Stream.generate(Lane::new).limit(MAX_LANES).toList();

  /** The partition count by which records are assigned to lanes; 1 puts all into the first. */
  private int splitCount = 1;

  private boolean hasHadKeySchema;
  private long waitingBytes;
  private long addedCount;

  /** The bytes of keyless records so far, from a random start. They determine the partition. */
  private long keylessBytes = ThreadLocalRandom.current().nextInt(Integer.MAX_VALUE);

  /** The records of some partitions. */
  static final class Lane {
    private final Deque<PendingRecord> waiting = new ArrayDeque<>();
    private List<PendingRecord> inFlight = List.of();

    PendingRecord firstWaiting() {
      return waiting.element();
    }

    /** Returns the batch in flight, which is empty if there is none. */
    List<PendingRecord> inFlight() {
      return inFlight;
    }

    private @Nullable PendingRecord firstIncomplete() {
      return inFlight.isEmpty() ? waiting.peek() : inFlight.get(0);
    }
  }

  TopicQueue(int maxBatchBytes) {
    this.maxBatchBytes = maxBatchBytes;
  }

  void add(PendingRecord record) {
    record.number = addedCount++;
    waitingBytes += record.sizeBytes();
    hasHadKeySchema |= record.hasKeySchemaId;
    route(record);
  }

  private void route(PendingRecord record) {
    if (record.partition != null) {
      record.expectedPartition = record.partition;
    } else if (record.hash != null) {
      record.expectedPartition = Murmur2.partition(record.hash, splitCount);
    } else {
      keylessBytes += record.sizeBytes();
      record.expectedPartition = (int) (keylessBytes / SPLIT_BYTES % splitCount);
      if (splitCount > 1) {
        // Another partition's lane may overtake it, so it must not move there later.
        record.partition = record.expectedPartition;
      }
    }
    int lane = splitCount == 1 ? 0 : Math.floorMod(record.expectedPartition, MAX_LANES);
    lanes.get(lane).waiting.add(record);
  }

  /** Returns the number of records that were ever added. */
  long addedCount() {
    return addedCount;
  }

  /** Returns whether the given number of oldest records have all completed. */
  boolean hasCompleted(long count) {
    return lanes.stream()
        .map(Lane::firstIncomplete)
        .allMatch(first -> first == null || first.number >= count);
  }

  long incompleteCount() {
    return lanes.stream().mapToLong(lane -> lane.waiting.size() + lane.inFlight.size()).sum();
  }

  boolean hasFullBatch() {
    return waitingBytes >= maxBatchBytes;
  }

  /** Returns the number of lanes with incomplete records. */
  int activeLaneCount() {
    int count = 0;
    for (Lane lane : lanes) {
      count += lane.firstIncomplete() == null ? 0 : 1;
    }
    return count;
  }

  /**
   * Returns the lane with the oldest waiting record among those with no batch in flight, or null.
   */
  @Nullable Lane nextLane() {
    return lanes.stream()
        .filter(lane -> lane.inFlight.isEmpty() && !lane.waiting.isEmpty())
        .min(Comparator.comparingLong(lane -> lane.firstWaiting().number))
        .orElse(null);
  }

  private boolean isAnyInFlight() {
    return lanes.stream().anyMatch(lane -> !lane.inFlight.isEmpty());
  }

  /**
   * Returns whether new batches must wait for those in flight, because the lanes are based on an
   * outdated partition count.
   *
   * @param partitionCount the current count, or 1 if it is unknown
   */
  boolean mustDrain(int partitionCount) {
    return splitCount != maxSplitCount(partitionCount) && isAnyInFlight();
  }

  private int maxSplitCount(int partitionCount) {
    return hasHadKeySchema ? 1 : partitionCount;
  }

  /**
   * Splits or merges the lanes to suit the backlog, unless a batch is in flight.
   *
   * @param partitionCount the current count, or 1 if it is unknown
   * @return whether records may have changed lanes
   */
  boolean reroute(int partitionCount) {
    int wantedCount = waitingBytes >= SPLIT_BYTES ? maxSplitCount(partitionCount) : 1;
    if (wantedCount == splitCount || isAnyInFlight()) {
      return false;
    }
    List<PendingRecord> records = new ArrayList<>();
    for (Lane lane : lanes) {
      records.addAll(lane.waiting);
      lane.waiting.clear();
    }
    records.sort(Comparator.comparingLong(record -> record.number));
    splitCount = wantedCount;
    records.forEach(this::route);
    return true;
  }

  /**
   * Puts a lane's next batch in flight. Either no record in a batch has an id or all have distinct
   * ids, because the server does not accept ids together with a sequence number, and identifies a
   * rejected record by its id.
   */
  void beginBatch(Lane lane) {
    PendingRecord first = lane.firstWaiting();
    List<PendingRecord> batch = new ArrayList<>();
    Set<String> ids = new HashSet<>();
    int bytes = 0;
    int headerCount = 0;
    while (!lane.waiting.isEmpty()) {
      PendingRecord next = lane.firstWaiting();
      bytes += next.sizeBytes();
      headerCount += next.headerCount;
      boolean compatible =
          next.id == null ? first.id == null : first.id != null && ids.add(next.id);
      boolean fits = bytes <= maxBatchBytes && headerCount <= MAX_HEADERS && batch.size() < MAX_IDS;
      if (!batch.isEmpty() && !(compatible && fits)) {
        break;
      }
      if (splitCount > 1 && next.id == null && next.partition == null) {
        next.partition = next.expectedPartition;
      }
      batch.add(lane.waiting.remove());
      waitingBytes -= next.sizeBytes();
    }
    lane.inFlight = batch;
  }

  void endBatch(Lane lane) {
    lane.inFlight = List.of();
  }
}
