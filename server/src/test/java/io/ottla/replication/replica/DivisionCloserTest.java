package io.ottla.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SystemDisk;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.AwaitToRun;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class DivisionCloserTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final ReentrantLock journalLock = new ReentrantLock();
  private final AtomicInteger evictions = new AtomicInteger();
  private final AwaitToRun eviction = new AwaitToRun("eviction", this::evict).start();
  private final JournalledStateMachine state = new JournalledStateMachine(new SystemDisk()) {};

  private void evict() {
    journalLock.lock();
    try {
      evictions.incrementAndGet();
    } finally {
      journalLock.unlock();
    }
  }

  /**
   * Reproduces how Ratis closes a journal: it holds the lock while it waits for the cache eviction
   * thread, which needs the same lock.
   */
  private void closeJournal() {
    journalLock.lock();
    try {
      // Repeat the signal, because Ratis drops it if the eviction thread is not waiting yet.
      Awaitility.await()
          .until(
              () -> {
                eviction.signal();
                return journalLock.hasQueuedThreads();
              });
      eviction.close();
    } finally {
      journalLock.unlock();
    }
  }

  private RaftServer.Division fakeDivision() {
    return (RaftServer.Division)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {RaftServer.Division.class},
            (_, method, _) ->
                switch (method.getName()) {
                  case "close" -> {
                    closeJournal();
                    yield null;
                  }
                  case "getStateMachine" -> state;
                  case "getRaftLog" ->
                      Proxy.newProxyInstance(
                          getClass().getClassLoader(),
                          new Class<?>[] {RaftLog.class},
                          (_, logMethod, _) ->
                              logMethod.getName().equals("isOpened") ? true : null);
                  default -> "division";
                });
  }

  private static boolean pollClose(DivisionCloser divisionClose) {
    divisionClose.unblock();
    return divisionClose.isDone();
  }

  @Test
  void closeBreaksDeadlockWithCacheEvictionThread() {
    DivisionCloser divisionClose = DivisionCloser.start(fakeDivision());

    Awaitility.await().atMost(TIMEOUT).until(() -> pollClose(divisionClose));

    assertThat(journalLock.isLocked()).isFalse();
    Awaitility.await().atMost(TIMEOUT).until(() -> evictions.get() == 1);
  }

  @Test
  void closeCompletesOnlyAfterJournalThreadExits() throws Exception {
    CountDownLatch finishWrite = new CountDownLatch(1);
    Thread writer =
        Thread.ofPlatform()
            .start(
                () -> {
                  var _ = state.flush(1);
                  try {
                    finishWrite.await();
                  } catch (InterruptedException e) {
                    throw new AssertionError(e);
                  }
                });
    Awaitility.await().until(() -> !state.hasWriterExited());
    DivisionCloser divisionClose =
        DivisionCloser.start(fakeDivision(), Duration.ofHours(1).toNanos());
    Awaitility.await()
        .atMost(TIMEOUT)
        .until(
            () -> {
              divisionClose.unblock();
              return !journalLock.isLocked() && evictions.get() == 1;
            });

    assertThat(pollClose(divisionClose)).isFalse();

    finishWrite.countDown();
    writer.join();
    assertThat(pollClose(divisionClose)).isTrue();
  }
}
