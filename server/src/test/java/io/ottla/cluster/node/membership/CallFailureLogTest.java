package io.ottla.cluster.node.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.rpc.RpcRequest;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class CallFailureLogTest {
  private record Ping() implements RpcRequest<Boolean> {}

  private final CallFailureLog log = new CallFailureLog();

  @Test
  void failuresBeforeAndAfterARestartAreNotOneSeries() {
    assertThat(isLoggedAt(0)).isFalse();

    log.retainNodes(Set.of(1, 3));

    assertThat(isLoggedAt(20)).isFalse();
    assertThat(isLoggedAt(30)).isTrue();
    assertThat(isLoggedAt(31)).isFalse();
  }

  private boolean isLoggedAt(long seconds) {
    return log.onFailure(
        2, new Ping(), new IOException("starting"), TimeUnit.SECONDS.toNanos(seconds));
  }
}
