package io.ottla.service.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.platform.metrics.TopicTraffic;
import io.ottla.service.monitoring.history.ClusterActivity;
import io.ottla.service.monitoring.history.Flow;
import io.ottla.service.monitoring.history.Interval;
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
  private static final long SECOND = 1_000_000_000;

  @TempDir static Path data;

  private static TestDeployment deployment;
  private static UUID liked;

  private final TopicTraffic published = new TopicTraffic();
  private final TopicTraffic read = new TopicTraffic();
  private final AtomicLong nanos = new AtomicLong(-5 * SECOND);
  private final AtomicLong wallMs = new AtomicLong(1_000_000);
  private final AtomicBoolean isLeading = new AtomicBoolean(true);
  private final ActivityRecorder recorder =
      new ActivityRecorder(
          deployment.deployment(),
          isLeading::get,
          published,
          read,
          new ActivityRecorder.Clocks(nanos::get, () -> Instant.ofEpochMilli(wallMs.get())));

  @BeforeAll
  static void open() throws IOException {
    deployment = TestDeployment.open(data);
    deployment.createCluster("c1", 1);
    liked = deployment.createTopic("liked", 2).topicId();
  }

  @AfterAll
  static void close() throws IOException {
    deployment.close();
  }

  @Test
  void eachIntervalHasOnlyItsOwnEvents() {
    published.add(liked, 100, 1_000);
    recorder.look();
    published.add(liked, 2, 20);
    read.add(liked, 3, 30);
    after(10);
    after(10);

    assertThat(last(2)).contains(new Flow(2, 20, 3, 30));
    assertThat(last(1)).contains(Flow.NONE);
    assertThat(last(3)).isEmpty();
  }

  @Test
  void anotherLookWithinAnIntervalRecordsNothing() {
    recorder.look();
    after(10);
    published.add(liked, 7, 70);
    after(9);
    after(1);

    assertThat(last(1)).contains(new Flow(7, 70, 0, 0));
    assertThat(last(2)).contains(Flow.NONE);
  }

  @Test
  void intervalsThatTheThreadMissedAreEmptyAndTheirEventsAreInNoOther() {
    recorder.look();
    after(10);
    published.add(liked, 7, 70);
    after(30);
    after(10);

    assertThat(last(1)).contains(Flow.NONE);
    assertThat(last(2)).isEmpty();
    assertThat(last(3)).isEmpty();
    assertThat(last(4)).isEmpty();
    assertThat(last(5)).contains(Flow.NONE);
  }

  @Test
  void aWallClockThatJumpsChangesNoInterval() {
    recorder.look();
    wallMs.addAndGet(-900_000_000);
    published.add(liked, 7, 70);
    after(10);

    assertThat(last(1)).contains(new Flow(7, 70, 0, 0));
    assertThat(recorder.lastHour().measured().untilMs()).isEqualTo(wallMs.get());
  }

  @Test
  void aNodeThatDoesNotLeadRecordsNothingUntilItHasLedForAnInterval() {
    isLeading.set(false);
    recorder.look();
    after(10);
    isLeading.set(true);
    after(10);
    published.add(liked, 7, 70);
    after(10);

    assertThat(last(3)).isEmpty();
    assertThat(last(2)).isEmpty();
    assertThat(last(1)).contains(new Flow(7, 70, 0, 0));
  }

  @Test
  void theCountsOfDeletedTopicsAreForgotten() {
    published.add(new UUID(7, 7), 1, 1);
    read.add(new UUID(7, 7), 1, 1);

    recorder.look();

    assertThat(published.topics()).isEmpty();
    assertThat(read.topics()).isEmpty();
  }

  @Test
  void whatTopicsWithoutCountsOfTheirOwnDidIsInTheSumOnly() {
    recorder.look();
    for (int i = 0; i < TopicTraffic.MAX_TOPICS; i++) {
      published.add(new UUID(8, i), 1, 1);
    }
    published.add(liked, 5, 50);

    after(10);

    assertThat(last(1)).isEmpty();
    assertThat(activity(1).flatMap(ClusterActivity::total)).contains(new Flow(5, 50, 0, 0));
  }

  @Test
  void summariesHaveTheRatesOfTheLastInterval() {
    var topics = new SummarizeTopics(deployment.deployment(), recorder.lastHour());
    recorder.look();
    assertThat(rate(topics)).isEmpty();
    published.add(liked, 100, 1_000);

    after(10);
    assertThat(rate(topics)).hasValue(10);
    published.add(liked, 165, 1_000);
    after(11);

    assertThat(rate(topics)).hasValue(15);
  }

  private static OptionalDouble rate(SummarizeTopics topics) {
    return TestDeployment.value(topics.all(Optional.of("c1"))).stream()
        .filter(summary -> summary.topic().id().equals(liked))
        .findFirst()
        .orElseThrow()
        .publishedPerSecond();
  }

  private void after(int seconds) {
    nanos.addAndGet(seconds * SECOND);
    recorder.look();
  }

  /** Returns what the topic did in the last interval (1), or in one before. */
  private Optional<Flow> last(int back) {
    return activity(back).flatMap(activity -> activity.ofTopic(liked));
  }

  private Optional<ClusterActivity> activity(int back) {
    var intervals = recorder.lastHour().measured().intervals();
    Optional<Interval> interval = intervals.get(intervals.size() - back);
    return interval.flatMap(
        one -> one.of(deployment.deployment().onlineClusters().getFirst().id()));
  }
}
