package io.ottla.cluster.runtime.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.directory.space.Shortage;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class BrokerFailureTest {
  @Test
  void fsyncFailureTakesPrecedenceOverWaitingForSpace() {
    BrokerFailure waiting = BrokerFailure.waiting(Shortage.SPACE, "below the floor");
    BrokerFailure failed = new BrokerFailure(Optional.empty(), "fsync failed");

    assertThat(failed.supersedes(waiting)).isTrue();
    assertThat(waiting.supersedes(failed)).isFalse();
    assertThat(failed.supersedes(failed)).isFalse();
  }
}
