package io.ottla.platform.memory;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MemoryShareTest {
  @Test
  void shareIsBoundedByItsOwnLimitAndByItsParent() {
    MemoryPool parent = new MemoryPool(100);
    MemoryPool share = parent.share(25, () -> {});

    assertThat(share.tryReserve(25)).isTrue();
    assertThat(share.tryReserve(1)).isFalse();
    assertThat(parent.reservedBytes()).isEqualTo(25);
    share.release(25);
    assertThat(parent.tryReserve(100)).isTrue();
    assertThat(share.tryReserve(1)).isFalse();
    assertThat(share.reservedBytes()).isZero();
  }
}
