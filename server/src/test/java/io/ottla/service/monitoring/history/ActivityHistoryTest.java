package io.ottla.service.monitoring.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ActivityHistoryTest {
  private static final UUID CLUSTER = new UUID(0, 1);

  private final ActivityHistory history = new ActivityHistory(5);

  @Test
  void endsAtItsCreationBeforeTheFirstInterval() {
    assertThat(history.snapshot().untilMs()).isEqualTo(5);
    assertThat(history.snapshot().intervals()).hasSize(360).allMatch(Optional::isEmpty);
  }

  @Test
  void unrecordedIntervalsAreEmpty() {
    history.add(
        Optional.of(interval(Map.of(topicId(1), new TrafficSample(1, 2, 3, 4)), Map.of())), 10);
    history.add(Optional.empty(), 20);

    ActivityHistory.Snapshot snapshot = history.snapshot();

    assertThat(snapshot.untilMs()).isEqualTo(20);
    assertThat(snapshot.last()).isEmpty();
    assertThat(snapshot.intervals()).hasSize(360).filteredOn(Optional::isPresent).hasSize(1);
    assertThat(snapshot.intervals().get(358)).isPresent();
  }

  @Test
  void evictsIntervalAfterOneHour() {
    history.add(Optional.of(interval(Map.of(), Map.of())), 0);
    for (int i = 1; i < ActivityHistory.INTERVAL_COUNT; i++) {
      history.add(Optional.empty(), i);
    }
    assertThat(history.snapshot().intervals().getFirst()).isPresent();

    history.add(Optional.empty(), 400);

    assertThat(history.snapshot().intervals()).allMatch(Optional::isEmpty);
  }

  @Test
  void countsOfAnyMagnitudeRoundTrip() {
    Random random = new Random(7);
    Map<UUID, TrafficSample> topics = new HashMap<>();
    Map<String, GroupSample> groups = new HashMap<>();
    for (int i = 0; i < 300; i++) {
      topics.put(
          topicId(i),
          new TrafficSample(
              randomCount(random), randomCount(random), randomCount(random), randomCount(random)));
      groups.put(
          "g" + i, new GroupSample(randomCount(random), randomCount(random), randomCount(random)));
    }

    ClusterActivity activity = interval(topics, groups).activityOf(CLUSTER).orElseThrow();

    topics.forEach((id, sample) -> assertThat(activity.ofTopic(id)).contains(sample));
    groups.forEach((group, sample) -> assertThat(activity.ofGroup(group)).hasValue(sample));
    assertThat(activity.ofTopics(_ -> true))
        .isEqualTo(topics.values().stream().reduce(TrafficSample::plus));
    assertThat(activity.ofTopic(topicId(300))).contains(TrafficSample.ZERO);
    assertThat(activity.lag("nobody")).isEmpty();
  }

  @Test
  void progressOfAGroupIsUnknownAfterARewindOrAFirstCommit() {
    var earlier = new GroupSample(9, 2, 100);

    assertThat(new GroupSample(4, 2, 130).committedSince(earlier)).contains(30L);
    assertThat(new GroupSample(99, 2, 10).committedSince(earlier)).isEmpty();
    assertThat(new GroupSample(4, 3, 5000).committedSince(earlier)).isEmpty();
  }

  /** Returns a random number of at most 53 bits, so that sums do not overflow a long. */
  private static long randomCount(Random random) {
    return random.nextLong() >>> (11 + random.nextInt(53));
  }

  @Test
  void dropsOldestDetailsToBoundMemoryWithManyBusyTopics() {
    Map<UUID, TrafficSample> topics = new HashMap<>();
    for (int i = 0; i < 1_000; i++) {
      topics.put(topicId(i), new TrafficSample(50_000, 50_000_000, 50_000, 50_000_000));
    }
    for (int i = 0; i < ActivityHistory.INTERVAL_COUNT; i++) {
      history.add(Optional.of(interval(topics, Map.of("g", new GroupSample(7, 1, 1)))), i);
    }

    List<ClusterActivity> activities =
        history.snapshot().intervals().stream()
            .map(interval -> interval.orElseThrow().activityOf(CLUSTER).orElseThrow())
            .toList();

    assertThat(activities.stream().mapToLong(ClusterActivity::detailBytes).sum())
        .isBetween(ActivityHistory.MAX_DETAIL_BYTES / 2L, (long) ActivityHistory.MAX_DETAIL_BYTES);
    assertThat(activities).isNotEmpty().allMatch(activity -> activity.total().isPresent());
    assertThat(activities.getFirst().ofTopic(topicId(1))).isEmpty();
    assertThat(activities.getFirst().ofTopics(_ -> true)).isEmpty();
    assertThat(activities.getFirst().lag("g")).isEmpty();
    assertThat(activities.subList(260, 360))
        .allMatch(
            activity -> activity.ofTopic(topicId(1)).equals(Optional.of(topics.get(topicId(1)))));
  }

  private Interval interval(Map<UUID, TrafficSample> topics, Map<String, GroupSample> groups) {
    Optional<ClusterActivity> previous =
        history.snapshot().last().flatMap(interval -> interval.activityOf(CLUSTER));
    return new Interval(
        10,
        Map.of(
            CLUSTER,
            ClusterActivity.of(
                Optional.of(
                    topics.values().stream().reduce(TrafficSample.ZERO, TrafficSample::plus)),
                true,
                topics,
                groups,
                previous)));
  }

  private static UUID topicId(long number) {
    return new UUID(1, number);
  }
}
