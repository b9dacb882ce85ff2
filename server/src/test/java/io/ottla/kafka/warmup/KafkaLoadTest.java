package io.ottla.kafka.warmup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.HangTimeout;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class KafkaLoadTest {
  /** The first start of an installed server blocks until startup training has finished. */
  @Test
  @Tag("merge")
  void unresponsiveServerDoesNotBlockTraining() throws Exception {
    try (ServerSocket unresponsive = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String address = "127.0.0.1:" + unresponsive.getLocalPort();
      Thread load =
          Thread.ofPlatform()
              .daemon()
              .start(() -> KafkaLoad.run(address, "t", Duration.ofMillis(100)));

      assertThat(load.join(HangTimeout.DURATION)).isTrue();
    }
  }

  @Test
  void producerTimeoutsAddUpToLessThanAMinute() {
    assertThat(KafkaLoad.PRODUCER_TIMEOUTS).containsKeys("max.block.ms", "delivery.timeout.ms");
    assertThat(KafkaLoad.PRODUCER_TIMEOUTS.values().stream().mapToInt(Integer::intValue).sum())
        .isLessThan(60_000);
  }
}
