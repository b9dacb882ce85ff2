package io.ottla.service.consumer.poll;

import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.TextKeys;
import io.ottla.content.filter.Filter;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.consumer.poll.PollResult.PartitionRecords;
import io.ottla.service.consumer.poll.PollResult.Skipped;
import io.ottla.service.fetch.ReadResolver;
import io.ottla.service.fetch.ReadResolver.ReadableTopic;
import io.ottla.service.fetch.StartOffsets;
import io.ottla.service.fetch.reader.BatchReader;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.fetch.reader.ScanSummary;
import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Topic;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * Reads all partitions of a topic without a consumer. The position is only in the client's cursor,
 * so these reads change no replicated state, and any node serves them. Thread-safe.
 */
public final class PollTopic {
  /** Estimated heap size of a tailer's position and wakeup registration in one partition. */
  private static final long PARTITION_BYTES = 320;

  private final ReadResolver resolver;
  private final BatchReader batchReader;
  private final TopicWatchers watchers;

  /**
   * A request to read a topic.
   *
   * @param from where to start if there is no cursor
   * @param until if present, the read ends at the partitions' present end offsets. A time also
   *     selects events; see {@link ReadableTopic#within}
   * @param cursor a cursor or event id from an earlier read of this topic in the same order
   * @param key the stored key of the events to return, in publish order across partitions
   * @param isPlainTextKey whether the key was given as text that no schema can have encoded
   * @param order is {@code OLDEST} unless there is a key. With {@code NEWEST}, the read returns the
   *     events before {@code from}, unless there is an {@code until}
   */
  public record TopicRequest(
      Optional<String> cluster,
      String topic,
      StartFrom from,
      Optional<StartFrom> until,
      Optional<String> cursor,
      Optional<Filter> filter,
      Optional<ByteBuffer> key,
      boolean isPlainTextKey,
      KeyOrder order,
      ReadLimits limits) {
    public TopicRequest {
      if (key.isEmpty() && order != KeyOrder.OLDEST) {
        throw new IllegalArgumentException("only a read by key has another order");
      }
    }

    public TopicRequest withLimits(ReadLimits newLimits) {
      return new TopicRequest(
          cluster, topic, from, until, cursor, filter, key, isPlainTextKey, order, newLimits);
    }
  }

  /**
   * The next events of a topic.
   *
   * @param cursor the position after this result
   * @param ids the cursors before and after each event; not thread-safe
   * @param skipped offset ranges that were deleted before they were read
   * @param isBounded whether the read has an {@code until}
   * @param isFull whether a limit was reached, so that more events may be available immediately
   */
  public record TopicEvents(
      String cluster,
      String topic,
      List<PartitionRecords> records,
      Cursor cursor,
      EventIds ids,
      List<Skipped> skipped,
      ScanSummary scan,
      boolean isBounded,
      boolean isFull) {
    /** Returns this result for a response that omits its last events, and so completes no range. */
    public TopicEvents asIncomplete() {
      var incomplete = new ScanSummary(scan.errors(), scan.limitReached() || isBounded);
      return new TopicEvents(
          cluster, topic, records, cursor, ids, skipped, incomplete, isBounded, /* isFull= */ true);
    }
  }

  public PollTopic(ReadResolver resolver, BatchReader batchReader, TopicWatchers watchers) {
    this.resolver = resolver;
    this.batchReader = batchReader;
    this.watchers = watchers;
  }

  /** Returns the next events, blocking up to the request's maximum wait if there are none. */
  public TopicEvents poll(TopicRequest request) throws InterruptedException {
    try (TopicTailer tailer = open(request, false)) {
      return tailer.poll();
    }
  }

  /**
   * Opens a tailer for a stream. The caller must close it. If the cursor's topic has been deleted,
   * the stream reports its positions as skipped, and starts as it would without a cursor.
   */
  public TopicTailer open(TopicRequest request) {
    return open(request, true);
  }

  private TopicTailer open(TopicRequest request, boolean isStream) {
    // Backwards, from is a lower bound with any until.
    Optional<StartFrom> until =
        request.order() == KeyOrder.NEWEST
                && request.until().orElse(null) instanceof StartFrom.Latest
            ? Optional.of(new StartFrom.At(Long.MAX_VALUE))
            : request.until();
    ReadableTopic source =
        resolver
            .topic(request.cluster(), request.topic(), request.filter())
            .withKey(request.key())
            .within(Optional.of(request.from()), until);
    if (request.isPlainTextKey()) {
      TextKeys.validate(source.cluster(), source.topic(), "key");
    }
    long memoryBytes =
        source.filter().memoryBytes() + PARTITION_BYTES * source.topic().partitions();
    request.limits().reserveReaderMemory(memoryBytes);
    PollFetcher fetcher = firstFetcher(source, request, isStream);
    return new TopicTailer(resolver, source, fetcher, request, watchers, batchReader);
  }

  private PollFetcher firstFetcher(ReadableTopic source, TopicRequest request, boolean isStream) {
    if (request.cursor().isEmpty()) {
      return start(source, request);
    }
    Cursor cursor =
        Cursor.decode(request.cursor().get())
            .filter(decoded -> decoded.memberId().equals(TopicTailer.memberId(request.order())))
            .orElseThrow(PollTopic::invalidCursor);
    if (isStream && request.order() == KeyOrder.OLDEST && !cursor.positions().isEmpty()) {
      UUID topicId = cursor.positions().firstKey().topicId();
      if (!source.cluster().canResolve(view -> view.topic(topicId).isPresent())) {
        throw source.cluster().staleViewError().exception();
      }
      if (source.cluster().view().topic(topicId).isEmpty()) {
        PollFetcher fetcher = start(source, request);
        for (var lost : cursor.positions().entrySet()) {
          var partition = new TopicPartition(source.topic().id(), lost.getKey().partition());
          fetcher.reportLostPosition(partition, lost.getValue().nextOffset());
        }
        return fetcher;
      }
    }
    cursor.positions().keySet().forEach(partition -> checkPartition(partition, source));
    return resume(source, cursor, request.limits());
  }

  private PollFetcher start(ReadableTopic source, TopicRequest request) {
    boolean isBackwardRange =
        request.order() == KeyOrder.NEWEST && source.filter().times().isPresent();
    StartFrom from = isBackwardRange ? StartFrom.LATEST : request.from();
    Map<TopicPartition, StartFrom> starts = new HashMap<>();
    for (int partition = 0; partition < source.topic().partitions(); partition++) {
      starts.put(new TopicPartition(source.topic().id(), partition), from);
    }
    Map<TopicPartition, Long> offsets =
        LeaderRetry.call(source.cluster(), () -> StartOffsets.resolve(source.cluster(), starts));
    return newFetcher(source, offsets, Map.of(), request.limits());
  }

  private PollFetcher resume(ReadableTopic source, Cursor cursor, ReadLimits limits) {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    Map<TopicPartition, Integer> leaderEpochs = new HashMap<>();
    cursor
        .positions()
        .forEach((partition, position) -> {
          offsets.put(partition, position.nextOffset());
          leaderEpochs.put(partition, position.leaderEpoch());
        });
    return newFetcher(source, offsets, leaderEpochs, limits);
  }

  private PollFetcher newFetcher(
      ReadableTopic source,
      Map<TopicPartition, Long> offsets,
      Map<TopicPartition, Integer> leaderEpochs,
      ReadLimits limits) {
    return new PollFetcher(
        source.cluster(),
        batchReader,
        offsets,
        leaderEpochs,
        limits,
        source.startScan(batchReader, limits.quota()));
  }

  /** Cursors are not signed, so each partition must be checked against the authorized topic. */
  private static void checkPartition(TopicPartition partition, ReadableTopic source) {
    if (!partition.topicId().equals(source.topic().id())) {
      throw source.foreignCursor();
    }
    // The cursor may come from a node that has already seen new partitions.
    Predicate<ClusterView> exists =
        view ->
            partition.partition() >= 0
                && partition.partition()
                    < view.topic(partition.topicId()).map(Topic::partitions).orElse(0);
    if (!source.cluster().canResolve(exists)) {
      throw source.cluster().staleViewError().exception();
    }
    if (!exists.test(source.cluster().view())) {
      throw invalidCursor();
    }
  }

  private static ServiceException invalidCursor() {
    return ServiceException.invalid(
        "cursor",
        "invalid cursor: use one from an earlier read with partition=all or a key, in the same"
            + " order");
  }
}
