package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

class ThrottlingTest {
  /** A session may be as short as six seconds. */
  @Test
  void aCallerThatReadsTooMuchKeepsItsMembersAlive() {
    Duration owed = Duration.ofSeconds(8);

    assertThat(Throttling.pauseAfter(ApiKeys.FETCH, owed)).isEqualTo(owed);
    assertThat(Throttling.pauseAfter(ApiKeys.HEARTBEAT, owed)).isLessThan(Duration.ofSeconds(2));
    assertThat(Throttling.pauseAfter(ApiKeys.CONSUMER_GROUP_HEARTBEAT, Duration.ZERO)).isZero();
  }
}
