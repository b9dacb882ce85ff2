package io.ottla.security.authentication;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class FailedAttemptsTest {
  private final AtomicLong nanos = new AtomicLong();
  private final FailedAttempts attempts = new FailedAttempts(nanos::get);

  private static InetAddress address(String literal) {
    return InetAddress.ofLiteral(literal);
  }

  @Test
  void whoFailsOftenWaitsLongerAndLonger() {
    for (int i = 0; i < 10; i++) {
      assertThat(attempts.pauseAfterFailure(address("10.0.0.1"))).isZero();
    }
    assertThat(attempts.pauseAfterFailure(address("10.0.0.1"))).isEqualTo(Duration.ofMillis(100));
    assertThat(attempts.pauseAfterFailure(address("10.0.0.1"))).isEqualTo(Duration.ofMillis(200));
    for (int i = 0; i < 100; i++) {
      attempts.pauseAfterFailure(address("10.0.0.1"));
    }
    assertThat(attempts.pauseAfterFailure(address("10.0.0.1"))).isEqualTo(Duration.ofSeconds(5));
    assertThat(attempts.pauseAfterFailure(address("10.0.0.2"))).isZero();

    nanos.addAndGet(Duration.ofSeconds(61).toNanos());
    assertThat(attempts.pauseAfterFailure(address("10.0.0.1"))).isZero();
  }

  @Test
  void allAddressesOfAnIpv6NetworkCountTogether() {
    for (int i = 1; i <= 10; i++) {
      attempts.pauseAfterFailure(address("2001:db8:0:1::" + i));
    }

    assertThat(attempts.pauseAfterFailure(address("2001:db8:0:1::ff"))).isPositive();
    assertThat(attempts.pauseAfterFailure(address("2001:db8:0:2::ff"))).isZero();
  }
}
