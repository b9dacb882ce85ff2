package io.ottla.service.webhook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class RequestPoolTest {
  @Test
  void hangingEndpointsLeaveCapacityForTheFirstRequestOfOthers() {
    RequestPool pool = new RequestPool(100);

    for (int hanging = 0; hanging < 49; hanging++) {
      assertThat(pool.used()).isLessThan(100);
      assertThat(pool.acquire(5, false) + pool.acquire(5, true)).isBetween(1, 10);
    }

    assertThat(pool.acquire(10, true)).isZero();
    assertThat(pool.acquire(10, false)).isOne();
  }

  @Test
  void releasedCapacityGoesToTheWaitingWebhook() throws Exception {
    RequestPool pool = new RequestPool(2);
    assertThat(pool.acquire(1, false) + pool.acquire(1, false)).isEqualTo(2);
    var waiting = new FutureTask<>(() -> pool.acquire(10, false));
    Thread.startVirtualThread(waiting);
    await().forever().until(() -> pool.waitingWebhooks() == 1);

    pool.release(1);

    assertThat(pool.acquire(1, true)).isZero();
    assertThat(waiting.get()).isOne();
  }
}
