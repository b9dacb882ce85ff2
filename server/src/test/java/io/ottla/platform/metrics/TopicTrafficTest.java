package io.ottla.platform.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.UUID;
import org.junit.jupiter.api.Test;

class TopicTrafficTest {
  private final TopicTraffic traffic = new TopicTraffic();

  @Test
  void eachTopicHasItsOwnCounts() {
    traffic.add(topicId(1), 2, 20);
    traffic.add(topicId(2), 1, 5);
    traffic.add(topicId(1), 3, 30);

    assertThat(traffic.topics().get(topicId(1)).events()).isEqualTo(5);
    assertThat(traffic.topics().get(topicId(1)).bytes()).isEqualTo(50);
    assertThat(traffic.topics().get(topicId(2)).events()).isEqualTo(1);
    assertThat(traffic.others().events()).isZero();
  }

  @Test
  void aggregatesTopicsBeyondLimit() {
    for (int i = 0; i < TopicTraffic.MAX_TOPICS + 7; i++) {
      traffic.add(topicId(i), 1, 10);
    }

    assertThat(traffic.topics()).hasSize(TopicTraffic.MAX_TOPICS);
    assertThat(traffic.others().events()).isEqualTo(7);
    assertThat(traffic.others().bytes()).isEqualTo(70);
  }

  @Test
  void deletingTopicFreesItsSlot() {
    for (int i = 0; i < TopicTraffic.MAX_TOPICS; i++) {
      traffic.add(topicId(i), 1, 10);
    }

    traffic.retainTopics(id -> !id.equals(topicId(3)));
    traffic.add(topicId(-1), 1, 10);

    assertThat(traffic.topics())
        .hasSize(TopicTraffic.MAX_TOPICS)
        .containsKey(topicId(-1))
        .doesNotContainKey(topicId(3));
  }

  private static UUID topicId(int number) {
    return new UUID(0, number);
  }
}
