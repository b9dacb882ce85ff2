package io.ottla.replication.rebuild;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.replication.FakeDivision;
import io.ottla.replication.rebuild.TimeLimitedSource.SourceTimeoutException;
import io.ottla.replication.transport.ReplicaSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/**
 * Tests that a rebuild source is always closed exactly once. A leaked source keeps its checkpoint
 * pinned, which prevents its broker from purging.
 */
class TimeLimitedSourceTest {
  private static final long LONG_TIMEOUT_NANOS = TimeUnit.HOURS.toNanos(1);

  private final CountDownLatch unblockSource = new CountDownLatch(1);
  private final AtomicInteger closeCount = new AtomicInteger();
  private final ReplicaSource delegate =
      FakeDivision.proxy(this::handleSourceCall, ReplicaSource.class);

  private Object handleSourceCall(String methodName, Object[] arguments) throws Exception {
    return switch (methodName) {
      case "close" -> closeCount.incrementAndGet();
      case "read" -> {
        unblockSource.await();
        yield 0;
      }
      default -> throw new AssertionError(methodName);
    };
  }

  @Test
  void sourceThatOpensAfterTimeoutIsClosed() {
    TimeLimitedSource source = new TimeLimitedSource(2, 0, () -> false);

    assertThatThrownBy(() ->
            source.open(() -> {
              await(unblockSource);
              return Optional.of(delegate);
            }))
        .isInstanceOf(SourceTimeoutException.class);
    assertThat(source.hasPendingCall()).isTrue();
    assertThat(closeCount).hasValue(0);

    unblockSource.countDown();
    Awaitility.await().until(() -> closeCount.get() == 1);
    assertThat(source.hasPendingCall()).isFalse();
  }

  @Test
  void closeIsDeferredUntilAbandonedReadReturns() throws Exception {
    AtomicBoolean abandoned = new AtomicBoolean();
    TimeLimitedSource source = new TimeLimitedSource(2, LONG_TIMEOUT_NANOS, abandoned::get);
    assertThat(source.open(() -> Optional.of(delegate))).isTrue();
    abandoned.set(true);

    assertThatThrownBy(() -> source.read(null, ByteBuffer.allocate(1), 0))
        .isInstanceOf(IOException.class)
        .hasMessage("abandoned");
    source.close();
    assertThat(closeCount).hasValue(0);

    unblockSource.countDown();
    Awaitility.await().until(() -> closeCount.get() == 1);
  }

  @Test
  void nothingIsClosedIfBrokerHasNoSource() throws Exception {
    TimeLimitedSource source = new TimeLimitedSource(2, LONG_TIMEOUT_NANOS, () -> false);

    assertThat(source.open(Optional::empty)).isFalse();

    assertThat(source.hasPendingCall()).isFalse();
    assertThat(closeCount).hasValue(0);
  }

  private static void await(CountDownLatch latch) throws IOException {
    try {
      latch.await();
    } catch (InterruptedException e) {
      throw new IOException(e);
    }
  }
}
