package io.ottla.http.wire.response;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.http.problem.Problem;
import io.ottla.platform.result.ServiceError;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SlowClientMonitorTest {
  private static final Duration REQUEST_TIMEOUT = Duration.ofHours(2);

  private final AtomicLong nanoTime = new AtomicLong(1);
  private final SlowClientMonitor clients =
      SlowClientMonitor.start(
          new SlowClientMonitor.HttpTimeouts(
              REQUEST_TIMEOUT, Duration.ofHours(1), Duration.ofMinutes(5), 1 << 20),
          nanoTime::get,
          Duration.ofMillis(1));

  private static final class FakeReceiver implements SlowClientMonitor.Receiver {
    private volatile int status;

    @Override
    public void expire(ServiceError error) {
      status = Problem.statusOf(error.code());
    }
  }

  @AfterEach
  void close() {
    clients.close();
  }

  private FakeReceiver beginReceive(Duration age) {
    FakeReceiver receiver = new FakeReceiver();
    clients.beginReceive(receiver, System.nanoTime() - age.toNanos());
    return receiver;
  }

  @Test
  void timeoutRunsFromTheFirstByte() {
    FakeReceiver recent = beginReceive(Duration.ZERO);
    FakeReceiver old = beginReceive(REQUEST_TIMEOUT.minusMinutes(1));

    nanoTime.addAndGet(Duration.ofMinutes(2).toNanos());

    await().until(() -> old.status == 408);
    assertThat(recent.status).isZero();
  }

  @Test
  void fullyReceivedRequestDoesNotTimeOut() {
    FakeReceiver received = beginReceive(Duration.ZERO);
    clients.endReceive(received);
    FakeReceiver other = beginReceive(Duration.ZERO);

    nanoTime.addAndGet(2 * REQUEST_TIMEOUT.toNanos());

    await().until(() -> other.status == 408);
    assertThat(received.status).isZero();
  }
}
