package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.spi.FilterReply;
import org.junit.jupiter.api.Test;

class RatisLogFilterTest {
  private final RatisLogFilter filter = new RatisLogFilter();

  @Test
  void pauseIsLoggedOnceForAllGroups() {
    String message = "Unexpected long sleep: sleep 844ms but took extra 4853618651ns";

    assertThat(isLogged(message, 5_000)).isTrue();
    assertThat(isLogged(message, 5_010)).isFalse();
    assertThat(isLogged(message, 20_000)).isTrue();
  }

  @Test
  void lostLeadershipIsLoggedWithoutALineForEachFollower() {
    assertThat(isLogged("a@group-1-LeaderStateImpl: Lost leadership on term: 2.", 0)).isTrue();
    assertThat(isLogged("Follower a@group-1->b(c3,m3,n4, lastRpcResponseTime=1761)", 0)).isFalse();
  }

  private boolean isLogged(String message, long timeMs) {
    var event = new LoggingEvent();
    event.setLoggerName("org.apache.ratis.server.impl.FollowerState");
    event.setMessage(message);
    event.setTimeStamp(timeMs);
    return filter.decide(event) != FilterReply.DENY;
  }
}
