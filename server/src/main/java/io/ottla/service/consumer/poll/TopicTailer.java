package io.ottla.service.consumer.poll;

import io.ottla.cluster.api.PartitionWaiters.Waiter;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.poll.PollEvents.PollResult.NamedPartition;
import io.ottla.service.consumer.poll.PollEvents.PollResult.PartitionRecords;
import io.ottla.service.consumer.poll.PollEvents.PollResult.Skipped;
import io.ottla.service.consumer.poll.PollTopic.TopicEvents;
import io.ottla.service.fetch.ReadResolver;
import io.ottla.service.fetch.ReadResolver.ReadableTopic;
import io.ottla.service.fetch.StartOffsets;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.cursor.CursorInput;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads all partitions of a topic sequentially, without a consumer. A partition without a position,
 * such as a new one, is read from its start.
 *
 * <p>If the filter requires an equality, the tailer is woken by a {@link TopicWatcher}, and only
 * for events that may match. It still evaluates the filter on every event that it returns.
 *
 * <p>Not thread-safe, except that any thread may call {@link #cancel}.
 */
public final class TopicTailer implements AutoCloseable {
  /** The member id in the cursors of topic reads. Consumer ids start at 1. */
  static final String NO_MEMBER = "0";

  private static final long RETRY_BACKOFF_NANOS = Duration.ofMillis(250).toNanos();

  private final ReadResolver resolver;
  private final ReadableTopic source;
  private final ServingCluster cluster;
  private final ReadLimits limits;
  private final TopicWatchers watchers;
  private final boolean usesWatcher;

  private PollFetcher fetcher;
  private List<TopicPartition> partitions = List.of();
  private TopicWatcher.@Nullable Subscriber subscriber;
  private volatile Waiter waiter;
  private volatile boolean cancelled;

  TopicTailer(
      ReadResolver resolver,
      ReadableTopic source,
      PollFetcher fetcher,
      ReadLimits limits,
      TopicWatchers watchers) {
    this.resolver = resolver;
    this.source = source;
    this.cluster = source.cluster();
    this.fetcher = fetcher;
    this.limits = limits;
    this.watchers = watchers;
    this.usesWatcher = !source.filter().requiredEqualities().isEmpty();
    this.waiter = cluster.waiters().register(List.of());
  }

  /**
   * Reads the next events, up to the request's limits. Blocks until an event matches, {@code
   * maxWait} expires, the scan limit is reached or {@link #cancel} is called. A partition without a
   * leader does not fail the read, and keeps its position.
   */
  public ServiceResult<TopicEvents> next(Duration maxWait) throws InterruptedException {
    long startNanos = System.nanoTime();
    while (true) {
      Optional<ServiceError> deletionError = resolver.checkDeleted(cluster, source.topic());
      if (deletionError.isPresent()) {
        return ServiceResult.rejected(deletionError.get());
      }
      trackNewPartitions();
      resolveMissingPositions();
      skipNonCandidates();
      boolean hasResult = fetcher.fetch();
      long remainingNanos = maxWait.toNanos() - (System.nanoTime() - startNanos);
      if (hasResult || cancelled || remainingNanos <= 0) {
        return deliver();
      }
      waiter.await(
          prepareWakeup() ? remainingNanos : Math.min(remainingNanos, RETRY_BACKOFF_NANOS));
    }
  }

  /**
   * Like {@link #next}, for the only read of a poll. A long poll reads before it registers for
   * wakeups, because a registration makes this node request change notices from remote leaders.
   */
  ServiceResult<TopicEvents> poll() throws InterruptedException {
    if (!cluster.isMultiNode()
        || limits.maxWait().isZero()
        || fetcher.positions().size() < source.topic().partitions()) {
      return next(limits.maxWait());
    }
    long startNanos = System.nanoTime();
    return fetcher.fetchPaced(limits)
        ? deliver()
        : next(limits.maxWait().minusNanos(System.nanoTime() - startNanos));
  }

  private void trackNewPartitions() {
    UUID topicId = source.topic().id();
    int count = cluster.view().topic(topicId).orElse(source.topic()).partitions();
    if (count <= partitions.size()) {
      return;
    }
    partitions =
        IntStream.range(0, count)
            .mapToObj(partition -> new TopicPartition(topicId, partition))
            .toList();
    unsubscribe();
    if (!usesWatcher) {
      Waiter previous = waiter;
      waiter =
          cluster
              .waiters()
              .register(
                  IntStream.range(0, count)
                      .mapToObj(partition -> new PartitionId(topicId, partition))
                      .toList());
      previous.close();
      waiter.wake(); // The topic may have changed again before the registration.
    }
  }

  private void resolveMissingPositions() {
    if (hasAllPositions()) {
      return;
    }
    Map<TopicPartition, StartFrom> starts = new HashMap<>();
    partitions.forEach(partition -> starts.put(partition, StartFrom.EARLIEST));
    starts.keySet().removeAll(fetcher.positions().keySet());
    StartOffsets.resolve(cluster, starts)
        .toOptional()
        .orElse(Map.of())
        .forEach(fetcher::addPartition);
  }

  private boolean hasAllPositions() {
    return fetcher.positions().keySet().containsAll(partitions);
  }

  /** Returns the positions by partition number. */
  private long[] offsets() {
    return partitions.stream().mapToLong(fetcher.positions()::get).toArray();
  }

  private void skipNonCandidates() {
    if (subscriber != null) {
      long[] offsets = subscriber.skipNonCandidates(offsets());
      partitions.forEach(partition -> fetcher.advanceTo(partition, offsets[partition.partition()]));
    }
  }

  /**
   * Returns whether a wakeup is certain when there is more to read. Otherwise the caller retries.
   */
  private boolean prepareWakeup() {
    if (!hasAllPositions()) {
      return false;
    }
    if (!usesWatcher) {
      return true;
    }
    if (subscriber == null) {
      subscriber = watchers.subscribe(source, offsets(), waiter);
      waiter.wake(); // Events may have arrived before the subscription.
    }
    if (!subscriber.isActive()) {
      unsubscribe();
      return false;
    }
    return subscriber.hasReadAllCandidates(offsets());
  }

  private ServiceResult<TopicEvents> deliver() {
    PollFetcher completed = fetcher;
    fetcher = completed.nextFetcher(limits, completed.positions().keySet());
    if (completed.error().isPresent()) {
      return ServiceResult.rejected(completed.error().get());
    }
    Topic topic = source.topic();
    List<PartitionRecords> records = new ArrayList<>();
    completed
        .runs()
        .forEach(
            (partition, runs) ->
                records.add(new PartitionRecords(topic, partition.partition(), runs)));
    List<Skipped> skipped = new ArrayList<>();
    completed
        .skipped()
        .forEach(
            (partition, gap) ->
                skipped.add(
                    new Skipped(
                        new NamedPartition(topic.name(), partition.partition()),
                        gap.fromOffset(),
                        gap.toOffset())));
    Cursor cursor = cursorAfter(completed);
    var ids = new EventCursors(cursor, completed, List.copyOf(completed.runs().keySet()));
    return ServiceResult.ok(
        new TopicEvents(
            cluster.name(),
            topic.name(),
            records,
            cursor,
            ids,
            skipped,
            completed.scanSummary(),
            completed.isFull()));
  }

  private static Cursor cursorAfter(PollFetcher completed) {
    SortedMap<TopicPartition, Cursor.CursorPosition> positions = new TreeMap<>();
    completed
        .positions()
        .forEach(
            (partition, offset) ->
                positions.put(
                    partition,
                    new Cursor.CursorPosition(0, offset, completed.leaderEpoch(partition))));
    return new Cursor(NO_MEMBER, 0, positions, CursorInput.NONE);
  }

  /** Stops the current read, and all later reads, from waiting for events. */
  public void cancel() {
    cancelled = true;
    waiter.wake();
  }

  private void unsubscribe() {
    if (subscriber != null) {
      subscriber.close();
      subscriber = null;
    }
  }

  /** Returns the name of the cluster that is read. */
  public String cluster() {
    return cluster.name();
  }

  @Override
  public void close() {
    unsubscribe();
    waiter.close();
  }
}
