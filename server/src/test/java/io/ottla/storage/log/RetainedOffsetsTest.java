package io.ottla.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Seeds;
import java.nio.ByteBuffer;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class RetainedOffsetsTest {
  private final long seed = Seeds.current();
  private final Random random = new Random(seed);

  @Test
  void roundTripsRetainedAndRemovedOffsets() {
    for (int i = 0; i < 300; i++) {
      long firstOffset = random.nextLong(1L << 40);
      TreeMap<Long, Boolean> expected = new TreeMap<>();
      RetainedOffsets.Builder builder = new RetainedOffsets.Builder(firstOffset);
      long offset = firstOffset;
      int maxGap = 1 + random.nextInt(1 << random.nextInt(20));
      for (int n = random.nextInt(60); n > 0; n--) {
        offset += random.nextInt(maxGap);
        boolean retain = random.nextInt(3) > 0;
        expected.put(offset, retain);
        if (retain) {
          builder.retain(offset);
        } else {
          assertThat(builder.remove(offset)).isTrue();
        }
        offset++;
      }

      RetainedOffsets retained = builder.build();

      assertThat(RetainedOffsets.decode(retained.bytes())).as("seed %d", seed).hasValue(retained);
      RetainedOffsets.Cursor cursor = retained.cursor(firstOffset);
      expected.forEach((recordOffset, retain) ->
          assertThat(cursor.isRetained(recordOffset))
              .as("seed %d at %d", seed, recordOffset)
              .isEqualTo(retain));
      assertThat(retained.cursor(firstOffset).retainsAll(firstOffset, offset))
          .as("seed %d", seed)
          .isEqualTo(!expected.containsValue(false));
    }
  }

  @Test
  void retainsRemainingOffsetsOnceSizeLimitIsReached() {
    RetainedOffsets.Builder builder = new RetainedOffsets.Builder(0);
    long offset = 0;
    while (builder.remove(offset)) {
      builder.retain(offset + 1);
      offset += 2;
    }

    RetainedOffsets retained = builder.build();

    assertThat(retained.bytes().remaining())
        .isBetween(RetainedOffsets.MAX_BYTES - 10, RetainedOffsets.MAX_BYTES);
    RetainedOffsets.Cursor cursor = retained.cursor(0);
    assertThat(cursor.isRetained(offset - 2)).isFalse();
    assertThat(cursor.retainsAll(offset - 1, Long.MAX_VALUE)).isTrue();
  }

  @Test
  void rejectsMalformedEncoding() {
    assertThat(RetainedOffsets.decode(ByteBuffer.wrap(new byte[] {0, 2, 4, 2}))).isPresent();
    assertThat(RetainedOffsets.decode(ByteBuffer.wrap(new byte[] {2})))
        .as("incomplete pair")
        .isEmpty();
    assertThat(RetainedOffsets.decode(ByteBuffer.wrap(new byte[] {2, 0})))
        .as("empty removed run")
        .isEmpty();
    assertThat(RetainedOffsets.decode(ByteBuffer.wrap(new byte[] {2, 2, 0, 2})))
        .as("empty retained run")
        .isEmpty();
    assertThat(RetainedOffsets.decode(ByteBuffer.wrap(new byte[] {1, 2}))).as("negative").isEmpty();
    assertThat(RetainedOffsets.decode(ByteBuffer.wrap(new byte[] {2, -1})))
        .as("truncated varint")
        .isEmpty();
    assertThat(RetainedOffsets.decode(ByteBuffer.allocate(RetainedOffsets.MAX_BYTES + 1)))
        .isEmpty();
    for (int i = 0; i < 10_000; i++) {
      byte[] bytes = new byte[random.nextInt(20)];
      random.nextBytes(bytes);
      RetainedOffsets.decode(ByteBuffer.wrap(bytes))
          .ifPresent(
              retained -> assertThat(retained.cursor(0).isRetained(Long.MAX_VALUE - 1)).isTrue());
    }
  }
}
