package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.kafka.wire.PlaintextTransportLayer;
import java.io.IOException;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SendBufferTest {
  private static final int LARGE_RESPONSE_BYTES = 1 << 20;

  private final Semaphore largeBuffers = new Semaphore(1);

  @AutoClose private SocketChannel socket;
  private SendBuffer buffer;

  @BeforeEach
  void enlarge() throws IOException {
    socket = SocketChannel.open();
    buffer = new SendBuffer(new PlaintextTransportLayer(socket), largeBuffers);
    await()
        .until(() -> {
          buffer.write(LARGE_RESPONSE_BYTES, () -> {});
          return largeBuffers.availablePermits() == 0;
        });
  }

  @Test
  void aSmallResponseFreesTheLargeBufferOnlyOnceItIsWritten() throws IOException {
    int largeBytes = socket.getOption(StandardSocketOptions.SO_SNDBUF);

    buffer.write(1, () -> assertThat(largeBuffers.availablePermits()).isZero());

    assertThat(socket.getOption(StandardSocketOptions.SO_SNDBUF)).isLessThan(largeBytes);
    assertThat(largeBuffers.availablePermits()).isOne();
  }

  @Test
  void furtherConnectionsKeepTheirBufferAndFreeNone() throws IOException {
    try (var other = SocketChannel.open()) {
      int usualBytes = other.getOption(StandardSocketOptions.SO_SNDBUF);
      var otherBuffer = new SendBuffer(new PlaintextTransportLayer(other), largeBuffers);

      otherBuffer.write(LARGE_RESPONSE_BYTES, () -> {});
      otherBuffer.write(LARGE_RESPONSE_BYTES, () -> {});
      otherBuffer.close();
      buffer.close();
      buffer.close();

      assertThat(other.getOption(StandardSocketOptions.SO_SNDBUF)).isEqualTo(usualBytes);
      assertThat(largeBuffers.availablePermits()).isOne();
    }
  }
}
