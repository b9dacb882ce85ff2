package io.ottla.service.consumer.poll;

import io.ottla.cluster.api.LeaderCallException;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TieredTopics;
import io.ottla.cluster.api.ValueDecoder;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.consumer.poll.PollResult.PartitionRecords;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.service.fetch.reader.BatchReader;
import io.ottla.service.fetch.reader.DecodedBatch.RecordRun;
import io.ottla.service.fetch.reader.FilteredScan;
import io.ottla.service.fetch.reader.RecordCollector;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.DecompressionBusyException;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.topic.TopicExpansion;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Merges the events of one key from all partitions of a topic into the responses of {@link
 * PollFetcher}s. Not thread-safe.
 *
 * <p>The events of a partition keep their order. Those of different partitions are ordered by their
 * timestamp, but none counts as older than its partition. That is the publish order, unless clients
 * have set misleading timestamps.
 *
 * <p>Invariant: an event is returned only once the next event of every other partition is known.
 * The positions alone therefore determine the order, across pages and reconnects.
 */
final class KeyFetcher {
  private static final Comparator<Head> OLDEST_FIRST =
      Comparator.comparingLong(Head::timeMs).thenComparingInt(head -> head.search().partition());

  /**
   * The heap that the searches of a response share for their next records. Without those, a key
   * that alternates between partitions would decode a batch for each event.
   */
  private static final long MAX_SHRUNK_BYTES = 1024 * 1024;

  private final ServingCluster cluster;
  private final BatchReader batchReader;
  private final KeyOrder order;

  /** The partition of the last event that was returned, or -1. */
  private int lastPartition = -1;

  private boolean isComplete;

  /** The next event of a partition. */
  private record Head(KeySearch search, long offset, long timeMs) {}

  /** The leader of a partition, and its offsets at the start of a round. */
  private record Leader(TopicPartition partition, PartitionReader reader, LogOffsets offsets) {
    boolean hasBeenTrimmed() {
      return reader
          .offsets(partition.topicId(), partition.partition())
          .filter(now -> now.logStartOffset() > offsets.logStartOffset())
          .isPresent();
    }
  }

  KeyFetcher(ServingCluster cluster, BatchReader batchReader, KeyOrder order) {
    this.cluster = cluster;
    this.batchReader = batchReader;
    this.order = order;
  }

  /** Returns whether a read from the newest event has returned the oldest one. */
  boolean isComplete() {
    return isComplete;
  }

  /**
   * Reads the available events, and advances the fetcher's positions past them. An unavailable
   * partition fails the fetcher, because it may have the next event.
   *
   * @return the events in order, in which a partition may occur several times
   */
  List<PartitionRecords> fetch(PollFetcher fetcher, Topic topic) {
    var response = new Response(fetcher, topic);
    fetcher.beginPass();
    while (response.runRound() || fetcher.collector().awaitMemory()) {
      // Each round continues from the positions.
    }
    if (!response.records.isEmpty()) {
      long bytes = fetcher.collector().collectedBytes();
      batchReader.traffic().add(topic.id(), response.records.size(), bytes);
    }
    fetcher.endPass();
    return response.records;
  }

  /** Fills one response, in rounds that each start from the positions. */
  private final class Response {
    private final PollFetcher fetcher;
    private final Topic topic;
    private final FilteredScan scan;
    private final List<PartitionRecords> records = new ArrayList<>();

    /** The leaders of the last round that ended for a confirmation, or empty. */
    private List<Leader> confirmed = List.of();

    /** The only search that may retain a batch, which bounds the memory. */
    private @Nullable KeySearch buffering;

    Response(PollFetcher fetcher, Topic topic) {
      this.fetcher = fetcher;
      this.topic = topic;
      this.scan = fetcher.scan();
    }

    private List<Leader> findLeaders() {
      List<Leader> leaders = new ArrayList<>();
      for (int number = 0; number < topic.partitions(); number++) {
        var partition = new TopicPartition(topic.id(), number);
        PartitionReader reader = fetcher.leader(partition).orElse(null);
        LogOffsets offsets =
            reader == null ? null : reader.offsets(topic.id(), number).orElse(null);
        if (reader == null || offsets == null) {
          throw CoordinatorErrors.unreadable(cluster, partition).exception();
        }
        leaders.add(new Leader(partition, reader, offsets));
      }
      return leaders;
    }

    /** Returns whether another round must follow. */
    boolean runRound() {
      List<Leader> leaders;
      try {
        leaders = LeaderRetry.call(cluster, this::findLeaders);
      } catch (ServiceException e) {
        fetcher.fail(e.error());
        return false;
      }
      try {
        return batchReader.scans().run(scan, topic.id(), () -> merge(leaders));
      } catch (IOException e) {
        boolean isTrimmed = leaders.stream().anyMatch(Leader::hasBeenTrimmed);
        if (!isTrimmed) {
          fetcher.fail(toError(e));
        }
        return isTrimmed;
      } finally {
        buffering = null;
        fetcher.collector().releaseUnusedMemory();
      }
    }

    private ServiceError toError(IOException failure) {
      return switch (failure) {
        case CorruptBatchException e ->
            ServiceError.of(ErrorCode.DAMAGED_RECORD, "corrupt record: " + e.getMessage());
        case DecompressionBusyException e -> RecordCollector.toError(e);
        case LeaderCallException e -> e.error();
        default ->
            TieredTopics.bucketErrorOf(failure)
                .orElseGet(() -> CoordinatorErrors.noLeader("a partition of " + topic.name()));
      };
    }

    private boolean merge(List<Leader> leaders) throws IOException {
      var context =
          new KeySearch.Context(
              order,
              scan,
              new ValueDecoder(cluster, scan.throttle()),
              (reader, partition, range) ->
                  batchReader.readCandidates(reader, cluster.historyId(), partition, range, scan));
      var heads =
          new PriorityQueue<>(order == KeyOrder.OLDEST ? OLDEST_FIRST : OLDEST_FIRST.reversed());
      for (Leader leader : leaders) {
        if (!findHead(newSearch(leader, context), heads)) {
          return false;
        }
      }
      while (!heads.isEmpty()) {
        Head head = heads.remove();
        if (needsConfirmation(head)) {
          confirmed = leaders;
          fetcher.confirmLeadersAgain();
          return true;
        }
        if (!tryAdd(head) || !findHead(head.search(), heads)) {
          return false;
        }
      }
      isComplete = order == KeyOrder.NEWEST;
      return false;
    }

    private KeySearch newSearch(Leader leader, KeySearch.Context context) {
      TopicPartition partition = leader.partition();
      LogOffsets offsets = leader.offsets();
      if (!fetcher.positions().containsKey(partition)) {
        fetcher.addPartition(partition, offsets.logStartOffset());
      }
      if (order == KeyOrder.OLDEST) {
        fetcher.validatePosition(partition, leader.reader());
        if (!offsets.isValidPosition(fetcher.positions().get(partition))) {
          fetcher.resetPosition(partition, offsets);
        }
      }
      long position = fetcher.positions().get(partition);
      var id = new PartitionId(partition.topicId(), partition.partition());
      long endOffset = offsets.lastStableOffset();
      return order == KeyOrder.OLDEST
          ? new KeySearch(id, leader.reader(), position, endOffset, context)
          : new KeySearch(
              id,
              leader.reader(),
              offsets.logStartOffset(),
              Math.min(position, endOffset),
              context);
    }

    /** Queues a partition's next event, if it has one. Returns false if that is still unknown. */
    private boolean findHead(KeySearch search, PriorityQueue<Head> heads) throws IOException {
      StoredRecord record = peek(search);
      if (record != null) {
        long timeMs = Math.max(record.timestampMs(), addedAtMs(search.partition()));
        heads.add(new Head(search, record.offset(), timeMs));
      }
      return record != null || search.isExhausted();
    }

    private @Nullable StoredRecord peek(KeySearch search) throws IOException {
      StoredRecord record;
      try {
        record = search.peek(scan::isLimitReached);
      } finally {
        savePosition(search);
      }
      if (record == null) {
        search.release();
      } else if (buffering != search) {
        if (buffering != null) {
          buffering.shrink(MAX_SHRUNK_BYTES / topic.partitions());
        }
        buffering = search;
      }
      return record;
    }

    private void savePosition(KeySearch search) {
      fetcher.updatePosition(new TopicPartition(topic.id(), search.partition()), search.position());
    }

    /** Returns a time before which a partition did not exist, in epoch milliseconds. */
    private long addedAtMs(int partition) {
      for (TopicExpansion expansion : topic.expansions().reversed()) {
        if (expansion.previousPartitions() <= partition) {
          return cluster.clock().now().toWallMs(expansion.timeMs());
        }
      }
      return Long.MIN_VALUE;
    }

    /**
     * When a key moves, its last event in the old partition may have arrived after that partition
     * was examined. All partitions are therefore examined again, once the first event in the new
     * one is known to exist.
     */
    private boolean needsConfirmation(Head head) {
      int partition = head.search().partition();
      return order == KeyOrder.OLDEST
          && !topic.expansions().isEmpty()
          && partition != lastPartition
          && (confirmed.isEmpty()
              || head.offset() >= confirmed.get(partition).offsets().lastStableOffset());
    }

    /** Returns false if the response is full. */
    private boolean tryAdd(Head head) throws IOException {
      KeySearch search = head.search();
      StoredRecord stored = peek(search);
      if (stored == null || stored.offset() != head.offset()) {
        return true; // A compaction has just removed it.
      }
      StoredRecord added = fetcher.collector().decodeAndAdd(stored);
      if (added == null) {
        return false;
      }
      records.add(new PartitionRecords(topic, search.partition(), List.of(RecordRun.of(added))));
      lastPartition = search.partition();
      search.consume(stored);
      savePosition(search);
      return !fetcher.collector().isFull();
    }
  }
}
