package io.ottla.service.monitoring.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class LastHourTest {
  private static final UUID CLUSTER = new UUID(0, 1);

  private final LastHour hour = new LastHour();

  @Test
  void whatWasNotMeasuredIsEmpty() {
    hour.add(Optional.of(interval(Map.of(topic(1), new Flow(1, 2, 3, 4)), Map.of())), 10);
    hour.add(Optional.empty(), 20);

    LastHour.Measured measured = hour.measured();

    assertThat(measured.untilMs()).isEqualTo(20);
    assertThat(measured.last()).isEmpty();
    assertThat(measured.intervals()).hasSize(360).filteredOn(Optional::isPresent).hasSize(1);
    assertThat(measured.intervals().get(358)).isPresent();
  }

  @Test
  void anIntervalIsForgottenAfterAnHour() {
    hour.add(Optional.of(interval(Map.of(), Map.of())), 0);
    for (int i = 1; i < LastHour.INTERVALS; i++) {
      hour.add(Optional.empty(), i);
    }
    assertThat(hour.measured().intervals().getFirst()).isPresent();

    hour.add(Optional.empty(), 400);

    assertThat(hour.measured().intervals()).allMatch(Optional::isEmpty);
  }

  @Test
  void numbersOfAnySizeComeBackAsTheyWere() {
    Random random = new Random(7);
    Map<UUID, Flow> topics = new HashMap<>();
    Map<String, Long> lags = new HashMap<>();
    for (int i = 0; i < 300; i++) {
      topics.put(topic(i), new Flow(any(random), any(random), any(random), any(random)));
      lags.put("g" + i, any(random));
    }

    ClusterActivity activity = interval(topics, lags).of(CLUSTER).orElseThrow();

    topics.forEach((id, flow) -> assertThat(activity.ofTopic(id)).contains(flow));
    lags.forEach((group, lag) -> assertThat(activity.lag(group)).hasValue(lag));
    assertThat(activity.ofTopics(_ -> true)).isEqualTo(topics.values().stream().reduce(Flow::plus));
    assertThat(activity.ofTopic(topic(300))).contains(Flow.NONE);
    assertThat(activity.lag("nobody")).isEmpty();
  }

  /** Returns a number of at most 53 bits, whose sums fit into a long. */
  private static long any(Random random) {
    return random.nextLong() >>> (11 + random.nextInt(53));
  }

  @Test
  void aThousandBusyTopicsTakeABoundedMemoryAndLoseTheirOldestDetails() {
    Map<UUID, Flow> topics = new HashMap<>();
    for (int i = 0; i < 1_000; i++) {
      topics.put(topic(i), new Flow(50_000, 50_000_000, 50_000, 50_000_000));
    }
    for (int i = 0; i < LastHour.INTERVALS; i++) {
      hour.add(Optional.of(interval(topics, Map.of("g", 7L))), i);
    }

    List<ClusterActivity> activities =
        hour.measured().intervals().stream()
            .map(interval -> interval.orElseThrow().of(CLUSTER).orElseThrow())
            .toList();

    assertThat(activities.stream().mapToLong(ClusterActivity::detailBytes).sum())
        .isBetween(LastHour.MOST_DETAIL_BYTES / 2L, (long) LastHour.MOST_DETAIL_BYTES);
    assertThat(activities).allMatch(activity -> activity.total().isPresent());
    assertThat(activities.getFirst().ofTopic(topic(1))).isEmpty();
    assertThat(activities.getFirst().ofTopics(_ -> true)).isEmpty();
    assertThat(activities.getFirst().lag("g")).isEmpty();
    assertThat(activities.subList(260, 360))
        .allMatch(activity -> activity.ofTopic(topic(1)).equals(Optional.of(topics.get(topic(1)))));
  }

  private Interval interval(Map<UUID, Flow> topics, Map<String, Long> lags) {
    Optional<ClusterActivity> before =
        hour.measured().last().flatMap(interval -> interval.of(CLUSTER));
    return new Interval(
        10,
        Map.of(
            CLUSTER,
            ClusterActivity.of(
                Optional.of(topics.values().stream().reduce(Flow.NONE, Flow::plus)),
                true,
                topics,
                lags,
                before)));
  }

  private static UUID topic(long number) {
    return new UUID(1, number);
  }
}
