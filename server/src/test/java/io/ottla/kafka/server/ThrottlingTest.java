package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

class ThrottlingTest {
  /** The session timeout may be as short as six seconds. */
  @Test
  void capsHeartbeatThrottlingSoThatSessionsDoNotExpire() {
    Duration throttleTime = Duration.ofSeconds(8);

    assertThat(Throttling.throttleTime(ApiKeys.FETCH, throttleTime)).isEqualTo(throttleTime);
    assertThat(Throttling.throttleTime(ApiKeys.HEARTBEAT, throttleTime))
        .isLessThan(Duration.ofSeconds(2));
    assertThat(Throttling.throttleTime(ApiKeys.CONSUMER_GROUP_HEARTBEAT, Duration.ZERO)).isZero();
  }
}
