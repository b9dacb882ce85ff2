package io.ottla.security.authentication;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class FailedAttemptsTest {
  private final AtomicLong nowNanos = new AtomicLong();
  private final FailedAttempts attempts = new FailedAttempts(nowNanos::get);

  private static InetAddress address(String literal) {
    return InetAddress.ofLiteral(literal);
  }

  @Test
  void backoffGrowsWithRepeatedFailures() {
    for (int i = 0; i < 10; i++) {
      assertThat(attempts.recordFailure(address("10.0.0.1"))).isZero();
    }
    assertThat(attempts.recordFailure(address("10.0.0.1"))).isEqualTo(Duration.ofMillis(100));
    assertThat(attempts.recordFailure(address("10.0.0.1"))).isEqualTo(Duration.ofMillis(200));
    for (int i = 0; i < 100; i++) {
      attempts.recordFailure(address("10.0.0.1"));
    }
    assertThat(attempts.recordFailure(address("10.0.0.1"))).isEqualTo(Duration.ofSeconds(5));
    assertThat(attempts.recordFailure(address("10.0.0.2"))).isZero();

    nowNanos.addAndGet(Duration.ofSeconds(61).toNanos());
    assertThat(attempts.recordFailure(address("10.0.0.1"))).isZero();
  }

  @Test
  void failuresAreCountedPerIpv6Subnet() {
    for (int i = 1; i <= 10; i++) {
      attempts.recordFailure(address("2001:db8:0:1::" + i));
    }

    assertThat(attempts.recordFailure(address("2001:db8:0:1::ff"))).isPositive();
    assertThat(attempts.recordFailure(address("2001:db8:0:2::ff"))).isZero();
  }
}
