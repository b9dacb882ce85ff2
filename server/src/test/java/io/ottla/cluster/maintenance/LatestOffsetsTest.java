package io.ottla.cluster.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Seeds;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class LatestOffsetsTest {
  private final long seed = Seeds.current();
  private final Random random = new Random(seed);

  @Test
  void tableSizedForANumberOfKeysHoldsThem() {
    for (int keyCount = 0; keyCount < 20; keyCount++) {
      var offsets = new LatestOffsets((int) LatestOffsets.bytesFor(keyCount));

      for (int i = 0; i < keyCount; i++) {
        assertThat(offsets.put(ByteBuffer.wrap(new byte[] {(byte) i}), i)).isTrue();
      }
    }
  }

  @Test
  void tracksLatestOffsetOfManyKeys() {
    LatestOffsets offsets = new LatestOffsets(1 << 20);
    Map<ByteBuffer, Long> expected = new HashMap<>();
    for (long offset = 0; offset < 60_000; offset++) {
      ByteBuffer key = key(random.nextInt(20_000));

      assertThat(offsets.put(key, offset)).as("seed %d", seed).isTrue();

      expected.put(key, offset);
    }

    expected.forEach(
        (key, offset) -> assertThat(offsets.latest(key)).as("seed %d", seed).isEqualTo(offset));
    assertThat(offsets.latest(key(20_000))).isEqualTo(LatestOffsets.NONE);
  }

  @Test
  void fullMapRejectsNewKeyButUpdatesExistingKey() {
    LatestOffsets offsets = new LatestOffsets(8 * LatestOffsets.SLOT_BYTES);
    for (int i = 0; i < 6; i++) {
      assertThat(offsets.put(key(i), i)).isTrue();
    }

    assertThat(offsets.put(key(6), 6)).isFalse();

    assertThat(offsets.put(key(3), 7)).isTrue();
    assertThat(offsets.latest(key(3))).isEqualTo(7);
    assertThat(offsets.latest(key(6))).isEqualTo(LatestOffsets.NONE);
  }

  private static ByteBuffer key(int number) {
    return ByteBuffer.wrap(new byte[4]).putInt(0, number).asReadOnlyBuffer();
  }
}
