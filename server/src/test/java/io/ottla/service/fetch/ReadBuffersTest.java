package io.ottla.service.fetch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.storage.segment.ReadTarget;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class ReadBuffersTest {
  private static final int MOST = 8;
  private final ReadBuffers buffers = new ReadBuffers(MOST, 64);

  @Test
  void keptBytesStayAndOthersAreReplaced() throws Exception {
    try (ReadBuffers.BufferLease lease = buffers.lease()) {
      assertThat(lease.grow(100, 0)).isTrue();
      ByteBuffer kept = lease.allocate(100).put(0, (byte) 1);
      lease.keep();
      ByteBuffer dropped = lease.allocate(50).put(0, (byte) 2);

      lease.allocate(50).put(0, (byte) 3);

      assertThat(kept.get(0)).isEqualTo((byte) 1);
      assertThat(dropped.get(0)).isEqualTo((byte) 3);
      assertThat(kept.capacity()).isEqualTo(100);
      assertThat(kept.isDirect()).isTrue();
    }
  }

  @Test
  void aLeaseSaysHowMuchIsMissing() {
    assertThatThrownBy(() -> buffers.lease().allocate(77))
        .isInstanceOfSatisfying(
            ReadTarget.TargetFullException.class,
            full -> assertThat(full.requiredBytes()).isEqualTo(77));
  }

  @Test
  void noMoreIsLentThanThereIs() throws Exception {
    ReadBuffers.BufferLease large = buffers.lease();
    ReadBuffers.BufferLease small = buffers.lease();

    assertThat(large.grow(4 << 20, 0)).isTrue();
    assertThat(large.allocate(4 << 20).capacity()).isEqualTo(4 << 20);
    assertThat(buffers.freeBuffers()).isEqualTo(MOST - 4);
    for (int i = 0; i < 4; i++) {
      assertThat(small.grow(1, 0)).isTrue();
    }
    assertThat(small.grow(1, 1_000_000)).isFalse();

    large.close();
    large.close();
    assertThat(buffers.freeBuffers()).isEqualTo(4);
    assertThat(small.grow(1, 0)).isTrue();
    assertThat(small.growFromReserve(4 << 20)).isTrue();
    assertThat(small.growFromReserve(1)).isFalse();
    small.close();
    assertThat(buffers.freePieces()).isEqualTo(64);
    assertThat(buffers.freeBuffers()).isEqualTo(MOST);
  }
}
