package io.ottla.broker.search;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.coordinate.ConsumerLookup;
import io.ottla.broker.coordinate.Deleted;
import io.ottla.broker.coordinate.GroupRefusals;
import io.ottla.broker.serve.DataGroup;
import io.ottla.broker.serve.TopicDirectory;
import io.ottla.broker.serve.TopicDirectory.TopicRef;
import io.ottla.broker.store.PartitionReader;
import io.ottla.broker.traffic.TopicTraffic;
import io.ottla.metadata.Topic;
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
  public Answer<SearchResult> search(SearchRequest request) {
    return directory
        .topic(request.cluster(), request.topic())
        .then(
            found -> {
              Optional<SearchCursor> cursor = request.cursor().flatMap(SearchCursor::decode);
              Optional<Refusal> refusal = refusal(found.topic(), request, cursor);
              return refusal.isPresent()
                  ? Answer.refused(refusal.get())
                  : search(found, request, cursor);
            });
  }

  private static Optional<Refusal> refusal(
      Topic topic, SearchRequest request, Optional<SearchCursor> cursor) {
    if (request.partition().isPresent()) {
      Optional<Refusal> outOfRange =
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
          Refusal.invalid("cursor", "the cursor is not from the answer to a search"));
    }
    if (!cursor.get().topicId().equals(topic.id())) {
      return Optional.of(
          Refusal.of(
                  RefusalCode.TOPIC_NOT_FOUND,
                  "the cursor is of another topic, or topic %s was made again: search anew"
                      .formatted(topic.name()))
              .inField("cursor"));
    }
    return cursor.get().filterCode() == request.filterCode()
            && isOfPartitions(cursor.get(), topic, request)
        ? Optional.empty()
        : Optional.of(
            Refusal.invalid("cursor", "the cursor is of a search with other filters: search anew"));
  }

  private static boolean isOfPartitions(SearchCursor cursor, Topic topic, SearchRequest request) {
    int each = SearchPlan.offsetsPerPartition(request.filter());
    int partitions = cursor.offsets().size() / each;
    return cursor.offsets().size() % each == 0
        && partitions >= 1
        && partitions <= (request.partition().isPresent() ? 1 : topic.partitions());
  }

  private Answer<SearchResult> search(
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
        return Answer.refused(unreadable(found));
      }
      partitions.add(new SearchedBatches.SearchedPartition(reader.get(), topic.id(), partition));
    }
    try {
      SearchPlan plan =
          cursor.isPresent()
              ? SearchPlan.resume(partitions, request.filter(), cursor.get().offsets())
              : SearchPlan.begin(partitions, request.filter());
      return Answer.ok(run(topic, request, plan, fromLeaders));
    } catch (IOException e) {
      return Answer.refused(unreadable(found));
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
  private Refusal unreadable(TopicRef found) {
    Topic topic = found.topic();
    return Deleted.cluster(directory, found.cluster())
        .or(() -> Deleted.topic(found.cluster(), topic.id(), topic.name()))
        .orElseGet(() -> GroupRefusals.noLeader("a partition of topic " + topic.name()));
  }
}
