package io.ottla.service.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.platform.metrics.TopicTraffic;
import io.ottla.service.monitoring.history.ClusterActivity;
import io.ottla.service.monitoring.history.Interval;
import io.ottla.service.monitoring.history.TrafficSample;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ActivityRecorderTest {
  private static final long NANOS_PER_SECOND = 1_000_000_000;

  @TempDir static Path dataDir;

  private static TestDeployment deployment;
  private static UUID topicId;

  private final TopicTraffic published = new TopicTraffic();
  private final TopicTraffic read = new TopicTraffic();
  private final AtomicLong nanos = new AtomicLong(-5 * NANOS_PER_SECOND);
  private final AtomicLong wallMs = new AtomicLong(1_000_000);
  private final AtomicBoolean isController = new AtomicBoolean(true);
  private final ActivityRecorder recorder =
      new ActivityRecorder(
          deployment.deployment(),
          isController::get,
          published,
          read,
          new ActivityRecorder.Clocks(nanos::get, () -> Instant.ofEpochMilli(wallMs.get())));

  @BeforeAll
  static void open() throws IOException {
    deployment = TestDeployment.open(dataDir);
    deployment.createCluster("c1", 1);
    topicId = deployment.createTopic("liked", 2).topicId();
  }

  @AfterAll
  static void close() throws IOException {
    deployment.close();
  }

  @Test
  void intervalCountsOnlyItsOwnEvents() {
    published.add(topicId, 100, 1_000);
    recorder.sample();
    published.add(topicId, 2, 20);
    read.add(topicId, 3, 30);
    advanceAndRecord(10);
    advanceAndRecord(10);

    assertThat(topicTraffic(2)).contains(new TrafficSample(2, 20, 3, 30));
    assertThat(topicTraffic(1)).contains(TrafficSample.ZERO);
    assertThat(topicTraffic(3)).isEmpty();
  }

  @Test
  void recordsNothingUntilIntervalEnds() {
    recorder.sample();
    advanceAndRecord(10);
    published.add(topicId, 7, 70);
    advanceAndRecord(9);
    advanceAndRecord(1);

    assertThat(topicTraffic(1)).contains(new TrafficSample(7, 70, 0, 0));
    assertThat(topicTraffic(2)).contains(TrafficSample.ZERO);
  }

  @Test
  void missedIntervalsAreEmptyAndTheirEventsAreDiscarded() {
    recorder.sample();
    advanceAndRecord(10);
    published.add(topicId, 7, 70);
    advanceAndRecord(30);
    advanceAndRecord(10);

    assertThat(topicTraffic(1)).contains(TrafficSample.ZERO);
    assertThat(topicTraffic(2)).isEmpty();
    assertThat(topicTraffic(3)).isEmpty();
    assertThat(topicTraffic(4)).isEmpty();
    assertThat(topicTraffic(5)).contains(TrafficSample.ZERO);
  }

  @Test
  void wallClockJumpDoesNotAffectIntervals() {
    recorder.sample();
    wallMs.addAndGet(-900_000_000);
    published.add(topicId, 7, 70);
    advanceAndRecord(10);

    assertThat(topicTraffic(1)).contains(new TrafficSample(7, 70, 0, 0));
    assertThat(recorder.history().snapshot().untilMs()).isEqualTo(wallMs.get());
  }

  @Test
  void recordsOnlyAfterNodeHasBeenControllerForFullInterval() {
    isController.set(false);
    recorder.sample();
    advanceAndRecord(10);
    isController.set(true);
    advanceAndRecord(10);
    published.add(topicId, 7, 70);
    advanceAndRecord(10);

    assertThat(topicTraffic(3)).isEmpty();
    assertThat(topicTraffic(2)).isEmpty();
    assertThat(topicTraffic(1)).contains(new TrafficSample(7, 70, 0, 0));
  }

  @Test
  void removesCountersOfDeletedTopics() {
    published.add(new UUID(7, 7), 1, 1);
    read.add(new UUID(7, 7), 1, 1);

    recorder.sample();

    assertThat(published.topics()).isEmpty();
    assertThat(read.topics()).isEmpty();
  }

  @Test
  void topicsBeyondCounterLimitAppearOnlyInTotal() {
    recorder.sample();
    for (int i = 0; i < TopicTraffic.MAX_TOPICS; i++) {
      published.add(new UUID(8, i), 1, 1);
    }
    published.add(topicId, 5, 50);

    advanceAndRecord(10);

    assertThat(topicTraffic(1)).isEmpty();
    assertThat(activity(1).flatMap(ClusterActivity::total))
        .contains(new TrafficSample(5, 50, 0, 0));
  }

  @Test
  void topicSummariesReportRatesOfLastInterval() {
    var summaries = new SummarizeTopics(deployment.deployment(), recorder.history());
    recorder.sample();
    assertThat(publishRate(summaries)).isEmpty();
    published.add(topicId, 100, 1_000);

    advanceAndRecord(10);
    assertThat(publishRate(summaries)).hasValue(10);
    published.add(topicId, 165, 1_000);
    advanceAndRecord(11);

    assertThat(publishRate(summaries)).hasValue(15);
  }

  private static OptionalDouble publishRate(SummarizeTopics summaries) {
    return summaries.list(Optional.of("c1")).stream()
        .filter(summary -> summary.topic().id().equals(topicId))
        .findFirst()
        .orElseThrow()
        .publishedPerSecond();
  }

  private void advanceAndRecord(int seconds) {
    nanos.addAndGet(seconds * NANOS_PER_SECOND);
    recorder.sample();
  }

  /**
   * Returns the topic's traffic in a past interval, or empty if it was not recorded.
   *
   * @param intervalsAgo 1 for the most recent interval
   */
  private Optional<TrafficSample> topicTraffic(int intervalsAgo) {
    return activity(intervalsAgo).flatMap(activity -> activity.ofTopic(topicId));
  }

  private Optional<ClusterActivity> activity(int intervalsAgo) {
    var intervals = recorder.history().snapshot().intervals();
    Optional<Interval> interval = intervals.get(intervals.size() - intervalsAgo);
    return interval.flatMap(
        recorded -> recorded.activityOf(deployment.deployment().onlineClusters().getFirst().id()));
  }
}
