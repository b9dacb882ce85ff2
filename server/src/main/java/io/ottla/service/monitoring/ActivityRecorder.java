package io.ottla.service.monitoring;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries.NodeQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.concurrent.Loop;
import io.ottla.platform.metrics.TopicTraffic;
import io.ottla.service.consumer.GroupLags;
import io.ottla.service.monitoring.history.ClusterActivity;
import io.ottla.service.monitoring.history.Flow;
import io.ottla.service.monitoring.history.Interval;
import io.ottla.service.monitoring.history.LastHour;
import io.ottla.state.group.model.Group;
import io.ottla.state.metadata.Topic;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Records the traffic of topics and the lags of consumer groups, every ten seconds. The intervals
 * follow the monotonic clock, so a change of the wall clock has no effect on them.
 *
 * <p>Only the leading node of a deployment records. It asks the others for their counts. Nothing is
 * recorded either if this thread comes too late by a whole interval.
 *
 * <h2>Threads</h2>
 *
 * A thread of its own looks at the counts. It reads no file, and waits for no lock that a request
 * or an apply may hold. Any thread may read the {@link #lastHour}.
 */
public final class ActivityRecorder implements AutoCloseable {
  private static final long INTERVAL_NANOS = LastHour.INTERVAL.toNanos();
  private static final int HERE = 0;

  private final TopicDirectory directory;
  private final BooleanSupplier isLeading;
  private final TopicTraffic published;
  private final TopicTraffic read;
  private final Clocks clocks;
  private final long startNanos;
  private final LastHour lastHour = new LastHour();
  private final CountDownLatch closed = new CountDownLatch(1);

  /** The number of intervals that had ended at the last look. Used only by the thread. */
  private long ended;

  /**
   * The counts of each node at the end of the last interval; null if they do not count. As above.
   */
  private @Nullable Map<Integer, Counted> before;

  /**
   * The clocks.
   *
   * @param nanos the monotonic clock
   * @param wall the clock that answers use
   */
  public record Clocks(LongSupplier nanos, InstantSource wall) {}

  /**
   * All counts since the start of the process, at one moment.
   *
   * @param topics the counts of the topics that have their own
   * @param others the counts of all other topics together
   */
  private record Counted(long atNanos, Map<UUID, Flow> topics, Flow others) {
    Flow ofTopic(UUID topic) {
      return topics.getOrDefault(topic, Flow.NONE);
    }
  }

  @JsonTypeName("traffic_counters")
  private record CountTraffic() implements NodeQuery<Counted> {}

  /**
   * Creates a recorder; the caller starts it.
   *
   * @param isLeading whether this node records now
   * @param published the counts of published events
   * @param read the counts of read events
   */
  public ActivityRecorder(
      TopicDirectory directory,
      BooleanSupplier isLeading,
      TopicTraffic published,
      TopicTraffic read,
      Clocks clocks) {
    this.directory = directory;
    this.isLeading = isLeading;
    this.published = published;
    this.read = read;
    this.clocks = clocks;
    this.startNanos = clocks.nanos().getAsLong();
  }

  /** Starts the thread, which runs until the recorder is closed. */
  public void start() {
    directory.peerQueries().registerHandler(CountTraffic.class, _ -> count());
    Loop.create(Thread.ofPlatform().daemon(), "activity", this::turn).start();
  }

  /** Returns what was recorded. */
  public LastHour lastHour() {
    return lastHour;
  }

  private boolean turn() throws InterruptedException {
    look();
    long nextNanos = startNanos + (ended + 1) * INTERVAL_NANOS;
    return !closed.await(nextNanos - clocks.nanos().getAsLong(), TimeUnit.NANOSECONDS);
  }

  /**
   * Records the interval that has just ended. Does nothing if none has ended since the last look.
   */
  void look() {
    long endedNow = (clocks.nanos().getAsLong() - startNanos) / INTERVAL_NANOS;
    long missed = endedNow - ended - 1;
    if (missed < 0 && before != null) {
      return;
    }
    Map<Integer, Counted> last = before;
    before = null; // if anything fails below, the next look begins anew
    Optional<Map<Integer, Counted>> now =
        isLeading.getAsBoolean() ? Optional.of(countAll()) : Optional.empty();
    Optional<Interval> interval =
        last == null || missed > 0 ? Optional.empty() : now.map(counted -> since(last, counted));
    for (long i = 0; i < Math.min(missed, LastHour.INTERVALS); i++) {
      lastHour.add(Optional.empty(), clocks.wall().millis());
    }
    if (missed >= 0) {
      lastHour.add(interval, clocks.wall().millis());
    }
    ended = endedNow;
    before = now.orElse(null);
  }

  private Map<Integer, Counted> countAll() {
    Counted here = count();
    Map<Integer, Counted> all = new HashMap<>(directory.peerQueries().queryAll(new CountTraffic()));
    all.put(HERE, here);
    return all;
  }

  /** Sums what has grown on the nodes that answered both times. */
  private static Flow grown(
      Map<Integer, Counted> earlier, Map<Integer, Counted> now, Function<Counted, Flow> part) {
    return now.keySet().stream()
        .filter(earlier::containsKey)
        .map(node -> part.apply(now.get(node)).since(part.apply(earlier.get(node))))
        .reduce(Flow.NONE, Flow::plus);
  }

  /** Counts everything, and forgets the counts of deleted topics. */
  private Counted count() {
    published.retainTopics(this::exists);
    read.retainTopics(this::exists);
    Map<UUID, Flow> topics = new HashMap<>();
    published.topics().forEach((id, counts) -> topics.put(id, ofPublished(counts)));
    read.topics().forEach((id, counts) -> topics.merge(id, ofRead(counts), Flow::plus));
    return new Counted(
        clocks.nanos().getAsLong(),
        topics,
        ofPublished(published.others()).plus(ofRead(read.others())));
  }

  private boolean exists(UUID topic) {
    return directory.clusters().stream().anyMatch(one -> one.view().topic(topic).isPresent());
  }

  private static Flow ofPublished(TopicTraffic.TrafficCounts counts) {
    return new Flow(counts.events(), counts.bytes(), 0, 0);
  }

  private static Flow ofRead(TopicTraffic.TrafficCounts counts) {
    return new Flow(0, 0, counts.events(), counts.bytes());
  }

  private Interval since(Map<Integer, Counted> earlier, Map<Integer, Counted> now) {
    Flow others = grown(earlier, now, Counted::others);
    List<ServingCluster> clusters = directory.clusters();
    boolean isWhole = others.equals(Flow.NONE);
    Optional<Interval> previous = lastHour.measured().last();
    Map<UUID, ClusterActivity> activities = new HashMap<>();
    for (ServingCluster cluster : clusters) {
      Map<UUID, Flow> topics = new HashMap<>();
      Flow total = others;
      for (Topic topic : cluster.view().topics()) {
        Flow flow = grown(earlier, now, counted -> counted.ofTopic(topic.id()));
        if (!flow.equals(Flow.NONE)) {
          topics.put(topic.id(), flow);
          total = total.plus(flow);
        }
      }
      boolean isKnown = isWhole || clusters.size() == 1;
      activities.put(
          cluster.id(),
          ClusterActivity.of(
              isKnown ? Optional.of(total) : Optional.empty(),
              isWhole,
              topics,
              lags(cluster),
              previous.flatMap(one -> one.of(cluster.id()))));
    }
    return new Interval((now.get(HERE).atNanos - earlier.get(HERE).atNanos) / 1e9, activities);
  }

  private static Map<String, Long> lags(ServingCluster cluster) {
    GroupLags known = new GroupLags(cluster);
    Map<String, Long> lags = new HashMap<>();
    for (Group group : NamedGroups.of(cluster)) {
      GroupLags.sum(known.of(group).values()).ifPresent(lag -> lags.put(group.name(), lag));
    }
    return lags;
  }

  /** Ends the thread; a look that is under way continues. */
  @Override
  public void close() {
    closed.countDown();
  }
}
