package io.ottla.service.search;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderCallException;
import io.ottla.cluster.api.TextKeys;
import io.ottla.cluster.api.TieredTopics;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.coordinator.ConsumerLookup;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.service.fetch.ReadResolver;
import io.ottla.service.fetch.ReadResolver.ReadableTopic;
import io.ottla.service.fetch.reader.BatchReader;
import io.ottla.service.fetch.reader.FilteredScan;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.fetch.reader.RecordCollector;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.record.DecompressionBusyException;
import io.ottla.storage.segment.BucketUnavailableException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Searches a topic's events from newest to oldest. Each request scans for up to about a second and
 * returns a cursor from which the next request resumes. Thread-safe.
 *
 * <p>Every search reads and decompresses the log itself, apart from what the key index rules out. A
 * key filter does not narrow the set of partitions, because producers can choose a partition
 * explicitly, regardless of the key.
 */
public final class SearchEvents {
  /** The part of the time limit after which a request starts no further chunk. */
  private static final int TIME_BUDGET_PERCENT = 90;

  private final ReadResolver resolver;
  private final BatchReader batchReader;

  /**
   * Creates the service.
   *
   * @param batchReader counts the events that searches evaluate and return
   */
  public SearchEvents(ReadResolver resolver, BatchReader batchReader) {
    this.resolver = resolver;
    this.batchReader = batchReader;
  }

  /**
   * Starts a search, or resumes it if the request has a cursor. Blocks while scanning.
   *
   * @return a page of matches
   * @throws ServiceException if the topic, partition or cursor is invalid or a partition is
   *     unavailable
   */
  public SearchResult search(SearchRequest request) {
    ReadableTopic topicRef =
        resolver.topic(request.cluster(), request.topic(), request.expression());
    Topic topic = topicRef.topic();
    if (request.isPlainTextKey()) {
      TextKeys.validate(topicRef.cluster(), topic, "key");
    }
    request.partition().ifPresent(partition -> ConsumerLookup.validatePartition(topic, partition));
    Optional<SearchCursor> cursor =
        request.cursor().map(text -> decodeCursor(text, topic, request));
    int firstPartition = request.partition().orElse(0);
    int partitionCount =
        cursor
            .map(previous ->
                previous.offsets().size() / SearchPlan.offsetsPerPartition(request.filter()))
            .orElse(request.partition().isPresent() ? 1 : topic.partitions());
    List<SearchChunk.PartitionSource> partitions = new ArrayList<>();
    boolean fromLeaders = true;
    for (int partition = firstPartition; partition < firstPartition + partitionCount; partition++) {
      DataGroup group = topicRef.cluster().dataGroup(topic, partition);
      Optional<PartitionReader> leader = group.leaderReader();
      fromLeaders &= leader.isPresent();
      Optional<PartitionReader> reader = leader.or(group::mostRecentReader);
      if (reader.isEmpty()) {
        throw group
            .readBarrierError()
            .map(ServiceError::exception)
            .orElseGet(() -> unavailable(topicRef));
      }
      partitions.add(new SearchChunk.PartitionSource(reader.get(), topic.id(), partition));
    }
    FilteredScan scan = topicRef.startScan(batchReader, request.quota());
    try {
      SearchPlan plan =
          cursor.isPresent()
              ? SearchPlan.resume(
                  partitions, request.filter(), scan, topicRef.cluster(), cursor.get().offsets())
              : SearchPlan.create(partitions, request.filter(), scan, topicRef.cluster());
      return run(topicRef, request, plan, fromLeaders);
    } catch (LeaderCallException e) {
      throw e.error().exception();
    } catch (DecompressionBusyException e) {
      throw RecordCollector.toError(e).exception();
    } catch (BucketUnavailableException e) {
      throw TieredTopics.toError(e).exception();
    } catch (IOException e) {
      throw unavailable(topicRef);
    }
  }

  private static SearchCursor decodeCursor(String text, Topic topic, SearchRequest request) {
    SearchCursor cursor = SearchCursor.decode(text).orElse(null);
    if (cursor == null) {
      throw ServiceException.invalid(
          "cursor", "the cursor is invalid: use the cursor from a search response");
    }
    if (!cursor.topicId().equals(topic.id())) {
      throw ServiceError.of(
              ErrorCode.TOPIC_NOT_FOUND,
              "the cursor belongs to another topic, or topic %s was recreated: start a new search"
                  .formatted(topic.name()))
          .inField("cursor")
          .exception();
    }
    if (cursor.filterHash() != request.filterHash()
        || !hasValidPartitionCount(cursor, topic, request)) {
      throw ServiceException.invalid(
          "cursor", "the cursor belongs to a search with different filters: start a new search");
    }
    return cursor;
  }

  private static boolean hasValidPartitionCount(
      SearchCursor cursor, Topic topic, SearchRequest request) {
    int offsetsPerPartition = SearchPlan.offsetsPerPartition(request.filter());
    int partitions = cursor.offsets().size() / offsetsPerPartition;
    return cursor.offsets().size() % offsetsPerPartition == 0
        && partitions >= 1
        && partitions <= (request.partition().isPresent() ? 1 : topic.partitions());
  }

  private SearchResult run(
      ReadableTopic topicRef, SearchRequest request, SearchPlan plan, boolean fromLeaders)
      throws IOException {
    long budgetNanos = batchReader.scans().timeLimit().toNanos() / 100 * TIME_BUDGET_PERCENT;
    var limits =
        new ReadLimits(
            request.maxEvents(), TopicSearch.MAX_RESULT_BYTES, Duration.ZERO, request.memory());
    var collector = new RecordCollector(topicRef.cluster(), limits.withRaw(request.raw()));
    TopicSearch search =
        new TopicSearch(plan.searches(), request.maxEvents(), budgetNanos, collector);
    try {
      search.run();
    } catch (IOException e) {
      if (search.searchedOffsets() == 0) {
        throw e;
      }
    }
    if (collector.error().isPresent()) {
      throw collector.error().get().exception();
    }
    Topic topic = topicRef.topic();
    if (!search.events().isEmpty()) {
      batchReader.traffic().add(topic.id(), search.events().size(), collector.collectedBytes());
    }
    long remaining = search.remainingOffsets();
    return new SearchResult(
        topicRef.cluster().name(),
        topic,
        search.events(),
        search.searchedOffsets(),
        remaining,
        remaining == 0
            ? Optional.empty()
            : Optional.of(
                new SearchCursor(topic.id(), request.filterHash(), plan.offsets()).encode()),
        search.corruptRanges(),
        fromLeaders,
        plan.scan().summary().errors());
  }

  /**
   * Returns the rejection for an unreadable partition: either its cluster or topic was deleted, or
   * it has no leader.
   */
  private ServiceException unavailable(ReadableTopic topicRef) {
    Topic topic = topicRef.topic();
    try {
      resolver.checkDeleted(topicRef.cluster(), topic);
    } catch (ServiceException e) {
      return e;
    }
    return CoordinatorErrors.noLeader("a partition of topic " + topic.name()).exception();
  }
}
