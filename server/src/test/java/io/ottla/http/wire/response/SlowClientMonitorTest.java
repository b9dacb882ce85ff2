package io.ottla.http.wire.response;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.helidon.common.buffers.DataWriter;
import io.helidon.common.socket.HelidonSocket;
import io.helidon.webserver.ConnectionContext;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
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

  /** A fake connection whose writes block on a latch. */
  private static final class BlockingConnection {
    private final CountDownLatch writable = new CountDownLatch(1);
    private final AtomicInteger writes = new AtomicInteger();
    private final AtomicInteger closes = new AtomicInteger();

    private ConnectionContext context() {
      DataWriter writer =
          fake(
              DataWriter.class,
              () -> {
                writes.incrementAndGet();
                writable.await();
                return null;
              });
      HelidonSocket socket = fake(HelidonSocket.class, closes::incrementAndGet);
      return (ConnectionContext)
          Proxy.newProxyInstance(
              getClass().getClassLoader(),
              new Class<?>[] {ConnectionContext.class},
              (_, method, _) ->
                  switch (method.getName()) {
                    case "dataWriter" -> writer;
                    case "serverSocket" -> socket;
                    default -> throw new IllegalStateException(method.getName());
                  });
    }

    private interface Call {
      Object call() throws InterruptedException;
    }

    private static <T> T fake(Class<T> type, Call call) {
      return type.cast(
          Proxy.newProxyInstance(
              type.getClassLoader(),
              new Class<?>[] {type},
              (_, method, _) -> {
                Object result = call.call();
                return method.getReturnType() == void.class ? null : result;
              }));
    }
  }

  @AfterEach
  void close() {
    clients.close();
  }

  private SlowClientMonitor.MonitoredClient beginRequest(BlockingConnection connection) {
    return clients.register(connection.context(), true);
  }

  @Test
  void handlerThreadCannotResumeTimedOutRequest() throws Exception {
    BlockingConnection connection = new BlockingConnection();
    SlowClientMonitor.MonitoredClient client = beginRequest(connection);
    nanoTime.addAndGet(REQUEST_TIMEOUT.toNanos() + 1);
    await().until(() -> connection.writes.get() == 1);
    Thread thread = Thread.currentThread();

    FutureTask<Boolean> arrived = new FutureTask<>(() -> clients.tryMarkReceived(client));
    Thread.ofVirtual().start(arrived);

    // The 408 is still being written, and the connection must stay open until the write completes.
    assertThat(arrived.isDone()).isFalse();
    connection.writable.countDown();
    assertThat(arrived.get()).isFalse();
    assertThat(connection.closes).hasValue(1);
    assertThat(thread.isInterrupted()).isFalse();
    await().until(() -> clients.currentClient() == null);
  }

  @Test
  void stalledClientDoesNotBlockTimeoutResponsesToOthers() {
    BlockingConnection stalled = new BlockingConnection();
    beginRequest(stalled);
    nanoTime.addAndGet(REQUEST_TIMEOUT.toNanos() + 1);
    await().until(() -> stalled.writes.get() == 1);
    BlockingConnection other = new BlockingConnection();
    beginRequest(other);

    nanoTime.addAndGet(REQUEST_TIMEOUT.toNanos() + 1);

    await().until(() -> other.writes.get() == 1);
    await().until(() -> stalled.closes.get() > 0);
    other.writable.countDown();
    stalled.writable.countDown();
  }

  @Test
  void fullyReceivedRequestDoesNotTimeOut() {
    BlockingConnection connection = new BlockingConnection();
    SlowClientMonitor.MonitoredClient client = beginRequest(connection);
    assertThat(clients.tryMarkReceived(client)).isTrue();
    BlockingConnection other = new BlockingConnection();
    beginRequest(other);

    nanoTime.addAndGet(2 * REQUEST_TIMEOUT.toNanos());

    await().until(() -> other.writes.get() == 1);
    assertThat(connection.writes).hasValue(0);
    assertThat(clients.tryMarkReceived(client)).isTrue();
    other.writable.countDown();
  }
}
