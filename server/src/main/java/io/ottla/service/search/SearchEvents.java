package io.ottla.service.search;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.cluster.api.TopicDirectory.TopicRef;
import io.ottla.platform.metrics.TopicTraffic;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.coordinator.ConsumerLookup;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.service.coordinator.DeletionChecks;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionReader;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Searches the events of a topic, from the newest to the oldest. One request works for about a
 * second, and its answer says where the next one goes on. Thread-safe.
 *
 * <p>Each piece of a log is read and decompressed for the search alone. An event may be in any
 * partition, whatever its key, as publishers may name the partition. So a key spares no partition.
 */
public final class SearchEvents {
  /** The time after which a request begins no further piece. */
  private static final long MOST_NANOS = Duration.ofMillis(900).toNanos();

  private final TopicDirectory directory;
  private final TopicTraffic traffic;

  /**
   * @param traffic counts the events that are found
   */
  public SearchEvents(TopicDirectory directory, TopicTraffic traffic) {
    this.directory = directory;
    this.traffic = traffic;
  }

  /** Begins a search, or goes on with it. */
  public ServiceResult<SearchResult> search(SearchRequest request) {
    return directory
        .topic(request.cluster(), request.topic())
        .then(
            found -> {
              Optional<SearchCursor> cursor = request.cursor().flatMap(SearchCursor::decode);
              Optional<ServiceError> refusal = refusal(found.topic(), request, cursor);
              return refusal.isPresent()
                  ? ServiceResult.rejected(refusal.get())
                  : search(found, request, cursor);
            });
  }

  private static Optional<ServiceError> refusal(
      Topic topic, SearchRequest request, Optional<SearchCursor> cursor) {
    if (request.partition().isPresent()) {
      Optional<ServiceError> outOfRange =
          ConsumerLookup.outOfRange(topic, request.partition().getAsInt());
      if (outOfRange.isPresent()) {
        return outOfRange;
      }
    }
    if (request.cursor().isEmpty()) {
      return Optional.empty();
    }
    if (cursor.isEmpty()) {
      return Optional.of(
          ServiceError.invalid("cursor", "the cursor is not from the answer to a search"));
    }
    if (!cursor.get().topicId().equals(topic.id())) {
      return Optional.of(
          ServiceError.of(
                  ErrorCode.TOPIC_NOT_FOUND,
                  "the cursor is of another topic, or topic %s was made again: search anew"
                      .formatted(topic.name()))
              .inField("cursor"));
    }
    return cursor.get().filterCode() == request.filterCode()
            && isOfPartitions(cursor.get(), topic, request)
        ? Optional.empty()
        : Optional.of(
            ServiceError.invalid(
                "cursor", "the cursor is of a search with other filters: search anew"));
  }

  private static boolean isOfPartitions(SearchCursor cursor, Topic topic, SearchRequest request) {
    int each = SearchPlan.offsetsPerPartition(request.filter());
    int partitions = cursor.offsets().size() / each;
    return cursor.offsets().size() % each == 0
        && partitions >= 1
        && partitions <= (request.partition().isPresent() ? 1 : topic.partitions());
  }

  private ServiceResult<SearchResult> search(
      TopicRef found, SearchRequest request, Optional<SearchCursor> cursor) {
    Topic topic = found.topic();
    int first = request.partition().orElse(0);
    int count =
        cursor
            .map(last -> last.offsets().size() / SearchPlan.offsetsPerPartition(request.filter()))
            .orElse(request.partition().isPresent() ? 1 : topic.partitions());
    List<SearchedBatches.SearchedPartition> partitions = new ArrayList<>();
    boolean fromLeaders = true;
    for (int partition = first; partition < first + count; partition++) {
      DataGroup group = found.cluster().dataGroup(topic, partition);
      Optional<PartitionReader> leader = group.leaderReader();
      fromLeaders &= leader.isPresent();
      Optional<PartitionReader> reader = leader.or(group::mostRecentReader);
      if (reader.isEmpty()) {
        return ServiceResult.rejected(unreadable(found));
      }
      partitions.add(new SearchedBatches.SearchedPartition(reader.get(), topic.id(), partition));
    }
    try {
      SearchPlan plan =
          cursor.isPresent()
              ? SearchPlan.resume(partitions, request.filter(), cursor.get().offsets())
              : SearchPlan.begin(partitions, request.filter());
      return ServiceResult.ok(run(topic, request, plan, fromLeaders));
    } catch (IOException e) {
      return ServiceResult.rejected(unreadable(found));
    }
  }

  private SearchResult run(Topic topic, SearchRequest request, SearchPlan plan, boolean fromLeaders)
      throws IOException {
    TopicSearch search = new TopicSearch(plan.searches(), request.maxEvents(), MOST_NANOS);
    try {
      search.run();
    } catch (IOException e) {
      if (search.searched() == 0) {
        throw e;
      }
    }
    if (!search.events().isEmpty()) {
      traffic.add(topic.id(), search.events().size(), search.eventBytes());
    }
    long remaining = search.remaining();
    return new SearchResult(
        topic.name(),
        search.events(),
        search.searched(),
        remaining,
        remaining == 0
            ? Optional.empty()
            : Optional.of(
                new SearchCursor(topic.id(), request.filterCode(), plan.offsets()).encode()),
        search.damaged(),
        fromLeaders);
  }

  /** Returns the refusal for a topic of which a partition cannot be read now. */
  private ServiceError unreadable(TopicRef found) {
    Topic topic = found.topic();
    return DeletionChecks.cluster(directory, found.cluster())
        .or(() -> DeletionChecks.topic(found.cluster(), topic.id(), topic.name()))
        .orElseGet(() -> CoordinatorErrors.noLeader("a partition of topic " + topic.name()));
  }
}
