package io.ottla.service.fetch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.memory.Claimant;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.storage.segment.ReadTarget;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class ReadBufferPoolTest {
  private static final int MAX_BUFFERS = 8;
  private final ReadBufferPool pool = new ReadBufferPool(MAX_BUFFERS, 64);

  @Test
  void reusesOnlyBytesThatWereNotRetained() throws Exception {
    try (ReadBufferPool.BufferLease lease = pool.lease(Claimant.UNRESTRICTED)) {
      assertThat(lease.grow(100, 0)).isTrue();
      ByteBuffer retained = lease.allocate(100).put(0, (byte) 1);
      lease.retain();
      ByteBuffer overwritten = lease.allocate(50).put(0, (byte) 2);

      lease.allocate(50).put(0, (byte) 3);

      assertThat(retained.get(0)).isEqualTo((byte) 1);
      assertThat(overwritten.get(0)).isEqualTo((byte) 3);
      assertThat(retained.capacity()).isEqualTo(100);
      assertThat(retained.isDirect()).isTrue();
    }
  }

  @Test
  void exhaustedLeaseReportsRequiredBytes() {
    assertThatThrownBy(() -> pool.lease(Claimant.UNRESTRICTED).allocate(77))
        .isInstanceOfSatisfying(
            ReadTarget.TargetFullException.class,
            exception -> assertThat(exception.requiredBytes()).isEqualTo(77));
  }

  @Test
  void oneOwnerLeavesBuffersAndChunksToOthers() throws Exception {
    ReadBufferPool.BufferLease slow = pool.lease(new Claimant("slow", 67));
    for (int i = 0; i < 64; i++) {
      var _ = slow.grow(1, 0);
      var _ = slow.growFromReserve(1);
    }

    ReadBufferPool.BufferLease other = pool.lease(new Claimant("other", 67));

    assertThat(other.grow(900_000, 0)).isTrue();
    assertThat(other.growFromReserve(900_000)).isTrue();
  }

  @Test
  void leasesNeverExceedPoolCapacity() throws Exception {
    ReadBufferPool.BufferLease large = pool.lease(Claimant.UNRESTRICTED);
    ReadBufferPool.BufferLease small = pool.lease(Claimant.UNRESTRICTED);

    assertThat(large.grow(4 << 20, 0)).isTrue();
    assertThat(large.allocate(4 << 20).capacity()).isEqualTo(4 << 20);
    assertThat(freeBytes(pool.bufferMemory) / ReadBufferPool.BUFFER_BYTES)
        .isEqualTo(MAX_BUFFERS - 4);
    for (int i = 0; i < 4; i++) {
      assertThat(small.grow(1, 0)).isTrue();
    }
    assertThat(small.grow(1, 1_000_000)).isFalse();

    large.close();
    large.close();
    assertThat(freeBytes(pool.bufferMemory) / ReadBufferPool.BUFFER_BYTES).isEqualTo(4);
    assertThat(small.grow(1, 0)).isTrue();
    assertThat(small.growFromReserve(4 << 20)).isTrue();
    assertThat(small.growFromReserve(1)).isFalse();
    small.close();
    assertThat(freeBytes(pool.chunkMemory) / ReadBufferPool.CHUNK_BYTES).isEqualTo(64);
    assertThat(freeBytes(pool.bufferMemory) / ReadBufferPool.BUFFER_BYTES).isEqualTo(MAX_BUFFERS);
  }

  private static long freeBytes(MemoryPool memory) {
    return memory.limitBytes() - memory.reservedBytes();
  }
}
