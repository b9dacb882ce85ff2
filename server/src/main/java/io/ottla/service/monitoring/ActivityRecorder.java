package io.ottla.service.monitoring;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries.NodeQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.concurrent.Loop;
import io.ottla.platform.metrics.TopicTraffic;
import io.ottla.service.consumer.GroupLags;
import io.ottla.service.monitoring.history.ActivityHistory;
import io.ottla.service.monitoring.history.ClusterActivity;
import io.ottla.service.monitoring.history.GroupSample;
import io.ottla.service.monitoring.history.Interval;
import io.ottla.service.monitoring.history.TrafficSample;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Group;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Samples topic traffic and consumer group lag every ten seconds. Intervals are measured on the
 * monotonic clock, so wall clock adjustments do not affect them.
 *
 * <p>Only the controller records samples, querying the other nodes for their counters. If sampling
 * is late by a full interval or more, the affected intervals are left empty.
 *
 * <h2>Threads</h2>
 *
 * A dedicated thread takes the samples. It does no file I/O, and takes no lock that may be held
 * during a request or a state machine apply. Any thread may read the {@link #history}.
 */
public final class ActivityRecorder implements AutoCloseable {
  private static final long INTERVAL_NANOS = ActivityHistory.INTERVAL.toNanos();
  private static final int LOCAL_NODE = 0;

  private final TopicResolver resolver;
  private final BooleanSupplier isController;
  private final TopicTraffic publishedTraffic;
  private final TopicTraffic readTraffic;
  private final Clocks clocks;
  private final long startNanos;
  private final ActivityHistory history;
  private final ClusterSamples<Map<String, GroupSample>> groupSamples = new ClusterSamples<>();
  private final CountDownLatch closed = new CountDownLatch(1);

  /** Number of intervals that had elapsed at the last sample. Confined to the sampling thread. */
  private long completedIntervals;

  /**
   * The counters of each node at the end of the last interval, or null if there is no valid
   * baseline. Confined to the sampling thread.
   */
  private @Nullable Map<Integer, CounterSnapshot> previousSnapshots;

  /**
   * The recorder's time sources.
   *
   * @param nanos the monotonic clock, which measures intervals
   * @param wall the wall clock, which provides the timestamps in responses
   */
  public record Clocks(LongSupplier nanos, InstantSource wall) {}

  /**
   * A snapshot of a node's traffic counters, cumulative since process start.
   *
   * @param topics the counters of individually tracked topics
   * @param otherTopics the combined counters of all other topics
   */
  private record CounterSnapshot(
      long atNanos, Map<UUID, TrafficSample> topics, TrafficSample otherTopics) {
    TrafficSample ofTopic(UUID topic) {
      return topics.getOrDefault(topic, TrafficSample.ZERO);
    }
  }

  @JsonTypeName("traffic_counters")
  private record TrafficQuery() implements NodeQuery<CounterSnapshot> {}

  /**
   * Creates a recorder, which is inactive until {@link #start} is called.
   *
   * @param isController whether this node is currently the controller and should record
   * @param publishedTraffic the counters of published events
   * @param readTraffic the counters of events read by clients
   */
  public ActivityRecorder(
      TopicResolver resolver,
      BooleanSupplier isController,
      TopicTraffic publishedTraffic,
      TopicTraffic readTraffic,
      Clocks clocks) {
    this.resolver = resolver;
    this.isController = isController;
    this.publishedTraffic = publishedTraffic;
    this.readTraffic = readTraffic;
    this.clocks = clocks;
    this.history = new ActivityHistory(clocks.wall().millis());
    this.startNanos = clocks.nanos().getAsLong();
  }

  /**
   * Registers the handler for peer queries and starts the sampling thread, which runs until {@link
   * #close}.
   */
  public void start() {
    resolver.peerQueries().registerHandler(TrafficQuery.class, _ -> snapshotLocal());
    Loop.create(Thread.ofPlatform().daemon(), "activity", this::runOnce).start();
  }

  /** Returns the recorded history. */
  public ActivityHistory history() {
    return history;
  }

  private boolean runOnce() throws InterruptedException {
    sample();
    long nextNanos = startNanos + (completedIntervals + 1) * INTERVAL_NANOS;
    return !closed.await(nextNanos - clocks.nanos().getAsLong(), TimeUnit.NANOSECONDS);
  }

  /**
   * Records the interval that has just ended. If none has ended since the last sample, only
   * establishes a missing baseline.
   */
  void sample() {
    long elapsedIntervals = (clocks.nanos().getAsLong() - startNanos) / INTERVAL_NANOS;
    long missedIntervals = elapsedIntervals - completedIntervals - 1;
    if (missedIntervals < 0 && previousSnapshots != null) {
      return;
    }
    Map<Integer, CounterSnapshot> previous = previousSnapshots;
    previousSnapshots =
        null; // If anything below fails, the next sample starts from a new baseline.
    Optional<Map<Integer, CounterSnapshot>> current =
        isController.getAsBoolean() ? Optional.of(snapshotAllNodes()) : Optional.empty();
    Optional<Interval> interval =
        previous == null || missedIntervals > 0
            ? Optional.empty()
            : current.map(snapshot -> buildInterval(previous, snapshot));
    for (long i = 0; i < Math.min(missedIntervals, ActivityHistory.INTERVAL_COUNT); i++) {
      history.add(Optional.empty(), clocks.wall().millis());
    }
    if (missedIntervals >= 0) {
      history.add(interval, clocks.wall().millis());
    }
    completedIntervals = elapsedIntervals;
    previousSnapshots = current.orElse(null);
  }

  private Map<Integer, CounterSnapshot> snapshotAllNodes() {
    CounterSnapshot local = snapshotLocal();
    Map<Integer, CounterSnapshot> snapshots =
        new HashMap<>(resolver.peerQueries().queryAll(new TrafficQuery()));
    snapshots.put(LOCAL_NODE, local);
    return snapshots;
  }

  /** Sums the counter increases of the nodes that are present in both samples. */
  private static TrafficSample sumDeltas(
      Map<Integer, CounterSnapshot> earlier,
      Map<Integer, CounterSnapshot> current,
      Function<CounterSnapshot, TrafficSample> selector) {
    return current.keySet().stream()
        .filter(earlier::containsKey)
        .map(node -> selector.apply(current.get(node)).minus(selector.apply(earlier.get(node))))
        .reduce(TrafficSample.ZERO, TrafficSample::plus);
  }

  /**
   * Drops the counters of deleted topics, and takes a snapshot of this node's remaining counters.
   */
  private CounterSnapshot snapshotLocal() {
    publishedTraffic.retainTopics(this::topicExists);
    readTraffic.retainTopics(this::topicExists);
    Map<UUID, TrafficSample> topics = new HashMap<>();
    publishedTraffic.topics().forEach((id, counts) -> topics.put(id, ofPublished(counts)));
    readTraffic
        .topics()
        .forEach((id, counts) -> topics.merge(id, ofRead(counts), TrafficSample::plus));
    return new CounterSnapshot(
        clocks.nanos().getAsLong(),
        topics,
        ofPublished(publishedTraffic.others()).plus(ofRead(readTraffic.others())));
  }

  private boolean topicExists(UUID topic) {
    return resolver.clusters().stream()
        .anyMatch(cluster -> cluster.view().topic(topic).isPresent());
  }

  private static TrafficSample ofPublished(TopicTraffic.TrafficCounts counts) {
    return new TrafficSample(counts.events(), counts.bytes(), 0, 0);
  }

  private static TrafficSample ofRead(TopicTraffic.TrafficCounts counts) {
    return new TrafficSample(0, 0, counts.events(), counts.bytes());
  }

  private Interval buildInterval(
      Map<Integer, CounterSnapshot> earlier, Map<Integer, CounterSnapshot> current) {
    TrafficSample otherTopics = sumDeltas(earlier, current, CounterSnapshot::otherTopics);
    List<ServingCluster> clusters = resolver.clusters();
    boolean isComplete = otherTopics.equals(TrafficSample.ZERO);
    Optional<Interval> previous = history.snapshot().last();
    Map<UUID, ClusterActivity> activities = new HashMap<>();
    Set<UUID> trackedTopics = new HashSet<>();
    current.values().forEach(snapshot -> trackedTopics.addAll(snapshot.topics().keySet()));
    for (ServingCluster cluster : clusters) {
      Map<UUID, TrafficSample> topics = new HashMap<>();
      TrafficSample total = otherTopics;
      for (UUID topic : trackedTopics) {
        if (cluster.view().topic(topic).isEmpty()) {
          continue;
        }
        TrafficSample traffic = sumDeltas(earlier, current, snapshot -> snapshot.ofTopic(topic));
        if (!traffic.equals(TrafficSample.ZERO)) {
          topics.put(topic, traffic);
          total = total.plus(traffic);
        }
      }
      boolean isTotalKnown = isComplete || clusters.size() == 1;
      activities.put(
          cluster.id(),
          ClusterActivity.of(
              isTotalKnown ? Optional.of(total) : Optional.empty(),
              isComplete,
              topics,
              groupSamples.get(cluster, () -> sampleGroups(cluster)),
              previous.flatMap(interval -> interval.activityOf(cluster.id()))));
    }
    return new Interval(
        (current.get(LOCAL_NODE).atNanos - earlier.get(LOCAL_NODE).atNanos) / 1e9, activities);
  }

  private static Map<String, GroupSample> sampleGroups(ServingCluster cluster) {
    GroupLags groupLags = new GroupLags(cluster);
    Map<String, GroupSample> samples = new HashMap<>();
    for (Group group : NamedGroups.listAll(cluster)) {
      GroupLags.sum(groupLags.lagByTopic(group), groupLags.topicsOf(group))
          .ifPresent(lag -> samples.put(group.name(), sampleGroup(group, lag)));
    }
    return samples;
  }

  private static GroupSample sampleGroup(Group group, long lag) {
    long committed = 0;
    for (CommittedOffset offset : group.offsets().values()) {
      // Kafka clients can commit any number.
      committed += Math.clamp(offset.offset(), 0, Long.MAX_VALUE - committed);
    }
    return new GroupSample(lag, group.offsets().size(), committed);
  }

  /** Stops the sampling thread without interrupting a sample in progress. */
  @Override
  public void close() {
    closed.countDown();
  }
}
