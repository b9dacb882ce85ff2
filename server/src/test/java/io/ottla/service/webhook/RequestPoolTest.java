package io.ottla.service.webhook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.platform.memory.Claimant;
import io.ottla.platform.memory.FairPermits.Permit;
import io.ottla.platform.memory.MemoryPool;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RequestPoolTest {
  private static final Claimant HOSTILE = new Claimant("hostile", 67);
  private static final Claimant OTHER = new Claimant("other", 67);

  @Test
  void hangingEndpointsLeaveCapacityForTheFirstRequestOfOthers() {
    RequestPool pool = new RequestPool(100);

    for (int hanging = 0; hanging < 49; hanging++) {
      assertThat(pool.used()).isLessThan(100);
      assertThat(pool.acquire(5, false).size() + pool.acquire(5, true).size()).isBetween(1, 10);
    }

    assertThat(pool.acquire(10, true)).isEmpty();
    assertThat(pool.acquire(10, false)).hasSize(1);
  }

  @Test
  void releasedCapacityGoesToTheWaitingWebhook() throws Exception {
    RequestPool pool = new RequestPool(2);
    Permit first = pool.acquire(1, false).pop();
    assertThat(pool.acquire(1, false)).hasSize(1);
    var waiting = new FutureTask<>(() -> pool.acquire(10, false));
    Thread.startVirtualThread(waiting);
    await().forever().until(() -> pool.waitingWebhooks() == 1);

    first.close();

    assertThat(pool.acquire(1, true)).isEmpty();
    assertThat(waiting.get()).hasSize(1);
  }

  @Test
  void hangingEndpointsOfOneOwnerLeaveConcurrentRequestsToAnother() throws Exception {
    RequestPool pool = new RequestPool(100);
    Queue<Permit> held = new ConcurrentLinkedQueue<>();
    for (int i = 0; i < 120; i++) {
      Thread.startVirtualThread(() -> HOSTILE.run(() -> held.addAll(pool.acquire(1, false))));
    }
    await().until(() -> held.size() >= 67 && held.size() + pool.waitingWebhooks() == 120);

    assertThat(pool.used()).isEqualTo(67);
    assertThat(OTHER.call(() -> pool.acquire(10, false))).hasSize(10);

    await()
        .until(() -> {
          Stream.generate(held::poll).takeWhile(Objects::nonNull).forEach(Permit::close);
          return pool.waitingWebhooks() == 0;
        });
  }

  @Test
  void bodiesOfOneOwnerLeaveMemoryAndConcurrentRequestsToAnother() {
    RequestPool pool = new RequestPool(100);
    MemoryPool hostile = HOSTILE.call(pool::bodyMemory);

    assertThat(hostile.tryReserve(hostile.limitBytes())).isTrue();

    assertThat(HOSTILE.call(() -> pool.acquire(10, true))).isEmpty();
    assertThat(OTHER.call(() -> pool.acquire(10, true))).hasSize(10);
    assertThat(OTHER.call(pool::bodyMemory).tryReserve(4 << 20)).isTrue();
  }
}
