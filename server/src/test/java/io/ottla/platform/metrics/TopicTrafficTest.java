package io.ottla.platform.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.UUID;
import org.junit.jupiter.api.Test;

class TopicTrafficTest {
  private final TopicTraffic traffic = new TopicTraffic();

  @Test
  void eachTopicHasItsOwnCounts() {
    traffic.add(topic(1), 2, 20);
    traffic.add(topic(2), 1, 5);
    traffic.add(topic(1), 3, 30);

    assertThat(traffic.topics().get(topic(1)).events()).isEqualTo(5);
    assertThat(traffic.topics().get(topic(1)).bytes()).isEqualTo(50);
    assertThat(traffic.topics().get(topic(2)).events()).isEqualTo(1);
    assertThat(traffic.others().events()).isZero();
  }

  @Test
  void topicsBeyondTheLimitShareTheirCounts() {
    for (int i = 0; i < TopicTraffic.MOST_TOPICS + 7; i++) {
      traffic.add(topic(i), 1, 10);
    }

    assertThat(traffic.topics()).hasSize(TopicTraffic.MOST_TOPICS);
    assertThat(traffic.others().events()).isEqualTo(7);
    assertThat(traffic.others().bytes()).isEqualTo(70);
  }

  @Test
  void aDeletedTopicMakesRoomForAnother() {
    for (int i = 0; i < TopicTraffic.MOST_TOPICS; i++) {
      traffic.add(topic(i), 1, 10);
    }

    traffic.keepOnly(id -> !id.equals(topic(3)));
    traffic.add(topic(-1), 1, 10);

    assertThat(traffic.topics())
        .hasSize(TopicTraffic.MOST_TOPICS)
        .containsKey(topic(-1))
        .doesNotContainKey(topic(3));
  }

  private static UUID topic(int number) {
    return new UUID(0, number);
  }
}
