package io.ottla.service.consumer.poll;

import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.PartitionWaiters.Waiter;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.service.consumer.poll.PollResult.NamedPartition;
import io.ottla.service.consumer.poll.PollResult.PartitionRecords;
import io.ottla.service.consumer.poll.PollResult.Skipped;
import io.ottla.service.consumer.poll.PollTopic.TopicEvents;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.service.fetch.ReadResolver;
import io.ottla.service.fetch.ReadResolver.ReadableTopic;
import io.ottla.service.fetch.StartOffsets;
import io.ottla.service.fetch.reader.BatchReader;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.fetch.reader.ScanSummary;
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
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads all partitions of a topic sequentially, without a consumer. A partition without a position,
 * such as a new one, is read from its start. A read by key uses a {@link KeyFetcher}.
 *
 * <p>If the filter requires an equality, the tailer is woken by a {@link TopicWatcher}, and only
 * for events that may match. It still evaluates the filter on every event that it returns.
 *
 * <p>Not thread-safe, except that any thread may call {@link #cancel}.
 */
public final class TopicTailer implements AutoCloseable {
  private static final long RETRY_BACKOFF_NANOS = Duration.ofMillis(250).toNanos();

  private final ReadResolver resolver;
  private final ReadableTopic source;
  private final ServingCluster cluster;
  private final ReadLimits limits;
  private final TopicWatchers watchers;
  private final boolean usesWatcher;

  /** Null unless the request has a key. */
  private final @Nullable KeyFetcher keyFetcher;

  private final KeyOrder order;

  /** The exclusive end of each partition. Empty unless the read is bounded and goes forwards. */
  private final Map<TopicPartition, Long> endOffsets = new HashMap<>();

  private PollFetcher fetcher;
  private List<TopicPartition> partitions = List.of();
  private TopicWatcher.@Nullable Subscriber subscriber;
  private volatile Waiter waiter;
  private volatile boolean cancelled;

  TopicTailer(
      ReadResolver resolver,
      ReadableTopic source,
      PollFetcher fetcher,
      PollTopic.TopicRequest request,
      TopicWatchers watchers,
      BatchReader batchReader) {
    this.resolver = resolver;
    this.source = source;
    this.cluster = source.cluster();
    this.fetcher = fetcher;
    this.limits = request.limits();
    this.watchers = watchers;
    this.order = request.order();
    this.keyFetcher =
        source.filter().key().isPresent() ? new KeyFetcher(cluster, batchReader, order) : null;
    this.usesWatcher = !source.filter().requiredEqualities().isEmpty();
    if (request.until().isPresent() && order == KeyOrder.OLDEST) {
      LeaderRetry.run(cluster, () -> resolveEnds(request.until().get()));
    }
    this.waiter = cluster.waiters().register(List.of());
  }

  private void resolveEnds(StartFrom until) {
    for (int number = 0; number < source.topic().partitions(); number++) {
      var partition = new TopicPartition(source.topic().id(), number);
      OptionalLong end =
          fetcher
              .leader(partition)
              .map(leader ->
                  StartOffsets.resolveEnd(
                      leader, partition.topicId(), partition.partition(), until))
              .orElse(OptionalLong.empty());
      endOffsets.put(
          partition,
          end.orElseThrow(() -> CoordinatorErrors.unreadable(cluster, partition).exception()));
    }
  }

  /**
   * Returns the member id in the cursors of topic reads. It differs from all consumer ids, which
   * start at 1.
   */
  static String memberId(KeyOrder order) {
    return order == KeyOrder.OLDEST ? "0" : "-1";
  }

  /**
   * Reads the next events, up to the request's limits. Blocks until an event matches, {@code
   * maxWait} expires, the scan limit is reached or {@link #cancel} is called. A partition without a
   * leader does not fail the read, and keeps its position, unless the read is by key.
   */
  public TopicEvents next(Duration maxWait) throws InterruptedException {
    return deliver(awaitRecords(maxWait));
  }

  private List<PartitionRecords> awaitRecords(Duration maxWait) throws InterruptedException {
    long startNanos = System.nanoTime();
    while (true) {
      resolver.checkDeleted(cluster, source.topic());
      trackNewPartitions();
      resolveMissingPositions();
      skipNonCandidates();
      List<PartitionRecords> records = fetch();
      long remainingNanos = maxWait.toNanos() - (System.nanoTime() - startNanos);
      if (fetcher.hasResult() || isComplete() || cancelled || remainingNanos <= 0) {
        return records;
      }
      waiter.await(
          prepareWakeup() ? remainingNanos : Math.min(remainingNanos, RETRY_BACKOFF_NANOS));
    }
  }

  /**
   * Like {@link #next}, for the only read of a poll. An empty page means that the topic has no more
   * events, so it waits for an election, and fails if a partition remains unavailable.
   *
   * <p>A long poll reads before it registers for wakeups, because a registration makes this node
   * request change notices from remote leaders.
   */
  TopicEvents poll() throws InterruptedException {
    long startNanos = System.nanoTime();
    if (cluster.isMultiNode()
        && keyFetcher == null
        && endOffsets.isEmpty()
        && !limits.maxWait().isZero()
        && fetcher.positions().size() >= source.topic().partitions()
        && fetcher.fetchPaced(limits)) {
      return deliver(fetchedRecords());
    }
    List<PartitionRecords> records =
        awaitRecords(limits.maxWait().minusNanos(System.nanoTime() - startNanos));
    while (!cancelled
        && fetcher.unreadError(partitions).isPresent()
        && System.nanoTime() - startNanos < cluster.leaderTimeout().toNanos()) {
      backOff();
      records = awaitRecords(Duration.ZERO);
    }
    fetcher.failIfUnread(partitions);
    return deliver(records);
  }

  /** Blocks for the retry backoff, or until the next wakeup. */
  public void backOff() throws InterruptedException {
    waiter.await(RETRY_BACKOFF_NANOS);
  }

  /** Returns whether a bounded read has reached its end, or a backward read the oldest event. */
  public boolean isComplete() {
    if (endOffsets.isEmpty()) {
      return keyFetcher != null && keyFetcher.isComplete();
    }
    // Only a read finds out that a position is past the end because the log was truncated.
    return !partitions.isEmpty()
        && endOffsets.entrySet().stream()
            .allMatch(end -> fetcher.positions().getOrDefault(end.getKey(), -1L) >= end.getValue());
  }

  private List<PartitionRecords> fetch() {
    if (keyFetcher != null) {
      return keyFetcher.fetch(fetcher, currentTopic());
    }
    var _ = fetcher.fetch();
    return fetchedRecords();
  }

  private List<PartitionRecords> fetchedRecords() {
    return fetcher.runs().entrySet().stream()
        .map(runs ->
            new PartitionRecords(source.topic(), runs.getKey().partition(), runs.getValue()))
        .toList();
  }

  private Topic currentTopic() {
    return cluster.view().topic(source.topic().id()).orElse(source.topic());
  }

  private void trackNewPartitions() {
    UUID topicId = source.topic().id();
    int count = currentTopic().partitions();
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
    StartOffsets.resolve(cluster, starts).forEach(fetcher::addPartition);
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

  private TopicEvents deliver(List<PartitionRecords> records) {
    PollFetcher completed = fetcher;
    fetcher = completed.nextFetcher(limits, completed.positions().keySet());
    if (completed.error().isPresent()) {
      throw completed.error().get().exception();
    }
    Topic topic = source.topic();
    List<Skipped> skipped = new ArrayList<>();
    completed
        .skipped()
        .forEach((partition, gap) ->
            skipped.add(
                new Skipped(
                    new NamedPartition(topic.name(), partition.partition()),
                    gap.fromOffset(),
                    gap.toOffset())));
    Cursor cursor = cursorAfter(completed);
    List<TopicPartition> partitionOrder =
        records.stream().map(run -> new TopicPartition(topic.id(), run.partition())).toList();
    EventIds forward = new EventCursors(cursor, completed, partitionOrder);
    EventIds ids = order == KeyOrder.OLDEST ? forward : new BackwardIds(forward);
    ScanSummary scan = completed.scanSummary();
    return new TopicEvents(
        cluster.name(),
        topic.name(),
        records,
        cursor,
        ids,
        skipped,
        endOffsets.isEmpty() ? scan : new ScanSummary(scan.errors(), !isComplete()),
        !endOffsets.isEmpty(),
        completed.isFull());
  }

  /** A backward read continues before an event, and not after it. */
  private record BackwardIds(EventIds forward) implements EventIds {
    @Override
    public byte[] start() {
      return forward.start();
    }

    @Override
    public byte[] after(int index, long nextOffset) {
      return forward.after(index, nextOffset - 1);
    }
  }

  private Cursor cursorAfter(PollFetcher completed) {
    SortedMap<TopicPartition, Cursor.CursorPosition> positions = new TreeMap<>();
    completed
        .positions()
        .forEach((partition, offset) ->
            positions.put(
                partition, new Cursor.CursorPosition(0, offset, completed.leaderEpoch(partition))));
    return new Cursor(memberId(order), 0, positions, CursorInput.NONE);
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
