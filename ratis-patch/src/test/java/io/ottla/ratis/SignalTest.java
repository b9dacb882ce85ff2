package io.ottla.ratis;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import org.apache.ratis.util.AwaitForSignal;
import org.junit.jupiter.api.Test;

class SignalTest {
  private final AwaitForSignal commits = new AwaitForSignal("commits");

  @Test
  void pendingSignalsReleaseExactlyOneWait() throws InterruptedException {
    commits.signal();
    commits.signal();

    assertThat(commits.await(1, MILLISECONDS)).isTrue();
    assertThat(commits.await(1, MILLISECONDS)).isFalse();
  }
}
